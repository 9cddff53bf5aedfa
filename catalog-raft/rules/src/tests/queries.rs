//! Every combination of filters gives the result of a full scan, and reads about as many rows as it returns.

mod costs;
mod filters;
mod full_scan;
mod holds;
mod results;
mod stores;
mod unlisted_units;
mod waiting_queues;

/// The number of orders in the larger store of the tests of costs. The smaller store has a tenth of that.
fn store_size() -> u64 {
    std::env::var("QUERY_ORDERS").map_or(10_000, |orders| orders.parse().unwrap())
}
