//! The audit log: one JSON line for each change of an item, each operator action, and each request that lacked rights.
//!
//! Refusals go to a separate file, so that an attacker who causes millions of them cannot rotate other lines away.

mod change;
mod file;

use std::{
    io,
    net::SocketAddr,
    path::Path,
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::SystemTime,
};

use catalog_model::Revision;
use serde::Serialize;
use serde_json::Value;

pub(crate) use self::change::collect;
pub use self::change::{describe, note_answer, note_batch, note_batch_answers, note_change};
use self::file::AuditFile;
use plain_text::shown_json;

/// The maximum number of characters of client-supplied text in a field of an audit line.
const MAX_QUOTED: usize = 300;
/// The name of the audit log for permitted actions.
const ACTS: &str = "audit";
const REFUSALS: &str = "audit-refused";

/// Whether the audit log goes to standard output. Global, because standard output belongs to the whole process.
static USES_STDOUT: AtomicBool = AtomicBool::new(false);

/// Sends the audit log to standard output instead of files. Call this before the audit log is started.
pub(crate) fn use_stdout() {
    USES_STDOUT.store(true, Relaxed);
}

pub(super) fn uses_stdout() -> bool {
    USES_STDOUT.load(Relaxed)
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Actor {
    /// The name of a token, the holder of a certificate, or `anyone`.
    pub who: String,
    /// The remote address of the actor's connection.
    pub from: SocketAddr,
}

impl Actor {
    /// An unauthenticated client.
    pub fn anyone(from: SocketAddr) -> Self {
        Self { who: "anyone".to_owned(), from }
    }

    /// Starts an audit line which records that this actor does `what`.
    pub fn does(&self, what: &str) -> Line {
        Line {
            who: self.who.clone(),
            from: Some(self.from),
            what: what.chars().take(MAX_QUOTED).collect(),
            ..Line::default()
        }
    }
}

/// The fields of an audit line, apart from the time and the server's name.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Line {
    pub who: String,
    pub from: Option<SocketAddr>,
    /// The HTTP method and path, or a description of the action.
    pub what: String,
    /// The change that was requested, such as an item's new price.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change: Option<Value>,
    /// The status of the HTTP response.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// Whether the action took effect, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub done: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// The revision at which the store accepted or refused the change.
    pub revision: Option<Revision>,
}

#[derive(Serialize)]
struct Stamped<'a> {
    time: String,
    server: &'a str,
    /// The log's name, set only on standard output. It separates the two audit logs from each other and from other
    /// output.
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<&'a str>,
    #[serde(flatten)]
    line: Line,
}

/// A server's audit log. The default value writes nothing. Writing never blocks a request.
#[derive(Debug, Default)]
pub struct Audit {
    server: String,
    acts: Option<AuditFile>,
    refusals: Option<AuditFile>,
}

impl Audit {
    pub(super) fn start(run_dir: &Path, server: &str) -> io::Result<Self> {
        let file = |log: &str| {
            if uses_stdout() {
                AuditFile::stdout()
            } else {
                AuditFile::start(run_dir.join(format!("{server}.{log}.jsonl")))
            }
        };
        Ok(Self { server: server.to_owned(), acts: Some(file(ACTS)?), refusals: Some(file(REFUSALS)?) })
    }

    pub fn is_on(&self) -> bool {
        self.acts.is_some()
    }

    /// Records a permitted action.
    pub fn act(&self, line: Line) {
        self.write(self.acts.as_ref(), ACTS, line);
    }

    /// Records that `actor` was refused because of missing rights.
    pub fn refusal(&self, actor: &Actor, what: &str, status: Option<u16>, why: &str) {
        let why = Some(why.chars().take(MAX_QUOTED).collect());
        self.write(self.refusals.as_ref(), REFUSALS, Line { status, done: Some(false), why, ..actor.does(what) });
    }

    /// How many audit lines could not be written.
    pub fn lost(&self) -> u64 {
        self.acts.iter().chain(&self.refusals).map(AuditFile::lost).sum()
    }

    /// Waits briefly for the queued audit lines to be written. Call this before the process exits.
    pub fn finish(&self) {
        self.acts.iter().chain(&self.refusals).for_each(AuditFile::finish);
    }

    fn write(&self, file: Option<&AuditFile>, log: &str, line: Line) {
        let Some(file) = file else { return };
        let time = plain_text::utc::millis(SystemTime::now());
        let stamped = Stamped { time, server: &self.server, log: uses_stdout().then_some(log), line };
        let json = serde_json::to_string(&stamped).expect("text and numbers are JSON");
        file.append(format!("{}\n", shown_json(&json)));
    }
}
