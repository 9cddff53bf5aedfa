//! `watch`: prints each change of an item once and in order, and reconnects if a front end stops or becomes
//! unreachable.

use std::{cell::Cell, io, pin::pin, time::Duration};

use futures::StreamExt;
use http_api::json::{Change, ItemWithdrawn, WatchChange, WithdrawnTag};
use report_files::Prices;
use serde::Serialize;
use server_kit::table::{Align, Columns};
use sse_stream::{Sse, SseByteStream};
use tokio::time::{Instant, sleep, timeout};

use super::Tools;
use crate::{failure::Failure, output::note, problem::Problem};

/// A stream that is silent for this long counts as broken, because front ends send something every second.
const SILENCE: Duration = Duration::from_secs(5);
/// The longest accepted event. It exceeds that for a batch of a thousand items with long titles.
const MAX_EVENT_BYTES: usize = 64 << 20;
const ENDED: &str = "has ended the stream";
const PAUSE: Duration = Duration::from_millis(200);

/// Why a stream has ended.
enum End {
    /// As many changes as `--count` asks for were printed.
    Enough,
    Cut(String),
    /// The store no longer keeps the changes after the last printed revision.
    Compacted,
    Failed(Failure),
}

/// The JSON output for a withdrawn item. It is printed on its own line, so it includes the revision of its event.
#[derive(Serialize)]
struct Withdrawal {
    r#type: WithdrawnTag,
    item_number: u64,
    topic: String,
    revision: u64,
    n: u32,
}

/// The state of a running `watch` command, which is kept across reconnections.
struct Watching<'a> {
    tools: &'a mut Tools,
    columns: Columns<'static, 6>,
    /// All changes up to this revision have been printed.
    position: Option<u64>,
    left: Option<u64>,
    /// When data last arrived from a front end.
    last_received: Instant,
}

pub async fn watch(tools: &mut Tools, after: Option<u64>, count: Option<u64>) -> Result<(), Failure> {
    let columns = Columns::new([
        ("REVISION", Align::Right),
        ("CHANGE", Align::Left),
        ("ITEM", Align::Right),
        ("COST", Align::Right),
        ("QUANTITY", Align::Right),
        ("TITLE", Align::Left),
    ]);
    let time_limit = tools.store.timeout();
    let mut watching = Watching { tools, columns, position: after, left: count, last_received: Instant::now() };
    let mut is_reported = false;
    loop {
        let before = watching.last_received;
        let why = match watching.follow().await {
            End::Enough => return Ok(()),
            End::Failed(failure) => return Err(failure),
            End::Compacted => return Err(watching.compacted()),
            End::Cut(why) => why,
        };
        is_reported &= watching.last_received == before;
        if watching.last_received.elapsed() >= time_limit {
            let after = watching.position.map(|position| format!(" --after {position}")).unwrap_or_default();
            return Err(Failure::unavailable(format_args!(
                "{why}; nothing arrived for {} s: continue with catalogctl watch{after}",
                time_limit.as_secs()
            )));
        }
        if !is_reported {
            note(format_args!("disconnected ({why}): reconnecting"));
            is_reported = true;
        }
        watching.tools.store.next_front();
        sleep(PAUSE).await;
    }
}

