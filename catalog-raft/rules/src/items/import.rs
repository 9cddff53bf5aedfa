//! The rules for the initial load of items and for imports. All rows are validated before anything is changed.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use catalog_model::{
    Existing, Item, ItemNumber, MAX_IMPORT, MAX_NAMED_ROWS, MAX_NUMBER, TakenRow,
    v2::{NewItem, Outcome, RowFault},
};

use super::{
    profile_rules::ProfileChange,
    profiles::Identifier,
    rules::{check_first_stock, first_profile, has_values, insert, is_title, is_topic, replace},
    view::View,
    withdrawn_twins::WithdrawnTwins,
};
use crate::{
    context::{Context, Stop},
    kits::parts::NewSkus,
};

pub(crate) fn load(context: &mut Context<'_>, rows: &[NewItem]) -> Result<Outcome, Stop> {
    if !are_valid(rows) || rows.iter().any(|row| row.item_number.is_none()) {
        return Err(Outcome::Invalid.into());
    }
    // A long list is loaded in chunks, in ascending order of item number. Ignore a chunk that is repeated or arrives
    // late.
    let least = rows.iter().filter_map(|row| row.item_number).min();
    if context.view.greatest_number().is_some_and(|greatest| least.is_none_or(|least| least <= greatest)) {
        return Ok(Outcome::Loaded(0));
    }
    upsert(context, rows, Existing::Refuse)?;
    Ok(Outcome::Loaded(rows.len() as u64))
}

pub(crate) fn import(context: &mut Context<'_>, rows: &[NewItem], existing: Existing) -> Result<Outcome, Stop> {
    if !(1..=MAX_IMPORT).contains(&rows.len()) || !are_valid(rows) {
        return Err(Outcome::Invalid.into());
    }
    upsert(context, rows, existing)
}

/// Adds an item for each row that matches no existing item. Matched items stay unchanged or, with [`Existing::Update`],
/// are updated except for their stock.
fn upsert(context: &mut Context<'_>, rows: &[NewItem], existing: Existing) -> Result<Outcome, Stop> {
    let numbers = numbers_of(context.view, rows)?;
    check_taken(context.view, &numbers, existing)?;
    let new_skus = new_skus(context.view, rows, &numbers, existing);
    let mut new = Vec::new();
    let mut updates = Vec::new();
    let mut limits = Vec::new();
    let mut profiles = Vec::new();
    let mut prices = Vec::new();
    let twins = WithdrawnTwins::default();
    for ((index, item_number), row) in (0..).zip(numbers).zip(rows) {
        let item = context.view.item(item_number);
        if row.if_unchanged.as_ref().is_some_and(|seen| !item.is_some_and(|item| has_values(context, item, seen))) {
            return Err(Outcome::EditConflict { item_number }.into());
        }
        match item {
            None if row.title.is_empty() => {
                return Err(Outcome::RowRefused { index, fault: RowFault::UnknownKey }.into());
            }
            None => {
                check_first_stock(context, row, &twins)?;
                new.push((item_number, row));
                profiles.extend(first_profile(context, index, item_number, row, &new_skus)?);
            }
            Some(item) if existing == Existing::Update => {
                let limit = row.per_customer.filter(|limit| *limit != context.selling.limit(item_number));
                let resolved = context.resolve_parts(row.profile.as_deref(), index, &new_skus)?;
                let profile = context.patched_profile(item_number, resolved.as_ref().or(row.profile.as_deref()));
                let has_price = context.check_price(item, !row.keep_cost, profile.as_ref())?;
                // A row that lowers a price to 0 may be the undo of the item's first price, so it states no price.
                prices.push((item_number, has_price && item.cost == 0));
                let changed = updated(item, row);
                if changed != *item || limit.is_some() || profile.is_some() {
                    updates.push(Item { version: context.changes.version, ..changed });
                }
                limits.extend(limit.map(|limit| (item_number, limit)));
                let change = |profile| ProfileChange { index, item_number, profile, moves: Vec::new() };
                profiles.extend(profile.map(change));
            }
            Some(_) => {}
        }
    }
    context.check_profiles(&profiles)?;
    context.check_kits(&profiles, &new.iter().map(|(item_number, _)| *item_number).collect())?;

    let added = new.len() as u64;
    let updated = updates.len() as u64;
    updates.into_iter().for_each(|item| replace(context, item));
    profiles.iter().for_each(|change| context.journal_item_shipping(change));
    context.set_limits(limits)?;
    insert(context, new, profiles)?;
    prices.into_iter().for_each(|(item_number, has_price)| context.note_price(item_number, has_price));
    Ok(Outcome::Imported { added, updated, kept: rows.len() as u64 - added - updated })
}

