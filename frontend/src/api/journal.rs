//! `/v1/journal` as Server-Sent Events.
//!
//! A stream reads pages from replicas as any consumer would. It wakes at every new revision, not at changes of items:
//! buying a hold makes an entry and changes no item.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::{
    Revision,
    v2::{JournalEntry, JournalQuery},
};
use futures::{StreamExt, stream};
use http_api::{
    backend::{Backend, ReadOptions, request::Call},
    journal::{parse_query, read_page},
    json::{self, JournalBookmark},
    page::MAX_PAGE,
    problem::bad_request,
};
use tokio::{
    sync::OwnedSemaphorePermit,
    time::{Instant, sleep, sleep_until},
};

use super::watch::LAST_EVENT_ID;
use crate::{
    broadcast::message,
    front::{Front, MAX_JOURNAL_STREAMS},
    reply::{self, Refused, Reply},
};

/// A silent stream gets a bookmark after this time. It is also the pause after a failed read.
const IDLE: Duration = Duration::from_secs(1);
/// The shortest time between two reads at the end of the journal, which bounds the load on replicas.
const PACE: Duration = Duration::from_millis(100);

/// Starts a stream, unless waiting would not help: an `EventSource` gives up for good on any status but 200.
pub(super) async fn stream(front: Arc<Front>, call: Call) -> Result<Reply, Refused> {
    let mut query = parse_query(|name| call.query(name))?;
    if query.newest_first {
        return Err(bad_request("a stream has the oldest entries first: leave out order").into());
    }
    // A client that reconnects sends its old URL, so the header is newer.
    if let Some(id) = call.one_header(LAST_EVENT_ID)? {
        query.after = Some(id.parse().map_err(|_| bad_request("Last-Event-ID must be the id of an earlier event"))?);
    }
    query.limit = MAX_PAGE;
    let options = call.read_options()?;
    let stopping = front.stopping.clone();
    let mut follower = Follower { front, query, options, next: Next::Now, bookmark_due: Instant::now(), permit: None };
    let first = follower.next_events().await?;
    let rest = stream::unfold(Some(follower), |follower| async {
        let mut follower = follower?;
        Some(match follower.next_events().await {
            Ok(events) => (events, Some(follower)),
            Err(refused) => (format!("event: problem\ndata: {}\n\n", refused.problem().value()).into(), None),
        })
    });
    Ok(reply::events(stream::iter([first]).chain(rest).map(Ok).take_until(stopping.cancelled_owned())))
}

/// The stream of one client.
struct Follower {
    front: Arc<Front>,
    query: JournalQuery,
    options: ReadOptions,
    next: Next,
    bookmark_due: Instant,
    permit: Option<OwnedSemaphorePermit>,
}

#[derive(Clone, Copy)]
enum Next {
    Now,
    AfterPause,
    AfterRevision(Revision),
}

impl Follower {
    /// Entries, a bookmark, or a comment that says why there are none.
    async fn next_events(&mut self) -> Result<Bytes, Refused> {
        loop {
            self.wait().await;
            match self.read().await {
                Ok(None) => {}
                Ok(Some(events)) => {
                    self.bookmark_due = Instant::now() + IDLE;
                    return Ok(events);
                }
                Err(refused) if matches!(refused.problem().status, 429 | 503) => {
                    self.next = Next::AfterPause;
                    return Ok(format!(": waiting: {:?}\n", refused.problem().detail).into());
                }
                Err(refused) => return Err(refused),
            }
        }
    }

    async fn wait(&mut self) {
        match self.next {
            Next::Now => {}
            Next::AfterPause => sleep(IDLE).await,
            Next::AfterRevision(revision) => {
                let state = self.front.state();
                let earliest = Instant::now() + PACE;
                state.wait_for_position(revision + 1, self.bookmark_due).await;
                sleep_until(earliest).await;
                self.options.min_revision = revision.max(state.stream().position);
            }
        }
    }

    /// Reads and encodes a page. The position moves only if both succeed.
    async fn read(&mut self) -> Result<Option<Bytes>, Refused> {
        if self.permit.is_none() {
            self.permit = Some(self.front.journal_streams.clone().try_acquire_owned().map_err(|_| {
                Refused::new(429, "overloaded", format!("{MAX_JOURNAL_STREAMS} clients follow the journal already"))
            })?);
        }
        let deadline = self.front.deadline();
        let (page, origin) = read_page(&*self.front, &self.query, self.options, deadline).await?;
        let cursor = page.next;
        let more = page.more;
        let entries = page.entries;
        let events = if entries.is_empty() {
            let bookmark =
                || message("bookmark", cursor, &json::to_vec(&JournalBookmark { cursor: cursor.to_string() }));
            (Instant::now() >= self.bookmark_due).then(bookmark)
        } else {
            Some(self.front.render(entries.len(), deadline, Box::new(move || encode(&entries))).await?)
        };
        self.query.after = Some(cursor);
        self.options = ReadOptions { linearizable: false, min_revision: origin.revision };
        self.next = if more { Next::Now } else { Next::AfterRevision(origin.revision) };
        Ok(events)
    }
}

fn encode(entries: &[JournalEntry]) -> Bytes {
    let event = |entry: &JournalEntry| message("entry", entry.cursor, &json::to_vec(&json::JournalEntry::from(entry)));
    entries.iter().map(event).collect::<Vec<_>>().concat().into()
}
