//! `buy`, and the printing of a single order.

use http_api::json::{BasketLine, NewLine, NewOrder, Order, OrderLine, OrderState, Shipment, UnitsToShip};
use plain_text::shown;
use report_files::{Prices, orders::state};
use reqwest::Method;
use server_kit::table::{Align, Columns};

use super::{
    Tools, baskets,
    doubts::{self, Draft, Subject},
    reported,
};
use crate::{
    cli::{Buy, BuyerOptions, Charge, SaleLine, SaleWord, sale_lines},
    failure::Failure,
    http::{RequestError, StoreRequest, path_with},
    key::{self, Key},
    warnings,
};

/// Converts the arguments of `buy` or `hold` into the lines of a request.
pub fn new_lines(words: &[SaleWord]) -> Result<Vec<NewLine>, Failure> {
    let lines = sale_lines(words)?.into_iter().map(|SaleLine { item, units, id, charge }| {
        let (item_number, sku) = item.fields();
        NewLine {
            item_number,
            sku,
            quantity: units.quantity.into(),
            max_unit_cost: units.max_unit_cost.map(Into::into),
            unit_cost: if let Some(Charge::UnitCost(cost)) = charge { Some(cost.into()) } else { None },
            total: if let Some(Charge::Total(total)) = charge { Some(total.into()) } else { None },
            id,
        }
    });
    Ok(lines.collect())
}

/// Runs `buy` without `--hold`: places a new order.
pub async fn buy(tools: &mut Tools, args: &Buy) -> Result<(), Failure> {
    let BuyerOptions { customer, note, reference, channel } = args.buyer.clone();
    let (locations, split) = args.source.fields();
    let order = NewOrder {
        lines: new_lines(&args.lines)?,
        customer,
        note,
        locations,
        split,
        shipped: args.shipped.then_some(true),
        reference,
        channel,
        discount: args.discount.map(Into::into),
    };
    let path = purchase_path("/v1/orders", args);
    let mut draft = Draft::new(Subject::Purchase, Method::POST, path, &order, args.key.get());
    let sent = doubts::send(tools, &mut draft).await;
    let answer = sent.map_err(|stop| stop.into_failure(&draft, |error, key| not_bought(tools, error, key)))?;
    print(tools, &answer.json()?).await
}

/// Returns `path` with the query parameters of `--ahead` and `--lost`.
pub fn purchase_path(path: &str, args: &Buy) -> String {
    path_with(path, args.ahead.then(|| ("ahead", "true".to_owned())).into_iter().chain(args.lost.query()))
}

/// Converts a failed order into the command's failure. The store keeps the idempotency keys of orders forever, so the
/// suggested retry is safe at any time.
fn not_bought(tools: &Tools, error: RequestError, key: &Key) -> Failure {
    let again = tools.retry.with_key(&key.text);
    let id = key::order_id(&key.text);
    let hint = format!(
        "run it again with the same key, and it is bought once: {again} - or see whether it was bought: catalogctl orders {id}"
    );
    tools.store.failed(error, Some(&hint))
}

pub async fn show(tools: &mut Tools, id: &str) -> Result<(), Failure> {
    key::parse(id)
        .map_err(|why| Failure::refused(format_args!("there is no such order: {why}; see catalogctl orders")))?;
    let order: Order = tools.store.read(StoreRequest::get(key::path("/v1/orders", id))).await?;
    print(tools, &order).await
}

pub async fn print(tools: &mut Tools, order: &Order) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(order);
    }
    let prices = tools.prices().await.of_record(order.currency.as_deref());
    tools.out.line(format_args!("order {} of {}, total {}", order.id, order.time, prices.format(order.total)))?;
    print_lines(tools, &order.basket, &order.lines, prices)?;
    print_amount(tools, "discount", order.discount, prices)?;
    if state(order) != OrderState::Placed {
        tools.out.line(format_args!("state: {}", state(order)))?;
    }
    if !order.returned.is_empty() {
        let units = order.returned.iter().map(|units| (units.item_number, units.quantity));
        tools.out.line(format_args!("returned: {}", in_short(units)))?;
    }
    // Print these amounts only if they cannot be derived from the unit prices in the table.
    if !order.basket.is_empty() || order.refunded > Some(0) {
        print_amount(tools, "returned total", order.returned_total, prices)?;
        print_amount(tools, "refunded", order.refunded, prices)?;
    }
    print_amount(tools, "this return is worth", order.return_amount, prices)?;
    if let Some(fulfilment) = order.fulfilment {
        tools.out.line(format_args!("fulfilment: {fulfilment}"))?;
    }
    let references = order.references.iter().map(|text| shown(text)).collect::<Vec<_>>().join(", ");
    for (name, text) in [("to ship", to_ship(order)), ("waiting for", waiting_for(order)), ("references", references)] {
        if !text.is_empty() {
            tools.out.line(format_args!("{name}: {text}"))?;
        }
    }
    print_shipments(tools, &order.shipments)?;
    if order.erased == Some(true) {
        tools.out.line("customer and note: erased")?;
    }
    reported::print(tools, order, prices)?;
    print_texts(tools, [&order.channel, &order.reference, &order.customer, &order.note])?;
    // After a write, the order's warnings have already been printed on standard error.
    if !tools.has_written {
        for warning in &order.warnings {
            tools.out.line(format_args!("warning: {}", warnings::sentence(warning)))?;
        }
    }
    Ok(())
}

