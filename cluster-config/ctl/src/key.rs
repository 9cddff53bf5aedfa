//! Idempotency keys of writes.

use catalog_model::CommandId;
use uuid::Uuid;

/// The idempotency key of a command.
#[derive(Debug, Clone)]
pub struct Key {
    pub text: String,
    /// Whether the user gave the key with `--key`, in which case an earlier run may already have used it.
    pub is_given: bool,
}

impl Key {
    pub fn fresh() -> Self {
        Self { text: fresh(), is_given: false }
    }

    /// Returns the key for a refused write that is sent again as `answered`. The same answer always gets the same key,
    /// so running the command again does not double the write.
    #[must_use]
    pub fn for_answer(&self, answered: &[u8]) -> Self {
        let name = [self.text.as_bytes(), b"\n", answered].concat();
        Self { text: Uuid::new_v5(&Uuid::nil(), &name).to_string(), is_given: self.is_given }
    }
}

pub fn fresh() -> String {
    CommandId::new().to_string()
}

/// Validates an idempotency key, or an id, from the command line.
pub fn parse(text: &str) -> Result<String, String> {
    CommandId::from_key(text)
        .map(|_| text.to_owned())
        .map_err(|_| "a key is 1 to 255 visible ASCII characters".to_owned())
}

/// Returns the id that an order or hold gets if it is sent with this idempotency key. An id is returned unchanged.
pub fn order_id(key: &str) -> String {
    CommandId::from_key(key).map(|id| id.to_string()).unwrap_or_default()
}

/// Returns the URL path of the order or hold with this id or key. The path always contains the id, because proxies and
/// URL parsers rewrite keys such as `a/b` or `..`.
pub fn path(collection: &str, key: &str) -> String {
    format!("{collection}/{}", order_id(key))
}

/// Whether `text` looks like a truncated or mistyped id. Such a text would otherwise be taken for an idempotency key,
/// and refer to an unrelated order.
pub fn is_near_id(text: &str) -> bool {
    let digits = text.bytes().filter(u8::is_ascii_hexdigit).count();
    let hyphens = text.matches('-').count();
    let fits =
        |(at, byte): (usize, u8)| if [8, 13, 18, 23].contains(&at) { byte == b'-' } else { byte.is_ascii_hexdigit() };
    let is_cut_off = (19..36).contains(&text.len()) && text.bytes().enumerate().all(fits);
    let is_mistyped = (33..=38).contains(&text.len()) && digits >= 29 && (3..=4).contains(&hyphens);
    CommandId::parse(text.trim_matches('"')).is_none() && (is_cut_off || is_mistyped)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_slip_in_an_id_is_a_near_miss_and_usual_keys_are_not() {
        const ID: &str = "01a21f4b-8e31-752d-bcba-2c3a56fac90c";
        for at in 0..ID.len() {
            for (typed, rest) in [("", at + 1), ("O", at + 1), ("7", at)] {
                let slip = format!("{}{typed}{}", &ID[..at], &ID[rest..]);
                assert!(is_near_id(&slip), "{slip}");
            }
        }
        assert!(is_near_id(&ID[..23]) && is_near_id(&format!("{ID},")));
        for key in [ID, &ID.to_uppercase(), &format!("r-{ID}"), "ada-2", "12345678", "20261225-1200-0001"] {
            assert!(!is_near_id(key), "{key}");
        }
    }

    #[test]
    fn invalid_keys_are_refused() {
        assert_eq!(parse("order-7").as_deref(), Ok("order-7"));
        for bad in ["", "a b", "é", &"x".repeat(256)] {
            assert!(parse(bad).is_err(), "{bad}");
        }
        assert_ne!(fresh(), fresh());
    }
}
