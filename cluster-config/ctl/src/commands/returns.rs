//! `return` and `cancel`.

use catalog_model::CommandId;
use http_api::json::{Cancellation, Cancelled, NewReturn, ReturnLine};
use reqwest::Method;

use super::{
    Tools,
    doubts::{self, Draft, Subject},
    orders,
};
use crate::{
    cli::{ItemRef, LineWord, Return, UnitsToReturn, lines_of, units_to_return},
    failure::Failure,
    http::{RequestError, StoreRequest},
    key::{self, Key},
};

/// Converts arguments into the lines of a shipment, reallocation or transfer. Returns `None` if there are no arguments,
/// which for an order means all its remaining units.
pub fn unpriced_lines(words: &[LineWord]) -> Result<Option<Vec<ReturnLine>>, Failure> {
    let lines = lines_of(words)?.into_iter().map(|(item, units)| {
        let (item_number, sku) = item.fields();
        ReturnLine { item_number, sku, quantity: units.quantity.into(), line: None }
    });
    Ok((!words.is_empty()).then(|| lines.collect()))
}

fn return_line(UnitsToReturn { line, item, quantity }: UnitsToReturn) -> ReturnLine {
    let (item_number, sku) = item.as_ref().map(ItemRef::fields).unwrap_or_default();
    ReturnLine { item_number, sku, quantity: quantity.into(), line }
}

pub async fn take_back(tools: &mut Tools, units: &Return) -> Result<(), Failure> {
    let lines = units_to_return(&units.lines)?;
    let request = NewReturn {
        if_returned: units.if_returned.map(Into::into),
        lines: (!lines.is_empty()).then(|| lines.into_iter().map(return_line).collect()),
        restock: (units.restock || units.no_restock).then_some(units.restock),
        reason: units.why.reason.clone(),
        location: units.location.clone(),
        unshipped: (units.unshipped || units.shipped).then_some(units.unshipped),
        missing: units.missing,
    };
    let path = key::path("/v1/orders", &units.order) + "/returns";
    let mut draft = Draft::new(Subject::Return, Method::POST, path, &request, units.key.get());
    let answer = doubts::write(tools, &mut draft).await?;
    orders::print(tools, &answer.json()?).await
}

pub async fn cancel(
    tools: &mut Tools,
    order: &str,
    unless_bought: bool,
    restock_shipped: Option<bool>,
    reason: Option<String>,
) -> Result<(), Failure> {
    if key::is_near_id(order) && !is_known(tools, order).await? {
        return Err(Failure::refused(format_args!(
            "{order} looks like an incomplete or mistyped id, and nothing was cancelled: copy the id from catalogctl orders. If it \
             really is a key that you want to block, run catalogctl cancel {}",
            key::order_id(order)
        )));
    }
    let request = Cancellation { unless_bought: unless_bought.then_some(true), reason, restock_shipped };
    let path = key::path("/v1/orders", order) + "/cancel";
    let mut draft = Draft::new(Subject::Cancellation, Method::POST, path, &request, Key::fresh());
    let sent = doubts::send(tools, &mut draft).await;
    let answer = sent.map_err(|stop| stop.into_failure(&draft, |error, _| tools.repeatable_failed(error)))?;
    let cancelled: Cancelled = answer.json()?;
    if tools.out.is_json() {
        return tools.out.json(&cancelled);
    }
    match &cancelled.order {
        Some(order) => {
            let which = if draft.body["restock_shipped"] == false { "unshipped " } else { "" };
            tools.out.line(format_args!("order {} is cancelled, and its {which}units are taken back", cancelled.id))?;
            orders::print(tools, order).await
        }
        None => {
            let kind = if CommandId::parse(order).is_some() { "id" } else { "key" };
            tools.out.line(format_args!(
                "no order was found for {order}; this {kind} is now blocked, and any hold under it has ended"
            ))
        }
    }
}

/// Whether the store has, or had, an order or a hold with this key.
async fn is_known(tools: &Tools, key: &str) -> Result<bool, Failure> {
    // Check holds first, because a hold can become an order between the two reads.
    for collection in ["/v1/holds", "/v1/orders"] {
        match tools.store.send(&StoreRequest::get(key::path(collection, key))).await {
            Ok(_) => return Ok(true),
            Err(RequestError::Refused { problem, .. }) if problem.flag("cancelled") || problem.flag("released") => {
                return Ok(true);
            }
            Err(RequestError::Refused { problem, .. }) if problem.status == 404 => {}
            Err(error) => return Err(tools.store.failed(error, None)),
        }
    }
    Ok(false)
}
