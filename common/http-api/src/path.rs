//! Decodes the segments of URL paths.

use std::{borrow::Cow, str::Bytes};

/// Decodes percent-encoding (RFC 3986 section 2.1). `None` if the segment is malformed, or not UTF-8.
pub fn decode(segment: &str) -> Option<Cow<'_, str>> {
    if !segment.contains('%') {
        return Some(segment.into());
    }
    let mut bytes = Vec::with_capacity(segment.len());
    let mut rest = segment.bytes();
    let hex = |rest: &mut Bytes<'_>| rest.next().and_then(|byte| char::from(byte).to_digit(16));
    while let Some(byte) = rest.next() {
        bytes.push(match byte {
            b'%' => (hex(&mut rest)? << 4 | hex(&mut rest)?) as u8,
            byte => byte,
        });
    }
    String::from_utf8(bytes).ok().map(Cow::Owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_are_decoded_or_refused() {
        for (segment, text) in [("a", "a"), ("drop-17%2Fada", "drop-17/ada"), ("%c3%A4", "ä"), ("%25", "%"), ("", "")]
        {
            assert_eq!(decode(segment).as_deref(), Some(text), "{segment}");
        }
        for malformed in ["%", "%2", "%zz", "%ff", "a%"] {
            assert_eq!(decode(malformed), None, "{malformed}");
        }
    }
}
