//! The stock count. It sets the units on hand, and held units are still on the shelf, so they are not made available again.

use std::collections::BTreeMap;

use catalog_model::{
    MAX_NUMBER, OrderLine,
    v2::{CountRow, EntryKind, MAX_COUNT_ROWS, Outcome, RowFault, StockCount},
};

use super::stock::{Cause, stock_of};
use crate::context::{Context, Stop};

/// Applies all rows of a count, or none.
pub(crate) fn count(context: &mut Context<'_>, count: &StockCount) -> Result<Outcome, Stop> {
    if !(1..=MAX_COUNT_ROWS).contains(&count.rows.len()) {
        return Err(Outcome::Invalid.into());
    }
    let number_of = |row: &CountRow| row.sku.as_ref().map_or(Ok(row.item_number), |sku| context.resolve(sku));
    let first = number_of(&count.rows[0])?;
    let (mut deltas, mut counted, mut short) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
    for (index, row @ &CountRow { on_hand, if_on_hand, .. }) in (0..).zip(&count.rows) {
        let item_number = number_of(row)?;
        if let Some(earlier) = counted.insert(item_number, index) {
            return Err(Outcome::RowRefused { index, fault: RowFault::Repeats(earlier) }.into());
        }
        if on_hand > MAX_NUMBER {
            return Err(Outcome::TooLarge.into());
        }
        let stock = stock_of(context.view, context.selling, item_number).ok_or(Outcome::NoSuchItem { item_number })?;
        let before = stock.available + stock.held;
        if if_on_hand.is_some_and(|expected| expected != before) {
            return Err(Outcome::StockChanged { item_number, on_hand: before }.into());
        }
        if on_hand < stock.held {
            if !count.end_holds {
                return Err(Outcome::BelowHeld { item_number, on_hand, held: stock.held }.into());
            }
            short.insert(item_number, on_hand);
        }
        if on_hand != before {
            deltas.push((item_number, on_hand.cast_signed() - before.cast_signed()));
        }
    }

    let mut ended_holds = 0;
    for id in context.selling.holds.newest_with(&short.keys().copied().collect()) {
        let holds = &context.selling.holds;
        let is_short =
            |line: &OrderLine| short.get(&line.item_number).is_some_and(|units| *units < holds.held(line.item_number));
        if holds.get(id).is_some_and(|hold| hold.lines.iter().any(is_short)) {
            context.release_hold(id)?;
            ended_holds += 1;
        }
    }
    for &(item_number, change) in &deltas {
        context.move_stock(item_number, change, Cause::Count);
        context.journal_stock(EntryKind::Count, item_number, change);
    }
    // Somebody has confirmed this item's stock. The unchanged rows of a batch, such as an hourly sync, would flood the journal.
    if deltas.is_empty() && count.rows.len() == 1 {
        context.ensure_opening(first);
        context.journal_stock(EntryKind::Count, first, 0);
    }
    let stock = stock_of(context.view, context.selling, first).expect("it was just counted");
    Ok(Outcome::Counted { counted: counted.len() as u64, changed: deltas.len() as u64, ended_holds, stock })
}
