//! Refusals by authentication and permissions.

use super::declaration::refusals;

refusals! {
    TLS_NEEDED = 400 "tls-needed" {
        operations: "",
        meaning: "You sent plain HTTP to a port that takes only TLS.",
        remedy: "Use `https://`.",
    }

    TOKEN_NEEDED = 401 "token-needed" {
        operations: "GUARDED getAccess",
        meaning: "The request has no [token](../security.md#tokens), or an unknown one.",
        remedy: "Retry with a token that has the right named in `right`.",
        catalogctl: "this needs a valid token that may {right}: give one in CATALOG_STORE_TOKEN, or with --token",
    }

    NOT_PERMITTED = 403 "not-permitted" {
        operations: "GUARDED",
        meaning: "The token lacks the right named in `right`.",
        remedy: "Retry with a token that has this right.",
        catalogctl: "{detail}: the operator makes one with catalogctl token add",
    }

    FOREIGN_PAGE = 403 "foreign-page" {
        operations: "GUARDED",
        meaning: "A web page of another site sent the request.",
        remedy: "If the site is yours, [add it to `allowed_origins`](cors.md#allowed-origins).",
    }

    FETCHED_AHEAD = 403 "fetched-ahead" {
        operations: "GUARDED",
        meaning: "A browser prefetched the URL before anybody clicked.",
        remedy: "Open the URL yourself.",
    }
}
