//! The extra reads that commands need: finding an item by its SKU, and the shop's currency.

use std::time::Duration;

use http_api::json::{Item, ItemPage, Shop};
use money::Currency;
use report_files::Prices;
use tokio::time::timeout;

use super::{Tools, read_query};
use crate::{
    advice,
    cli::ItemRef,
    failure::{Exit, Failure},
    http::{StoreRequest, path_with},
    key::Key,
    output::note,
    problem::Problem,
};

/// How long to wait for the shop's currency before printing a result with prices in minor units.
const CURRENCY_TIMEOUT: Duration = Duration::from_secs(5);

impl Tools {
    /// Reads the shop's settings.
    pub(super) async fn shop(&self, linearizable: bool) -> Result<Shop, Failure> {
        let request = StoreRequest::get(path_with("/v1/shop", read_query(linearizable)));
        self.store.read(request).await
    }

    /// Returns the price format, reading the shop's currency on first use. Falls back to minor units instead of
    /// failing, because an order that was placed must still be printed.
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

    /// Converts the value of `--price`, if given, to minor units of the shop's currency.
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

    /// Finds the item with this SKU. A client with only the permission `browse` finds only items that are on sale.
    pub(super) async fn find_sku(&self, sku: &str, linearizable: bool) -> Result<Item, Failure> {
        let path = path_with("/v1/items", [("sku", sku.to_owned())].into_iter().chain(read_query(linearizable)));
        let request = StoreRequest::get(format!("{path}&on_sale=any"));
        let page: ItemPage = match self.store.read_unless(request, Problem::is_denied).await? {
            Some(page) => page,
            None => self.store.read(StoreRequest::get(path)).await?,
        };
        page.items.into_iter().next().ok_or_else(|| Failure::refused(advice::unknown_sku(sku)))
    }

    /// Reads an item by its number or its SKU.
    pub(super) async fn item(&self, item: &ItemRef, linearizable: bool) -> Result<Item, Failure> {
        let path = match item {
            ItemRef::Number(number) => path_with(&format!("/v1/items/{number}"), read_query(linearizable)),
            ItemRef::Sku(sku) => return self.find_sku(sku, linearizable).await,
        };
        self.store.read(StoreRequest::get(path)).await
    }

    /// Resolves the value of `--item`, if given, to an item number.
    pub(super) async fn item_filter(&self, item: Option<&ItemRef>) -> Result<Option<u64>, Failure> {
        let Some(item) = item else { return Ok(None) };
        self.number_of(item, false).await.map(Some)
    }

    /// Resolves an item number or SKU to an item number, for a read. The SKU may be looked up in a cache.
    pub(super) async fn number_of(&self, item: &ItemRef, linearizable: bool) -> Result<u64, Failure> {
        match item {
            ItemRef::Number(number) => Ok(*number),
            ItemRef::Sku(sku) => Ok(self.find_sku(sku, linearizable).await?.item_number),
        }
    }

    /// Resolves an item number or SKU to an item number, for a write. The SKU is looked up with a linearizable read.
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
        // Replace the SKU with the item number in the command line for retries. By the time of a retry, the SKU may
        // have been removed or given to another item.
        let mut words = self.retry.words_mut().filter(|word| word.strip_prefix("sku:") == Some(sku));
        if let (Some(word), None) = (words.next(), words.next()) {
            *word = found.item_number.to_string();
        }
        Ok(found.item_number)
    }
}

/// Converts a price such as `12.50` to minor units.
pub(super) fn parse_price(price: &str, currency: Currency) -> Result<u64, Failure> {
    currency.parse(price).map_err(|why| {
        Failure::usage(format_args!("the price {price:?} {why}; prices here look like {}", currency.format(123_450)))
    })
}

/// Adjusts the failure of a read that precedes a write. If the store is unavailable and `--key` was given, the outcome
/// is unknown, because an earlier run with that key may have made the write.
pub(super) fn before_write(failure: Failure, key: &Key) -> Failure {
    match failure {
        Failure::Exit(Exit::Unavailable, why) if key.is_given => Failure::unknown(format_args!(
            "{why}; an earlier run with this key may have taken effect, so run it again with the same key"
        )),
        other => other,
    }
}
