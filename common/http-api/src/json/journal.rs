//! Documents of `/v1/journal`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ChangeAt, ShelfChange, StockWarning, schema};
use crate::{order_warnings, time::rfc3339};

/// A page of the journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalPage {
    /// The entries, in the requested order. With a filter, the list may be empty even though `more` is true.
    #[schema(max_items = 1000)]
    pub entries: Vec<JournalEntry>,
    /// The value to send as `after` in the next request. Present even on the last page, so that you can poll for more.
    #[schema(value_type = schema::Cursor)]
    pub next: String,
    /// Whether another page is available now.
    pub more: bool,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// A movement of stock, or a change of a price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalEntry {
    /// The entry's position in the journal.
    #[schema(value_type = schema::Cursor)]
    pub cursor: String,
    /// When the entry was written, by the leader's clock. Clocks differ, so a later entry can have an earlier time.
    #[schema(format = DateTime)]
    pub time: String,
    /// The kind of event that the entry records.
    #[schema(value_type = schema::EntryKind)]
    pub kind: String,
    /// The id of the order that the entry is about, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = "uuid", nullable = false)]
    pub order: Option<String>,
    /// The name of the token or certificate that sent the request, if the store uses tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
    /// The reason that the request gave.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reason: Option<String>,
    /// The entry's lines, sorted by item number. An entry without an `order` has one line, unless it is a transfer. In
    /// the entry of an order, an item can appear on several lines.
    pub lines: Vec<JournalLine>,
    /// The currency of the prices, which are in its minor units. Absent if the shop had not set a currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// The shipment's reference if the entry is about a shipment, and otherwise the order's reference.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reference: Option<String>,
    /// The id of the shipment that was made, changed or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipment: Option<u64>,
    /// The order's reference. Unlike `reference`, this is the order's even in an entry about a shipment.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub order_reference: Option<String>,
    /// The revision of the entry. A read with this value as `X-Min-Revision` includes the entry's change. Servers
    /// before version 1.2 omit this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Revision)]
    pub revision: Option<u64>,
    /// The sales channel of the entry's order, if the order has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// In the first sale of a channel's order: when the channel made it, but no later than `time`. Sales reports count
    /// the entry then.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub sold_at: Option<String>,
    /// In a `refund` entry: the amount that was paid back.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub amount: Option<u64>,
}

/// The part of a journal entry that concerns one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalLine {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The number of units that were sold, returned, shipped, moved, adjusted, owed, promised, withdrawn or warned
    /// about. For other kinds of entries, the units on hand afterwards.
    pub quantity: u64,
    /// The change of the units on hand, summed over all locations.
    pub on_hand_change: i64,
    /// The unit price in the order or, if the entry has no order, the item's price.
    #[schema(value_type = schema::Number)]
    pub unit_cost: u64,
    /// In a `price` entry: the item's previous price.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub previous_unit_cost: Option<u64>,
    /// The item's SKU when the entry was written, if the item had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The change at each location. Absent in `price` entries, and in entries from before the shop had locations, when
    /// all stock was at `main`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<ChangeAt>,
    /// In the entry of an order: the item's regular price, if the order line had its own `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// In an `item-shipping` entry: the item's new value of `requires_shipping`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub requires_shipping: Option<bool>,
    /// True if the order has this line as a fee, such as postage. Sales count its amount, but not its units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub fee: Option<bool>,
    /// The change of the units that are sold but not yet shipped. Absent if the change is 0, and in entries written
    /// below feature level 9.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed_change: Option<i64>,
    /// In an `owed` entry: the change of the units that are sold or held but missing from stock.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed_change: Option<i64>,
    /// In a `promised` entry: the change of the units that are on sale but have not arrived yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised_change: Option<i64>,
    /// The `id` of the corresponding line in the order's `basket`, if the order has a basket.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
    /// The item number of the kit, if these units were sold as part of a kit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub kit: Option<u64>,
    /// The number of complete kits that were sold or returned. Among journal lines with the same `line`, at most one
    /// has this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub kit_quantity: Option<u64>,
    /// In a `refund` entry: this item's share of the entry's `amount`. The line's `quantity` is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// In a `correction` entry: the change of the amount for which this item was sold. The line's `quantity` is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::SignedAmount)]
    pub corrected: Option<i64>,
    /// In a `warning` entry: the warning's `code` and `detail`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub warning: Option<StockWarning>,
    /// In a `count` entry for a count of the shelf: the units that were counted at the location. Absent in entries
    /// written below feature level 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub on_shelf: Option<u64>,
    /// Present with `on_shelf`: the units that the store had recorded on that shelf before the count.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub previous_on_shelf: Option<u64>,
    /// The effect of the whole request on this item at each location. If the request wrote several lines or entries for
    /// the item, only the first line has this field. Absent in entries written below feature level 11.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shelves: Vec<ShelfChange>,
}

