//! The rules of the commands on items: add, change and withdraw.
//!
//! Each command checks everything before its first change, so a refused command has changed nothing.

use std::{collections::BTreeSet, io};

use catalog_model::{
    Item, ItemNumber, Line, MAX_NUMBER, MAX_TITLE, MAX_TOPIC, Version,
    v2::{BasketFault, EntryKind, ItemPatch, ItemValues, NewItem, Outcome, Profile, WarehouseFault, Withdrawal},
};

use super::{profile_rules::ProfileChange, view::View, withdrawn_twins::WithdrawnTwins};
use crate::{
    context::{Context, Stop},
    journal::name_location,
    kits::parts::{NewSkus, kit_refusal},
    level::{Feature, Level},
    rows::Row,
    stock::{
        Account::{Free, Outside},
        Cause, Movement,
    },
    warehouse::{deliveries::Delivery, locations, refusal_of_units},
};

pub(crate) fn add(context: &mut Context<'_>, row: &NewItem) -> Result<Outcome, Stop> {
    if !is_title(&row.title) || !is_topic(&row.topic) || row.item_number == Some(0) || row.if_unchanged.is_some() {
        return Err(Outcome::Invalid.into());
    }
    let item_number =
        row.item_number.or_else(|| next_number(context.view, context.changes.level)).ok_or(Outcome::TooLarge)?;
    if item_number > MAX_NUMBER || row.cost > MAX_NUMBER || row.quantity > MAX_NUMBER {
        return Err(Outcome::TooLarge.into());
    }
    if context.view.was_taken(item_number) {
        return Err(Outcome::NumberTaken { item_number }.into());
    }
    check_first_stock(context, row, &WithdrawnTwins::default())?;
    let profiles = Vec::from_iter(first_profile(context, 0, item_number, row, &NewSkus::new())?);
    context.check_profiles(&profiles)?;
    context.check_kits(&profiles, &BTreeSet::new())?;
    insert(context, vec![(item_number, row)], profiles)?;
    context.update_kit(item_number);
    Ok(Outcome::Added(context.view.details(item_number).expect("it was just added")))
}

/// Validates a new item's initial stock.
pub(super) fn check_first_stock(context: &Context<'_>, row: &NewItem, twins: &WithdrawnTwins) -> Result<(), Outcome> {
    let mut total = row.quantity;
    for (at, (code, units)) in row.elsewhere.iter().enumerate() {
        locations::find(&context.selling.shop, code)?;
        if code == locations::main() || row.elsewhere[..at].iter().any(|(other, _)| other == code) {
            return Err(Outcome::Invalid);
        }
        total = total.saturating_add(*units);
    }
    if total > 0
        && !row.without_withdrawn
        && let Some(profile) = row.profile.as_deref().filter(|profile| profile.tracked != Some(false))
    {
        twins.check(context, profile.sku.as_ref().and_then(Option::as_ref))?;
    }
    if total > MAX_NUMBER { Err(Outcome::TooLarge) } else { Ok(()) }
}

/// The number for an item that is added without one.
fn next_number(view: &View, level: Level) -> Option<ItemNumber> {
    if level.has(Feature::FreeNumbers) {
        return view.next_number();
    }
    // Item numbers are at most `MAX_NUMBER`, so adding 1 cannot overflow.
    Some(view.greatest_number().unwrap_or(0) + 1)
}

