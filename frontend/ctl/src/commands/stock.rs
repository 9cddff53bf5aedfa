//! `set-stock`: sets the units on hand to what was counted.

use http_api::json::{Counted, Item, Stock, StockBatch, StockCount, StockRow};
use serde::Serialize;
use tokio::time::Instant;

use super::{Tools, body, items};
use crate::{
    advice,
    cli::{ItemRef, SetStock},
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    legacy_stock::{self, ChangeResult},
    output::{note, warn},
    stock,
};

pub async fn set_stock(tools: &mut Tools, args: &SetStock) -> Result<(), Failure> {
    let key = args.key.get();
    let count = StockCount {
        on_hand: (!args.on_shelf).then(|| args.quantity.into()),
        on_shelf: args.on_shelf.then(|| args.quantity.into()),
        if_on_shelf: args.if_on_shelf.map(Into::into),
        location: args.location.clone(),
        if_on_hand: args.if_on_hand.map(Into::into),
        end_holds: args.options.end_holds.then_some(true),
        reason: args.options.reason.clone(),
    };
    let is_of_warehouse = args.on_shelf || args.if_on_shelf.is_some() || args.location.is_some();
    let item_number = match &args.item {
        ItemRef::Number(number) => *number,
        ItemRef::Sku(sku) => return set_by_sku(tools, sku, count, &key).await,
    };
    let path = format!("/v1/items/{item_number}");
    let request = StoreRequest::put(format!("{path}/stock"), body(&count), &key.text).repeated(key.is_given);
    let counted: Stock = match tools.write(&request).await {
        Ok(answer) => answer.json()?,
        Err(RequestError::Refused { problem, .. }) if problem.needs_upgrade() && !is_of_warehouse => {
            if key.is_given {
                return Err(Failure::refused(
                    "set-stock --key needs level 6: leave it out, or run catalogctl upgrade finish",
                ));
            }
            return set_by_difference(tools, item_number, args).await;
        }
        Err(error) => return Err(tools.write_failed(error, &key)),
    };
    let item = tools.store.read(StoreRequest::get(path).not_before(counted.revision)).await?;
    let mut item = stock::merge(item, &counted);
    if counted.committed.is_none() && tools.shop(false).await.is_ok_and(|shop| shop.shipments.is_some()) {
        item.committed = stock::read(&tools.store, item_number).await.ok().flatten().and_then(|stock| stock.committed);
    }
    warn_if_committed(&item, args.on_shelf);
    print(tools, &item, counted.ended_holds.unwrap_or(0)).await
}

/// Sends the SKU itself, so that a retry is the same count even if the SKU has moved.
async fn set_by_sku(tools: &mut Tools, sku: &str, count: StockCount, key: &key::Key) -> Result<(), Failure> {
    let StockCount { on_hand, on_shelf, if_on_hand, if_on_shelf, location, end_holds, reason } = count;
    let is_shelf = on_shelf.is_some();
    let counts = vec![StockRow {
        item_number: None,
        sku: Some(sku.to_owned()),
        add_quantity: None,
        on_hand,
        on_shelf,
        if_on_hand,
        if_on_shelf,
        location,
    }];
    let body = body(&StockBatch { counts, end_holds, reason });
    let request = StoreRequest::post("/v1/stock:batch", body, &key.text).repeated(key.is_given);
    let counted: Counted = tools.write(&request).await.map_err(|error| tools.write_failed(error, key))?.json()?;
    let item = tools.find_sku(sku, true).await?;
    let now = tools.store.read(StoreRequest::get(format!("/v1/items/{}/stock", item.item_number))).await?;
    let item = stock::merge(item, &now);
    warn_if_committed(&item, is_shelf);
    print(tools, &item, counted.ended_holds).await
}

fn warn_if_committed(item: &Item, is_shelf: bool) {
    if let Some(units) = item.committed.filter(|units| *units > 0 && !is_shelf) {
        warn(format_args!(
            "units that are sold and not shipped: {units}; if your count includes those, run it again with --on-shelf"
        ));
    }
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

/// Sets the stock below level 6, and reports what was sold meanwhile.
async fn set_by_difference(tools: &mut Tools, item_number: u64, args: &SetStock) -> Result<(), Failure> {
    let quantity = args.quantity;
    if args.options.reason.is_some() {
        note(legacy_stock::REASON_IGNORED);
    }
    let hint = format!(
        "check the item (catalogctl show {item_number}), and run this again if its stock is not what you counted"
    );
    let deadline = Instant::now() + tools.store.timeout();
    let mut first = None;
    loop {
        let item =
            legacy_stock::read(&tools.store, item_number).await.map_err(|error| tools.store.failed(error, None))?;
        let Some(read) = item else {
            return Err(Failure::refused(format_args!("there is no item {item_number}: see catalogctl list")));
        };
        read.check_no_holds().map_err(Failure::refused)?;
        let last = read.item.quantity;
        if args.if_on_hand.is_some_and(|expected| expected != last) {
            return Err(Failure::refused(advice::stock_changed(item_number, last)));
        }
        let first = *first.get_or_insert(last);
        let result = match read.change_to(quantity, key::fresh()) {
            None => ChangeResult::Done(Box::new(read.item)),
            Some(change) => {
                let sent = change.send(&tools.store, false).await;
                sent.map_err(|error| tools.store.failed(error, Some(&hint)))?
            }
        };
        match result {
            ChangeResult::Done(item) => {
                if first != last {
                    note(format_args!(
                        "while this ran, orders or other changes moved the stock from {first} to {last}. It is {quantity} now. If you \
                         counted units that were sold meanwhile, remove them with catalogctl add-stock"
                    ));
                }
                tools.has_written = true;
                return print(tools, &Item { held: Some(0), on_hand: Some(quantity), ..*item }, 0).await;
            }
            ChangeResult::Conflict if Instant::now() >= deadline => {
                let why = format!("somebody else changed item {item_number} each time");
                return Err(tools.store.failed(RequestError::Unavailable(why), None));
            }
            ChangeResult::Conflict => {}
        }
    }
}
