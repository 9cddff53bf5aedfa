//! Response types and helpers that the order, hold and return functions share.

use catalog_model::{Action, v2};
use http_api::json::to_vec;
use serde::Serialize;

use super::Problem;

/// The HTTP response to a command that took effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Success {
    /// The HTTP status: 200, 201 or 204.
    pub status: u16,
    /// The JSON body of the response; empty if the status is 204.
    pub body: Vec<u8>,
    /// The value of the `Location` header: the path of the order or hold that the command created.
    pub location: Option<String>,
}

impl Success {
    /// Builds a 200 response with `body` as JSON.
    pub(super) fn ok(body: &impl Serialize) -> Self {
        Self { status: 200, body: to_vec(body), location: None }
    }

    /// Builds a 201 response with `body` as JSON, for the new resource at the path `location`.
    pub(super) fn created(body: &impl Serialize, location: String) -> Self {
        Self { status: 201, body: to_vec(body), location: Some(location) }
    }

    /// Builds a 204 response, which has no body.
    pub(super) fn empty() -> Self {
        Self { status: 204, body: Vec::new(), location: None }
    }
}

/// Builds a 400 `bad-request` problem. `detail` is one sentence that describes the error.
pub fn bad_request(detail: String) -> Problem {
    Problem::new(400, "bad-request", detail)
}

pub(super) fn frozen(action: v2::Action) -> Result<Action, Problem> {
    action
        .to_stored()
        .ok_or_else(|| bad_request("the body has optional fields that cannot be used here: remove them".to_owned()))
}
