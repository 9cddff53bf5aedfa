//! Carries out three answers that a store of level 11 cannot take: `tracked` in a count, `restock: false` in the
//! cancellation of a shipment, and `locations` in the purchase of a hold. The write goes without the answer, and
//! further writes then correct the stock. It also warns of a guess that the rules of that level do not note. Delete
//! this module together with [`TAKES_ALL_ANSWERS`].
//!
//! Each correction has a derived key, so a retry of the request completes the corrections and repeats none.

use std::{
    mem::take,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use catalog_model::{
    CommandId, ItemNumber, KeyOrigin, Line, Version,
    levels::{Gate, OLDEST_LIVE_LEVEL},
    v2::{
        Action, Allocation, CountRow, Cursor, Data, EntryKind, HoldPurchase, ItemPatch, ItemQuery, JournalLine,
        JournalQuery, LocationCode, MAIN, Notes, OrderDetails, Outcome, ProfilePatch, ReadScope, SaleFilter, Sells,
        ShipmentChange, ShipmentRecord, StockCount, Transfer, WarehouseFault, WarehouseRefusal,
    },
};
use futures::future::join_all;

use crate::{
    access::Server,
    backend::{Decided, NotPlaced, Placed, ReadOptions, request::Call},
    json::StockWarning,
    key::Key,
    notes,
    problem::Problem,
    refusals::{OUTCOME_UNKNOWN, refusal, upgrade_required},
    response::Refused,
};

/// A store that passes this gate takes the three answers itself.
const TAKES_ALL_ANSWERS: Gate = Gate::since(12);
/// For how long a repeated purchase of a hold still corrects the stock. The store remembers a correction's key for
/// longer.
const CORRECTED_WITHIN: Duration = Duration::from_secs(12 * 60 * 60);
/// How many of an item's latest counts are searched for a surplus.
const COUNTS_READ: u32 = 20;

/// Why a request ends before all of its writes have taken effect.
enum Stop {
    /// A write or a read got no result. A retry completes the request.
    Unanswered(NotPlaced),
    Refused(Problem),
}

/// Submits a count, a change of a shipment, or the purchase of a hold.
///
/// # Errors
/// The request was refused without a write, or a correction was refused.
pub(crate) async fn write(call: &Call, action: Action, key: &Key) -> Result<Decided, Refused> {
    // The corrections need no rights of their own: they do no more than the request does at level 12.
    call.check_right(&action)?;
    let again = (!TAKES_ALL_ANSWERS.is_open_at(OLDEST_LIVE_LEVEL) && has_answer(&action)).then(|| action.clone());
    let decided = submit(call, action, key).await;
    let is_held_back = matches!(outcome(&decided), Some(Outcome::UpgradeRequired { .. }));
    let Some(action) = again.filter(|_| is_held_back) else { return Ok(decided) };
    match Box::pin(in_steps(call, action, key)).await {
        Ok(decided) => Ok(decided),
        Err(Stop::Unanswered(why)) => Ok(Err(why)),
        Err(Stop::Refused(problem)) => Err(problem.into()),
    }
}

fn has_answer(action: &Action) -> bool {
    match action {
        Action::CountStock(count) => count.rows.iter().any(|row| row.tracked),
        Action::ChangeShipment(change) => change.restock == Some(false),
        Action::BuyHoldWith(purchase) | Action::BuyHoldAhead(purchase) => !purchase.locations.is_empty(),
        _ => false,
    }
}

async fn in_steps(call: &Call, action: Action, key: &Key) -> Result<Decided, Stop> {
    match action {
        Action::CountStock(count) => count_and_track(call, count, key).await,
        Action::ChangeShipment(change) => cancel_and_remove(call, change, key).await,
        Action::BuyHoldWith(purchase) => buy_and_transfer(call, purchase, Action::BuyHoldWith, key).await,
        Action::BuyHoldAhead(purchase) => buy_and_transfer(call, purchase, Action::BuyHoldAhead, key).await,
        _ => Err(Stop::Refused(upgrade_required())),
    }
}

async fn count_and_track(call: &Call, mut count: StockCount, key: &Key) -> Result<Decided, Stop> {
    let mut corrections = Vec::new();
    for (index, row) in count.rows.iter_mut().enumerate() {
        if take(&mut row.tracked) {
            corrections.push((format!("track/{}/{index}", key.id), start_tracking(row)));
        }
    }
    let rows = count.rows.clone();
    let mut decided = submit(call, Action::CountStock(count), key).await;
    if let Some(Outcome::Counted { .. } | Outcome::WarehouseCounted(_)) = outcome(&decided) {
        let left = "the count was recorded, but an item is still untracked: count it again under a new key";
        let noted;
        (decided, noted) = correct(call, decided, corrections, left).await?;
        let mut uncounted = Vec::new();
        for units in noted.into_iter().flat_map(|notes| notes.unfollowed) {
            if has_uncounted_shelf(call, units.item_number, &rows).await? {
                uncounted.push(units);
            }
        }
        if let Ok(placed) = &mut decided {
            // The count was answered while the item had no limit.
            let mut notes = placed.answer.outcome.take_notes();
            notes.sellable = None;
            notes.unfollowed = uncounted;
            placed.answer.outcome.annotate(notes);
        }
    }
    Ok(decided)
}

/// Whether the item has units at a location that none of the `rows` has counted. Called after the main write.
async fn has_uncounted_shelf(call: &Call, item_number: ItemNumber, rows: &[CountRow]) -> Result<bool, Stop> {
    let mut query = ItemQuery::new(None, None, None, Some(1));
    query.numbers = Some(vec![item_number]);
    query.on_sale = SaleFilter::Any;
    query.with_stock = true;
    let Ok(Data::Items { items, .. }) = read(call, ReadScope::Items(query)).await else {
        return Err(Stop::Unanswered(NotPlaced::Unknown));
    };
    let Some(item) = items.first() else { return Ok(false) };
    let sku = item.profile.as_ref().and_then(|profile| profile.sku.as_ref());
    let is_own = |row: &&CountRow| row.sku.as_ref().map_or(row.item_number == item_number, |named| Some(named) == sku);
    let counted: Vec<_> = rows.iter().filter(is_own).map(|row| row.location.as_deref().unwrap_or(MAIN)).collect();
    let mut shelves = item.warehouse.iter().flat_map(|warehouse| &warehouse.locations);
    Ok(shelves.any(|there| there.on_shelf() > 0 && !counted.contains(&&*there.location)))
}

fn start_tracking(row: &CountRow) -> Action {
    let mut profile = ProfilePatch::default();
    profile.tracked = Some(true);
    let mut patch = ItemPatch::new(row.item_number);
    patch.sku.clone_from(&row.sku);
    patch.profile = Some(Box::new(profile));
    Action::ChangeItem(patch)
}

async fn cancel_and_remove(call: &Call, mut change: ShipmentChange, key: &Key) -> Result<Decided, Stop> {
    let order = change.order;
    let id = change.shipment;
    // This hint gives the rule of level 11, even if the level rises meanwhile.
    change.restock = Some(true);
    let decided = submit(call, Action::ChangeShipment(change), key).await;
    let (Ok(placed), Some(Outcome::Shipped(details))) = (&decided, outcome(&decided)) else { return Ok(decided) };
    if !is_in_journal(call, placed.answer.version).await? {
        // Another request had cancelled the shipment, so this one has changed nothing.
        return Ok(decided);
    }
    let mut corrections = Vec::new();
    for Allocation { item_number, location, quantity } in shipment(details, id).map_or(&[][..], |it| &it.lines) {
        if has_stock(call, *item_number).await? {
            let mut patch = ItemPatch::new(*item_number);
            patch.add_quantity = Some(-quantity.cast_signed());
            patch.location = Some(location.clone());
            patch.reason = Some(format!("Shipment {id} of order {order} was cancelled without restocking").into());
            corrections.push((format!("remove/{order}/{id}/{item_number}/{location}"), Action::ChangeItem(patch)));
        }
    }
    let left = "the shipment was cancelled, but its units were added to the shelf: count the shelf";
    Ok(correct(call, decided, corrections, left).await?.0)
}

/// Warns of each line of the cancelled shipment `id` whose item has had a count with a surplus since. Level 12 refuses
/// such a cancellation, unless it has `restock`. A line gets no warning if the journal cannot be read.
pub(crate) async fn counted_since(call: &Call, decided: &Decided, id: u64) -> Vec<StockWarning> {
    let Some(Outcome::Shipped(details)) = outcome(decided) else { return Vec::new() };
    let Some(record) = shipment(details, id).filter(|record| record.time_ms.is_some()) else { return Vec::new() };
    let mut warnings = Vec::new();
    for units in &record.lines {
        let mut query = JournalQuery::new(None, COUNTS_READ, true);
        query.item = Some(units.item_number);
        query.kinds = vec![EntryKind::Count];
        query.from_ms = record.time_ms;
        let Ok(Data::Journal(page)) = read(call, ReadScope::Journal(query)).await else { continue };
        let is_surplus = |line: &JournalLine| {
            line.item_number == units.item_number && line.shelves.iter().any(|shelf| shelf.shelf_change > 0)
        };
        if page.entries.iter().flat_map(|entry| &entry.lines).any(is_surplus) {
            warnings.push(notes::counted_since(units));
        }
    }
    warnings
}

/// Whether the write at `version` has a journal entry. A failure leaves the outcome unknown.
async fn is_in_journal(call: &Call, version: Version) -> Result<bool, Stop> {
    let query = JournalQuery::new(Some(Cursor { version, step: 0 }), 1, false);
    match read(call, ReadScope::Journal(query)).await {
        Ok(Data::Journal(_)) => Ok(true),
        Ok(Data::CursorGone { .. }) => Ok(false),
        _ => Err(Stop::Unanswered(NotPlaced::Unknown)),
    }
}

fn shipment(order: &OrderDetails, id: u64) -> Option<&ShipmentRecord> {
    order.shipping.as_ref()?.shipments.iter().find(|record| record.id == id)
}

async fn buy_and_transfer(
    call: &Call,
    mut purchase: HoldPurchase,
    action: fn(HoldPurchase) -> Action,
    key: &Key,
) -> Result<Decided, Stop> {
    let hold = purchase.hold;
    let named = take(&mut purchase.locations);
    check_locations(call, &named).await?;
    let is_elsewhere = |units: &&Allocation| !named.contains(&units.location);
    // An order server may not submit a transfer.
    let may_transfer = call.backend.server() == Server::Frontend;
    if !may_transfer
        && let Data::Hold(Ok(held)) = read(call, ReadScope::Hold(hold)).await.map_err(Stop::Unanswered)?
        && held.from.iter().any(|units| is_elsewhere(&units))
    {
        return Err(Stop::Refused(upgrade_required()));
    }
    let decided = submit(call, action(purchase), key).await;
    let Some(Outcome::Placed(details)) = outcome(&decided) else { return Ok(decided) };
    if !has_just_left(details) {
        return Ok(decided);
    }
    let mut corrections = Vec::new();
    for Allocation { item_number, location, quantity } in details.from.iter().filter(is_elsewhere) {
        if has_stock(call, *item_number).await? {
            let lines = vec![Line { item_number: *item_number, quantity: *quantity }];
            let mut transfer = Transfer::new(named[0].clone(), location.clone(), lines);
            transfer.reason = Some(format!("Order {hold} left from {}", named[0]).into());
            corrections.push((format!("transfer/{hold}/{item_number}/{location}"), Action::Transfer(transfer)));
        }
    }
    let left = "the hold was bought, but its units were taken from another location: count both shelves";
    if !may_transfer && !corrections.is_empty() {
        return Err(half_done(left, "only a front end can transfer them"));
    }
    Ok(correct(call, decided, corrections, left).await?.0)
}

/// Refuses a location that cannot supply an order.
async fn check_locations(call: &Call, named: &[LocationCode]) -> Result<(), Stop> {
    let Data::Shop(shop) = read(call, ReadScope::Shop).await.map_err(Stop::Unanswered)? else {
        return Err(Stop::Refused(upgrade_required()));
    };
    for code in named {
        let fault = match shop.locations.iter().find(|location| location.code == *code) {
            Some(location) if location.sells == Sells::Never => WarehouseFault::NeverSells,
            None if **code != *MAIN => WarehouseFault::NoSuchLocation,
            _ => continue,
        };
        let mut why = WarehouseRefusal::new(fault);
        why.location = Some(code.clone());
        return Err(Stop::Refused(refusal(&Outcome::WarehouseRefused(why))));
    }
    Ok(())
}

/// Whether the order was placed within [`CORRECTED_WITHIN`], and has nothing left to ship. The purchase of a hold that
/// was bought before returns the earlier order.
fn has_just_left(details: &OrderDetails) -> bool {
    let placed = UNIX_EPOCH + Duration::from_millis(details.order.time_ms);
    let age = SystemTime::now().duration_since(placed).unwrap_or_default();
    age < CORRECTED_WITHIN && details.shipping.as_ref().is_none_or(|shipping| shipping.to_ship.is_empty())
}

/// Whether the item is live and tracked. Called after the main write, so a failure leaves the outcome unknown.
async fn has_stock(call: &Call, item_number: ItemNumber) -> Result<bool, Stop> {
    let data = read(call, ReadScope::Item(item_number)).await.map_err(|_| Stop::Unanswered(NotPlaced::Unknown))?;
    Ok(matches!(data, Data::Item(Some(item)) if item.profile.as_ref().is_none_or(|profile| !profile.untracked)))
}

/// Submits each correction under a key that is derived from its name. Returns the result of the `main` write, with a
/// revision that includes them all, and the corrections' notes. `left` says what a refusal leaves to be done.
async fn correct(
    call: &Call,
    mut main: Decided,
    corrections: Vec<(String, Action)>,
    left: &str,
) -> Result<(Decided, Vec<Notes>), Stop> {
    let writes = corrections.into_iter().map(|(name, action)| {
        let text = format!("level-11/{name}");
        let id = CommandId::from_key(&text).expect("ids, numbers and location codes are short and visible");
        let key = Key { id, origin: KeyOrigin::Client, text };
        let backend = call.backend.clone();
        let by = call.author();
        let deadline = call.deadline();
        // In the request's own task, the write would replace the main one in the audit log.
        tokio::spawn(async move { backend.write(action, &key, by, deadline).await })
    });
    let mut noted = Vec::new();
    for decided in join_all(writes).await {
        let Ok(Ok(Placed { mut answer, .. })) = decided else { return Err(Stop::Unanswered(NotPlaced::Unknown)) };
        if !answer.outcome.took_effect() {
            return Err(half_done(left, refusal(answer.outcome.plain()).code));
        }
        if let Ok(placed) = &mut main {
            placed.answer.version = placed.answer.version.max(answer.version);
        }
        noted.push(answer.outcome.take_notes());
    }
    Ok((main, noted))
}

/// The problem of a request that took effect in part. Every other code promises that nothing was done.
fn half_done(left: &str, why: &str) -> Stop {
    let detail = format!("{left}. Until the upgrade is finished this takes two steps, and the second failed: {why}");
    Stop::Refused(OUTCOME_UNKNOWN.because(detail))
}

async fn submit(call: &Call, action: Action, key: &Key) -> Decided {
    call.backend.write(action, key, call.author(), call.deadline()).await
}

async fn read(call: &Call, scope: ReadScope) -> Result<Data, NotPlaced> {
    let options = ReadOptions { linearizable: true, min_revision: 0 };
    Ok(call.backend.read(scope, options, call.deadline()).await?.data)
}

fn outcome(decided: &Decided) -> Option<&Outcome> {
    decided.as_ref().ok().map(|placed| placed.answer.outcome.plain())
}
