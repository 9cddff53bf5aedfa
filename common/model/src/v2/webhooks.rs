//! Webhook subscriptions. The store keeps the journal and the items anyway, so a subscription needs no event queue,
//! only a position in the journal or in the feed of changed items.

use std::{fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    changes::ChangeCursor,
    journal::{Cursor, EntryKind},
};
use crate::{CommandId, Version, record};

/// The maximum number of webhook subscriptions in a store.
pub const MAX_WEBHOOKS: usize = 32;
/// The maximum number of events in one request to a webhook's receiver.
pub const MAX_WEBHOOK_BATCH: u32 = 1_000;
/// The maximum length of a webhook's URL, in bytes.
pub const MAX_WEBHOOK_URL: usize = 2_048;
/// The type of the events that come from the feed of changed items.
pub const ITEM_CHANGED: &str = "item.changed";
/// How long deliveries fail before a subscription counts as failing, in milliseconds.
pub const FAILING_AFTER_MS: u64 = 5 * 60 * 1000;
/// How long a webhook's previous secret is still used to sign deliveries after it was replaced, in milliseconds.
pub const SECRET_OVERLAP_MS: u64 = 24 * 60 * 60 * 1000;

/// The webhook event type for each kind of journal entry.
pub const EVENT_TYPES: &[(EntryKind, &str)] = &[
    (EntryKind::Order, "order.placed"),
    (EntryKind::Return, "order.returned"),
    (EntryKind::Cancel, "order.cancelled"),
    (EntryKind::Shipment, "order.shipped"),
    (EntryKind::Opening, "stock.opened"),
    (EntryKind::Adjustment, "stock.adjusted"),
    (EntryKind::Count, "stock.counted"),
    (EntryKind::Transfer, "stock.transferred"),
    (EntryKind::Added, "item.added"),
    (EntryKind::Price, "item.priced"),
    (EntryKind::Withdrawn, "item.withdrawn"),
    (EntryKind::ShipmentChange, "order.shipment_changed"),
    (EntryKind::ShipmentCancel, "order.shipment_cancelled"),
    (EntryKind::Reallocation, "order.reallocated"),
    (EntryKind::SetAside, "stock.set_aside"),
    (EntryKind::PutOnSale, "stock.put_on_sale"),
    (EntryKind::ItemShipping, "item.shipping_changed"),
    (EntryKind::Owed, "stock.owed"),
    (EntryKind::Promised, "stock.promised"),
    (EntryKind::ChannelOrder, "order.reported"),
    (EntryKind::Refund, "order.refunded"),
    (EntryKind::Correction, "order.corrected"),
    (EntryKind::Warning, "stock.warning"),
];
/// The maximum number of event type patterns in a webhook subscription. The limit affects the outcomes of logged
/// commands, so it must not grow with the list of event types.
const MAX_TYPES: usize = 40;
/// The maximum number of event type patterns that replicas of feature level 7 accept in a webhook subscription.
const MAX_TYPES_AT_LEVEL_7: usize = 22;

/// The lowest feature level whose replicas accept a webhook subscription with these event type patterns.
pub(super) fn level_of_types(patterns: &[Arc<str>]) -> u8 {
    let named = EVENT_TYPES.iter().filter(|(_, name)| patterns.iter().any(|pattern| **pattern == **name));
    named.map(|(kind, _)| kind.level()).fold(if patterns.len() > MAX_TYPES_AT_LEVEL_7 { 8 } else { 7 }, u8::max)
}

/// The kinds of journal entries that match event type patterns such as `order.placed`, `order.*` and `*`.
pub fn kinds_of_types(patterns: &[Arc<str>]) -> Vec<EntryKind> {
    let matches = |pattern: &str, name: &str| match pattern.strip_suffix('*') {
        Some(prefix) => (prefix.is_empty() || prefix.ends_with('.')) && name.starts_with(prefix),
        None => pattern == name,
    };
    let wanted = EVENT_TYPES.iter().filter(|(_, name)| patterns.iter().any(|pattern| matches(pattern, name)));
    wanted.map(|(kind, _)| *kind).collect()
}

/// The key that signs a webhook's deliveries. The `Debug` output omits the key.
#[derive(Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

/// The names and values of custom HTTP headers that are sent with each webhook delivery. The `Debug` output shows only
/// the names.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct SecretHeaders(pub Vec<(String, String)>);

