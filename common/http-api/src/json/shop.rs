//! Documents of `/v1/shop`.

use std::collections::BTreeMap;

use catalog_model::v2;
use money::Currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, schema};
use crate::object::nullable;

/// The settings of the shop. Settings that have no value are omitted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shop {
    /// The shop's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub name: Option<String>,
    /// The ISO 4217 code of the shop's currency. All prices are in its minor unit, such as cents.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// The number of decimal places of the currency. With 2, a `cost` of 1250 means 12.50.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub decimals: Option<u32>,
    /// The number of decimal places of each currency that the shop used earlier, by currency code. Older orders are in
    /// these currencies.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub former_currencies: BTreeMap<String, u32>,
    /// True if the shop tracks shipments: the units of new orders stay committed until they are shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipments: Option<bool>,
    /// The web page marks an item as low on stock if it has at most this many available units. The default is 5.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub low_stock: Option<u64>,
    /// The origins from which the web page may load images. They are set in this front end's layout (configuration
    /// file).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub image_origins: Vec<String>,
    /// A setting of release 1.5.0, which has no effect once the upgrade from that release is finished: the store then
    /// always refuses ambiguous requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub strict_stock: Option<bool>,
    /// The store erases the personal data of orders that are older than this many days.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub erase_after_days: Option<u32>,
    /// True if the store was restored and has not been reopened yet. It then takes only orders, holds and shipments
    /// that are marked as `lost`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub closed: Option<bool>,
}

/// A change of the shop's settings, with at least one field. Null removes a setting.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(min_properties = 1)]
pub struct ShopChange {
    /// The shop's new name.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub name: Option<Option<String>>,
    /// The ISO 4217 code of the new currency. Changing or removing a currency needs `keep_prices`.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, pattern = "^[A-Za-z]{3}$")]
    pub currency: Option<Option<String>>,
    /// Turns the tracking of shipments on or off. It cannot be turned off while units are sold but not yet shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shipments: Option<bool>,
    /// The web page marks an item as low on stock if it has at most this many available units. With 0, only sold-out
    /// items are marked.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub low_stock: Option<Option<Integer>>,
    /// A setting of release 1.5.0. Once the upgrade from that release is finished, true changes nothing, and false gets
    /// 422.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub strict_stock: Option<bool>,
    /// Erases the personal data of orders older than this many days: immediately, and again every day. Setting a number
    /// needs `confirm_erasure`.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 36500)]
    pub erase_after_days: Option<Option<Integer>>,
    /// Confirms a number in `erase_after_days`. Unless this is true, such a request changes nothing, and gets 409 with
    /// a `preview` of what would be erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confirm_erasure: Option<bool>,
    /// Confirms that every item keeps its `cost` as a number, which then counts in the new currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = false)]
    pub keep_prices: Option<bool>,
    /// False reopens a store that is closed after a restore. True gets 422, because only a loss of data closes a store.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed: Option<bool>,
}

impl From<&v2::Shop> for Shop {
    fn from(shop: &v2::Shop) -> Self {
        let code = shop.currency.as_deref();
        let former = shop.former_currencies.iter().filter(|(_, former)| Some(&**former) != code);
        let former = former.filter_map(|(_, former)| Currency::from_code(former));
        Self {
            former_currencies: former.map(|currency| (currency.to_string(), currency.decimals().into())).collect(),
            name: shop.name.as_deref().map(Into::into),
            shipments: shop.shipments.then_some(true),
            strict_stock: shop.strict_stock.then_some(true),
            low_stock: shop.low_stock,
            erase_after_days: shop.erase_after_days,
            closed: shop.closed.then_some(true),
            image_origins: Vec::new(),
            currency: code.map(Into::into),
            decimals: code.and_then(Currency::from_code).map(|currency| currency.decimals().into()),
        }
    }
}

impl From<&v2::ShopPatch> for ShopChange {
    fn from(patch: &v2::ShopPatch) -> Self {
        let [name, currency] = [&patch.name, &patch.currency].map(|to| Some(to.as_ref()?.as_deref().map(Into::into)));
        let low_stock = patch.low_stock.map(|to| to.map(Into::into));
        Self {
            name,
            currency,
            shipments: patch.shipments,
            low_stock,
            strict_stock: patch.strict_stock,
            erase_after_days: patch.erase_after_days.map(|to| to.map(|days| u64::from(days).into())),
            confirm_erasure: None,
            closed: patch.reopen.then_some(false),
            keep_prices: patch.keep_prices.then_some(true),
        }
    }
}
