//! The table of all differences between levels. A rule asks whether its entry's level has a feature, and never compares
//! levels itself.
//!
//! Outcomes are stored and hashed, so even a further detail in a refusal is a feature.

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
    /// An item without a number gets one as long as any is free, and not only above the greatest.
    FreeNumbers: Two,
    /// Outcomes of commands with client-chosen keys are remembered for a day.
    DayLongKeys: Three,
    /// An entry advances the store's time, and ends the holds that are due.
    StoreTime: Four,
    /// The group has an id.
    GroupId: Five,
    /// Changes of stock and prices are journalled, and each entry takes steps of long work.
    Journal: Six,
    /// A refusal for lack of stock names the held units, and a withdrawal the live holds.
    HoldsInOutcomes: Six,
    /// Ended and released holds are remembered for three days, and a refusal says what became of a hold.
    EndedHolds: Six,
    /// A new limit for each customer counts the holds that are live.
    LimitsCountHolds: Six,
    /// A cancelled order is marked as such.
    CancelledMark: Six,
    /// A restore pauses sales, and remembers the group that it began with.
    PauseAfterRestore: Seven,
    /// A withdrawn item keeps its revision, and the journal its last name.
    WithdrawalDetails: Seven,
    /// Orders and holds keep the options of their items.
    OrderOptions: Seven,
    /// The shop remembers its earlier currencies.
    FormerCurrencies: Seven,
    /// An opening time in the past does not close an open item.
    PastOpenings: Seven,
    /// A pause keeps a waiting list as it is, instead of only stopping its promotions.
    PausedLists: Seven,
    /// Erasing a place ends it.
    ErasureEndsPlaces: Seven,
    /// A retry gets the notes of the first answer.
    StoredNotes: Seven,
    /// Units that were sold while their item was untracked are not restocked.
    UntrackedSales: Seven,
    /// Committed units that were sold untracked become ordinary ones when tracking starts.
    Undeducted: Eight,
    /// An order keeps a record of each shipment.
    ShipmentRecords: Eight,
    /// A location with units can stop or start selling.
    ClosingLocations: Eight,
    /// Unshipped units that are taken back stay at their location.
    ReturnsInPlace: Eight,
    /// A cancellation keeps what it has presumed and always has lines, and refusals mention it.
    CancellationDetails: Eight,
    /// A retry also gets notes about committed units.
    StoredCommittedNotes: Eight,
    /// The ids of channels' orders are reserved.
    Channels: Nine,
    /// Units that are missing when tracking starts are owed.
    Debts: Nine,
    /// The store follows the shelf of an untracked item.
    Drift: Nine,
    /// The journal has the changes of committed units.
    CommittedInJournal: Nine,
    /// A withdrawn item with committed units keeps its SKU.
    FormerSku: Nine,
    /// A hold can be replaced by a smaller one while others wait, and keeps its claim.
    ShrinkingHolds: Nine,
    /// A place also waits for units that are held at a location which has stopped selling.
    PlacesAwaitAllHolds: Nine,
    /// A count notes the rest of the stock, and a return notes that it has presumed shipped units.
    StockNotes: Nine,
    /// Orders can have baskets and kits.
    Baskets: Ten,
    /// A channel's order keeps the units that have left. `channels/level_nine.rs` has the earlier rules.
    KeptUnits: Ten,
    /// A return warns if a count may have included its units.
    Surpluses: Ten,
    /// The journal has what a count of the shelf has found.
    ShelfInCounts: Ten,
    /// A shipment notes the shelves that are too short for the remaining orders.
    ShortShelves: Ten,
    /// Tracking accounts for all shelves of an item, and a return restocks what that has deducted.
    DriftOfAllShelves: Ten,
    /// Orders can be erased by age.
    ErasureByAge: Ten,
    /// Erasure removes the titles of a channel's lines.
    ErasedTitles: Ten,
    /// Notes about an order are remembered without a copy of the order, which erasure could not reach.
    NotesWithoutOrder: Ten,
    /// Holds and places keep the name of their token.
    HolderNames: Ten,
    /// The store records removed tokens.
    RemovedTokens: Ten,
    /// The journal has the changes of each shelf, and each command checks that its movements balance.
    ShelvesInJournal: Eleven,
    /// The store also follows untracked items that need no shipping, and warns where it has not followed an item.
    AllUntrackedFollowed: Eleven,
    /// An order keeps which of its items needed no shipping.
    ShippingSettings: Eleven,
    /// Orders keep waiting for the absent units of a withdrawn item, and the withdrawal names those and its kits.
    WithdrawnShelves: Eleven,
    /// A write-off says when it has presumed that the units were missing.
    PresumedMissing: Eleven,
    /// The share of a refund moves to the items that the customer keeps.
    RefundShares: Eleven,
    /// The first version of a channel's order books its returned and cancelled units as sold, and then as taken back.
    GrossFirstVersion: Eleven,
    /// Taking back a kit of another sale warns if its parts have changed.
    ChangedParts: Eleven,
    /// A channel's cancellation is recorded although its discount is too large, or it lacks prices.
    UnpricedCancellations: Eleven,
}
