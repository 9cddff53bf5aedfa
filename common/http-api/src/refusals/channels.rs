//! Refusals that concern sales channels, and owed or promised units.

use catalog_model::v2::WarehouseFault;

use super::{declaration::refusals, subjects::item_at};

refusals! {
    VERSION_CONFLICT = 409 "version-conflict" {
        operations: "reportOrder",
        meaning: "The store already has this `version` of the [channel's order](channels.md) with other content, or \
            has the order in another currency. Or the report has no `currency`, and the shop's has changed since its `sold_at`.",
        remedy: "For other content, send a higher `version`. For another currency, send the `currency` in which the order was sold, \
            with `unit_cost` on each line.",
        (Warehouse(WarehouseFault::VersionConflict, refusal)) => [version = refusal.units]
            "the store has version {version} of this order with other content, and nothing was done: send a higher \
            version";
        (Warehouse(WarehouseFault::OtherCurrency, refusal)) => [version = refusal.units]
            "the order is recorded in another currency, or was sold before the shop's currency changed, and nothing was \
            done: send the currency in which it was sold, with unit_cost on each line";
    }

    ORDER_OF_CHANNEL = 409 "order-of-channel" {
        operations: "returnUnits refundOrder cancelOrder",
        meaning: "You tried to return, refund or cancel an order that a channel reports.",
        remedy: "Return or cancel it in the channel, and report the new version.",
        catalogctl: "this order is reported by a sales channel, and nothing was done: return or cancel it there, or \
            report a higher version with catalogctl channel report",
        (Warehouse(WarehouseFault::OrderOfChannel, _)) => []
            "this order is reported by a sales channel, and nothing was done: return or cancel it there, or report a \
            higher version";
    }

    NOT_ON_SHELF = 409 "not-on-shelf" {
        operations: "shipUnits",
        meaning: "Only `left` units can leave the shelf. The other units are on backorder: [promised or \
            owed](stock.md#owed-units).",
        remedy: "Record their delivery first, or take fewer units. If the item is withdrawn, cancel or return those \
            units.",
        (Warehouse(WarehouseFault::NotOnShelf, refusal)) => [left = refusal.units]
            "{}: only {left} can leave the shelf, because the other units are promised or owed, and nothing was done: \
            record their delivery first; if the item is withdrawn, cancel or return those units \
            instead", item_at(refusal);
    }

    CANNOT_PROMISE = 409 "cannot-promise" {
        operations: "changeItem countStocks",
        meaning: "You tried to [promise units](stock.md#promised-units), but shipments are off, or the item is \
            untracked or needs no shipping.",
        remedy: "Turn shipments on, and set the item's `tracked` and `requires_shipping` to true.",
        (Warehouse(WarehouseFault::CannotPromise, refusal)) => []
            "{} cannot be promised, and nothing was done: turn shipments on, and let the item be tracked and require \
            shipping", item_at(refusal);
    }

    BELOW_PROMISED = 409 "below-promised" {
        operations: "changeItem countStocks",
        meaning: "The request takes back more units than are `promised`.",
        remedy: "Take back no more than that number.",
        (Warehouse(WarehouseFault::BelowPromised, refusal)) => [promised = refusal.units]
            "{}: only {promised} promised, and nothing was done: take back at most that many", item_at(refusal);
    }

    UNITS_PROMISED = 409 "units-promised" {
        operations: "changeItem countStocks",
        meaning: "You tried to turn off shipments, tracking or `requires_shipping` while units are `promised`.",
        remedy: "Record their arrival, or take the promise back, first.",
        (Warehouse(WarehouseFault::UnitsPromised, refusal)) => [promised = refusal.units]
            "promised units: {promised}; they need shipments and a tracked item that ships, so record their arrival or \
            take the promise back first";
    }
}
