//! Builds a catalogue from stored rows, at startup and when a snapshot is installed, and checks that the rows are
//! consistent.

use std::{collections::BTreeMap, io};

use catalog_model::{ItemNumber, Order, Revision, Version};

use crate::{
    catalogue::Catalogue,
    idempotency::body::Body,
    idempotency::dedup::Window,
    items::index_state::IndexState,
    items::packed_profile::PackedProfile,
    items::range::ItemRange,
    limits::Limits,
    rows::{
        self, DedupRecord, Hashes, IdempotencyKeyRecords, Meta, OrderExtras, OrderSource, Remembered, Table, misplaced,
    },
};

/// Builds a catalogue from stored rows. The rows of each table must be passed in ascending order of key.
#[derive(Debug)]
pub struct Restore {
    catalogue: Catalogue,
    /// The items that have been read but not yet added to the catalogue.
    items: ItemRange,
    last_item: Option<ItemNumber>,
    last_order: Option<Version>,
    last_idempotency_keys: Option<Revision>,
    /// The hashes of the rows read so far, to be compared with those in `Meta`.
    hashes: Hashes,
    horizon: Revision,
    // The records for the deduplication window, in three lists that are each sorted by version.
    placed: Vec<VersionedRecord>,
    others: Vec<VersionedRecord>,
    idempotency_keys: Vec<VersionedRecord>,
    /// The extras (data other than lines) of the orders at or above the deduplication horizon, kept until those orders
    /// are read.
    extras: BTreeMap<Version, OrderExtras>,
    /// The last key read from each table that has no method of its own, for checking the order of rows.
    last_keys: BTreeMap<Table, Vec<u8>>,
}

type VersionedRecord = (Version, DedupRecord);

impl Restore {
    /// Starts with an empty catalogue whose deduplication window begins at `horizon`: see [`Meta::horizon`].
    pub fn new(horizon: Revision) -> Self {
        Self::with_limits(Limits::default(), horizon)
    }

    pub(super) fn with_limits(limits: Limits, horizon: Revision) -> Self {
        let mut catalogue = Catalogue::with_limits(limits);
        catalogue.view.index = IndexState::building();
        Self {
            catalogue,
            items: ItemRange::default(),
            last_item: None,
            last_order: None,
            last_idempotency_keys: None,
            hashes: Hashes::default(),
            horizon,
            placed: Vec::new(),
            others: Vec::new(),
            idempotency_keys: Vec::new(),
            extras: BTreeMap::new(),
            last_keys: BTreeMap::new(),
        }
    }

    /// Reads one row of [`Table::Items`].
    pub fn item(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.items.item(key, value)
    }

    /// Adds the items of a range. Ranges must come in ascending order.
    pub fn items(&mut self, items: ItemRange) -> io::Result<()> {
        let Some((view, hash, (first, last))) = items.finish() else { return Ok(()) };
        if self.last_item.is_some_and(|last| last >= first) {
            return Err(misplaced("item", first));
        }
        self.last_item = Some(last);
        self.hashes.items = self.hashes.items.wrapping_add(hash);
        self.catalogue.view.append(view);
        Ok(())
    }

    fn finish_items(&mut self) -> io::Result<()> {
        let items = std::mem::take(&mut self.items);
        self.items(items)
    }

    /// Reads one row of [`Table::Dedup`].
    pub fn dedup(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        let revision = rows::read_revision_key(key)?;
        if self.catalogue.window.newest_row().is_some_and(|last| last >= revision) {
            return Err(misplaced("row of deduplication records", revision));
        }
        append(&mut self.others, revision, rows::read_dedup(value)?)?;
        let hash = rows::row_hash(Table::Dedup, key, value);
        self.hashes.dedup = self.hashes.dedup.wrapping_add(hash);
        self.catalogue.window.stored(revision, hash);
        Ok(())
    }

    /// Reads one row of [`Table::IdempotencyKeys`]. [`Restore::verified`] needs all rows of that table, and
    /// [`Restore::trusting`] only the rows from the horizon on.
    pub fn idempotency_keys(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        let revision = rows::read_revision_key(key)?;
        if self.last_idempotency_keys.is_some_and(|last| last >= revision) {
            return Err(misplaced("row of idempotency records", revision));
        }
        self.last_idempotency_keys = Some(revision);
        let IdempotencyKeyRecords { age_ms, records } = rows::read_idempotency_keys(value)?;
        self.catalogue.idempotency_keys.keys += records.len() as u64;
        self.catalogue.idempotency_keys.oldest.get_or_insert((revision, age_ms));
        append(&mut self.idempotency_keys, revision, records)?;
        if revision < self.horizon {
            // Records below the horizon only need to be counted. Drop them, because they may not all fit into memory.
            self.idempotency_keys.clear();
        }
        self.hashes.add(Table::IdempotencyKeys, key, value);
        Ok(())
    }

