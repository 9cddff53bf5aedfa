//! Documents of `/v1/items:batch`.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::{Existing, v2::ProfilePatch};
use serde::{Deserialize, Serialize};
use utoipa::{ToSchema, openapi::ObjectBuilder};

use super::{Integer, ItemValues, Options, StockWarning, Time, UnitsAt, profile::with_profile, schema};
use crate::object::{nullable, objects, optional_object, optional_objects};

/// Items to add or update.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportBatch {
    /// The rows to import. Each row must be for a different item.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub items: Vec<ImportRow>,
    /// What to do with a row whose key (`item_number`, `source_id` or `sku`) belongs to an existing item.
    #[serde(default)]
    #[schema(schema_with = existing)]
    pub existing: Existing,
}

with_profile! {
    /// A row of an import. The row's key is `item_number` if present, otherwise `source_id`, otherwise `sku`. In an
    /// update, absent fields are left unchanged, and null removes an optional field.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ImportRow {
        /// The item's number.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::ItemNumber>)]
        pub item_number: Option<Integer>,
        /// The item's title. Required for a new item.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The item's topic (category). The default for a new item is `Other`.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The price of one unit. A new item without a price is not on sale, and goes on sale only with one.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// The initial stock of a new item. The default is 0.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub quantity: Option<Integer>,
        /// The maximum number of units per customer. If omitted, an existing limit is kept. Null removes the limit.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
        /// The initial stock of a new item at locations other than `main`. The stock at `main` is `quantity`.
        #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
        #[schema(max_items = 99)]
        pub locations: Option<Vec<UnitsAt>>,
        /// Applies the batch only if this row's item exists and still has these values.
        #[serde(default, deserialize_with = "optional_object", skip_serializing_if = "Option::is_none")]
        pub if_unchanged: Option<Box<ItemValues>>,
        /// Confirms that the initial stock leaves out the sold and held units of a withdrawn item that had the same
        /// SKU.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(default = false)]
        pub without_withdrawn: Option<bool>,
    }
}

/// The result of an import.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Imported {
    /// The number of items that were added.
    #[schema(value_type = schema::Number)]
    pub added: u64,
    /// The number of items that were changed.
    #[schema(value_type = schema::Number)]
    pub updated: u64,
    /// The number of existing items that were left unchanged.
    #[schema(value_type = schema::Number)]
    pub kept: u64,
    /// The revision of the import.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// In the response to a write: the assumptions that the store made because the request was ambiguous.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}

fn existing() -> ObjectBuilder {
    schema::one_of(&["refuse", "keep", "update"]).default(Some("refuse".into())).description(Some(
        "For a row whose item exists: refuse the request, keep the item unchanged, or update all but its stock.",
    ))
}
