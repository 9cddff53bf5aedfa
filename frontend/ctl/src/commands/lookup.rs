//! Reads what a command needs besides its own request: the item of a SKU, and the currency of prices.

use std::time::Duration;

use http_api::json::{Item, ItemPage, Shop};
use money::Currency;
use tokio::time::timeout;

use super::{Tools, read_query};
use crate::{
    advice,
    cli::ItemRef,
    failure::{Exit, Failure},
    http::{RequestError, StoreRequest, path_with},
    key::Key,
    output::note,
};

/// How long a finished result waits for the currency.
const CURRENCY_TIMEOUT: Duration = Duration::from_secs(5);

/// How tables show costs: as money, or as plain numbers if the shop has no currency.
#[derive(Debug, Clone, Copy, Default)]
pub struct Prices(pub Option<Currency>);

impl Prices {
    /// The prices of this shop.
    pub fn of(shop: &Shop) -> Self {
        Self(shop.currency.as_deref().and_then(Currency::from_code))
    }

    /// The prices of an order or another record that names its `currency`. Older servers name none.
    #[must_use]
    pub fn of_record(self, currency: Option<&str>) -> Self {
        Self(currency.and_then(Currency::from_code).or(self.0))
    }

    /// `€12.50` or `1250`.
    pub fn format(self, cost: u64) -> String {
        self.format_sum(cost.into())
    }

    /// The same for a sum, which may be negative.
    pub fn format_sum(self, sum: i128) -> String {
        self.0.map_or_else(|| sum.to_string(), |currency| currency.format_sum(sum))
    }

    /// `12.50` or `1250`, for spreadsheets.
    pub fn decimal(self, amount: impl Into<i128>) -> String {
        let amount = amount.into();
        self.0.map_or_else(|| amount.to_string(), |currency| currency.major_sum(amount))
    }

    /// The code of the currency.
    pub fn code(self) -> Option<&'static str> {
        self.0.map(Currency::code)
    }
}

impl Tools {
    /// The shop's settings. Older servers have none.
    pub(super) async fn shop(&self, linearizable: bool) -> Result<Shop, Failure> {
        match self.store.send(&StoreRequest::get(path_with("/v1/shop", read_query(linearizable)))).await {
            Ok(answer) => answer.json(),
            Err(RequestError::Refused { problem, .. }) if problem.needs_upgrade() => Ok(Shop::default()),
            Err(error) => Err(self.store.failed(error, None)),
        }
    }

    /// Whether a request has to confirm what the store would presume anyway. Below level 8 it could not.
    pub(super) async fn may_be_strict(&self) -> bool {
        !self.shop(true).await.is_ok_and(|shop| shop.strict_stock.is_none())
    }

    /// Reads the currency once. It cannot fail: an order that was placed must be printed.
    pub(super) async fn prices(&mut self) -> Prices {
        if self.prices.is_none() && !self.out.is_json() {
            let shop = timeout(CURRENCY_TIMEOUT, self.shop(false)).await.ok().and_then(Result::ok);
            if shop.is_none() {
                note("the currency cannot be read, so prices are shown in minor units: see catalogctl currency");
            }
            self.prices = Some(Prices::of(&shop.unwrap_or_default()));
        }
        self.prices.unwrap_or_default()
    }

    /// The minor units of `--price`, if it is given.
    pub(super) async fn cost_of(&mut self, price: Option<&str>, key: &Key) -> Result<Option<u64>, Failure> {
        let Some(price) = price else { return Ok(None) };
        let shop = self.shop(true).await.map_err(|failure| before_write(failure, key))?;
        let Prices(Some(currency)) = *self.prices.insert(Prices::of(&shop)) else {
            return Err(Failure::refused(
                "--price needs a currency, and the shop has none: set one, as with catalogctl currency USD",
            ));
        };
        parse_price(price, currency).map(Some)
    }

    /// The item with this SKU. A client that may only browse finds only what is on sale.
    pub(super) async fn find_sku(&self, sku: &str, linearizable: bool) -> Result<Item, Failure> {
        let path = path_with("/v1/items", [("sku", sku.to_owned())].into_iter().chain(read_query(linearizable)));
        let page: ItemPage = match self.store.send(&StoreRequest::get(format!("{path}&on_sale=any"))).await {
            Ok(answer) => answer.json()?,
            Err(RequestError::Refused { problem, .. }) if matches!(problem.status, 401 | 403) => {
                self.store.read(StoreRequest::get(path)).await?
            }
            Err(error) => return Err(self.store.failed(error, None)),
        };
        page.items.into_iter().next().ok_or_else(|| Failure::refused(advice::unknown_sku(sku)))
    }

    /// The number of the item in `--item`.
    pub(super) async fn item_filter(&self, item: Option<&ItemRef>) -> Result<Option<u64>, Failure> {
        let Some(item) = item else { return Ok(None) };
        self.number_of(item).await.map(Some)
    }

    /// The number of an item to read.
    pub(super) async fn number_of(&self, item: &ItemRef) -> Result<u64, Failure> {
        match item {
            ItemRef::Number(number) => Ok(*number),
            ItemRef::Sku(sku) => Ok(self.find_sku(sku, false).await?.item_number),
        }
    }

    /// The number of the item that a write is to change.
    pub(super) async fn number_to_change(&mut self, item: &ItemRef, key: &Key) -> Result<u64, Failure> {
        let sku = match item {
            ItemRef::Number(number) => return Ok(*number),
            ItemRef::Sku(sku) => sku,
        };
        let found = self.find_sku(sku, true).await.map_err(|failure| match before_write(failure, key) {
            refused @ Failure::Exit(Exit::Refused, _) if key.is_given => {
                refused.and("; to learn what an earlier run with this key did, repeat it with the item's number")
            }
            other => other,
        })?;
        // By the time of a retry the SKU may be gone, or another item's.
        let mut words = self.arguments.iter_mut().filter(|word| word.strip_prefix("sku:") == Some(sku));
        if let (Some(word), None) = (words.next(), words.next()) {
            *word = found.item_number.to_string();
        }
        Ok(found.item_number)
    }
}

/// The minor units of a price such as `12.50`.
pub(super) fn parse_price(price: &str, currency: Currency) -> Result<u64, Failure> {
    currency.parse(price).map_err(|why| {
        Failure::usage(format_args!("the price {price:?} {why}; prices here look like {}", currency.format(123_450)))
    })
}

/// The failure of a read that a write depends on.
pub(super) fn before_write(failure: Failure, key: &Key) -> Failure {
    match failure {
        Failure::Exit(Exit::Unavailable, why) if key.is_given => Failure::unknown(format_args!(
            "{why}; an earlier run with this key may have taken effect, so run it again with the same key"
        )),
        other => other,
    }
}
