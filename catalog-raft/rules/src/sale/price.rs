//! The second step of a sale: prices each line, and builds the order's rows.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    Item, OrderLine,
    v2::{BasketFault, BasketLine, MAX_LINE_ID, Outcome, Terms},
};

use super::{
    Sale,
    resolve::{AskedLine, Request},
};
use crate::{
    baskets::{
        amounts::{checked_sum, spread},
        refusal,
        rows::basket_of,
    },
    context::Context,
    units::Units,
};

/// Prices a resolved purchase. `asked` holds the requested quantity of each item or kit.
pub(super) fn price(context: &Context<'_>, request: &Request<'_>, asked: Units) -> Result<Sale, Outcome> {
    let purchase = request.purchase;
    let new_terms = || {
        let mut terms = Terms::new();
        terms.reference = purchase.reference.clone();
        terms.channel = purchase.channel.clone();
        terms
    };
    if request.needs_basket {
        let mut terms = new_terms();
        let rows = price_basket(context, request, &mut terms)?;
        return Ok(Sale::priced(rows, Some(Arc::new(terms))));
    }
    let row = |&(item, quantity): &(&Item, u64)| OrderLine {
        item_number: item.item_number,
        title: item.title.clone(),
        quantity,
        unit_cost: item.cost,
    };
    let mut rows: Vec<_> = request.items.iter().map(row).collect();
    let has_terms = purchase.reference.is_some() || purchase.channel.is_some() || !purchase.unit_costs.is_empty();
    let terms = has_terms.then(|| Arc::new(set_own_costs(request, &mut rows, new_terms())));
    Ok(Sale { rows, terms, units: asked, from: Vec::new() })
}

/// Replaces the rows' list prices with the custom prices in the request, and records the list prices in `terms`.
fn set_own_costs(request: &Request<'_>, rows: &mut [OrderLine], mut terms: Terms) -> Terms {
    for row in rows {
        let line = request.lines.iter().find(|line| line.item_number == row.item_number);
        if let Some(own_cost) = line.and_then(|line| line.unit_cost) {
            terms.list_costs.push((row.item_number, row.unit_cost));
            row.unit_cost = own_cost;
        }
    }
    terms
}

fn price_basket(context: &Context<'_>, request: &Request<'_>, terms: &mut Terms) -> Result<Vec<OrderLine>, Outcome> {
    let lines = request.lines.iter().enumerate().map(|(at, line)| basket_line(context, at, line));
    let mut lines = lines.collect::<Result<Vec<_>, _>>()?;
    let mut ids = BTreeSet::new();
    if !lines.iter().all(|line| (1..=MAX_LINE_ID).contains(&line.id.len()) && ids.insert(&line.id)) {
        return Err(Outcome::Invalid);
    }
    take_off(request.purchase.discount.unwrap_or(0), &mut lines)?;
    let list_cost = |item_number| context.view.item(item_number).map(|item| item.cost);
    for line in &mut lines {
        line.list_cost = list_cost(line.item_number).filter(|cost| cost.saturating_mul(line.quantity) != line.total);
    }
    let (basket, rows) = basket_of(lines)?;
    for row in &rows {
        let other_cost = list_cost(row.item_number).filter(|cost| *cost != row.unit_cost);
        terms.list_costs.extend(other_cost.map(|cost| (row.item_number, cost)));
    }
    terms.list_costs.dedup();
    terms.basket = Some(Box::new(basket));
    Ok(rows)
}

fn basket_line(context: &Context<'_>, at: usize, asked: &AskedLine<'_>) -> Result<BasketLine, Outcome> {
    let item = context.view.item(asked.item_number).expect("it was resolved");
    let total = match (asked.terms.and_then(|terms| terms.total), asked.unit_cost) {
        (Some(_), Some(_)) => return Err(Outcome::Invalid),
        (Some(total), None) => total,
        (None, unit_cost) => unit_cost.unwrap_or(item.cost).saturating_mul(asked.quantity),
    };
    let id = asked.terms.and_then(|terms| terms.id.clone()).unwrap_or_else(|| default_id(at));
    let mut line = BasketLine::new(id, item.item_number, item.title.clone(), asked.quantity, total);
    if let Some(profile) = context.view.profiles.get(item.item_number) {
        line.sku = profile.sku.clone();
        line.options = profile.options.unpack();
        line.fee = profile.fee;
    }
    line.parts = context.view.priced_parts(item.item_number);
    Ok(line)
}

/// The default id of the line at index `at`: its position counted from 1.
pub(crate) fn default_id(at: usize) -> Arc<str> {
    (at + 1).to_string().into()
}

/// Spreads a discount over the goods, in proportion to their totals. Whatever exceeds them is spread over the fees.
pub(crate) fn take_off(discount: u64, lines: &mut [BasketLine]) -> Result<(), Outcome> {
    let sum = checked_sum(lines.iter().map(|line| line.total))?;
    if discount > sum {
        return Err(refusal(BasketFault::DiscountTooLarge, |refusal| refusal.left = sum));
    }
    let (fees, goods): (Vec<_>, Vec<_>) = lines.iter_mut().partition(|line| line.fee);
    let mut left = discount;
    for lines in [goods, fees] {
        let totals: Vec<_> = lines.iter().map(|line| line.total).collect();
        let amount = left.min(totals.iter().sum());
        left -= amount;
        for (line, share) in lines.into_iter().zip(spread(amount, &totals)) {
            line.total -= share;
            line.discount = share;
        }
    }
    Ok(())
}
