//! The storage format of the catalogue: tables, keys, values and hashes.
//!
//! Only this module defines how state is encoded on disk and in snapshots. Bytes that do not decode are an error and
//! never count as a missing row; the caller must end the process.

mod encoding;
mod journal;
mod keys;
mod meta;
mod retention;
mod stored_meta;
mod table;
mod values;
mod waiting;
mod warehouse;
mod webhook;
mod write;

pub use encoding::FORMAT;
pub use journal::{DiscountShare, JournalRow, JournalStart, StoredEntry};
pub use keys::{
    customer_key, id_key, item_key, read_id_key, read_item_key, read_revision_key, read_version_key, revision_key,
    version_key,
};
pub use meta::{Clock, Hashes, IdempotencyKeys, Meta, meta_value, read_meta};
pub use retention::{Retention, Stage};
pub use stored_meta::{Meta4, Meta5, MetaBefore};
pub use table::{Access, HashPart, Load, Table, TableSpec};
pub use values::{
    CustomerLimit, DedupRecord, IdempotencyKeyRecords, OrderExtras, OrderSource, PermanentKey, Remembered, Row,
    StoredHold, read_dedup, read_idempotency_key_id, read_idempotency_keys, read_item, read_order_id, read_orders,
    read_value,
};
pub use waiting::{Claim, Draw, StoredList, StoredPlace, Turn};
pub use warehouse::{Balance, Shelf, Source, StoredReport, StoredShelves, Surplus};
pub use webhook::StoredWebhook;
pub use write::{RowWrite, derived_rows, put_idempotency_key_id, put_item, put_order_id, row_hash};

#[cfg(test)]
pub(crate) use encoding::decode;
pub(crate) use encoding::{encode_onto, invalid, misplaced};
pub(crate) use write::{
    delete_dedup, delete_idempotency_key_id, delete_idempotency_keys, put_dedup, put_idempotency_keys, put_orders,
    put_unshipped,
};
