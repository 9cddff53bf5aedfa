//! The parts of a kit, in requests and in responses.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Integer, schema};

/// A part of a kit, in a request. The quantities of several parts for the same item are added up.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPart {
    /// The item's number. Give either `item_number` or `sku`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<Integer>,
    /// The item's SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// The number of units of this part in one kit.
    #[schema(value_type = schema::Quantity)]
    pub quantity: Integer,
}

/// A part of a kit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct KitPart {
    /// The item's number.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The number of units of this part in one kit.
    #[schema(value_type = schema::Quantity)]
    pub quantity: u64,
    /// The title of the part's item. Absent if the item was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Title)]
    pub title: Option<String>,
    /// The SKU of the part's item, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
}

impl From<&v2::KitPart> for KitPart {
    fn from(part: &v2::KitPart) -> Self {
        Self {
            item_number: part.item_number,
            quantity: part.quantity,
            title: part.title.as_deref().map(Into::into),
            sku: part.sku.as_deref().map(Into::into),
        }
    }
}

impl From<&v2::NewPart> for NewPart {
    fn from(part: &v2::NewPart) -> Self {
        Self {
            item_number: (part.item_number != 0).then(|| part.item_number.into()),
            sku: part.sku.as_deref().map(Into::into),
            quantity: part.quantity.into(),
        }
    }
}

/// Converts a part in a request to the model's type. A number that is out of range becomes `u64::MAX`, which
/// `check_profile` later rejects.
impl From<&NewPart> for v2::NewPart {
    fn from(given: &NewPart) -> Self {
        let value = |number: &Integer| number.at_least(1).unwrap_or(u64::MAX);
        let mut part = Self::new(given.item_number.as_ref().map_or(0, value), value(&given.quantity));
        part.sku = given.sku.as_deref().map(Into::into);
        part
    }
}
