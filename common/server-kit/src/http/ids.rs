//! Request ids. A request's `X-Request-Id` and `traceparent` headers are echoed in the response, and a request without
//! an id gets a random one.

use hyper::{
    HeaderMap,
    header::{HeaderName, HeaderValue},
};

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
/// The maximum length of an `X-Request-Id` or `traceparent` header, in bytes. A longer value is ignored.
const MAX_LENGTH: usize = 128;
/// The maximum number of characters that are logged of a request id that contains an idempotency key. Also the minimum
/// length of a key that is searched for inside an id, because a shorter key could match by chance.
const SHOWN: usize = 8;

/// The valid tracing headers of a request.
#[derive(Debug, Default)]
pub(super) struct Ids {
    request_id: Option<HeaderValue>,
    traceparent: Option<HeaderValue>,
    /// The idempotency key. Kept only if the client chose the request id, which might then contain the key.
    key: Option<HeaderValue>,
    pub wants_timing: bool,
}

impl Ids {
    pub fn of(headers: &HeaderMap) -> Self {
        let valid = |value: &HeaderValue, is_valid: fn(&str) -> bool| {
            (value.len() <= MAX_LENGTH && value.to_str().is_ok_and(is_valid)).then(|| value.clone())
        };
        let mut ids = Self::default();
        let mut key = None;
        // One pass over the headers is faster than hashing each name, which matters for cache hits.
        for (name, value) in headers {
            match name.as_str() {
                "x-request-id" if ids.request_id.is_none() => ids.request_id = valid(value, |id| !id.is_empty()),
                "traceparent" if ids.traceparent.is_none() => ids.traceparent = valid(value, is_traceparent),
                "idempotency-key" => key = key.or(Some(value)),
                "x-server-timing" => ids.wants_timing = value == "true",
                _ => {}
            }
        }
        ids.key = if ids.request_id.is_some() { key.cloned() } else { None };
        ids
    }

    /// Returns the request id, and generates one first if the client sent none.
    pub fn complete(&mut self) -> &HeaderValue {
        self.request_id.get_or_insert_with(new_id)
    }

    /// Returns the request id for the log. Clients and proxies may use the same value as request id and idempotency
    /// key, and the key is enough to read its order, so only the end of such an id is logged. `in_path` is the key or
    /// order id in the request's path, if any.
    pub fn for_log(&mut self, in_path: Option<&str>) -> String {
        let id = self.complete().to_str().unwrap_or_default().to_owned();
        let key = self.key.as_ref().and_then(|key| key.to_str().ok()).map(|key| key.trim_matches('"'));
        let reveals = |key: &str| id == key || (key.len() >= SHOWN && id.contains(key));
        match key.into_iter().chain(in_path).find(|key| reveals(key)) {
            Some(key) => format!("*{}", &id[id.len() - SHOWN.min(key.len() / 4)..]),
            None => id,
        }
    }

    pub fn traceparent(&self) -> Option<&str> {
        self.traceparent.as_ref()?.to_str().ok()
    }

    /// Moves `X-Request-Id` and `traceparent` into the response's headers.
    pub fn echo(&mut self, response: &mut HeaderMap) {
        if let Some(id) = self.request_id.take() {
            response.insert(REQUEST_ID, id);
        }
        if let Some(traceparent) = self.traceparent.take() {
            response.insert(TRACEPARENT, traceparent);
        }
    }
}

/// Generates a request id of 16 random hexadecimal digits. A counter would reveal the shop's traffic to every client.
pub(super) fn new_id() -> HeaderValue {
    let bits: u64 = rand::random();
    let digits: [u8; 16] = std::array::from_fn(|at| b"0123456789abcdef"[(bits >> (4 * at)) as usize & 15]);
    HeaderValue::from_bytes(&digits).expect("digits are allowed in headers")
}

/// Whether `text` is a valid `traceparent` header (W3C Trace Context, section 3.2). Later versions may have more
/// fields.
fn is_traceparent(text: &str) -> bool {
    let fields: Vec<_> = text.split('-').collect();
    let [version, trace, parent, flags, more @ ..] = &fields[..] else { return false };
    let is_hex =
        |field: &str, digits| field.len() == digits && field.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
    let is_id = |field: &str, digits| is_hex(field, digits) && field.bytes().any(|b| b != b'0');
    let is_version = is_hex(version, 2) && *version != "ff" && (*version != "00" || more.is_empty());
    is_version && is_id(trace, 32) && is_id(parent, 16) && is_hex(flags, 2)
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
