//! The tables of the state, each declared once. Column families, snapshots, hashes and loading at startup are all
//! derived from this list.

use crate::level::Level;

/// How a table is stored and used.
#[derive(Debug, Clone, Copy)]
pub struct TableSpec {
    /// The name of the table's RocksDB column family.
    pub name: &'static str,
    /// The length of the table's keys, in bytes.
    pub key_length: usize,
    /// The part of the state hash that the table's rows count towards. `None` for an index, which is also left out of
    /// snapshots: see [`derived_rows`](super::derived_rows).
    pub hash: Option<HashPart>,
    pub access: Access,
    /// Which of the table's rows are loaded at startup.
    pub load: Load,
    /// The first feature level that writes to the table.
    pub since: Level,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashPart {
    Items,
    Orders,
    Dedup,
    /// The hash of the idempotency records, which are stored for a day.
    IdempotencyKeys,
    /// The hash of all other tables, including any table added later.
    Selling,
}

/// How `apply` reads a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// `apply` never reads the table from disk, because all of it is in memory. Its write buffer need not be sorted.
    InMemory,
    /// `apply` looks up keys that mostly do not exist, so the table gets a Bloom filter.
    Lookup,
    /// `apply` looks up keys that exist, or scans ranges.
    Seek,
    /// `apply` never reads the table, but queries scan it. Most rows are deleted soon, so tombstones must not pile up.
    Queue,
}

/// Which rows of a table are loaded at startup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Load {
    All,
    /// Load the rows from [`Meta::horizon`](super::Meta::horizon) on. The table's keys begin with a revision.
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
            /// All tables, in the order in which snapshots contain them and [`Restore`](crate::Restore) reads them.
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
    /// Item number → [`Profile`](catalog_model::v2::Profile), for the live items that have a profile. Replaying a sale
    /// needs the profile, so this table comes before the orders.
    Profiles = 11 { name: "profiles", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// The empty key → [`Shop`](catalog_model::v2::Shop).
    Shop = 12 { name: "shop", key_length: 0, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// Version of an order → [`OrderExtras`](super::OrderExtras), for the orders that have any.
    OrderExtras = 8 { name: "order_extras", key_length: 12, hash: Some(Selling), access: Lookup, load: FromHorizon, since: Four }
    /// Version of the first order → the [`Order`](catalog_model::Order)s of one log entry, in order. They share a row,
    /// because the database's cost is per row. Loading orders replays their sales, so this table comes after the items
    /// and the order extras.
    Orders = 2 { name: "orders", key_length: 12, hash: Some(Orders), access: Seek, load: FromHorizon, since: One }
    /// Order id → version.
    OrderIds = 4 { name: "order_ids", key_length: 16, hash: None, access: Lookup, load: Nothing, since: One }
    /// Revision → the [`DedupRecord`](super::DedupRecord)s of one log entry, each with the `n` of its version. Placed
    /// orders have no record here, because the ledger has them. Commands with client-chosen keys are in
    /// [`Table::IdempotencyKeys`] instead.
    Dedup = 3 { name: "dedup", key_length: 8, hash: Some(Dedup), access: InMemory, load: All, since: One }
    /// Revision → [`IdempotencyKeyRecords`](super::IdempotencyKeyRecords): the outcomes of commands that had a
    /// client-chosen key and placed no order.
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
    /// Item number → [`StoredList`](super::StoredList), for the items that have had a waiting-list entry or a sale
    /// opening.
    WaitingLists = 14 { name: "waiting_lists", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// Id of a waiting-list entry → [`StoredPlace`](super::StoredPlace).
    Places = 15 { name: "places", key_length: 16, hash: Some(Selling), access: InMemory, load: All, since: Six }
    /// Hash of a customer id or reference, and the version of an order → no value. [`reports`](crate::reports) fills
    /// this index, as well as `Postings` and `Sales`.
    CustomerOrders = 16 { name: "customer_orders", key_length: 20, hash: None, access: Seek, load: Nothing, since: Six }
    /// An index term (a bucket of items, a kind of journal entry or an order state) and a version → the term's changes
    /// from that version on. For the terms of fulfilments, locations and channels, a row only marks its revision.
    Postings = 17 { name: "postings", key_length: 14, hash: None, access: Seek, load: Nothing, since: Six }
    /// A period → its sales, in total and by item, and where its orders and journal entries are.
    Sales = 18 { name: "sales", key_length: 11, hash: None, access: Seek, load: Nothing, since: Six }
    /// Item number → [`StoredShelves`](super::StoredShelves).
    Shelves = 19 { name: "shelves", key_length: 8, hash: Some(Selling), access: InMemory, load: All, since: Seven }
    /// Version of an order with units left to ship → nothing.
    Unshipped = 20 { name: "unshipped", key_length: 12, hash: None, access: Queue, load: Nothing, since: Seven }
    /// Webhook id → [`StoredWebhook`](super::StoredWebhook).
    Webhooks = 21 { name: "webhooks", key_length: 16, hash: Some(Selling), access: InMemory, load: All, since: Seven }
    /// Item number → its last [`Surplus`](super::Surplus).
    Surpluses = 22 { name: "surpluses", key_length: 8, hash: Some(Selling), access: Lookup, load: Nothing, since: Ten }
    /// The hash of a removed token → nothing.
    RemovedTokens = 23 { name: "removed_tokens", key_length: 32, hash: Some(Selling), access: InMemory, load: All, since: Ten }
    /// Command id → [`PermanentKey`](super::PermanentKey).
    PermanentKeys = 24 { name: "permanent_keys", key_length: 16, hash: Some(Selling), access: Lookup, load: Nothing, since: Twelve }
}

impl Table {
    /// The tables that a snapshot contains, in the snapshot's order.
    pub fn in_snapshots() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(|table| table.spec().hash.is_some())
    }

    /// The key from which the table is loaded at startup, or `None` if it is not loaded.
    pub fn load_from(self, horizon: u64) -> Option<Vec<u8>> {
        match self.spec().load {
            Load::All => Some(Vec::new()),
            Load::FromHorizon => Some(horizon.to_be_bytes().to_vec()),
            Load::Nothing => None,
        }
    }
}
