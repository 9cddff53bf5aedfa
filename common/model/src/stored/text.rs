//! Deserializes an `Arc<str>` with a single copy of the text. Serde's own implementation allocates a `String` first,
//! which would happen for the title and topic of every item in every change.

use std::{fmt, sync::Arc};

use serde::{Deserializer, de};

/// Deserializes an `Arc<str>` without an intermediate `String`. Use it with `#[serde(deserialize_with = …)]`.
pub(super) fn shared<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<str>, D::Error> {
    struct Shared;
    impl de::Visitor<'_> for Shared {
        type Value = Arc<str>;

        fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
            formatter.write_str("a text")
        }

        fn visit_str<E: de::Error>(self, text: &str) -> Result<Arc<str>, E> {
            Ok(text.into())
        }
    }
    deserializer.deserialize_str(Shared)
}
