//! One client: sends writes and reads, interprets the answers, and records them.

use std::{io, time::Duration};

use serde::Deserialize;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use crate::{
    history::{History, Item, Listing, MAX_UNEXPECTED, Operation, Outcome, Read, Repeat, Write, selling::is_held},
    load::connection::{self, Connection},
};

/// How long an answer may take: the servers' deadline and some seconds for a busy machine. A server must never hang.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);

/// How long a connection may take to open.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// A connection that was unused for longer is replaced: servers close idle ones, and on a busy machine an episode lasts
/// that long.
const MAX_IDLE: Duration = Duration::from_secs(20);
/// Stands in the body of a 503 if the write may still have taken effect.
const UNKNOWN: &[u8] = b"outcome-unknown";
/// A change to this price or a higher one also sets a description of 2 kB.
pub(super) const DESCRIBED_COST: u64 = 1_000_000;

/// A client and its history.
#[derive(Debug)]
pub struct Buyer {
    fronts: Vec<String>,
    /// Index of the front end that it uses.
    front: usize,
    /// Whether servers may be killed.
    servers_may_end: bool,
    began: Instant,
    /// With the time of its last response.
    connection: Option<(Connection, Instant)>,
    /// Its history. The owner adds each write after its last try.
    pub history: History,
}

/// An answer that owns its data.
pub(super) struct Answer {
    pub status: u16,
    pub revision: Option<u64>,
    retry_after: Option<u64>,
    key: Option<String>,
    pub body: Vec<u8>,
}

#[derive(Deserialize)]
struct Book {
    quantity: i64,
    cost: u64,
}

#[derive(Deserialize)]
struct Listed {
    item_number: Item,
    #[serde(flatten)]
    book: Book,
}

/// The body of a list: of the compatible surface, or a page of `/v1`.
#[derive(Deserialize)]
#[serde(untagged)]
enum List {
    Whole(Vec<Listed>),
    Page { items: Vec<Listed> },
}

impl Buyer {
    /// A client of one of the front ends `fronts`, given as `host:port`. Its times count from `began`.
    pub fn new(fronts: Vec<String>, front: usize, began: Instant) -> Self {
        let front = front % fronts.len().max(1);
        Self { fronts, front, servers_may_end: false, began, connection: None, history: History::default() }
    }

    /// Accepts broken connections as the result of killed servers.
    #[must_use]
    pub fn expect_broken_connections(mut self, may_end: bool) -> Self {
        self.servers_may_end = may_end;
        self
    }

    /// Switches to the next front end, if there is one.
    pub fn next_front(&mut self) {
        if self.fronts.len() > 1 {
            self.front = (self.front + 1) % self.fronts.len();
            self.connection = None;
        }
    }

    /// `host:port` of its front end.
    pub(super) fn server(&self) -> &str {
        &self.fronts[self.front]
    }

    /// A write that has not been sent yet.
    pub fn begin(&self, key: Uuid, operation: Operation) -> Write {
        let now = self.began.elapsed();
        Write { key, operation, start: now, end: now, tries: 0, front: self.front, outcome: Outcome::Refused }
    }

    /// Sends a write once more. Returns whether the catalog has decided it.
    pub async fn send(&mut self, write: &mut Write) -> bool {
        let request = request(&self.fronts[self.front], write);
        write.front = self.front;
        // An earlier try may have reached a leader. A refusal of this one says nothing about it.
        let uncertain = write.outcome == Outcome::Unknown;
        write.tries += 1;
        let answer = self.exchange(&request).await;
        write.end = self.began.elapsed();
        let outcome = match answer {
            Ok(answer) => self.read_write(write, &answer),
            Err(error) => {
                self.unanswered(&error, format!("no answer to {write:?}: {error}"));
                Outcome::Unknown
            }
        };
        write.outcome = if uncertain && outcome == Outcome::Refused { Outcome::Unknown } else { outcome };
        write.decided_at().is_some()
    }

    /// Sends a decided write once more to `server`, a `host:port`, and records the answer. Returns whether the answer
    /// was a decision.
    pub async fn repeat(&mut self, write: &Write, server: &str) -> bool {
        let Ok(mut connection) = connect(server).await else { return false };
        let request = request(server, write);
        let Ok(Ok(answer)) = timeout(ANSWER_TIMEOUT, connection.ask(&request)).await else { return false };
        let answer = Answer::of(&answer);
        if is_valid_refusal(&answer) {
            return false;
        }
        let outcome = self.read_write(write, &answer);
        self.history.repeats.push(Repeat { key: write.key, server: server.to_owned(), outcome });
        true
    }

