//! The parsers of single values, and the options that several groups of arguments share.

use std::str::FromStr;

use catalog_model::{MAX_BUYER_TEXT, MAX_NUMBER, MAX_TITLE, MAX_TOPIC, v2::MAX_IDENTIFIER};
use clap::{Args, builder::RangedU64ValueParser, value_parser};
use serde::{Deserialize, Serialize};

use crate::key;

/// The idempotency key of a write.
#[derive(Debug, Clone, Args)]
pub struct KeyOption {
    /// Idempotency key, 1 to 255 visible ASCII characters. If you repeat the command with the same key, it takes effect
    /// only once. By default, a new key is generated
    #[arg(long, value_parser = key::parse)]
    key: Option<String>,
}

impl KeyOption {
    /// Returns the key of `--key`, or generates a new key on each call if the option is absent.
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
        Err(format!("the text must be 1 to {MAX_BUYER_TEXT} characters long"))
    }
}

pub(super) fn check_length(text: &str, most: usize) -> Result<String, String> {
    let fits = (1..=most).contains(&text.len());
    if fits { Ok(text.to_owned()) } else { Err(format!("the text must be 1 to {most} bytes long")) }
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

/// The options of a stock count, shared by `set-stock` and `import --stock set`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
pub struct CountOptions {
    /// If customers hold more units than you counted, end the newest holds until enough units remain for the others
    #[arg(long)]
    pub end_holds: bool,
    /// If you counted fewer units than are sold or held, accept the count, and record the missing units as owed
    /// (oversold)
    #[arg(long)]
    #[serde(default)]
    pub accept_shortage: bool,
    /// The reason for the count, such as "annual inventory", which is shown in the journal
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reason: Option<String>,
}

/// A command-line value for the most units that one customer can have. `None`, written `none`, means no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CustomerLimit(pub Option<u64>);

impl FromStr for CustomerLimit {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        if text == "none" {
            return Ok(Self(None));
        }
        let units = super::lines::number(text, 1).ok_or("write a number of at least 1, or none to remove the limit")?;
        Ok(Self(Some(units)))
    }
}

/// The option `--reason`.
#[derive(Debug, Args)]
pub struct ReasonOption {
    /// The reason for the change, which is shown in the journal. It is stored permanently, so do not include personal
    /// data
    #[arg(long, value_name = "TEXT", value_parser = buyer_text)]
    pub reason: Option<String>,
}

/// The option `--lost` of the commands that a closed store refuses.
#[derive(Debug, Clone, Copy, Args)]
pub struct LostOption {
    /// Enter something that a restore has lost, while the store is still closed. In an open store, this changes nothing
    #[arg(long)]
    pub lost: bool,
}

impl LostOption {
    /// The query parameter `lost=true`, if the option is set.
    pub fn query(self) -> Option<(&'static str, String)> {
        self.lost.then(|| ("lost", "true".to_owned()))
    }
}
