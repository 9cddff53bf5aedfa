//! The steps of an import: reading rows, validating the file, comparing it with the store, splitting it into batches,
//! sending the batches, setting stock, and saving progress.

mod answers;
pub mod batches;
pub mod check;
pub mod counts;
pub mod delivery;
pub mod inquiry;
pub mod journal;
pub mod listing;
pub mod plan;
pub mod planned;
pub mod preview;
pub mod prices;
pub mod progress;
pub mod questions;
mod reading;
pub mod refusals;
pub mod review;
pub mod rows;
pub mod send;
pub mod source;
pub mod stock_progress;
