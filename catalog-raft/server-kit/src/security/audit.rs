//! The audit log: a line of JSON for each change of an item, each act of an operator, and each refusal for want of rights.
//!
//! Refusals have a file of their own, so that a stranger who causes millions of them pushes nothing else out.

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
use crate::text::shown_json;

/// The most characters that a line repeats of what a stranger has sent.
const MAX_QUOTED: usize = 300;
/// The names of the two logs.
const ACTS: &str = "audit";
const REFUSALS: &str = "audit-refused";

/// A setting of the process, as standard output is.
static USES_STDOUT: AtomicBool = AtomicBool::new(false);

/// Has the audit log that is started after this go to standard output.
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
    /// Where the connection comes from.
    pub from: SocketAddr,
}

impl Actor {
    /// Somebody who has proven nothing.
    pub fn anyone(from: SocketAddr) -> Self {
        Self { who: "anyone".to_owned(), from }
    }

    /// The line for something that this one does.
    pub fn does(&self, what: &str) -> Line {
        Line {
            who: self.who.clone(),
            from: Some(self.from),
            what: what.chars().take(MAX_QUOTED).collect(),
            ..Line::default()
        }
    }
}

/// What a line says, beside its time and its server.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Line {
    pub who: String,
    pub from: Option<SocketAddr>,
    /// The request or the act.
    pub what: String,
    /// What was to become of items.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change: Option<Value>,
    /// The status of an HTTP answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// Whether it took effect, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub done: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// The revision at which it was decided.
    pub revision: Option<Revision>,
}

#[derive(Serialize)]
struct Stamped<'a> {
    time: String,
    server: &'a str,
    /// Tells the two logs apart on standard output, and from other lines of a container.
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<&'a str>,
    #[serde(flatten)]
    line: Line,
}

/// The audit log of a server. The default writes nothing. No request ever waits for it.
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

    /// Notes something that was permitted.
    pub fn act(&self, line: Line) {
        self.write(self.acts.as_ref(), ACTS, line);
    }

    /// Notes a refusal for want of rights.
    pub fn refusal(&self, actor: &Actor, what: &str, status: Option<u16>, why: &str) {
        let why = Some(why.chars().take(MAX_QUOTED).collect());
        self.write(self.refusals.as_ref(), REFUSALS, Line { status, done: Some(false), why, ..actor.does(what) });
    }

    /// How many lines were lost.
    pub fn lost(&self) -> u64 {
        self.acts.iter().chain(&self.refusals).map(AuditFile::lost).sum()
    }

    /// Gives the last lines a moment to be written, before the process ends.
    pub fn finish(&self) {
        self.acts.iter().chain(&self.refusals).for_each(AuditFile::finish);
    }

    fn write(&self, file: Option<&AuditFile>, log: &str, line: Line) {
        let Some(file) = file else { return };
        let time = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
        let json =
            serde_json::to_string(&Stamped { time, server: &self.server, log: uses_stdout().then_some(log), line })
                .expect("text and numbers are JSON");
        file.append(format!("{}\n", shown_json(&json)));
    }
}
