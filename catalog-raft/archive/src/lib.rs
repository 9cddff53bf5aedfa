//! The archive: bases, which are backups, and segments, which hold every entry of the log since. Together they give the state at any
//! revision. `catalogctl archive run` writes it, and `catalog-raft --recover` reads it.
//!
//! Objects never change, and their names tell all that is needed to plan a recovery, to check them and to expire them,
//! without a key.

mod checksum;
mod drills;
mod encryption;
mod history;
mod names;
mod notes;
mod other_writer;
mod retention;
mod segment;
mod store;
mod tail;
pub mod wire;

pub use self::{
    checksum::{Checksum, Hasher},
    encryption::{Identities, Keys, Recipients},
    history::{History, Listed, Span},
    names::{BaseName, HistoryId, SegmentName, format_time, parse_time},
    notes::{Heartbeat, Note, Origin},
    other_writer::{REVISION_EPOCH, other_writer},
    retention::{base_is_due, oldest_needed},
    segment::Segment,
    store::{Forbidden, Object, RETRY_SECONDS, Store, Unavailable, Unreadable, Upload, Variables},
    tail::Tail,
};