pub(crate) fn change(context: &mut Context<'_>, patch: &ItemPatch) -> Result<Outcome, Stop> {
    let ItemPatch { item_number, ref title, ref topic, cost, add_quantity, if_match, per_customer, .. } = *patch;
    let mut empty = ItemPatch::new(item_number);
    empty.if_match = if_match;
    empty.may_presume = patch.may_presume;
    empty.reason = patch.reason.clone();
    empty.if_unchanged = patch.if_unchanged.clone();
    if *patch == empty
        || ((patch.location.is_some() || patch.promised || patch.arrived.is_some()) && add_quantity.is_none())
        || (patch.accept_shortage && !patch.promised)
        || !title.as_deref().is_none_or(is_title)
        || !topic.as_deref().is_none_or(is_topic)
    {
        return Err(Outcome::Invalid.into());
    }
    if cost.is_some_and(|cost| cost > MAX_NUMBER) {
        return Err(Outcome::TooLarge.into());
    }
    let item = matching(context.view, item_number, if_match)?;
    if patch.if_unchanged.as_ref().is_some_and(|seen| !has_values(context, item, seen)) {
        return Err(Outcome::EditConflict { item_number }.into());
    }
    let resolved = context.resolve_parts(patch.profile.as_deref(), 0, &NewSkus::new())?;
    check_stock_of_kit(context, patch)?;
    context.check_stock_of_fee(patch)?;
    let ItemPatch { promised, arrived, may_presume, accept_shortage, .. } = *patch;
    let change = add_quantity.unwrap_or(0);
    let location = patch.location.as_ref();
    let delivery = Delivery { change, location, promised, arrived, may_presume, accept_shortage };
    let adjustment = delivery.check(context, item)?;
    let profile = context.patched_profile(item_number, resolved.as_ref().or(patch.profile.as_deref()));
    if promised && profile.as_ref().is_some_and(|profile| profile.untracked || profile.no_shipping) {
        let refusal = refusal_of_units(WarehouseFault::CannotPromise, item_number, None, 0);
        return Err(Outcome::WarehouseRefused(refusal).into());
    }
    let has_price = context.check_price(item, cost.is_some(), profile.as_ref())?;
    let profile =
        profile.map(|profile| ProfileChange { index: 0, item_number, profile, moves: adjustment.moves.clone() });
    context.check_profiles(profile.as_slice())?;
    context.check_kits(profile.as_slice(), &BTreeSet::new())?;
    let changed = Item {
        title: title.as_ref().unwrap_or(&item.title).clone(),
        topic: topic.as_ref().unwrap_or(&item.topic).clone(),
        cost: cost.unwrap_or(item.cost),
        version: context.changes.version,
        ..*item
    };
    replace(context, changed);
    adjustment.apply(context);
    context.pay_owed();
    if let Some(change) = profile {
        context.journal_item_shipping(&change);
        context.set_profile(item_number, change.profile);
    }
    context.note_price(item_number, has_price);
    context.set_limits(per_customer.map(|limit| (item_number, limit)))?;
    context.update_kit(item_number);
    Ok(Outcome::Changed(context.view.details(item_number).expect("it was just changed")))
}

/// Refuses a patch that changes a kit's stock or switches its tracking. A kit has no stock of its own.
fn check_stock_of_kit(context: &Context<'_>, patch: &ItemPatch) -> Result<(), Outcome> {
    let item_number = patch.item_number;
    let parts = patch.profile.as_ref().and_then(|profile| profile.parts.as_ref());
    let tracked = patch.profile.as_ref().and_then(|profile| profile.tracked);
    let is_kit = context.view.is_kit(item_number) || parts.is_some_and(|parts| !parts.is_empty());
    let switches_tracking = parts.is_none() && tracked == Some(!context.view.is_tracked(item_number));
    if is_kit && (switches_tracking || patch.add_quantity.is_some_and(|change| change != 0)) {
        return Err(kit_refusal(BasketFault::KitHasNoStock, item_number, None));
    }
    Ok(())
}

pub(super) fn has_values(context: &Context<'_>, item: &Item, seen: &ItemValues) -> bool {
    seen.title.as_ref().is_none_or(|title| *title == item.title)
        && seen.topic.as_ref().is_none_or(|topic| *topic == item.topic)
        && seen.cost.is_none_or(|cost| cost == item.cost)
        && seen.per_customer.is_none_or(|limit| limit == context.selling.limit(item.item_number))
        && seen.profile.as_deref().is_none_or(|seen| context.has_profile_values(item.item_number, seen))
}

/// Replaces a live item's fields with those of `item`, except for its stock.
pub(super) fn replace(context: &mut Context<'_>, item: Item) {
    let item_number = item.item_number;
    context.ensure_opening(item_number);
    let before = context.view.item(item_number).expect("the item is live");
    let previous_cost = before.cost;
    context.changes.note_change(before);
    context.view.replace(item);
    context.journal_price(item_number, previous_cost);
}

