//! Computes a channel order's basket and credits (amounts paid back) as the store's own checkout would for the same
//! sale.

use std::sync::Arc;

use catalog_model::{
    Line,
    v2::{BasketLine, ChannelOrder, Credits, LineCredit, MatchedLine, Outcome},
};

use super::{
    lines::{id_of, portion, units_of},
    matching::has_price,
};
use crate::{
    baskets::{
        amounts::{checked_sum, worth},
        discounts::{difference, discounts_of},
        rows::{basket_of, prices_of},
    },
    context::Context,
    items::view::View,
    level::Feature,
    rows::OrderExtras,
    sale::price::take_off,
    units::Units,
    warehouse::sources::with_customer,
};

/// Builds a basket line for `quantity` units of `matched`, before any discount. The item number is 0 if no item
/// matched.
pub(super) fn basket_line(id: Arc<str>, matched: &MatchedLine, quantity: u64) -> BasketLine {
    let item = matched.item.as_ref();
    let unit_cost = item.map(|item| item.unit_cost).or(matched.reported.unit_cost).unwrap_or(0);
    let total = if quantity == 0 { 0 } else { matched.reported.total.unwrap_or(unit_cost.saturating_mul(quantity)) };
    let title = item.map(|item| item.title.clone()).unwrap_or_default();
    let mut line = BasketLine::new(id, item.map_or(0, |item| item.item_number), title, quantity, total);
    line.parts = matched.parts.clone();
    line.fee = matched.fee;
    line
}

fn lines_before_discount(order: &ChannelOrder) -> Vec<BasketLine> {
    let reported = order.lines.iter().enumerate();
    reported.map(|(at, line)| basket_line(id_of(at, &line.reported), line, line.reported.quantity)).collect()
}

/// Refuses a discount that exceeds the sum of the lines. The check is skipped if an unmatched line has no price,
/// because the excess may belong to that line.
pub(super) fn check_discount(order: &ChannelOrder) -> Result<(), Outcome> {
    let lacks_price = order.lines.iter().any(|line| line.is_unmatched() && !has_price(&line.reported));
    match order.discount {
        Some(discount) if !lacks_price => take_off(discount, &mut lines_before_discount(order)),
        _ => Ok(()),
    }
}

/// A priced basket line for each of `order.all_lines()`, after the discount. Unmatched lines get their share of the
/// discount too, so that the matched lines do not bear all of it.
pub(super) fn priced_lines(order: &ChannelOrder) -> Result<Vec<BasketLine>, Outcome> {
    let mut lines = lines_before_discount(order);
    if let Some(discount) = order.discount {
        let sum = checked_sum(lines.iter().map(|line| line.total))?;
        take_off(discount.min(sum), &mut lines)?;
    }
    for (number, line) in (1..).zip(&order.kept) {
        lines.push(basket_line(format!("kept-{number}").into(), line, line.reported.quantity));
    }
    Ok(lines)
}

/// What the customer has paid for the order's unmatched lines, less what came back of them.
pub(crate) fn unmatched_amount(extras: &OrderExtras) -> i128 {
    let Some(order) = extras.report.as_ref().map(|report| &report.order) else { return 0 };
    if extras.cancelled || !order.is_unmatched() {
        return 0;
    }
    let net = |(matched, line): (&MatchedLine, BasketLine)| {
        let reported = &matched.reported;
        let kept = worth(&prices_of(&line, 0, reported.returned.min(line.quantity)..line.quantity));
        i128::from(kept) - i128::from(basket_line(line.id.clone(), matched, reported.taken_back).total)
    };
    let priced = order.lines.iter().zip(priced_lines(order).unwrap_or_default());
    priced.filter(|(matched, _)| matched.is_unmatched()).map(net).sum()
}

fn is_sale(line: &MatchedLine) -> bool {
    line.item.is_some() && line.reported.quantity > 0
}

/// The order's lines that have a matched item and a positive quantity, each with its priced basket line.
pub(super) fn sales(order: &ChannelOrder) -> Result<impl Iterator<Item = (&MatchedLine, BasketLine)>, Outcome> {
    Ok(order.all_lines().zip(priced_lines(order)?).filter(|(matched, _)| is_sale(matched)))
}

