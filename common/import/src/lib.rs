//! Works out what importing an item file does to a store, and how to take that back, without any I/O. The crate
//! item-files reads the file and compares it with the store's items. This crate turns the resulting plan into API
//! requests and messages, so that catalogctl and the web page behave the same.

mod batch_size;
mod deliveries;
mod inquiry;
mod items;
mod keys;
mod moves;
mod options;
mod overview;
mod planner;
mod preview;
pub mod record;
mod requests;
mod rows;
mod shown_rows;
mod undo;
pub mod words;

pub use batch_size::BatchSize;
pub use deliveries::PastDeliveries;
pub use inquiry::Inquiry;
pub use items::stored;
pub use keys::{Keys, Related};
pub use moves::MoveReader;
pub use options::{
    Choices, PLACEHOLDER, parse_all_locations, parse_arrived, parse_blank_stock, parse_changed_items, parse_count_kind,
    parse_decimal, parse_delivery, parse_encoding, parse_zero_price,
};
pub use overview::Overview;
pub use planner::{Planned, Planner, Report, StoreFacts};
pub use preview::{preview, preview_undo};
pub use requests::{BATCH_BYTES, BATCH_ROWS, Batch, ITEMS_PATH, STOCK_PATH, item_requests};
pub use rows::{has_values, row_of, step_to};
pub use undo::{Undo, UndoPlan};
