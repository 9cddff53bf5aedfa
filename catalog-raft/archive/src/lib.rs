//! The archive: bases, which are backups, and segments, which hold every entry of the log since. Together they give the state at any
//! revision. `catalogctl archive run` writes it, and `catalog-raft --recover` reads it.
//!
//! Objects never change, and their names tell all that is needed to plan a recovery or to expire them, without a key.

mod encryption;
mod history;
mod names;
mod segment;
mod store;
pub mod wire;

pub use self::{
    encryption::{Identities, Recipients},
    history::{History, Span},
    names::{BaseName, HistoryId, SegmentName, format_time, parse_time},
    segment::Segment,
    store::{Object, Store, Upload},
};