/// Sets a channel order's basket from its newest version. The order has a basket only if it has a discount, kits, fees,
/// line ids or line totals.
pub(super) fn update_basket(view: &View, extras: &mut OrderExtras) -> Result<(), Outcome> {
    let order = &extras.stored_report().order;
    let has_terms = |line: &MatchedLine| {
        !line.parts.is_empty() || line.fee || line.reported.id.is_some() || line.reported.total.is_some()
    };
    let needs_basket = order.discount.is_some() || order.all_lines().any(has_terms);
    let sold = Vec::from_iter(sales(order)?.map(|(_, line)| line));
    let mut lines = if needs_basket { sold } else { Vec::new() };
    for line in &mut lines {
        let mut earlier = extras.basket().into_iter().flat_map(|basket| &basket.lines);
        if let Some(earlier) = earlier.find(|other| other.item_number == line.item_number) {
            line.sku = earlier.sku.clone();
            line.options = earlier.options.clone();
        } else if let Some(profile) = view.profiles.get(line.item_number) {
            line.sku = profile.sku.clone();
            line.options = profile.options.unpack();
        }
        if let Some((_, sku)) = extras.skus.iter().find(|(item_number, _)| *item_number == line.item_number) {
            line.sku = Some(sku.clone());
        }
    }
    let (basket, _) = basket_of(lines)?;
    Arc::make_mut(extras.terms.get_or_insert_default()).basket = needs_basket.then(|| Box::new(basket));
    Ok(())
}

/// Adds the change of the order's discount to the journal row of its new version. As in any order, a cancellation
/// leaves the discount as it was. A version after a cancellation sells everything again, and so has its whole discount.
pub(super) fn book_discounts(context: &mut Context<'_>, before: &OrderExtras, now: &mut OrderExtras) {
    if !context.has(Feature::DiscountsInSales) {
        return;
    }
    let earlier = discounts_of(before);
    let current = discounts_of(now);
    if earlier.is_empty() && current.is_empty() {
        return;
    }
    if let Some(row) = context.changes.journal.get_mut(&context.changes.version)
        && !(now.cancelled && before.stored_report().has_sales)
    {
        row.discounts = difference(if before.cancelled { &[] } else { &earlier }, &current);
    }
    now.report.as_mut().expect("it has a report").first_discounts.get_or_insert(earlier);
}

/// Records the order's returned units and credits. Call this after its stock sources are updated. A cancellation
/// credits the full amount, but does not count units that the customer has as returned.
pub(super) fn update_credits(extras: &mut OrderExtras) {
    let lines: Vec<_> = extras.stored_report().order.all_lines().filter(|line| is_sale(line)).collect();
    let units_back = |line: &&MatchedLine| {
        let reported = &line.reported;
        let unshipped = if extras.cancelled { reported.quantity.saturating_sub(reported.have_left()) } else { 0 };
        Vec::from_iter(units_of(line, reported.returned.min(reported.quantity) + unshipped))
    };
    let mut returned: Vec<_> = lines.iter().map(units_back).collect();
    let ordered: Units = lines.iter().flat_map(|line| units_of(line, line.reported.quantity)).collect();
    let cancelled = if extras.cancelled { &ordered[..] } else { &[] };
    // The reported lines do not include the store's own shipments, so limit the returned units to those that the
    // customer does not have.
    for &Line { item_number, quantity } in cancelled {
        let mut back = quantity.saturating_sub(with_customer(&extras.sources, item_number));
        for units in returned.iter_mut().flatten().filter(|units| units.item_number == item_number) {
            units.quantity = portion(&mut back, units.quantity);
        }
    }
    let credit = |(line, units): (&BasketLine, &Vec<Line>)| {
        let worths = units.iter().enumerate().map(|(part, units)| worth(&prices_of(line, part, 0..units.quantity)));
        let amount = if extras.cancelled { line.total } else { worths.sum() };
        LineCredit::new(units.iter().map(|units| units.quantity).collect(), amount, 0)
    };
    let credits = extras.basket().map(|basket| basket.lines.iter().zip(&returned).map(credit).collect());
    extras.credits = credits.map(|lines| Box::new(Credits::new(lines, 0)));
    extras.returned = Units::from_iter(returned.into_iter().flatten().filter(|units| units.quantity > 0)).to_vec();
}
