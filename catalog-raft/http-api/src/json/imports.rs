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
    /// Rows for distinct items.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 1000)]
    pub items: Vec<ImportRow>,
    /// What to do with a row whose key is in use.
    #[serde(default)]
    #[schema(schema_with = existing)]
    pub existing: Existing,
}

with_profile! {
    /// A row of an import. Its key is `item_number`, else `source_id`, else `sku`. In an update, absent fields stay as
    /// they are, and null removes what an item can do without.
    #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct ImportRow {
        /// The item's number.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::ItemNumber>)]
        pub item_number: Option<Integer>,
        /// The title. A new item needs one.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Title>)]
        pub title: Option<String>,
        /// The topic. For a new item the default is `Other`.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Topic>)]
        pub topic: Option<String>,
        /// The price of one unit. A new item without one is not on sale.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub cost: Option<Integer>,
        /// The units in stock of a new item. The default is 0.
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Number>)]
        pub quantity: Option<Integer>,
        /// The limit for each customer. If absent, an existing limit stays; null removes it.
        #[serde(default, deserialize_with = "nullable", skip_serializing_if = "Option::is_none")]
        #[schema(value_type = Option<schema::Quantity>)]
        pub per_customer: Option<Option<Integer>>,
        /// The units of a new item at other locations than `main`, which gets `quantity`.
        #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
        #[schema(max_items = 99)]
        pub locations: Option<Vec<UnitsAt>>,
        /// Applies the batch only if this row's item exists, and still has these values.
        #[serde(default, deserialize_with = "optional_object", skip_serializing_if = "Option::is_none")]
        pub if_unchanged: Option<Box<ItemValues>>,
    }
}

/// The result of an import.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Imported {
    /// New items.
    #[schema(value_type = schema::Number)]
    pub added: u64,
    /// Items that changed.
    #[schema(value_type = schema::Number)]
    pub updated: u64,
    /// Items that stayed as they were.
    #[schema(value_type = schema::Number)]
    pub kept: u64,
    /// The revision of the import.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
    /// In the response to a write: what the request left open, and the store presumed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<StockWarning>,
}

fn existing() -> ObjectBuilder {
    schema::one_of(&["refuse", "keep", "update"]).default(Some("refuse".into())).description(Some(
        "What to do with a row whose key is in use: refuse the request, keep the item, or update all but its stock.",
    ))
}
