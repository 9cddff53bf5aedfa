//! The format of snapshot files. A backup has the same format, so it can be verified without a replica.
//!
//! A file is a sequence of frames, in the same format as on the peer ports: one [`HEADER`], any number of [`ROWS`], and
//! one [`TRAILER`]. The trailer has the number of rows, and the hash of the item rows as they are in the file. Those
//! rows may lack the stock changes of recent orders. A backup may be compressed as a whole.

mod check;
mod compression;
mod header;
mod history;
mod reader;

pub use catalog_rules::reconcile::Reconciliation;

pub use self::{
    check::{Checked, Contents, check, check_and_reconcile, check_for_restore, peek, peek_state},
    compression::{Compressor, compressor, decompressor},
    header::Header,
    history::History,
    reader::{Reader, Rows},
};

/// The newest version of the snapshot format. A replica writes the version that belongs to its group's feature level:
/// see [`Level::format`](catalog_rules::Level::format).
pub const FORMAT: u32 = 13;
/// The oldest version of the snapshot format that can be read. In version 2, all item rows are up to date, and the
/// trailer has no hash. The header's state is a [`MetaBefore`](catalog_rules::rows::MetaBefore) up to version 3, a
/// [`Meta4`](catalog_rules::rows::Meta4) in version 4, and a [`Meta5`](catalog_rules::rows::Meta5) in version 5. From
/// version 7 on, rows and the state may end in optional fields.
pub const OLDEST_FORMAT: u32 = 2;
const WITH_META_4: u32 = 4;
const WITH_META_5: u32 = 5;
const WITH_META: u32 = 6;
/// The kind of a snapshot file's first frame, which holds the [`Header`].
pub const HEADER: u8 = 1;
/// The kind of a frame that holds rows: the table's tag, the number of rows, and then each row's length-prefixed key
/// and value.
pub const ROWS: u8 = 2;
/// The kind of a snapshot file's last frame, which holds the number of rows and the hash of the item rows.
pub const TRAILER: u8 = 3;
