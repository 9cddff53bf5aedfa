//! Reads and writes item files, in the forms in which people, spreadsheets and shop systems save them.
//!
//! Every file passes through the same steps. [`ItemFile`] takes a large file in the store's own format through them in
//! chunks, and any other file as a whole, because its rows depend on each other.
//!
//! 1. `reading` turns its bytes into a header and rows of cells.
//! 2. `mapping` decides what each column means, which gives a [`Sheet`]. Formats are declared in `mapping/formats.rs`.
//! 3. `entries` reads the values of each item, as [`Entries`].
//! 4. `plan` compares those with a store, as a [`Plan`].
//!
//! `messages` has what these tell the user, and `writing` the exports.
//!
//! The reader accepts whatever is unambiguous: several separators, a byte-order mark, titles above the header, empty
//! rows. It refuses whatever is ambiguous, and gives the line, the cause and the remedy: unmatched quotes, unclear
//! decimals, other encodings. It never guesses about prices, stock or what is on sale: `mapping/doubts.rs` decides when
//! to ask, and `mapping/support.rs` which answer to suggest.
//!
//! This crate splits rows itself, because CSV libraries accept unmatched quotes.

mod columns;
mod entries;
mod item_fields;
mod item_file;
mod mapping;
mod messages;
mod options;
mod plan;
mod reading;
mod writing;

pub use columns::COLUMNS;
pub use encoding_rs::Encoding;
pub use entries::parts::{parse_parts, sets_parts, write_parts};
pub use entries::{Entries, Entry, Pricing};
pub use item_fields::{Access, Form, ITEM_FIELDS, ItemField, plain_fields};
pub use item_file::ItemFile;
pub use mapping::field::{ColumnChoice, field_names};
pub use mapping::sheet::Sheet;
pub use messages::bad_rows::BadRows;
pub use messages::escaping::escaped;
pub use messages::faults::{Code, Faults, Remedy, Setting, TOLD, Unreadable};
pub use messages::notes::{Note, Notes};
pub use messages::outline::{Outline, OutlineColumn, OutlineRow, OutlineSheet, Role};
pub use money::Currency;
pub use options::{
    AllLocations, BlankStock, ChangedItems, CountKind, ExistingItems, HeaderRow, Options, StockUse, ZeroPrice,
};
pub use plan::shelf_moves::ShelfMoves;
pub use plan::stored_item::StoredItem;
pub use plan::{Count, Plan, Receipt, Step, difference, find_items, loose_key};
pub use reading::heading_rows::HeadingRows;
pub use reading::places::Places;
pub use writing::count_sheet::CountSheet;
pub use writing::export::ExportColumns;
pub use writing::write::{CsvRow, For, write_header, write_row};
