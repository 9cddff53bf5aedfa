//! The answers that are more than yes or no: an order's line, a location, a price and a count.

use std::collections::BTreeMap;

use catalog_model::{MAX_NUMBER, v2::MAIN};
use http_api::json::{BasketLine, Order};
use plain_text::shown;
use report_files::Prices;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Draft, Stop, Subject};
use crate::{
    commands::{Tools, body},
    failure::Failure,
    http::StoreRequest,
    output::note,
    problem::Problem,
    prompt, stock,
};

fn item_of(problem: &Problem) -> u64 {
    problem.fields["item_number"].as_u64().unwrap_or(0)
}

fn units(text: &str, least: u64, most: u64) -> Result<u64, String> {
    let units = text.parse().ok().filter(|units| (least..=most).contains(units));
    units.ok_or_else(|| format!("give a whole number from {least} to {most}"))
}

/// Asks which line the returned units of an item belong to. Returns false if the order's lines cannot be read.
pub async fn line(tools: &mut Tools, draft: &mut Draft, problem: &Problem, question: &str) -> Result<bool, Failure> {
    let request = StoreRequest::get(format!("{}?read=linearizable", draft.path.trim_end_matches("/returns")));
    let Ok(order) = tools.store.read::<Order>(request).await else { return Ok(false) };
    let item_number = item_of(problem);
    let has_item = |line: &&BasketLine| {
        line.item_number == item_number || line.parts.iter().any(|part| part.item_number == item_number)
    };
    let choices: Vec<_> = order.basket.iter().filter(has_item).collect();
    let mut lines = draft.body["lines"].as_array().cloned().unwrap_or_else(|| unshipped_lines(&order));
    let Some(at) = position_of_item(tools, &lines, &order, item_number).await.filter(|_| !choices.is_empty()) else {
        return Ok(false);
    };

    let prices = tools.prices().await.of_record(order.currency.as_deref());
    for BasketLine { id, title, quantity, total, returned, .. } in &choices {
        let total = prices.format(*total);
        note(format_args!("  line {}: {quantity} x {} for {total}, {returned} returned", shown(id), shown(title)));
    }
    let chosen = prompt::value(question, |text| {
        choices.iter().find(|line| line.id == text).ok_or_else(|| "give the id of one of these lines".to_owned())
    })?;
    let wanted = lines[at]["quantity"].as_u64().unwrap_or(1);
    let quantity = match wanted {
        1 => 1,
        _ => prompt::value(format_args!("how many of the {wanted} are of that line?"), |text| units(text, 1, wanted))?,
    };

    let mut named = json!({"line": chosen.id, "quantity": quantity});
    if chosen.item_number != item_number {
        named["item_number"] = item_number.into();
    }
    if quantity == wanted {
        lines.remove(at);
    } else {
        lines[at]["quantity"] = (wanted - quantity).into();
    }
    lines.push(named);
    draft.body["lines"] = lines.into();
    draft.retry_by_hand();
    Ok(true)
}

/// The lines that `return --unshipped` means if it names none.
fn unshipped_lines(order: &Order) -> Vec<Value> {
    let mut by_item = BTreeMap::<u64, u64>::new();
    for units in order.to_ship.iter().flatten() {
        *by_item.entry(units.item_number).or_default() += units.quantity;
    }
    by_item
        .into_iter()
        .map(|(item_number, quantity)| json!({"item_number": item_number, "quantity": quantity}))
        .collect()
}

/// Finds the line of a return that names only this item: by its number, its SKU in the order, or its present SKU.
async fn position_of_item(tools: &Tools, lines: &[Value], order: &Order, item_number: u64) -> Option<usize> {
    let rows = order.lines.iter().map(|row| (row.item_number, row.sku.as_deref()));
    let sold: Vec<_> = rows.chain(order.basket.iter().map(|line| (line.item_number, line.sku.as_deref()))).collect();
    for (at, line) in lines.iter().enumerate().filter(|(_, line)| line["line"].is_null()) {
        let named = match line["sku"].as_str() {
            None => line["item_number"].as_u64(),
            Some(sku) => match sold.iter().find(|(_, recorded)| *recorded == Some(sku)) {
                Some((number, _)) => Some(*number),
                None => tools.find_sku(sku, true).await.ok().map(|item| item.item_number),
            },
        };
        if named == Some(item_number) {
            return Some(at);
        }
    }
    None
}

/// Asks from which location the units of a sale have left.
pub async fn location(tools: &mut Tools, draft: &mut Draft, problem: &Problem, question: &str) -> Result<(), Failure> {
    // Ignore a failed read: a till's token may be allowed to buy but not to read the stock.
    let stock = stock::read(&tools.store, item_of(problem)).await.ok().flatten();
    let known = stock.map(|stock| stock.locations).unwrap_or_default();
    for there in &known {
        note(format_args!("  {}: {} on the shelf", there.location, there.on_shelf.unwrap_or(there.on_hand)));
    }
    let code = prompt::value(question, |text| {
        if known.is_empty() || known.iter().any(|there| there.location == text) {
            http_api::locations::parse_code(text).map(|code| code.to_string())
        } else {
            Err("give the code of one of these locations".to_owned())
        }
    })?;
    draft.body["locations"] = json!([code]);
    draft.record(&mut tools.retry, &["--location", &code]);
    Ok(())
}

/// Asks for the price of an item that goes on sale.
pub async fn price(tools: &mut Tools, draft: &mut Draft, question: &str) -> Result<(), Failure> {
    let Prices(currency) = Prices::of(&tools.shop(true).await.unwrap_or_default());
    let unit = currency.map_or("minor units, such as cents", |currency| currency.code());
    let question = format!("{question} Give it in {unit}; 0 makes it free");
    let cost = prompt::value(question, |text| match currency {
        Some(currency) => currency.parse(text).map_err(|why| format!("the price {why}")),
        None => units(text, 0, MAX_NUMBER),
    })?;
    draft.body["cost"] = cost.into();
    draft.record(&mut tools.retry, &["--cost", &cost.to_string()]);
    Ok(())
}

/// Asks for the count of one shelf that tracking needs. A batch of counts gains a row. A change of the item waits for
/// a count of its own, which asks for the other shelves.
pub async fn count(tools: &mut Tools, draft: &mut Draft, problem: &Problem, question: &str) -> Result<(), Stop> {
    let item_number = item_of(problem);
    let location = problem.fields["location"].as_str().unwrap_or(MAIN);
    let on_shelf = prompt::value(question, |text| units(text, 0, MAX_NUMBER))?;
    let row = json!({"item_number": item_number, "location": location, "on_shelf": on_shelf, "tracked": true});
    draft.retry_by_hand();
    if let Some(rows) = draft.body.get_mut("counts").and_then(Value::as_array_mut) {
        rows.push(row);
        return Ok(());
    }
    let batch = json!({"counts": [row]});
    let key = draft.key.for_answer(&body(&batch));
    let mut count = Draft::new(Subject::Count, Method::POST, "/v1/stock:batch", &batch, key).part_of(draft.retry_key());
    Box::pin(super::send(tools, &mut count)).await?;
    note(format_args!("the count of item {item_number} is saved, and its stock is tracked"));
    // The change itself is still to come, and its refusal is a definite one.
    tools.has_written = false;
    Ok(())
}
