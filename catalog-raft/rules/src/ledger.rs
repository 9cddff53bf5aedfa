//! The interface through which the catalogue reads from disk while it applies a log entry.

use std::{io, sync::Arc};

use catalog_model::{CommandId, Order, OrderId, Revision};

use crate::rows::Table;

/// A row of [`Table::IdempotencyKeys`](super::rows::Table::IdempotencyKeys): its revision and its value.
pub type IdempotencyKeyRow = (Revision, Vec<u8>);

/// Reads the stored data that is too large for memory: the orders and idempotency records of all earlier log entries.
/// An implementation must also return rows that earlier entries produced and that are not yet on disk.
pub trait Ledger {
    /// The order with this id, if one was placed.
    ///
    /// # Errors
    /// If reading from the disk fails. The caller must end the process, because the log entry is half applied.
    fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>>;

    /// The row of idempotency records that contains the record of the command `id`, if any.
    fn idempotency_keys(&self, id: CommandId) -> io::Result<Option<IdempotencyKeyRow>>;

    /// The first row of idempotency records at or above `revision`.
    fn idempotency_keys_from(&self, revision: Revision) -> io::Result<Option<IdempotencyKeyRow>>;

    /// The value of a row in a table with [`Access::Lookup`](super::rows::Access::Lookup).
    fn selling(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>>;
}
