//! `set-stock`: sets the units on hand to what was counted.

use http_api::json::{Counted, Item, ItemPage, Stock, StockBatch, StockCount, StockRow};
use reqwest::Method;
use serde::Serialize;

use super::{
    Tools,
    doubts::{self, Draft, Subject},
    items,
};
use crate::{
    cli::{ItemRef, SetStock},
    failure::Failure,
    http::StoreRequest,
    problem::Problem,
    stock,
};

pub async fn set_stock(tools: &mut Tools, args: &SetStock) -> Result<(), Failure> {
    match args.item {
        ItemRef::Number(item_number) if !args.track => count_one(tools, item_number, args).await,
        _ => count_in_batch(tools, args).await,
    }
}

/// Returns a count of `quantity` units that means what the options say. It has no condition.
fn row(args: &SetStock, location: Option<&String>, quantity: u64) -> StockRow {
    let (item_number, sku) = args.item.fields();
    StockRow {
        item_number,
        sku,
        location: location.cloned(),
        on_hand: (!args.on_shelf).then(|| quantity.into()),
        on_shelf: args.on_shelf.then(|| quantity.into()),
        without_committed: args.without_committed.then_some(true),
        without_withdrawn: args.without_withdrawn.then_some(true),
        overwrite: args.overwrite.then_some(true),
        tracked: args.track.then_some(true),
        ..StockRow::default()
    }
}

async fn count_one(tools: &mut Tools, item_number: u64, args: &SetStock) -> Result<(), Failure> {
    let row = row(args, args.location.as_ref(), args.quantity);
    let count = StockCount {
        on_hand: row.on_hand,
        on_shelf: row.on_shelf,
        location: row.location,
        without_committed: row.without_committed,
        without_withdrawn: row.without_withdrawn,
        overwrite: row.overwrite,
        tracked: row.tracked,
        if_on_hand: args.if_on_hand.map(Into::into),
        if_on_shelf: args.if_on_shelf.map(Into::into),
        end_holds: args.options.end_holds.then_some(true),
        accept_shortage: args.options.accept_shortage.then_some(true),
        reason: args.options.reason.clone(),
    };
    let path = format!("/v1/items/{item_number}");
    let mut draft = Draft::new(Subject::Count, Method::PUT, format!("{path}/stock"), &count, args.key.get());
    let counted: Stock = doubts::write(tools, &mut draft).await?.json()?;
    let request = StoreRequest::get(path).not_before(counted.revision);
    let Some(item) = tools.store.read_unless::<Item>(request, Problem::is_denied).await? else {
        return print_unread(tools, &counted);
    };
    let ended_holds = counted.ended_holds.unwrap_or(0);
    print(tools, &item.with_stock(counted), ended_holds).await
}

/// Sends the count as a batch, which can have several shelves, and can name the item by SKU. The SKU is not resolved to
/// a number first, so a retry sends the same request even if the SKU has moved to another item.
async fn count_in_batch(tools: &mut Tools, args: &SetStock) -> Result<(), Failure> {
    let first = StockRow {
        if_on_hand: args.if_on_hand.map(Into::into),
        if_on_shelf: args.if_on_shelf.map(Into::into),
        ..row(args, args.location.as_ref(), args.quantity)
    };
    let others = args.also.iter().map(|(location, quantity)| row(args, Some(location), *quantity));
    let batch = StockBatch {
        counts: [first].into_iter().chain(others).collect(),
        end_holds: args.options.end_holds.then_some(true),
        accept_shortage: args.options.accept_shortage.then_some(true),
        reason: args.options.reason.clone(),
        overwrite: None,
    };
    let key = args.key.get();
    let mut draft = Draft::new(Subject::Count, Method::POST, "/v1/stock:batch", &batch, key.clone());
    if !args.also.is_empty() {
        draft = draft.part_of(&key);
    }
    let counted: Counted = doubts::write(tools, &mut draft).await?.json()?;
    match read_item(tools, &args.item).await? {
        Some(item) => print(tools, &item, counted.ended_holds).await,
        None => print_unread(tools, &counted),
    }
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

/// Prints the result of a count from the write's response alone, for a token that may not read the item.
fn print_unread(tools: &mut Tools, response: &impl Serialize) -> Result<(), Failure> {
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
