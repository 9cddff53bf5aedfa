//! Validates requests about locations and transfers, and words the refusals of the warehouse.

use catalog_model::v2::{
    Action, LocationChange, MAIN, MAX_LOCATION_CODES, MAX_LOCATIONS, MAX_REASON, Outcome, Transfer, WarehouseFault,
    WarehouseRefusal,
};

use crate::{
    body::{self, MAX_BODY, check_identifier, optional_text},
    json,
    locations::parse_code,
    problem::{Problem, invalid},
    selling::unpriced_lines,
};

const MAX_PRIORITY: u64 = 1_000_000;

/// Parses a [`json::LocationChange`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_location(code: &str, body: &[u8]) -> Result<Action, Problem> {
    let json::LocationChange { name, priority, sells } = body::parse("a location", MAX_BODY, body)?;
    let mut change = LocationChange::new(parse_code(code).map_err(invalid)?);
    name.as_deref().map_or(Ok(()), |name| check_identifier("name", name)).map_err(invalid)?;
    let in_range = |priority: json::Integer| {
        let priority =
            priority.at_least(0).filter(|priority| *priority <= MAX_PRIORITY).map(|priority| priority as u32);
        priority.ok_or_else(|| invalid(format!("priority must be an integer from 0 to {MAX_PRIORITY}")))
    };
    change.name = name.map(Into::into);
    change.sells = sells.map(Into::into);
    change.priority = priority.map(in_range).transpose()?;
    Ok(Action::ChangeLocation(change))
}

/// Parses a [`json::NewTransfer`].
///
/// # Errors
/// As [`parse_location`].
pub fn parse_transfer(body: &[u8]) -> Result<Transfer, Problem> {
    let json::NewTransfer { from, to, lines, reason } = body::parse("a transfer", MAX_BODY, body)?;
    if from == to {
        return Err(invalid("from and to must be different locations"));
    }
    let (lines, sku_lines) = unpriced_lines("a transfer", lines).map_err(|problem| match problem.status {
        422 => invalid(problem.detail),
        _ => problem,
    })?;
    let mut transfer = Transfer::new(parse_code(&from).map_err(invalid)?, parse_code(&to).map_err(invalid)?, lines);
    transfer.sku_lines = sku_lines;
    transfer.reason = optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    Ok(transfer)
}

/// The 404 for a location.
pub fn no_such_location(code: &str) -> Problem {
    let mut refusal = WarehouseRefusal::new(WarehouseFault::NoSuchLocation);
    refusal.location = Some(code.into());
    problem_of(&refusal)
}

