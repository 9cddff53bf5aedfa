//! Refusals of requests that could mean two things. Each names the field that says which.

use catalog_model::v2::{BasketFault, WarehouseFault};

use super::{
    declaration::refusals,
    subjects::{item, item_at},
};

/// A refusal is stored under its key, and the fields that answer it are in no fingerprint.
const AGAIN: &str = "with a new Idempotency-Key if you sent one";

refusals! {
    CONDITION_NEEDED = 409 "condition-needed" {
        operations: "countStock countStocks",
        meaning: "A count does not say what it expects, so it could undo what was sold while somebody counted. The \
            store now has `on_hand` and `on_shelf`.",
        remedy: "Send the figure from before the counting, as `if_on_hand` with `on_hand` or as `if_on_shelf` with \
            `on_shelf`. Or send `\"overwrite\": true`.",
        catalogctl: "item {item_number}{at_location} has {on_hand} on hand and {on_shelf} on the shelf, and nothing \
            was done: give the figure from before your count with --if-on-hand, or --if-on-shelf for a count of the \
            shelf, or give --overwrite; use a new --key if you gave one",
        (Warehouse(WarehouseFault::ConditionNeeded, refusal)) => [on_hand = refusal.on_hand, on_shelf = refusal.on_shelf]
            "{}: the count could undo what was sold meanwhile, and nothing was done: send the figure from before the \
            counting, as if_on_hand with on_hand or as if_on_shelf with on_shelf, or send overwrite, {AGAIN}",
            item_at(refusal);
    }

    COUNT_UNCLEAR = 409 "count-unclear" {
        operations: "countStock countStocks",
        meaning: "A count gives `on_hand` where units are `committed` or `promised`.",
        remedy: "Send all that lies on the shelf as `on_shelf`. If you left the committed units out, and none are \
            promised, send `\"without_committed\": true` instead.",
        catalogctl: "item {item_number} has {promised} promised, and nothing was done: count the shelf, with set-stock \
            --on-shelf or import --count on-shelf",
        catalogctl: "item {item_number} has {committed} sold and not shipped, and nothing was done: say whether your \
            count includes them, with set-stock --on-shelf or --without-committed, or import --count, and with a new \
            --key if you gave one",
        (Warehouse(WarehouseFault::CountUnclear, refusal)) => [committed = refusal.units]
            "{} has {committed} sold and not shipped, and nothing was done: send on_shelf if the count includes those \
            units, or add without_committed if it does not, {AGAIN}", item_at(refusal);
        (Warehouse(WarehouseFault::CountWithPromise, refusal)) => [promised = refusal.units]
            "{} has {promised} promised, which on_hand includes, and nothing was done: send the units that are \
            physically there as on_shelf, {AGAIN}", item_at(refusal);
    }

    COUNT_NEEDED = 409 "count-needed" {
        operations: "changeItem importItems countStock countStocks",
        meaning: "The request turns tracking on, but the store has not followed the item's units, or the count leaves \
            out its `location`.",
        remedy: "Send a count with `\"tracked\": true`. If the item has units at several locations, count them all in \
            one batch.",
        catalogctl: "item {item_number} also has units at {location}, and nothing was done: count that location with \
            set-stock --location first, or count all locations in one import",
        catalogctl: "the store has not followed the units of item {item_number}, and nothing was done: count them, and \
            give the number to catalogctl set-stock --track",
        (Warehouse(WarehouseFault::CountNeeded, refusal) if refusal.location.is_some()) => []
            "{} needs a count too before the item is tracked, and nothing was done: count all its locations in one \
            batch, with tracked, {AGAIN}", item_at(refusal);
        (Warehouse(WarehouseFault::CountNeeded, refusal)) => []
            "the store has not followed the units of {} while it was untracked, and nothing was done: count them, and \
            send the count with tracked: true", item_at(refusal);
    }

    WITHDRAWN_COMMITTED = 409 "withdrawn-committed" {
        operations: "addItem importItems countStock countStocks",
        meaning: "The withdrawn item `item_number` had the same SKU, and has `committed` units that are sold or held, \
            and not shipped. The new stock may include them.",
        remedy: "Leave those units out of the figure, and send `\"without_withdrawn\": true`.",
        catalogctl: "the withdrawn item {item_number} had the same SKU, and has {committed} sold or held and not \
            shipped, and nothing was done: leave those out of your number, and give --without-withdrawn, with a new \
            --key if you gave one",
        (Warehouse(WarehouseFault::WithdrawnCommitted, refusal)) => [committed = refusal.units]
            "the withdrawn {} had the same SKU, and has {committed} sold or held and not shipped, and nothing was \
            done: leave those units out of the figure, and send without_withdrawn, {AGAIN}", item_at(refusal);
    }

    DELIVERY_UNCLEAR = 409 "delivery-unclear" {
        operations: "changeItem countStocks",
        meaning: "Units are `promised`, and the delivery does not say whether it brings them.",
        remedy: "Send `arrived`, true or false.",
        catalogctl: "item {item_number} has {promised} promised, and nothing was done: say with --arrived yes or no \
            whether this delivery brings those units, and use a new --key if you gave one",
        (Warehouse(WarehouseFault::DeliveryUnclear, refusal)) => [promised = refusal.units]
            "{} has {promised} promised, and nothing was done: say in arrived whether this delivery brings those \
            units, {AGAIN}", item_at(refusal);
    }

    LOCATION_UNCLEAR = 409 "location-unclear" {
        operations: "placeOrder buyHold",
        meaning: "The sale is `shipped` at once and names no location, and the item is on the shelves of several.",
        remedy: "Send `locations`.",
        catalogctl: "item {item_number} is at several locations, and nothing was done: say with --location where it \
            was handed over, and use a new --key if you gave one",
        (Warehouse(WarehouseFault::LocationUnclear, refusal)) => []
            "{} is at several locations, and nothing was done: say in locations where it was handed over, {AGAIN}",
            item_at(refusal);
    }

    CANCELLATION_UNCLEAR = 409 "cancellation-unclear" {
        operations: "cancelOrder",
        meaning: "The order has `shipped` units, and the cancellation does not say whether they are back.",
        remedy: "Send `restock_shipped`, true or false.",
        catalogctl: "the order has {shipped} shipped, and nothing was done: add --restock-shipped yes if they are back \
            on the shelf, or no",
        (Warehouse(WarehouseFault::CancellationUnclear, refusal)) => [shipped = refusal.units]
            "the order has {shipped} shipped, and nothing was done: say in restock_shipped whether those units are \
            back on the shelf";
    }

    RETURN_UNCLEAR = 409 "return-unclear" {
        operations: "returnUnits",
        meaning: "The order has shipped and unshipped units of the item, and the return could mean either.",
        remedy: "Send `unshipped`, true or false.",
        catalogctl: "the order has shipped and unshipped units of item {item_number}, and nothing was done: say with \
            --shipped or --unshipped which you mean, and use a new --key if you gave one",
        (Warehouse(WarehouseFault::ReturnUnclear, refusal)) => [shipped = refusal.units]
            "the order has shipped and unshipped units of {}, and nothing was done: say in unshipped which you mean, \
            {AGAIN}", item_at(refusal);
    }

    COUNTED_SINCE = 409 "counted-since" {
        operations: "returnUnits cancelOrder cancelShipment",
        meaning: "The request puts `shipped` units back, but a count at `location` has found a surplus since they \
            left, and may have included them.",
        remedy: "Send `restock`, or `restock_shipped` to cancel an order: true if the count did not include the units, \
            and false if it did or if nobody knows.",
        catalogctl: "a count of item {item_number}{at_location} may have included the {shipped} shipped, and nothing \
            was done: if it did, or if nobody knows, give return --no-restock, cancel --restock-shipped no, or \
            shipment cancel --restock no; otherwise give --restock, or yes; use a new --key if you gave one",
        (Warehouse(WarehouseFault::CountedSince, refusal)) => [shipped = refusal.units]
            "a count of {} has found a surplus, which may be the {shipped} shipped, and nothing was done: send restock \
            (restock_shipped to cancel an order) as true if the count did not include them, and as false if it did or \
            if nobody knows, {AGAIN}", item_at(refusal);
    }

    LOSS_UNCLEAR = 409 "loss-unclear" {
        operations: "returnUnits reallocateUnits",
        meaning: "The request writes off unshipped units at a `location` that has `owed` units. They could be the \
            missing ones, or damaged ones from the shelf.",
        remedy: "Send `missing`, true or false.",
        catalogctl: "item {item_number}{at_location} has {owed} sold but missing, and nothing was done: give --missing \
            yes if you write off those, or no for damaged units from the shelf, with a new --key if you gave one",
        (Warehouse(WarehouseFault::LossUnclear, refusal)) => [owed = refusal.units]
            "{} has {owed} sold but missing, and nothing was done: send missing as true if you write off those, and as \
            false for damaged units from the shelf, {AGAIN}", item_at(refusal);
    }

    PRICE_UNCLEAR = 409 "price-unclear" {
        operations: "returnUnits",
        meaning: "A return names only `item_number`, which was sold at different prices or partly refunded.",
        remedy: "Name the [`line`](returns.md#return-by-line).",
        catalogctl: "item {item_number} was sold at different prices, and nothing was done: find its line with \
            catalogctl orders ORDER, and give line:ID in place of the item, or line:ID part={item_number} for a part \
            of a kit, with a new --key if you gave one",
        (Basket(BasketFault::ReturnUnclear, refusal)) => []
            "{} was sold at different prices or partly refunded, and nothing was done: name the line of the order's \
            basket that comes back, {AGAIN}", item(refusal);
    }

    PRICE_NEEDED = 409 "price-needed" {
        operations: "changeItem importItems",
        meaning: "The request puts an item on sale that has never had a price.",
        remedy: "Send `cost` too. A stated 0 is a price.",
        catalogctl: "item {item_number} has never had a price, and nothing was done: give --price too, which may be 0, \
            with a new --key if you gave one",
        (Basket(BasketFault::PriceNeeded, refusal)) => []
            "{} has never had a price, and nothing was done: send cost too, which may be 0, {AGAIN}", item(refusal);
    }

    CURRENCY_UNCLEAR = 409 "currency-unclear" {
        operations: "changeShop",
        meaning: "The request changes or removes the currency. The store converts no prices, so each `cost` would mean \
            another amount.",
        remedy: "Send `\"keep_prices\": true`. To convert the prices, take the items off sale until you have set them.",
        catalogctl: "the store converts no prices, so each would mean another amount, and nothing was done: give \
            --keep-prices if you want that, with a new --key if you gave one",
        (Basket(BasketFault::CurrencyUnclear, _)) => []
            "the store converts no prices, so each cost would mean another amount in another currency, and nothing was \
            done: if you want that, send keep_prices, {AGAIN}";
    }
}
