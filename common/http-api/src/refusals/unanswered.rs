//! The problems of writes for which the server has no result from the replicas.

use super::{OUTCOME_UNKNOWN, OVERLOADED, UNAVAILABLE};
use crate::{decided::NotPlaced, key::Key, problem::Problem};

/// The problem of a write with the idempotency key `key` that got no result. Its message is about this attempt only.
/// The response needs a `Retry-After` header.
pub fn not_placed(why: &NotPlaced, key: &Key) -> Problem {
    not_attempted(why, key.nothing_done()).unwrap_or_else(|| {
        let detail = format!("timed out waiting for a response; ask again with Idempotency-Key {}", key.text);
        OUTCOME_UNKNOWN.because(detail).with("idempotency_key", key.text.as_str())
    })
}

/// The problem of a write that got no result, and that needs no idempotency key because repeating it is harmless.
pub fn not_settled(why: &NotPlaced) -> Problem {
    let then = "this attempt did nothing, but an earlier one may have: send the same request again";
    not_attempted(why, then).unwrap_or_else(|| {
        let detail = "timed out waiting for a response; send the same request again, which does nothing twice";
        OUTCOME_UNKNOWN.because(detail)
    })
}

/// Why a write was not attempted, or `None` if it may have taken effect. Routes send this as the field `reason`.
pub(crate) fn reason(why: &NotPlaced) -> Option<&str> {
    match why {
        NotPlaced::Overloaded => Some("too many orders are waiting"),
        NotPlaced::Unavailable(why) => Some(why),
        NotPlaced::Unknown => None,
    }
}

fn not_attempted(why: &NotPlaced, advice: &str) -> Option<Problem> {
    let refusal = if *why == NotPlaced::Overloaded { OVERLOADED } else { UNAVAILABLE };
    Some(refusal.because(format!("{}; {advice}", reason(why)?)))
}
