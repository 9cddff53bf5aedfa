//! The parsers of single values, and the option `--key`.

use catalog_model::{MAX_BUYER_TEXT, MAX_NUMBER, MAX_TITLE, MAX_TOPIC};
use clap::{Args, builder::RangedU64ValueParser, value_parser};

use crate::key;

/// The idempotency key of a write.
#[derive(Debug, Clone, Args)]
pub struct KeyOption {
    /// Idempotency key, 1 to 255 visible ASCII characters. A write takes effect once for each key. If none is given, a
    /// new key is made
    #[arg(long, value_parser = key::parse)]
    key: Option<String>,
}

impl KeyOption {
    /// The given key, or a new one.
    pub fn get(&self) -> key::Key {
        key::Key { text: self.key.clone().unwrap_or_else(key::fresh), is_given: self.key.is_some() }
    }
}

pub(super) fn item_number() -> RangedU64ValueParser {
    value_parser!(u64).range(1..=MAX_NUMBER)
}

pub(super) fn count() -> RangedU64ValueParser {
    value_parser!(u64).range(0..=MAX_NUMBER)
}

pub(super) fn title(text: &str) -> Result<String, String> {
    check_length(text, MAX_TITLE)
}

pub(super) fn topic(text: &str) -> Result<String, String> {
    check_length(text, MAX_TOPIC)
}

pub(super) fn buyer_text(text: &str) -> Result<String, String> {
    if (1..=MAX_BUYER_TEXT).contains(&text.chars().count()) {
        Ok(text.to_owned())
    } else {
        Err(format!("it must be 1 to {MAX_BUYER_TEXT} characters long"))
    }
}

pub(super) fn check_length(text: &str, most: usize) -> Result<String, String> {
    if (1..=most).contains(&text.len()) {
        Ok(text.to_owned())
    } else {
        Err(format!("it must be 1 to {most} bytes long"))
    }
}
