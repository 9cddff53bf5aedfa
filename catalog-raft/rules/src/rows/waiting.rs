//! The stored waiting lists and their entries ("places").

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    Buyer, ItemNumber, OrderLine, Version, record,
    v2::{HoldState, LineSkus, NamedTexts, Terms},
};
use serde::{Deserialize, Serialize};

use crate::{baskets::rows::rows_of, units::fees_in};

record! {
    pub struct StoredPlace: Row {
        /// The version of the command that created the waiting-list entry.
        version: Version,
        /// When the command to join was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// The item and quantity that the customer waits for, at the price when they joined. If `terms` has a basket,
        /// the exact amount and any fees are in the basket.
        line: OrderLine,
        /// The SKU that the item had when the customer joined the list.
        sku: Option<Arc<str>>,
        /// The customer's id and note.
        buyer: Buyer,
        /// A hash of the content of the command that created the waiting-list entry.
        fingerprint: u64,
        /// The entry's position in the waiting list.
        turn: Turn,
        /// Whether the entry is still waiting, or why it is not. [`HoldState::Ended`] means that the customer left the
        /// list.
        state: HoldState,
        /// While the entry waits: the store's time at which it times out. After it has ended: the time at which it is
        /// deleted.
        deadline_ms: Option<u64>,
        /// How long the resulting hold can last once the customer claims it by extending it.
        seconds: u32,
        /// How long the resulting hold lasts if the customer does not claim it.
        claim_seconds: u32,
        /// How long the entry, or its hold, is kept after it ends. `None` means the maximum grace period.
        grace_seconds: Option<u32>,
    }
    optional {
        /// The options that the item had when the customer joined the list.
        options: Box<[(ItemNumber, NamedTexts)]> = (tag 1, level 7),
        /// Whether the waiting-list entry's buyer was erased.
        erased: bool = (tag 2, level 7),
        /// The waiting-list entry's reference and list prices, if any.
        terms: Option<Arc<Terms>> = (tag 3, level 7),
        /// The name of the token that created the waiting-list entry.
        by: Option<Arc<str>> = (tag 4, level 10),
    }
}

impl StoredPlace {
    /// The rows of the hold or order that this waiting-list entry may become.
    pub(crate) fn rows(&self) -> Vec<OrderLine> {
        match self.terms.as_ref().and_then(|terms| terms.basket.as_deref()) {
            Some(basket) => rows_of(&basket.lines).0,
            None => vec![self.line.clone()],
        }
    }

    /// The SKUs that the awaited item and the fees had when the customer joined the list.
    pub(crate) fn skus(&self) -> LineSkus {
        let fees = fees_in(self.terms.as_deref()).map(|fee| (fee.item_number, &fee.sku));
        let all = BTreeMap::from_iter(fees.chain([(self.line.item_number, &self.sku)]));
        all.into_iter().filter_map(|(item_number, sku)| Some((item_number, sku.clone()?))).collect()
    }

    /// The fees that accompany the awaited item.
    pub(crate) fn fees(&self) -> BTreeSet<ItemNumber> {
        let fees = fees_in(self.terms.as_deref()).map(|fee| fee.item_number);
        fees.filter(|fee| *fee != self.line.item_number).collect()
    }
}

/// An entry's position in its waiting list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Turn {
    /// The entry has this ticket number. The lowest ticket is served first.
    Ticket(u64),
    /// The entry joined before the sale opened and has not been given a ticket by the draw yet. The number is its order
    /// of arrival.
    Early(u64),
}

record! {
    /// The counters of one item's waiting list, in [`Table::WaitingLists`](super::Table::WaitingLists).
    #[derive(Copy, Default)]
    pub struct StoredList: Row {
        /// The number of entries that have ever joined the waiting list.
        joined: u64,
        /// The number of waiting-list entries that became holds.
        served: u64,
        /// The number of waiting-list entries that ended because the item sold out.
        sold_out: u64,
        /// The highest ticket number that was issued or is reserved for the draw.
        last_ticket: u64,
        /// When the sale was last opened, in milliseconds since the Unix epoch.
        opened_at_ms: Option<u64>,
        /// The state of the random draw. Set from the sale's opening until all entries that joined earlier have
        /// tickets.
        draw: Option<Draw>,
    }
    optional {}
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draw {
    pub seed: u64,
    /// The next ticket number that the draw assigns.
    pub next_ticket: u64,
}

/// The data that a hold keeps from the waiting-list entry that it came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub ticket: u64,
    /// How long the hold can last, counted from its first extension.
    pub seconds: u32,
    /// The store's time by which the hold must end. Set at the hold's first extension.
    pub latest_end_ms: Option<u64>,
}
