//! Reads orders, the journal and sales from a snapshot of the database, without the state's lock.

mod indexer;
#[cfg(test)]
mod tests;

use std::{io, sync::atomic::Ordering::SeqCst};

use catalog_model::{
    ItemNumber, OrderId, Revision,
    v2::{Absence, Data, ErasureStep, OrderDetails, PastStockQuery, ReadScope},
};
use catalog_rules::{
    Shortages, View,
    reports::{LaterChanges, PresentShelves, Reports, Rows, Tables},
    rows::Table,
};
use rocksdb::{Direction, IteratorMode, Snapshot};

pub use self::indexer::Indexer;
use super::{Applied, Installing, State, column_family, decode_applied, fatal_read};
use crate::disk::{
    Db,
    keys::{CF_STATE, STATE_APPLIED},
};

type FoundOrder = Result<(Shortages, OrderDetails), Absence>;

/// A consistent view of the database's tables at one revision.
struct DiskTables<'a> {
    db: &'a Db,
    snapshot: Snapshot<'a>,
    applied: Applied,
    generation: u64,
}

impl DiskTables<'_> {
    fn reports(&self) -> Reports<'_> {
        Reports::new(self, self.applied.revision(), self.applied.state)
    }
}

impl Tables for DiskTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.snapshot.get_cf(self.db.cf(column_family(table)), key).map_err(io::Error::other)
    }

    fn scan(&self, table: Table, key: &[u8], backwards: bool) -> Rows<'_> {
        let from = IteratorMode::From(key, if backwards { Direction::Reverse } else { Direction::Forward });
        let rows = self.snapshot.iterator_cf(self.db.cf(column_family(table)), from);
        Box::new(rows.map(|row| row.map_err(io::Error::other)))
    }
}

impl State {
    /// Writes any pending rows to the database, and returns the revision that the database now has.
    pub fn written_revision(&self) -> Result<Revision, Installing> {
        let catalog = self.readable()?;
        self.write_deferred();
        Ok(catalog.applied())
    }

    /// See [`Reports::read`]. `at_least` is a [`State::written_revision`].
    pub fn read_reports(
        &self,
        scope: &ReadScope,
        at_least: Revision,
        items: Option<&View>,
        shortages: Shortages,
    ) -> Result<(Revision, Data), Installing> {
        let tables = self.tables()?;
        let reports = tables.reports().with_shortages(shortages).with_queues(&self.waiting_queues);
        Ok(or_fatal(reports.read(scope, at_least, items)))
    }

    /// The shelves of the items above `after`, at a revision that the database has too.
    pub fn present_shelves(&self, after: ItemNumber) -> Result<PresentShelves, Installing> {
        let catalog = self.readable()?;
        self.write_deferred();
        Ok(catalog.present_shelves(after))
    }

    /// See [`Reports::past_stock`].
    pub fn past_stock(
        &self,
        query: &PastStockQuery,
        present: &PresentShelves,
        changes: &mut LaterChanges,
    ) -> Result<Option<(Revision, Data)>, Installing> {
        Ok(or_fatal(self.tables()?.reports().past_stock(query, present, changes)))
    }

    /// See [`Reports::next_erasure_step`]. The rows of the previous step must be [written](State::written_revision).
    pub fn next_erasure_step(&self) -> Result<ErasureStep, Installing> {
        Ok(or_fatal(self.tables()?.reports().next_erasure_step()))
    }

    pub fn shortages(&self) -> Result<Shortages, Installing> {
        Ok(self.readable()?.shortages())
    }

    /// An order or why there is none, with the stock shortages at the locations that must supply the order.
    pub fn order_and_shortages(&self, id: OrderId) -> Result<(Revision, FoundOrder), Installing> {
        self.read_ledger(|catalog, disk| {
            Ok(catalog.order(id, disk)?.map(|order| (catalog.shortages_of(&order), order)))
        })
    }

    /// See [`Reports::mark_waiting`]. The rows of the shortages' revision must be [written](State::written_revision).
    pub fn mark_waiting(&self, order: OrderDetails, shortages: Shortages) -> Result<OrderDetails, Installing> {
        let tables = self.tables()?;
        let reports = tables.reports().with_shortages(shortages).with_queues(&self.waiting_queues);
        Ok(or_fatal(reports.mark_waiting(order)))
    }

    fn tables(&self) -> Result<DiskTables<'_>, Installing> {
        let db = &self.db;
        let generation = self.generation.load(SeqCst);
        let was_installing = self.installing.load(SeqCst);
        let snapshot = db.raw().snapshot();
        if was_installing || self.generation.load(SeqCst) != generation {
            return Err(Installing);
        }
        let applied = or_fatal(snapshot.get_cf(db.cf(CF_STATE), STATE_APPLIED).map_err(io::Error::other));
        let applied = applied.map_or_else(Applied::default, |bytes| or_fatal(decode_applied(&bytes)));
        Ok(DiskTables { db, snapshot, applied, generation })
    }
}

fn or_fatal<T>(result: io::Result<T>) -> T {
    result.unwrap_or_else(|error| fatal_read("the order ledger", &error))
}
