//! The steps of an import: planning it, asking about the file and the plan, saving the plan, sending it, and keeping
//! the record from which it is resumed or undone.

mod answers;
pub mod dialogue;
pub mod facts;
pub mod journal;
pub mod listing;
pub mod outcome;
pub mod parts;
pub mod planning;
pub mod preview;
pub mod questions;
pub mod reading;
pub mod record_file;
mod refusals;
pub mod saved_plan;
pub mod send;
pub mod source;
