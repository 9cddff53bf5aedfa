//! Writes the CSV files of orders, sales and stock from the JSON documents of `/v1`. catalogctl prints these rows, and
//! the front end serves them as downloads, so a report has one file, whoever asks for it.
//!
//! Add a new column at the end of its file, so that released columns keep their positions.

pub mod orders;
mod prices;
pub mod sales;
pub mod stock;

pub use prices::Prices;
