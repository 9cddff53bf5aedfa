//! Parses and writes the bodies of `/v1/orders` and `/v1/holds` with the frozen v1 types of catalog-client, for
//! programs that use those types.
//!
//! The functions wrap [`http_api::selling`], which the servers use. They refuse requests that the frozen types cannot
//! represent, and write orders without `state`.

pub mod batch;
mod bodies;
pub mod holds;

mod orders;
mod pages;

pub mod returns;
#[cfg(test)]
mod tests;

pub use http_api::{
    body::check_no_body,
    key::{Key, parse_id},
    page::{DEFAULT_PAGE, MAX_PAGE},
    problem::{Problem, too_large},
    refusals::{no_such_order, not_placed, not_settled},
};
pub use order_link::REFUSALS;

pub use self::{
    bodies::{Success, bad_request},
    orders::{
        bought, full_order_json, full_orders_json, order_json, order_of, orders_json, parse_order, parse_purchase,
    },
    pages::{PageOf, parse_page},
};

/// How many seconds a client should wait after a 429 or 503: the value of `Retry-After`.
pub const RETRY_AFTER: &str = http_api::response::RETRY_SECONDS;
