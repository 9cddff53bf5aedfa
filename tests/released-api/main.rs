//! Uses every public item that catalog-client and order-client had in 1.4.0, as a user's program might.
//!
//! If this does not compile, a released item was removed or changed, or a released type gained a variant or a field.
//! Undo that, and add a new item beside the released one.

#![allow(unused, clippy::all, reason = "generated code that is only compiled")]

use std::time::Duration;

use ::catalog_client::record::Kind;

#[rustfmt::skip]
mod catalog_client;
#[rustfmt::skip]
mod order_client;

/// A future that could be spawned must stay `Send`.
fn send<T: Send>(future: T) -> T {
    future
}

// rustdoc leaves out this hidden method.
const _: fn(&::catalog_client::net::Transport, Duration) -> Duration = ::catalog_client::net::Transport::patience;

// The generated code only names the module `record` and its macro.
fn kinds(kind: Kind) -> impl Copy + Eq + Send + Sync + std::fmt::Debug {
    let (Kind::Request | Kind::Response | Kind::Row) = kind;
    kind
}

::catalog_client::record! {
    /// A program's own record.
    #[derive(Default)]
    struct Own: Request { id: u64, }
    optional { flag: bool = (tag 1, level 6), }
}

#[test]
fn a_record_of_a_program_keeps_its_bytes() {
    assert_eq!(::catalog_client::frame::encode(&Own { flag: true, ..Own::new(9) }), [9, 1, 1, 1, 1]);
}
