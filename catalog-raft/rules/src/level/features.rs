//! The table of all differences between feature levels. A rule checks whether its log entry's level has a feature, and
//! never compares levels itself.
//!
//! Outcomes are stored and hashed, so even an additional detail in a refusal needs a new feature.

use super::Level;

macro_rules! features {
    ($($(#[$doc:meta])* $feature:ident: $since:ident,)*) => {
        #[derive(Debug, Clone, Copy)]
        pub(crate) enum Feature {
            $($(#[$doc])* $feature,)*
        }

        impl Level {
            #[inline(always)]
            pub(crate) const fn has(self, feature: Feature) -> bool {
                let since = match feature {
                    $(Feature::$feature => Self::$since,)*
                };
                self as u8 >= since as u8
            }
        }
    };
}

features! {
    /// An item added without a number gets a number as long as any is free, even if the greatest possible number is
    /// used.
    FreeNumbers: Two,
    /// The outcomes of commands with client-chosen idempotency keys are stored for a day.
    DayLongKeys: Three,
    /// Each log entry advances the store's clock, and ends the holds that have expired.
    StoreTime: Four,
    /// The Raft group has a unique id.
    GroupId: Five,
    /// Changes of stock and prices are written to the journal, and each log entry does some background work.
    Journal: Six,
    /// An out-of-stock refusal includes the held units, and the outcome of withdrawing an item includes its live holds.
    HoldsInOutcomes: Six,
    /// Ended and released holds are kept for three days, and a refusal gives the reason why a hold is gone.
    EndedHolds: Six,
    /// A newly set per-customer purchase limit counts the existing live holds.
    LimitsCountHolds: Six,
    /// A cancelled order is marked as cancelled.
    CancelledMark: Six,
    /// Restoring a backup pauses sales, and records the id of the Raft group that the backup came from.
    PauseAfterRestore: Seven,
    /// A withdrawn item keeps the revision of its withdrawal, and the journal records its last title.
    WithdrawalDetails: Seven,
    /// Orders and holds keep the options of their items.
    OrderOptions: Seven,
    /// The shop stores the currencies that it used before.
    FormerCurrencies: Seven,
    /// Setting an opening time in the past does not close an item whose sale is open.
    PastOpenings: Seven,
    /// Pausing a sale freezes its waiting list, instead of only stopping the conversion of entries into holds.
    PausedLists: Seven,
    /// Erasing the customer of a waiting-list entry also ends the entry.
    ErasureEndsPlaces: Seven,
    /// A retry gets the same notes (additional details) as the first answer.
    StoredNotes: Seven,
    /// Units that were sold while their item was untracked are not restocked.
    UntrackedSales: Seven,
    /// Committed units that were sold while their item was untracked become ordinary committed units when tracking
    /// starts.
    Undeducted: Eight,
    /// An order keeps a record of each shipment.
    ShipmentRecords: Eight,
    /// A location that has stock can stop or start selling.
    ClosingLocations: Eight,
    /// Returned units that were never shipped stay at their location.
    ReturnsInPlace: Eight,
    /// A cancellation stores how many shipped units it assumed were back, and its journal entry always has lines.
    /// Refusals mention that the order was cancelled.
    CancellationDetails: Eight,
    /// A retry also gets the first answer's notes about committed (sold but unshipped) units.
    StoredCommittedNotes: Eight,
    /// The ids of channel orders are reserved, so other commands cannot use them.
    Channels: Nine,
    /// Units that are missing when an item's tracking starts are recorded as owed.
    Debts: Nine,
    /// The store keeps count of an item's shelf quantity even while the item is untracked.
    Drift: Nine,
    /// The journal records changes in committed (sold but unshipped) units.
    CommittedInJournal: Nine,
    /// A withdrawn item with committed units keeps its SKU.
    FormerSku: Nine,
    /// A hold can be replaced by a smaller hold while others wait, and keeps its time limit from the waiting list.
    ShrinkingHolds: Nine,
    /// A waiting-list entry also waits for units that are held at a location that has stopped selling.
    PlacesAwaitAllHolds: Nine,
    /// The response to a count includes the rest of the item's stock. The response to a return reports when shipped
    /// units were assumed.
    StockNotes: Nine,
    /// Orders can have baskets and kits.
    Baskets: Ten,
    /// A channel order keeps shipped units that a later version omits. `channels/level_nine.rs` has the earlier rules.
    KeptUnits: Ten,
    /// A return gets a warning if a stock count may already have included its units.
    Surpluses: Ten,
    /// The journal records the quantity that a shelf count found.
    ShelfInCounts: Ten,
    /// The response to a shipment lists the shelves that have too few units for the remaining orders.
    ShortShelves: Ten,
    /// Starting to track an item accounts for all its shelves, and a return restocks the units that this deducted.
    DriftOfAllShelves: Ten,
    /// Erasure also removes the line titles of channel orders.
    ErasedTitles: Ten,
    /// Notes about an order are stored for retries without a copy of the order, because erasure could not reach that
    /// copy.
    NotesWithoutOrder: Ten,
    /// Holds and waiting-list entries store the name of the API token that created them.
    HolderNames: Ten,
    /// The journal records the changes of each shelf, and each command checks that its stock movements balance.
    ShelvesInJournal: Eleven,
    /// The store also counts the shelves of untracked items that need no shipping, and warns if an item's shelf was not
    /// counted. A location cannot be removed while it has returned units of an untracked item.
    AllUntrackedFollowed: Eleven,
    /// An order stores which of its items needed no shipping, and a withdrawn item keeps that setting.
    ShippingSettings: Eleven,
    /// Orders keep waiting for the owed and promised units of a withdrawn item. The response to the withdrawal lists
    /// those units and the item's kits.
    WithdrawnShelves: Eleven,
    /// The response to a write-off reports when the store assumed that the units were missing.
    PresumedMissing: Eleven,
    /// After a return, the returned items' share of an earlier refund moves to the items that the customer keeps.
    RefundShares: Eleven,
    /// The first version of a channel order books its returned and cancelled units as sold, and then as taken back.
    GrossFirstVersion: Eleven,
    /// A channel order that takes back a kit from another sale gets a warning if the kit's parts have changed.
    ChangedParts: Eleven,
    /// A channel's cancellation is recorded even if its discount is too large or it lacks prices.
    UnpricedCancellations: Eleven,
    /// The journal records how each version of a channel order changes its discount, and sales reports sum discounts.
    DiscountsInSales: Eleven,
    /// The shop stores when its currency changed.
    CurrencyTimes: Eleven,
    /// A request that could mean two things is refused, whatever the shop's `strict_stock` is.
    NoGuesses: Twelve,
    /// A webhook that has custom headers gets another receiver only if the change also sets the headers.
    HeadersStayWithReceiver: Twelve,
    /// The client-chosen keys of writes that have moved stock or money are stored for ever.
    PermanentKeys: Twelve,
    /// The index of orders lists every channel order that has an unmatched amount.
    UnmatchedAmounts: Twelve,
    /// A restored store starts closed, instead of pausing its limited sales.
    ClosedAfterRestore: Twelve,
    /// An order or a hold belongs to the token that made it.
    Owners: Twelve,
    /// A hold from a waiting list can be replaced by one that has other items too.
    GrowingClaims: Twelve,
    /// The first sale of a channel order is dated with its `sold_at`.
    DatedSales: Twelve,
    /// The response to a return has its amount. It and that to a cancellation name units that no stock can take.
    ReturnNotes: Twelve,
}