    /// Reads one row of any table. Tables must come in the order of [`Table::ALL`]. [`Restore::verified`] needs all
    /// rows of a snapshot, and [`Restore::trusting`] only the rows from [`Table::load_from`] on.
    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        let selling = &mut self.catalogue.selling;
        match table {
            Table::Items => return self.item(key, value),
            Table::Orders => return self.orders(key, value).map(drop),
            Table::Dedup => return self.dedup(key, value),
            Table::IdempotencyKeys => return self.idempotency_keys(key, value),
            Table::CustomerOrders
            | Table::Postings
            | Table::Sales
            | Table::OrderIds
            | Table::IdempotencyKeyIds
            | Table::Unshipped => {
                return Ok(());
            }
            Table::Profiles => {
                let item_number = rows::read_item_key(key)?;
                self.catalogue.view.profiles.set(item_number, Some(PackedProfile::of(&rows::read_value(value)?)));
            }
            Table::Shop => {
                selling.shop = rows::read_value(value)?;
                self.catalogue.view.shelves.set_locations(&selling.shop);
            }
            Table::Shelves => self.catalogue.load_shelves(rows::read_item_key(key)?, rows::read_value(value)?),
            Table::Holds => self.catalogue.load_hold(rows::read_id_key(key)?, rows::read_value(value)?),
            Table::Webhooks => drop(selling.webhooks.insert(rows::read_id_key(key)?, rows::read_value(value)?)),
            Table::RemovedTokens => {
                let hash =
                    key.try_into().map_err(|_| rows::invalid(format!("a token's hash has {} bytes", key.len())))?;
                selling.removed_tokens.insert(hash);
            }
            Table::CustomerLimits => {
                selling.limits.insert(rows::read_item_key(key)?, rows::read_value(value)?);
            }
            Table::OrderExtras => {
                let version = rows::read_version_key(key)?;
                let extras = rows::read_value::<OrderExtras>(value)?;
                self.catalogue.orders += u64::from(extras.source == OrderSource::Channel);
                if version.revision >= self.horizon {
                    self.extras.insert(version, extras);
                }
            }
            Table::Journal => drop(rows::read_value::<rows::JournalRow>(value)?),
            Table::WaitingLists => {
                selling.waiting.lists.entry(rows::read_item_key(key)?).or_default().stored = rows::read_value(value)?
            }
            Table::Places => selling.waiting.insert(rows::read_id_key(key)?, rows::read_value(value)?),
            Table::CustomerUnits => drop(rows::read_value::<u64>(value)?),
            Table::Surpluses => drop(rows::read_value::<rows::Surplus>(value)?),
            Table::PermanentKeys => drop(rows::read_value::<rows::PermanentKey>(value)?),
        }
        if self.last_keys.insert(table, key.to_vec()).is_some_and(|last| last[..] >= *key) {
            return Err(misplaced("row", format!("{key:02x?} of {table:?}")));
        }
        self.hashes.add(table, key, value);
        Ok(())
    }

    /// Reads one row of [`Table::Orders`] and returns its orders. All items and order extras must have been read
    /// before. [`Restore::verified`] needs all rows of the table, and [`Restore::trusting`] only the rows from the
    /// horizon on.
    pub fn orders(&mut self, key: &[u8], value: &[u8]) -> io::Result<Vec<Order>> {
        self.finish_items()?;
        let first = rows::read_version_key(key)?;
        let orders = rows::read_orders(value)?;
        if orders[0].version != first {
            return Err(misplaced("row of orders", first));
        }
        for order in &orders {
            let version = order.version;
            if version.revision != first.revision || self.last_order.is_some_and(|last| last >= version) {
                return Err(misplaced("order", version));
            }
            self.last_order = Some(version);
            if version.revision >= self.horizon {
                self.repeat(order)?;
            }
        }
        self.catalogue.orders += orders.iter().filter(|order| !order.lines.is_empty()).count() as u64;
        self.hashes.add(Table::Orders, key, value);
        Ok(orders)
    }

    /// Replays in memory the effects of an order at or above the horizon, which the stored item rows may lack.
    fn repeat(&mut self, order: &Order) -> io::Result<()> {
        let extras = self.extras.remove(&order.version).unwrap_or_default();
        match extras.source {
            OrderSource::Stock => {
                self.catalogue.replay_order(order)?;
                let fingerprint = Body::fingerprint_of_placed(order, &extras);
                let record = DedupRecord { id: order.id, fingerprint, outcome: Remembered::Placed };
                self.placed.push((order.version, record));
            }
            OrderSource::EndedHold => self.catalogue.replay_order(order)?,
            // Nothing to replay: the hold or the channel's report already took the units and wrote the items' rows.
            OrderSource::Hold | OrderSource::Channel => {}
            OrderSource::Void => self.catalogue.selling.voided.insert(order.id, order.version.revision),
        }
        Ok(())
    }

    /// Finishes loading from this replica's own disk, and returns the catalogue at revision `applied`. Call this after
    /// all items and deduplication records, and the needed rows of the other tables. The counters and hashes of those
    /// other tables are taken from `meta`, so that startup does not read every order ever placed.
    ///
    /// # Errors
    /// `InvalidData` if the rows do not match `meta`.
    pub fn trusting(mut self, applied: Revision, meta: &Meta) -> io::Result<Catalogue> {
        self.catalogue.orders = meta.orders;
        self.catalogue.idempotency_keys = meta.idempotency_keys;
        self.hashes.orders = meta.hashes.orders;
        self.hashes.idempotency_keys = meta.hashes.idempotency_keys;
        self.hashes.selling = meta.hashes.selling;
        self.verified(applied, meta)
    }

    /// Finishes loading another replica's snapshot, checks all rows against `meta`, and returns the catalogue at
    /// revision `applied`. The catalogue has no search index yet: see [`IndexBuilder`](super::IndexBuilder).
    pub fn verified(mut self, applied: Revision, meta: &Meta) -> io::Result<Catalogue> {
        self.finish_items()?;
        let Self { mut catalogue, last_order, mut hashes, horizon, placed, mut others, idempotency_keys, .. } = self;
        catalogue.hash_sold_items(&mut hashes);
        if hashes != meta.hashes || catalogue.orders != meta.orders {
            let found = hashes.state_hash();
            let expected = meta.hashes.state_hash();
            return Err(rows::invalid(format!("the rows hash to {found} instead of {expected} at revision {applied}")));
        }
        if (catalogue.idempotency_keys.keys, catalogue.idempotency_keys.oldest)
            != (meta.idempotency_keys.keys, meta.idempotency_keys.oldest)
        {
            let found = catalogue.idempotency_keys.keys;
            let expected = meta.idempotency_keys.keys;
            let cause = format!("there are {found} idempotency records instead of {expected}, or the oldest differs");
            return Err(rows::invalid(cause));
        }
        catalogue.idempotency_keys = meta.idempotency_keys;
        let waiting = &catalogue.selling.waiting;
        catalogue.view.awaited = waiting.lists.keys().copied().filter(|item| waiting.count(*item) > 0).collect();
        catalogue.selling.clock = meta.clock;
        catalogue.selling.retention = meta.retention;
        catalogue.selling.shelves_since = meta.shelves_since;
        catalogue.selling.shelves_since_ms = meta.shelves_since_ms;
        catalogue.selling.shipments_since = meta.shipments_since;
        catalogue.selling.journal = meta.journal;
        catalogue.selling.erased_at = meta.erased_at;
        catalogue.level = meta.level;
        catalogue.group = meta.group;
        catalogue.parent_group = meta.parent_group;
        catalogue.selling.is_just_restored = meta.is_just_restored;
        catalogue.selling.is_closed = meta.is_closed;
        others.extend(idempotency_keys);
        others.sort_by_key(|(version, _)| *version);
        fill(&mut catalogue.window, placed, others)?;
        if catalogue.window.len() as u64 != meta.remembered {
            let cause = format!("there are {} recent commands instead of {}", catalogue.window.len(), meta.remembered);
            return Err(rows::invalid(cause));
        }
        let newest = catalogue.window.newest().max(last_order);
        if newest.is_some_and(|version| version.revision > applied)
            || catalogue.window.oldest().is_some_and(|version| version.revision < meta.horizon)
            || horizon != meta.horizon
        {
            return Err(rows::invalid(format!("some rows are outside revisions {} to {applied}", meta.horizon)));
        }
        catalogue.view.applied = applied;
        catalogue.view.loaded_at = applied;
        catalogue.window.restore_horizon(meta.horizon);
        catalogue.hashes = hashes;
        Ok(catalogue)
    }
}