impl Watching<'_> {
    /// Opens one event stream at the current front end, and prints its changes until the stream ends.
    async fn follow(&mut self) -> End {
        let front = self.tools.store.front().to_owned();
        let query = self.position.map(|position| format!("?after={position}")).unwrap_or_default();
        // Do not send `Accept: text/event-stream`: with that header, the status is 200 even if the changes are
        // unavailable.
        let request = self.tools.store.client().get(format!("{front}/v1/watch{query}"));
        let answer = match timeout(SILENCE, request.send()).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => {
                let why = crate::http::distrust(&front, &error);
                return End::Cut(why.unwrap_or_else(|| format!("{front} does not answer")));
            }
            Err(_) => return End::Cut(format!("{front} timed out")),
        };
        let status = answer.status().as_u16();
        if status != 200 {
            let body = timeout(SILENCE, answer.bytes()).await.ok().and_then(Result::ok).unwrap_or_default();
            return match Problem::parse(status, &body) {
                Some(problem) if problem.code == "compacted" => End::Compacted,
                Some(problem) if matches!(status, 429 | 503) => End::Cut(problem.detail),
                Some(problem) => End::Failed(Failure::refused(crate::advice::of(&problem))),
                None => End::Cut(format!("{front} answered {status}")),
            };
        }
        // The parser has no limits of its own, and reports no comments, so the bytes are counted on their way to it.
        let unparsed = Cell::new(0);
        let last_received = Cell::new(self.last_received);
        let chunks = tokio_stream::StreamExt::timeout(answer.bytes_stream(), SILENCE).map(|chunk| {
            let bytes = chunk.map_err(|_| io::Error::other("timed out"))?.map_err(|_| io::Error::other(ENDED))?;
            last_received.set(Instant::now());
            unparsed.update(|count| count + bytes.len());
            let is_too_long = unparsed.get() > MAX_EVENT_BYTES;
            if is_too_long { Err(io::Error::other("sent an event that is too long")) } else { Ok(bytes) }
        });
        let mut events = pin!(SseByteStream::new(chunks));
        let end = loop {
            let event = match events.next().await {
                Some(Ok(event)) => event,
                Some(Err(sse_stream::Error::Body(why))) => break End::Cut(format!("{front} {why}")),
                Some(Err(_)) => break End::Cut(format!("{front} sent a line that is not UTF-8")),
                None => break End::Cut(format!("{front} {ENDED}")),
            };
            unparsed.set(0);
            if let Some(end) = self.take(event).await.unwrap_or_else(|failure| Some(End::Failed(failure))) {
                break end;
            }
        };
        self.last_received = last_received.get();
        end
    }

    async fn take(&mut self, Sse { event: kind, data, id, .. }: Sse) -> Result<Option<End>, Failure> {
        if kind.as_deref() == Some("compacted") {
            return Ok(Some(End::Compacted));
        }
        let revision = id.and_then(|id| id.parse().ok());
        if kind.as_deref() == Some("change") {
            let changed: WatchChange = serde_json::from_str(&data.unwrap_or_default()).map_err(|error| {
                Failure::unavailable(format_args!(
                    "a front end sent an event of unknown form ({error}): use the catalogctl that came with the store"
                ))
            })?;
            if self.position.is_none_or(|position| changed.revision > position) && self.show(changed).await? {
                return Ok(Some(End::Enough));
            }
        }
        self.position = self.position.max(revision);
        Ok(None)
    }

    /// Prints the changes of an event. Returns true once as many changes as `--count` asks for are printed.
    async fn show(&mut self, event: WatchChange) -> Result<bool, Failure> {
        let revision = event.revision;
        let prices = self.tools.prices().await;
        for change in event.changes {
            if self.tools.out.is_json() {
                match change {
                    Change::Put(item) => self.tools.out.json(&item)?,
                    Change::Withdrawn(ItemWithdrawn { r#type, item_number, topic, n }) => {
                        self.tools.out.json(&Withdrawal { r#type, item_number, topic, revision, n })?
                    }
                }
            } else {
                self.tools.out.line(self.columns.part(&[row(revision, &change, prices)]))?;
            }
            self.left = self.left.map(|left| left - 1);
            if self.left == Some(0) {
                self.tools.out.flush()?;
                return Ok(true);
            }
        }
        self.tools.out.flush()?;
        Ok(false)
    }

    fn compacted(&self) -> Failure {
        let position = self.position.unwrap_or_default();
        Failure::refused(format_args!(
            "the store no longer keeps the changes after revision {position}: read the items again (catalogctl list), and watch without \
             --after"
        ))
    }
}

fn row(revision: u64, change: &Change, prices: Prices) -> [String; 6] {
    let at = revision.to_string();
    match change {
        Change::Put(item) => [
            at,
            "put".to_owned(),
            item.item_number.to_string(),
            prices.format(item.cost),
            item.quantity.to_string(),
            item.title.clone(),
        ],
        Change::Withdrawn(ItemWithdrawn { item_number, .. }) => {
            [at, "withdrawn".to_owned(), item_number.to_string(), "-".to_owned(), "-".to_owned(), String::new()]
        }
    }
}
