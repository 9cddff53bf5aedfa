//! Documents of `/v1/webhooks`.

use std::collections::BTreeMap;

use catalog_model::v2::{self, PausedBy};
use serde::{Deserialize, Serialize};
use utoipa::{ToSchema, openapi::ObjectBuilder};

use super::schema;
use crate::time::rfc3339;

/// A subscription to add.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWebhook {
    /// Where events go. The layout must allow it.
    #[schema(min_length = 1, max_length = 2048)]
    pub url: String,
    /// Types of the journal's events, such as `order.placed`, `order.*` or `*`; or `item.changed` alone.
    #[schema(min_items = 1)]
    pub types: Vec<String>,
    /// Where it begins: `now`, which is the default, `start`, or a cursor of the journal or of changed items.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// The most events in one request. The default is 1. Above that, each body has the type `batch`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub batch: Option<u32>,
    /// Sent with each request, such as `Authorization`: at most 16, with 8 KiB in all. No response shows them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<BTreeMap<String, String>>,
}

/// A change of a subscription, with at least one field.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(min_properties = 1)]
pub struct WebhookChange {
    /// Where events go.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 2048)]
    pub url: Option<String>,
    /// The types of its events. They cannot change between `item.changed` and those of the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1)]
    pub types: Option<Vec<String>>,
    /// The most events in one request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub batch: Option<u32>,
    /// True pauses it. False resumes it where it stopped, or ends its wait after a failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paused: Option<bool>,
    /// Replaces all its headers. An empty object removes them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<BTreeMap<String, String>>,
}

/// Where a subscription is to continue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookSeek {
    /// `now` skips all that is not delivered, `start` replays everything, and a cursor continues behind it.
    pub after: String,
}

/// A subscription.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Webhook {
    /// Its id.
    #[schema(format = "uuid")]
    pub id: String,
    /// Where events go.
    pub url: String,
    /// The types of its events.
    pub types: Vec<String>,
    /// The most events in one request.
    pub batch: u32,
    /// `active`, `failing` or `paused`.
    #[schema(schema_with = state)]
    pub state: String,
    /// Who has paused it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = paused_by)]
    pub paused_by: Option<String>,
    /// All events up to here are delivered. It is stored about once a second.
    pub cursor: String,
    /// The age of the oldest event that is not delivered; 0 if there is none.
    pub lag_seconds: u64,
    /// Since when all attempts have failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub failing_since: Option<String>,
    /// The last attempt that failed. It stays after a success.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_failure: Option<WebhookAttempt>,
    /// The key for signatures. Only the response that made it has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<String>,
}

/// One request to a receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookAttempt {
    /// When it ended.
    #[schema(format = DateTime)]
    pub time: String,
    /// The status of the response, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub status: Option<u16>,
    /// Why it failed. Absent if it succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub error: Option<String>,
}

/// All subscriptions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookList {
    /// Sorted by id.
    #[schema(max_items = 32)]
    pub webhooks: Vec<Webhook>,
    /// The revision that was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

fn state() -> ObjectBuilder {
    schema::one_of(&["active", "failing", "paused"])
        .description(Some("`failing` once all attempts have failed for five minutes. It is still retried."))
}

fn paused_by() -> ObjectBuilder {
    schema::one_of(&["operator", "receiver", "restore"])
        .description(Some("Who has paused it: a request, the receiver with status 410, or a restore."))
}

impl Webhook {
    /// The document at a time in milliseconds since the Unix epoch.
    pub fn at(webhook: &v2::Webhook, now_ms: u64) -> Self {
        let paused_by = webhook.paused_by.map(|by| match by {
            PausedBy::Operator => "operator",
            PausedBy::Receiver => "receiver",
            PausedBy::Restore => "restore",
        });
        Self {
            id: webhook.id.to_string(),
            url: webhook.url.to_string(),
            types: webhook.types.iter().map(ToString::to_string).collect(),
            batch: webhook.batch,
            state: webhook.state(now_ms).to_owned(),
            paused_by: paused_by.map(Into::into),
            cursor: webhook.position.to_string(),
            lag_seconds: webhook.lag_ms(now_ms) / 1000,
            failing_since: webhook.health.failing_since_ms.map(rfc3339),
            last_failure: webhook.health.last_failure.as_ref().map(Into::into),
            secret: None,
        }
    }
}

impl From<&v2::Attempt> for WebhookAttempt {
    fn from(attempt: &v2::Attempt) -> Self {
        Self { time: rfc3339(attempt.at_ms), status: attempt.status, error: attempt.error.as_deref().map(Into::into) }
    }
}
