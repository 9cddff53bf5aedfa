//! What clients read of the state: each answer comes with the revision that it shows.

use std::{
    io,
    sync::{Arc, atomic::Ordering::SeqCst},
};

use catalog_client::{
    ItemNumber, OrderId, Revision, Stock, Version,
    protocol::CHUNK,
    v2::{Absence, Data, HoldDetails, HoldQuery, ItemDetails, OrderDetails, OrderQuery, Shop},
};
use catalogue::{Catalogue, View, find_order, order_details};

use super::{
    Installing, State, fatal_read, ledger,
    lookup::{DiskLedger, Pending},
};

/// A moment up to which the ledger can be read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LedgerMark {
    revision: Revision,
    generation: u64,
}

impl State {
    /// An item and the revision at which it was read.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn item(&self, item_number: ItemNumber) -> Result<(Revision, Option<ItemDetails>), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), catalog.items().details(item_number)))
    }

    /// A view of all items that later changes do not affect.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn view(&self) -> Result<View, Installing> {
        Ok(self.readable()?.view())
    }

    /// Reads items of a view again, each together with its stock. One that was withdrawn meanwhile stays as the view had it.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn with_stock(&self, items: Vec<ItemDetails>) -> Result<(Revision, Vec<ItemDetails>), Installing> {
        let catalog = self.readable()?;
        let current = |listed: ItemDetails| {
            let mut details = catalog.with_stock(catalog.items().details(listed.item.item_number).unwrap_or(listed));
            details.stock.get_or_insert(Stock { available: details.item.quantity, held: 0, per_customer: None });
            details
        };
        Ok((catalog.applied(), items.into_iter().map(current).collect()))
    }

    /// An order, or why there is none.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn order(&self, id: OrderId) -> Result<(Revision, Result<OrderDetails, Absence>), Installing> {
        self.read_ledger(|_, disk| find_order(id, disk))
    }

    /// A page of orders (shorter than asked for if they are long), and whether there are more.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn orders(&self, query: &OrderQuery) -> Result<(Revision, Vec<OrderDetails>, bool), Installing> {
        self.orders_at(self.ledger_mark()?, query)
    }

    /// The current end of the ledger. All orders up to it are on disk.
    pub(crate) fn ledger_mark(&self) -> Result<LedgerMark, Installing> {
        // Loaded first: an installation that has raised it already refuses the read below.
        let generation = self.generation.load(SeqCst);
        let (revision, ()) = self.read_ledger(|_, _| Ok(()))?;
        Ok(LedgerMark { revision, generation })
    }

    /// As [`State::orders`], up to `mark` and without a lock. Orders never change; their returns may be newer than the mark.
    pub(crate) fn orders_at(
        &self,
        mark: LedgerMark,
        query: &OrderQuery,
    ) -> Result<(Revision, Vec<OrderDetails>, bool), Installing> {
        let (end, limit) = (Version { revision: mark.revision + 1, n: 0 }, CHUNK.min(query.limit as usize));
        let page = if query.newest_first {
            ledger::newest_first(&self.db, Some(query.after.map_or(end, |after| after.min(end))), limit)
        } else {
            ledger::oldest_first(&self.db, query.after, limit)
        };
        let disk = DiskLedger { db: &self.db, pending: &Pending::default() };
        let page = page.and_then(|(orders, more)| {
            let more = more && orders.last().is_none_or(|last| last.version < end);
            let orders = orders.into_iter().take_while(|order| order.version < end);
            let orders = orders.map(|order| order_details(Arc::new(order), &disk));
            Ok((mark.revision, orders.collect::<io::Result<_>>()?, more))
        });
        if self.generation.load(SeqCst) != mark.generation {
            return Err(Installing);
        }
        Ok(page.unwrap_or_else(|error| fatal_read("the order ledger", &error)))
    }

    /// A hold, or why there is none.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn hold(&self, id: OrderId) -> Result<(Revision, Result<HoldDetails, Absence>), Installing> {
        self.read_ledger(|catalog, disk| catalog.hold(id, disk))
    }

    /// Reads memory and disk at one revision. A disk that cannot be read ends the process.
    fn read_ledger<T>(
        &self,
        read: impl FnOnce(&Catalogue, &DiskLedger<'_>) -> io::Result<T>,
    ) -> Result<(Revision, T), Installing> {
        let catalog = self.readable()?;
        self.write_deferred();
        let found = read(&catalog, &DiskLedger { db: &self.db, pending: &Pending::default() });
        Ok((catalog.applied(), found.unwrap_or_else(|error| fatal_read("the order ledger", &error))))
    }

    /// A page of holds or places.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn holds(&self, query: &HoldQuery) -> Result<(Revision, Data), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), catalog.hold_page(query)))
    }

    /// How far the waiting list of an item has come.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn waiting_list(&self, item_number: ItemNumber) -> Result<(Revision, Data), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), Data::WaitingList(catalog.waiting_list(item_number))))
    }

    /// The settings of the shop.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn shop(&self) -> Result<(Revision, Shop), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), catalog.shop().clone()))
    }

    /// The stock of an item.
    ///
    /// # Errors
    /// [`Installing`].
    pub fn stock(&self, item_number: ItemNumber) -> Result<(Revision, Option<Stock>), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), catalog.stock(item_number)))
    }
}

#[cfg(test)]
mod tests {
    use catalog_client::{CommandId, Order, OrderLine, frame::encode};
    use catalogue::rows::{FORMAT, Table, version_key};

    use super::*;
    use crate::{disk::Db, state::column_family};

    #[test]
    fn a_page_of_orders_needs_no_lock_ends_at_its_mark_and_notices_an_installation() {
        let dir = tempfile::tempdir().unwrap();
        let (state, _) = State::open(Db::open(dir.path()).unwrap()).unwrap();
        let mark = LedgerMark { revision: 2, ..state.ledger_mark().unwrap() };
        for revision in 1..=5 {
            let lines = vec![OrderLine { item_number: 1, title: "t".into(), quantity: 1, unit_cost: 1 }];
            let version = Version { revision, n: 0 };
            let row = encode(&vec![Order { id: CommandId(revision.into()), version, time_ms: 1, lines }]);
            state
                .db
                .raw()
                .put_cf(state.db.cf(column_family(Table::Orders)), version_key(version), [vec![FORMAT], row].concat())
                .unwrap();
        }
        let page = |limit, newest_first| {
            let (_, orders, more) = state.orders_at(mark, &OrderQuery::new(None, limit, newest_first))?;
            Ok((orders.iter().map(|details| details.order.version.revision).collect(), more))
        };
        let _applying = state.write_lock();
        assert_eq!(page(1, false), Ok((vec![1], true)));
        assert_eq!(page(3, false), Ok((vec![1, 2], false)));
        assert_eq!(page(3, true), Ok((vec![2, 1], false)));
        state.set_installing(true);
        state.set_installing(false);
        assert_eq!(page(3, true), Err(Installing));
    }
}
