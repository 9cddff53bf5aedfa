//! Subscriptions to events. The journal and the items are kept anyway, so a subscription is only a position in one of them.

use std::{fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    changes::ChangeCursor,
    journal::{Cursor, EntryKind},
};
use crate::{CommandId, Version, record};

/// The most subscriptions.
pub const MAX_WEBHOOKS: usize = 32;
/// The most events in one request.
pub const MAX_WEBHOOK_BATCH: u32 = 1_000;
/// The longest URL, in bytes.
pub const MAX_WEBHOOK_URL: usize = 2_048;
/// The type of the events that come from the feed of changed items.
pub const ITEM_CHANGED: &str = "item.changed";
/// How long deliveries fail before a subscription counts as failing, in milliseconds.
pub const FAILING_AFTER_MS: u64 = 5 * 60 * 1000;
/// How long a replaced secret still signs, in milliseconds.
pub const SECRET_OVERLAP_MS: u64 = 24 * 60 * 60 * 1000;

/// The type of the event for each kind of entry.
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
/// The most patterns in a subscription. It decides outcomes, so it cannot grow with the list of types.
const MAX_TYPES: usize = 40;
/// The most patterns that replicas of level 7 accept in a subscription.
const MAX_TYPES_AT_LEVEL_7: usize = 22;

/// The first level whose replicas accept these patterns.
pub(super) fn level_of_types(patterns: &[Arc<str>]) -> u8 {
    let named = EVENT_TYPES.iter().filter(|(_, name)| patterns.iter().any(|pattern| **pattern == **name));
    named.map(|(kind, _)| kind.level()).fold(if patterns.len() > MAX_TYPES_AT_LEVEL_7 { 8 } else { 7 }, u8::max)
}

/// The kinds of entries that patterns such as `order.placed`, `order.*` and `*` stand for.
pub fn kinds_of_types(patterns: &[Arc<str>]) -> Vec<EntryKind> {
    let matches = |pattern: &str, name: &str| match pattern.strip_suffix('*') {
        Some(prefix) => (prefix.is_empty() || prefix.ends_with('.')) && name.starts_with(prefix),
        None => pattern == name,
    };
    let wanted = EVENT_TYPES.iter().filter(|(_, name)| patterns.iter().any(|pattern| matches(pattern, name)));
    wanted.map(|(kind, _)| *kind).collect()
}

/// The key that signs deliveries. `Debug` does not show it.
#[derive(Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Secret(pub [u8; 32]);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

/// The names and values of headers that go with each delivery. `Debug` shows only the names.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct SecretHeaders(pub Vec<(String, String)>);

impl SecretHeaders {
    /// Whether there are at most 16, with at most 8 KiB in all.
    pub fn fit(&self) -> bool {
        self.0.len() <= 16 && self.0.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() <= 8 << 10
    }
}

impl fmt::Debug for SecretHeaders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|(name, _)| name)).finish()
    }
}

/// All events up to here have been delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Position {
    /// In the journal.
    Journal(Cursor),
    /// In the feed of changed items; `None` at its beginning.
    Items(Option<ChangeCursor>),
}

impl Position {
    /// Whether it is a position for these types.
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

/// Who has paused a subscription. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PausedBy {
    /// A request.
    Operator,
    /// The receiver, with status 410.
    Receiver,
    /// A restore, so that a rehearsal does not call production.
    Restore,
}

/// One request to a receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// When it ended, in milliseconds since the Unix epoch.
    pub at_ms: u64,
    /// The status of the response, if there was one.
    pub status: Option<u16>,
    /// Why it failed, if it did. It never has anything of the response's body.
    pub error: Option<Arc<str>>,
}

record! {
    /// How the deliveries of a subscription go.
    #[derive(Default)]
    pub struct Health: Response {}
    optional {
        /// The time of the oldest event that is not delivered, in milliseconds since the Unix epoch.
        pending_since_ms: Option<u64> = (tag 1, level 7),
        /// Since when all attempts have failed.
        failing_since_ms: Option<u64> = (tag 2, level 7),
        /// The last attempt that failed. It stays after a success.
        last_failure: Option<Attempt> = (tag 3, level 7),
    }
}

