//! `return` and `cancel`.

use std::collections::BTreeMap;

use catalog_model::CommandId;
use http_api::json::{Cancellation, Cancelled, NewReturn, Order, ReturnLine};

use super::{Tools, body, orders};
use crate::{
    cli::{ItemRef, LineWord, Return, UnitsToReturn, lines_of, units_to_return},
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    output::warn,
    prompt,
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
    let key = units.key.get();
    let lines = units_to_return(&units.lines)?;
    let mut unshipped = (units.unshipped || units.shipped).then_some(units.unshipped);
    if unshipped.is_none() && prompt::can_ask() {
        unshipped = ask_which_units(tools, &units.order, &lines).await?;
    }
    let body = body(&NewReturn {
        if_returned: units.if_returned.map(Into::into),
        lines: (!lines.is_empty()).then(|| lines.into_iter().map(return_line).collect()),
        restock: Some(!units.no_restock),
        reason: units.why.reason.clone(),
        location: units.location.clone(),
        unshipped,
        missing: units.missing,
    });
    let path = key::path("/v1/orders", &units.order) + "/returns";
    let answer = super::items::write(tools, StoreRequest::post(path, body, &key.text), &key).await?;
    orders::print(tools, &answer.json()?).await
}

pub async fn cancel(
    tools: &mut Tools,
    order: &str,
    unless_bought: bool,
    mut restock_shipped: Option<bool>,
    reason: Option<String>,
) -> Result<(), Failure> {
    if key::is_near_id(order) && !is_known(tools, order).await? {
        return Err(Failure::refused(format_args!(
            "{order} looks like an incomplete or mistyped id, and nothing was cancelled: copy the id from catalogctl orders. If it \
             really is a key that you want to block, run catalogctl cancel {}",
            key::order_id(order)
        )));
    }
    if restock_shipped.is_none() && !unless_bought && prompt::can_ask() {
        restock_shipped = ask_about_shipped(tools, order).await?;
    }
    let body = body(&Cancellation { unless_bought: unless_bought.then_some(true), reason, restock_shipped });
    let request = StoreRequest::post(key::path("/v1/orders", order) + "/cancel", body, &key::fresh());
    let answer = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?;
    let cancelled: Cancelled = answer.json()?;
    if cancelled.warnings.iter().any(|warning| warning.code == "cancellation-unclear") {
        warn(
            "shipped units of this order count as back in stock: if they are not, remove them with catalogctl add-stock",
        );
    }
    if tools.out.is_json() {
        return tools.out.json(&cancelled);
    }
    match &cancelled.order {
        Some(order) => {
            let which = if restock_shipped == Some(false) { "unshipped " } else { "" };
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

/// Reads an order by its id or key. Returns `None` if the order does not exist, or the token may not read it.
pub(super) async fn read_order(tools: &Tools, key: &str) -> Result<Option<Order>, Failure> {
    tools.store.read_unless(StoreRequest::get(key::path("/v1/orders", key) + "?read=linearizable"), |_| true).await
}

/// Returns the item numbers and quantities that physically come back for one line of a return. A kit is expanded into
/// its parts.
fn physical_units(order: &Order, units: &UnitsToReturn) -> Vec<(u64, u64)> {
    let is_named = |line: Option<&String>, item_number: u64, sku: Option<&String>| {
        let is_item = units.item.as_ref().is_none_or(|item| match item {
            ItemRef::Number(number) => item_number == *number,
            ItemRef::Sku(wanted) => sku == Some(wanted),
        });
        is_item && line.zip(units.line.as_ref()).is_none_or(|(id, wanted)| id == wanted)
    };
    let mut kits = order.basket.iter().filter(|line| !line.parts.is_empty());
    if let Some(kit) = kits.find(|kit| is_named(Some(&kit.id), kit.item_number, kit.sku.as_ref())) {
        return kit.parts.iter().map(|part| (part.item_number, part.quantity.saturating_mul(units.quantity))).collect();
    }
    let row = order.lines.iter().find(|row| is_named(row.line.as_ref(), row.item_number, row.sku.as_ref()));
    row.map(|row| (row.item_number, units.quantity)).into_iter().collect()
}

/// Asks the user whether a return is of shipped or unshipped units. Returns `Some(true)` for unshipped units, and
/// `None` without asking if the answer would make no difference.
async fn ask_which_units(tools: &mut Tools, key: &str, lines: &[UnitsToReturn]) -> Result<Option<bool>, Failure> {
    let Some(order) = read_order(tools, key).await? else { return Ok(None) };
    if order.reported.is_some() {
        return Ok(None);
    }
    let mut wanted = BTreeMap::<u64, u64>::new();
    for (item_number, quantity) in lines.iter().flat_map(|units| physical_units(&order, units)) {
        let sum = wanted.entry(item_number).or_default();
        *sum = sum.saturating_add(quantity);
    }
    let unclear = wanted.into_iter().find_map(|(item_number, quantity)| {
        let bought: u64 = order.lines.iter().filter(|row| row.item_number == item_number).map(|row| row.quantity).sum();
        let to_ship = order.to_ship.iter().flatten().filter(|units| units.item_number == item_number);
        let here: u64 = to_ship.map(|units| units.quantity).sum();
        let returned = order.returned.iter().find(|units| units.item_number == item_number);
        let out = bought.saturating_sub(here + returned.map_or(0, |units| units.quantity));
        (out > 0 && here > 0 && quantity < out + here).then_some((item_number, out, here))
    });
    let Some((item_number, out, here)) = unclear else { return Ok(None) };
    let shipped = prompt::yes_or_no(format_args!(
        "item {item_number} has {out} shipped and {here} left to ship: is this a return of shipped units?"
    ))?;
    tools.retry.add_flag(if shipped { "--shipped" } else { "--unshipped" });
    Ok(Some(!shipped))
}

/// Whether an item of the order is physically shipped. Items such as postage count as shipped, but can never be put
/// back on a shelf.
fn needs_shipping(order: &Order, item_number: u64) -> bool {
    order.without_shipping.iter().all(|units| units.item_number != item_number)
}

/// Asks the user whether the shipped units of a cancelled order are back on the shelf. Returns `None` without asking if
/// the customer has no shipped units.
async fn ask_about_shipped(tools: &mut Tools, key: &str) -> Result<Option<bool>, Failure> {
    let Some(order) = read_order(tools, key).await? else { return Ok(None) };
    let Some(to_ship) = &order.to_ship else { return Ok(None) };
    let sold = order.lines.iter().filter(|line| needs_shipping(&order, line.item_number));
    let returned = order.returned.iter().filter(|units| needs_shipping(&order, units.item_number));
    let here = to_ship.iter().map(|units| units.quantity).chain(returned.map(|units| units.quantity));
    let out = here.fold(sold.map(|line| line.quantity).sum(), u64::saturating_sub);
    if out == 0 {
        return Ok(None);
    }
    let are_back = prompt::yes_or_no(format_args!("the order has {out} shipped: are they back on the shelf?"))?;
    tools.retry.add("--restock-shipped", if are_back { "yes" } else { "no" });
    Ok(Some(are_back))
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
