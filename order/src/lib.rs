//! The order server. It stores nothing: it batches orders and submits them to the leading replica, which places each
//! order exactly once.

mod api;
mod checkout;
mod metrics;
mod results;
mod sales_log;
pub mod server;
#[cfg(test)]
mod tests;
