//! What a replica reports about its own health and that of the others, with codes for programs.

mod diagnosis;

use std::fmt;

pub use diagnosis::{Diagnosis, diagnose};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Separates the name of a sick replica from its symptom.
const IS_SICK: &str = "is sick:";

/// The codes of the findings that mean that a replica's machine or network is sick.
pub const SYMPTOMS: [&str; 5] = ["large_packets_lost", "no_commits", "slow_responses", "slow_disk", "unreliable"];
/// The codes of the symptoms that a replica has run out of something. The replica itself is the source of each.
pub const SHORTAGES: [&str; 3] = ["out_of_files", "out_of_threads", "out_of_ports"];
/// The code of the finding that a replica's clock differs from those of the other replicas.
pub const WRONG_CLOCK: &str = "wrong_clock";

/// The state of a replica that has not served since it started.
pub const STARTING: &str = "starting";
/// The state of a replica whose disk does not finish a sync.
pub const STALLED: &str = "stalled";
/// The state of a replica whose machine or network is too sick to serve.
pub const SICK: &str = "sick";
/// The role and the state of a replica that cannot apply a log entry.
pub const HALTED: &str = "halted";
/// The state of a server that runs but does not serve, for any other reason.
pub const UNREADY: &str = "unready";

/// Whether a server in this state runs but does not serve.
pub fn is_unready(state: &str) -> bool {
    matches!(state, STARTING | STALLED | SICK | HALTED | UNREADY)
}

/// Something that needs an operator's attention. `docs/operator/monitoring.md` lists the codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    pub code: String,
    /// What the finding is about: a replica's name, a webhook's id, or `archive`.
    pub subject: String,
    /// What is wrong and what to do, for people.
    pub detail: String,
}

impl Finding {
    pub fn new(code: &str, subject: impl ToString, detail: impl ToString) -> Self {
        Self { code: code.to_owned(), subject: subject.to_string(), detail: detail.to_string() }
    }

    /// Whether the finding says that the machine or network of its subject is sick.
    pub fn is_symptom(&self) -> bool {
        SYMPTOMS.contains(&self.code.as_str()) || self.is_shortage()
    }

    fn is_shortage(&self) -> bool {
        SHORTAGES.contains(&self.code.as_str())
    }
}

/// Writes the sentence that `warnings` has for the finding.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_symptom() {
            write!(f, "{} {IS_SICK} ", self.subject)?;
        }
        f.write_str(&self.detail)
    }
}

/// Why a server does not serve.
#[derive(Debug, Clone, Default, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct Unready {
    /// The state that a replica has given. `None` for other servers, and if there was no response.
    pub state: Option<&'static str>,
    pub why: String,
    /// The replica's own symptoms, all of which `why` mentions.
    pub findings: Vec<Finding>,
}

impl Unready {
    pub fn new(state: &'static str, why: impl ToString) -> Self {
        Self { state: Some(state), why: why.to_string(), ..Self::default() }
    }

    /// The body of a replica's 503 for `/readyz`.
    pub fn body(&self) -> Value {
        json!({"error": self.why, "state": self.state.unwrap_or(UNREADY), "findings": self.findings})
    }

    /// Reads the body of any server's error response. A body that is not JSON becomes the reason.
    pub fn parse(body: &[u8]) -> Self {
        let document: Value = serde_json::from_slice(body).unwrap_or_default();
        let text = String::from_utf8_lossy(body);
        let why = ["error", "detail", "why"].iter().find_map(|field| document[field].as_str()).unwrap_or(text.trim());
        let why = if why.is_empty() { "not ready" } else { why }.to_owned();
        let state = [STARTING, STALLED, SICK, HALTED, UNREADY].into_iter().find(|known| document["state"] == *known);
        let findings = Deserialize::deserialize(&document["findings"]).unwrap_or_default();
        Self { state, why, findings }
    }
}

impl From<&str> for Unready {
    fn from(why: &str) -> Self {
        why.to_owned().into()
    }
}

impl From<String> for Unready {
    fn from(why: String) -> Self {
        Self { why, ..Self::default() }
    }
}
