//! Refusals by authentication and permissions.

use catalog_model::v2::{NotOwner, Outcome};

use super::declaration::refusals;

refusals! {
    TLS_NEEDED = 400 "tls-needed" {
        operations: "",
        meaning: "You sent plain HTTP to a port that takes only TLS.",
        remedy: "Use `https://`.",
    }

    TOKEN_NEEDED = 401 "token-needed" {
        operations: "GUARDED getAccess",
        meaning: "The request has no [token](../operator/security.md#tokens), or an unknown one.",
        remedy: "Retry with a token that has the right named in `right`.",
        catalogctl: "this needs a valid token that may {right}: give one in CATALOG_STORE_TOKEN, or with --token",
    }

    NOT_PERMITTED = 403 "not-permitted" {
        operations: "GUARDED",
        meaning: "The token lacks the right named in `right`.",
        remedy: "Retry with a token that has this right.",
        catalogctl: "{detail}: the operator makes one with catalogctl token add",
    }

    NOT_OWNER = 403 "not-owner" {
        operations: "placeOrder getOrder returnUnits refundOrder cancelOrder holdUnits getHold extendHold releaseHold \
            buyHold listShipments",
        meaning: "Another token [owns](../operator/security.md#the-owner-of-an-order) the order or hold that has this id or this \
            key. It exists, and nothing was done.",
        remedy: "Look it up with a token that may `read`. Refund nothing and use no new key before you know whose it is.",
        (Plain(Outcome::NotOwner(NotOwner { has_key: true, .. }))) => []
            "another token has used this key for an order or a hold, and nothing was done: look that up with a token \
            that may read. If it is another sale, give each client keys of its own";
        (Plain(Outcome::NotOwner(_))) => []
            "this order or hold belongs to another token, and nothing was done: use that token, or one that may read";
    }

    FOREIGN_PAGE = 403 "foreign-page" {
        operations: "GUARDED",
        meaning: "A web page of another site sent the request, or it has no token and \
            [an unknown host name](http.md#unknown-host-names).",
        remedy: "If the site is yours, [add it to `allowed_origins`](http.md#allowed-origins).",
    }

    FETCHED_AHEAD = 403 "fetched-ahead" {
        operations: "GUARDED",
        meaning: "A browser prefetched the URL before anybody clicked.",
        remedy: "Open the URL yourself.",
    }
}
