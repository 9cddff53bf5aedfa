//! Turns the bytes of a file into a header and rows of cells, without knowing what the cells mean.

pub mod chunks;
pub mod encodings;
pub mod header;
pub mod heading_rows;
pub mod other_sheets;
pub mod places;
pub mod raw_sheet;
pub mod record;
pub mod split;
pub mod table;
pub mod text;
