//! The archive, a continuous backup. It consists of bases, which are full backups, and segments, which hold every later
//! log entry. Together they give the state at any revision. `catalogctl archive run` writes the archive, and
//! `catalog-raft --recover` reads it.
//!
//! Objects never change. Their names contain all that is needed to plan a recovery, to verify the objects and to expire
//! them, without a decryption key.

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
