//! Writes CSV files: exports, count sheets and lists of rows.

pub mod count_sheet;
pub mod export;
pub mod guard;
pub mod profile_cells;
pub mod write;
