//! Works out what importing an item file does to a store, without any I/O. The crate item-files reads the file and
//! compares it with the store's items. This crate turns the resulting plan into API requests and messages, so that
//! catalogctl and the web page behave the same.

mod batch_size;
mod comparison;
mod deliveries;
mod inquiry;
mod items;
mod moves;
mod options;
mod preview;
mod requests;
mod shape;
pub mod words;

pub use batch_size::BatchSize;
pub use comparison::Comparison;
pub use deliveries::{PastDeliveries, delivery_requests};
pub use inquiry::{Inquiry, keeps_rows};
pub use items::{Keys, stored};
pub use moves::MoveReader;
pub use options::{
    Choices, PLACEHOLDER, parse_all_locations, parse_arrived, parse_blank_stock, parse_changed_items, parse_count_kind,
    parse_decimal, parse_delivery, parse_encoding, parse_zero_price,
};
pub use preview::{StoreFacts, preview, shown_rows};
pub use requests::{BATCH_BYTES, BATCH_ROWS, CountRequest, location_request, row_of};
pub use shape::Shape;
