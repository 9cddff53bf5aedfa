//! Documents of transfers and shipments.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ReturnLine, UnitsOfItem, schema};
use crate::object::{objects, objects_or_empty};

/// A request to move free units from one location to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTransfer {
    /// The location that the units leave.
    #[schema(value_type = schema::LocationCode)]
    pub from: String,
    /// The location that receives the units.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// The units to move. Lines for the same item are added up.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Vec<ReturnLine>,
    /// The reason for the request, which is recorded in the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}

/// A completed transfer of units between two locations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Transfer {
    /// The location that the units left.
    #[schema(value_type = schema::LocationCode)]
    pub from: String,
    /// The location that received the units.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// The units that were moved, sorted by item number.
    pub lines: Vec<UnitsOfItem>,
    /// The revision of the transfer.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// A request to record that units of an order were shipped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewShipment {
    /// The units to ship. The default is all units of the order that are left to ship.
    #[serde(default, deserialize_with = "objects_or_empty", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100, nullable = false)]
    pub lines: Option<Vec<ReturnLine>>,
    /// The location from which the units are shipped. If the order's units are committed at another location, they are
    /// freed there, and free units at this location are used instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// The shipment's reference, such as a tracking number. It is kept for ever, even after the customer's data is
    /// erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reference: Option<String>,
    /// Ships only the order's units that are committed at this location. Use this if each location packs its own part.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub from: Option<String>,
    /// Applies the request only if the order's `shipped` quantities add up to this number. This prevents two people
    /// from recording the same parcel twice.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_shipped: Option<super::Integer>,
}
