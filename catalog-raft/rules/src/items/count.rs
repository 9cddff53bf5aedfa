//! The stock count, which sets the units on hand at a location. Held units are included in the counted number, so they
//! do not become available again. A shelf count also includes committed (sold but unshipped) units. A row of a batch
//! may add units instead, as a delivery does.
//!
//! A shelf count determines how many units are owed. Any other count excludes the sold units, so the units that it
//! finds go towards what is owed.

mod tracking;

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    ItemNumber, MAX_NUMBER,
    v2::{
        CountRow, EntryKind, LocationCode, LocationStock, MAX_COUNT_ROWS, Outcome, RowFault, StockCount,
        WarehouseCount, WarehouseFault,
    },
};

use super::{stock::stock_of, withdrawn_twins::WithdrawnTwins};
use crate::{
    context::{Context, Stop},
    journal::name_location,
    level::Feature,
    stock::{
        Account::{Free, Outside},
        Cause, Movement,
    },
    warehouse::{deliveries::Delivery, locations, refusal_of_units},
};

/// A validated row of a stock count, with its effect on the stock.
struct Counted<'a> {
    item_number: ItemNumber,
    location: &'a LocationCode,
    /// The sum of free and held units after the count.
    on_hand: u64,
    /// The counted units minus the units on record. Negative if units are missing.
    surplus: i64,
    /// The change in units on hand. The rest of `surplus` changes the owed units.
    change: i64,
    /// The number of committed (sold but unshipped) units, if the row does not specify whether the count includes them.
    unclear: u64,
    /// For a shelf count: the units counted, and the units that were on record for that shelf.
    shelf: Option<(u64, u64)>,
}

impl Counted<'_> {
    fn has_changed(&self) -> bool {
        self.surplus != 0 || self.change != 0
    }

    /// Adds the count's surplus to the stock, or removes the missing units, and writes the journal entry.
    fn apply(&self, context: &mut Context<'_>) {
        context.ensure_opening(self.item_number);
        let mut line = context.journal_line(self.item_number);
        name_location(&mut line, self.location);
        let cause = if self.shelf.is_some() { Cause::ShelfCount } else { Cause::Count };
        context.move_units(&mut line, self.location, cause, Movement::signed(self.surplus, Outside, Free));
        line.quantity = context.on_hand(self.item_number);
        if let Some((found, expected)) = self.shelf
            && context.has(Feature::ShelfInCounts)
        {
            line.on_shelf = Some(found);
            line.previous_on_shelf = Some(expected);
        }
        context.journal(EntryKind::Count, None, vec![line]);
        context.record_debts(None);
    }
}

