//! Uses the documented items of catalog-client and order-client as they were released, as a user's program might.
//!
//! If this does not compile, a released item was removed or changed, or a released type gained a variant or a field.
//! Undo that, and add a new item beside the released one.

#![allow(unused, clippy::all, reason = "generated code that is only compiled")]

#[rustfmt::skip]
mod catalog_client;
#[rustfmt::skip]
mod order_client;

/// A future that could be spawned must stay `Send`.
fn send<T: Send>(future: T) -> T {
    future
}
