//! Refusals that concern shipments and locations.

use catalog_model::v2::{MAIN, MAX_LOCATION_CODES, MAX_LOCATIONS, WarehouseFault};

use super::{
    declaration::refusals,
    subjects::{item_at, location},
};

refusals! {
    NO_SUCH_LOCATION = 404 "no-such-location" {
        operations: "listItems addItem countItems getItem withdrawItem changeItem exportItems getStock countStock \
            countStocks placeOrder returnUnits reportOrder buyHold getWaitingList openSale removeLocation \
            transferUnits shipUnits reallocateUnits holdUnits getPastStock exportStock",
        meaning: "No location has the code in `location`.",
        remedy: "`GET /v1/locations` lists the codes.",
        catalogctl: "there is no location {location}: see catalogctl location",
        (Warehouse(WarehouseFault::NoSuchLocation, refusal)) => []
            "there is no location {}: GET /v1/locations lists them", location(refusal);
    }

    NO_SUCH_SHIPMENT = 404 "no-such-shipment" {
        operations: "changeShipment cancelShipment",
        meaning: "The order has no shipment with this id.",
        remedy: "`GET /v1/orders/{id}/shipments` lists the ids.",
        catalogctl: "the order has no such shipment: see catalogctl shipment list ORDER",
        (Warehouse(WarehouseFault::NoSuchShipment, _)) => []
            "the order has no such shipment: list its shipments for their ids";
    }

    CANNOT_FILL = 409 "cannot-fill" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The order has `\"split\": false`, and no single location has all its units.",
        remedy: "Allow a split, or order less.",
        catalogctl: "no single location has all lines: leave out --no-split, and use a new --key if you gave one",
        (Warehouse(WarehouseFault::CannotFill, _)) => []
            "no single location has all lines, and nothing was done: allow a split, or order less";
    }

    NEVER_SELLS = 409 "never-sells" {
        operations: "placeOrder holdUnits buyHold reallocateUnits",
        meaning: "The request names a `location` that never sells.",
        remedy: "Name another location, or transfer the units first.",
        (Warehouse(WarehouseFault::NeverSells, refusal)) => []
            "{} never sells: name another location, or move the units first", location(refusal);
    }

    LOCATION_NEEDED = 409 "location-needed" {
        operations: "changeItem countStock countStocks",
        meaning: "A count or a change of stock names no location, and the item has units outside `main`.",
        remedy: "Send the `location` that you mean.",
        catalogctl: "item {item_number} has units outside main, and nothing was done: say with --location which shelf \
            you mean, and use a new --key if you gave one",
        (Warehouse(WarehouseFault::LocationNeeded, refusal)) => []
            "{} has units outside main, and nothing was done: send the location that you mean, with a new \
            Idempotency-Key if you sent one", item_at(refusal);
    }

    BELOW_COMMITTED = 409 "below-committed" {
        operations: "countStock countStocks",
        meaning: "You counted fewer units than are `committed`: sold and not yet shipped. `orders` lists the oldest 20 \
            orders that wait for them.",
        remedy: "Record the shipments that have left. If units are really missing, send `accept_shortage` to record \
            them as [owed](stock.md#owed-units).",
        catalogctl: "item {item_number}{at_location}: {on_shelf} counted, but {committed} sold and not shipped, and \
            nothing was done: record the shipments that have left, or give --accept-shortage to record the missing \
            units as owed; see catalogctl orders --fulfilment unshipped --item {item_number}\n{orders}",
        (Warehouse(WarehouseFault::BelowCommitted, refusal)) => [on_shelf = refusal.on_shelf, committed = refusal.units]
            "{}: {on_shelf} counted, but {committed} sold and not shipped, and nothing was done: record the shipments \
            that have left, or send accept_shortage to record the missing units as owed", item_at(refusal);
    }

    SHIPMENT_RETURNED = 409 "shipment-returned" {
        operations: "cancelShipment",
        meaning: "Units of the shipment were returned, so the shipment cannot be cancelled.",
        remedy: "To send the units again, place a new order.",
        (Warehouse(WarehouseFault::ShipmentReturned, refusal)) => [left = refusal.units]
            "{}: units of the shipment were taken back, so it cannot be cancelled: place a new order for \
            them", item_at(refusal);
    }

    LOCATION_IN_USE = 409 "location-in-use" {
        operations: "putLocation removeLocation",
        meaning: "The location still has units (for example of `item_number`), is `main`, is the last one that sells \
            always, or is still `updating`. `detail` says which.",
        remedy: "Move or ship the units, add another location that sells always, or wait a moment. `main` can never be \
            removed.",
        (Warehouse(WarehouseFault::LocationInUse, refusal) if location(refusal) == MAIN) => []
            "main cannot be removed: to stop selling from main, set its sells to never";
        (Warehouse(WarehouseFault::LocationInUse, refusal)) => []
            "{} has free, held, committed, owed or promised units{}, and nothing was done: move or ship them first, or \
            count them if their item is untracked",
            location(refusal),
            refusal.item_number.map(|number| format!(", such as those of item {number}")).unwrap_or_default();
        (Warehouse(WarehouseFault::LocationBusy, refusal)) => []
            "the quantities at {} are still being updated: try again in a moment, with a new key", location(refusal);
        (Warehouse(WarehouseFault::LastLocation, refusal)) => []
            "{} is the last location with sells: always, and at least one is required: add another first, which may be \
            empty", location(refusal);
    }

    CODE_USED = 409 "code-used" {
        operations: "putLocation",
        meaning: "A removed location had this code, and codes are never reused.",
        remedy: "Choose another code.",
        (Warehouse(WarehouseFault::CodeUsed, refusal)) => []
            "{} was the code of a removed location, and codes are never reused: choose another", location(refusal);
    }

    TOO_MANY_LOCATIONS = 409 "too-many-locations" {
        operations: "putLocation",
        meaning: "The shop is at its [limit](../limits.md#stored-data) of locations.",
        remedy: "Use an existing location. `detail` has the limits, one of which includes removed locations.",
        (Warehouse(WarehouseFault::TooManyLocations, _)) => []
            "a shop has at most {MAX_LOCATIONS} locations, and {MAX_LOCATION_CODES} including removed ones: use an \
            existing location";
    }

    SHIPMENTS_CHANGED = 409 "shipments-changed" {
        operations: "shipUnits",
        meaning: "The order's `shipped` quantity differs from `if_shipped`.",
        remedy: "Read the order again: somebody else may have entered the same parcel.",
        catalogctl: "the order has {shipped} shipped, which differs from --if-shipped, and nothing was done: see \
            catalogctl shipment list",
        (Warehouse(WarehouseFault::ShipmentsChanged, refusal)) => [shipped = refusal.units]
            "the order's shipped quantity is {shipped}, which differs from if_shipped, and nothing was done: read the \
            order again";
    }

    SHIPMENTS_OFF = 409 "shipments-off" {
        operations: "shipUnits cancelShipment reallocateUnits",
        meaning: "The shop does not use shipments.",
        remedy: "[Turn them on](warehouse.md#shipments) first.",
        catalogctl: "the shop has no shipments: catalogctl shop --shipments yes turns them on for new orders",
        (Warehouse(WarehouseFault::ShipmentsOff, _)) => []
            "the shop has no shipments, so all orders count as shipped: turn them on with PATCH /v1/shop";
    }

    UNITS_COMMITTED = 409 "units-committed" {
        operations: "changeShop",
        meaning: "You tried to turn shipments off while units are left to ship.",
        remedy: "Ship or cancel those orders first.",
        catalogctl: "{detail}: see catalogctl orders --fulfilment unshipped",
        (Warehouse(WarehouseFault::UnitsCommitted, refusal)) => [committed = refusal.units]
            "units that are sold and not shipped: {committed}; ship or cancel their orders before you turn shipments \
            off";
    }
}
