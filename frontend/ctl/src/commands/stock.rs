//! `set-stock`: sets the units on hand to what was counted.

use http_api::json::{Counted, Item, ItemPage, Stock, StockBatch, StockCount, StockRow, StockWarning};
use serde::Serialize;

use super::{Tools, body, items};
use crate::{
    cli::{ItemRef, SetStock},
    failure::Failure,
    http::StoreRequest,
    key,
    output::warn,
    problem::Problem,
    prompt, stock,
};

const COUNT_AGAIN: &str = "if your count includes those, run it again with --on-shelf";

pub async fn set_stock(tools: &mut Tools, args: &SetStock) -> Result<(), Failure> {
    let key = args.key.get();
    let meaning = includes_committed(tools, args).await?;
    let is_shelf = meaning == Some(true);
    let is_clear = meaning.is_some();
    let count = StockCount {
        accept_shortage: args.options.accept_shortage.then_some(true),
        on_hand: (!is_shelf).then(|| args.quantity.into()),
        without_committed: (meaning == Some(false)).then_some(true),
        on_shelf: is_shelf.then(|| args.quantity.into()),
        if_on_shelf: args.if_on_shelf.map(Into::into),
        location: args.location.clone(),
        if_on_hand: args.if_on_hand.map(Into::into),
        end_holds: args.options.end_holds.then_some(true),
        reason: args.options.reason.clone(),
    };
    let item_number = match &args.item {
        ItemRef::Number(number) => *number,
        ItemRef::Sku(sku) => {
            let counted = set_by_sku(tools, sku, count, &key).await?;
            let Some(item) = read_item(tools, &args.item).await? else {
                return print_unread(tools, &counted, is_clear || !is_unclear(&counted.warnings));
            };
            warn_if_committed(&item, args, is_clear);
            return print(tools, &item, counted.ended_holds).await;
        }
    };
    let path = format!("/v1/items/{item_number}");
    let request = StoreRequest::put(format!("{path}/stock"), body(&count), &key.text).repeated(key.is_given);
    let counted: Stock = tools.write(&request).await.map_err(|error| tools.write_failed(error, &key))?.json()?;
    let request = StoreRequest::get(path).not_before(counted.revision);
    let Some(item) = tools.store.read_unless::<Item>(request, Problem::is_denied).await? else {
        return print_unread(tools, &counted, is_clear || !is_unclear(&counted.warnings));
    };
    let mut item = item.with_stock(counted.clone());
    if counted.committed.is_none() && tools.shop(false).await.is_ok_and(|shop| shop.shipments.is_some()) {
        item.committed = stock::read(&tools.store, item_number).await.ok().flatten().and_then(|stock| stock.committed);
    }
    warn_if_committed(&item, args, is_clear);
    print(tools, &item, counted.ended_holds.unwrap_or(0)).await
}

/// Sends a stock count that names the item by SKU. The SKU is not resolved to a number first, so a retry sends the same
/// request even if the SKU has moved to another item.
async fn set_by_sku(tools: &mut Tools, sku: &str, count: StockCount, key: &key::Key) -> Result<Counted, Failure> {
    let StockCount { end_holds, accept_shortage, reason, .. } = count;
    let row = StockRow {
        sku: Some(sku.to_owned()),
        on_hand: count.on_hand,
        on_shelf: count.on_shelf,
        if_on_hand: count.if_on_hand,
        if_on_shelf: count.if_on_shelf,
        location: count.location,
        without_committed: count.without_committed,
        ..StockRow::default()
    };
    let body = body(&StockBatch { counts: vec![row], end_holds, accept_shortage, reason });
    items::write(tools, StoreRequest::post("/v1/stock:batch", body, &key.text), key).await?.json()
}

/// Reads an item together with its current stock. Returns `None` if the token may not read items.
async fn read_item(tools: &Tools, item: &ItemRef) -> Result<Option<Item>, Failure> {
    if tools.store.read_unless::<ItemPage>(StoreRequest::get("/v1/items?limit=1"), Problem::is_denied).await?.is_none()
    {
        return Ok(None);
    }
    let item = tools.item(item, true).await?;
    let now = stock::latest(&tools.store, item.item_number).await.map_err(|error| tools.store.failed(error, None))?;
    Ok(Some(item.with_stock(now)))
}

/// Whether the counted quantity includes units that are sold but not shipped, according to the options or the user's
/// answer to a prompt. `None` if neither says.
async fn includes_committed(tools: &mut Tools, args: &SetStock) -> Result<Option<bool>, Failure> {
    if args.on_shelf || args.without_committed {
        return Ok(Some(args.on_shelf));
    }
    let item = if prompt::can_ask() { read_item(tools, &args.item).await? } else { None };
    let Some(units) = item.and_then(|item| committed(&item, args)) else { return Ok(None) };
    let answer = prompt::yes_or_no(format_args!("{units} are sold and not shipped: does your count include them?"))?;
    tools.retry.add_flag(if answer { "--on-shelf" } else { "--without-committed" });
    Ok(Some(answer))
}

/// Returns the number of sold but unshipped units at the counted location, or `None` if there are none.
fn committed(item: &Item, args: &SetStock) -> Option<u64> {
    let there = item.locations.iter().find(|there| Some(&there.location) == args.location.as_ref());
    there.map_or(item.committed, |there| there.committed).filter(|units| *units > 0)
}

fn warn_if_committed(item: &Item, args: &SetStock, is_clear: bool) {
    if !is_clear && let Some(units) = committed(item, args) {
        warn(format_args!("units that are sold and not shipped: {units}; {COUNT_AGAIN}"));
    }
}

fn is_unclear(warnings: &[StockWarning]) -> bool {
    warnings.iter().any(|warning| warning.code == "count-unclear")
}

/// Prints the result of a count from the write's response alone, for a token that may not read the item.
fn print_unread(tools: &mut Tools, response: &impl Serialize, is_clear: bool) -> Result<(), Failure> {
    if !is_clear {
        warn(format_args!("some units are sold and not shipped; {COUNT_AGAIN}"));
    }
    tools.out.json_or_line(response, "the count is saved")
}

async fn print(tools: &mut Tools, item: &Item, ended_holds: u64) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct CountedItem<'a> {
        #[serde(flatten)]
        item: &'a Item,
        ended_holds: u64,
    }
    items::warn_if_untracked(item);
    if tools.out.is_json() {
        return tools.out.json(&CountedItem { item, ended_holds });
    }
    items::print(tools, item).await?;
    if ended_holds > 0 {
        tools.out.line(format_args!("holds ended: {ended_holds}"))?;
    }
    Ok(())
}
