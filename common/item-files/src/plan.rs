//! Compares the entries of a file with a store's items, and decides which items to add, which to change, and which
//! stock to set.

mod broken_kits;
mod counts;
mod debts;
mod delivery;
mod doubts;
mod keys;
mod kits;
pub mod shelf_moves;
pub mod stored_item;

use catalog_model::{
    Existing,
    v2::{MAIN, MAX_NAMED_TEXTS, NewItem, NewPart, Profile, ProfilePatch},
};
use jiff::Timestamp;

pub use self::{
    counts::Count,
    delivery::Receipt,
    doubts::REVERTED_PRICES,
    keys::{find_items, loose_key},
    kits::KIT_QUANTITIES,
};
use self::{counts::Counter, doubts::Doubts};
use crate::{BadRows, Entries, Entry, Faults, ITEM_FIELDS, Places, StoredItem, ZeroPrice, messages::notes::Notes};

const DEFAULT_TOPIC: &str = "Other";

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
    /// The line and key of each row that matches no item, in a file without titles, which cannot add items.
    pub unknown: Vec<(u64, String)>,
    /// The line and SKU of each row that is imported without its SKU, because another item has that SKU.
    pub repeated_skus: Vec<(u64, String)>,
    /// The rows that were skipped because of errors.
    pub bad_rows: BadRows,
    /// Sentences that tell the user what the import decided.
    pub notes: Vec<String>,
    /// The question whether the file's quantities include units that are sold and not shipped, if that matters and is
    /// unknown. A plan with this question must not be carried out.
    pub unclear: Option<Faults>,
    /// Questions to ask an interactive user. For scripts, the plan already follows the default answer and has a warning
    /// about it.
    pub doubts: Vec<Faults>,
}

impl<'a> Plan<'a> {
    /// Plans the import of `file`. `store` must contain at least the items that share an item number, a source id or
    /// the [`loose_key`] of a SKU with an entry. If the file has kits, `store` must also contain their parts and all
    /// other kits.
    pub fn new(
        mut file: Entries,
        store: &'a [StoredItem],
        existing: Existing,
        sets_stock: bool,
    ) -> Result<Self, Faults> {
        let index = keys::Index::of(store);
        let mut plan = Self::default();
        let mut notes = Notes::default();
        let mut counter = Counter::new(&mut file, sets_stock);
        let mut doubts = Doubts::new(&mut file);
        let is_zero_free = file.options.zero_price == Some(ZeroPrice::Free);
        plan.bad_rows = file.bad_rows;
        plan.doubts = file.doubts;
        let mut rows =
            index.match_all(file.entries, &file.skipped, file.is_partial, existing, &mut notes, &mut plan.bad_rows)?;
        if existing != Existing::Update {
            plan.kept = rows.extract_if(.., |(_, item)| item.is_some()).count() as u64;
        }
        if file.is_partial {
            let unknown = rows.extract_if(.., |(_, item)| item.is_none());
            plan.unknown = unknown.map(|(entry, _)| (entry.line, entry.key().unwrap_or_default().1)).collect();
            rows.iter_mut().for_each(|(entry, _)| entry.profile = ProfilePatch::default());
        }
        // Handle kits with withdrawn parts only if no row was skipped, because a part that seems withdrawn could be in
        // a skipped row.
        if file.is_own_format && plan.bad_rows.is_empty() {
            broken_kits::settle(&mut rows, store, &mut notes);
        }
        rows.iter_mut().for_each(|row| kits::skip_stock(row, &mut notes));
        let left_out = rows.extract_if(.., |(entry, item)| {
            let differs =
                |item| kits::differ(entry, item) || update(entry.clone(), item, &mut Notes::default()).is_some();
            item.is_some_and(|item| {
                doubts.may_concern(entry) && differs(item) && !doubts.may_change(entry, item, &mut notes)
            })
        });
        plan.kept += left_out.count() as u64;
        let writes_stock =
            |(entry, item): &(Entry, Option<_>)| entry.on_hand.is_some() && (sets_stock || item.is_none());
        if let Some(question) = file.no_destination
            && rows.iter().any(writes_stock)
        {
            return Err(question);
        }
        index.assign_skus(&mut rows, &mut plan);
        kits::settle(&mut rows, store, &mut plan, &mut notes)?;
        let mut good_rows = plan.kept + rows.len() as u64;
        for (mut entry, before) in rows {
            let line = entry.line;
            doubts.check_price(&entry, before, &mut notes);
            debts::settle(&mut entry, before, sets_stock, &mut notes);
            if fit_attributes(&mut entry.profile, before.map_or(&Profile::default(), |item| &item.profile)) {
                notes.add("rows with attributes that are too long, which were left out", line);
            }
            let row = match before {
                None => {
                    doubts.settle_stock(&mut entry);
                    Some(addition(entry, is_zero_free, &mut notes))
                }
                Some(item) => {
                    if sets_stock && !file.is_partial && entry.on_hand.is_some() {
                        entry.profile.tracked.get_or_insert(true);
                    }
                    let mut error = missing_price(&entry, item).or_else(|| counter.missing_count(&entry, item));
                    let counts = if error.is_none() { counter.count(&entry, item, &mut notes) } else { Vec::new() };
                    if plan.bad_rows.are_skipped() {
                        error = error.or_else(|| counter.shortage(&counts));
                    }
                    if let Some(why) = error {
                        good_rows -= 1;
                        plan.bad_rows.add(line, &item.title, why);
                        // The skipped item gets no new SKU, so it must keep its old SKU.
                        plan.releases.retain(|release| release.before != Some(item));
                        continue;
                    }
                    plan.counts.extend(counts);
                    // Only a count turns tracking on.
                    entry.profile.tracked.take_if(|is_tracked| *is_tracked);
                    update(entry, item, &mut notes)
                }
            };
            match row {
                Some(row) => plan.steps.push(Step { line, before, row }),
                None if plan.counts.last().is_some_and(|count| before == Some(count.before)) => plan.only_counted += 1,
                None => plan.kept += 1,
            }
        }
        if !plan.bad_rows.are_skipped() {
            plan.bad_rows.check(good_rows > 0)?;
        }
        plan.unclear = counter.finish()?;
        plan.doubts.extend(doubts.questions());
        plan.steps.sort_by_key(kits::Turn::of);
        plan.notes.extend(notes.sentences(&plan.bad_rows.places));
        Ok(plan)
    }

