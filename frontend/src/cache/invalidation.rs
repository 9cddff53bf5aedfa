//! Finds the items whose state the outcome of a write reveals. After that outcome is sent, the cache must not serve
//! older data about these items. PURE.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    outcomes::{Reveals, facts},
    v2::{Action, Basket, BasketLine, NewHold, Outcome},
};

/// The items whose state an outcome reveals. `named` lists the items in the outcome's command. Refusals count too,
/// because a refusal can reveal that an item is sold out, withdrawn or changed.
pub fn revealed_items(named: Vec<ItemNumber>, outcome: &Outcome) -> Vec<ItemNumber> {
    let mut items = match facts(outcome).reveals {
        Reveals::Nothing => Vec::new(),
        Reveals::Item(item_number) if !named.contains(&item_number) => [named, vec![item_number]].concat(),
        Reveals::Lines(lines) => {
            let mut items = named;
            items.clear();
            items.extend(lines.iter().map(|line| line.item_number));
            items
        }
        Reveals::Item(_) | Reveals::Named | Reveals::Unnamed => named,
    };
    items.extend(sold_kits(outcome.plain()).map(|kit| kit.item_number));
    if let Outcome::Annotated(annotated) = outcome {
        items.extend(annotated.notes.kit);
        items.extend(annotated.notes.short.iter().map(|line| line.item_number));
    }
    match outcome.plain() {
        Outcome::Added(item) | Outcome::Changed(item) => items.extend(item.parts.iter().map(|part| part.item_number)),
        Outcome::BasketRefused(refusal) => items.extend(refusal.kit),
        _ => {}
    }
    items
}

/// The kits in the outcome's order or hold. They come from the basket, because the order's rows name only the kits'
/// parts.
fn sold_kits(outcome: &Outcome) -> impl Iterator<Item = &BasketLine> {
    let basket = match outcome {
        Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Refunded(order) | Outcome::Shipped(order) => {
            order.basket()
        }
        Outcome::Held(hold) => hold.basket(),
        _ => None,
    };
    basket.into_iter().flat_map(Basket::kits)
}

/// Whether an outcome reveals a change of items that neither the outcome nor its command names. This happens if the
/// units of a hold were released or sold, or if further lines are out of stock.
pub fn hides_items(outcome: &Outcome) -> bool {
    let has_short_lines = matches!(outcome, Outcome::Annotated(annotated) if !annotated.notes.short.is_empty());
    has_short_lines || matches!(facts(outcome).reveals, Reveals::Unnamed)
}

/// Whether an outcome may have changed the stock of items that it does not name, as adding a location does. Only orders
/// and holds, which are frequent, are exempt, so a new kind of outcome is handled safely by default.
pub fn hides_stock(outcome: &Outcome) -> bool {
    outcome.took_effect() && !matches!(outcome.plain(), Outcome::Placed(_) | Outcome::Held(_))
}

/// Whether a command may change items whose numbers or SKUs its outcome will not name: the items of a replaced hold,
/// items identified by SKU or source id, or the items at a changed location.
pub fn changes_unnamed(action: &Action) -> bool {
    match action {
        Action::Hold(hold) => hold.replaces.is_some(),
        Action::ImportItems { items, .. } => items.iter().any(|row| row.profile.is_some()),
        Action::CountStock(count) => count.rows.iter().any(|row| row.sku.is_some()),
        Action::Transfer(transfer) => !transfer.sku_lines.is_empty(),
        Action::ChangeLocation(change) => change.sells.is_some(),
        Action::ReportOrder(_) => true,
        _ => action.item_sku().is_some(),
    }
}

/// The SKUs in the lines of a command.
pub fn skus_in(action: &Action) -> Vec<Arc<str>> {
    let lines = match action {
        Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. }) => &purchase.sku_lines,
        Action::Return(units) => &units.sku_lines,
        Action::Ship(shipment) => &shipment.sku_lines,
        Action::Reallocate(reallocation) => &reallocation.sku_lines,
        Action::Transfer(transfer) => &transfer.sku_lines,
        _ => return Vec::new(),
    };
    lines.iter().map(|line| line.sku.clone()).collect()
}

