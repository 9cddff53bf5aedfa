//! `add-stock`: adds or removes units, including promised units that have not arrived yet.

use http_api::json::{Item, ItemChange};
use reqwest::Method;

use super::{
    Tools,
    doubts::{self, Draft, Subject},
    items,
};
use crate::{cli::AddStock, failure::Failure, stock};

pub async fn add_stock(tools: &mut Tools, args: AddStock) -> Result<(), Failure> {
    let key = args.key.get();
    let item_number = tools.number_to_change(&args.item, &key).await?;
    let change = ItemChange {
        add_quantity: Some(args.delta.into()),
        location: args.location,
        promised: args.promised.then_some(true),
        arrived: args.arrived,
        accept_shortage: args.accept_shortage.then_some(true),
        reason: args.why.reason,
        ..ItemChange::default()
    };
    let mut draft = Draft::new(Subject::Delivery, Method::PATCH, format!("/v1/items/{item_number}"), &change, key);
    let mut item: Item = doubts::write(tools, &mut draft).await?.json()?;
    items::warn_if_untracked(&item);
    // The response lacks the promised units that these options change, so read the full stock. Ignore a failure,
    // because the token may not be allowed to read.
    if (args.promised || draft.body["arrived"].is_boolean())
        && let Ok(Some(now)) = stock::read(&tools.store, item_number).await
    {
        item = item.with_stock(now);
    }
    items::print(tools, &item).await
}
