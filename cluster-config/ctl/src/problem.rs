//! Error responses, as a client parses them.

use plain_text::shown;
use serde_json::Value;

/// A refusal: problem details of RFC 9457.
#[derive(Debug, Clone, PartialEq)]
pub struct Problem {
    pub status: u16,
    /// The error code, which is the last part of the problem's `type`, such as `out-of-stock`.
    pub code: String,
    /// What is wrong, in one sentence.
    pub detail: String,
    pub fields: Value,
}

impl Problem {
    /// Whether the request's access token is missing or invalid, or lacks a right.
    pub fn is_denied(&self) -> bool {
        matches!(self.status, 401 | 403)
    }

    /// Whether the operator has blocked the request, so that no retry can succeed.
    pub fn is_blocked(&self) -> bool {
        self.code == "request-blocked"
    }

    /// Whether the store takes no orders until an operator reopens it. Every front end says the same.
    pub fn is_closed(&self) -> bool {
        self.code == "store-closed"
    }

    /// Whether this field is `true`.
    pub fn flag(&self, name: &str) -> bool {
        self.fields[name] == true
    }

    /// Parses a body. `None` if it is not a problem document.
    pub fn parse(status: u16, body: &[u8]) -> Option<Self> {
        let fields: Value = serde_json::from_slice(body).ok()?;
        let code = fields.get("type")?.as_str()?.rsplit('/').next()?.to_owned();
        let detail = shown(fields.get("detail")?.as_str()?).into_owned();
        Some(Self { status, code, detail, fields })
    }
}
