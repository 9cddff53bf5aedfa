//! What an import tells the user: errors, notes, warnings, and a description of how the file was read.

pub mod bad_rows;
pub mod escaping;
pub mod examples;
pub mod faults;
pub mod notes;
pub mod outline;
pub mod summary;
