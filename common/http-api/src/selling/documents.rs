//! Converts orders, holds and the outcomes of commands about them to documents.

use catalog_model::{
    Line, MAX_NUMBER, OrderId, OrderLine, Revision,
    v2::{
        Allocation, Fulfilment, HoldDetails, HoldState, LineOptions, LineSkus, OrderDetails, OrderState, Outcome, Terms,
    },
};

use super::{
    baskets::{basket_of, discount_of},
    invalid,
};
use crate::{
    backend::Decided,
    json,
    key::Key,
    notes::{cancellation_warnings, with_notes},
    problem::Problem,
    refusals::{TOO_LARGE, not_placed, refusal_of},
    time::rfc3339,
};

/// The order that a command placed or changed, or the error if the command was refused.
pub fn order_of(outcome: &Outcome) -> Result<json::Order, Problem> {
    let (Outcome::Placed(order) | Outcome::Returned(order) | Outcome::Refunded(order)) = outcome else {
        return Err(refusal(outcome));
    };
    Ok(order.into())
}

/// The order after a return, or the error if the return was refused.
pub fn return_of(outcome: &Outcome) -> Result<json::Order, Problem> {
    if *outcome == Outcome::TooLarge {
        let detail =
            format!("the stock of an item would exceed {MAX_NUMBER}, and nothing was taken back: lower its stock");
        return Err(TOO_LARGE.because(detail));
    }
    order_of(outcome)
}

/// The response to cancelling the order `id`, or the error if the cancellation was refused.
pub fn cancellation_of(id: OrderId, outcome: &Outcome) -> Result<json::Cancelled, Problem> {
    let order = if *outcome == Outcome::Voided { None } else { Some(return_of(outcome)?) };
    let stored = order.iter().flat_map(|order| order.warnings.iter().cloned());
    let warnings = stored.chain(cancellation_warnings(outcome)).collect();
    Ok(json::Cancelled { id: id.to_string(), cancelled: true, order, warnings })
}

/// The hold `id` after a command, or the error if the command was refused.
pub fn hold_of(id: OrderId, outcome: &Outcome) -> Result<json::Hold, Problem> {
    if let Outcome::Held(hold) = outcome { Ok((&**hold).into()) } else { Err(hold_refusal(id, outcome)) }
}

/// The error for a refused command about the hold `id`. If the hold was already bought, the error names the order.
pub fn hold_refusal(id: OrderId, outcome: &Outcome) -> Problem {
    if *outcome == Outcome::AlreadyBought { refusal(outcome).with("order", id.to_string()) } else { refusal(outcome) }
}

/// The error for a refused command about an order or a hold.
pub fn refusal(outcome: &Outcome) -> Problem {
    if *outcome == Outcome::TooLarge {
        return TOO_LARGE.because(format!("the order's total would exceed {MAX_NUMBER}: split the order"));
    }
    let problem = if *outcome == Outcome::Invalid { None } else { refusal_of(outcome) };
    let detail = "the order cannot be carried out as it stands, and nothing was done: check it against /openapi.json";
    problem.unwrap_or_else(|| invalid(detail))
}

/// Builds a page of orders. `more` says whether another page follows.
pub fn order_page(orders: &[OrderDetails], more: bool, revision: Revision) -> json::OrderPage {
    let next = if more { orders.last().map(|last| last.order.version.to_string()) } else { None };
    json::OrderPage { orders: orders.iter().map(Into::into).collect(), next, revision }
}

/// Builds a page of holds. `more` says whether another page follows.
pub fn hold_page(holds: &[HoldDetails], more: bool, revision: Revision) -> json::HoldPage {
    let next = if more { holds.last().map(|last| last.id.to_string()) } else { None };
    json::HoldPage { holds: holds.iter().map(Into::into).collect(), next, revision }
}

/// Builds the response to a batch of orders from the result of each order.
pub fn batch_answer(results: Vec<(Key, Decided)>) -> json::OrderBatchAnswer {
    let answers = results.iter().filter_map(|(_, decided)| decided.as_ref().ok());
    let revision = answers.map(|placed| placed.answer.version.revision).max().unwrap_or(0);
    let entry = |(key, decided): (Key, Decided)| {
        let order = decided.map_err(|why| not_placed(&why, &key)).and_then(|placed| {
            let mut outcome = placed.answer.outcome;
            let notes = outcome.take_notes();
            order_of(&outcome).map_err(|problem| with_notes(problem, &outcome, &notes))
        });
        let (status, order, problem) = match order {
            Ok(order) => (201, Some(order), None),
            Err(problem) => (problem.status, None, Some(problem.value())),
        };
        json::OrderBatchOutcome { status, idempotency_key: key.text, order, problem }
    };
    json::OrderBatchAnswer { orders: results.into_iter().map(entry).collect(), revision }
}

