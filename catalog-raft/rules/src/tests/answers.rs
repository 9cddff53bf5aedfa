//! Answers for the commands of drawn histories. No goods stand behind those, so any answer is as true as another.

use catalog_model::v2::{Action, CountRow, NewItem, Sourcing, StockCount};

use super::{Level, draws::Draws};

/// Prepares an action as a leader does: below level 12, it goes without the answers that only confirm a guess.
pub(super) fn for_level(level: Level, mut action: Action) -> Action {
    if level < Level::Twelve {
        action.drop_answers();
    }
    action
}

/// Answers each question that `action` leaves open as level 11 would guess, so that a history reaches the same rules at
/// each level. A sale at a till names `till`.
pub(super) fn answered(mut action: Action, till: &str) -> Action {
    match &mut action {
        Action::AddItem(item) => answer_item(item),
        Action::ImportItems { items, .. } => items.iter_mut().for_each(answer_item),
        Action::Buy(purchase) if purchase.shipped => {
            let Sourcing { locations, .. } = &mut **purchase.sourcing.get_or_insert_default();
            if locations.is_empty() {
                locations.push(till.into());
            }
        }
        Action::BuyHoldWith(purchase) | Action::BuyHoldAhead(purchase) if purchase.shipped => {
            purchase.locations = vec![till.into()];
        }
        Action::Cancel(cancellation) => {
            cancellation.restock_shipped.get_or_insert(true);
        }
        Action::ChangeItem(patch) => patch.may_presume = patch.add_quantity.is_some(),
        Action::ChangeShipment(change) if change.cancel => {
            change.restock.get_or_insert(true);
        }
        Action::ChangeShop(patch) => patch.keep_prices = patch.currency.is_some(),
        Action::CountStock(count) => count.rows.iter_mut().for_each(answer_row),
        Action::Reallocate(reallocation) if !reallocation.restock => {
            reallocation.missing.get_or_insert(true);
        }
        Action::Return(units) => {
            units.shipped = !units.unshipped;
            units.states_restock = true;
            units.missing = units.missing.or((!units.restock).then_some(true));
        }
        _ => {}
    }
    action
}

/// Gives most commands of the recorded histories the answers that level 12 asks for.
pub(super) fn answer_mostly(action: &mut Action, draws: &mut Draws) {
    match action {
        _ if draws.one_in(8) => return,
        Action::ChangeShipment(change) if change.cancel => change.restock = Some(draws.one_in(2)),
        Action::CountStock(count) => {
            let tracked = draws.one_in(2);
            count.rows.iter_mut().for_each(|row| row.tracked = tracked && row.add_quantity.is_none());
        }
        _ => {}
    }
    *action = answered(action.clone(), draws.pick(&["main", "east"]));
}

/// Starts to track an item with a count of `units` on the shelf of each of `codes`.
pub(super) fn track_with_count(item_number: u64, codes: &[&str], units: u64) -> Action {
    let row = |code: &&str| {
        let mut row = CountRow::new(item_number, units);
        row.location = Some((*code).into());
        row.is_shelf = true;
        row.overwrite = true;
        row.tracked = true;
        row
    };
    Action::CountStock(StockCount::new(codes.iter().map(row).collect()))
}

fn answer_item(item: &mut NewItem) {
    item.without_withdrawn = true;
}

fn answer_row(row: &mut CountRow) {
    match row.add_quantity {
        Some(units) if units > 0 && !row.promised => {
            row.arrived.get_or_insert(true);
        }
        Some(_) => {}
        None => {
            row.without_committed = !row.is_shelf;
            row.without_withdrawn = true;
            row.overwrite = row.if_on_hand.is_none() && row.if_on_shelf.is_none();
        }
    }
}
