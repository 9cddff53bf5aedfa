//! Reads and writes item files, in the forms in which people, spreadsheets and shop systems save them.
//!
//! [`Rows`] streams a CSV file with the store's five columns, one row at a time. Every other file is held in memory,
//! because its rows depend on each other: [`Sheet`] recognises its format and reads its [`Entries`], and a [`Plan`]
//! compares those with a store. To add a format, declare it in `formats.rs`.
//!
//! The reader accepts whatever is unambiguous: several separators, UTF-16, titles above the header, empty rows. It
//! refuses whatever is ambiguous, and gives the line, the cause and the remedy: unmatched quotes, unclear decimals,
//! other encodings. It never guesses about prices, stock or what is on sale: `mapping/doubts.rs` decides when to ask,
//! and `mapping/support.rs` which answer to suggest.
//!
//! This crate splits rows itself, because CSV libraries accept unmatched quotes.

mod amount_words;
mod bad_rows;
mod columns;
mod count_sheet;
mod encodings;
mod entries;
mod escaping;
mod exponents;
mod export;
mod faults;
mod field;
mod flags;
mod formats;
mod guard;
mod header;
mod header_line;
mod heading_rows;
mod images;
mod item_fields;
mod location_codes;
mod mapping;
mod notes;
mod options;
mod other_sheets;
mod outline;
mod parts;
mod places;
mod plan;
mod profile_cells;
mod raw_sheet;
mod record;
mod remarks;
mod rows;
mod sheet;
mod shelf_moves;
mod split;
mod stored_item;
mod summary;
mod table;
mod text;
mod values;
mod write;

pub use bad_rows::BadRows;
pub use columns::COLUMNS;
pub use count_sheet::CountSheet;
pub use encoding_rs::Encoding;
pub use entries::{Entries, Entry, Pricing};
pub use escaping::escaped;
pub use export::ExportColumns;
pub use faults::{Faults, Remedy, TOLD, Unreadable};
pub use field::{ColumnChoice, field_names};
pub use heading_rows::HeadingRows;
pub use item_fields::{Access, Form, ITEM_FIELDS, ItemField, plain_fields};
pub use money::Currency;
pub use notes::WARNING;
pub use options::{AllLocations, BlankStock, ChangedItems, CountKind, HeaderRow, Options, ZeroPrice};
pub use outline::{Outline, OutlineColumn, OutlineRow, OutlineSheet, Role};
pub use parts::{parse_parts, sets_parts, write_parts};
pub use places::Places;
pub use plan::{Count, KIT_QUANTITIES, Plan, REVERTED_PRICES, Receipt, Step, find_items, is_large_change, loose_key};
pub use raw_sheet::RawSheet;
pub use rows::{Found, Row, Rows};
pub use sheet::Sheet;
pub use shelf_moves::ShelfMoves;
pub use stored_item::StoredItem;
pub use values::check_cost_currency;
pub use write::{CsvRow, For, write_header, write_row};