/// The SKUs for which an outcome reveals which item has the SKU, or that no item has it. `named` lists the SKUs in the
/// outcome's command.
pub fn revealed_skus(mut named: Vec<Arc<str>>, outcome: &Outcome) -> Vec<Arc<str>> {
    match outcome {
        Outcome::Added(item) | Outcome::Changed(item) => {
            named.extend(item.profile.as_ref().and_then(|profile| profile.sku.clone()));
            named.extend(item.parts.iter().filter_map(|part| part.sku.clone()));
        }
        Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Refunded(order) | Outcome::Shipped(order) => {
            named.extend(order.skus.iter().map(|(_, sku)| sku.clone()))
        }
        Outcome::Held(hold) => named.extend(hold.skus.iter().map(|(_, sku)| sku.clone())),
        _ => {}
    }
    named.extend(sold_kits(outcome).filter_map(|kit| kit.sku.clone()));
    named
}

/// The item numbers that a command names.
#[deny(clippy::wildcard_enum_match_arm)]
pub fn items_in(action: &Action) -> Vec<ItemNumber> {
    match action {
        Action::AddItem(item) => item.item_number.into_iter().collect(),
        Action::ChangeItem(patch) => vec![patch.item_number],
        Action::WithdrawItem(withdrawal) => vec![withdrawal.item_number],
        Action::Open(opening) => vec![opening.item_number],
        Action::LoadItems { items } | Action::ImportItems { items, .. } => {
            items.iter().filter_map(|item| item.item_number).collect()
        }
        Action::CountStock(count) => count.rows.iter().map(|row| row.item_number).collect(),
        Action::Buy(purchase) => purchase.lines.iter().map(|line| line.item_number).collect(),
        Action::Hold(hold) => hold.purchase.lines.iter().map(|line| line.item_number).collect(),
        Action::Return(units) => units.lines.iter().map(|line| line.item_number).collect(),
        Action::Transfer(transfer) => transfer.lines.iter().map(|line| line.item_number).collect(),
        Action::Ship(_)
        | Action::ChangeShipment(_)
        | Action::Reallocate(_)
        | Action::ReportOrder(_)
        | Action::BuyHoldWith(_)
        | Action::ChangeLocation(_)
        | Action::ChangeWebhook(_)
        | Action::ReportWebhook(_)
        | Action::BuyHold { .. }
        | Action::BuyHoldAhead(_)
        | Action::ExtendHold { .. }
        | Action::ReleaseHold { .. }
        | Action::Cancel(_)
        | Action::Refund(_)
        | Action::Erase(_)
        | Action::RemoveTokens(_)
        | Action::EraseAged(_)
        | Action::ReleaseHolds(_)
        | Action::ChangeShop(_) => Vec::new(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use catalog_model::{Action, Buyer, CommandId, FullOrder, Line, Order, OrderLine, Outcome, Version};

    use super::*;

    #[test]
    fn outcomes_reveal_items_that_their_commands_do_not_name() {
        let line = |item_number| OrderLine { item_number, title: "".into(), quantity: 1, unit_cost: 1 };
        let order = CommandId(7);
        let lines = vec![line(1), line(4)];
        let placed = Order { id: order, version: Version { revision: 1, n: 0 }, time_ms: 0, lines };
        let full = Arc::new(FullOrder { order: placed, buyer: Buyer::default(), returned: Vec::new() });
        let one = vec![Line { item_number: 4, quantity: 1 }];
        for (action, outcome, expected) in [
            (Action::BuyHold { hold: order }, Outcome::Bought(full.clone()), vec![1, 4]),
            (Action::Return { order, lines: one.clone(), restock: true }, Outcome::Returned(full), vec![1, 4]),
            (Action::BuyHold { hold: order }, Outcome::OutOfStock { item_number: 4, wanted: 2, left: 1 }, vec![4]),
            (Action::PlaceOrder { lines: one.clone() }, Outcome::Cancelled, vec![4]),
            (Action::PlaceOrder { lines: one }, Outcome::KeyReused, vec![]),
        ] {
            let outcome = outcome.into();
            assert_eq!(revealed_items(items_in(&action.into()), &outcome), expected, "{outcome:?}");
            assert!(!hides_items(&outcome));
        }
        assert!(hides_items(&Outcome::Released.into()), "the units of a hold are back, and nobody here knows which");
    }
}
