//! The watch stream for `EventSource` clients, which stop reconnecting after any status other than 200.
//!
//! These clients get 200 at once. The stream then waits until it can start, and reports errors as events.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use catalog_model::Revision;
use futures::{Stream, stream};
use tokio::time::{Instant, timeout_at};

use super::{ChangeStream, NotBegun};
use crate::{front::Front, reply::CutShort};

/// How often a stream that cannot start yet sends a comment, so that proxies keep the connection open. The interval is
/// long enough that clients with a five-second idle timeout try another front end first.
const COMMENT_EVERY: Duration = Duration::from_secs(10);
/// The keep-alive comment. No empty line follows it, because some clients would treat an empty line as the end of an
/// event.
const COMMENT: Bytes = Bytes::from_static(b": waiting for the catalogue\n");

/// The state of one `EventSource` client's watch stream.
struct EventSourceStream {
    front: Arc<Front>,
    after: Option<Revision>,
    /// The underlying stream of changes. `None` until a permit from `Front::watchers` is available.
    changes: Option<ChangeStream>,
    has_begun: bool,
}

/// Streams the changes after the revision `after`, or from now on if `after` is `None`.
pub(super) fn stream(front: Arc<Front>, after: Option<Revision>) -> impl Stream<Item = Result<Bytes, CutShort>> {
    let source = EventSourceStream { front, after, changes: None, has_begun: false };
    stream::unfold(source, |mut source| async { Some((Ok(source.next().await?), source)) })
}

impl EventSourceStream {
    /// Waits for the next bytes to send. Returns `None` if the front end is stopping or the stream has ended.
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