    /// Explains the line numbers of this plan.
    pub fn places(&self) -> &Places {
        &self.bad_rows.places
    }

    /// The number of existing items whose price changes.
    pub fn changed_prices(&self) -> u64 {
        self.steps.iter().filter(|step| step.before.is_some_and(|item| item.cost != step.row.cost)).count() as u64
    }
}

/// Whether a price changes by a factor of 5 or more, which suggests a mistake such as cents for euros or a lost
/// separator.
pub fn is_large_change(before: u64, after: u64) -> bool {
    before > 0 && before.max(after) / 5 >= before.min(after)
}

/// Drops the longest attributes from `patch` until the rest fit together with the attributes that the item keeps.
/// Returns whether any were dropped.
fn fit_attributes(patch: &mut ProfilePatch, before: &Profile) -> bool {
    let count = patch.attributes.len();
    patch.attributes.sort_by_key(|(name, value)| value.as_ref().map(|value| name.len() + value.len()));
    patch.attributes.truncate(MAX_NAMED_TEXTS);
    while !before.patched(patch).attributes_fit() && patch.attributes.pop().is_some() {}
    patch.attributes.len() < count
}

/// The error message if the row puts an item on sale that may never have had a price, and gives it none.
fn missing_price(entry: &Entry, item: &StoredItem) -> Option<String> {
    let why = "the row puts an item on sale that has no price: give it one, which is 0 if the item is free";
    (item.may_be_unpriced() && entry.profile.on_sale == Some(true) && entry.cost.is_none()).then(|| why.to_owned())
}

fn addition(entry: Entry, is_zero_free: bool, notes: &mut Notes) -> NewItem {
    let mut profile = Profile::default().patched(&entry.profile);
    let has_stock = entry.on_hand.is_some() || entry.is_kit();
    profile.untracked = !entry.profile.tracked.unwrap_or(has_stock || entry.in_stock == Some(false));
    if profile.untracked {
        notes.warn("new items whose stock is not tracked, so they never run out", entry.line);
    } else if !has_stock {
        notes.warn("new items without a quantity, tracked at 0", entry.line);
    }
    if entry.cost.is_none() && !std::mem::replace(&mut profile.off_sale, true) {
        notes.warn("new items without a price, not on sale (--column price=COLUMN names the prices)", entry.line);
    }
    if entry.topic.is_none() {
        notes.add("new items without a topic, put under Other", entry.line);
    }
    let title = entry.title.unwrap_or_default();
    let topic = entry.topic.unwrap_or_else(|| DEFAULT_TOPIC.into());
    let mut row = NewItem::new(entry.item_number, title, topic, entry.cost.unwrap_or(0), entry.on_hand.unwrap_or(0));
    // Exports, also this store's, write 0 for a draft that has no price yet.
    row.keep_cost = entry.cost.is_none() || row.cost == 0 && profile.off_sale && !is_zero_free;
    row.per_customer = entry.per_customer.filter(Option::is_some);
    let stock = entry.locations.into_iter().filter_map(|(code, units)| Some((code, units?)));
    row.elsewhere = stock.filter(|(code, units)| **code != *MAIN && *units > 0).collect();
    row.quantity -= row.elsewhere.iter().map(|(_, units)| units).sum::<u64>();
    row.profile = difference(&Profile::default(), &profile, entry.profile.parts);
    row
}

