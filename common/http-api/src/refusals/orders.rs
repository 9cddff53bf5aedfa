//! Refusals of orders, holds and returns.

use catalog_model::v2::{Absence, BasketFault, Outcome, WarehouseFault};

use super::{
    declaration::refusals,
    subjects::{item, item_at, line},
};

refusals! {
    NO_SUCH_HOLD = 404 "no-such-hold" {
        operations: "holdUnits getHold releaseHold extendHold buyHold",
        meaning: "The hold (reservation) was bought, released or cancelled, has expired, or is unknown.",
        remedy: "Look at the error's fields: see [What became of a hold](holds.md#what-became-of-a-hold).",
        catalogctl: "{?cancelled}the hold was cancelled, and its id is blocked: make a new hold with a new key",
        catalogctl: "{?released}the hold was released or replaced, or a stock count or withdrawal ended it: see \
            catalogctl holds",
        catalogctl: "{?ended}the hold has ended: make a new one, or use catalogctl buy --hold while its units are in \
            stock",
        catalogctl: "the hold was bought: see catalogctl orders {order}",
        catalogctl: "no such hold was found: the id is wrong, or the hold is over; see catalogctl holds",
        (Plain(Outcome::NoSuchHold(Absence::Released))) => [released = true]
            "the hold was released: create a new hold with a new key";
        (Plain(Outcome::NoSuchHold(Absence::Cancelled))) => [cancelled = true]
            "the hold was cancelled: create a new hold with a new key";
        (Plain(Outcome::NoSuchHold(Absence::Ended))) => [ended = true]
            "the hold has ended, so it cannot be extended: buy it while its units are still in stock, or replace it";
        (Plain(Outcome::NoSuchHold(Absence::Bought))) => []
            "the hold has become an order: read the order, which has the hold's id";
        (Plain(Outcome::NoSuchHold(Absence::Unknown))) => []
            "there is no such hold, or it has ended: check the id, or create a new hold";
    }

    OUT_OF_STOCK = 409 "out-of-stock" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "More units of `item_number` were `wanted` than are `left`. `lines` lists every line that is short. \
            `held` counts the reserved units, which may become free again; the `waiting` customers get them first.",
        remedy: "Offer the customer fewer units, or a place in the [waiting list](limited-sale.md).",
        catalogctl: "{detail}; catalogctl show {kit} lists the parts",
        catalogctl: "{?is_worth_waiting}{detail}: held units may come back, and catalogctl hold --wait joins the list \
            for them",
        (Plain(Outcome::OutOfStock { item_number, wanted, left, held: 0, waiting: 0 }))
            => [item_number, wanted, left, held = 0, waiting = 0]
            "item {item_number}: {wanted} wanted, {left} left";
        (Plain(Outcome::OutOfStock { item_number, wanted, left, held, waiting }))
            => [item_number, wanted, left, held, waiting]
            "item {item_number}: {wanted} wanted, {left} left, {held} held, {waiting} waiting";
    }

    NOT_ON_SALE = 409 "not-on-sale" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The item `item_number` is not on sale.",
        remedy: "Remove the line, or set the item's `on_sale` to true.",
        catalogctl: "{detail}: catalogctl change {item_number} --on-sale yes puts it on sale",
        (Plain(Outcome::NotOnSale { item_number, .. })) => [item_number] "item {item_number} is not on sale";
    }

    PRICE_CHANGED = 409 "price-changed" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The item `item_number` now has a `cost` above your `max_unit_cost`.",
        remedy: "Show the new price. If the customer accepts, order with that price and a new key.",
        catalogctl: "item {item_number} costs {cost}, more than {max_unit_cost}, and nothing was done: to accept that, \
            run it again with {item_number}@{cost}, and with a new --key if you gave one",
        (Plain(Outcome::PriceChanged { item_number, cost, max_unit_cost })) => [item_number, cost, max_unit_cost]
            "item {item_number} costs {cost}, more than {max_unit_cost}, and nothing was done: to accept the new cost, \
            send it as max_unit_cost with a new Idempotency-Key";
    }

    LIMIT_REACHED = 409 "limit-reached" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The customer already `has` some units of `item_number`, and may have at most `limit`.",
        remedy: "Order no more than the difference.",
        catalogctl: "{detail}; catalogctl limit {item_number} none ends the limit",
        (Plain(Outcome::LimitReached { item_number, limit, has })) => [item_number, limit, has]
            "item {item_number} is limited to {limit} for each customer, and this customer already has {has}: order \
            fewer units";
    }

    ALREADY_BOUGHT = 409 "already-bought" {
        operations: "placeOrder cancelOrder holdUnits releaseHold extendHold buyHold",
        meaning: "The hold has become an order, or a cancellation with `unless_bought` found a placed order. `order` \
            is the order's id.",
        remedy: "Read that order, and do not sell the goods again. To undo the sale, [cancel the \
            order](returns.md#cancel-an-order).",
        catalogctl: "the hold or order was bought already, and is left as it is: see catalogctl orders {order}",
        (Plain(Outcome::AlreadyBought)) => [] "the hold has become an order: read that order instead";
        (Plain(Outcome::OrderStands { order })) => [order = order.to_string()]
            "the hold has become an order: read that order instead";
    }

    CANCELLED = 409 "cancelled" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The order with this key was cancelled before it was placed.",
        remedy: "To order after all, use a new key.",
        catalogctl: "the order was cancelled before it arrived, and nothing was done: use a new --key",
        (Plain(Outcome::Cancelled)) => []
            "the order was cancelled before it arrived, and nothing was done: use a new Idempotency-Key";
    }

    NOT_BOUGHT = 409 "not-bought" {
        operations: "returnUnits shipUnits reallocateUnits",
        meaning: "The order has only `left` units of `item_number` that can still be returned or shipped.",
        remedy: "Return or ship fewer.",
        (Plain(Outcome::NotBought { item_number, left })) => [item_number, left]
            "item {item_number}: {left} left of the order to take back, and nothing was done: read the order to see \
            what has come back";
        (Basket(BasketFault::NotLeftOfLine, refusal)) => [left = refusal.left]
            "{}: {left} left of {} to take back, and nothing was done: read the order to see what has come \
            back", item(refusal), line(refusal);
        (Warehouse(WarehouseFault::NotLeftToShip, refusal) if refusal.is_cancelled) => [left = refusal.units]
            "the order is cancelled, so nothing is left to ship: do not send the parcel";
        (Warehouse(WarehouseFault::NotLeftToShip, refusal) if refusal.item_number.is_none()) => [left = refusal.units]
            "the order has nothing to ship: list its shipments to see what has left";
        (Warehouse(WarehouseFault::NotLeftToShip, refusal)) => [left = refusal.units]
            "{}: {left} left of the order to ship, and nothing was done: send a smaller quantity", item_at(refusal);
    }

    RETURNS_CHANGED = 409 "returns-changed" {
        operations: "returnUnits",
        meaning: "The order's `returned` quantity differs from `if_returned`.",
        remedy: "Read the order again: somebody else may have entered the same return.",
        catalogctl: "the order has {returned} taken back, which differs from --if-returned, and nothing was done: see \
            catalogctl orders",
        (Warehouse(WarehouseFault::ReturnsChanged, refusal)) => [returned = refusal.units]
            "the order's returned quantity is {returned}, which differs from if_returned, and nothing was done: read \
            the order again";
    }
}