/// The position that a stream of the journal has reached.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalBookmark {
    /// The stream has sent all matching entries up to this cursor.
    #[schema(value_type = schema::Cursor)]
    pub cursor: String,
}

impl From<&v2::JournalEntry> for JournalEntry {
    fn from(entry: &v2::JournalEntry) -> Self {
        let is_refund = entry.kind == v2::EntryKind::Refund;
        let is_correction = entry.kind == v2::EntryKind::Correction;
        let line = |line: &v2::JournalLine| JournalLine {
            item_number: line.item_number,
            quantity: line.quantity,
            on_hand_change: line.on_hand_change,
            unit_cost: line.unit_cost,
            previous_unit_cost: line.previous_unit_cost,
            list_cost: line.list_cost,
            committed_change: (line.committed_change != 0).then_some(line.committed_change),
            owed_change: (line.owed_change != 0).then_some(line.owed_change),
            promised_change: (line.promised_change != 0).then_some(line.promised_change),
            requires_shipping: line.requires_shipping,
            fee: line.fee.then_some(true),
            locations: line
                .locations
                .iter()
                .map(|(code, change)| ChangeAt {
                    location: code.to_string(),
                    on_hand_change: *change,
                    quantity: line.quantities.iter().find(|(other, _)| other == code).map(|(_, units)| *units),
                })
                .collect(),
            sku: line.sku.as_deref().map(Into::into),
            line: line.line.as_deref().map(Into::into),
            kit: line.kit,
            kit_quantity: (line.kit_quantity != 0).then_some(line.kit_quantity),
            refunded: (is_refund || line.refunded != 0).then_some(line.refunded),
            corrected: (is_correction || line.corrected != 0).then_some(line.corrected),
            warning: order_warnings::of_journal_line(line),
            on_shelf: line.on_shelf,
            previous_on_shelf: line.previous_on_shelf,
            shelves: line.shelves.iter().map(Into::into).collect(),
        };
        let is_shipment = entry.kind == v2::EntryKind::Shipment || entry.shipment.is_some();
        let order_reference = if is_shipment { &entry.order_reference } else { &entry.reference };
        Self {
            order_reference: order_reference.as_deref().map(Into::into),
            revision: Some(entry.cursor.version.revision),
            cursor: entry.cursor.to_string(),
            time: rfc3339(entry.time_ms),
            sold_at: entry.sold_at_ms.map(rfc3339),
            kind: entry.kind.name().to_owned(),
            order: entry.order.map(|id| id.to_string()),
            by: entry.by.as_deref().map(Into::into),
            reason: entry.reason.as_deref().map(Into::into),
            reference: entry.reference.as_deref().map(Into::into),
            shipment: entry.shipment,
            channel: entry.channel.as_deref().map(Into::into),
            lines: entry.lines.iter().map(line).collect(),
            amount: is_refund.then(|| entry.lines.iter().map(|line| line.refunded).sum()),
            currency: entry.currency.as_deref().map(Into::into),
        }
    }
}
