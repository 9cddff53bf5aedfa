//! Makes events of journal entries and changed items, and request bodies of events.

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

/// The longest body, in bytes.
pub(crate) const MAX_BODY: usize = 1 << 20;
/// The fewest events that are read at once.
const MIN_PAGE: u32 = 100;

#[derive(Debug, Clone)]
pub(crate) struct Event {
    /// The same at every leader.
    pub id: String,
    /// The position behind it, unless it is about the subscription itself.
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
        Some(Self::new(
            kind,
            id,
            Some(position),
            entry.time_ms,
            entry.cursor.version.revision,
            json::JournalEntry::from(entry),
        ))
    }

    /// Items have no time, so it is that of reading.
    fn of_item(item: &ChangedItem, now_ms: u64) -> Self {
        let id = format!("evt_{}", item.cursor);
        let position = Position::Items(Some(item.cursor));
        Self::new(ITEM_CHANGED, id, Some(position), now_ms, item.cursor.revision, json::ChangedItem::from(item))
    }

    /// Tells a receiver to discard what it got after the position of the subscription.
    pub fn restored(position: Position, at_ms: u64, revision: Revision) -> Self {
        Self::new(
            "store.restored",
            format!("restored_{at_ms}"),
            None,
            at_ms,
            revision,
            json!({"resume_after": position.to_string()}),
        )
    }

    pub fn test(webhook: &Webhook, asked: Version, now_ms: u64) -> Self {
        let id = format!("test_{}-{}", asked.revision, asked.n);
        Self::new("webhook.test", id, None, now_ms, asked.revision, json!({"webhook": webhook.id.to_string()}))
    }
}

/// The events behind a position.
#[derive(Debug)]
pub(crate) struct Page {
    pub events: Vec<Event>,
    /// Behind all events, and behind entries of other types.
    pub next: Position,
    pub more: bool,
}

/// The read for the events of a subscription behind `after`.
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

/// The result of [`scope`]: `None` if it has to be read again later.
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

/// What one request delivers. Its retries send the same.
#[derive(Debug, Clone)]
pub(crate) struct Message {
    pub id: String,
    pub body: Bytes,
    /// How many events it has.
    pub count: usize,
}

impl Message {
    /// The first of `events`, which must not be empty, or as many as fit into a batch.
    pub fn of(events: &[Event], batch: u32) -> Self {
        /// More than the fields of a batch besides its events need.
        const ENVELOPE: usize = 512;
        let first = &events[0];
        if batch == 1 {
            return Self { id: first.id.clone(), body: first.json.clone().into(), count: 1 };
        }
        let mut size = ENVELOPE + first.json.len();
        let mut count = 1;
        while let Some(next) =
            events.get(count).filter(|next| count < batch as usize && size + next.json.len() < MAX_BODY)
        {
            size = size + next.json.len() + 1;
            count = count + 1;
        }
        // Another leader may cut the batch elsewhere, and must not give other events the same id.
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
