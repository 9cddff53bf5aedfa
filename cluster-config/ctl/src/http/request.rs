//! A request to the store, which can be sent to any front end.

use bytes::Bytes;
use http_api::json::PreviewRequest;
use reqwest::{
    Method, RequestBuilder,
    header::{CONTENT_TYPE, IF_MATCH},
};

use super::Client;
use crate::problem::Problem;

/// Why a request was not successful.
#[derive(Debug, Clone, PartialEq)]
pub enum RequestError {
    Refused {
        problem: Problem,
        /// Whether an earlier attempt, whose response was lost, may have taken effect.
        doubt: bool,
    },
    /// This attempt did nothing, and no retry can succeed or tell what an earlier one did: the operator has blocked the
    /// request, or it is too old for duplicate detection.
    Unrepeatable {
        problem: Problem,
        /// Whether an earlier attempt may have taken effect.
        doubt: bool,
    },
    /// The request had no effect. The text says why it failed.
    Unavailable(String),
    /// The request had no effect, because every front end refused this program's certificate. Retrying cannot help.
    CertificateRefused(String),
    /// An attempt may have taken effect. The text says what went wrong with that attempt.
    Unknown(String),
}

impl RequestError {
    /// Returns what went wrong, without any advice.
    pub fn into_detail(self) -> String {
        match self {
            Self::Refused { problem, .. } | Self::Unrepeatable { problem, .. } => problem.detail,
            Self::Unavailable(why) | Self::CertificateRefused(why) | Self::Unknown(why) => why,
        }
    }

    /// Returns what went wrong, followed by the advice `retry` unless the store has forbidden that.
    pub fn into_detail_with(self, retry: &str) -> String {
        match self {
            Self::Unrepeatable { problem, .. } if problem.is_blocked() => problem.detail,
            other => format!("{}; {retry}", other.into_detail()),
        }
    }
}

/// A request to the store. Writes have an idempotency key.
#[derive(Debug, Clone)]
pub struct StoreRequest {
    method: Method,
    path: String,
    body: Option<Bytes>,
    key: Option<String>,
    min_revision: Option<u64>,
    if_match: Option<String>,
    /// Whether an earlier run of the command may have sent this request with the same key.
    pub(super) is_repeated: bool,
}

impl StoreRequest {
    fn new(method: Method, path: impl Into<String>, key: Option<&str>) -> Self {
        let key = key.map(str::to_owned);
        Self { method, path: path.into(), body: None, key, min_revision: None, if_match: None, is_repeated: false }
    }

    pub fn get(path: impl Into<String>) -> Self {
        Self::new(Method::GET, path, None)
    }

    /// A write with any method, and a JSON body if it has one.
    pub fn write(method: Method, path: impl Into<String>, json: Option<Vec<u8>>, key: &str) -> Self {
        Self { body: json.map(Into::into), ..Self::new(method, path, Some(key)) }
    }

    /// A POST with a JSON body.
    pub fn post(path: impl Into<String>, json: impl Into<Bytes>, key: &str) -> Self {
        Self { body: Some(json.into()), ..Self::new(Method::POST, path, Some(key)) }
    }

    /// A PATCH with a JSON body.
    pub fn patch(path: impl Into<String>, json: impl Into<Bytes>, key: &str) -> Self {
        Self { body: Some(json.into()), ..Self::new(Method::PATCH, path, Some(key)) }
    }

    /// A PUT with a JSON body.
    pub fn put(path: impl Into<String>, json: impl Into<Bytes>, key: &str) -> Self {
        Self { body: Some(json.into()), ..Self::new(Method::PUT, path, Some(key)) }
    }

    pub(super) fn body_bytes(&self) -> usize {
        self.body.as_ref().map_or(0, Bytes::len)
    }

    pub fn delete(path: impl Into<String>, key: &str) -> Self {
        Self::new(Method::DELETE, path, Some(key))
    }

    /// A request of an import's plan or of an undo's, with the idempotency key `key`.
    pub fn planned(request: &PreviewRequest, key: &str) -> Self {
        let method = request.method.parse().unwrap_or(Method::POST);
        let body = (method != Method::DELETE).then(|| request.body.get().as_bytes().to_vec());
        Self { if_match: request.if_match.clone(), ..Self::write(method, &request.path, body, key) }
    }

    /// Requires the read to see a state at least as new as `revision`.
    #[must_use]
    pub fn not_before(self, revision: u64) -> Self {
        Self { min_revision: Some(revision), ..self }
    }

    /// Sets whether an earlier run of the command may have sent this request with the same key. If so, the request may
    /// have taken effect even if this run did nothing.
    #[must_use]
    pub fn repeated(self, is_repeated: bool) -> Self {
        Self { is_repeated, ..self }
    }

    pub(super) fn is_write(&self) -> bool {
        self.key.is_some()
    }

    /// Builds the HTTP request for the front end with the base URL `front`.
    pub(super) fn to(&self, front: &str, http: &Client) -> RequestBuilder {
        let mut request = http.request(self.method.clone(), &format!("{front}{}", self.path));
        if let Some(body) = &self.body {
            request = request.header(CONTENT_TYPE, "application/json").body(body.clone());
        }
        if let Some(key) = &self.key {
            request = request.header("idempotency-key", key);
        }
        if let Some(tag) = &self.if_match {
            request = request.header(IF_MATCH, tag);
        }
        if let Some(revision) = self.min_revision {
            request = request.header("x-min-revision", revision);
        }
        request
    }

    /// Returns the error for a request that got no definite response. `doubt` describes an attempt that may have taken
    /// effect, if there was one. `why` describes the failure of the last attempt.
    pub(super) fn without_outcome(&self, doubt: Option<String>, why: &str) -> RequestError {
        match doubt {
            Some(doubt) => RequestError::Unknown(doubt),
            None if self.is_repeated => {
                RequestError::Unknown(format!("{why}; this run did nothing, but an earlier one with this key may have"))
            }
            None => RequestError::Unavailable(why.to_owned()),
        }
    }
}

/// Appends the URL-encoded `query` to `path`.
pub fn path_with<'a>(path: &str, query: impl IntoIterator<Item = (&'a str, String)>) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(query).finish();
    if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
}