    pub async fn look(&mut self, item: Item, linearizable: bool) {
        let start = self.began.elapsed();
        let how = if linearizable { "?read=linearizable" } else { "" };
        let Some(answer) = self.read(&format!("/lookup/{item}{how}")).await else { return };
        let end = self.began.elapsed();
        let book: Option<Book> = serde_json::from_slice(&answer.body).ok();
        match (answer.status, book, answer.revision) {
            (200, Some(Book { quantity, cost }), Some(revision)) => {
                let front = self.front;
                self.history.reads.push(Read { item, start, end, revision, quantity, cost, front, linearizable });
            }
            _ => self.record_unexpected(format!("a lookup of {item} was answered {answer}")),
        }
    }

    /// Reads all items or those of a topic. `of` are the expected items.
    pub async fn list(&mut self, topic: Option<&str>, of: &[Item], linearizable: bool) {
        let start = self.began.elapsed();
        let how = if linearizable { "read=linearizable" } else { "" };
        let path = topic.map_or_else(|| format!("/list?{how}"), |topic| format!("/v1/items?topic={topic}&{how}"));
        let Some(answer) = self.read(path.trim_end_matches(['?', '&'])).await else { return };
        let end = self.began.elapsed();
        let list: Option<List> = serde_json::from_slice(&answer.body).ok();
        match (answer.status, list, answer.revision) {
            (200, Some(List::Whole(items) | List::Page { items }), Some(revision)) => {
                let book = |listed: &Listed| (listed.item_number, listed.book.quantity, listed.book.cost);
                let books = items.iter().filter(|listed| !is_held(listed.item_number)).map(book).collect();
                let (of, front) = (of.to_vec(), self.front);
                self.history.listings.push(Listing { of, start, end, revision, books, front, linearizable });
            }
            _ => self.record_unexpected(format!("{path} was answered {answer}")),
        }
    }

    /// The answer to a read. `None` if it was refused or missing.
    pub(super) async fn read(&mut self, path: &str) -> Option<Answer> {
        let request = format!("GET {path} HTTP/1.1\r\nhost: {}\r\n\r\n", self.fronts[self.front]);
        match self.exchange(request.as_bytes()).await {
            Ok(answer) if is_valid_refusal(&answer) => {
                self.history.refused += 1;
                None
            }
            Ok(answer) => Some(answer),
            Err(error) => {
                self.unanswered(&error, format!("no answer to {path}: {error}"));
                None
            }
        }
    }

    /// Interprets the answer to a write.
    fn read_write(&mut self, write: &Write, answer: &Answer) -> Outcome {
        if answer.key.as_deref() != Some(write.key.to_string().as_str()) {
            self.record_unexpected(format!("another Idempotency-Key than {}: {answer}", write.key));
        }
        if is_valid_refusal(answer) {
            return if self.count_refusal(answer) { Outcome::Unknown } else { Outcome::Refused };
        }
        let decided = match (&write.operation, answer.status, answer.body.as_slice()) {
            (Operation::Buy(_), 200, b"\"Record successfully bought\"") => Some(true),
            (Operation::Buy(_), 200, b"\"Item is unavailable.\"") => Some(false),
            (Operation::AddStock(..), 200, b"\"error in update operation\"") => Some(false),
            (Operation::AddStock(..), 200, body) if body.starts_with(b"\"Quantity of record ") => Some(true),
            (Operation::SetCost(..), 200, body) if body.starts_with(b"\"Cost of item :") => Some(true),
            (Operation::SetCost(_, cost), 200, body)
                if serde_json::from_slice(body).is_ok_and(|book: Book| book.cost == *cost) =>
            {
                Some(true)
            }
            (Operation::Order(_), 201, _) => Some(true),
            (Operation::Order(_), 409, _) => Some(false),
            _ => None,
        };
        match (decided, answer.revision) {
            (Some(true), Some(revision)) => Outcome::Ok(revision),
            (Some(false), Some(revision)) => Outcome::OutOfStock(revision),
            _ => {
                self.record_unexpected(format!("{write:?} was answered {answer}"));
                Outcome::Unknown
            }
        }
    }

