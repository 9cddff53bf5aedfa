//! Serves `/v1/journal` as Server-Sent Events.
//!
//! Each stream reads journal pages from the replicas, like any other client. The stream wakes at every new revision,
//! not only when items change, because buying a hold writes a journal entry without changing an item.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::{
    Revision,
    v2::{JournalEntry, JournalPage, JournalQuery},
};
use futures::{StreamExt, stream};
use http_api::{
    backend::{Backend, ReadOptions, request::Call},
    journal::{parse_query, read_page},
    json::{self, JournalBookmark},
    page::MAX_PAGE,
    problem::bad_request,
    refusals::OVERLOADED,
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

/// A stream that has had nothing to send for this long sends a bookmark. This is also the delay before a failed read is
/// retried.
const IDLE: Duration = Duration::from_secs(1);
/// The minimum time between two reads of a stream that has reached the end of the journal. This limits the load on
/// replicas.
const PACE: Duration = Duration::from_millis(100);

/// Starts a journal stream. Returns an error only if retrying would not help, because an `EventSource` stops
/// reconnecting after any status other than 200.
pub(super) async fn stream(front: Arc<Front>, call: Call) -> Result<Reply, Refused> {
    let mut query = parse_query(|name| call.query(name))?;
    if query.newest_first {
        return Err(bad_request("a stream has the oldest entries first: leave out order").into());
    }
    // `Last-Event-ID` overrides `after`, because a client that reconnects sends its original URL.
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

/// The state of one client's journal stream.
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
    /// Waits for the next bytes to send: journal entries, a bookmark, or a comment that explains why the stream is
    /// waiting.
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

    /// Reads and encodes the next journal page. The stream's cursor advances only if both steps succeed.
    async fn read(&mut self) -> Result<Option<Bytes>, Refused> {
        if self.permit.is_none() {
            let busy = |_| {
                OVERLOADED.because(format!("{MAX_JOURNAL_STREAMS} clients follow the journal already: retry later"))
            };
            self.permit = Some(self.front.journal_streams.clone().try_acquire_owned().map_err(busy)?);
        }
        let deadline = self.front.deadline();
        let (page, origin) = read_page(&*self.front, &self.query, self.options, deadline).await?;
        let JournalPage { entries, next: cursor, more, .. } = page;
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
