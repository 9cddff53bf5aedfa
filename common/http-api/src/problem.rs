//! Errors of the `/v1` interface, in the format of RFC 9457.

use bytes::Bytes;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::refusals::{BAD_REQUEST, CONTENT_TOO_LARGE, INVALID};

/// The content type of a [`Problem`]'s body.
pub const CONTENT_TYPE: &str = "application/problem+json";

/// Why a request was refused, for programs and people.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
#[error("{code}: {detail}")]
pub struct Problem {
    pub status: u16,
    /// The stable code of the problem, such as `out-of-stock`. The `type` is `/problems/<code>`.
    pub code: &'static str,
    /// What is wrong and, where it helps, what to do, in one sentence.
    pub detail: String,
    pub members: Map<String, Value>,
}

/// The end of the message of a 429 or 503 for a write. A client that chose its own idempotency key may have sent the
/// write before, so the message then speaks only of this attempt.
pub fn nothing_done(has_own_key: bool) -> &'static str {
    if has_own_key {
        "this attempt did nothing, but an earlier one may have: ask again under the same key"
    } else {
        "nothing was done: try again later"
    }
}

impl Problem {
    /// A problem without additional fields. Servers call [`crate::refusals::Refusal::because`] instead.
    pub fn new(status: u16, code: &'static str, detail: impl Into<String>) -> Self {
        Self { status, code, detail: detail.into(), members: Map::new() }
    }

    #[must_use]
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.members.insert(name.to_owned(), value.into());
        self
    }

    /// Adds a field unless its value is null.
    pub(crate) fn with_some(self, name: &str, value: &impl Serialize) -> Self {
        match json!(value) {
            Value::Null => self,
            value => self.with(name, value),
        }
    }

    /// Turns the problem of the order at position `index` of a batch into the problem of the whole batch.
    #[must_use]
    pub fn of_order(self, index: usize) -> Self {
        let detail = format!("order {index}: {}; nothing of the request was done", self.detail);
        Self { detail, ..self }.with("order", index)
    }

    pub fn body(&self) -> Bytes {
        self.value().to_string().into()
    }

    /// The JSON document, with `type`, `title`, `status`, `detail` and the additional fields.
    pub fn value(&self) -> Value {
        let mut body = json!({
            "type": format!("/problems/{}", self.code),
            "title": self.title(),
            "status": self.status,
            "detail": self.detail,
        });
        if let Value::Object(body) = &mut body {
            body.extend(self.members.clone());
        }
        body
    }

    /// The code as a heading: `Out of stock` for `out-of-stock`.
    pub(crate) fn title(&self) -> String {
        let mut title = self.code.replace('-', " ");
        if let Some(first) = title.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        title
    }
}

/// Turns the problem of the row at position `index` of a batch of items or counts into the problem of the whole batch.
pub(crate) fn of_row(index: usize, problem: Problem) -> Problem {
    Problem { detail: format!("row {index}: {}; nothing was done", problem.detail), ..problem }.with("index", index)
}

/// The 400 for a malformed request. `detail` says in one sentence what is wrong.
pub fn bad_request(detail: impl Into<String>) -> Problem {
    BAD_REQUEST.because(detail)
}

/// A 422 for a value out of range, where no more specific code applies.
pub(crate) fn invalid(detail: impl Into<String>) -> Problem {
    INVALID.because(detail)
}

/// The problem for a body longer than `most` bytes.
pub fn too_large(most: usize) -> Problem {
    CONTENT_TOO_LARGE.because(format!("the body is longer than {most} bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_has_the_fields_of_the_rfc_and_its_own() {
        let problem = Problem::new(409, "out-of-stock", "2 \"left\"").with("left", 2);
        let body: Value = serde_json::from_slice(&problem.body()).unwrap();
        let expected = json!({
            "type": "/problems/out-of-stock", "title": "Out of stock", "status": 409, "detail": "2 \"left\"", "left": 2,
        });
        assert_eq!(body, expected);
    }
}
