//! Takes a GTIN out of what scanners and GS1's larger barcodes put around it.

use std::borrow::Cow;

/// The character that a scanner sends for FNC1, which ends a field of variable length.
const GROUP_SEPARATOR: char = '\u{1d}';
/// The application identifier (AI) of a GTIN.
const GTIN: &str = "01";
const GTIN_LENGTH: usize = 14;

/// Removes the symbology identifier of ISO/IEC 15424, such as `]E0`, that a scanner can put before a code.
pub(super) fn without_symbology(text: &str) -> Cow<'_, str> {
    match text.as_bytes() {
        // An add-on can have an identifier of its own.
        [b']', b'E', b'0', ..] => text[3..].replace("]E1", "").replace("]E2", "").into(),
        [b']', symbology, modifier, ..] if symbology.is_ascii_alphabetic() && modifier.is_ascii_alphanumeric() => {
            text[3..].into()
        }
        _ => text.into(),
    }
}

/// The field for the GTIN in a GS1 Digital Link or in element strings. Its digits have not been checked.
pub(super) fn gtin_in(text: &str) -> Option<&str> {
    match text.split_once("://") {
        Some((scheme, rest)) if ["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known)) => {
            in_link(rest)
        }
        // The form that is printed under a barcode: `(01)04006381333931(10)AB12`.
        _ if text.starts_with('(') => Some(text.split_once("(01)")?.1.split('(').next()?.trim()),
        _ => in_element_strings(text),
    }
}

/// A link can have any host, and a path of its own before the GTIN. Only pairs of AI and value follow the GTIN.
fn in_link(link: &str) -> Option<&str> {
    let (_host, path) = link.split(['?', '#']).next()?.split_once('/')?;
    let mut segments = path.trim_end_matches('/').rsplit('/');
    loop {
        let value = segments.next()?;
        // Early versions of the standard also allowed names for AIs.
        if [GTIN, "gtin"].contains(&segments.next()?) {
            return Some(value);
        }
    }
}

fn in_element_strings(mut rest: &str) -> Option<&str> {
    loop {
        rest = rest.trim_start_matches(GROUP_SEPARATOR);
        if let Some(field) = rest.strip_prefix(GTIN) {
            let (gtin, after) = field.split_at_checked(GTIN_LENGTH)?;
            let after = after.trim_start_matches(GROUP_SEPARATOR);
            return (after.is_empty() || prefix_of(after).is_some()).then_some(gtin);
        }
        // GS1 has fixed for good which AIs have a predefined length, and so need no separator.
        let length = match prefix_of(rest)? {
            0 => 20,
            2 | 3 | 41 => 16,
            4 => 18,
            11..=19 => 8,
            20 => 4,
            31..=36 => 10,
            _ => rest.find(GROUP_SEPARATOR)?,
        };
        rest = rest.get(length..)?;
    }
}

/// The first two digits of the AI with which `text` begins.
fn prefix_of(text: &str) -> Option<u8> {
    let [tens @ b'0'..=b'9', ones @ b'0'..=b'9', ..] = text.as_bytes() else { return None };
    Some((tens - b'0') * 10 + (ones - b'0'))
}
