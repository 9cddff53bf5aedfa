//! Adds notes to a refusal: the details that a shop needs to display it without another request.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    ItemNumber, Line,
    outcomes::{Facts, Reveals, facts},
    v2::{Action, NewHold, Notes, Outcome, Purchase, ShortLine, SkuLine, WarehouseFault},
};

use crate::{
    context::Context,
    idempotency::body::unguarded,
    orders::supply::Supply,
    rows::StoredHold,
    sale::check::shortage,
    units::{Units, kits_in},
};

/// Adds to `notes` the further problems of a command that was refused for its first problem, such as other lines that
/// are out of stock. The refused command changed nothing, so the state can still be inspected.
pub(crate) fn note_further_faults(context: &Context<'_>, action: &Action, outcome: &Outcome, notes: &mut Notes) {
    match outcome {
        Outcome::OutOfStock { .. } => notes.short = several(short_lines(context, action)),
        Outcome::NoSuchSku { .. } => notes.unknown_skus = several(unknown_skus(context, action)),
        _ => {}
    }
    if let Facts { success: None, reveals: Reveals::Item(item_number) } = facts(outcome) {
        notes.kit = kit_with(context, action, item_number);
    }
}

/// The SKU of the item that a refusal is about.
pub(crate) fn sku_of_refusal(context: &Context<'_>, outcome: &Outcome) -> Option<Arc<str>> {
    let Facts { success: None, reveals: Reveals::Item(item_number) } = facts(outcome) else { return None };
    if matches!(outcome, Outcome::WarehouseRefused(refusal) if refusal.fault == WarehouseFault::WithdrawnCommitted) {
        return context.view.shelves.row(item_number)?.former_sku.clone();
    }
    context.view.profiles.get(item_number)?.sku.clone()
}

/// Returns `faults` only if there are several, because the outcome itself already describes a single fault.
fn several<T>(faults: Vec<T>) -> Vec<T> {
    if faults.len() > 1 { faults } else { Vec::new() }
}

/// The first kit in the action's purchase or hold that contains the item `part`.
fn kit_with(context: &Context<'_>, action: &Action, part: ItemNumber) -> Option<ItemNumber> {
    if let Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. }) = action {
        context.view.profiles.kits_with(part).next()?;
        let mut asked = asked_lines(context, purchase).map(|line| line.item_number);
        return asked.find(|kit| context.view.parts(*kit).iter().any(|line| line.item_number == part));
    }
    let mut kits = kits_in(hold_to_buy(context, action)?.terms.as_deref());
    kits.find(|kit| kit.parts.iter().any(|line| line.item_number == part)).map(|kit| kit.item_number)
}

fn hold_to_buy<'a>(context: &'a Context<'_>, action: &Action) -> Option<&'a StoredHold> {
    match action {
        Action::BuyHold { hold } => context.selling.holds.get(*hold),
        Action::BuyHoldAhead(purchase) | Action::BuyHoldWith(purchase) => context.selling.holds.get(purchase.hold),
        _ => None,
    }
}

fn asked_lines(context: &Context<'_>, purchase: &Purchase) -> impl Iterator<Item = Line> {
    let resolve =
        |line: &SkuLine| Some(Line { item_number: context.resolve(&line.sku).ok()?, quantity: line.quantity });
    unguarded(&purchase.lines).into_iter().chain(purchase.sku_lines.iter().filter_map(resolve))
}

/// The units that `purchase` would take out of stock, with kits expanded into their parts.
fn needed_units(context: &Context<'_>, purchase: &Purchase) -> Units {
    let mut units = Units::default();
    for line in asked_lines(context, purchase) {
        let parts = context.view.parts(line.item_number);
        if parts.is_empty() {
            units.add(line);
        }
        for part in parts {
            units.add(Line { quantity: part.quantity.saturating_mul(line.quantity), ..*part });
        }
    }
    units
}

fn short_lines(context: &Context<'_>, action: &Action) -> Vec<ShortLine> {
    let holds = &context.selling.holds;
    let supply = match action {
        Action::Hold(hold) => {
            Supply::Stock { replaced: hold.replaces.and_then(|old| holds.get(old)).filter(|old| !old.has_ended) }
        }
        _ if action.goes_ahead() => Supply::Ahead,
        _ => Supply::FREE,
    };
    let found = match action {
        // Fast path for the most common refusal, a single sold-out item: no other line can be short.
        _ if action.line_count() == 1 && !context.view.profiles.has_kits() => None,
        Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. }) => {
            Some((needed_units(context, purchase), purchase.sourcing.as_deref()))
        }
        _ => hold_to_buy(context, action).map(|hold| (Units::of_rows(&hold.lines), hold.sourcing.as_deref())),
    };
    let (lines, sourcing) = found.unwrap_or_default();
    let short = |Line { item_number, quantity }| {
        let refusal = shortage(context, context.view.item(item_number)?, quantity, sourcing, supply)?;
        let Outcome::OutOfStock { wanted, left, .. } = refusal else { return None };
        let sku = context.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
        Some(ShortLine { item_number, sku, wanted, left })
    };
    lines.iter().copied().filter_map(short).collect()
}

/// The distinct SKUs in `action` that no item has. Returns and shipments are not checked, because they also accept the
/// SKUs stored in their order.
fn unknown_skus(context: &Context<'_>, action: &Action) -> Vec<Arc<str>> {
    let named: Vec<_> = match action {
        Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. }) => {
            purchase.sku_lines.iter().map(|line| &line.sku).collect()
        }
        Action::Transfer(transfer) => transfer.sku_lines.iter().map(|line| &line.sku).collect(),
        Action::CountStock(count) => count.rows.iter().filter_map(|row| row.sku.as_ref()).collect(),
        _ => Vec::new(),
    };
    let mut seen = BTreeSet::new();
    let is_unknown = |sku: &&Arc<str>| matches!(context.resolve(sku), Err(Outcome::NoSuchSku { .. }));
    named.into_iter().filter(is_unknown).filter(|sku| seen.insert(*sku)).cloned().collect()
}
