//! The places where stock is kept.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, record};

/// The location that every store has.
pub const MAIN: &str = "main";
/// The maximum number of locations, with [`MAIN`].
pub const MAX_LOCATIONS: usize = 100;
/// The maximum number of codes that a shop can ever use.
pub const MAX_LOCATION_CODES: usize = 1_000;
/// The maximum length of a location's code, in bytes.
pub const MAX_LOCATION_CODE: usize = 64;

/// The code of a location. See [`is_location_code`].
pub type LocationCode = Arc<str>;

/// Whether a text has only small ASCII letters, digits, `-` and `_`, and begins with a letter or a digit.
pub fn is_location_code(text: &str) -> bool {
    text.len() <= MAX_LOCATION_CODE
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'))
}

/// To which orders a location sells.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Sells {
    /// To all. Only these units count in an item's quantity.
    #[default]
    Always,
    /// To those that name it.
    WhenNamed,
    /// To none.
    Never,
}

impl Sells {
    /// All values.
    pub const ALL: [Self; 3] = [Self::Always, Self::WhenNamed, Self::Never];

    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Always => "always",
            Self::WhenNamed => "when-named",
            Self::Never => "never",
        }
    }
}

record! {
    /// A place where stock is kept.
    #[non_exhaustive]
    pub struct Location: Response {
        /// Never changed or reused.
        code: LocationCode,
        /// For people.
        name: Arc<str>,
        /// The lowest is asked first.
        priority: u32,
        /// To which orders it sells.
        sells: Sells,
    }
    optional {
        /// While the quantities of some items do not reflect a change to or from [`Sells::Always`] yet.
        updating: Option<QuantityUpdate> = (tag 1, level 8),
    }
}

record! {
    /// How far the quantities of items have followed a change of [`Location::sells`].
    #[non_exhaustive]
    pub struct QuantityUpdate: Response {
        /// The last item that has.
        done_to: ItemNumber,
        /// Who made the change, for the journal.
        by: Option<Arc<str>>,
    }
    optional {}
}

impl Location {
    /// A location with the defaults: named by its code, selling always, with priority 1 for [`MAIN`] and 2 for others.
    pub fn with_code(code: LocationCode) -> Self {
        let priority = if *code == *MAIN { 1 } else { 2 };
        Self::new(code.clone(), code, priority, Sells::Always)
    }
}

record! {
    /// Adds, changes or removes a location.
    #[non_exhaustive]
    pub struct LocationChange: Request {
        /// The location.
        code: LocationCode,
    }
    optional {
        /// See [`Location::name`].
        name: Option<Arc<str>> = (tag 1, level 7),
        /// See [`Location::priority`].
        priority: Option<u32> = (tag 2, level 7),
        /// See [`Location::sells`].
        sells: Option<Sells> = (tag 3, level 7),
        /// Removes it instead.
        remove: bool = (tag 4, level 7),
    }
}

record! {
    /// Where the units of an order or a hold may come from.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Sourcing: Request {}
    optional {
        /// Distinct locations in order of preference. Without any, those that sell always, by priority.
        locations: Vec<LocationCode> = (tag 1, level 7),
        /// All lines must come from one location.
        no_split: bool = (tag 2, level 7),
    }
}