record! {
    /// A subscription, without its secrets.
    pub struct Webhook: Response {
        /// The id of the command that made it.
        id: CommandId,
        /// Where events go.
        url: Arc<str>,
        /// Patterns of the types of its events.
        types: Vec<Arc<str>>,
        /// The most events in one request.
        batch: u32,
        /// How far it has come.
        position: Position,
        /// The last change of its position by a request. Progress from before that is ignored.
        epoch: Version,
        /// The last change of its settings.
        version: Version,
    }
    optional {
        /// If it is paused.
        paused_by: Option<PausedBy> = (tag 1, level 7),
        /// As the leader last reported it.
        health: Health = (tag 2, level 7),
        /// When the store was restored, until the receiver has been told.
        restored_at_ms: Option<u64> = (tag 3, level 7),
        /// The last request for a test event, and its result once there is one.
        test: Option<(Version, Option<Attempt>)> = (tag 4, level 7),
    }
}

impl Webhook {
    /// `active`, `failing` or `paused`, at a time in milliseconds since the Unix epoch.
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
    /// Adds, changes or removes a subscription. A field that is `None` stays as it is.
    #[non_exhaustive]
    pub struct WebhookChange: Request {
        /// The subscription. `None` adds one, which needs `url`, `types` and `position`.
        id: Option<CommandId>,
    }
    optional {
        /// Where events go.
        url: Option<Arc<str>> = (tag 1, level 7),
        /// Patterns of the types of its events.
        types: Option<Vec<Arc<str>>> = (tag 2, level 7),
        /// The most events in one request: 1 to [`MAX_WEBHOOK_BATCH`].
        batch: Option<u32> = (tag 3, level 7),
        /// Pauses or resumes it.
        paused: Option<bool> = (tag 4, level 7),
        /// Where it continues.
        position: Option<Position> = (tag 5, level 7),
        /// Whether `position` was the end when it was looked up, so that a retry may have a later one.
        is_from_now: bool = (tag 6, level 7),
        /// A new secret. The leader replaces it as it proposes the command.
        secret: Option<Secret> = (tag 7, level 7),
        /// Asks the leader for a test event.
        test: bool = (tag 8, level 7),
        /// Removes it.
        remove: bool = (tag 9, level 7),
        /// Replaces its headers.
        headers: Option<SecretHeaders> = (tag 10, level 8),
    }
}

record! {
    /// The leader's report on a subscription.
    #[non_exhaustive]
    pub struct WebhookProgress: Request {
        /// The subscription.
        id: CommandId,
        /// [`Webhook::epoch`] as the leader knew it.
        epoch: Version,
        /// [`Webhook::version`] as the leader knew it.
        version: Version,
        /// How far it has come.
        position: Position,
        /// How its deliveries go.
        health: Health,
    }
    optional {
        /// Whether the receiver has answered 410.
        is_gone: bool = (tag 1, level 7),
        /// Whether the receiver has been told of the restore.
        told_restore: bool = (tag 2, level 7),
        /// The result of a test event, and the request that it answers.
        test: Option<(Version, Attempt)> = (tag 3, level 7),
    }
}

record! {
    /// What a command has made of a subscription.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct WebhookChanged: Response {}
    optional {
        /// The subscription, unless the command removed it or reported progress.
        webhook: Option<Box<Webhook>> = (tag 1, level 7),
        /// The secret that the command made.
        secret: Option<Secret> = (tag 2, level 7),
    }
}

/// Why a command about a subscription was refused. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WebhookFault {
    /// There is none with this id.
    NoSuchWebhook,
    /// There are [`MAX_WEBHOOKS`].
    TooMany,
    /// Its types would not fit its position: it follows either the journal or the items.
    OtherSource,
}

record! {
    /// The refusal of a command about a subscription.
    #[non_exhaustive]
    pub struct WebhookRefusal: Response {
        /// Why.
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
