//! Follows a request through the servers. Its `X-Request-Id` and `traceparent` are echoed. With `log_requests` they are logged with
//! the ids of its commands, which the order server and the leader log too: commands travel in batches, and headers do not.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use catalog_model::CommandId;
use hyper::{
    HeaderMap,
    header::{HeaderName, HeaderValue},
};

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
/// The longest value of either header, in bytes. A longer one is ignored.
const MAX_LENGTH: usize = 128;

tokio::task_local! {
    static CURRENT: Option<Ids>;
}

/// The valid headers of a request.
#[derive(Debug)]
pub(super) struct Headers {
    request_id: Option<HeaderValue>,
    traceparent: Option<HeaderValue>,
}

/// What the log calls a request.
#[derive(Debug, Clone, Default)]
pub struct Ids {
    /// The client's `X-Request-Id`, or else a number.
    pub request: String,
    pub traceparent: Option<String>,
}

impl Headers {
    pub fn of(headers: &HeaderMap) -> Self {
        let get = |name, is_valid: fn(&str) -> bool| {
            headers.get(name).filter(|value| value.len() <= MAX_LENGTH && value.to_str().is_ok_and(is_valid)).cloned()
        };
        Self { request_id: get(REQUEST_ID, |id| !id.is_empty()), traceparent: get(TRACEPARENT, is_traceparent) }
    }

    pub fn ids(&self) -> Ids {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        let text = |value: &Option<HeaderValue>| Some(value.as_ref()?.to_str().ok()?.to_owned());
        let request = text(&self.request_id).unwrap_or_else(|| NEXT.fetch_add(1, Relaxed).to_string());
        Ids { request, traceparent: text(&self.traceparent) }
    }

    pub fn echo(self, response: &mut HeaderMap) {
        for (name, value) in [(REQUEST_ID, self.request_id), (TRACEPARENT, self.traceparent)] {
            if let Some(value) = value {
                response.insert(name, value);
            }
        }
    }
}

/// W3C Trace Context, section 3.2. Later versions may have more fields.
fn is_traceparent(text: &str) -> bool {
    let fields: Vec<_> = text.split('-').collect();
    let [version, trace, parent, flags, more @ ..] = &fields[..] else { return false };
    let is_hex =
        |field: &str, digits| field.len() == digits && field.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
    let is_id = |field: &str, digits| is_hex(field, digits) && field.bytes().any(|b| b != b'0');
    let is_version = is_hex(version, 2) && *version != "ff" && (*version != "00" || more.is_empty());
    is_version && is_id(trace, 32) && is_id(parent, 16) && is_hex(flags, 2)
}

/// Handles a request. `ids` is `None` if requests are not logged.
pub(super) fn scope<F: Future>(ids: Option<Ids>, handling: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(ids, handling)
}

/// The ids of the request that is being handled, if requests are logged.
pub fn current() -> Ids {
    CURRENT.try_with(Clone::clone).ok().flatten().unwrap_or_default()
}

/// Logs that the request that is being handled sends this command, if requests are logged. Call it before the command is sent, so
/// that the line is there even if the client hangs up.
pub fn note_command(command: CommandId) {
    let _outside_a_request = CURRENT.try_with(|ids| {
        if let Some(Ids { request, traceparent }) = ids {
            tracing::info!(request, traceparent, %command, "sending a command");
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_valid_traceparent_is_accepted() {
        let good = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
        assert!(is_traceparent(good) && is_traceparent(&format!("01{}-more", &good[2..])));
        for bad in [
            String::new(),
            good.to_uppercase(),
            format!("{good}-more"),
            format!("ff{}", &good[2..]),
            good.replace("00f067aa0ba902b7", "0000000000000000"),
            good.replace("4bf9", "4bf"),
        ] {
            assert!(!is_traceparent(&bad), "{bad}");
        }
    }
}