impl SecretHeaders {
    /// Whether the headers are within their limits: at most 16 headers, and at most 8 KiB in total.
    pub fn fit(&self) -> bool {
        self.0.len() <= 16 && self.0.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() <= 8 << 10
    }
}

impl fmt::Debug for SecretHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

/// A webhook's delivery position. All events up to this position have been delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Position {
    /// A position in the journal.
    Journal(Cursor),
    /// A position in the feed of changed items; `None` is the start of the feed.
    Items(Option<ChangeCursor>),
}

impl Position {
    /// Whether `types` is a valid list of event type patterns for this position's source: the journal, or the feed of
    /// changed items.
    pub fn fits(&self, types: &[Arc<str>]) -> bool {
        match self {
            Self::Items(_) => matches!(types, [only] if **only == *ITEM_CHANGED),
            Self::Journal(_) => {
                let is_known = |pattern| !kinds_of_types(std::slice::from_ref(pattern)).is_empty();
                (1..=MAX_TYPES).contains(&types.len()) && types.iter().all(is_known)
            }
        }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Journal(cursor) => cursor.fmt(f),
            Self::Items(Some(cursor)) => cursor.fmt(f),
            Self::Items(None) => f.write_str("start"),
        }
    }
}

/// Why a webhook subscription is paused. The value is stored, so add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PausedBy {
    /// An API request paused the webhook.
    Operator,
    /// The webhook's receiver responded with HTTP status 410 (Gone).
    Receiver,
    /// A restore from a backup paused the webhook, so that a trial restore does not send events to production systems.
    Restore,
}

/// The result of one attempt to deliver events to a webhook's receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// When the attempt ended, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// The HTTP status of the receiver's response; `None` if there was no response.
    pub status: Option<u16>,
    /// Why the attempt failed; `None` if it succeeded. The text never includes any part of the response's body.
    pub error: Option<Arc<str>>,
}

record! {
    /// The delivery status of a webhook subscription: its backlog and its failures.
    #[derive(Default)]
    pub struct Health: Response {}
    optional {
        /// The time of the oldest event that is not delivered, in milliseconds since the Unix epoch.
        pending_since_ms: Option<u64> = (tag 1, level 7),
        /// The time since which every delivery attempt has failed, in milliseconds since the Unix epoch.
        failing_since_ms: Option<u64> = (tag 2, level 7),
        /// The last delivery attempt that failed. It is kept after a later attempt succeeds.
        last_failure: Option<Attempt> = (tag 3, level 7),
    }
}

record! {
    /// A webhook subscription, without its secrets.
    pub struct Webhook: Response {
        /// The webhook's id, which is the id of the command that created it.
        id: CommandId,
        /// The URL to which the webhook's events are sent.
        url: Arc<str>,
        /// The event types that the webhook receives, as patterns such as `order.placed` or `order.*`.
        types: Vec<Arc<str>>,
        /// The maximum number of events in one request to the receiver.
        batch: u32,
        /// The position up to which the webhook's events have been delivered.
        position: Position,
        /// The version at which an API request last set the webhook's position. Progress reports from before that
        /// version are ignored.
        epoch: Version,
        /// The version of the last change to the webhook's settings.
        version: Version,
    }
    optional {
        /// Why the webhook is paused; `None` if it is not paused.
        paused_by: Option<PausedBy> = (tag 1, level 7),
        /// The webhook's delivery status, as the leader last reported it.
        health: Health = (tag 2, level 7),
        /// When the store was restored, in milliseconds since the Unix epoch. Cleared once the receiver has been
        /// notified of the restore.
        restored_at_ms: Option<u64> = (tag 3, level 7),
        /// The version of the last request for a test event, and the result of its delivery once that is known.
        test: Option<(Version, Option<Attempt>)> = (tag 4, level 7),
    }
}

impl Webhook {
    /// The webhook's state at `now_ms` (milliseconds since the Unix epoch): `active`, `failing` or `paused`.
    pub fn state(&self, now_ms: u64) -> &'static str {
        if self.paused_by.is_some() {
            "paused"
        } else if self.health.failing_since_ms.is_some_and(|since| now_ms.saturating_sub(since) >= FAILING_AFTER_MS) {
            "failing"
        } else {
            "active"
        }
    }

    /// The age of the oldest event that is not delivered, in milliseconds.
    pub fn lag_ms(&self, now_ms: u64) -> u64 {
        self.health.pending_since_ms.map_or(0, |since| now_ms.saturating_sub(since))
    }
}