pub fn to_ship(order: &Order) -> String {
    units_of(order, order.to_ship.iter().flatten())
}

pub fn waiting_for(order: &Order) -> String {
    units_of(order, order.waiting_for.iter())
}

/// Formats units as `1x1 4x2`, or as `1x1 at main, 4x2 at berlin` if the order's lines have locations.
fn units_of<'a>(order: &Order, units: impl Iterator<Item = &'a UnitsToShip>) -> String {
    if order.lines.iter().all(|line| line.from.is_empty()) {
        return in_short(units.map(|units| (units.item_number, units.quantity)));
    }
    located(units)
}

fn located<'a>(units: impl Iterator<Item = &'a UnitsToShip>) -> String {
    let parts = units.map(|units| format!("{}x{} at {}", units.item_number, units.quantity, units.location));
    parts.collect::<Vec<_>>().join(", ")
}

pub fn print_shipments(tools: &mut Tools, shipments: &[Shipment]) -> Result<(), Failure> {
    for Shipment { id, lines, time, reference, cancelled } in shipments {
        let time = time.as_ref().map(|time| format!(" of {time}")).unwrap_or_default();
        let state = if cancelled.is_some() { ", cancelled" } else { "" };
        let reference = reference.as_ref().map(|text| format!(" ({})", shown(text))).unwrap_or_default();
        tools.out.line(format_args!("shipment {id}{time}{state}: {}{reference}", located(lines.iter())))?;
    }
    Ok(())
}

/// Prints `name: amount`, unless the amount is absent or 0.
pub fn print_amount(tools: &mut Tools, name: &str, amount: Option<u64>, prices: Prices) -> Result<(), Failure> {
    let Some(amount @ 1..) = amount else { return Ok(()) };
    tools.out.line(format_args!("{name}: {}", prices.format(amount)))
}

/// Prints the basket of an order or hold as a table, or its `lines` if the basket is empty.
pub fn print_lines(
    tools: &mut Tools,
    basket: &[BasketLine],
    lines: &[OrderLine],
    prices: Prices,
) -> Result<(), Failure> {
    if !basket.is_empty() {
        return tools.out.line(baskets::table(basket, lines, prices));
    }
    let [item, quantity, cost] = ["ITEM", "QUANTITY", "UNIT COST"].map(|heading| (heading, Align::Right));
    let [sku, title] = ["SKU", "TITLE"].map(|heading| (heading, Align::Left));
    let rows = lines.iter().map(|line| {
        let sku = line.sku.as_deref().unwrap_or("-").to_owned();
        let from: Vec<_> =
            line.from.iter().map(|units| format!("{} from {}", units.quantity, units.location)).collect();
        let from = if from.is_empty() { String::new() } else { format!(" ({})", from.join(", ")) };
        let listed = line.list_cost.map(|cost| format!(" (list price {})", prices.format(cost))).unwrap_or_default();
        [
            line.item_number.to_string(),
            line.quantity.to_string(),
            prices.format(line.unit_cost),
            sku,
            line.options.added_to(&line.title) + &from + &listed,
        ]
    });
    if lines.iter().any(|line| line.sku.is_some()) {
        return tools.out.line(Columns::new([item, quantity, cost, sku, title]).part(&rows.collect::<Vec<_>>()));
    }
    let rows = rows.map(|[item, quantity, cost, _, title]| [item, quantity, cost, title]);
    tools.out.line(Columns::new([item, quantity, cost, title]).part(&rows.collect::<Vec<_>>()))
}

/// Prints an order's channel, reference, customer and note, given in that order. Absent values are skipped.
pub fn print_texts(tools: &mut Tools, texts: [&Option<String>; 4]) -> Result<(), Failure> {
    for (name, text) in ["channel", "reference", "customer", "note"].into_iter().zip(texts) {
        if let Some(text) = text {
            tools.out.line(format_args!("{name}: {}", shown(text)))?;
        }
    }
    Ok(())
}

/// Formats pairs of item number and quantity as `1x1 4x2`.
pub fn in_short(units: impl Iterator<Item = (u64, u64)>) -> String {
    units.map(|(item_number, quantity)| format!("{item_number}x{quantity}")).collect::<Vec<_>>().join(" ")
}

/// Formats the ordered items as `1x1 4x2`. A kit is listed as itself, not as its parts.
pub fn ordered_items(basket: &[BasketLine], lines: &[OrderLine]) -> String {
    if basket.is_empty() {
        return in_short(lines.iter().map(|line| (line.item_number, line.quantity)));
    }
    in_short(basket.iter().map(|line| (line.item_number, line.quantity)))
}
