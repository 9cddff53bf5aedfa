//! The values of the rows, and how they are read. All of these types are append-only: their bytes are on disk.

use std::{io, sync::Arc};

use catalog_model::{
    Buyer, CommandId, Item, ItemNumber, Line, Order, OrderLine, Outcome, Revision, Version, record, v2,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{
    encoding::{decode, invalid},
    waiting::Claim,
    warehouse::{Source, StoredReport},
};
use crate::{
    baskets::rows::rows_of,
    currencies::{Era, currency_of},
    units::kits_in,
};

/// The value in [`Table::Items`](super::Table::Items). Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Row {
    /// An item that is for sale.
    Live(Item),
    /// The item was withdrawn. Its row stays, so that its number is never given to another item.
    Withdrawn,
    /// The same from level 7 on, with the revision of the withdrawal.
    WithdrawnAt(Revision),
}

impl Row {
    /// The item, unless it is withdrawn.
    pub fn live(&self) -> Option<&Item> {
        match self {
            Self::Live(item) => Some(item),
            Self::Withdrawn | Self::WithdrawnAt(_) => None,
        }
    }

    /// The revision of its last change; 0 if that is not known.
    pub fn revision(&self) -> Revision {
        match self {
            Self::Live(item) => item.version.revision,
            Self::Withdrawn => 0,
            Self::WithdrawnAt(revision) => *revision,
        }
    }
}

/// What is remembered of an executed command, so that a copy of it gets the same answer. It is stored with the version at
/// which the command was executed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DedupRecord {
    pub id: CommandId,
    /// A hash of the command's body. The same id with another body is refused.
    pub fingerprint: u64,
    pub outcome: Remembered,
}

/// The outcome of a remembered command. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remembered {
    /// An order was placed. The ledger has it, so this variant is never stored: a restart derives the record from the order.
    Placed,
    /// Any other outcome that the frozen type can express.
    Other(Box<Outcome>),
    /// A hold was made or extended. A copy of the command gets the hold as it is then.
    Held,
    /// Units of an order were taken back or shipped. A copy of the command gets the order as it is then.
    Returned,
    /// Any outcome that it cannot. Since level 6.
    Extended(Box<v2::Outcome>),
    /// As `Returned`, with notes. Since level 10: before, the whole order was stored, where no erasure reached it.
    ReturnedWith(Box<v2::Notes>),
}

impl From<&v2::Outcome> for Remembered {
    /// The outcome itself, in the bytes of earlier releases where they have any.
    fn from(outcome: &v2::Outcome) -> Self {
        outcome.to_legacy().map_or_else(|| Self::Extended(Box::new(outcome.clone())), |old| Self::Other(Box::new(old)))
    }
}

record! {
    pub struct StoredHold: Row {
        /// The change that made it.
        version: Version,
        /// When it was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// Its lines, sorted by item.
        lines: Vec<OrderLine>,
        /// For whom, and a note.
        buyer: Buyer,
        /// The store's time at which it ends, or ended.
        ends_ms: u64,
        /// Whether it has ended, so that its units are in stock again.
        has_ended: bool,
        /// A hash of the body of the command that made it.
        fingerprint: u64,
    }
    optional {
        /// Whether it was ended on purpose, so that it cannot be bought. It has no lines and no buyer then.
        released: bool = (tag 1, level 6),
        /// How long it is remembered after its end, if not as long as possible.
        grace_seconds: Option<u32> = (tag 2, level 6),
        /// The SKUs that its items had.
        skus: Box<[(ItemNumber, Arc<str>)]> = (tag 3, level 6),
        /// If it came from a waiting list.
        claim: Option<Box<Claim>> = (tag 4, level 6),
        /// Whether its buyer was erased, so that no limit can apply to it.
        erased: bool = (tag 5, level 6),
        /// The options that its items had.
        options: Box<[(ItemNumber, v2::NamedTexts)]> = (tag 6, level 7),
        /// The era of its prices' currency, if that is not the one of its version.
        currency_era: Option<Era> = (tag 7, level 7),
        /// Where its units are, sorted by item, unless all are at main.
        from: Box<[v2::Allocation]> = (tag 8, level 7),
        /// Where they may come from, unless that is the default.
        sourcing: Option<Box<v2::Sourcing>> = (tag 9, level 7),
        /// Its reference and list prices, if it has any.
        terms: Option<Arc<v2::Terms>> = (tag 10, level 7),
        /// The name of the token that made it.
        by: Option<Arc<str>> = (tag 11, level 10),
    }
}

