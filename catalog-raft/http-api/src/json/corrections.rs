//! Requests that correct a shipment, or the location that is to ship.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ReturnLine, schema};
use crate::object::optional_objects;

/// Another reference for a shipment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentChange {
    /// A tracking number or the like. Null removes it.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(value_type = Option<schema::Reference>, required = true)]
    pub reference: Option<String>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}

/// Options of the cancellation of a shipment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentCancellation {
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}

/// Units of an order that another location is to ship.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReallocation {
    /// That location. It must have as many free units.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// Only units that are committed here.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub from: Option<String>,
    /// The default is all that is left to ship elsewhere.
    #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Option<Vec<ReturnLine>>,
    /// Whether the units that were committed until now can be sold again. Send false if they are missing or damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub restock: Option<bool>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// With `"restock": false`, if their location owes units: true if these were not found, false if
    /// they are damaged and leave the shelf. Without it they are presumed to be missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing: Option<bool>,
}
