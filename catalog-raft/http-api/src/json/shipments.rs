//! Documents of shipments that were made, and of their corrections.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ReturnLine, UnitsToShip, schema};
use crate::{object::optional_objects, time::rfc3339};

/// Units of an order that left together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shipment {
    /// Its number in the order, from 1.
    pub id: u64,
    /// The units, and where they left from.
    pub lines: Vec<UnitsToShip>,
    /// When it was recorded. The one record of all that left before level 8 has no time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub time: Option<String>,
    /// A tracking number or the like.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reference: Option<String>,
    /// True if it was cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cancelled: Option<bool>,
}

/// The shipments of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShipmentList {
    /// The last 100, oldest first.
    pub shipments: Vec<Shipment>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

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
}

impl From<&v2::Allocation> for UnitsToShip {
    fn from(&v2::Allocation { item_number, ref location, quantity }: &v2::Allocation) -> Self {
        Self { item_number, quantity, location: location.to_string() }
    }
}

impl From<&v2::ShipmentRecord> for Shipment {
    fn from(record: &v2::ShipmentRecord) -> Self {
        Self {
            id: record.id,
            lines: record.lines.iter().map(Into::into).collect(),
            time: record.time_ms.map(rfc3339),
            reference: record.reference.as_deref().map(Into::into),
            cancelled: record.cancelled.then_some(true),
        }
    }
}
