//! The problems of writes for which the server has no result from the replicas.

use super::{OUTCOME_UNKNOWN, OVERLOADED, UNAVAILABLE};
use crate::{decided::NotPlaced, key::Key, problem::Problem};

/// The problem of a write with the idempotency key `key` that got no result. Its message is about this attempt only.
/// The response needs a `Retry-After` header.
pub fn not_placed(why: &NotPlaced, key: &Key) -> Problem {
    without_answer(why, key.nothing_done(), || {
        let detail = format!("timed out waiting for a response; ask again with Idempotency-Key {}", key.text);
        OUTCOME_UNKNOWN.because(detail).with("idempotency_key", key.text.as_str())
    })
}

/// The problem of a write that got no result, and that needs no idempotency key because repeating it is harmless.
pub fn not_settled(why: &NotPlaced) -> Problem {
    let then = "this attempt did nothing, but an earlier one may have: send the same request again";
    without_answer(why, then, || {
        let detail = "timed out waiting for a response; send the same request again, which does nothing twice";
        OUTCOME_UNKNOWN.because(detail)
    })
}

fn without_answer(why: &NotPlaced, advice: &str, unknown: impl FnOnce() -> Problem) -> Problem {
    match why {
        NotPlaced::Overloaded => OVERLOADED.not_attempted("too many orders are waiting", advice),
        NotPlaced::Unavailable(why) => UNAVAILABLE.not_attempted(why, advice),
        NotPlaced::Unknown => unknown(),
    }
}
