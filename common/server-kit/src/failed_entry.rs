//! Describes a log entry that makes the store's rules panic, as replicas and recovery tools report it. These types hold
//! no personal data, so they may go into logs and bug reports.
//!
//! Replicas store these types as JSON, and programs of other releases read them, so fields may only be added.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The page of the manual that explains how to recover from a log entry that cannot be applied.
pub const RUNBOOK: &str = "docs/operator/recovery.md";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedEntry {
    pub term: u64,
    pub index: u64,
    /// When the leader proposed the entry, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// How many commands the entry has.
    pub commands: usize,
    /// The build that panicked.
    pub build: String,
    /// The source file, line and column of the panic.
    pub place: String,
    /// The panic's message, with quoted text removed because it could be personal data.
    pub message: String,
    pub stage: Stage,
    /// The command that causes the panic, if one is known.
    pub command: Option<FailedCommand>,
}

/// The stage of applying a log entry in which the rules panicked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    BeforeCommands,
    Command,
    AfterCommands,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCommand {
    /// The command's position within its log entry, counted from 0.
    pub position: usize,
    /// The name of the action, such as `Buy`.
    pub kind: String,
    pub id: String,
    /// A hash of the command's content. It does not depend on the command's id.
    pub fingerprint: String,
    /// Whether a client sent the command. Blocking a command that the leader generated is useless, because the leader
    /// would soon generate another.
    pub is_request: bool,
}

impl FailedEntry {
    /// The client's request that causes the panic.
    pub fn request(&self) -> Option<&FailedCommand> {
        self.command.as_ref().filter(|command| command.is_request)
    }

    /// Whether blocking a client's request may avoid the panic. A panic after the commands may come from work that any
    /// of the commands started, and only a recovery tool can find out which command that was.
    pub fn may_be_caused_by_request(&self) -> bool {
        match &self.command {
            Some(command) => command.is_request,
            None => self.stage == Stage::AfterCommands && self.commands > 0,
        }
    }
}

impl fmt::Display for FailedEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry {} (term {}): the rules panicked ", self.index, self.term)?;
        f.write_str(match self.stage {
            Stage::BeforeCommands => "before its commands",
            Stage::Command => "in",
            Stage::AfterCommands => "after its commands",
        })?;
        if let Some(FailedCommand { position, kind, id, fingerprint, .. }) = &self.command {
            if self.stage != Stage::Command {
                f.write_str(", because of")?;
            }
            write!(f, " command {} of {} ({kind}, id {id}, fingerprint {fingerprint})", position + 1, self.commands)?;
        }
        write!(f, " at {}, in build {}: {}", self.place, self.build, self.message)
    }
}

impl std::error::Error for FailedEntry {}

/// Returns the line that `status` prints about the layout's `blocked_requests`, or `None` if nothing is blocked.
/// `lists` holds the blocked requests that each replica reports.
pub fn blocked_line<'a>(lists: impl IntoIterator<Item = &'a [String]>) -> Option<String> {
    let blocked: std::collections::BTreeSet<&str> = lists.into_iter().flatten().map(String::as_str).collect();
    if blocked.is_empty() {
        return None;
    }
    Some(format!(
        "blocked requests: {}. Once a fixed program runs, remove blocked_requests from the layout, and restart the \
         replicas",
        Vec::from_iter(blocked).join(", ")
    ))
}
