//! Compares the entries of a file with a store's items, and decides which items to add, which to change, and which
//! stock to set.

mod broken_kits;
mod codes;
mod counts;
mod debts;
mod delivery;
mod doubts;
mod keys;
mod kits;
mod purpose;
mod rows;
pub mod shelf_moves;
pub mod stored_item;

use catalog_model::v2::{NewItem, Profile, ProfilePatch};

pub(crate) use self::kits::KIT_QUANTITIES;
pub use self::{
    counts::Count,
    delivery::Receipt,
    keys::{find_items, loose_key},
    rows::difference,
};
use self::{
    counts::Counter,
    doubts::Doubts,
    keys::Matched,
    purpose::Purpose,
    rows::{addition, fit_attributes, missing_price, unchanged, update},
};
use crate::{BadRows, Entries, Entry, Faults, Notes, Places, StoredItem, messages::bad_rows::RowError};

/// A row that adds or changes an item.
#[derive(Debug)]
pub struct Step<'a> {
    pub line: u64,
    /// The existing item that the row changes, or `None` if the row adds an item.
    pub before: Option<&'a StoredItem>,
    /// The row to send to the store. For an existing item, it has the item's number and only the values that differ.
    pub row: NewItem,
}

/// The changes that an import makes. A delivery has only `receipts`. Any other import applies first `counts`, then
/// `releases`, then `steps`, each in order.
#[derive(Debug, Default)]
pub struct Plan<'a> {
    /// The stock that a delivery adds, sorted by item number. A plan with receipts has no counts and no steps.
    pub receipts: Vec<Receipt<'a>>,
    /// The stock counts, which set the stock of existing items.
    pub counts: Vec<Count<'a>>,
    /// Steps that remove SKUs from items. They run before the steps that give those SKUs to other items, which may be
    /// in another batch.
    pub releases: Vec<Step<'a>>,
    /// The rows that add or change items. Rows with an item number come first, so that the store does not assign their
    /// numbers to other rows. Kits come after their parts.
    pub steps: Vec<Step<'a>>,
    /// The number of existing items of which only the stock changes.
    pub only_counted: u64,
    /// The number of the file's existing items that do not change at all.
    pub kept: u64,
    /// The line and key of each row that matches no item, in a file that adds none.
    pub unknown: Vec<(u64, String)>,
    /// The line and SKU of each row that is imported without its SKU, because another item has that SKU.
    pub repeated_skus: Vec<(u64, String)>,
    /// The rows that were skipped because of errors.
    pub bad_rows: BadRows,
    /// What the import decided without asking.
    pub notes: Notes,
    /// Whether the quantities of the file become counts.
    pub sets_stock: bool,
}

impl<'a> Plan<'a> {
    /// Plans the import of `file`. `store` must contain at least the items that share an item number, a source id or
    /// the [`loose_key`] of a SKU with an entry. It must also contain the items that the entries' codes mean and, if
    /// the file has kits, their parts and the kits that contain any of those items.
    pub fn new(mut file: Entries, store: &'a [StoredItem]) -> Result<Self, Faults> {
        let index = keys::Index::of(store);
        let mut plan = Self { bad_rows: std::mem::take(&mut file.bad_rows), ..Self::default() };
        let mut notes = Notes::default();
        let purpose = Purpose::of(&file);
        let entries = std::mem::take(&mut file.entries);
        let mut rows = index.match_all(entries, &file.skipped, file.is_partial, &mut notes, &mut plan.bad_rows)?;
        purpose.check(&file, &rows)?;
        plan.sets_stock = purpose.sets_stock;
        let mut counter = Counter::new(&mut file, purpose.sets_stock);
        let mut doubts = Doubts::new(&file);
        if !purpose.updates {
            plan.kept = rows.extract_if(.., |(_, item)| item.is_some()).count() as u64;
        }
        plan.kept += rows.extract_if(.., |row| doubts.is_other_item(row, &mut notes)).count() as u64;
        if file.is_partial {
            let unknown = rows.extract_if(.., |(_, item)| item.is_none());
            plan.unknown = unknown.map(|(entry, _)| (entry.line, entry.key().unwrap_or_default().1)).collect();
            for (entry, _) in &mut rows {
                entry.profile = ProfilePatch::default();
                entry.title = None;
            }
        }
        // Handle kits with withdrawn parts only if no row was skipped, because a part that seems withdrawn could be in
        // a skipped row.
        if file.is_own_format && plan.bad_rows.is_empty() {
            broken_kits::settle(&mut rows, store, &mut notes);
        }
        for row in &mut rows {
            kits::skip_stock(row, &mut notes);
            doubts.settle_zero_price(row, &mut notes);
        }
        plan.kept += rows.extract_if(.., |row| doubts.is_outdated(row, &mut notes)).count() as u64;
        let writes_stock =
            |(entry, item): &Matched<'_>| entry.on_hand.is_some() && (purpose.sets_stock || item.is_none());
        if let Some(question) = file.no_destination.clone()
            && rows.iter().any(writes_stock)
        {
            return Err(question);
        }
        doubts.check_prices(&rows);
        index.assign_skus(&mut rows, &mut plan);
        kits::settle(&mut rows, store, &mut plan, &mut notes)?;
        let mut good_rows = plan.kept + rows.len() as u64;
        plan.steps.reserve(rows.len());
        for (mut entry, before) in rows {
            let line = entry.line;
            debts::settle(&mut entry, before, purpose.sets_stock, &mut notes);
            if fit_attributes(&mut entry.profile, before.map_or(&Profile::default(), |item| &item.profile)) {
                notes.add("rows with attributes that are too long, which were left out", line);
            }
            let Some(item) = before else {
                plan.steps.push(Step { line, before, row: addition(entry, &file.options, &mut notes) });
                continue;
            };
            if purpose.sets_stock && !file.is_partial && entry.on_hand.is_some() {
                entry.profile.tracked.get_or_insert(true);
            }
            if let Err(why) = plan.change(entry, item, &mut counter, &mut notes) {
                good_rows -= 1;
                plan.bad_rows.add(line, &item.title, why);
                // The skipped item gets no new SKU, so it must keep its old SKU.
                plan.releases.retain(|release| release.before != Some(item));
            }
        }
        // The meaning of a count decides whether it is too low, so ask about that first.
        Faults::ask_all(doubts.questions().chain(counter.questions()))?;
        plan.bad_rows.check(good_rows > 0 || file.options.skips_bad_rows)?;
        plan.steps.sort_by_key(|step| (kits::Turn::of(step), step.before.is_none()));
        plan.notes.absorb(notes);
        Ok(plan)
    }

    /// Plans the counts and the step for an existing item.
    fn change(
        &mut self,
        mut entry: Entry,
        item: &'a StoredItem,
        counter: &mut Counter,
        notes: &mut Notes,
    ) -> Result<(), RowError> {
        let line = entry.line;
        missing_price(&entry, item).map_or(Ok(()), Err)?;
        let counts = counter.count(&entry, item, notes)?;
        // Only a count turns tracking on.
        entry.profile.tracked.take_if(|is_tracked| *is_tracked);
        match update(entry, item, notes) {
            Some(row) => self.steps.push(Step { line, before: Some(item), row }),
            None if counts.is_empty() => self.kept += 1,
            None => self.only_counted += 1,
        }
        self.counts.extend(counts);
        Ok(())
    }

    /// Explains the line numbers of this plan.
    pub fn places(&self) -> &Places {
        &self.bad_rows.places
    }
}
