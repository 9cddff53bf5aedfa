//! Refusals that concern waiting lists.

use catalog_model::v2::{Absence, Outcome};

use super::declaration::refusals;
use crate::time::rfc3339;

refusals! {
    NOT_OPEN = 409 "not-open" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The item's sale does not open until `opens_at`.",
        remedy: "Order after that time, or join the list with a hold that has `\"wait\": true`.",
        catalogctl: "the sale of item {item_number}, a part of kit {kit}, opens at {opens_at}: catalogctl open \
            {item_number} opens it now",
        catalogctl: "the sale of item {item_number} opens at {opens_at}: catalogctl hold --wait joins its list, and \
            catalogctl open {item_number} opens it now",
        (Plain(Outcome::NotOpen { item_number, opens_at_ms, .. })) => [item_number, opens_at = rfc3339(*opens_at_ms)]
            "the sale of item {item_number} opens at {opens_at}: request a hold with wait to join its waiting list";
    }

    ALREADY_WAITING = 409 "already-waiting" {
        operations: "holdUnits",
        meaning: "The customer already has a place in this item's list, under another key.",
        remedy: "Keep that place, or release it first.",
        catalogctl: "{detail}; see catalogctl holds --state waiting --item {item_number} --customer NAME",
        (Plain(Outcome::AlreadyWaiting { item_number })) => [item_number]
            "this customer already waits for item {item_number}: keep that place, or release it first";
    }

    STILL_WAITING = 409 "still-waiting" {
        operations: "extendHold buyHold",
        meaning: "You tried to buy or extend a place that has no units yet.",
        remedy: "Wait until its `state` is `held`.",
        catalogctl: "this place has no units yet: catalogctl holds ID --follow waits for its turn",
        (Plain(Outcome::NoSuchHold(Absence::Waiting))) => []
            "this place in the waiting list has no units yet: wait until its state is held";
    }

    NOT_SERVED = 409 "not-served" {
        operations: "extendHold buyHold",
        meaning: "You tried to buy or extend a place that has ended without units.",
        remedy: "Read the place: its `state` says why it ended.",
        catalogctl: "this place ended without units: catalogctl holds ID says why",
        (Plain(Outcome::NoSuchHold(Absence::NotServed))) => []
            "this place in the waiting list ended without units: read its state for the reason";
    }

    SALE_RUNNING = 409 "sale-running" {
        operations: "addItem importItems changeItem",
        meaning: "You tried to set `opens_at` while customers wait in an open sale.",
        remedy: "Set the time once the list is empty.",
        catalogctl: "{detail}; see catalogctl waiting-list {item_number}",
        (Plain(Outcome::SaleRunning { item_number })) => [item_number]
            "the sale of item {item_number} is open and customers are waiting, so nothing was done: set an opening \
            time once its waiting list is empty";
    }
}
