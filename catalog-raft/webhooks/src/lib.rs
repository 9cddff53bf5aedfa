//! Sends the events of webhook subscriptions. The leader calls [`run`] outside the state machine's `apply`, so no
//! receiver can delay a sale.
//!
//! A subscription is a cursor, not a queue. The journal and the items are stored anyway, so a sale stores nothing extra
//! for a webhook, and no events pile up for a receiver that is down. Each subscription has a `worker`, which reads from
//! the journal or the feed of changed items. The worker's position is committed to the Raft log once a second
//! (`group/deliveries.rs` of a replica).
//!
//! # Invariants
//!
//! - A worker sends one request at a time, in order.
//! - The stored position never passes an event that was not delivered. So the next leader repeats about a second of
//!   events, and skips none.

mod backoff;
mod events;
mod http;
mod ports;
mod sender;
mod signature;
#[cfg(test)]
mod tests;
mod worker;

pub use self::{
    http::Http,
    ports::{Counters, Reply, Request, Store, Subscription, Transport},
    sender::run,
};