#[deny(clippy::wildcard_enum_match_arm)]
pub(crate) fn problem_of(refusal: &WarehouseRefusal) -> Problem {
    use WarehouseFault::*;
    let &WarehouseRefusal { fault, ref location, item_number, units, on_hand, on_shelf, .. } = refusal;
    let code = location.as_deref().unwrap_or(MAIN);
    let item = format!(
        "item {}{}",
        item_number.unwrap_or(0),
        location.as_ref().map_or_else(String::new, |code| format!(" at {code}"))
    );
    let (detail, fields): (_, &[_]) = match fault {
        NoSuchLocation => (format!("there is no location {code}: GET /v1/locations lists them"), &[]),
        CodeUsed => {
            (format!("{code} was the code of a location that is removed, and is never reused: choose another"), &[])
        }
        TooManyLocations => (
            format!(
                "a shop has at most {MAX_LOCATIONS} locations, and {MAX_LOCATION_CODES} with those that it has removed"
            ),
            &[],
        ),
        LocationInUse if code == MAIN => ("main cannot be removed, and below level 8 it always sells".to_owned(), &[]),
        LocationInUse => {
            let example = item_number.map(|number| format!(", such as those of item {number}")).unwrap_or_default();
            (
                format!(
                    "{code} has free, held, committed, owed or promised units{example}, and nothing was done: move or \
                 ship them first, or count them if their item is untracked"
                ),
                &[],
            )
        }
        LocationBusy => {
            (format!("the quantities at {code} are still being updated: try again in a moment, with a new key"), &[])
        }
        LastLocation => {
            (format!("only {code} sells always, and one location must: add another first, which may be empty"), &[])
        }
        NoSuchShipment => ("the order has no such shipment: list its shipments for their ids".to_owned(), &[]),
        ShipmentReturned => (
            format!(
                "{item}: units of the shipment were taken back, so it cannot be cancelled: place a new order for them"
            ),
            &[("left", units)],
        ),
        CountUnclear => (
            format!(
                "{item} has {units} sold and not shipped, and nothing was done: send on_shelf if the count includes those, or \
                 add without_committed if it does not"
            ),
            &[("committed", units)],
        ),
        CancellationUnclear => (
            format!(
                "the order has {units} shipped, and nothing was done: say in restock_shipped whether they are back on the shelf"
            ),
            &[("shipped", units)],
        ),
        NotLeftToShip if refusal.is_cancelled => {
            ("the order is cancelled, so nothing is left to ship: do not send it".to_owned(), &[("left", units)])
        }
        NeverSells => (format!("{code} never sells: name another location, or move the units first"), &[]),
        LocationNeeded => {
            (format!("{item} has units outside main, and nothing was done: say which location was counted"), &[])
        }
        CannotFill => {
            ("no single location has all lines, and nothing was done: allow a split, or order less".to_owned(), &[])
        }
        BelowZero => (format!("{item}: only {units} free, and nothing was done"), &[("left", units)]),
        BelowHeld => (
            format!(
                "{item}: {on_hand} unsold counted, but {units} held, and nothing was done: count held units too, or send end_holds to \
                 end the newest holds"
            ),
            &[("on_hand", on_hand), ("held", units)],
        ),
        BelowCommitted => (
            format!(
                "{item}: {on_shelf} counted, but {units} sold and not shipped, and nothing was done: record the shipments that have \
                 left, or send accept_shortage to record the missing units as owed"
            ),
            &[("on_shelf", on_shelf), ("committed", units)],
        ),
        StockChanged => (
            format!("{item} has {on_hand} on hand and {on_shelf} on the shelf now, and nothing was done: count again"),
            &[("on_hand", on_hand), ("on_shelf", on_shelf)],
        ),
        NotLeftToShip if item_number.is_none() => ("the order has nothing to ship".to_owned(), &[("left", units)]),
        NotLeftToShip => {
            (format!("{item}: {units} left of the order to ship, and nothing was done"), &[("left", units)])
        }
        ShipmentsOff => {
            ("the shop has no shipments, so all orders count as shipped: turn them on in its settings".to_owned(), &[])
        }
        UnitsCommitted => (
            format!(
                "units that are sold and not shipped: {units}; ship or cancel their orders before you turn shipments off"
            ),
            &[("committed", units)],
        ),
        NotOnShelf => (
            format!("{item}: only {units} can leave the shelf, because the others are promised or owed, and nothing was \
                 done: record their delivery first"),
            &[("left", units)],
        ),
        BelowPromised => (format!("{item}: only {units} promised, and nothing was done"), &[("promised", units)]),
        PromiseSold => (
            format!("{item}: only {units} of the promised units are unsold, and nothing was done: send accept_shortage \
                 to record the others as owed"),
            &[("left", units)],
        ),
        CannotPromise => (
            format!("{item} cannot be promised, and nothing was done: turn shipments on, and let the item be tracked \
                 and require shipping"),
            &[],
        ),
        UnitsPromised => (
            format!("promised units: {units}; they need shipments and a tracked item that ships, so record their \
                 arrival or take the promise back first"),
            &[("promised", units)],
        ),
        DeliveryUnclear => (
            format!("{item} has {units} promised, and nothing was done: say in arrived whether this delivery is of those"),
            &[("promised", units)],
        ),
        CountWithPromise => (
            format!("{item} has {units} promised, which on_hand includes, and nothing was done: send what is really \
                 there as on_shelf"),
            &[("promised", units)],
        ),
        ReturnsChanged => (
            format!("the order has {units} taken back by now, which is not if_returned, and nothing was done: read it again"),
            &[("returned", units)],
        ),
        ShipmentsChanged => (
            format!("the order has {units} shipped by now, which is not if_shipped, and nothing was done: read it again"),
            &[("shipped", units)],
        ),
        VersionConflict => (
            format!("the store has version {units} of this order with other content, and nothing was done: send a higher version"),
            &[("version", units)],
        ),
        OtherCurrency => (
            "the order is recorded in another currency, and nothing was done: send its first currency, with \
                 unit_cost on each line".to_owned(),
            &[("version", units)],
        ),
        OrderOfChannel => (
            "its channel reports this order, and nothing was done: return or cancel it there, or report a higher version".to_owned(),
            &[],
        ),
        _ => ("the request does not fit the locations, and nothing was done".to_owned(), &[]),
    };
    let mut problem = Problem::of(&Outcome::WarehouseRefused(refusal.clone()), detail);
    problem.members.extend(fields.iter().map(|(name, units)| ((*name).to_owned(), (*units).into())));
    problem.members.extend(item_number.map(|number| ("item_number".to_owned(), number.into())));
    problem.members.extend(location.as_deref().map(|code| ("location".to_owned(), code.into())));
    if refusal.is_cancelled { problem.with("cancelled", true) } else { problem }
}