/// Applies all rows of a count, or none.
pub(crate) fn count(context: &mut Context<'_>, count: &StockCount) -> Result<Outcome, Stop> {
    if !(1..=MAX_COUNT_ROWS).contains(&count.rows.len()) {
        return Err(Outcome::Invalid.into());
    }
    let mut rows = Vec::new();
    let mut adjustments = Vec::new();
    let mut totals = BTreeMap::new();
    let mut to_track = BTreeSet::new();
    let twins = WithdrawnTwins::default();
    let mut positions: BTreeMap<ItemNumber, Vec<(u32, &CountRow)>> = BTreeMap::new();
    for (index, row) in (0..).zip(&count.rows) {
        let item_number = row.sku.as_ref().map_or(Ok(row.item_number), |sku| context.resolve(sku))?;
        context.check_not_kit(item_number, Some(index))?;
        let of_item = positions.entry(item_number).or_default();
        if let Some(&(earlier, _)) = of_item.iter().find(|(_, other)| overlap(row, other)) {
            return Err(Outcome::RowRefused { index, fault: RowFault::Repeats(earlier) }.into());
        }
        of_item.push((index, row));
        let change = if let Some(change) = row.add_quantity {
            if row.tracked {
                return Err(Outcome::Invalid.into());
            }
            let item = context.view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
            let CountRow { promised, arrived, .. } = *row;
            let accept_shortage = count.accept_shortage;
            let location = row.location.as_ref();
            let delivery = Delivery { change, location, promised, arrived, may_presume: false, accept_shortage };
            adjustments.push(delivery.check(context, item)?);
            change
        } else if row.promised || row.arrived.is_some() {
            return Err(Outcome::Invalid.into());
        } else {
            let counted = check(context, row, item_number, location_of(row), count)?;
            let is_tracked = context.view.is_tracked(item_number);
            let has_shelf = is_tracked || row.tracked || context.is_followed(item_number);
            if has_shelf && row.on_hand > 0 && !row.without_withdrawn && !row.without_committed {
                twins.check(context, context.view.profiles.get(item_number).and_then(|it| it.sku.as_ref()))?;
            }
            check_condition(context, row, item_number)?;
            to_track.extend((row.tracked && !is_tracked).then_some(item_number));
            let change = counted.change;
            rows.push(counted);
            change
        };
        *totals.entry(item_number).or_insert_with(|| context.on_hand(item_number).cast_signed()) += change;
    }
    if totals.values().any(|total| *total > MAX_NUMBER.cast_signed()) {
        return Err(Outcome::TooLarge.into());
    }
    to_track.iter().try_for_each(|item_number| tracking::check(context, *item_number, &rows, count))?;

    let mut ended_holds = end_holds(context, &rows)?;
    for row in &rows {
        let drift = context.take_drift(row.item_number, row.location);
        // Without a true record, any counted unit may be a surplus.
        let has_record = !to_track.contains(&row.item_number) || context.is_followed(row.item_number);
        let surplus = if has_record { row.surplus - drift } else { row.surplus.max(1) };
        context.note_count(row.item_number, row.location, surplus)?;
        context.note_withdrawn_twin(row.item_number);
        context.changes.note_committed(row.item_number, row.unclear);
    }
    // Journal a single-row count even if nothing changed, because it confirms the stock. The unchanged rows of a batch,
    // such as an hourly sync, would flood the journal.
    for row in rows.iter().filter(|row| row.has_changed() || count.rows.len() == 1) {
        row.apply(context);
    }
    let mut changed = rows.iter().filter(|row| row.has_changed()).count() as u64;
    changed += adjustments.iter().filter(|adjustment| adjustment.apply(context)).count() as u64;
    context.pay_owed();
    to_track.iter().for_each(|item_number| tracking::start(context, *item_number));
    if count.end_holds && !to_track.is_empty() {
        ended_holds += end_holds(context, &rows)?;
        context.pay_owed();
    }
    let counted = count.rows.len() as u64;
    let (&first, _) = positions.iter().find(|(_, rows)| rows[0].0 == 0).expect("there is a first row");
    let stock = stock_of(context.view, context.selling, first).expect("it was just counted");
    if counted == 1 && context.has(Feature::StockNotes) {
        let noted = &mut context.changes.noted;
        noted.warehouse = Some(Box::new(context.selling.warehouse_stock(context.view, first)));
        noted.sellable = context.view.item(first).map(|item| context.view.offer(item));
    }
    if !count.rows.iter().any(is_of_warehouse) {
        return Ok(Outcome::Counted { counted, changed, ended_holds, stock });
    }
    let warehouse = context.selling.warehouse_stock(context.view, first);
    Ok(Outcome::WarehouseCounted(Box::new(WarehouseCount::new(counted, changed, ended_holds, stock, warehouse))))
}

fn location_of(row: &CountRow) -> &LocationCode {
    row.location.as_ref().unwrap_or(locations::main())
}

/// Whether two count rows of the same item may change the same location. A row that removes units without naming a
/// location may take them from any location.
fn overlap(one: &CountRow, other: &CountRow) -> bool {
    let is_anywhere = |row: &CountRow| row.location.is_none() && row.add_quantity.is_some_and(|change| change < 0);
    location_of(one) == location_of(other) || is_anywhere(one) || is_anywhere(other)
}

/// Whether `row` uses locations or shelf counts. Only such rows get the warehouse outcomes, which older releases cannot
/// read.
fn is_of_warehouse(row: &CountRow) -> bool {
    row.location.is_some() || row.is_shelf || row.if_on_shelf.is_some()
}

