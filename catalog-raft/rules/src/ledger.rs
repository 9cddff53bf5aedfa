//! What the catalogue reads from disk while it applies an entry.

use std::{io, sync::Arc};

use catalog_model::{CommandId, Order, OrderId, Revision};

use crate::rows::Table;

/// A row of [`Table::IdempotencyKeys`](super::rows::Table::IdempotencyKeys): its revision and its value.
pub type IdempotencyKeyRow = (Revision, Vec<u8>);

/// The orders and the day-long records of all entries before the one being applied. They are too many for memory. An
/// implementation also returns rows that earlier entries produced and that are not yet on disk.
pub trait Ledger {
    /// The order with this id, if one was placed.
    ///
    /// # Errors
    /// The disk's. The caller must end the process, because the entry is half applied.
    fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>>;

    /// The row with the record of this command, if there is one.
    fn idempotency_keys(&self, id: CommandId) -> io::Result<Option<IdempotencyKeyRow>>;

    /// The first of those rows at or above a revision.
    fn idempotency_keys_from(&self, revision: Revision) -> io::Result<Option<IdempotencyKeyRow>>;

    /// The value of a row in a table with [`Access::Lookup`](super::rows::Access::Lookup).
    fn selling(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>>;
}