/// An import row that leaves `item` as it is.
fn unchanged(item: &StoredItem) -> NewItem {
    let mut row =
        NewItem::new(Some(item.item_number), item.title.as_str().into(), item.topic.as_str().into(), item.cost, 0);
    row.keep_title = true;
    row.keep_topic = true;
    row.keep_cost = true;
    row
}

fn update(mut entry: Entry, item: &StoredItem, notes: &mut Notes) -> Option<NewItem> {
    if item.profile.product.is_some() && (entry.has_derived_product || entry.profile.product.is_none()) {
        // A table without handles must neither move a variant out of its product nor strip the options from the
        // variant's title.
        entry.profile.product = None;
        let options = entry.option_values().join(" / ");
        entry.title.take_if(|title| item.title == format!("{title} - {options}"));
    }
    let mut profile = item.profile.patched(&entry.profile);
    if item.may_be_unpriced() && entry.cost > Some(0) && entry.profile.on_sale.is_none() {
        notes.add("items that get their first price, but are still not on sale", entry.line);
    }
    if item.profile.off_sale && !profile.off_sale {
        // Warn, because a restore takes limited sales off sale on purpose, and another system's file would resume them
        // unknowingly.
        let what =
            "existing items that go on sale, which resumes a paused sale (--column on_sale= keeps them as they are)";
        notes.warn(what, entry.line);
    }
    let is_past = |at_ms: u64| at_ms.cast_signed() <= Timestamp::now().as_millisecond();
    if profile.opens_at_ms != item.profile.opens_at_ms && profile.opens_at_ms.is_some_and(is_past) {
        // Ignore an opening time in the past, so that an old file does not open a sale that has since been postponed.
        notes.add("opening times that have passed, not used", entry.line);
        profile.opens_at_ms = item.profile.opens_at_ms;
    }
    let same = unchanged(item);
    let mut row = same.clone();
    if let Some(title) = entry.title.filter(|title| *title != same.title) {
        row.title = title;
        row.keep_title = false;
    }
    if let Some(topic) = entry.topic.filter(|topic| *topic != same.topic) {
        row.topic = topic;
        row.keep_topic = false;
    }
    if let Some(cost) = entry.cost.filter(|cost| *cost != same.cost || item.may_be_unpriced() && !profile.off_sale) {
        row.cost = cost;
        row.keep_cost = false;
        if is_large_change(item.cost, cost) {
            notes.warn_of("prices that change by a factor of 5 or more", entry.line, &item.title);
        }
    }
    row.per_customer = entry.per_customer.filter(|limit| *limit != item.per_customer);
    row.profile = difference(&item.profile, &profile, entry.profile.parts);
    (row != same).then_some(row)
}

/// The smallest patch that turns `before` into `after`, or `None` if they are equal. The new `parts` are passed
/// separately, because a profile does not have the SKUs of its parts.
fn difference(before: &Profile, after: &Profile, parts: Option<Vec<NewPart>>) -> Option<Box<ProfilePatch>> {
    fn changed<T: PartialEq + Clone>(before: &T, after: &T) -> Option<T> {
        (before != after).then(|| after.clone())
    }
    let mut patch = ProfilePatch::default();
    ITEM_FIELDS.iter().for_each(|field| field.put_change(before, after, &mut patch));
    patch.options = changed(&before.options, &after.options);
    patch.opens_at_ms = changed(&before.opens_at_ms, &after.opens_at_ms);
    patch.parts = parts;
    let removed = before.attributes.iter().filter(|(name, _)| after.attributes.iter().all(|(other, _)| other != name));
    let set = after.attributes.iter().filter(|pair| !before.attributes.contains(pair));
    patch.attributes.extend(removed.map(|(name, _)| (name.clone(), None)));
    patch.attributes.extend(set.map(|(name, value)| (name.clone(), Some(value.clone()))));
    (before != after).then(|| Box::new(patch))
}