impl Catalogue {
    /// Updates the hashes of the items that were sold after their rows were written, because the state hash covers the
    /// current items.
    fn hash_sold_items(&mut self, hashes: &mut Hashes) {
        for (_, item_number) in self.write_back.sorted() {
            let Some(kept) = self.view.kept_mut(*item_number) else { continue };
            let hash = rows::put_item(*item_number, kept.row()).hash();
            let before = kept.replace_hash(hash);
            hashes.items = hashes.items.wrapping_add(hash).wrapping_sub(before);
        }
    }
}

/// Appends the deduplication records of one log entry to `records`. Fails if a record is out of order or belongs to a
/// placed order.
fn append(records: &mut Vec<VersionedRecord>, revision: Revision, row: Vec<(u32, DedupRecord)>) -> io::Result<()> {
    for (n, record) in row {
        let version = Version { revision, n };
        let follows = records.last().is_none_or(|(last, _)| *last < version);
        if !follows || matches!(record.outcome, Remembered::Placed) {
            return Err(misplaced("deduplication record", version));
        }
        records.push((version, record));
    }
    Ok(())
}

/// Merges two lists of records, each sorted by version, into the deduplication window.
fn fill(window: &mut Window, placed: Vec<VersionedRecord>, others: Vec<VersionedRecord>) -> io::Result<()> {
    let mut placed = placed.into_iter().peekable();
    let mut others = others.into_iter().peekable();
    loop {
        let next = match (placed.peek(), others.peek()) {
            (Some((a, _)), Some((b, _))) if a < b => placed.next(),
            (Some(_), None) => placed.next(),
            _ => others.next(),
        };
        let Some((version, record)) = next else { return Ok(()) };
        if window.newest().is_some_and(|last| last >= version) || !window.remember(version, record) {
            return Err(misplaced("deduplication record", version));
        }
    }
}