fn check<'a>(
    context: &Context<'_>,
    row: &CountRow,
    item_number: ItemNumber,
    location: &'a LocationCode,
    &StockCount { end_holds, accept_shortage, .. }: &StockCount,
) -> Result<Counted<'a>, Outcome> {
    if row.on_hand > MAX_NUMBER {
        return Err(Outcome::TooLarge);
    }
    context.view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
    let selling = &*context.selling;
    locations::find(&selling.shop, location)?;
    let refusal = |fault, units, on_hand, on_shelf| {
        let mut refusal = refusal_of_units(fault, item_number, row.location.as_ref(), units);
        refusal.on_hand = on_hand;
        refusal.on_shelf = on_shelf;
        Outcome::WarehouseRefused(refusal)
    };
    let mut others = selling.stock_everywhere(context.view, item_number).filter(|stock| stock.location != *location);
    if row.location.is_none() && others.any(|stock| stock.available + stock.held + stock.committed + stock.owed > 0) {
        return Err(refusal(WarehouseFault::LocationNeeded, 0, 0, 0));
    }
    let stock = selling.stock_at(context.view, item_number, location);
    let LocationStock { held, committed, .. } = stock;
    let before = stock.available + held;
    if row.if_on_hand.is_some_and(|seen| seen != before) || row.if_on_shelf.is_some_and(|seen| seen != stock.on_shelf())
    {
        return Err(if is_of_warehouse(row) {
            refusal(WarehouseFault::StockChanged, 0, before, stock.on_shelf())
        } else {
            Outcome::StockChanged { item_number, on_hand: before }
        });
    }
    if stock.promised > 0 && !row.is_shelf {
        return Err(refusal(WarehouseFault::CountWithPromise, stock.promised, 0, 0));
    }
    let unclear = if row.is_shelf || row.without_committed { 0 } else { committed };
    if unclear > 0 && context.is_strict() {
        return Err(refusal(WarehouseFault::CountUnclear, unclear, 0, 0));
    }
    let is_shelf = row.is_shelf && selling.shop.shipments;
    let supply = if is_shelf { row.on_hand + stock.promised } else { row.on_hand };
    let sold = if is_shelf { committed } else { 0 };
    let unsold = supply.saturating_sub(sold);
    let kept = if end_holds { 0 } else { held };
    let missing = (sold + kept).saturating_sub(supply);
    // Only a shelf count can distinguish newly missing units from units that are already owed.
    let is_accepted = missing == 0
        || if is_shelf { accept_shortage || missing <= stock.owed } else { accept_shortage && stock.owed == 0 };
    if !is_accepted {
        return Err(if supply < sold {
            refusal(WarehouseFault::BelowCommitted, committed, 0, row.on_hand)
        } else if is_of_warehouse(row) {
            refusal(WarehouseFault::BelowHeld, held, unsold, (unsold + committed).saturating_sub(stock.promised))
        } else {
            Outcome::BelowHeld { item_number, on_hand: unsold, held }
        });
    }
    let expected =
        if is_shelf { (before + committed).cast_signed() - stock.owed.cast_signed() } else { before.cast_signed() };
    let on_hand = unsold.max(kept);
    Ok(Counted {
        item_number,
        location,
        on_hand,
        surplus: supply.cast_signed() - expected,
        change: on_hand.cast_signed() - before.cast_signed(),
        unclear,
        shelf: is_shelf.then(|| (row.on_hand, stock.on_shelf())),
    })
}

/// Refuses a count that would undo unnoticed what has happened since its units were counted. With shipments, only a
/// precondition on the counted figure notices that: a sale leaves the shelf as it is, and a shipment the units on hand.
fn check_condition(context: &Context<'_>, row: &CountRow, item_number: ItemNumber) -> Result<(), Outcome> {
    let condition = match (context.selling.shop.shipments, row.is_shelf) {
        (true, true) => row.if_on_shelf,
        (true, false) => row.if_on_hand,
        (false, _) => row.if_on_hand.or(row.if_on_shelf),
    };
    if condition.is_some() || row.overwrite || !context.has(Feature::NoGuesses) {
        return Ok(());
    }
    let stock = context.selling.stock_at(context.view, item_number, location_of(row));
    let mut refusal = refusal_of_units(WarehouseFault::ConditionNeeded, item_number, row.location.as_ref(), 0);
    refusal.on_hand = stock.available + stock.held;
    refusal.on_shelf = stock.on_shelf();
    Err(Outcome::WarehouseRefused(refusal))
}

/// Releases the newest holds until the remaining holds fit into the counted stock. Returns the number of released
/// holds.
fn end_holds(context: &mut Context<'_>, rows: &[Counted<'_>]) -> Result<u64, Stop> {
    let is_short = |context: &Context<'_>, row: &Counted<'_>| {
        row.on_hand < context.selling.stock_at(context.view, row.item_number, row.location).held
    };
    let short: Vec<_> = rows.iter().filter(|row| is_short(context, row)).collect();
    let mut ended = 0;
    for id in context.selling.holds.newest_with(&short.iter().map(|row| row.item_number).collect::<BTreeSet<_>>()) {
        let hold = context.selling.holds.get(id).expect("it is live");
        let has_units = |row: &Counted<'_>| hold.units_at(row.item_number, |code| code == &**row.location) > 0;
        if short.iter().any(|row| has_units(row) && is_short(context, row)) {
            context.release_hold(id)?;
            ended += 1;
        }
    }
    Ok(ended)
}