pub(crate) fn withdraw(context: &mut Context<'_>, withdrawal: &Withdrawal) -> Result<Outcome, Stop> {
    let Withdrawal { item_number, if_match, end_holds, .. } = *withdrawal;
    let item = matching(context.view, item_number, if_match)?.clone();
    context.check_fee_unused(item_number, None)?;
    let knows_when = context.has(Feature::WithdrawalDetails);
    let row = if knows_when { Row::WithdrawnAt(context.changes.version.revision) } else { Row::Withdrawn };
    context.withdraw_with_stock(&item, row);
    context.journal_last_name(&item);
    context.changes.note_committed(item_number, context.view.shelves.committed(item_number));
    context.set_profile(item_number, Profile::default());
    let reports_holds = context.has(Feature::HoldsInOutcomes);
    let holds = if reports_holds { context.selling.holds.newest_with(&[item_number].into()) } else { Vec::new() };
    let ended = if end_holds { &holds[..] } else { &[] };
    ended.iter().try_for_each(|id| context.release_hold(*id))?;
    if context.has(Feature::WithdrawnShelves) {
        let quantity = context.absent_units(item_number);
        context.changes.noted.absent.extend((quantity > 0).then_some(Line { item_number, quantity }));
        context.changes.noted.broken_kits.extend(context.view.profiles.kits_with(item_number));
    }
    Ok(Outcome::Withdrawn { live_holds: (holds.len() - ended.len()) as u64, ended_holds: ended.len() as u64 })
}

fn item_of(item_number: ItemNumber, row: &NewItem, version: Version) -> Item {
    Item { item_number, title: row.title.clone(), topic: row.topic.clone(), cost: row.cost, quantity: 0, version }
}

/// The profile of a new item, or `None` if the item needs no profile.
pub(super) fn first_profile(
    context: &Context<'_>,
    index: u32,
    item_number: ItemNumber,
    row: &NewItem,
    new_skus: &NewSkus<'_>,
) -> Result<Option<ProfileChange>, Outcome> {
    let resolved = context.resolve_parts(row.profile.as_deref(), index, new_skus)?;
    let mut profile = context.patched_profile(item_number, resolved.as_ref().or(row.profile.as_deref()));
    let has_stock = row.quantity > 0 || row.elsewhere.iter().any(|(_, units)| *units > 0);
    if has_stock && profile.as_ref().is_some_and(|profile| !profile.parts.is_empty()) {
        return Err(kit_refusal(BasketFault::KitHasNoStock, item_number, Some(index)));
    }
    if row.keep_cost {
        // The row has no price, so take the new item off sale instead of selling it for 0.
        profile.get_or_insert_default().off_sale = true;
    }
    Ok(profile.map(|profile| ProfileChange { index, item_number, profile, moves: Vec::new() }))
}

/// Adds new items, whose numbers must be distinct and never used before. Also stores the validated `profiles`, which
/// may belong to new or existing items.
pub(super) fn insert(
    context: &mut Context<'_>,
    mut rows: Vec<(ItemNumber, &NewItem)>,
    profiles: Vec<ProfileChange>,
) -> io::Result<()> {
    rows.sort_unstable_by_key(|(number, _)| *number);
    rows.iter().for_each(|(number, _)| context.changes.added(*number));
    let version = context.changes.version;
    context.add_empty_items(rows.iter().map(|(number, row)| item_of(*number, row, version)));
    profiles.into_iter().for_each(|change| context.set_profile(change.item_number, change.profile));
    for &(item_number, row) in &rows {
        let mut line = context.journal_line(item_number);
        name_location(&mut line, locations::main());
        let elsewhere = row.elsewhere.iter().map(|(code, units)| (code, *units));
        for (code, units) in [(locations::main(), row.quantity)].into_iter().chain(elsewhere) {
            context.move_units(&mut line, code, Cause::Delivery, Movement::new(units, Outside, Free));
        }
        line.quantity = context.on_hand(item_number);
        context.journal(EntryKind::Added, None, vec![line]);
        context.note_withdrawn_twin(item_number);
        context.note_price(item_number, !row.keep_cost);
    }
    context.set_limits(rows.iter().filter_map(|(number, row)| Some((*number, row.per_customer?))))
}

/// The item with this number, or a refusal if there is none, or if its version is not `if_match`.
fn matching(view: &View, item_number: ItemNumber, if_match: Option<Version>) -> Result<&Item, Outcome> {
    let item = view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
    match if_match {
        Some(version) if version != item.version => Err(Outcome::ChangedSince { version: item.version }),
        _ => Ok(item),
    }
}

pub(super) fn is_title(title: &str) -> bool {
    (1..=MAX_TITLE).contains(&title.len())
}

pub(super) fn is_topic(topic: &str) -> bool {
    (1..=MAX_TOPIC).contains(&topic.len())
}
