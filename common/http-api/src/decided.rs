//! The result of submitting a write: the catalog's answer, or the reason why no answer was received.

use catalog_model::{
    NodeId,
    protocol::Refusal,
    v2::{Answer, Outcome},
};
use serde::{Deserialize, Serialize};

/// The result of a write.
pub type Decided = Result<Placed, NotPlaced>;

/// The catalog's answer to a write. The answer can be a success or a refusal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placed {
    /// The leader that decided the write, or 0 if no order server could deliver the write to a leader.
    pub leader: NodeId,
    pub answer: Answer,
}

impl Placed {
    /// Whether the command may have been refused because of the revision at which it was issued (`issued_at`).
    pub fn is_untimely(&self) -> bool {
        matches!(self.answer.outcome, Outcome::Expired | Outcome::Invalid)
    }

    /// The result to report for a command that was issued before the store was reset or restored. The command's
    /// revision is meaningless in the new store, so a refusal that the revision may have caused becomes `Unavailable`:
    /// the client is not at fault, and its retry gets a valid revision.
    pub fn after_reset(self) -> Decided {
        if self.is_untimely() {
            Err(NotPlaced::Unavailable("the store was just reset or restored".to_owned()))
        } else {
            Ok(self)
        }
    }
}

/// Why a write got no answer. Every variant except `Unknown` means that this attempt did not and will not take effect.
/// An earlier attempt with the same id may have taken effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum NotPlaced {
    #[error("overloaded")]
    Overloaded,
    /// No order server, or no quorum of replicas, could be reached before the deadline.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The write was sent, but no outcome arrived before the deadline. The write may have taken effect.
    #[error("outcome unknown")]
    Unknown,
}

impl From<Refusal> for NotPlaced {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Overloaded => Self::Overloaded,
            Refusal::Unknown => Self::Unknown,
            Refusal::Unavailable(why) | Refusal::Invalid(why) => Self::Unavailable(why),
            Refusal::NotLeader { .. } => Self::Unavailable("no leader was found in time".to_owned()),
        }
    }
}
