//! Documents of `/v1/journal`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ChangeAt, ShelfChange, StockWarning, schema};
use crate::{order_warnings, time::rfc3339};

/// A page of the journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalPage {
    /// In the requested order. With a filter there may be none although `more` is true.
    #[schema(max_items = 1000)]
    pub entries: Vec<JournalEntry>,
    /// The `after` of the next request. The last page has it too.
    #[schema(value_type = schema::Cursor)]
    pub next: String,
    /// Whether there is more to read now.
    pub more: bool,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// A movement of stock, or a change of a price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalEntry {
    /// Its position.
    #[schema(value_type = schema::Cursor)]
    pub cursor: String,
    /// By the leader's clock, so a later entry can have an earlier time.
    #[schema(format = DateTime)]
    pub time: String,
    /// What it records.
    #[schema(value_type = schema::EntryKind)]
    pub kind: String,
    /// The order that it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = "uuid", nullable = false)]
    pub order: Option<String>,
    /// The name of the request's token or certificate, if the store has tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub by: Option<String>,
    /// The reason that the request gave.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reason: Option<String>,
    /// Sorted by item number. An entry without an `order` has one, unless it is a transfer. An item of an order
    /// can stand on several.
    pub lines: Vec<JournalLine>,
    /// The currency in whose minor units its prices are. Absent until the shop has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// The reference of a shipment, or else that of the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reference: Option<String>,
    /// The id of the shipment that was made, changed or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipment: Option<u64>,
    /// The reference of the order, also in the entries of its shipments.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub order_reference: Option<String>,
    /// With this as `X-Min-Revision`, a read includes the entry's change. Absent from servers before version 1.2.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Revision)]
    pub revision: Option<u64>,
    /// The channel of the order, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Channel)]
    pub channel: Option<String>,
    /// For `refund`: the money that was paid back.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub amount: Option<u64>,
}

/// What an entry says of one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalLine {
    /// The item.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The units that were sold, returned, shipped, moved, adjusted, owed, promised, withdrawn or warned about.
    /// For other kinds, the units on hand afterwards.
    pub quantity: u64,
    /// The change of the units on hand, at all locations.
    pub on_hand_change: i64,
    /// The price in the order, or else the item's.
    #[schema(value_type = schema::Number)]
    pub unit_cost: u64,
    /// For `price`: the price before.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub previous_unit_cost: Option<u64>,
    /// The item's SKU at the time, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The locations concerned. Absent for a price, and before the shop had locations, which means `main`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<ChangeAt>,
    /// In an order: the price that the item had, if the line was given its own `unit_cost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub list_cost: Option<u64>,
    /// For `item-shipping`: the new setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub requires_shipping: Option<bool>,
    /// The change of the units that are sold and not shipped, unless that is 0. Absent in entries from below level 9.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed_change: Option<i64>,
    /// For `owed`: the change of the units that are sold and not there.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed_change: Option<i64>,
    /// For `promised`: the change of the units that have not arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised_change: Option<i64>,
    /// The `id` of its line in the order's `basket`, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
    /// The kit that its units were sold in.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub kit: Option<u64>,
    /// The complete kits that were sold or taken back. Of the lines with the same `line`, at most one has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Quantity)]
    pub kit_quantity: Option<u64>,
    /// For `refund`: this item's share of the `amount`. Its `quantity` is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub refunded: Option<u64>,
    /// For `correction`: the change of the amount that this item was sold for. Its `quantity` is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::SignedAmount)]
    pub corrected: Option<i64>,
    /// For `warning`: its `code` and `detail`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub warning: Option<StockWarning>,
    /// For a `count` of the shelf: the units that it found at its location. Absent in entries from below level 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub on_shelf: Option<u64>,
    /// With `on_shelf`: the units that the store had on that shelf before.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub previous_on_shelf: Option<u64>,
    /// How the whole request has changed this item at each location. If it wrote several lines or entries for the item,
    /// only the first line has this. Absent in entries from below level 11.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shelves: Vec<ShelfChange>,
}

/// How far a stream of the journal has come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JournalBookmark {
    /// All matching entries up to here have been sent.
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