/// Where the units of an order came from. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum OrderSource {
    /// From stock, by the command with the order's id.
    #[default]
    Stock,
    /// From a hold, which had taken them from stock before.
    Hold,
    /// From stock, for a hold that had ended, or for a place that went ahead of its list.
    EndedHold,
    /// There are none: the order was cancelled before it was placed.
    Void,
    /// From another channel. The ledger's order has no lines, because they change: see [`OrderExtras::report`].
    Channel,
}

record! {
    /// What the ledger knows of an order besides the [`Order`], in [`Table::OrderExtras`](super::Table::OrderExtras).
    #[derive(Default)]
    pub struct OrderExtras: Row {
        /// Where its units came from.
        source: OrderSource,
        /// Who bought, and a note.
        buyer: Buyer,
        /// The units that were taken back, one line for each item, sorted by item.
        returned: Vec<Line>,
    }
    optional {
        /// Whether the order was cancelled.
        cancelled: bool = (tag 1, level 6),
        /// The SKUs that its items had.
        skus: v2::LineSkus = (tag 2, level 6),
        /// The fingerprint of a request that cannot be computed from the order.
        fingerprint: Option<u64> = (tag 3, level 6),
        /// The name of the token that placed it.
        by: Option<Arc<str>> = (tag 4, level 6),
        /// The items whose units on hand it left alone, because they were untracked or withdrawn. Sorted.
        unstocked: Vec<ItemNumber> = (tag 5, level 6),
        /// For an order from before the journal that has a return in the journal: what `returned` was before that.
        undated_returns: Option<Vec<Line>> = (tag 6, level 6),
        /// Whether its buyer was erased. A retry is then recognized by its lines alone.
        erased: bool = (tag 7, level 6),
        /// The options that its items had.
        options: v2::LineOptions = (tag 8, level 7),
        /// The era of its prices' currency, if that is not the one of its version.
        currency_era: Option<Era> = (tag 9, level 7),
        /// Sorted by item. Empty if all its units came from main and count as shipped.
        sources: Vec<Source> = (tag 10, level 7),
        /// The last references of its shipments.
        references: Vec<Arc<str>> = (tag 11, level 7),
        /// Its reference and list prices, if it has any.
        terms: Option<Arc<v2::Terms>> = (tag 12, level 7),
        /// `None` without `sources`, and until an order from below level 8 is shipped or corrected.
        shipments: Option<Vec<v2::ShipmentRecord>> = (tag 13, level 8),
        /// Those of `unstocked` whose shipped units were deducted all the same, so that a return restocks them.
        tracked_later: Vec<ItemNumber> = (tag 14, level 8),
        /// See [`v2::Shipping::presumed_back`].
        presumed_back: u64 = (tag 15, level 8),
        /// The items whose units were committed when it was placed. Sorted.
        committed_items: Vec<ItemNumber> = (tag 16, level 9),
        /// With [`OrderSource::Channel`].
        report: Option<Box<StoredReport>> = (tag 17, level 9),
        /// See [`v2::OrderDetails::credits`].
        credits: Option<Box<v2::Credits>> = (tag 18, level 10),
        /// See [`v2::OrderDetails::warnings`].
        warnings: Vec<v2::OrderWarning> = (tag 19, level 10),
        /// The items that needed no shipping when they came into the order. Sorted.
        no_shipping: Vec<ItemNumber> = (tag 20, level 11),
        /// Their units that were sold untracked and taken from no shelf, so that a return does not restock them.
        undeducted: Vec<Line> = (tag 21, level 11),
        /// How placing it has changed the shelves of `unstocked`. The changes of other items follow from its sources.
        shelf_changes: Vec<(ItemNumber, v2::ShelfChange)> = (tag 22, level 11),
        /// From its first refund on, by line and part: what the journal's sales, returns and refunds add up to.
        net_amounts: Vec<Vec<i64>> = (tag 23, level 11),
    }
}

record! {
    /// How many units of an item one customer can have, in [`Table::CustomerLimits`](super::Table::CustomerLimits).
    #[derive(Copy)]
    pub struct CustomerLimit: Row {
        /// The limit; `None` if it was removed. Units are counted all the same, in case it is set again.
        units: Option<u64>,
        /// The change that set the item's first limit. Orders and holds before it are not counted.
        since: Version,
    }
    optional {
        /// Whether the holds that were live at `since` are counted all the same.
        counts_earlier_holds: bool = (tag 1, level 6),
    }
}

