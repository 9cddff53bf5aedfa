//! The tables of the state, each declared once. Column families, snapshots, hashes and restarts all follow from this list.

use crate::level::Level;

/// How a table is stored and used.
#[derive(Debug, Clone, Copy)]
pub struct TableSpec {
    /// The name of its column family.
    pub name: &'static str,
    /// The length of its keys, in bytes.
    pub key_length: usize,
    /// The part of the state hash that its rows count towards. `None` for an index, which is in no snapshot either: see
    /// [`derived_rows`](super::derived_rows).
    pub hash: Option<HashPart>,
    pub access: Access,
    /// What a start loads of it.
    pub load: Load,
    /// The first level that writes to it.
    pub since: Level,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashPart {
    Items,
    Orders,
    Dedup,
    /// Outcomes that are kept for a day.
    IdempotencyKeys,
    /// All other tables, and so every new one.
    Selling,
}

/// How `apply` reads a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Never, because all of it is in memory. Its write buffer need not be sorted.
    InMemory,
    /// By keys that mostly have no row, so it gets a bloom filter.
    Lookup,
    /// By keys that have a row, or by range.
    Seek,
    /// Never. Queries scan it, and most rows are deleted soon, so deletions must not pile up.
    Queue,
}

/// What a start loads of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Load {
    All,
    /// Its keys begin with a revision: the rows from [`Meta::horizon`](super::Meta::horizon) on.
    FromHorizon,
    Nothing,
}

macro_rules! tables {
    ($($(#[$doc:meta])* $table:ident = $tag:literal { $($spec:tt)* })*) => {
        /// The tables of the state. The discriminants are hashed with each row, so they never change.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #[repr(u8)]
        pub enum Table {
            $($(#[$doc])* $table = $tag,)*
        }

        impl Table {
            /// All tables, in the order in which snapshots have them and [`Restore`](crate::Restore) reads them.
            pub const ALL: &[Self] = &[$(Self::$table),*];

            /// How the table is stored and used.
            pub const fn spec(self) -> TableSpec {
                use {Access::*, HashPart::*, Level::*, Load::*};
                match self {
                    $(Self::$table => TableSpec { $($spec)* },)*
                }
            }
        }
    };
}

tables! {
    /// Item number → [`Row`](super::Row).
    Items = 1 { name: "items", key_length: 8, hash: Some(Items), access: InMemory, load: All, since: One }
    /// Item number → [`Profile`](catalog_model::v2::Profile), for the live items that have one. A replayed sale needs it.
    Profiles = 11 { name: "profiles", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// The empty key → [`Shop`](catalog_model::v2::Shop).
    Shop = 12 { name: "shop", key_length: 0, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// Version of an order → [`OrderExtras`](super::OrderExtras), for the orders that have any.
    OrderExtras = 8 { name: "order_extras", key_length: 12, hash: Some(Selling), access: Lookup, load: FromHorizon, since: Four }
    /// Version of the first order → [`Order`](catalog_model::Order)s of one entry, in order. They share a row, because a database's
    /// cost is per row. Loading them replays their sales, so they come after the items and their extras.
    Orders = 2 { name: "orders", key_length: 12, hash: Some(Orders), access: Seek, load: FromHorizon, since: One }
    /// Order id → version.
    OrderIds = 4 { name: "order_ids", key_length: 16, hash: None, access: Lookup, load: Nothing, since: One }
    /// Revision → the [`DedupRecord`](super::DedupRecord)s of one entry, each with its `n`. Placed orders have no record here,
    /// because the ledger has them, nor have commands with client-chosen keys, which are in [`Table::IdempotencyKeys`].
    Dedup = 3 { name: "dedup", key_length: 8, hash: Some(Dedup), access: InMemory, load: All, since: One }
    /// Revision → [`IdempotencyKeyRecords`](super::IdempotencyKeyRecords): outcomes of commands with client-chosen keys that placed no order.
    IdempotencyKeys = 5 { name: "lasting", key_length: 8, hash: Some(IdempotencyKeys), access: Seek, load: FromHorizon, since: Three }
    /// Command id → revision in [`Table::IdempotencyKeys`].
    IdempotencyKeyIds = 6 { name: "lasting_ids", key_length: 16, hash: None, access: Lookup, load: Nothing, since: Three }
    /// Hold id → [`StoredHold`](super::StoredHold).
    Holds = 7 { name: "holds", key_length: 16, hash: Some(Selling), access: InMemory, load: All, since: Four }
    /// Item number → [`CustomerLimit`](super::CustomerLimit).
    CustomerLimits = 9 { name: "customer_limits", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Four }
    /// Item number and a hash of the customer → the units that count towards the customer's limit.
    CustomerUnits = 10 { name: "customer_units", key_length: 24, hash: Some(Selling), access: Lookup, load: Nothing, since: Four }
    /// Version of a change → [`JournalRow`](super::JournalRow).
    Journal = 13 { name: "journal", key_length: 12, hash: Some(Selling), access: Seek, load: Nothing, since: Six }
    /// Item number → [`StoredList`](super::StoredList), for the items that have had a place or an opening.
    WaitingLists = 14 { name: "waiting_lists", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// Place id → [`StoredPlace`](super::StoredPlace).
    Places = 15 { name: "places", key_length: 16, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// A hash of a customer or of a reference, and the version of an order → nothing. [`reports`](crate::reports) fills this index and the next two.
    CustomerOrders = 16 { name: "customer_orders", key_length: 20, hash: None, access: Seek, load: Nothing, since: Six }
    /// A bucket of items, a kind of entry or a state, and a version → the changes that concern it, from that one on.
    Postings = 17 { name: "postings", key_length: 14, hash: None, access: Seek, load: Nothing, since: Six }
    /// A period → its sales, in total and by item.
    Sales = 18 { name: "sales", key_length: 11, hash: None, access: Seek, load: Nothing, since: Six }
    /// Item number → [`StoredShelves`](super::StoredShelves).
    Shelves = 19 { name: "shelves", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Seven }
    /// Version of an order with units left to ship → nothing.
    Unshipped = 20 { name: "unshipped", key_length: 12, hash: None, access: Queue, load: Nothing, since: Seven }
    /// Subscription id → [`StoredWebhook`](super::StoredWebhook).
    Webhooks = 21 { name: "webhooks", key_length: 16, hash: Some(Selling), access: InMemory, load: All, since: Seven }
    /// Item number → its last [`Surplus`](super::Surplus).
    Surpluses = 22 { name: "surpluses", key_length: 8, hash: Some(Selling), access: Lookup, load: Nothing, since: Ten }
    /// The hash of a removed token → nothing.
    RemovedTokens = 23 { name: "removed_tokens", key_length: 32, hash: Some(Selling), access: InMemory, load: All, since: Ten }
}

impl Table {
    /// The tables in a snapshot, in its order.
    pub fn in_snapshots() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|table| table.spec().hash.is_some())
    }

    /// The key from which a start loads the table, if it does.
    pub fn load_from(self, horizon: u64) -> Option<Vec<u8>> {
        match self.spec().load {
            Load::All => Some(Vec::new()),
            Load::FromHorizon => Some(horizon.to_be_bytes().to_vec()),
            Load::Nothing => None,
        }
    }
}
