//! Documents of transfers and shipments.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ReturnLine, UnitsOfItem, schema};
use crate::object::{objects, optional_objects};

/// Free units to move.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTransfer {
    /// Where they are.
    #[schema(value_type = schema::LocationCode)]
    pub from: String,
    /// Where they go.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// Lines for the same item are added up.
    #[serde(deserialize_with = "objects")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Vec<ReturnLine>,
    /// Why, for the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reason: Option<String>,
}

/// Units that were moved.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Transfer {
    /// Where they were.
    #[schema(value_type = schema::LocationCode)]
    pub from: String,
    /// Where they are.
    #[schema(value_type = schema::LocationCode)]
    pub to: String,
    /// Sorted by item number.
    pub lines: Vec<UnitsOfItem>,
    /// The revision of the transfer.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

/// Units of an order that leave the shop.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewShipment {
    /// The default is all that is left to ship.
    #[serde(default, deserialize_with = "optional_objects", skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100)]
    pub lines: Option<Vec<ReturnLine>>,
    /// Where they leave from. Units that are committed elsewhere are exchanged for free ones there.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub location: Option<String>,
    /// A tracking number or the like. It is kept for ever, also after an erasure.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Reason>)]
    pub reference: Option<String>,
    /// Only units that are committed here, as for the packer of one location.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::LocationCode>)]
    pub from: Option<String>,
    /// Applies only if the order has so many `shipped` units in all, so that two people do not enter one parcel twice.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<schema::Number>)]
    pub if_shipped: Option<super::Integer>,
}
