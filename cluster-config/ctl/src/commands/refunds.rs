//! `refund`: records money that was paid back without a return of goods.

use http_api::json::{NewRefund, Order};
use money::Currency;

use super::{
    Tools, body, items,
    lookup::{before_write, parse_price},
    orders,
};
use crate::{
    cli::Refund,
    failure::Failure,
    http::StoreRequest,
    key::{self, Key},
};

pub async fn refund(tools: &mut Tools, args: Refund) -> Result<(), Failure> {
    let key = args.key.get();
    let order_path = key::path("/v1/orders", &args.order);
    let amount = match &args.price {
        Some(price) => parse_price(price, currency_of_order(tools, &order_path, &key).await?)?,
        None => args.amount.ok_or_else(|| Failure::usage("say how much to refund: give an amount, or --price"))?,
    };
    let refund = NewRefund { amount: amount.into(), line: args.line, reason: args.why.reason };
    let request = StoreRequest::post(order_path + "/refunds", body(&refund), &key.text);
    let order = items::write(tools, request, &key).await?.json()?;
    orders::print(tools, &order).await
}

/// Reads the currency in which the order was placed. The shop may since have switched to a currency with a different
/// number of decimals.
async fn currency_of_order(tools: &Tools, order_path: &str, key: &Key) -> Result<Currency, Failure> {
    let request = StoreRequest::get(format!("{order_path}?read=linearizable"));
    let order: Order = tools.store.read(request).await.map_err(|failure| before_write(failure, key))?;
    order.currency.as_deref().and_then(Currency::from_code).ok_or_else(|| {
        Failure::refused("--price needs a currency, and the order has none: give the amount in minor units instead")
    })
}
