//! Documents of `/v1/shop`.

use catalog_model::v2;
use money::Currency;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;
use crate::object::nullable;

/// The settings of the shop. Those that are not set are left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shop {
    /// Its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub name: Option<String>,
    /// The ISO 4217 code of the currency. All costs are in its minor unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub currency: Option<String>,
    /// The decimals of the currency: with 2, a `cost` of 1250 is 12.50.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub decimals: Option<u32>,
}

/// A change of the shop's settings, with at least one member. Null removes a setting.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(min_properties = 1)]
pub struct ShopChange {
    /// The new name.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Identifier>)]
    pub name: Option<Option<String>>,
    /// An ISO 4217 code. No cost is converted.
    #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, pattern = "^[A-Za-z]{3}$")]
    pub currency: Option<Option<String>>,
}

impl From<&v2::Shop> for Shop {
    fn from(shop: &v2::Shop) -> Self {
        let code = shop.currency.as_deref();
        Self {
            name: shop.name.as_deref().map(Into::into),
            currency: code.map(Into::into),
            decimals: code.and_then(Currency::from_code).map(|currency| currency.decimals().into()),
        }
    }
}
