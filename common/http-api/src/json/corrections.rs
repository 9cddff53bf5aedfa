//! Requests that correct a shipment, or change the location that will ship an order's units.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ReturnLine, schema};
use crate::object::objects_or_empty;

/// A change of a shipment's reference.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentChange {
    /// The shipment's new reference, such as a tracking number. Null removes the reference.
    #[serde(deserialize_with = "Option::deserialize")]
    #[schema(value_type = Option<schema::Reference>, required = true)]
    pub reference: Option<String>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}

/// Options for cancelling a shipment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ShipmentCancellation {
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// Whether the units are added to the shelf. Send false if a stock count has already included them, or if nobody
    /// knows: the order then takes them from the free units. Required if a count has found a surplus since the
    /// shipment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restock: Option<bool>,
}

/// A request to ship units of an order from a different location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReallocation {
    /// The location that will ship the units. It must have enough free units.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// Moves only units that are currently committed (sold and not shipped) at this location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub from: Option<String>,
    /// The units to move. The default is all unshipped units of the order that are not already at `to`.
    #[serde(default, deserialize_with = "objects_or_empty", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100, nullable = false)]
    pub lines: Option<Vec<ReturnLine>>,
    /// Whether the units at the old location can be sold again. Send false if they are missing or damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(default = true)]
    pub restock: Option<bool>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
    /// With `"restock": false`, if the old location owes units: true if the units were not found, and false if they are
    /// damaged and must be removed from the shelf. Required if both are possible.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub missing: Option<bool>,
}
