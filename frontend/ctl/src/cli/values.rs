//! The parsers of single values, and the options that several groups of arguments share.

use std::str::FromStr;

use catalog_model::{MAX_BUYER_TEXT, MAX_NUMBER, MAX_TITLE, MAX_TOPIC, v2::MAX_IDENTIFIER};
use clap::{Args, builder::RangedU64ValueParser, value_parser};
use serde::{Deserialize, Serialize};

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

pub(super) fn location_code(text: &str) -> Result<String, String> {
    http_api::locations::parse_code(text).map(|code| code.to_string())
}

pub(super) fn channel_code(text: &str) -> Result<String, String> {
    http_api::channels::parse_channel(text).map(|code| code.to_string())
}

pub(super) fn identifier(text: &str) -> Result<String, String> {
    check_length(text, MAX_IDENTIFIER)
}

pub(super) fn identifier_or_empty(text: &str) -> Result<String, String> {
    if text.is_empty() { Ok(String::new()) } else { identifier(text) }
}

/// Options of a stock count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
pub struct CountOptions {
    /// If more units are held than counted, end the newest holds until the rest fit
    #[arg(long)]
    pub end_holds: bool,
    /// If fewer units are counted than are sold or held, record the missing ones as owed
    #[arg(long)]
    #[serde(default)]
    pub accept_shortage: bool,
    /// Why the stock is set, such as "annual inventory"
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reason: Option<String>,
}

/// The most units for one customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CustomerLimit(pub Option<u64>);

impl FromStr for CustomerLimit {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        if text == "none" {
            return Ok(Self(None));
        }
        let units = text.parse().ok().filter(|units| (1..=MAX_NUMBER).contains(units));
        units
            .map(|units| Self(Some(units)))
            .ok_or_else(|| "write a number from 1 on, or none to end the limit".to_owned())
    }
}

/// The option `--reason`.
#[derive(Debug, Args)]
pub struct ReasonOption {
    /// The reason, which the journal shows. It is kept for ever, so leave personal data out
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reason: Option<String>,
}
