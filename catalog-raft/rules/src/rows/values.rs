//! The types of row values, and the functions that decode them. These types are stored on disk, so they may only be
//! extended at the end.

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

/// A value in [`Table::Items`](super::Table::Items). It is stored, so variants may only be appended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Row {
    /// An item that has not been withdrawn.
    Live(Item),
    /// The item was withdrawn. Its row stays, so that its number is never given to another item.
    Withdrawn,
    /// The item was withdrawn at this revision. Replaces `Withdrawn` from feature level 7.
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

    /// The revision of the item's last change, or 0 if it is unknown.
    pub fn revision(&self) -> Revision {
        match self {
            Self::Live(item) => item.version.revision,
            Self::Withdrawn => 0,
            Self::WithdrawnAt(revision) => *revision,
        }
    }
}

/// The record of an executed command, from which a duplicate gets the same answer. It is stored with the version at
/// which the command was executed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DedupRecord {
    pub id: CommandId,
    /// A hash of the command's content. A command with the same id and different content is refused.
    pub fingerprint: u64,
    pub outcome: Remembered,
}

record! {
    /// The first answer to a write whose key is never forgotten, in
    /// [`Table::PermanentKeys`](super::Table::PermanentKeys).
    pub struct PermanentKey: Row {
        version: Version,
        /// See [`DedupRecord::fingerprint`].
        fingerprint: u64,
        outcome: Remembered,
    }
    optional {}
}

/// A command's outcome as stored for duplicate detection. It is stored, so variants may only be appended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remembered {
    /// An order was placed. This variant is never written to disk: a restart derives the record from the order in the
    /// ledger.
    Placed,
    /// Any other outcome that the first stored encoding of outcomes can express.
    Other(Box<Outcome>),
    /// A hold was created or extended. A duplicate of the command gets the hold's current state.
    Held,
    /// Units of an order were returned or shipped. A duplicate of the command gets the order's current state.
    Returned,
    /// An outcome that the first stored encoding of outcomes cannot express. Used from feature level 6.
    Extended(Box<v2::Outcome>),
    /// Like `Returned`, with the notes of the first answer. Used from feature level 10; earlier levels stored the whole
    /// order, where erasure could not reach it.
    ReturnedWith(Box<v2::Notes>),
}

impl From<&v2::Outcome> for Remembered {
    /// Stores the outcome in full, in the first encoding if that can express it.
    fn from(outcome: &v2::Outcome) -> Self {
        outcome.to_stored().map_or_else(|| Self::Extended(Box::new(outcome.clone())), |old| Self::Other(Box::new(old)))
    }
}

record! {
    pub struct StoredHold: Row {
        /// The version of the command that created the hold.
        version: Version,
        /// When the hold's command was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// The held lines, sorted by item.
        lines: Vec<OrderLine>,
        /// The customer's id and note.
        buyer: Buyer,
        /// The store's time at which the hold ends, or ended.
        ends_ms: u64,
        /// Whether the hold has ended, so that its units are back in stock.
        has_ended: bool,
        /// A hash of the content of the command that created the hold.
        fingerprint: u64,
    }
    optional {
        /// Whether the hold was released on purpose, so that it cannot be bought. A released hold has no lines and no
        /// buyer.
        released: bool = (tag 1, level 6),
        /// How long the hold is kept after it ends. `None` means the maximum grace period.
        grace_seconds: Option<u32> = (tag 2, level 6),
        /// The SKUs that the hold's items had when the hold was created.
        skus: Box<[(ItemNumber, Arc<str>)]> = (tag 3, level 6),
        /// The ticket and time limit of a hold that came from a waiting list.
        claim: Option<Box<Claim>> = (tag 4, level 6),
        /// Whether the hold's buyer was erased, so that no purchase limit can apply to the hold.
        erased: bool = (tag 5, level 6),
        /// The options that the hold's items had when the hold was created.
        options: Box<[(ItemNumber, v2::NamedTexts)]> = (tag 6, level 7),
        /// The era (currency) of the hold's prices, if it differs from the era of the hold's version.
        currency_era: Option<Era> = (tag 7, level 7),
        /// The locations of the held units, sorted by item. Empty if all are at `main`.
        from: Box<[v2::Allocation]> = (tag 8, level 7),
        /// The locations from which the hold may take units. `None` means the default.
        sourcing: Option<Box<v2::Sourcing>> = (tag 9, level 7),
        /// The hold's reference and list prices, if any.
        terms: Option<Arc<v2::Terms>> = (tag 10, level 7),
        /// The name of the token that created the hold.
        by: Option<Arc<str>> = (tag 11, level 10),
    }
}

