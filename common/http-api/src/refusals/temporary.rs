//! Refusals that a later retry with the same key can overcome.

use catalog_model::{
    MAX_HOLDS,
    v2::{MAX_PLACES, Outcome},
};

use super::declaration::refusals;

refusals! {
    REQUEST_TIMEOUT = 408 "request-timeout" {
        operations: "BODIES",
        meaning: "The request's body did not arrive in time. This attempt did nothing.",
        remedy: "Retry.",
    }

    UPGRADE_REQUIRED = 409 "upgrade-required" {
        operations: "WRITES listItems countItems listChangedItems previewImport exportItems listOrders getRetention \
            previewErasure listHolds countHolds readJournal getSales getPastStock listWebhooks getWebhook \
            exportOrders exportSales exportStock",
        meaning: "The request uses a feature that needs a finished [upgrade](../operator/upgrade.md#levels). Nothing \
            was done, and the key is still unused.",
        remedy: "Retry after the operator has run `catalogctl upgrade finish`.",
        (Plain(Outcome::UpgradeRequired { .. })) => []
            "this request needs a finished upgrade, and nothing was done: upgrade all servers, run `catalogctl upgrade \
            finish`, and send it again";
    }

    OVERLOADED = 429 "overloaded" {
        operations: "GUARDED",
        meaning: "Too many requests are waiting. This attempt did nothing.",
        remedy: "Retry, and send fewer requests at once.",
    }

    RATE_EXCEEDED = 429 "rate-exceeded" {
        operations: "GUARDED",
        meaning: "The token has exceeded its [rate limit](../operator/security.md#add-a-token). This attempt did nothing.",
        remedy: "Retry more slowly, or use batches: a batch counts as one request.",
    }

    TOO_MANY_HOLDS = 429 "too-many-holds" {
        operations: "holdUnits",
        meaning: "The store is at its [limit](../limits.md#stored-data) of holds. This attempt did nothing.",
        remedy: "Retry later, when some have ended.",
        (Plain(Outcome::TooManyHolds)) => []
            "the store is at its limit of {MAX_HOLDS} holds, and nothing was held: try again later";
    }

    TOO_MANY_PLACES = 429 "too-many-places" {
        operations: "holdUnits",
        meaning: "The store is at its [limit](../limits.md#stored-data) of places in waiting lists. This attempt did \
            nothing.",
        remedy: "Retry later, when some have ended.",
        (Plain(Outcome::TooManyPlaces)) => [] "the waiting lists are full with {MAX_PLACES} places: try again later";
    }

    INDEX_NOT_READY = 503 "index-not-ready" {
        operations: "listOrders eraseCustomer readJournal getSales exportOrders exportSales",
        meaning: "The query needs the [order indexes](reports.md#while-indexes-are-built), which are still being built. \
            `percent` is the progress.",
        remedy: "Retry. Sales are not affected.",
    }

    STORE_CLOSED = 503 "store-closed" {
        operations: "placeOrder holdUnits buyHold shipUnits",
        meaning: "The store is [closed](../operator/recovery.md#after-a-restore), because it was restored and lacks the \
            latest sales. This attempt did nothing, and the key is still unused.",
        remedy: "Retry after the operator has run `catalogctl reopen`. To enter what the restore has lost, add `?lost=true`.",
        catalogctl: "the store is closed after a restore, and nothing was done: add --lost if the restore has lost this \
            request, or else wait until the operator has run catalogctl reopen",
        (Plain(Outcome::Closed(_))) => []
            "the store is closed after a restore, and this attempt did nothing: retry with the same key when the \
            operator has reopened it";
    }

    UNAVAILABLE = 503 "unavailable" {
        operations: "STORE",
        meaning: "The server reaches no majority of the replicas, no replica that is up to date enough, or has no free \
            connection. This attempt did nothing.",
        remedy: "Retry, at another front end if you have one.",
    }

    OUTCOME_UNKNOWN = 503 "outcome-unknown" {
        operations: "WRITES",
        meaning: "The server got no result in time. **The write may have taken effect, or may still.**",
        remedy: "Retry until the response is final, or [cancel the \
            order](returns.md#cancel-an-order-whose-outcome-is-unknown). A new key could buy twice.",
    }
}