impl OrderExtras {
    /// Only for a channel's order.
    pub(crate) fn stored_report(&self) -> &StoredReport {
        self.report.as_deref().expect("it has a report")
    }

    pub(crate) fn basket(&self) -> Option<&v2::Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// The item or kit that had a SKU when it was sold.
    pub(crate) fn item_with(&self, sku: &Arc<str>) -> Option<ItemNumber> {
        let item = self.skus.iter().find(|(_, other)| other == sku).map(|(item_number, _)| *item_number);
        item.or_else(|| Some(kits_in(self.terms.as_deref()).find(|kit| kit.sku.as_ref() == Some(sku))?.item_number))
    }

    /// The journal's line for units of the order, without a change of stock.
    pub(crate) fn journal_line(&self, item_number: ItemNumber, quantity: u64, unit_cost: u64) -> v2::JournalLine {
        let mut line = v2::JournalLine::new(item_number, quantity, 0, unit_cost);
        line.sku = self.skus.iter().find(|(number, _)| *number == item_number).map(|(_, sku)| sku.clone());
        line
    }

    /// The ledger's order, with the lines that its channel has last reported if it has one.
    pub(crate) fn with_reported_lines(&self, order: Arc<Order>) -> Arc<Order> {
        let Some(report) = &self.report else { return order };
        if let Some(basket) = self.basket() {
            return Arc::new(Order { lines: rows_of(&basket.lines).0, ..*order });
        }
        let matched = report.order.lines.iter().filter_map(|line| line.item.clone());
        let mut lines: Vec<_> = matched.filter(|line| line.quantity > 0).collect();
        lines.sort_by_key(|line| line.item_number);
        Arc::new(Order { lines, ..*order })
    }

    /// The order together with these extras.
    pub fn into_details(self, order: Arc<Order>, shop: &v2::Shop) -> v2::OrderDetails {
        let currency = currency_of(shop, order.version, self.currency_era);
        let order = self.with_reported_lines(order);
        let (from, shipping) = self.origins_and_shipping(&order, shop);
        let mut details = v2::OrderDetails::new(order, self.buyer, self.returned);
        details.from = from;
        details.shipping = shipping;
        details.cancelled = self.cancelled;
        details.reported = self.report.map(|report| Box::new(report.order));
        details.skus = self.skus;
        details.credits = self.credits;
        details.warnings = self.warnings.into();
        details.erased = self.erased;
        details.terms = self.terms;
        details.options = self.options;
        details.currency = currency;
        details
    }
}

/// What one entry adds to the records that are kept for a day.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct IdempotencyKeyRecords {
    /// The store's age at that entry, see [`IdempotencyKeys::age_ms`](super::IdempotencyKeys::age_ms).
    pub age_ms: u64,
    /// The records, each with its `n`.
    pub records: Vec<(u32, DedupRecord)>,
}

/// Reads a value of [`Table::Items`](super::Table::Items).
pub fn read_item(value: &[u8]) -> io::Result<Row> {
    decode(value)
}

/// Reads a value of [`Table::Orders`](super::Table::Orders).
pub fn read_orders(value: &[u8]) -> io::Result<Vec<Order>> {
    let orders: Vec<Order> = decode(value)?;
    if orders.is_empty() { Err(invalid("a row of orders has no order".to_owned())) } else { Ok(orders) }
}

/// Reads a value of [`Table::OrderIds`](super::Table::OrderIds).
pub fn read_order_id(value: &[u8]) -> io::Result<Version> {
    decode(value)
}

/// Reads a value of [`Table::Dedup`](super::Table::Dedup): the records of one entry, each with its `n`.
pub fn read_dedup(value: &[u8]) -> io::Result<Vec<(u32, DedupRecord)>> {
    decode(value)
}

/// Reads a value of [`Table::IdempotencyKeys`](super::Table::IdempotencyKeys).
pub fn read_idempotency_keys(value: &[u8]) -> io::Result<IdempotencyKeyRecords> {
    let idempotency_keys: IdempotencyKeyRecords = decode(value)?;
    if idempotency_keys.records.is_empty() {
        Err(invalid("a row of records has no record".to_owned()))
    } else {
        Ok(idempotency_keys)
    }
}

/// Reads a value of [`Table::IdempotencyKeyIds`](super::Table::IdempotencyKeyIds).
pub fn read_idempotency_key_id(value: &[u8]) -> io::Result<Revision> {
    decode(value)
}

/// Reads a value of any other table.
pub fn read_value<T: DeserializeOwned>(value: &[u8]) -> io::Result<T> {
    decode(value)
}