/// Where the units of an order came from. It is stored, so variants may only be appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum OrderSource {
    /// The order took its units directly from stock, by the command with the order's id.
    #[default]
    Stock,
    /// The order was bought from a live hold, which had already taken the units from stock.
    Hold,
    /// The order took its units from stock, for a hold that had ended or a waiting-list entry that bypassed its list.
    EndedHold,
    /// The order has no units: its id was cancelled before any order was placed with it.
    Void,
    /// The order was reported by an external channel. Its lines can change, so they are not in the ledger's order: see
    /// [`OrderExtras::report`].
    Channel,
}

record! {
    /// An order's stored data other than the [`Order`] itself, in [`Table::OrderExtras`](super::Table::OrderExtras).
    #[derive(Default)]
    pub struct OrderExtras: Row {
        /// Where the order's units came from.
        source: OrderSource,
        /// The customer's id and note.
        buyer: Buyer,
        /// The returned units, one line per item, sorted by item.
        returned: Vec<Line>,
    }
    optional {
        /// Whether the order was cancelled.
        cancelled: bool = (tag 1, level 6),
        /// The SKUs that the order's items had when they were sold.
        skus: v2::LineSkus = (tag 2, level 6),
        /// The hash of the request that placed the order. Stored only if it cannot be computed from the order.
        fingerprint: Option<u64> = (tag 3, level 6),
        /// The name of the token that placed the order.
        by: Option<Arc<str>> = (tag 4, level 6),
        /// The items whose units on hand the order did not change, because they were untracked or withdrawn. Sorted by
        /// number.
        unstocked: Vec<ItemNumber> = (tag 5, level 6),
        /// For an order that predates the journal: the value of `returned` before the order's first journalled return.
        undated_returns: Option<Vec<Line>> = (tag 6, level 6),
        /// Whether the order's buyer was erased. A retry of the order is then recognised by its lines alone.
        erased: bool = (tag 7, level 6),
        /// The options that the order's items had when they were sold.
        options: v2::LineOptions = (tag 8, level 7),
        /// The era (currency) of the order's prices, if it differs from the era of the order's version.
        currency_era: Option<Era> = (tag 9, level 7),
        /// The order's units by item and location, sorted by item. Empty if all units came from `main` and count as
        /// shipped.
        sources: Vec<Source> = (tag 10, level 7),
        /// The most recent references (such as tracking numbers) of the order's shipments.
        references: Vec<Arc<str>> = (tag 11, level 7),
        /// The order's reference and list prices, if any.
        terms: Option<Arc<v2::Terms>> = (tag 12, level 7),
        /// The order's shipments. `None` if the order has no `sources`, or if it predates feature level 8 and has not
        /// been shipped or corrected since.
        shipments: Option<Vec<v2::ShipmentRecord>> = (tag 13, level 8),
        /// The items in `unstocked` whose shipped units were deducted from stock nevertheless, so that a return
        /// restocks them.
        tracked_later: Vec<ItemNumber> = (tag 14, level 8),
        /// See [`v2::Shipping::presumed_back`].
        presumed_back: u64 = (tag 15, level 8),
        /// The items whose units were committed (awaiting shipment) when the order was placed. Sorted by number.
        committed_items: Vec<ItemNumber> = (tag 16, level 9),
        /// The channel's reported data. Set only if `source` is [`OrderSource::Channel`].
        report: Option<Box<StoredReport>> = (tag 17, level 9),
        /// See [`v2::OrderDetails::credits`].
        credits: Option<Box<v2::Credits>> = (tag 18, level 10),
        /// See [`v2::OrderDetails::warnings`].
        warnings: Vec<v2::OrderWarning> = (tag 19, level 10),
        /// The items that needed no shipping when they were added to the order. Sorted by number.
        no_shipping: Vec<ItemNumber> = (tag 20, level 11),
        /// The units of `no_shipping` items that were sold while untracked and deducted from no shelf. A return does
        /// not restock them.
        undeducted: Vec<Line> = (tag 21, level 11),
        /// How placing the order changed the shelves of the items in `unstocked`. The changes for other items follow
        /// from `sources`.
        shelf_changes: Vec<(ItemNumber, v2::ShelfChange)> = (tag 22, level 11),
        /// The net amount of the journal's sales, returns and refunds for each line and part. Empty until the order's
        /// first refund.
        net_amounts: Vec<Vec<i64>> = (tag 23, level 11),
        /// Whether the order was placed ahead of waiting lists. Staff do that for a checkout, so it has no owner.
        is_ahead: bool = (tag 24, level 12),
    }
}