fn new_skus<'a>(view: &View, rows: &'a [NewItem], numbers: &[ItemNumber], existing: Existing) -> NewSkus<'a> {
    let applied =
        rows.iter().zip(numbers).filter(|(_, number)| existing == Existing::Update || view.item(**number).is_none());
    applied.filter_map(|(row, number)| Some((row.profile.as_ref()?.sku.as_ref()?.as_ref()?, *number))).collect()
}

/// The item number for each row: the number given in the row, that of the item with the row's source id or SKU, or a
/// new number.
fn numbers_of(view: &View, rows: &[NewItem]) -> Result<Vec<ItemNumber>, Outcome> {
    let named: BTreeSet<_> = rows.iter().filter_map(|row| row.item_number).collect();
    let unused = view.next_number().into_iter().flat_map(|next| next..=MAX_NUMBER);
    let mut unused = unused.take_while(|number| !view.was_taken(*number)).filter(|number| !named.contains(number));
    let mut positions = BTreeMap::new();
    let number_of = |(index, row): (u32, &NewItem)| {
        let by_key = || key_of(row).and_then(|(identifier, text)| view.profiles.find(identifier, text));
        let number = row.item_number.or_else(by_key).or_else(|| unused.next()).ok_or(Outcome::TooLarge)?;
        match positions.insert(number, index) {
            Some(earlier) => Err(Outcome::RowRefused { index, fault: RowFault::Repeats(earlier) }),
            None => Ok(number),
        }
    };
    (0..).zip(rows).map(number_of).collect()
}

/// The identifier of a row that has no item number: its source id, or else its SKU.
fn key_of(row: &NewItem) -> Option<(Identifier, &Arc<str>)> {
    let profile = row.profile.as_ref()?;
    let keys = [(Identifier::SourceId, &profile.source_id), (Identifier::Sku, &profile.sku)];
    keys.into_iter().find_map(|(identifier, text)| Some((identifier, text.as_ref()?.as_ref()?)))
}

fn check_taken(view: &View, numbers: &[ItemNumber], existing: Existing) -> Result<(), Outcome> {
    let mut taken = (0..).zip(numbers).filter_map(|(index, &item_number)| {
        let withdrawn = view.item(item_number).is_none();
        let is_taken = view.was_taken(item_number) && (withdrawn || existing == Existing::Refuse);
        is_taken.then_some(TakenRow { index, withdrawn, item_number })
    });
    let rows: Vec<_> = taken.by_ref().take(MAX_NAMED_ROWS).collect();
    if rows.is_empty() { Ok(()) } else { Err(Outcome::RowsTaken { count: (rows.len() + taken.count()) as u64, rows }) }
}

fn updated(item: &Item, row: &NewItem) -> Item {
    // Keep the old string if it is equal, because all items of a topic share one allocation.
    let text = |keep, old: &Arc<str>, new: &Arc<str>| if keep || old == new { old.clone() } else { new.clone() };
    Item {
        title: text(row.keep_title, &item.title, &row.title),
        topic: text(row.keep_topic, &item.topic, &row.topic),
        cost: if row.keep_cost { item.cost } else { row.cost },
        ..*item
    }
}

/// Whether every row is within the limits and has an item number, source id or SKU, and no item number is repeated.
fn are_valid(rows: &[NewItem]) -> bool {
    let mut numbers = BTreeSet::new();
    rows.iter().all(|row| {
        let has_key = match row.item_number {
            Some(number) => (1..=MAX_NUMBER).contains(&number) && numbers.insert(number),
            None => key_of(row).is_some(),
        };
        let has_title = is_title(&row.title) || (row.keep_title && row.title.is_empty());
        has_key && has_title && is_topic(&row.topic) && row.cost <= MAX_NUMBER && row.quantity <= MAX_NUMBER
    })
}
