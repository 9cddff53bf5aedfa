//! Dispatches each command to the rule that executes it.

use std::{io, sync::Arc};

use catalog_model::v2::{
    Action, Cancellation, Command, HoldPurchase, ItemPatch, MAX_REASON, Opening, Outcome, Reallocation, Refund, Return,
    ShipmentChange, StockCount, Transfer, Withdrawal, is_channel_order_id,
};

use crate::{
    channels,
    context::{Context, Stop},
    erasure,
    holds::{by_token, purchase, rules as holds},
    idempotency::body::Body,
    items::{count, import, profile_rules, rules as items},
    level::Feature,
    orders::{refunds, returns, rules as orders, supply::Supply},
    retention, tokens,
    waiting::{ahead, rules as waiting},
    warehouse::{corrections, location_rules, shipments, transfers},
    webhooks,
};

/// Executes a command that is not a duplicate. `body` must be the canonical form of the command's action.
pub(super) fn execute(context: &mut Context<'_>, command: &Command, body: &Body) -> io::Result<Outcome> {
    let reason = reason_of(&command.action);
    if reason.is_some_and(|reason| !(1..=MAX_REASON).contains(&reason.chars().count())) {
        return Ok(Outcome::Invalid);
    }
    // Drop an overlong token name: no real token has such a name, and a page of the journal must fit into a network
    // frame.
    context.changes.by = command.by.clone().filter(|by| by.chars().count() <= MAX_REASON);
    context.changes.reason = reason.cloned();
    let decided = decide(context, command, body);
    context.settle_stock();
    match decided {
        Ok(outcome) | Err(Stop::Refused(outcome)) => Ok(outcome),
        Err(Stop::Disk(error)) => Err(error),
    }
}

fn reason_of(action: &Action) -> Option<&Arc<str>> {
    match action {
        Action::ChangeItem(ItemPatch { reason, .. })
        | Action::CountStock(StockCount { reason, .. })
        | Action::Transfer(Transfer { reason, .. })
        | Action::ChangeShipment(ShipmentChange { reason, .. })
        | Action::Reallocate(Reallocation { reason, .. })
        | Action::Refund(Refund { reason, .. })
        | Action::Return(Return { reason, .. })
        | Action::Cancel(Cancellation { reason, .. }) => reason.as_ref(),
        _ => None,
    }
}

/// If `action` identifies its item by SKU, returns a copy that uses the item number instead.
fn with_item_number(context: &Context<'_>, action: &Action) -> Result<Option<Action>, Outcome> {
    let Some(sku) = action.item_sku() else { return Ok(None) };
    let mut action = action.clone();
    if let Action::ChangeItem(ItemPatch { item_number, sku: named, .. })
    | Action::WithdrawItem(Withdrawal { item_number, sku: named, .. })
    | Action::Open(Opening { item_number, sku: named, .. }) = &mut action
    {
        *item_number = context.resolve(sku)?;
        *named = None;
    }
    Ok(Some(action))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn decide(context: &mut Context<'_>, command: &Command, body: &Body) -> Result<Outcome, Stop> {
    if is_channel_order_id(command.id) && context.has(Feature::Channels) {
        return Err(Outcome::KeyReused.into());
    }
    let resolved = with_item_number(context, &command.action)?;
    match resolved.as_ref().unwrap_or(&command.action) {
        Action::AddItem(item) => items::add(context, item),
        Action::ChangeItem(patch) => items::change(context, patch),
        Action::WithdrawItem(withdrawal) => items::withdraw(context, withdrawal),
        Action::LoadItems { items } => import::load(context, items),
        Action::ImportItems { items, existing } => import::import(context, items, *existing),
        Action::CountStock(count) => count::count(context, count),
        Action::Buy(purchase) => orders::buy(context, command.id, purchase, body),
        Action::Hold(hold) => holds::hold(context, command.id, hold, body),
        Action::BuyHold { hold } => purchase::buy(context, &HoldPurchase::new(*hold), Supply::FREE),
        Action::BuyHoldWith(hold) => purchase::buy(context, hold, Supply::FREE),
        Action::BuyHoldAhead(purchase) => ahead::buy_hold_or_place(context, purchase),
        Action::ExtendHold { hold, seconds } => holds::extend(context, *hold, *seconds),
        Action::ReleaseHold { hold } => holds::release(context, *hold),
        Action::Return(units) => returns::take_back(context, units, body.lines()),
        Action::Cancel(cancellation) => returns::cancel(context, cancellation),
        Action::Refund(refund) => refunds::refund(context, refund),
        Action::ChangeShop(patch) => Ok(profile_rules::change_shop(context, patch)),
        Action::Erase(ids) => erasure::erase(context, ids),
        Action::EraseAged(step) => retention::take_step(context, step),
        Action::ReleaseHolds(release) => Ok(by_token::release(context, release)?),
        Action::RemoveTokens(removal) => Ok(tokens::remove(context, removal)),
        Action::Open(opening) => waiting::open(context, opening),
        Action::Ship(shipment) => shipments::ship(context, shipment, body.lines()),
        Action::ChangeShipment(change) => corrections::change_shipment(context, change),
        Action::Reallocate(reallocation) => corrections::reallocate(context, reallocation),
        Action::ReportOrder(report) => channels::report(context, report),
        Action::Transfer(transfer) => transfers::transfer(context, transfer),
        Action::ChangeLocation(change) => location_rules::change(context, change),
        Action::ChangeWebhook(change) => Ok(webhooks::change(context, command.id, change)?),
        Action::ReportWebhook(progress) => Ok(webhooks::report(context, progress)?),
        _ => Err(Outcome::Invalid.into()),
    }
}
