//! An order server. It has no state: it batches buys and has the catalog's leader place each exactly once.

mod api;
mod checkout;
mod metrics;
mod results;
mod sales_log;
pub mod server;
#[cfg(test)]
mod tests;
