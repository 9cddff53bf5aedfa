//! Refusals of changes to items and their stock.

use catalog_model::v2::{Outcome, RowFault, WarehouseFault};

use super::{
    declaration::refusals,
    subjects::{item_at, problem_rows, rows_taken},
};

refusals! {
    SKU_TAKEN = 409 "sku-taken" {
        operations: "addItem importItems changeItem",
        meaning: "The item `item_number` already has this SKU. In a batch, `index` names the row.",
        remedy: "Choose another value, or remove it from that item first.",
        (Row(RowFault::SkuTaken(item_number))) => [item_number]
            "item {item_number} has this sku: choose another, or remove it from that item first";
    }

    SOURCE_ID_TAKEN = 409 "source-id-taken" {
        operations: "addItem importItems changeItem",
        meaning: "The item `item_number` already has this source id. In a batch, `index` names the row.",
        remedy: "Choose another value, or remove it from that item first.",
        (Row(RowFault::SourceIdTaken(item_number))) => [item_number]
            "item {item_number} has this source_id: choose another, or remove it from that item first";
    }

    NUMBER_TAKEN = 409 "number-taken" {
        operations: "addItem importItems",
        meaning: "The item number belongs to another item, or belonged to a withdrawn one. In a batch, `items` lists \
            the refused rows and `count` is their total.",
        remedy: "Choose another number, or leave it out so that the store assigns one.",
        (Plain(Outcome::NumberTaken { item_number })) => [item_number]
            "the number {item_number} belongs or belonged to another item: choose another, or leave item_number out";
        (Plain(Outcome::RowsTaken { count, rows })) => [count, items = problem_rows(rows)]
            "{}", rows_taken(*count, rows);
    }

    BELOW_HELD = 409 "below-held" {
        operations: "addItem importItems changeItem countStock countStocks",
        meaning: "You counted fewer units of `item_number` than are `held`, or sent `\"tracked\": true` for an item \
            that has fewer.",
        remedy: "Include the held units in the count, or send [`end_holds` or \
            `accept_shortage`](stock.md#stock-counts). Before you turn tracking on, count the stock.",
        catalogctl: "item {item_number}: {held} units are held, more than the {on_hand} counted: wait for the holds to \
            end, or end the newest ones with --end-holds, and with a new --key if you gave one; --accept-shortage \
            records the missing units as owed",
        (Plain(Outcome::BelowHeld { item_number, on_hand, held })) => [item_number, on_hand, held]
            "item {item_number}: {on_hand} counted, but {held} held, and nothing was done: count held units too, or \
            send end_holds to end the newest holds";
        (Warehouse(WarehouseFault::BelowHeld, refusal)) => [on_hand = refusal.on_hand, held = refusal.units]
            "{}: {on_hand} unsold counted, but {held} held, and nothing was done: count held units too, or send \
            end_holds to end the newest holds", item_at(refusal);
    }

    STOCK_CHANGED = 409 "stock-changed" {
        operations: "countStock countStocks",
        meaning: "The stock of `item_number` changed while you were counting: it no longer matches `if_on_hand` or \
            `if_on_shelf`. `on_hand` is the current figure.",
        remedy: "Count again.",
        catalogctl: "{?on_shelf}{detail}",
        catalogctl: "item {item_number} has {on_hand} units on hand, which differs from --if-on-hand: count again",
        (Plain(Outcome::StockChanged { item_number, on_hand })) => [item_number, on_hand]
            "item {item_number} has {on_hand} on hand now, and nothing was done: count again";
        (Warehouse(WarehouseFault::StockChanged, refusal)) => [on_hand = refusal.on_hand, on_shelf = refusal.on_shelf]
            "{} has {on_hand} on hand and {on_shelf} on the shelf now, and nothing was done: count \
            again", item_at(refusal);
    }

    BELOW_ZERO = 409 "below-zero" {
        operations: "changeItem countStocks transferUnits shipUnits reallocateUnits",
        meaning: "The request removes or transfers more units than are free, or (`promise_sold`) takes back promised \
            units that are already sold. `left` says how many it could take.",
        remedy: "Take fewer, or correct the stock with a [count](stock.md#stock-counts). To take back a promise \
            anyway, send [`accept_shortage`](stock.md#promised-units).",
        catalogctl: "{?promise_sold}item {item_number}{at_location}: only {left} of the promised units are unsold, and \
            nothing was done: give --accept-shortage to record the sold ones as owed",
        (Plain(Outcome::BelowZero { item_number, left })) => [item_number, left]
            "the stock of item {item_number} would go below zero: {left} left; remove fewer units, or count the stock";
        (Warehouse(WarehouseFault::BelowZero, refusal)) => [left = refusal.units]
            "{}: only {left} free, and nothing was done: take fewer units, or count the stock", item_at(refusal);
        (Warehouse(WarehouseFault::PromiseSold, refusal)) => [left = refusal.units, promise_sold = true]
            "{}: only {left} of the promised units are unsold, and nothing was done: send accept_shortage to record \
            the sold ones as owed", item_at(refusal);
    }

    EDIT_CONFLICT = 409 "edit-conflict" {
        operations: "importItems changeItem",
        meaning: "Somebody has changed a field that you listed in `if_unchanged`.",
        remedy: "Read the item again, and decide whether your edit still applies.",
        (Plain(Outcome::EditConflict { item_number })) => [item_number]
            "item {item_number} no longer has the values in if_unchanged, and nothing was done: read it again";
    }

    CHANGED_SINCE = 412 "changed-since" {
        operations: "getItem withdrawItem changeItem",
        meaning: "The item does not meet your `If-Match` or `If-None-Match`, usually because it was edited or sold \
            meanwhile. `etag` is its current ETag.",
        remedy: "Read the item again, and decide whether your edit still applies.",
        (Plain(Outcome::ChangedSince { version })) => [etag = format!("\"{version}\"")]
            "the item's ETag is {version}, which does not meet the request's condition: read the item again";
    }
}
