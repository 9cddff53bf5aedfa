//! `return` and `cancel`.

use catalog_model::CommandId;
use http_api::json::{Cancellation, Cancelled, NewReturn, ReturnLine};

use super::{Tools, body, orders};
use crate::{
    cli::{LineWord, Return, lines_of},
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    output::warn,
};

/// The lines of a return, a shipment or a transfer. `None` without any, which means all that is left of an order.
pub fn unpriced_lines(words: &[LineWord]) -> Result<Option<Vec<ReturnLine>>, Failure> {
    let lines = lines_of(words)?.into_iter().map(|(item, units)| {
        let (item_number, sku) = item.fields();
        ReturnLine { item_number, sku, quantity: units.quantity.into() }
    });
    Ok((!words.is_empty()).then(|| lines.collect()))
}

pub async fn take_back(tools: &mut Tools, units: &Return) -> Result<(), Failure> {
    let key = units.key.get();
    let body = body(&NewReturn {
        lines: unpriced_lines(&units.lines)?,
        restock: Some(!units.no_restock),
        reason: units.why.reason.clone(),
        location: units.location.clone(),
        unshipped: units.unshipped.then_some(true),
    });
    let path = key::path("/v1/orders", &units.order) + "/returns";
    let request = StoreRequest::post(path, body, &key.text).repeated(key.is_given);
    let answer = tools.write(&request).await.map_err(|error| tools.write_failed(error, &key))?;
    orders::print(tools, &answer.json()?).await
}

pub async fn cancel(
    tools: &mut Tools,
    order: &str,
    unless_bought: bool,
    reason: Option<String>,
) -> Result<(), Failure> {
    if key::is_near_id(order) && !is_known(tools, order).await? {
        return Err(Failure::refused(format_args!(
            "{order} looks like an incomplete or mistyped id, and nothing was cancelled: copy the id from catalogctl orders. If it \
             really is a key that you want to block, run catalogctl cancel {}",
            key::order_id(order)
        )));
    }
    let body = body(&Cancellation { unless_bought: unless_bought.then_some(true), reason });
    let request = StoreRequest::post(key::path("/v1/orders", order) + "/cancel", body, &key::fresh());
    let answer = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?;
    let cancelled: Cancelled = answer.json()?;
    if cancelled.order.as_ref().and_then(|order| order.shipped.as_ref()).is_some_and(|lines| !lines.is_empty()) {
        warn(
            "shipped units of this order count as back in stock: if they are not, remove them with catalogctl add-stock",
        );
    }
    if tools.out.is_json() {
        return tools.out.json(&cancelled);
    }
    match &cancelled.order {
        Some(order) => {
            tools.out.line(format_args!("order {} is cancelled, and its units are taken back", cancelled.id))?;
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

/// Whether the store knows an order or a hold with this key.
async fn is_known(tools: &Tools, key: &str) -> Result<bool, Failure> {
    // Holds come first, because a hold can become an order between the two reads.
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
