//! What the back office saw during a run, and the books of each replica at its end.

use std::collections::BTreeMap;

use catalog_model::{
    OrderId,
    v2::{JournalEntry, OrderDetails, OrderQuery, Sales},
};
use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

use super::{
    Item, Revision,
    channels::Market,
    kits::KitShop,
    waiting::LimitedSale,
    warehouse::{Chore, Shift},
};

/// An item of [`crate::office`] that never runs out. Those above it belong to its other clients.
pub const PLENTIFUL: Item = 300;

/// The items of each clerk of the warehouse.
pub const STORED: [[Item; 2]; 2] = [[8001, 8002], [8003, 8004]];

/// The item of the storekeeper.
pub const KEPT: Item = 8005;

/// The item of the merchant.
pub const TRADED: Item = 8006;

/// Whether only [`crate::office`] uses an item.
pub fn is_office_item(item: Item) -> bool {
    item >= PLENTIFUL
}

/// An entry of the journal, as a consumer gets it over HTTP.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Consumed {
    pub cursor: String,
    kind: String,
    order: Option<Uuid>,
    lines: Vec<ConsumedLine>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct ConsumedLine {
    item_number: Item,
    on_hand_change: i64,
    #[serde(default)]
    corrected: i64,
    warning: Option<ConsumedWarning>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
struct ConsumedWarning {
    code: String,
}

impl From<&JournalEntry> for Consumed {
    fn from(entry: &JournalEntry) -> Self {
        let lines = entry.lines.iter().map(|line| ConsumedLine {
            item_number: line.item_number,
            on_hand_change: line.on_hand_change,
            corrected: line.corrected,
            warning: line.warning.map(|kind| ConsumedWarning { code: kind.code().to_owned() }),
        });
        Self {
            cursor: entry.cursor.to_string(),
            kind: entry.kind.name().to_owned(),
            order: entry.order.map(|id| Uuid::from_u128(id.0)),
            lines: lines.collect(),
        }
    }
}

/// An order whose customer's erasure was acknowledged.
#[derive(Debug, Clone)]
pub struct ErasedOrder {
    /// Its id and its key.
    pub id: Uuid,
    /// The body of its request.
    pub request: Value,
    /// The response before the erasure.
    pub placed: Value,
    /// The responses to retries after the erasure.
    pub retries: Vec<Value>,
}

/// What the clients of [`crate::office`] saw.
#[derive(Debug, Clone, Default)]
pub struct OfficeHistory {
    /// The entries that the consumer has processed, in order.
    pub consumed: Vec<Consumed>,
    /// The cursor that it has stored with them.
    pub cursor: Option<String>,
    /// The acknowledged orders of limited sales.
    pub orders: Vec<Uuid>,
    /// The orders of erased customers.
    pub erased: Vec<ErasedOrder>,
    pub sales: Vec<LimitedSale>,
    /// What each clerk of the warehouse did, by its first item.
    pub shifts: BTreeMap<Item, Shift>,
    /// What the storekeeper did.
    pub chores: Vec<Chore>,
    /// The merchant's chores.
    pub trades: Vec<Chore>,
    pub market: Market,
    pub kits: KitShop,
    /// How often each refusal has asked a careless client for what it had left out.
    pub questions: BTreeMap<&'static str, u64>,
    /// If another system was connected.
    pub integration: Option<Integration>,
}

/// What another system has of the store at the end of a run.
#[derive(Debug, Clone, Default)]
pub struct Integration {
    /// The entries that its receiver has processed, repeated ones too.
    pub delivered: Vec<Consumed>,
    /// Its copy of the items from the feed.
    pub pulled_items: BTreeMap<Item, Value>,
    pub pushed_items: BTreeMap<Item, Value>,
    /// The items of the store.
    pub items: BTreeMap<Item, Value>,
    /// Each request to its receiver: the time, the headers' id, the response, and the events' ids.
    pub requests: Vec<String>,
    pub follow_ups: Vec<FollowUp>,
}

/// A read of what the store has just told of.
#[derive(Debug, Clone, Default)]
pub struct FollowUp {
    /// The event, entry or response.
    pub source: String,
    pub path: String,
    /// What the libraries would send; 0 for an order, which needs none.
    pub min_revision: Revision,
    /// The revision of the item or order, in the source and in the response. `None` is a 404.
    pub told: Revision,
    pub found: Option<Revision>,
}

/// The books of one replica at rest.
#[derive(Debug, Clone)]
pub struct Reports {
    pub name: String,
    pub journal: Vec<JournalEntry>,
    /// All orders, read without an index.
    pub orders: Vec<OrderDetails>,
    /// Available plus held units of each tracked item that is not in [`STORED`] or [`KEPT`]. A kit has none.
    pub on_hand: BTreeMap<Item, u64>,
    /// Some filters, and the orders that each has found.
    pub filtered: Vec<(OrderQuery, Vec<OrderId>)>,
    /// The bounds of periods that cover the whole run.
    pub bounds_ms: Vec<u64>,
    /// The sales in these periods.
    pub sales: Sales,
    /// The same, with kits in place of their parts.
    pub whole_kit_sales: Sales,
}
