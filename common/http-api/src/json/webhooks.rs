//! Documents of `/v1/webhooks`.

use std::collections::BTreeMap;

use catalog_model::v2::{self, PausedBy};
use serde::{Deserialize, Serialize};
use utoipa::{ToSchema, openapi::ObjectBuilder};

use super::schema;
use crate::time::rfc3339;

/// A request to add a webhook subscription.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewWebhook {
    /// The URL to which events are sent. The layout (the store's configuration) must allow this address.
    #[schema(min_length = 1, max_length = 2048)]
    pub url: String,
    /// The event types to send: either journal event types, such as `order.placed`, `order.*` or `*`, or only
    /// `item.changed`.
    #[schema(min_items = 1)]
    pub types: Vec<String>,
    /// Where delivery starts: `now` (the default), `start`, or a cursor of the journal or of the feed of changed items.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// The maximum number of events per request. The default is 1. With a higher value, every request body has the type
    /// `batch`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub batch: Option<u32>,
    /// HTTP headers to send with each request, such as `Authorization`: at most 16, of 8 KiB in total. The API never
    /// returns these headers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<BTreeMap<String, String>>,
}

/// A change of a subscription, with at least one field.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(min_properties = 1)]
pub struct WebhookChange {
    /// The new URL to which events are sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 2048)]
    pub url: Option<String>,
    /// The new event types. A subscription cannot switch between `item.changed` and the journal's event types.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1)]
    pub types: Option<Vec<String>>,
    /// The maximum number of events per request to the receiver.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1000)]
    pub batch: Option<u32>,
    /// True pauses delivery. False resumes delivery where it stopped, or retries at once after a failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paused: Option<bool>,
    /// Replaces all of the subscription's custom HTTP headers. An empty object removes them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub headers: Option<BTreeMap<String, String>>,
}

/// The position from which a subscription continues to deliver events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookSeek {
    /// `now` skips all undelivered events, `start` replays all events, and a cursor continues after that position.
    pub after: String,
}

/// A webhook subscription.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Webhook {
    /// The subscription's id.
    #[schema(format = "uuid")]
    pub id: String,
    /// The URL to which events are sent.
    pub url: String,
    /// The event types that the subscription receives.
    pub types: Vec<String>,
    /// The maximum number of events per request to the receiver.
    pub batch: u32,
    /// The delivery state: `active`, `failing` or `paused`.
    #[schema(schema_with = state)]
    pub state: String,
    /// Who paused the subscription: `operator`, `receiver` or `restore`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = paused_by)]
    pub paused_by: Option<String>,
    /// All events up to this cursor have been delivered. The cursor is saved about once a second.
    pub cursor: String,
    /// The age of the oldest undelivered event, in seconds. 0 if all events have been delivered.
    pub lag_seconds: u64,
    /// The time since which every delivery attempt has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub failing_since: Option<String>,
    /// The most recent failed delivery attempt. It is kept after later attempts succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub last_failure: Option<WebhookAttempt>,
    /// The key with which events are signed. It appears only in the response to the request that generated it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub secret: Option<String>,
}

/// One attempt to deliver events to a webhook's receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookAttempt {
    /// When the attempt ended.
    #[schema(format = DateTime)]
    pub time: String,
    /// The HTTP status of the receiver's response. Absent if no response arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub status: Option<u16>,
    /// Why the attempt failed. Absent if the attempt succeeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub error: Option<String>,
}

/// All subscriptions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WebhookList {
    /// The subscriptions, sorted by id.
    #[schema(max_items = 32)]
    pub webhooks: Vec<Webhook>,
    /// The revision of the store at which the data was read.
    #[schema(value_type = schema::Revision)]
    pub revision: u64,
}

fn state() -> ObjectBuilder {
    schema::one_of(&["active", "failing", "paused"])
        .description(Some("The delivery state. It is `failing` after five minutes of failures; retries continue."))
}

fn paused_by() -> ObjectBuilder {
    schema::one_of(&["operator", "receiver", "restore"])
        .description(Some("Who paused the subscription: an API request, the receiver (status 410), or a restore."))
}

impl Webhook {
    /// Builds the document of a subscription. `now_ms`, in Unix milliseconds, determines its state and its lag.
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
