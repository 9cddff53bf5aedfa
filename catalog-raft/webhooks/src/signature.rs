//! Signs webhook requests according to the Standard Webhooks specification, version 1.

use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use catalog_model::v2::Secret;

use crate::ports::Request;

/// Builds the request for one delivery attempt, with one signature for each secret.
pub(crate) fn sign(id: &str, body: Bytes, now_ms: u64, secrets: &[Secret]) -> Request {
    let timestamp = (now_ms / 1000).to_string();
    let signature = |Secret(key): &Secret| {
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, key));
        context.update(format!("{id}.{timestamp}.").as_bytes());
        context.update(&body);
        format!("v1,{}", STANDARD.encode(context.sign()))
    };
    let signatures = secrets.iter().map(signature).collect::<Vec<_>>().join(" ");
    let headers = [("webhook-id", id.to_owned()), ("webhook-timestamp", timestamp), ("webhook-signature", signatures)];
    Request { headers, body, own_headers: Default::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_known_message_has_its_known_signature() {
        let (secret, body) = (Secret(std::array::from_fn(|at| at as u8)), br#"{"type":"order.placed"}"#);
        let Request { headers, .. } = sign("evt_1", Bytes::from_static(body), 1_800_000_000_999, &[secret, secret]);
        let expected = "v1,3fDoCiqA6QgFz4yR6hkd/eLE2aPca0hwT1tk3XiIOwQ=";
        assert_eq!(headers.map(|(_, value)| value), ["evt_1", "1800000000", &format!("{expected} {expected}")]);
    }
}
