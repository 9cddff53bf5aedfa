//! Documents of shipments that were made.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{UnitsToShip, schema};
use crate::time::rfc3339;

/// Units of an order that were shipped together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Shipment {
    /// The shipment's number within its order, starting at 1.
    pub id: u64,
    /// The shipped units, with the locations that they were shipped from.
    pub lines: Vec<UnitsToShip>,
    /// When the shipment was recorded. Absent on the single record that combines all units shipped before feature level
    /// 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub time: Option<String>,
    /// The shipment's reference, such as a tracking number.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reference: Option<String>,
    /// True if the shipment was cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cancelled: Option<bool>,
}

/// The shipments of an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShipmentList {
    /// The order's last 100 shipments, oldest first.
    pub shipments: Vec<Shipment>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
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
