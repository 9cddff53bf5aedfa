//! Updates the items' quantities after a location with stock has started or stopped having `sells: always`.
//!
//! The location may stock every item of the shop, and rewriting them all in one log entry would stall the orders behind
//! that entry. So items are updated in steps, in order of number. The rules do not wait for this, because they use
//! `View::sellable`.

use catalog_model::{
    ItemNumber,
    v2::{EntryKind, Location, LocationCode, QuantityUpdate, Sells},
};

use crate::{context::Context, journal::name_location};

/// Runs the first step of a location's quantity update within the command itself. A small shop needs no further step.
pub(crate) fn begin(context: &mut Context<'_>, code: &LocationCode) {
    let is_updating = |location: &Location| location.code == *code && location.updating.is_some();
    let Some(at) = context.selling.shop.locations.iter().position(is_updating) else { return };
    let waiting = &mut context.selling.waiting;
    Vec::from_iter(waiting.lists.keys().copied()).into_iter().for_each(|item_number| waiting.wake(item_number));
    step(context, at);
}

/// Runs the next step of an unfinished quantity update, if there is one.
pub(crate) fn advance(context: &mut Context<'_>) {
    if let Some(at) = context.selling.shop.locations.iter().position(|location| location.updating.is_some()) {
        step(context, at);
    }
}

fn step(context: &mut Context<'_>, at: usize) {
    let mut shop = context.selling.shop.clone();
    let count = context.selling.max_steps;
    let location = &mut shop.locations[at];
    let Some(QuantityUpdate { done_to, by, .. }) = location.updating.take() else { return };
    context.changes.by = by.clone();
    context.changes.reason = None;
    let next: Vec<_> = context.view.live_above(done_to).take(count).map(|item| item.item_number).collect();
    next.iter().for_each(|item_number| update(context, *item_number, location));
    location.updating = next.get(count - 1).map(|last| QuantityUpdate::new(*last, by));
    context.put_shop(shop);
}

fn update(context: &mut Context<'_>, item_number: ItemNumber, Location { code, sells, .. }: &Location) {
    let stock = context.selling.stock_at(context.view, item_number, code);
    if stock.owed > 0 {
        // Notify readers: whether this location's owed units are set against the other locations' units has changed.
        context.renew_version(item_number);
    }
    if stock.available + stock.held == 0 {
        return;
    }
    let mut line = context.journal_line(item_number);
    line.quantity = stock.available + stock.held;
    name_location(&mut line, code);
    context.pool_location(item_number, code, *sells == Sells::Always);
    let kind = if *sells == Sells::Always { EntryKind::PutOnSale } else { EntryKind::SetAside };
    context.journal(kind, None, vec![line]);
}
