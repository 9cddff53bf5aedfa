//! Refusals of malformed or invalid requests.

use catalog_model::{
    MAX_NUMBER,
    v2::{
        BasketFault, ITEM_CHANGED, MAX_ATTRIBUTE_BYTES, MAX_NAMED_TEXTS, Outcome, RowFault, WarehouseFault,
        WebhookFault,
    },
};

use super::{BLOCKED, declaration::refusals, subjects::item};

refusals! {
    BAD_REQUEST = 400 "bad-request" {
        operations: "STORE",
        meaning: "The request is malformed.",
        remedy: "Correct what `detail` names.",
    }

    NOT_FOUND = 404 "not-found" {
        operations: "describeProblem",
        meaning: "There is nothing at this path.",
        remedy: "Check the URL.",
    }

    NO_SUCH_ITEM = 404 "no-such-item" {
        operations: "addItem importItems getItem withdrawItem changeItem getStock countStock countStocks placeOrder \
            returnUnits holdUnits buyHold getWaitingList openSale transferUnits shipUnits reallocateUnits",
        meaning: "The item never existed, or was withdrawn. The error has its `item_number`, all unknown `skus`, or \
            the `index` of the row in a batch.",
        remedy: "Correct the number or SKU, or add the item.",
        catalogctl: "{?item_number}{detail}; catalogctl show {kit} lists the parts",
        catalogctl: "{unknown_sku}",
        (Plain(Outcome::NoSuchItem { item_number })) => [item_number] "there is no item {item_number}";
        (Plain(Outcome::NoSuchSku { sku })) => [sku] "there is no item with the SKU {sku:?}";
        (Row(RowFault::UnknownKey)) => [] "no item has this key, and a new one needs a title";
        (Basket(BasketFault::NoSuchPart, refusal)) => [skus = refusal.sku.as_ref().map(|sku| [sku])]
            "{} cannot be a part, because it does not exist, and nothing was done: add it first, or correct \
            parts", item(refusal);
    }

    NO_SUCH_ORDER = 404 "no-such-order" {
        operations: "getOrder returnUnits refundOrder getChannelOrder eraseOrder listShipments shipUnits \
            changeShipment cancelShipment reallocateUnits",
        meaning: "No order has this id or key. `\"cancelled\": true` means that it was cancelled before it was placed.",
        remedy: "Check the id. An order that is still in flight can be placed later; to rule that out, [cancel \
            it](returns.md#cancel-an-order-whose-outcome-is-unknown).",
        catalogctl: "{?cancelled}the order was cancelled before it was placed, and its id is blocked: to order after \
            all, use a new --key",
        catalogctl: "{detail}: see catalogctl orders",
        (Plain(Outcome::NoSuchOrder)) => [] "there is no order with this id";
    }

    METHOD_NOT_ALLOWED = 405 "method-not-allowed" {
        operations: "",
        meaning: "The path does not support this method.",
        remedy: "Use a method from the header `Allow`.",
    }

    ERASURE_UNCONFIRMED = 409 "erasure-unconfirmed" {
        operations: "changeShop",
        meaning: "`preview` shows what [`erase_after_days`](erasure.md#erase-old-orders-automatically) would \
            erase.",
        remedy: "Check it, then add `\"confirm_erasure\": true`.",
    }

    CONTENT_TOO_LARGE = 413 "content-too-large" {
        operations: "BODIES",
        meaning: "The body exceeds its [limit](../limits.md#requests).",
        remedy: "Send less, for example fewer rows in a batch.",
    }

    URI_TOO_LONG = 414 "uri-too-long" {
        operations: "",
        meaning: "The URL exceeds its [limit](../limits.md#requests).",
        remedy: "Split the query into several requests.",
    }

    HEADERS_TOO_LARGE = 431 "headers-too-large" {
        operations: "",
        meaning: "The headers exceed their [limit](../limits.md#requests).",
        remedy: "Send fewer or shorter headers.",
    }

    UNSUPPORTED_MEDIA_TYPE = 415 "unsupported-media-type" {
        operations: "TYPED_BODIES",
        meaning: "The body is not declared as JSON.",
        remedy: "Send `Content-Type: application/json`.",
    }

    INVALID_ITEM = 422 "invalid-item" {
        operations: "addItem importItems changeItem countStock countStocks",
        meaning: "A value of an item is not allowed: for example, a number is out of range, or a text is too long.",
        remedy: "Correct the value that `detail` names.",
        (Row(RowFault::AttributesTooLong)) => []
            "with its current attributes, the item would have more than {MAX_NAMED_TEXTS} attributes or \
            {MAX_ATTRIBUTE_BYTES} bytes of them: remove some with null";
    }

    INVALID_ORDER = 422 "invalid-order" {
        operations: "placeOrder placeOrders holdUnits buyHold returnUnits refundOrder cancelOrder reportOrder \
            extendHold shipUnits reallocateUnits",
        meaning: "A value of an order, a hold or a return is not allowed.",
        remedy: "Correct the value that `detail` names.",
    }

    INVALID = 422 "invalid" {
        operations: "WRITES",
        meaning: "Another value of the request is not allowed.",
        remedy: "Correct the value that `detail` names.",
        (Row(RowFault::Repeats(row))) => [] "row {row} has the same item, sku or source_id: merge the two rows";
        (Warehouse(WarehouseFault::AlwaysStrict, _)) => []
            "the store always refuses ambiguous requests, and nothing was done: leave strict_stock out";
        (Webhook(WebhookFault::OtherSource)) => []
            "a subscription cannot change between {ITEM_CHANGED} and the journal's types: add another subscription";
        (Webhook(WebhookFault::HeadersNeeded)) => []
            "the url has another scheme, host or port, which would get the subscription's secret headers, so nothing was \
            changed: send headers too, or {{}} for none (catalogctl webhook change has --header and --no-headers)";
        (Plain(Outcome::Invalid | Outcome::Unrecognized(_))) => []
            "the request cannot be carried out as it stands, and nothing was done: check its values against \
            /openapi.json";
    }

    TOO_LARGE = 422 "too-large" {
        operations: "WRITES",
        meaning: "A price, a total or a number of units would exceed 9,007,199,254,740,992.",
        remedy: "Use smaller numbers.",
        (Plain(Outcome::TooLarge)) => []
            "a number would exceed {MAX_NUMBER}, and nothing was done: use smaller quantities or prices";
    }

    CUSTOMER_NEEDED = 422 "customer-needed" {
        operations: "placeOrder holdUnits buyHold",
        meaning: "The item `item_number` has a [limit per customer](orders.md#limits-per-customer), and the request \
            names no customer.",
        remedy: "Add `customer`.",
        catalogctl: "item {item_number} has a limit for each customer: name the buyer with --customer",
        (Plain(Outcome::CustomerNeeded { item_number })) => [item_number]
            "item {item_number} has a limit for each customer: name the buyer in customer";
    }

    KEY_REUSED = 422 "key-reused" {
        operations: "WRITES",
        meaning: "This `Idempotency-Key` was already used for a request with other content.",
        remedy: "If this is a new request, give it a new key. If you meant to retry, send the original content.",
        (Plain(Outcome::KeyReused)) => []
            "this Idempotency-Key was already used for a request with different content: use a new key";
    }

    EXPIRED = 422 "expired" {
        operations: "WRITES",
        meaning: "The request is too old for duplicate detection: the store can no longer tell whether it is a retry.",
        remedy: "[Check whether it took effect](http.md#how-long-keys-are-remembered). If not, send it with a \
            new key.",
        (Plain(Outcome::Expired)) => []
            "the request is too old for duplicate detection, and this attempt did nothing: check whether it took \
            effect, and only if it did not, send it with a new Idempotency-Key";
    }

    REQUEST_BLOCKED = 422 "request-blocked" {
        operations: "WRITES",
        meaning: "The request triggers a bug in the store, so the operator has [blocked \
            it](../operator/recovery.md#blocked-requests).",
        remedy: "Do not retry; tell the operator. If an earlier attempt had no response, look up whether that took \
            effect.",
        catalogctl: "{detail}. catalogctl status lists the blocked requests",
        (Plain(Outcome::Blocked(_))) => [] "{BLOCKED}";
    }
}
