//! Looks up orders and the stored results of commands by id: on disk and, for the state machine, also among rows that
//! are not yet written.

use std::{
    collections::{BTreeMap, HashMap},
    io,
    sync::Arc,
};

use catalog_model::{CommandId, Order, OrderId, Revision};
use catalog_rules::{
    self, IdempotencyKeyRow, Ledger,
    rows::{
        Access, RowWrite, Table, id_key, read_idempotency_key_id, read_order_id, read_orders, read_revision_key,
        revision_key, version_key,
    },
};

use crate::{
    disk::db::Db,
    state::{column_family, rows},
};

/// Rows that have been applied but not yet written to disk, and that later entries of the same batch may look up.
#[derive(Debug, Default)]
pub(super) struct Pending {
    orders: HashMap<OrderId, Arc<Order>>,
    /// The pending rows, other than orders, that `apply` may read. The value is `None` for a deleted row.
    rows: BTreeMap<(Table, Vec<u8>), Option<Vec<u8>>>,
}

impl Pending {
    /// Adds the rows of one more entry.
    pub fn add(&mut self, applied: &catalog_rules::Applied) {
        self.orders.extend(applied.placed.iter().map(|order| (order.id, order.clone())));
        let is_looked_up = |row: &&RowWrite| {
            matches!(row.table().spec().access, Access::Lookup | Access::Seek)
                && !matches!(row.table(), Table::Orders | Table::OrderIds)
        };
        for row in applied.rows.iter().filter(is_looked_up) {
            self.rows.insert((row.table(), row.key().to_vec()), row.value().map(<[u8]>::to_vec));
        }
    }
}

/// The stored orders and command results: the rows on disk, overlaid with the pending rows.
pub(super) struct DiskLedger<'a> {
    pub db: &'a Db,
    pub pending: &'a Pending,
}

impl DiskLedger<'_> {
    fn value(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        let rows = &self.pending.rows;
        if !rows.is_empty()
            && let Some(value) = rows.get(&(table, key.to_vec()))
        {
            return Ok(value.clone());
        }
        self.db.raw().get_cf(self.db.cf(column_family(table)), key).map_err(io::Error::other)
    }
}

impl Ledger for DiskLedger<'_> {
    fn order(&self, id: OrderId) -> io::Result<Option<Arc<Order>>> {
        match self.pending.orders.get(&id) {
            Some(order) => Ok(Some(order.clone())),
            None => order_by_id(self.db, id),
        }
    }

    fn idempotency_keys(&self, id: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        let Some(place) = self.value(Table::IdempotencyKeyIds, &id_key(id))? else { return Ok(None) };
        let revision = read_idempotency_key_id(&place)?;
        let row = self.value(Table::IdempotencyKeys, &revision_key(revision))?;
        row.map(|row| Some((revision, row))).ok_or_else(|| lost("what became of command", id, revision))
    }

    fn idempotency_keys_from(&self, revision: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        let key = revision_key(revision);
        // Search the disk first: pending rows are newer than all written rows, and delete only rows older than any that
        // is looked up.
        if let Some(row) = rows(self.db, Table::IdempotencyKeys.spec().name, &key).next() {
            let (key, value) = row?;
            return Ok(Some((read_revision_key(&key)?, value.into())));
        }
        let mut pending = self.pending.rows.range((Table::IdempotencyKeys, key.to_vec())..);
        match pending.next() {
            Some(((Table::IdempotencyKeys, key), Some(value))) => Ok(Some((read_revision_key(key)?, value.clone()))),
            _ => Ok(None),
        }
    }

    fn selling(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.value(table, key)
    }
}

/// Finds an order on disk.
pub(super) fn order_by_id(db: &Db, id: OrderId) -> io::Result<Option<Arc<Order>>> {
    let place = db.raw().get_pinned_cf(db.cf(Table::OrderIds.spec().name), id_key(id)).map_err(io::Error::other)?;
    let Some(place) = place else { return Ok(None) };
    let version = read_order_id(&place)?;
    let mut rows = db.raw().raw_iterator_cf(db.cf(Table::Orders.spec().name));
    rows.seek_for_prev(version_key(version));
    rows.status().map_err(io::Error::other)?;
    let orders = rows.value().map(read_orders).transpose()?.unwrap_or_default();
    let order = orders.into_iter().find(|order| order.version == version && order.id == id);
    order.map(|order| Some(Arc::new(order))).ok_or_else(|| lost("order", id, version))
}

fn lost(what: &str, id: CommandId, place: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{what} {id} is missing at {place}"))
}

#[cfg(test)]
mod tests {
    use catalog_model::{Action, Command, KeyOrigin};
    use catalog_rules::{Catalogue, Level};

    use super::*;

    #[test]
    fn finds_remembered_commands_before_they_are_written() {
        let dir = tempfile::tempdir().unwrap();
        let (db, mut pending, mut catalog) = (Db::open(dir.path()).unwrap(), Pending::default(), Catalogue::new());
        for index in 1..=2_u64 {
            let action = Action::WithdrawItem { item_number: 7, if_match: None };
            let command = Command { id: CommandId(index.into()), origin: KeyOrigin::Client, born: 0, action };
            let ledger = DiskLedger { db: &db, pending: &pending };
            pending.add(&catalog.apply(index, index, Level::NEWEST, &[command.into()], &ledger).unwrap());
        }
        let ledger = DiskLedger { db: &db, pending: &pending };
        let revision = |row: io::Result<Option<IdempotencyKeyRow>>| row.unwrap().map(|(revision, _)| revision);
        assert_eq!([1, 2, 3].map(|id| revision(ledger.idempotency_keys(CommandId(id)))), [Some(1), Some(2), None]);
        assert_eq!([0, 2, 3].map(|from| revision(ledger.idempotency_keys_from(from))), [Some(1), Some(2), None]);
    }
}
