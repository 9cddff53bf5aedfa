//! The second step of a sale: what each line costs, and the rows that follow from that.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    OrderLine,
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
};

pub(super) fn price(context: &Context<'_>, request: &Request<'_>) -> Result<Sale, Outcome> {
    let purchase = request.purchase;
    let mut terms = Terms::new();
    terms.reference = purchase.reference.clone();
    terms.channel = purchase.channel.clone();
    let rows = match request.needs_basket {
        true => price_basket(context, request, &mut terms)?,
        false => price_items(request, &mut terms),
    };
    let has_terms =
        request.needs_basket || terms.reference.is_some() || terms.channel.is_some() || !purchase.unit_costs.is_empty();
    Ok(Sale::priced(rows, has_terms.then(|| Arc::new(terms))))
}

/// One row for each item.
fn price_items(request: &Request<'_>, terms: &mut Terms) -> Vec<OrderLine> {
    let mut rows = Vec::with_capacity(request.items.len());
    for &(item, quantity) in &request.items {
        let item_number = item.item_number;
        let own_cost =
            request.lines.iter().find(|line| line.item_number == item_number).and_then(|line| line.unit_cost);
        if own_cost.is_some() {
            terms.list_costs.push((item_number, item.cost));
        }
        let unit_cost = own_cost.unwrap_or(item.cost);
        rows.push(OrderLine { item_number, title: item.title.clone(), quantity, unit_cost });
    }
    rows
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
        line.options = profile.options.clone();
    }
    line.parts = context.view.priced_parts(item.item_number);
    Ok(line)
}

/// The id of the line at this position, unless it has its own.
pub(crate) fn default_id(at: usize) -> Arc<str> {
    (at + 1).to_string().into()
}

/// Spreads a discount over the lines, in proportion to their totals.
pub(crate) fn take_off(discount: u64, lines: &mut [BasketLine]) -> Result<(), Outcome> {
    let totals: Vec<_> = lines.iter().map(|line| line.total).collect();
    let sum = checked_sum(totals.iter().copied())?;
    if discount > sum {
        return Err(refusal(BasketFault::DiscountTooLarge, |refusal| refusal.left = sum));
    }
    for (line, share) in lines.iter_mut().zip(spread(discount, &totals)) {
        line.total -= share;
        line.discount = share;
    }
    Ok(())
}
