//! Validates requests that make or correct shipments.
//!
//! Errors are 415 for the content type, 413 for the length, 400 for the shape, and 422 for a value out of range.

use std::sync::Arc;

use catalog_model::{
    OrderId,
    v2::{Action, MAX_REASON, Reallocation, Shipment, ShipmentChange},
};

use crate::{
    body::{self, MAX_BODY, lists::too_many_lines, optional_text},
    json,
    locations::{optional_code, parse_code},
    problem::{Problem, invalid},
    selling::{check_missing, parse_optional, unpriced_lines},
};

pub fn parse_shipment(order: OrderId, content_type: Option<&str>, body: &[u8]) -> Result<Action, Problem> {
    let json::NewShipment { lines, location, reference, from, if_shipped } =
        parse_optional("a shipment", content_type, body)?;
    let mut shipment = Shipment::new(order, Vec::new());
    (shipment.lines, shipment.sku_lines) =
        lines.map(|lines| unpriced_lines("a shipment", lines)).transpose()?.unwrap_or_default();
    shipment.location = optional_code(location.as_deref())?;
    shipment.reference = text("reference", reference)?;
    shipment.from = optional_code(from.as_deref())?;
    shipment.if_shipped = if_shipped.map(|units| units.check("if_shipped", 0)).transpose().map_err(invalid)?;
    Ok(Action::Ship(shipment))
}

pub fn parse_change(mut change: ShipmentChange, body: &[u8]) -> Result<Action, Problem> {
    let json::ShipmentChange { reference, reason } = body::parse("a change of a shipment", MAX_BODY, body)?;
    change.reference = Some(text("reference", reference)?);
    change.reason = text("reason", reason)?;
    Ok(Action::ChangeShipment(change))
}

pub fn parse_cancellation(
    mut change: ShipmentChange,
    content_type: Option<&str>,
    body: &[u8],
) -> Result<Action, Problem> {
    let json::ShipmentCancellation { reason, restock } = parse_optional("a cancellation", content_type, body)?;
    change.cancel = true;
    change.restock = restock;
    change.reason = text("reason", reason)?;
    Ok(Action::ChangeShipment(change))
}

pub fn parse_reallocation(order: OrderId, body: &[u8]) -> Result<Action, Problem> {
    let json::NewReallocation { to, from, lines, restock, reason, missing } =
        body::parse_with("a reallocation", MAX_BODY, body, too_many_lines)?;
    if from.as_ref() == Some(&to) {
        return Err(invalid("from and to must be different locations"));
    }
    let (lines, sku_lines) =
        lines.map(|lines| unpriced_lines("a reallocation", lines)).transpose()?.unwrap_or_default();
    let mut reallocation = Reallocation::new(order, parse_code(&to).map_err(invalid)?, lines, restock.unwrap_or(true));
    reallocation.from = optional_code(from.as_deref())?;
    reallocation.reason = text("reason", reason)?;
    reallocation.sku_lines = sku_lines;
    reallocation.missing = check_missing(missing, reallocation.restock)?;
    Ok(Action::Reallocate(reallocation))
}

fn text(name: &str, text: Option<String>) -> Result<Option<Arc<str>>, Problem> {
    optional_text(name, text, MAX_REASON).map_err(invalid)
}
