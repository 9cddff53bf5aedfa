//! Refusals that concern streams, cursors and webhooks.

use catalog_model::v2::{MAX_WEBHOOKS, WebhookFault};

use super::declaration::refusals;

refusals! {
    COMPACTED = 410 "compacted" {
        operations: "watchItems",
        meaning: "You asked to [watch](journal.md#watching-changes) from a revision that is no longer kept, or that the store has not \
            reached. `oldest` is the oldest kept revision.",
        remedy: "Read your items again, and watch from the `revision` of that response.",
    }

    CURSOR_GONE = 410 "cursor-gone" {
        operations: "listChangedItems readJournal addWebhook seekWebhook",
        meaning: "The store was restored from a backup, and your cursor's position no longer exists.",
        remedy: "In the [journal](journal.md#after-a-restore-cursor-gone), undo what you copied after `resume_after`, \
            and continue there. For [changed items](journal.md#changed-items), start over.",
        catalogctl: "{?resumes_at_start}the journal has no entry with this cursor, which may be from another store or \
            another restore: discard all that you read, and start from the beginning, without --after",
        catalogctl: "the journal has no entry with this cursor, as after a restore from a backup: discard what you \
            read after {resume_after}, and continue with --after {resume_after}",
    }

    NO_SUCH_WEBHOOK = 404 "no-such-webhook" {
        operations: "getWebhook removeWebhook changeWebhook seekWebhook testWebhook rotateWebhookSecret",
        meaning: "No [subscription](webhooks.md) has this id or key.",
        remedy: "`GET /v1/webhooks` lists the subscriptions.",
        (Webhook(WebhookFault::NoSuchWebhook)) => []
            "there is no subscription with this id: GET /v1/webhooks lists them";
    }

    TOO_MANY_WEBHOOKS = 409 "too-many-webhooks" {
        operations: "addWebhook",
        meaning: "The store is at its limit of subscriptions.",
        remedy: "Remove one first.",
        (Webhook(WebhookFault::TooMany)) => []
            "there are {MAX_WEBHOOKS} subscriptions, and nothing was done: remove one";
    }

    ADDRESS_NOT_ALLOWED = 422 "address-not-allowed" {
        operations: "addWebhook changeWebhook",
        meaning: "The layout does not [allow](webhooks.md#allowed-addresses) webhooks to this URL.",
        remedy: "Add the line in `detail` to the layout, and restart the replicas and front ends.",
    }
}
