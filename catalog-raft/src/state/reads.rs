//! The reads of the state that clients make. Each result comes with the revision at which it was read.

use std::io;

use catalog_model::{
    CommandId, ItemNumber, OrderId, Revision, Stock,
    v2::{
        Absence, Data, HoldDetails, HoldQuery, ItemDetails, OrderDetails, RemovedTokenQuery, RetentionStatus, Shop,
        Webhook,
    },
};
use catalog_rules::{Catalogue, HeldStock, View, rows::StoredWebhook};

use super::{
    Installing, State, fatal_read,
    lookup::{DiskLedger, Pending},
};

impl State {
    /// An item and the revision at which it was read.
    pub fn item(&self, item_number: ItemNumber) -> Result<(Revision, Option<ItemDetails>), Installing> {
        self.read(|catalog| catalog.items().details(item_number))
    }

    /// A view of all items that later changes do not affect.
    pub fn view(&self) -> Result<View, Installing> {
        Ok(self.readable()?.view())
    }

    /// Rereads `items` from the current state, adding each item's stock. An item that was withdrawn meanwhile keeps its
    /// given details.
    pub fn with_stock(
        &self,
        items: Vec<ItemDetails>,
        without_attributes: bool,
    ) -> Result<(Revision, Vec<ItemDetails>), Installing> {
        let catalog = self.readable()?;
        let current = |listed: ItemDetails| {
            let rank = listed.rank;
            let mut details = catalog.with_stock(catalog.items().details(listed.item.item_number).unwrap_or(listed));
            details.stock.get_or_insert(Stock { available: details.item.quantity, held: 0, per_customer: None });
            details.rank = rank;
            if without_attributes && let Some(profile) = &mut details.profile {
                std::sync::Arc::make_mut(profile).attributes = Default::default();
            }
            details
        };
        Ok((catalog.applied(), items.into_iter().map(current).collect()))
    }

    /// An order, or why there is none.
    pub fn order(&self, id: OrderId) -> Result<(Revision, Result<OrderDetails, Absence>), Installing> {
        self.read_ledger(|catalog, disk| catalog.order(id, disk))
    }

    /// A hold, or why there is none.
    pub fn hold(&self, id: OrderId) -> Result<(Revision, Result<HoldDetails, Absence>), Installing> {
        self.read_ledger(|catalog, disk| catalog.hold(id, disk))
    }

    /// Calls `read` with the catalogue and the stored orders at the same revision. A disk error ends the process.
    pub(super) fn read_ledger<T>(
        &self,
        read: impl FnOnce(&Catalogue, &DiskLedger<'_>) -> io::Result<T>,
    ) -> Result<(Revision, T), Installing> {
        let catalog = self.readable()?;
        self.write_deferred();
        let found = read(&catalog, &DiskLedger { db: &self.db, pending: &Pending::default() });
        Ok((catalog.applied(), found.unwrap_or_else(|error| fatal_read("the order ledger", &error))))
    }

    /// A page of holds or waiting-list entries.
    pub fn holds(&self, query: &HoldQuery) -> Result<(Revision, Data), Installing> {
        self.read(|catalog| catalog.hold_page(query))
    }

    /// Each token's holds and waiting-list entries.
    pub fn holders(&self) -> Result<(Revision, Data), Installing> {
        self.read(|catalog| Data::Holders(catalog.holders()))
    }

    /// See [`Catalogue::held_stock`].
    pub fn held_stock(&self) -> Result<Option<HeldStock>, Installing> {
        Ok(self.readable()?.held_stock())
    }

    /// The settings and progress of erasure by age.
    pub fn retention(&self) -> Result<(Revision, RetentionStatus), Installing> {
        self.read(Catalogue::retention)
    }

    /// The status of an item's waiting list.
    pub fn waiting_list(&self, item_number: ItemNumber) -> Result<(Revision, Data), Installing> {
        self.read(|catalog| Data::WaitingList(catalog.waiting_list(item_number)))
    }

    /// A view of the items for the change feed, and the group's id.
    pub fn view_for_changes(&self) -> Result<(View, u128), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.view(), catalog.group()))
    }

    /// All webhook subscriptions, without their secrets.
    pub fn webhooks(&self) -> Result<(Revision, Vec<Webhook>), Installing> {
        self.read(|catalog| catalog.webhooks().map(|stored| stored.webhook.clone()).collect())
    }

    /// The ids of all webhook subscriptions. Empty in a restored store until it has paused them, so that nothing is
    /// delivered before.
    pub fn webhooks_to_send(&self) -> Vec<CommandId> {
        let catalog = self.read_lock();
        let ids = catalog.webhooks().map(|stored| stored.webhook.id);
        if catalog.meta().is_just_restored { Vec::new() } else { ids.collect() }
    }

    /// A webhook subscription with its secrets.
    pub fn webhook(&self, id: CommandId) -> Option<StoredWebhook> {
        self.read_lock().webhooks().find(|stored| stored.webhook.id == id).cloned()
    }

    /// See [`Catalogue::removed_tokens`].
    pub fn removed_tokens(&self, query: &RemovedTokenQuery) -> Result<(Revision, Data), Installing> {
        self.read(|catalog| catalog.removed_tokens(query))
    }

    /// The settings of the shop.
    pub fn shop(&self) -> Result<(Revision, Shop), Installing> {
        self.read(|catalog| catalog.shop_as_answer())
    }

    /// The stock of an item.
    pub fn stock(&self, item_number: ItemNumber) -> Result<(Revision, Option<Stock>), Installing> {
        self.read(|catalog| catalog.stock(item_number))
    }

    /// Calls `read` on the in-memory state, and returns its result with the revision at which it was read.
    fn read<T>(&self, read: impl FnOnce(&Catalogue) -> T) -> Result<(Revision, T), Installing> {
        let catalog = self.readable()?;
        Ok((catalog.applied(), read(&catalog)))
    }
}
