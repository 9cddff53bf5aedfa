//! Command ids, which make retries safe, and the conversion of clients' idempotency keys into ids.

use std::{borrow::Cow, fmt};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Identifies a command across all its retries.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CommandId(pub u128);

/// The error for an `Idempotency-Key` that is empty, too long, or not visible ASCII.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("Idempotency-Key must be 1 to 255 visible ASCII characters")]
pub struct InvalidKey;

impl CommandId {
    /// A new id (UUIDv7, RFC 9562 section 5.7).
    pub fn new() -> Self {
        Self(Uuid::now_v7().as_u128())
    }

    /// Converts a client's idempotency key into a command id. A UUID is used unchanged; any other text is hashed into a
    /// UUIDv5. Quotes around the key are removed (RFC 9651 section 3.3.3).
    pub fn from_key(key: &str) -> Result<Self, InvalidKey> {
        let key = &*without_quotes(key);
        if key.is_empty() || key.len() > 255 || !key.bytes().all(|b| b.is_ascii_graphic()) {
            return Err(InvalidKey);
        }
        let id = Uuid::try_parse(key).unwrap_or_else(|_| Uuid::new_v5(&Uuid::NAMESPACE_OID, key.as_bytes()));
        Ok(Self(id.as_u128()))
    }

    /// Parses a UUID.
    pub fn parse(text: &str) -> Option<Self> {
        Uuid::try_parse(text).ok().map(|id| Self(id.as_u128()))
    }
}

/// Removes the quotes and escapes of an HTTP structured field string (RFC 9651). Any other text is returned unchanged.
fn without_quotes(text: &str) -> Cow<'_, str> {
    let Some(inner) = text.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) else { return text.into() };
    let mut plain = String::with_capacity(inner.len());
    let mut characters = inner.chars();
    while let Some(character) = characters.next() {
        match character {
            '"' => return text.into(),
            '\\' => match characters.next() {
                Some(escaped @ ('"' | '\\')) => plain.push(escaped),
                _ => return text.into(),
            },
            plain_one => plain.push(plain_one),
        }
    }
    plain.into()
}

impl Default for CommandId {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Display for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Uuid::from_u128(self.0).hyphenated().fmt(f)
    }
}

impl fmt::Debug for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Who chose the id of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyOrigin {
    /// A server generated the id. The id is new, so no command from before the revision of its creation can have it.
    Made,
    /// The client chose the id. An order with that id may be older than the deduplication window, so the stored orders
    /// are checked for it too.
    Client,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_the_same_with_quotes_and_without() {
        let id = |key: &str| CommandId::from_key(key);
        let uuid = "0198c5e0-0000-7000-8000-000000000001";
        assert_eq!(id(&format!("\"{uuid}\"")), id(uuid));
        assert_eq!(id(uuid).map(|id| id.to_string()), Ok(uuid.to_owned()));
        let long = "k".repeat(255);
        for (quoted, plain) in
            [(r#""ada-17""#, "ada-17"), (r#""a\"b\\c""#, r#"a"b\c"#), (&format!("\"{long}\""), &long)]
        {
            assert_eq!(id(quoted), id(plain), "{quoted}");
            assert!(id(plain).is_ok(), "{plain}");
        }
        // Text with broken quotes is a key as it is.
        let plain = ["\"", "\"a", "a\"", "\"a\"b\"", r#""a\b""#, r#""a\""#];
        for (n, key) in plain.iter().enumerate() {
            assert!(id(key).is_ok() && plain[..n].iter().all(|other| id(other) != id(key)), "{key}");
        }
        for none in ["", "\"\"", "a b", "\"a b\"", "ä", &"k".repeat(256), &format!("\"{}\"", "k".repeat(256))] {
            assert_eq!(id(none), Err(InvalidKey), "{none}");
        }
    }
}
