//! Sends the events of subscriptions. The leader runs [`run`], outside `apply`, so no receiver can delay a sale.
//!
//! Each subscription has a `worker`, which reads from the journal or the feed of changed items, and sends one request at a time.
//! Its position goes through the log once a second, so the next leader repeats about a second of events and skips none.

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
