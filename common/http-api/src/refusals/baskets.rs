//! Refusals that concern baskets, refunds, kits and fees.

use catalog_model::v2::{BasketFault, MAX_KITS_OF_PART, MAX_ROWS};

use super::{
    declaration::refusals,
    subjects::{item, line},
};

refusals! {
    DISCOUNT_TOO_LARGE = 422 "discount-too-large" {
        operations: "placeOrder holdUnits buyHold reportOrder",
        meaning: "The `discount` is more than the amount `left` that the lines cost.",
        remedy: "Send at most that.",
        catalogctl: "the lines cost only {left} in minor units, and nothing was done: give at most that as --discount, \
            and a new --key if you gave one",
        (Basket(BasketFault::DiscountTooLarge, refusal)) => [left = refusal.left]
            "the discount is more than the {left} that the lines cost, and nothing was done: send at most that";
    }

    TOO_MANY_ROWS = 422 "too-many-rows" {
        operations: "placeOrder holdUnits buyHold reportOrder",
        meaning: "The order would have more than 300 [rows](orders.md#two-views-of-an-order).",
        remedy: "Split it into several orders.",
        (Basket(BasketFault::TooManyRows, _)) => []
            "the order would have more than {MAX_ROWS} rows, one for each part and price, and nothing was done: split \
            it into several orders";
    }

    NO_SUCH_LINE = 404 "no-such-line" {
        operations: "returnUnits refundOrder",
        meaning: "The order has no `line` with this id, or has no basket.",
        remedy: "Use an id from its `basket`, or leave `line` out.",
        catalogctl: "{detail}; see catalogctl orders ORDER",
        (Basket(BasketFault::NoSuchLine, refusal)) => []
            "the order has no {}, and nothing was done: use an id from its basket, or name no line", line(refusal);
        (Basket(BasketFault::NoBasket, _)) => []
            "the order has no basket, so its lines have no ids, and nothing was done: leave line out, and name the \
            item in a return";
    }

    REFUND_TOO_LARGE = 409 "refund-too-large" {
        operations: "refundOrder",
        meaning: "Only the amount `left` of the order, or of its `line`, has not been paid back.",
        remedy: "Refund at most that.",
        catalogctl: "only {left} in minor units has not been paid back yet, and nothing was done: refund at most that, \
            with a new --key if you gave one",
        (Basket(BasketFault::RefundTooLarge, refusal)) => [left = refusal.left]
            "only {left} of {} has not been paid back yet, and nothing was done: refund at most that", line(refusal);
    }

    ITEM_IS_KIT = 409 "item-is-kit" {
        operations: "addItem importItems changeItem countStock countStocks holdUnits transferUnits",
        meaning: "You tried to count, deliver, transfer or wait for a kit, or to switch its tracking.",
        remedy: "Do that with its parts.",
        catalogctl: "item {item_number} is a kit, which has no stock of its own, and nothing was done: run this for \
            its parts, which catalogctl show {item_number} lists",
        (Basket(BasketFault::KitHasNoStock, refusal)) => []
            "{} is a kit, which has no stock of its own, and nothing was done: send this request for its parts \
            instead", item(refusal);
    }

    CANNOT_BE_KIT = 409 "cannot-be-kit" {
        operations: "addItem importItems changeItem",
        meaning: "The item has free, held, unshipped, owed or promised units, or a waiting list, or is a part of \
            `kit`, or would also be a fee.",
        remedy: "Clear those first, or add the kit as a new item.",
        catalogctl: "{detail}; see catalogctl show {kit}",
        catalogctl: "{detail}; see catalogctl show {item_number}",
        (Basket(BasketFault::ItemHasStock, refusal)) => []
            "{} cannot become a kit while it has stock, holds, a waiting list, or unshipped or owed units, and nothing \
            was done: clear those first, or add the kit as a new item", item(refusal);
        (Basket(BasketFault::ItemIsPart, refusal)) => []
            "{} cannot become a kit, because it is a part of {}, and nothing was done: remove it from that kit first",
            item(refusal), refusal.kit.map_or("a kit".to_owned(), |number| format!("kit {number}"));
        (Basket(BasketFault::FeeIsKit, refusal)) => []
            "{} cannot be both a fee and a kit, and nothing was done: add the fee as an item of its own", item(refusal);
    }

    CANNOT_BE_PART = 409 "cannot-be-part" {
        operations: "addItem importItems changeItem",
        meaning: "The part `item_number` is a kit itself, is in 100 kits already, or would also be a fee.",
        remedy: "List its own parts instead, remove it from another kit, or order the fee on a line of its own.",
        catalogctl: "{detail}; see catalogctl show {item_number}",
        (Basket(BasketFault::PartIsKit, refusal)) => []
            "{} cannot be a part, because it is a kit, and nothing was done: list its parts instead", item(refusal);
        (Basket(BasketFault::TooManyKits, refusal)) => []
            "{} is a part of {MAX_KITS_OF_PART} kits already, and nothing was done: remove it from one of them \
            first", item(refusal);
        (Basket(BasketFault::FeeIsPart, refusal)) => []
            "{} cannot be both a fee and a part of {}, and nothing was done: leave it out of the kit, and order it on \
            a line of its own", item(refusal), refusal.kit.map_or("a kit".to_owned(), |number| format!("kit {number}"));
    }

    ITEM_IS_FEE = 409 "item-is-fee" {
        operations: "changeItem countStock countStocks",
        meaning: "You tried to turn on `tracked` or `requires_shipping` for a [fee](orders.md#postage-and-fees).",
        remedy: "Set `fee` to false first, if the item is goods.",
        (Basket(BasketFault::FeeHasNoStock, refusal)) => []
            "{} cannot be a fee and also be tracked or shipped, and nothing was done: turn fee off if it is goods",
            item(refusal);
    }

    FEE_IN_USE = 409 "fee-in-use" {
        operations: "importItems changeItem withdrawItem",
        meaning: "You tried to withdraw a fee, or to set its `fee` to false, while `waiting` places in waiting lists \
            include it.",
        remedy: "Take it off sale, and retry when those places have been served or released.",
        catalogctl: "{detail}; see catalogctl holds --state waiting --item {item_number}",
        (Basket(BasketFault::FeeInUse, refusal)) => [waiting = refusal.left]
            "{} is a fee of customers who wait in a list, and nothing was done: take it off sale, and retry when they \
            have been served or released", item(refusal);
    }
}