record! {
    /// How many units of an item one customer can have, in [`Table::CustomerLimits`](super::Table::CustomerLimits).
    #[derive(Copy)]
    pub struct CustomerLimit: Row {
        /// The maximum units per customer, or `None` if the limit was removed. Units are still counted then, in case a
        /// limit is set again.
        units: Option<u64>,
        /// The version of the change that set the item's first limit. Earlier orders and holds are not counted.
        since: Version,
    }
    optional {
        /// Whether the holds that were live at `since` count towards the limit, although they are older.
        counts_earlier_holds: bool = (tag 1, level 6),
    }
}

impl OrderExtras {
    /// The reported data of a channel order. Panics for any other order.
    pub(crate) fn stored_report(&self) -> &StoredReport {
        self.report.as_deref().expect("it has a report")
    }

    pub(crate) fn basket(&self) -> Option<&v2::Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// The item or kit in the order that had this SKU when it was sold.
    pub(crate) fn item_with(&self, sku: &Arc<str>) -> Option<ItemNumber> {
        let item = self.skus.iter().find(|(_, other)| other == sku).map(|(item_number, _)| *item_number);
        item.or_else(|| Some(kits_in(self.terms.as_deref()).find(|kit| kit.sku.as_ref() == Some(sku))?.item_number))
    }

    /// A journal line for some units of the order, with the SKU and no stock change.
    pub(crate) fn journal_line(&self, item_number: ItemNumber, quantity: u64, unit_cost: u64) -> v2::JournalLine {
        let mut line = v2::JournalLine::new(item_number, quantity, 0, unit_cost);
        line.sku = self.skus.iter().find(|(number, _)| *number == item_number).map(|(_, sku)| sku.clone());
        line
    }

    /// For a channel order, returns `order` with the lines that the channel last reported. Other orders are returned
    /// unchanged.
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

    /// Combines `order` with these extras into the form that clients see.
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

/// The idempotency records, stored for a day, that one log entry adds.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct IdempotencyKeyRecords {
    /// The store's age at the log entry that added these records: see
    /// [`IdempotencyKeys::age_ms`](super::IdempotencyKeys::age_ms).
    pub age_ms: u64,
    /// The records, each with the `n` of its command's version.
    pub records: Vec<(u32, DedupRecord)>,
}

/// Reads a value of [`Table::Items`](super::Table::Items).
pub fn read_item(value: &[u8]) -> io::Result<Row> {
    decode(value)
}

/// Reads a value of [`Table::Orders`](super::Table::Orders).
pub fn read_orders(value: &[u8]) -> io::Result<Vec<Order>> {
    let orders: Vec<Order> = decode(value)?;
    if orders.is_empty() { Err(invalid("a row of orders is empty".to_owned())) } else { Ok(orders) }
}

/// Reads a value of [`Table::OrderIds`](super::Table::OrderIds).
pub fn read_order_id(value: &[u8]) -> io::Result<Version> {
    decode(value)
}

/// Reads a value of [`Table::Dedup`](super::Table::Dedup): the records of one log entry, each with the `n` of its
/// version.
pub fn read_dedup(value: &[u8]) -> io::Result<Vec<(u32, DedupRecord)>> {
    decode(value)
}

/// Reads a value of [`Table::IdempotencyKeys`](super::Table::IdempotencyKeys).
pub fn read_idempotency_keys(value: &[u8]) -> io::Result<IdempotencyKeyRecords> {
    let row: IdempotencyKeyRecords = decode(value)?;
    if row.records.is_empty() { Err(invalid("a row of idempotency records is empty".to_owned())) } else { Ok(row) }
}

/// Reads a value of [`Table::IdempotencyKeyIds`](super::Table::IdempotencyKeyIds).
pub fn read_idempotency_key_id(value: &[u8]) -> io::Result<Revision> {
    decode(value)
}

/// Decodes a row value of any table that has no specific reader.
pub fn read_value<T: DeserializeOwned>(value: &[u8]) -> io::Result<T> {
    decode(value)
}
