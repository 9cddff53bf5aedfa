//! Turns journal entries and changed items into webhook events, and events into request bodies.

use bytes::Bytes;
use catalog_model::{
    Revision, Version,
    v2::{
        ChangeQuery, ChangedItem, Data, EVENT_TYPES, ITEM_CHANGED, JournalEntry, JournalQuery, Position, ReadScope,
        Webhook, kinds_of_types,
    },
};
use http_api::{json, time::rfc3339};
use serde::Serialize;
use serde_json::json;

/// The maximum size of the request body of a batch, in bytes.
pub(crate) const MAX_BODY: usize = 1 << 20;
/// The approximate minimum number of events that one read fetches. The actual number is a multiple of the batch size.
const MIN_PAGE: u32 = 100;

#[derive(Debug, Clone)]
pub(crate) struct Event {
    /// The event's id, which is the same whichever replica is the leader.
    pub id: String,
    /// The subscription's position after this event. `None` for test and restore events, which are not in the journal
    /// or the feed.
    pub position: Option<Position>,
    pub time_ms: u64,
    json: Vec<u8>,
}

#[derive(Serialize)]
struct Envelope<'a, T> {
    r#type: &'a str,
    id: &'a str,
    timestamp: String,
    revision: Revision,
    data: T,
}

impl Event {
    fn new(
        kind: &str,
        id: String,
        position: Option<Position>,
        time_ms: u64,
        revision: Revision,
        data: impl Serialize,
    ) -> Self {
        let json = json::to_vec(&Envelope { r#type: kind, id: &id, timestamp: rfc3339(time_ms), revision, data });
        Self { id, position, time_ms, json }
    }

    fn of_entry(entry: &JournalEntry) -> Option<Self> {
        let (_, kind) = EVENT_TYPES.iter().find(|(kind, _)| *kind == entry.kind)?;
        let id = format!("evt_{}", entry.cursor);
        let position = Position::Journal(entry.cursor);
        let data = json::JournalEntry::from(entry);
        Some(Self::new(kind, id, Some(position), entry.time_ms, entry.cursor.version.revision, data))
    }

    /// The event for a changed item. Items record no time of change, so the event has the time at which the item was
    /// read.
    fn of_item(item: &ChangedItem, now_ms: u64) -> Self {
        let id = format!("evt_{}", item.cursor);
        let position = Position::Items(Some(item.cursor));
        Self::new(ITEM_CHANGED, id, Some(position), now_ms, item.cursor.revision, json::ChangedItem::from(item))
    }

    /// The event that tells a receiver that the store was restored, and that it must discard the events it got after
    /// `position`.
    pub fn restored(position: Position, at_ms: u64, revision: Revision) -> Self {
        let data = json!({"resume_after": position.to_string()});
        Self::new("store.restored", format!("restored_{at_ms}"), None, at_ms, revision, data)
    }

    pub fn test(webhook: &Webhook, asked: Version, now_ms: u64) -> Self {
        let id = format!("test_{}-{}", asked.revision, asked.n);
        Self::new("webhook.test", id, None, now_ms, asked.revision, json!({"webhook": webhook.id.to_string()}))
    }
}

/// The events that one read returned.
#[derive(Debug)]
pub(crate) struct Page {
    pub events: Vec<Event>,
    /// The position from which to continue reading. It is after all `events`, and after any entries of types that were
    /// filtered out.
    pub next: Position,
    pub more: bool,
}

/// The query that reads a subscription's events after the position `after`.
pub(crate) fn scope(webhook: &Webhook, after: Position) -> ReadScope {
    let limit = webhook.batch * (MIN_PAGE / webhook.batch).max(1);
    match after {
        Position::Items(cursor) => ReadScope::Changes(ChangeQuery::new(cursor, limit)),
        Position::Journal(cursor) => {
            let mut query = JournalQuery::new(Some(cursor), limit, false);
            query.kinds = kinds_of_types(&webhook.types);
            ReadScope::Journal(query)
        }
    }
}

/// Converts the result of a query from [`scope`] into events. Returns `None` if the read must be retried later.
pub(crate) fn page(data: Data, now_ms: u64) -> Result<Option<Page>, &'static str> {
    Ok(match data {
        Data::Journal(page) => {
            let events = page.entries.iter().filter_map(Event::of_entry).collect();
            Some(Page { events, next: Position::Journal(page.next), more: page.more })
        }
        Data::Changes(Some(page)) => {
            let events = page.items.iter().map(|item| Event::of_item(item, now_ms)).collect();
            Some(Page { events, next: Position::Items(Some(page.next)), more: page.more })
        }
        Data::Changes(None) | Data::CursorGone { .. } => {
            return Err("its cursor is not one of this store: seek to another");
        }
        _ => None,
    })
}

/// The content of one webhook request. Retries send the same id and body.
#[derive(Debug, Clone)]
pub(crate) struct Message {
    pub id: String,
    pub body: Bytes,
    /// The number of events in the body.
    pub count: usize,
}

impl Message {
    /// Builds a message from the start of `events`, which must not be empty. It takes up to `batch` events, as far as
    /// they fit into the body.
    pub fn of(events: &[Event], batch: u32) -> Self {
        /// An upper bound on the bytes that a batch needs in addition to its events.
        const ENVELOPE: usize = 512;
        let first = &events[0];
        if batch == 1 {
            return Self { id: first.id.clone(), body: first.json.clone().into(), count: 1 };
        }
        let mut size = ENVELOPE + first.json.len();
        let mut count = 1;
        while count < events.len().min(batch as usize) && size + events[count].json.len() < MAX_BODY {
            size += events[count].json.len() + 1;
            count += 1;
        }
        // The id names the first and the last event. A new leader may split batches differently, and must not reuse an
        // id for different events.
        let id = format!("batch_{}_{}", first.id, events[count - 1].id);
        let timestamp = rfc3339(first.time_ms);
        let mut body = Vec::with_capacity(size);
        body.extend(format!(r#"{{"type":"batch","id":"{id}","timestamp":"{timestamp}","data":{{"events":["#).bytes());
        for event in &events[..count] {
            body.extend_from_slice(&event.json);
            body.push(b',');
        }
        body.pop();
        body.extend_from_slice(b"]}}");
        Self { id, body: body.into(), count }
    }
}
