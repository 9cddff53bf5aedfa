//! The routes that only a dev store (a local store for tests) has, and the offset of its test clock.
//!
//! These routes are not in the route table, so no other server mounts them and the OpenAPI document omits them.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{
    body::{MAX_BODY, parse},
    number::Integer,
    problem::{Problem, invalid},
};

/// The path prefix of the routes that only a dev store has.
pub const PREFIX: &str = "/v1/test/";
pub const CLOCK: &str = "/v1/test/clock";
pub const LOSE_RESPONSE: &str = "/v1/test/lose-response";

/// The maximum offset of the test clock: 100 years.
pub const MAX_AHEAD_SECONDS: u64 = 36_525 * 86_400;

/// The offset of a dev store's test clock, in milliseconds. Always 0 in other stores. The offset is global because a
/// process has only one wall clock.
static AHEAD_MS: AtomicU64 = AtomicU64::new(0);

/// By how many milliseconds the store's clock is ahead of the machine's.
pub fn ahead_ms() -> u64 {
    AHEAD_MS.load(Ordering::Relaxed)
}

/// Raises the test clock's offset to `ahead_ms`. A lower value is ignored, so the clock never moves backwards.
pub fn move_clock_to(ahead_ms: u64) {
    AHEAD_MS.fetch_max(ahead_ms, Ordering::Relaxed);
}

/// The store's current time: the machine's time plus the offset of the test clock.
pub(crate) fn now() -> Timestamp {
    Timestamp::now().checked_add(Duration::from_millis(ahead_ms())).unwrap_or(Timestamp::MAX)
}

/// The body of a request to [`CLOCK`], which advances a dev store's test clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Advance {
    pub seconds: u64,
}

impl Advance {
    pub fn parse(body: &[u8]) -> Result<Self, Problem> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Body {
            advance_seconds: Integer,
        }
        let Body { advance_seconds } = parse(r#"like {"advance_seconds": 60}"#, MAX_BODY, body)?;
        let seconds = advance_seconds.at_least(0).filter(|seconds| *seconds <= MAX_AHEAD_SECONDS);
        seconds.map(|seconds| Self { seconds }).ok_or_else(|| {
            invalid(format!(
                "advance_seconds must be a whole number from 0 to {MAX_AHEAD_SECONDS}: to go back, start a new dev store"
            ))
        })
    }
}

/// The response of [`CLOCK`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clock {
    pub time: String,
    /// How far the test clock is ahead of real time: the sum of all advances so far.
    pub ahead_seconds: u64,
    /// A revision that includes all effects of advancing the clock, such as expired holds.
    pub revision: u64,
}

/// Parses the body of a request to [`LOSE_RESPONSE`], and returns how many responses to drop. An empty body means 1.
pub fn parse_losses(body: &[u8]) -> Result<u64, Problem> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Body {
        count: Option<Integer>,
    }
    if body.trim_ascii().is_empty() {
        return Ok(1);
    }
    let Body { count } = parse(r#"like {"count": 1}"#, MAX_BODY, body)?;
    count.map_or(Some(1), |count| count.at_least(0)).ok_or_else(|| invalid("count must be a whole number, at least 0"))
}

/// The response of [`LOSE_RESPONSE`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Losses {
    /// The number of upcoming writes whose responses will be dropped.
    pub left: u64,
    /// The number of responses that have been dropped so far.
    pub lost: u64,
}
