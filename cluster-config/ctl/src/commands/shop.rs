//! `shop` and `currency`.

use http_api::json::{ItemPage, OrderPage, Shop, ShopChange};
use plain_text::shown;
use report_files::Prices;
use reqwest::Method;

use super::{
    Tools,
    doubts::{self, Draft, Subject},
    retention,
};
use crate::{
    cli::{self, NewCurrency},
    failure::Failure,
    http::StoreRequest,
    key::Key,
    output::{many, note, warn},
};

/// The price, in minor units, that `currency` uses as its example if it finds no item with a price.
const EXAMPLE_COST: u64 = 1250;

pub async fn shop(tools: &mut Tools, args: cli::Shop) -> Result<(), Failure> {
    let days = args.erase_after_days.and_then(|to| to.0);
    if let Some(days) = days {
        retention::confirm(tools, days, args.yes).await?;
    }
    let change = ShopChange {
        name: args.name.map(|name| Some(name).filter(|name| !name.is_empty())),
        shipments: args.shipments,
        low_stock: args.low_stock.map(|units| Some(units.into())),
        erase_after_days: args.erase_after_days.map(|to| to.0.map(|days| u64::from(days).into())),
        confirm_erasure: days.map(|_| true),
        ..ShopChange::default()
    };
    let shop = read_or_change(tools, &change, args.key.get()).await?;
    if days.is_some() {
        note("the store erases in the background: catalogctl retention shows how far it is");
    }
    if tools.out.is_json() {
        return tools.out.json(&shop);
    }
    for (label, value) in [("name", shop.name), ("currency", shop.currency)] {
        tools.out.line(format_args!("{label:<10}{}", shown(value.as_deref().unwrap_or("-"))))?;
    }
    shop.low_stock.map_or(Ok(()), |units| tools.out.line(format_args!("low stock {units}")))?;
    if let Some(days) = shop.erase_after_days {
        tools.out.line(format_args!("erasure   after {}", many(days.into(), "day")))?;
    }
    shop.shipments.map_or(Ok(()), |_| tools.out.line("shipments yes"))
}

pub async fn currency(tools: &mut Tools, new: Option<NewCurrency>, keep_prices: bool, key: Key) -> Result<(), Failure> {
    let currency = new.map(|new| new.0.map(|currency| currency.to_string()));
    let before = if new.is_some() { tools.shop(true).await.ok() } else { None };
    let change = ShopChange { currency, keep_prices: keep_prices.then_some(true), ..ShopChange::default() };
    let shop = read_or_change(tools, &change, key).await?;
    if let Some(before) = before.filter(|before| before.currency != shop.currency) {
        warn_of_orders(tools, &before, &shop).await;
    }
    if tools.out.is_json() {
        return tools.out.json(&shop);
    }
    let Some(code) = &shop.currency else {
        return tools.out.line("the shop has no currency: set one, as with catalogctl currency USD");
    };
    tools.out.line(format_args!("the currency is {code}"))?;
    // Read some items for an example price. Ignore a failure, because the currency has been set regardless.
    let page = tools.store.read::<ItemPage>(StoreRequest::get("/v1/items?limit=20")).await;
    let prices = Prices::of(&shop);
    let Some(item) = page.iter().flat_map(|page| &page.items).find(|item| item.cost > 0) else {
        return tools.out.line(format_args!("a cost of {EXAMPLE_COST} reads {}", prices.format(EXAMPLE_COST)));
    };
    let preface = if new.is_some() { "no cost was converted: " } else { "" };
    let price = prices.format(item.cost);
    tools.out.line(format_args!("{preface}item {} costs {}, which reads {price}", item.item_number, item.cost))
}

/// Warns how a change of the shop's currency affects earlier orders. Prints nothing if the store is known to have no
/// orders.
async fn warn_of_orders(tools: &Tools, before: &Shop, now: &Shop) {
    let orders = tools.store.read::<OrderPage>(StoreRequest::get("/v1/orders?limit=1&read=linearizable")).await;
    if orders.is_ok_and(|page| page.orders.is_empty()) {
        return;
    }
    let code = now.currency.as_deref().unwrap_or("no currency");
    match &before.currency {
        Some(former) if now.former_currencies.contains_key(former) => warn(format_args!(
            "the orders and holds that were made in {former} stay in {former}, and sales are reported for each currency"
        )),
        Some(former) => warn(format_args!(
            "the upgrade is not finished, so the orders that were placed in {former} now read as in {code}: to keep their \
             currency, set {former} again, run catalogctl upgrade finish, and then change it"
        )),
        None => warn(format_args!("the orders that were placed without a currency are in {code} from now on")),
    }
}

async fn read_or_change(tools: &mut Tools, change: &ShopChange, key: Key) -> Result<Shop, Failure> {
    if *change == ShopChange::default() {
        return tools.shop(false).await;
    }
    doubts::write(tools, &mut Draft::new(Subject::Shop, Method::PATCH, "/v1/shop", change, key)).await?.json()
}