    /// Sends a request to the current front end.
    pub(super) async fn exchange(&mut self, request: &[u8]) -> io::Result<Answer> {
        let mut connection = match self.connection.take() {
            Some((connection, used)) if used.elapsed() < MAX_IDLE => connection,
            _ => connect(&self.fronts[self.front]).await?,
        };
        let answer = timeout(ANSWER_TIMEOUT, connection.ask(request)).await.map_err(|_| io::ErrorKind::TimedOut)??;
        let keeps = answer.keeps;
        let answer = Answer::of(&answer);
        self.connection = keeps.then(|| (connection, Instant::now()));
        Ok(answer)
    }

    /// Counts a valid refusal of a write. Returns whether the write may still have taken effect.
    pub(super) fn count_refusal(&mut self, answer: &Answer) -> bool {
        let unknown = answer.body.windows(UNKNOWN.len()).any(|part| part == UNKNOWN);
        let count = if unknown { &mut self.history.unknown } else { &mut self.history.refused };
        *count += 1;
        unknown
    }

    /// Records a missing answer. It is expected if servers may be killed, but a time-out never is.
    pub(super) fn unanswered(&mut self, error: &io::Error, what: String) {
        if self.servers_may_end && error.kind() != io::ErrorKind::TimedOut {
            self.history.unknown += 1;
            self.next_front();
        } else {
            self.record_unexpected(what);
        }
    }

    /// Records an answer that no client should get.
    pub(super) fn record_unexpected(&mut self, what: String) {
        if self.history.unexpected.len() < MAX_UNEXPECTED {
            self.history.unexpected.push(what);
        }
    }
}

async fn connect(server: &str) -> io::Result<Connection> {
    // Not a time-out: a server that was never reached does not hang.
    timeout(CONNECT_TIMEOUT, Connection::open(server)).await.map_err(|_| io::ErrorKind::ConnectionRefused)?
}

impl Answer {
    fn of(answer: &connection::Answer<'_>) -> Self {
        Self {
            status: answer.status,
            revision: answer.revision,
            retry_after: answer.retry_after,
            key: answer.key.map(str::to_owned),
            body: answer.body.to_vec(),
        }
    }
}

impl std::fmt::Display for Answer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { status, revision, retry_after, key, body } = self;
        let body = String::from_utf8_lossy(body);
        write!(f, "{status}, revision {revision:?}, retry after {retry_after:?}, key {key:?}: {body}")
    }
}

/// Whether it is a valid 429 or 503.
pub(super) fn is_valid_refusal(answer: &Answer) -> bool {
    matches!(answer.status, 429 | 503) && answer.retry_after.is_some()
}

/// A write as an HTTP request. Each try sends the same bytes.
fn request(front: &str, write: &Write) -> Vec<u8> {
    // Each operation has two forms. The key selects one, so that a retry uses the same.
    let post = write.key.as_u128() & 1 == 1;
    let (path, body) = match &write.operation {
        Operation::Buy(item) if post => ("/buy/".to_owned(), format!("{{\"item_number\": {item}}}")),
        Operation::Buy(item) => (format!("/buy/{item}"), String::new()),
        Operation::AddStock(item, delta) if post => {
            ("/update_q/".to_owned(), format!("{{\"item_number\": {item}, \"quantity\": {delta}}}"))
        }
        Operation::AddStock(item, delta) => (format!("/update_q/{item}/{delta}"), String::new()),
        Operation::SetCost(item, cost @ DESCRIBED_COST..) => (
            format!("/v1/items/{item}"),
            format!("{{\"cost\": {cost}, \"attributes\": {{\"description\": \"{cost:x<2000}\"}}}}"),
        ),
        Operation::SetCost(item, cost) if post => (format!("/v1/items/{item}"), format!("{{\"cost\": {cost}}}")),
        Operation::SetCost(item, cost) => (format!("/update_c/{item}/{cost}"), String::new()),
        Operation::Order(lines) => {
            let line = |(item, units): &(Item, u64)| format!("{{\"item_number\": {item}, \"quantity\": {units}}}");
            let lines: Vec<String> = lines.iter().map(line).collect();
            ("/v1/orders".to_owned(), format!("{{\"lines\": [{}]}}", lines.join(", ")))
        }
    };
    let (method, length) = if body.is_empty() {
        ("GET", String::new())
    } else {
        let method = if matches!(write.operation, Operation::SetCost(..)) { "PATCH" } else { "POST" };
        (method, format!("content-type: application/json\r\ncontent-length: {}\r\n", body.len()))
    };
    let key = write.key;
    format!("{method} {path} HTTP/1.1\r\nhost: {front}\r\nidempotency-key: {key}\r\n{length}\r\n{body}").into_bytes()
}
