//! Kits in a channel's order, which then has a basket like any other order with a kit.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Line,
    v2::{BasketLine, Credits, JournalLine, LineCredit, MatchedLine, Outcome},
};

use crate::{
    baskets::rows::{basket_of, rows_of},
    context::Context,
    rows::OrderExtras,
    sale::price::default_id,
    units::kits_in,
};

/// What `count` units of a line take out of stock: nothing if it has no item.
pub(crate) fn units_of(line: &MatchedLine, count: u64) -> impl Iterator<Item = Line> {
    let own = line.item.iter().filter(|_| line.parts.is_empty()).map(|item| (item.item_number, 1));
    let each = own.chain(line.parts.iter().map(|part| (part.item_number, part.quantity)));
    each.map(move |(item_number, units)| Line { item_number, quantity: units.saturating_mul(count) })
}

/// Gives an order the basket and the credits of its newest version.
pub(super) fn update_basket(context: &Context<'_>, extras: &mut OrderExtras) -> Result<(), Outcome> {
    let reported = &extras.report.as_deref().expect("it has a report").order.lines;
    let has_kits = reported.iter().any(|line| !line.parts.is_empty());
    let mut lines = Vec::new();
    let mut credits = Credits::default();
    for (at, matched) in reported.iter().enumerate().filter(|_| has_kits) {
        let Some(item) = matched.item.as_ref().filter(|item| item.quantity > 0) else { continue };
        let total = item.quantity * item.unit_cost;
        let mut line = BasketLine::new(default_id(at), item.item_number, item.title.clone(), item.quantity, total);
        line.parts = matched.parts.clone();
        let mut earlier = extras.basket().into_iter().flat_map(|basket| &basket.lines);
        if let Some(earlier) = earlier.find(|other| other.item_number == item.item_number) {
            line.sku = earlier.sku.clone();
            line.options = earlier.options.clone();
        } else if let Some(profile) = context.view.profiles.get(item.item_number) {
            line.sku = profile.sku.clone();
            line.options = profile.options.clone();
        }
        lines.push(line);
        let returned = if extras.cancelled { item.quantity } else { matched.reported.returned.min(item.quantity) };
        let units = units_of(matched, returned).map(|units| units.quantity).collect();
        credits.lines.push(LineCredit::new(units, returned * item.unit_cost, 0));
    }
    let (basket, _) = basket_of(lines)?;
    Arc::make_mut(extras.terms.get_or_insert_default()).basket = has_kits.then(|| Box::new(basket));
    extras.credits = has_kits.then(|| Box::new(credits));
    Ok(())
}

/// The journal's rows for units of an item or a kit of the order, without changes of stock.
pub(super) fn journal_rows(
    extras: &OrderExtras,
    item_number: ItemNumber,
    quantity: u64,
    unit_cost: u64,
) -> Vec<JournalLine> {
    let Some(mut kits) = kits_in(extras.terms.as_deref()).find(|kit| kit.item_number == item_number).cloned() else {
        return vec![extras.journal_line(item_number, quantity, unit_cost)];
    };
    kits.quantity = quantity;
    kits.total = quantity * unit_cost;
    let mut lines = Vec::new();
    for row in rows_of(&[kits]).0 {
        let mut line = extras.journal_line(row.item_number, row.quantity, row.unit_cost);
        line.kit = Some(item_number);
        line.kit_quantity = if lines.is_empty() { quantity } else { 0 };
        lines.push(line);
    }
    lines
}
