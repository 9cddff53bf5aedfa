//! Reads of stock, holds and single orders.

use std::io;

use catalog_model::{
    ItemNumber, Order, OrderId, Stock,
    v2::{Absence, HoldDetails, ItemDetails, OrderDetails, Shop, WaitingList, WarehouseStock},
};

use crate::{
    catalogue::Catalogue,
    holds::set::as_answer,
    items::stock::stock_of,
    ledger::Ledger,
    rows::{OrderExtras, OrderSource, StoredWebhook, Table, read_value, version_key},
};

impl Catalogue {
    /// The settings of the shop.
    pub fn shop(&self) -> &Shop {
        &self.selling.shop
    }

    /// The settings of the shop, and whether the store is closed.
    pub fn shop_as_answer(&self) -> Shop {
        self.selling.shop_as_answer()
    }

    pub fn webhooks(&self) -> impl Iterator<Item = &StoredWebhook> {
        self.selling.webhooks.values()
    }

    /// The stock of an item.
    pub fn stock(&self, item_number: ItemNumber) -> Option<Stock> {
        stock_of(&self.view, &self.selling, item_number)
    }

    /// Adds the item's current stock figures to `details`.
    pub fn with_stock(&self, mut details: ItemDetails) -> ItemDetails {
        details.stock = self.stock(details.item.item_number);
        let mut warehouse = self.selling.warehouse_stock(&self.view, details.item.item_number);
        warehouse.unsold = self.unsold_units(details.item.item_number);
        warehouse.preorder = self.view.preorder_units(&details.item);
        details.warehouse = (warehouse != WarehouseStock::default()).then(|| Box::new(warehouse));
        self.view.with_offer(details)
    }

    /// The total owed (sold but missing) units and the total promised (not yet arrived) units of all items.
    pub fn absent_units(&self) -> (u128, u128) {
        self.view.shelves.totals()
    }

    /// The progress of an item's waiting list, if it has one.
    pub fn waiting_list(&self, item_number: ItemNumber) -> Option<Box<WaitingList>> {
        self.selling.waiting.progress(&self.view, item_number)
    }

    /// The number of waiting-list entries that are still waiting, over all items.
    pub fn waiting_places(&self) -> usize {
        self.selling.waiting.len() - self.selling.waiting.ended.len()
    }

    /// The hold or waiting-list entry with this id, even if it has ended and is in its grace period. Otherwise the
    /// reason why there is none.
    pub fn hold(&self, id: OrderId, ledger: &dyn Ledger) -> io::Result<Result<HoldDetails, Absence>> {
        Ok(match self.selling.hold_or_place(id) {
            Some(found) => found.map(|hold| self.with_waiting_units(hold)),
            None => match ledger.order(id)? {
                Some(order) => Err(extras_of(&order, ledger)?.source.absence_of_hold()),
                None => Err(Absence::Unknown),
            },
        })
    }

    /// The live holds with ids above `after`, in order of id.
    pub fn holds(&self, after: Option<OrderId>) -> impl Iterator<Item = HoldDetails> {
        let now_ms = self.selling.clock.now_ms;
        self.selling.holds.live_after(after).map(move |(id, hold)| as_answer(id, hold, now_ms, self.shop()))
    }

    /// The order with this id, or the reason why there is none.
    pub fn order(&self, id: OrderId, ledger: &dyn Ledger) -> io::Result<Result<OrderDetails, Absence>> {
        Ok(match ledger.order(id)? {
            Some(order) => match extras_of(&order, ledger)? {
                extras if extras.source == OrderSource::Void => Err(Absence::Cancelled),
                extras => {
                    let owner = extras.owner().map(Into::into);
                    let mut details = extras.into_details(order, self.shop());
                    details.owner = owner;
                    Ok(details)
                }
            },
            None => Err(Absence::Unknown),
        })
    }
}

fn extras_of(order: &Order, ledger: &dyn Ledger) -> io::Result<OrderExtras> {
    let row = ledger.selling(Table::OrderExtras, &version_key(order.version))?;
    row.map_or_else(|| Ok(OrderExtras::default()), |row| read_value(&row))
}
