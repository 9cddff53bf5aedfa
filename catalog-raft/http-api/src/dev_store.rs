//! The routes that only a dev store has, and the time that its test clock has skipped.
//!
//! They are not in the table of routes, so no other server mounts them, and the OpenAPI document does not offer them.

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

/// How the paths of these routes begin.
pub const PREFIX: &str = "/v1/test/";
pub const CLOCK: &str = "/v1/test/clock";
pub const LOSE_RESPONSE: &str = "/v1/test/lose-response";

/// The most that the clock can be ahead: 100 years.
pub const MAX_AHEAD_SECONDS: u64 = 36_525 * 86_400;

/// It stays 0 in all other stores. A process has one wall clock, so this is not passed to each place that reads it.
static AHEAD_MS: AtomicU64 = AtomicU64::new(0);

/// By how many milliseconds the store's clock is ahead of the machine's.
pub fn ahead_ms() -> u64 {
    AHEAD_MS.load(Ordering::Relaxed)
}

/// Sets [`ahead_ms`], but never back.
pub fn move_clock_to(ahead_ms: u64) {
    AHEAD_MS.fetch_max(ahead_ms, Ordering::Relaxed);
}

/// The present time of the store.
pub(crate) fn now() -> Timestamp {
    Timestamp::now().checked_add(Duration::from_millis(ahead_ms())).unwrap_or(Timestamp::MAX)
}

/// A request to [`CLOCK`].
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
    /// The sum of all advances.
    pub ahead_seconds: u64,
    /// A revision that has all effects of the advance.
    pub revision: u64,
}

/// How many responses a request to [`LOSE_RESPONSE`] asks to lose. Without a body, it is one.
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
    /// How many of the next writes lose their responses.
    pub left: u64,
    /// How many have lost theirs so far.
    pub lost: u64,
}
