//! `add-stock`: adds or removes units, including promised units that have not arrived yet.

use catalog_model::v2::MAIN;
use http_api::json::{Item, ItemChange};

use super::{Tools, body, items};
use crate::{cli::AddStock, failure::Failure, http::StoreRequest, prompt, stock};

pub async fn add_stock(tools: &mut Tools, args: AddStock) -> Result<(), Failure> {
    let key = args.key.get();
    let item_number = tools.number_to_change(&args.item, &key).await?;
    let is_open = args.arrived.is_none() && !args.promised && args.delta > 0;
    let arrived = if is_open && prompt::can_ask() {
        ask_about_promised(tools, item_number, args.location.as_deref().unwrap_or(MAIN)).await?
    } else {
        args.arrived
    };
    let change = ItemChange {
        add_quantity: Some(args.delta.into()),
        location: args.location,
        promised: args.promised.then_some(true),
        arrived,
        accept_shortage: args.accept_shortage.then_some(true),
        reason: args.why.reason,
        ..ItemChange::default()
    };
    let request = StoreRequest::patch(format!("/v1/items/{item_number}"), body(&change), &key.text);
    let mut item: Item = items::write(tools, request, &key).await?.json()?;
    items::warn_if_untracked(&item);
    // The response lacks the promised units that these options change, so read the full stock. Ignore a failure,
    // because the token may not be allowed to read.
    if (args.promised || arrived.is_some())
        && let Ok(Some(now)) = stock::read(&tools.store, item_number).await
    {
        item = item.with_stock(now);
    }
    items::print(tools, &item).await
}

/// Asks the user whether the delivery contains the item's promised (preorder) units. Returns `None` without asking if
/// none are promised at `location`, or if the stock cannot be read.
async fn ask_about_promised(tools: &mut Tools, item_number: u64, location: &str) -> Result<Option<bool>, Failure> {
    let Ok(Some(stock)) = stock::read(&tools.store, item_number).await else { return Ok(None) };
    let there = stock.locations.iter().find(|there| there.location == location);
    let Some(units) = there.map_or(stock.promised, |there| there.promised) else { return Ok(None) };
    let answer = prompt::yes_or_no(format_args!("{units} are promised: does this delivery bring those units?"))?;
    tools.retry.add("--arrived", if answer { "yes" } else { "no" });
    Ok(Some(answer))
}