impl From<&OrderDetails> for json::Order {
    fn from(details: &OrderDetails) -> Self {
        let OrderDetails { order, buyer, returned, .. } = details;
        let units = |&Line { item_number, quantity }| json::UnitsOfItem { item_number, quantity };
        let shipping = details.shipping.as_deref();
        let shows_credits =
            details.basket().is_some() || details.credits.is_some() || details.cancelled || !returned.is_empty();
        Self {
            fulfilment: shipping.map(|shipping| match shipping.fulfilment() {
                Fulfilment::Unshipped => json::Fulfilment::Unshipped,
                Fulfilment::PartlyShipped => json::Fulfilment::PartlyShipped,
                Fulfilment::Shipped => json::Fulfilment::Shipped,
            }),
            shipped: shipping.map(|shipping| shipping.shipped.iter().map(units).collect()),
            to_ship: shipping.map(|shipping| shipping.to_ship.iter().map(Into::into).collect()),
            references: shipping.iter().flat_map(|shipping| &shipping.references).map(ToString::to_string).collect(),
            shipments: shipping.iter().flat_map(|shipping| &shipping.shipments).map(Into::into).collect(),
            id: order.id.to_string(),
            lines: lines_of(&order.lines, &details.skus, &details.options, &details.from, details.terms.as_deref()),
            reference: reference_of(details.terms.as_deref()),
            channel: channel_of(details.terms.as_deref()),
            reported: details.reported.as_deref().map(|order| Box::new(order.into())),
            warnings: details.warnings.iter().map(Into::into).collect(),
            waiting_for: shipping.iter().flat_map(|shipping| &shipping.waiting_for).map(Into::into).collect(),
            without_shipping: shipping.iter().flat_map(|shipping| &shipping.without_shipping).map(units).collect(),
            currency: details.currency.as_deref().map(Into::into),
            total: order.total(),
            revision: order.version.revision,
            time: rfc3339(order.time_ms),
            customer: buyer.customer.as_deref().map(Into::into),
            note: buyer.note.as_deref().map(Into::into),
            returned: returned.iter().map(units).collect(),
            basket: basket_of(details.basket(), &details.skus, details.credits.as_deref()),
            discount: discount_of(details.basket()),
            returned_total: shows_credits.then(|| details.returned_total()),
            return_amount: None,
            refunded: shows_credits.then(|| details.refunded()),
            erased: details.erased.then_some(true),
            state: Some(match details.state() {
                OrderState::Placed => json::OrderState::Placed,
                OrderState::PartlyReturned => json::OrderState::PartlyReturned,
                OrderState::Returned => json::OrderState::Returned,
                OrderState::Cancelled => json::OrderState::Cancelled,
            }),
        }
    }
}

impl From<&HoldDetails> for json::Hold {
    fn from(hold: &HoldDetails) -> Self {
        Self {
            id: hold.id.to_string(),
            lines: lines_of(&hold.lines, &hold.skus, &hold.options, &hold.from, hold.terms.as_deref()),
            reference: reference_of(hold.terms.as_deref()),
            channel: channel_of(hold.terms.as_deref()),
            currency: hold.currency.as_deref().map(Into::into),
            total: hold.total(),
            // Round up, because 0 means that the hold has expired.
            seconds_left: hold.left_ms.div_ceil(1000),
            revision: hold.version.revision,
            time: rfc3339(hold.time_ms),
            customer: hold.buyer.customer.as_deref().map(Into::into),
            note: hold.buyer.note.as_deref().map(Into::into),
            state: Some(state_of(hold)),
            position: hold.position,
            ticket: hold.ticket,
            basket: basket_of(hold.basket(), &hold.skus, None),
            discount: discount_of(hold.basket()),
            by: hold.by.as_deref().map(Into::into),
            waiting_for: hold.waiting_for.iter().map(Into::into).collect(),
        }
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
fn state_of(hold: &HoldDetails) -> json::HoldState {
    match hold.state() {
        HoldState::Held => json::HoldState::Held,
        HoldState::Ended => json::HoldState::Ended,
        HoldState::Waiting => json::HoldState::Waiting,
        HoldState::SoldOut => json::HoldState::SoldOut,
        HoldState::TimedOut => json::HoldState::TimedOut,
        HoldState::Withdrawn => json::HoldState::Withdrawn,
        _ => json::HoldState::Ended,
    }
}

fn reference_of(terms: Option<&Terms>) -> Option<String> {
    terms?.reference.as_deref().map(Into::into)
}

fn channel_of(terms: Option<&Terms>) -> Option<String> {
    terms?.channel.as_deref().map(Into::into)
}

fn lines_of(
    lines: &[OrderLine],
    skus: &LineSkus,
    options: &LineOptions,
    from: &[Allocation],
    terms: Option<&Terms>,
) -> Vec<json::OrderLine> {
    let document = |(at, line): (usize, &OrderLine)| {
        let OrderLine { item_number, quantity, unit_cost, .. } = *line;
        let sku = skus.binary_search_by_key(&item_number, |(number, _)| *number).ok().map(|at| skus[at].1.to_string());
        let options = options.iter().find(|(number, _)| *number == item_number).map(|(_, texts)| texts.into());
        let title = (*line.title).to_owned();
        let options = options.unwrap_or_default();
        // Allocations to locations are recorded per item. Skip the units that earlier rows of the same item have used.
        let earlier = lines[..at].iter().rev().take_while(|other| other.item_number == item_number);
        let mut skipped = earlier.map(|other| other.quantity).sum::<u64>();
        let mut left = quantity;
        let from = from.iter().filter(|units| units.item_number == item_number).filter_map(|units| {
            let quantity = units.quantity.saturating_sub(skipped).min(left);
            skipped = skipped.saturating_sub(units.quantity);
            left -= quantity;
            (quantity > 0).then(|| json::UnitsAt { location: units.location.to_string(), quantity })
        });
        let from = from.collect();
        let list_cost = terms.and_then(|terms| terms.list_cost(item_number));
        let line = terms.and_then(|terms| terms.basket.as_ref()?.line_of(at)).map(|line| line.id.to_string());
        json::OrderLine { item_number, title, quantity, unit_cost, sku, options, from, list_cost, line }
    };
    lines.iter().enumerate().map(document).collect()
}
