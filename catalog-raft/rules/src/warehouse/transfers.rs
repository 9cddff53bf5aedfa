//! How free units move between locations.

use catalog_model::{
    Line, MAX_LINES,
    v2::{EntryKind, Outcome, Transfer, Transferred, WarehouseFault},
};

use super::{locations, refusal_of_units};
use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    stock::{
        Account::{Free, Outside},
        Cause::Delivery,
        Movement,
    },
};

/// Moves free units from one location to another. Either all lines move, or none.
pub(crate) fn transfer(context: &mut Context<'_>, transfer: &Transfer) -> Result<Outcome, Stop> {
    let Transfer { from, to, .. } = transfer;
    let mut lines = transfer.lines.clone();
    for line in &transfer.sku_lines {
        lines.push(Line { item_number: context.resolve(&line.sku)?, quantity: line.quantity });
    }
    if from == to || !(1..=MAX_LINES).contains(&lines.len()) || lines.iter().any(|line| line.quantity == 0) {
        return Err(Outcome::Invalid.into());
    }
    [from, to].into_iter().try_for_each(|code| locations::find(&context.selling.shop, code).map(drop))?;
    let lines = merged(lines);
    for &Line { item_number, quantity } in &lines {
        context.view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
        context.check_not_kit(item_number, None)?;
        let free = context.real_of(item_number, from, context.view.available_at(item_number, from));
        if free < quantity {
            let refusal = refusal_of_units(WarehouseFault::BelowZero, item_number, Some(from), free);
            return Err(Outcome::WarehouseRefused(refusal).into());
        }
    }
    let mut journal = Vec::with_capacity(lines.len());
    for &Line { item_number, quantity } in &lines {
        let mut line = context.journal_line(item_number);
        line.quantity = quantity;
        context.move_units(&mut line, from, Delivery, Movement::new(quantity, Free, Outside));
        context.move_units(&mut line, to, Delivery, Movement::new(quantity, Outside, Free));
        journal.push(line);
    }
    context.journal(EntryKind::Transfer, None, journal);
    Ok(Outcome::Transferred(Transferred::new(lines)))
}
