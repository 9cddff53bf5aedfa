//! What a server has learnt about a write: its answer, or why there is none.

use catalog_model::{
    NodeId,
    protocol::Refusal,
    v2::{Answer, Outcome},
};
use serde::{Deserialize, Serialize};

/// The result of a write.
pub type Decided = Result<Placed, NotPlaced>;

/// An answer of the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placed {
    /// The leader that decided it; 0 if no order server could take it there.
    pub leader: NodeId,
    pub answer: Answer,
}

impl Placed {
    /// Whether the command may have been refused for the revision at which it was made.
    pub fn is_untimely(&self) -> bool {
        matches!(self.answer.outcome, Outcome::Expired | Outcome::Invalid)
    }

    /// The result for a command that was made before the store was reset or restored. Its revision means nothing there, and that is
    /// no fault of the client: a retry gets a new one.
    pub fn after_reset(self) -> Decided {
        if self.is_untimely() {
            Err(NotPlaced::Unavailable("the store was just reset or restored".to_owned()))
        } else {
            Ok(self)
        }
    }
}

/// Why there is no answer. All but `Unknown` mean that this attempt did not and will not place the order; an earlier one under the same
/// id may have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum NotPlaced {
    #[error("overloaded")]
    Overloaded,
    /// No order server, or no quorum, by the deadline.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// What became of it was not learnt by the deadline.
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