record! {
    /// Adds, changes or removes a webhook subscription. A field that is `None` is left unchanged.
    #[non_exhaustive]
    pub struct WebhookChange: Request {
        /// The id of the webhook to change. `None` adds a webhook, which requires `url`, `types` and `position`.
        id: Option<CommandId>,
    }
    optional {
        /// The URL to which the webhook's events are sent.
        url: Option<Arc<str>> = (tag 1, level 7),
        /// The event types that the webhook receives, as patterns such as `order.placed` or `order.*`.
        types: Option<Vec<Arc<str>>> = (tag 2, level 7),
        /// The maximum number of events in one request to the receiver: 1 to [`MAX_WEBHOOK_BATCH`].
        batch: Option<u32> = (tag 3, level 7),
        /// Pauses (`true`) or resumes (`false`) the webhook's deliveries.
        paused: Option<bool> = (tag 4, level 7),
        /// The position after which the webhook's deliveries continue.
        position: Option<Position> = (tag 5, level 7),
        /// Whether `position` was looked up as the current end of the events. If so, a retry of the same request may
        /// carry a later position.
        is_from_now: bool = (tag 6, level 7),
        /// Requests a new signing secret. The leader overwrites the value when it proposes the command.
        secret: Option<Secret> = (tag 7, level 7),
        /// Requests that the leader send a test event to the receiver.
        test: bool = (tag 8, level 7),
        /// Removes the webhook instead of changing it.
        remove: bool = (tag 9, level 7),
        /// Replaces the custom HTTP headers that are sent with each delivery.
        headers: Option<SecretHeaders> = (tag 10, level 8),
    }
}

record! {
    /// The leader's report of its progress in delivering a webhook's events.
    #[non_exhaustive]
    pub struct WebhookProgress: Request {
        /// The id of the webhook.
        id: CommandId,
        /// The [`Webhook::epoch`] that the leader had read when it made these deliveries.
        epoch: Version,
        /// The [`Webhook::version`] that the leader had read when it made these deliveries.
        version: Version,
        /// The position up to which the webhook's events have been delivered.
        position: Position,
        /// The webhook's current backlog and delivery failures.
        health: Health,
    }
    optional {
        /// Whether the receiver has responded with HTTP status 410 (Gone).
        is_gone: bool = (tag 1, level 7),
        /// Whether the receiver has been notified that the store was restored.
        told_restore: bool = (tag 2, level 7),
        /// The version of the request for a test event, and the result of delivering that event.
        test: Option<(Version, Attempt)> = (tag 3, level 7),
    }
}

record! {
    /// The result of a successful command about a webhook subscription.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct WebhookChanged: Response {}
    optional {
        /// The webhook after the change. `None` if the command removed the webhook or only reported progress.
        webhook: Option<Box<Webhook>> = (tag 1, level 7),
        /// The new signing secret, if the command created one.
        secret: Option<Secret> = (tag 2, level 7),
    }
}

/// Why a command about a webhook subscription was refused. The value is stored, so add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WebhookFault {
    /// No webhook has the given id.
    NoSuchWebhook,
    /// The store already has the maximum of [`MAX_WEBHOOKS`] webhooks.
    TooMany,
    /// The event types do not match the webhook's position: a webhook follows either the journal or the feed of changed
    /// items.
    OtherSource,
    /// The change would send the webhook's custom headers, which may be credentials, to another receiver.
    HeadersNeeded,
}

record! {
    /// The refusal of a command about a subscription.
    #[non_exhaustive]
    pub struct WebhookRefusal: Response {
        /// The reason for the refusal.
        fault: WebhookFault,
    }
    optional {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_stand_for_whole_names_or_families() {
        let kinds = |pattern: &str| kinds_of_types(&[pattern.into()]);
        let mut all = kinds("*");
        all.sort();
        assert_eq!(all, EntryKind::ALL, "each kind has a type");
        assert_eq!(
            kinds("item.*"),
            [EntryKind::Added, EntryKind::Price, EntryKind::Withdrawn, EntryKind::ItemShipping]
        );
        assert_eq!(kinds("order.placed"), [EntryKind::Order]);
        for unknown in ["", "order", "ord*", "order.p*", "*.placed", ITEM_CHANGED] {
            assert_eq!(kinds(unknown), [], "{unknown}");
        }
    }
}
