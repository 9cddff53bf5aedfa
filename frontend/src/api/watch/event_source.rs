//! A stream of changes for `EventSource` clients, which give up for good on any status other than 200.
//!
//! They get 200 at once. The stream then waits until it can start, and reports problems as events.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::Revision;
use futures::{Stream, stream};
use tokio::time::{Instant, timeout_at};

use super::{ChangeStream, NotBegun};
use crate::{front::Front, reply::CutShort};

/// How often a waiting stream sends a comment, so that proxies keep the connection open. Clients that treat five silent
/// seconds as a cut try another front end meanwhile.
const COMMENT_EVERY: Duration = Duration::from_secs(10);
/// It has no empty line after it, because some clients would take that for the end of an event.
const COMMENT: Bytes = Bytes::from_static(b": waiting for the catalogue\n");

/// The stream of one client.
struct EventSourceStream {
    front: Arc<Front>,
    after: Option<Revision>,
    /// `None` while it waits for a permit.
    changes: Option<ChangeStream>,
    has_begun: bool,
}

/// The changes after `after`, or from now on.
pub(super) fn stream(front: Arc<Front>, after: Option<Revision>) -> impl Stream<Item = Result<Bytes, CutShort>> {
    let source = EventSourceStream { front, after, changes: None, has_begun: false };
    stream::unfold(source, |mut source| async {
        let bytes = source.next().await?;
        Some((Ok(bytes), source))
    })
}

impl EventSourceStream {
    /// The next bytes. `None` if the front end stops or the stream has ended.
    async fn next(&mut self) -> Option<Bytes> {
        if !self.has_begun {
            let stopping = self.front.stopping.clone();
            let until = Instant::now() + COMMENT_EVERY;
            tokio::select! {
                () = stopping.cancelled() => return None,
                () = self.begin(until) => {}
            }
        }
        match &mut self.changes {
            Some(changes) if self.has_begun => changes.next().await,
            _ => Some(COMMENT),
        }
    }

    async fn begin(&mut self, until: Instant) {
        let changes = match &mut self.changes {
            Some(changes) => changes,
            None => {
                let permit = timeout_at(until, self.front.watchers.clone().acquire_owned()).await;
                let Ok(Ok(permit)) = permit else { return };
                self.changes.insert(ChangeStream::new(self.front.clone(), self.after, permit))
            }
        };
        self.has_begun = match changes.begin(until).await {
            Ok(()) => true,
            Err(NotBegun::Compacted { oldest }) => {
                changes.end_compacted(oldest).await;
                true
            }
            Err(NotBegun::TimedOut) => false,
        };
    }
}
