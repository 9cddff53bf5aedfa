//! The format of snapshot files. A backup is such a file too, so its check needs no replica.
//!
//! A file is a sequence of frames, in the format of the peer ports: one [`HEADER`], any number of [`ROWS`], one [`TRAILER`]. The
//! trailer has the number of rows and the hash of the items' rows as they are in the file; they may lack what later orders changed.
//! A backup may be compressed as a whole.

mod check;
mod compression;
mod header;
mod history;
mod reader;

pub use catalog_rules::reconcile::Reconciliation;

pub use self::{
    check::{Checked, Contents, check, check_and_reconcile, check_for_restore, peek, peek_state},
    compression::{BackupWriter, Compressor, compressor, decompressor},
    header::Header,
    history::History,
    reader::{Reader, Rows},
};

/// The newest version of snapshot files. They are written in that of the group's level:
/// [`Level::format`](catalog_rules::Level::format).
pub const FORMAT: u32 = 12;
/// The oldest version that can be read. In version 2 all rows of items are up to date, and the trailer has no hash. Up to version 3
/// the state is a [`MetaBefore`](catalog_rules::rows::MetaBefore), in version 4 a [`Meta4`](catalog_rules::rows::Meta4), in
/// version 5 a [`Meta5`](catalog_rules::rows::Meta5). Since version 7, rows and the state may end in optional fields.
pub const OLDEST_FORMAT: u32 = 2;
const WITH_META_4: u32 = 4;
const WITH_META_5: u32 = 5;
const WITH_META: u32 = 6;
/// The kind of the first frame.
pub const HEADER: u8 = 1;
/// The kind of frames with rows: their table, how many there are, and key and value of each, behind their lengths.
pub const ROWS: u8 = 2;
/// The kind of the last frame.
pub const TRAILER: u8 = 3;
