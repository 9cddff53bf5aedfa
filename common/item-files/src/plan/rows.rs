//! Builds the rows that a plan sends: a whole new item, or only the values in which an existing item differs.

use catalog_model::v2::{MAIN, MAX_NAMED_TEXTS, NewItem, NewPart, Profile, ProfilePatch};
use jiff::Timestamp;

use crate::{BlankStock, Entry, ITEM_FIELDS, Notes, Options, StoredItem, ZeroPrice};

const DEFAULT_TOPIC: &str = "Other";

/// Whether a price changes by a factor of 5 or more, which suggests a mistake such as cents for euros or a lost
/// separator.
fn is_large_change(before: u64, after: u64) -> bool {
    before > 0 && before.max(after) / 5 >= before.min(after)
}

/// Drops the longest attributes from `patch` until the rest fit together with the attributes that the item keeps.
/// Returns whether any were dropped.
pub(super) fn fit_attributes(patch: &mut ProfilePatch, before: &Profile) -> bool {
    let count = patch.attributes.len();
    if count == 0 {
        return false;
    }
    patch.attributes.sort_by_key(|(name, value)| value.as_ref().map(|value| name.len() + value.len()));
    patch.attributes.truncate(MAX_NAMED_TEXTS);
    while !before.patched(patch).attributes_fit() && patch.attributes.pop().is_some() {}
    patch.attributes.len() < count
}

/// The error message if the row puts an item on sale that may never have had a price, and gives it none.
pub(super) fn missing_price(entry: &Entry, item: &StoredItem) -> Option<String> {
    let why = "the row puts an item on sale that has no price: give it one, which is 0 if the item is free";
    (item.may_be_unpriced() && entry.profile.on_sale == Some(true) && entry.cost.is_none()).then(|| why.to_owned())
}

pub(super) fn addition(entry: Entry, options: &Options, notes: &mut Notes) -> NewItem {
    let mut profile = Profile::default().patched(&entry.profile);
    let has_stock = entry.on_hand.is_some() || entry.is_kit();
    let is_stock_open = !has_stock && entry.profile.tracked.is_none() && entry.in_stock != Some(false);
    profile.untracked |= is_stock_open && (entry.is_unlimited || options.blank_stock == Some(BlankStock::Untracked));
    if profile.untracked {
        notes.warn("new items whose stock is not tracked, so they never run out", entry.line);
    } else if !has_stock && options.blank_stock != Some(BlankStock::Zero) {
        let note = notes.warn("new items without a quantity, tracked at 0", entry.line);
        if is_stock_open {
            note.offer("blank_stock", "untracked", "if items without a quantity never run out");
        }
    }
    if entry.cost.is_none() && !std::mem::replace(&mut profile.off_sale, true) {
        notes.warn("new items without a price, not on sale", entry.line);
    }
    if entry.topic.is_none() {
        notes.add("new items without a category, put under Other", entry.line);
    }
    let title = entry.title.unwrap_or_default();
    let topic = entry.topic.unwrap_or_else(|| DEFAULT_TOPIC.into());
    let mut row = NewItem::new(entry.item_number, title, topic, entry.cost.unwrap_or(0), entry.on_hand.unwrap_or(0));
    // Exports, also this store's, write 0 for a draft that has no price yet.
    row.keep_cost =
        entry.cost.is_none() || row.cost == 0 && profile.off_sale && options.zero_price != Some(ZeroPrice::Free);
    row.per_customer = entry.per_customer.filter(Option::is_some);
    let stock = entry.locations.into_iter().filter_map(|(code, units)| Some((code, units?)));
    row.elsewhere = stock.filter(|(code, units)| **code != *MAIN && *units > 0).collect();
    row.quantity -= row.elsewhere.iter().map(|(_, units)| units).sum::<u64>();
    row.profile = difference(&Profile::default(), &profile, entry.profile.parts);
    row
}

/// An import row that leaves `item` as it is.
pub(super) fn unchanged(item: &StoredItem) -> NewItem {
    let mut row =
        NewItem::new(Some(item.item_number), item.title.as_str().into(), item.topic.as_str().into(), item.cost, 0);
    row.keep_title = true;
    row.keep_topic = true;
    row.keep_cost = true;
    row
}

pub(super) fn update(mut entry: Entry, item: &StoredItem, notes: &mut Notes) -> Option<NewItem> {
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
        let note = notes.warn("existing items that go on sale, which resumes a paused sale", entry.line);
        note.offer("column", "on_sale=", "to leave paused items off sale");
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
    if row.per_customer == Some(None) {
        notes.warn_of("items that lose their limit per customer, which an empty cell removes", entry.line, &item.title);
    }
    row.profile = difference(&item.profile, &profile, entry.profile.parts);
    (row != same).then_some(row)
}

/// The smallest patch that turns `before` into `after`, or `None` if they are equal. The new `parts` are passed
/// separately, because a profile does not have the SKUs of its parts.
pub fn difference(before: &Profile, after: &Profile, parts: Option<Vec<NewPart>>) -> Option<Box<ProfilePatch>> {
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
