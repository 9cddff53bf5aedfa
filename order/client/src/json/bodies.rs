//! What the wrappers have in common.

use catalog_model::{Action, v2};
use http_api::json::to_vec;
use serde::Serialize;

use super::Problem;

/// The answer to a command that took effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Success {
    /// 200, 201 or 204.
    pub status: u16,
    /// JSON; empty with 204.
    pub body: Vec<u8>,
    /// The path of what the command made.
    pub location: Option<String>,
}

impl Success {
    /// 200 with a body.
    pub(super) fn ok(body: &impl Serialize) -> Self {
        Self { status: 200, body: to_vec(body), location: None }
    }

    /// 201 with the body of what can be read at `location` from now on.
    pub(super) fn created(body: &impl Serialize, location: String) -> Self {
        Self { status: 201, body: to_vec(body), location: Some(location) }
    }

    /// 204.
    pub(super) fn empty() -> Self {
        Self { status: 204, body: Vec::new(), location: None }
    }
}

/// 400 with what is wrong, in one sentence.
pub fn bad_request(detail: String) -> Problem {
    Problem::new(400, "bad-request", detail)
}

pub(super) fn frozen(action: v2::Action) -> Result<Action, Problem> {
    action.to_legacy().ok_or_else(|| bad_request("the body has fields that cannot be used here".to_owned()))
}
