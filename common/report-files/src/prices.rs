//! Formats amounts for people and for spreadsheets.

use http_api::json::Shop;
use money::Currency;

/// Formats prices: in a currency, or as plain minor units if there is no currency.
#[derive(Debug, Clone, Copy, Default)]
pub struct Prices(pub Option<Currency>);

impl Prices {
    /// Returns the price format for the shop's currency.
    pub fn of(shop: &Shop) -> Self {
        Self(shop.currency.as_deref().and_then(Currency::from_code))
    }

    /// Returns the price format for a record, such as an order, that has its own `currency`. Falls back to `self`,
    /// because a record may have been stored without a currency.
    #[must_use]
    pub fn of_record(self, currency: Option<&str>) -> Self {
        Self(currency.and_then(Currency::from_code).or(self.0))
    }

    /// Formats a price in minor units as `€12.50`, or as `1250` without a currency.
    pub fn format(self, cost: u64) -> String {
        self.format_sum(cost.into())
    }

    /// Formats a sum in minor units, which may be negative, as `€12.50`, or as `1250` without a currency.
    pub fn format_sum(self, sum: i128) -> String {
        self.0.map_or_else(|| sum.to_string(), |currency| currency.format_sum(sum))
    }

    /// Formats an amount for spreadsheets, without a symbol: `12.50`, or `1250` without a currency.
    pub fn decimal(self, amount: impl Into<i128>) -> String {
        let amount = amount.into();
        self.0.map_or_else(|| amount.to_string(), |currency| currency.major_sum(amount))
    }

    /// Returns the ISO 4217 code of the currency, if there is one.
    pub fn code(self) -> Option<&'static str> {
        self.0.map(Currency::code)
    }
}
