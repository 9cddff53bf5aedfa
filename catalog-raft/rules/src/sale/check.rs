//! The third step of a sale: checks that its prices are acceptable and its units are available.

use catalog_model::{
    Item, Line, MAX_NUMBER, OrderLine,
    v2::{MAX_REASON, Outcome, Purchase, Sourcing, is_location_code},
};

use super::resolve::{Request, check_open};
use crate::{
    baskets::amounts::checked_sum, context::Context, orders::supply::Supply, units::Units, warehouse::allocation::named,
};

/// Refuses the purchase if the list price of an item or kit exceeds the `max_unit_cost` of one of its lines.
pub(super) fn price_guards(request: &Request<'_>) -> Result<(), Outcome> {
    for &(&Item { item_number, cost, .. }, _) in &request.items {
        let lines = request.lines.iter().filter(|line| line.item_number == item_number);
        if let Some(max_unit_cost) = lines.filter_map(|line| line.max_unit_cost).min().filter(|most| cost > *most) {
            return Err(Outcome::PriceChanged { item_number, cost, max_unit_cost });
        }
    }
    Ok(())
}

/// Refuses units that are not available. Does not check that their items are on sale, because a part may be sold only
/// within kits.
pub(super) fn stock(
    context: &Context<'_>,
    units: &Units,
    sourcing: Option<&Sourcing>,
    supply: Supply<'_>,
) -> Result<(), Outcome> {
    let items = units.iter().map(|line @ &Line { item_number, quantity }| {
        let item = context.view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
        check_open(context.view.opens_at_ms(item_number), line, supply)?;
        Ok((item, quantity))
    });
    stock_of_items(context, items, sourcing, supply)
}

/// Like [`stock`], for pairs of an item and a quantity where the item was already looked up and its sale is open.
pub(super) fn stock_of_items<'a>(
    context: &Context<'_>,
    items: impl Iterator<Item = Result<(&'a Item, u64), Outcome>>,
    sourcing: Option<&Sourcing>,
    supply: Supply<'_>,
) -> Result<(), Outcome> {
    let mut list_total = 0_u64;
    for found in items {
        let (item, quantity) = found?;
        if !matches!(supply, Supply::List) {
            shortage(context, item, quantity, sourcing, supply).map_or(Ok(()), Err)?;
        }
        list_total = list_total.saturating_add(quantity.saturating_mul(item.cost));
    }
    if list_total > MAX_NUMBER { Err(Outcome::TooLarge) } else { Ok(()) }
}

/// Validates the purchase's reference, channel and custom prices.
pub(super) fn terms(request: &Request<'_>, rows: &[OrderLine]) -> Result<(), Outcome> {
    let Purchase { reference, unit_costs, channel, line_terms, .. } = request.purchase;
    // Without `line_terms`, the fingerprint merges lines that identify their item in the same way. Refuse different
    // prices on such lines, because a retry could swap them unnoticed.
    let has_conflict = line_terms.is_empty()
        && request.price_conflicts().any(|(one, other)| !request.needs_basket || one.is_by_sku == other.is_by_sku);
    if reference.as_ref().is_some_and(|text| !(1..=MAX_REASON).contains(&text.chars().count()))
        // A channel code has the same form as a location code.
        || !channel.as_deref().is_none_or(is_location_code)
        || ![0, request.lines.len()].contains(&unit_costs.len())
        || has_conflict
    {
        return Err(Outcome::Invalid);
    }
    checked_sum(rows.iter().map(|row| row.quantity.saturating_mul(row.unit_cost))).map(drop)
}

/// The out-of-stock refusal if the locations that may supply the item have fewer than `wanted` units in total.
pub(crate) fn shortage(
    context: &Context<'_>,
    item: &Item,
    wanted: u64,
    sourcing: Option<&Sourcing>,
    supply: Supply<'_>,
) -> Option<Outcome> {
    let item_number = item.item_number;
    let selling = &*context.selling;
    if context.view.is_kit(item_number) {
        // A kit has no stock of its own. This happens when an ended hold has units of an item that has since become a
        // kit.
        return Some(context.out_of_stock(item_number, wanted, 0));
    }
    if named(sourcing).is_some() {
        let codes = context.candidates(sourcing);
        let left = codes.iter().map(|code| context.free_at(item_number, code, supply)).fold(0, u64::saturating_add);
        let held = codes.iter().map(|code| selling.holds.held_at(item_number, code)).sum();
        let waiting = selling.waiting.count(item_number);
        return (left < wanted).then_some(Outcome::OutOfStock { item_number, wanted, left, held, waiting });
    }
    let left = if supply.replaced().is_some() {
        let codes = context.candidates(None).into_iter();
        codes.map(|code| context.free_at(item_number, code, supply)).fold(0, u64::saturating_add)
    } else if supply.waits_for(context, item_number) {
        0
    } else if context.view.is_tracked(item_number) {
        context.view.sellable(item)
    } else {
        u64::MAX
    };
    (left < wanted).then(|| context.out_of_stock(item_number, wanted, left))
}
