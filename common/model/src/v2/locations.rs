//! Stock locations, such as warehouses and shops.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, record};

/// The code of the default stock location, which every store has.
pub const MAIN: &str = "main";
/// The maximum number of stock locations, including [`MAIN`].
pub const MAX_LOCATIONS: usize = 100;
/// The maximum number of location codes that a shop can ever use, including the codes of removed locations.
pub const MAX_LOCATION_CODES: usize = 1_000;
/// The maximum length of a location's code, in bytes.
pub const MAX_LOCATION_CODE: usize = 64;

/// The code of a location. See [`is_location_code`].
pub type LocationCode = Arc<str>;

/// Whether `text` is a valid code for a location or a sales channel: at most [`MAX_LOCATION_CODE`] lower-case ASCII
/// letters, digits, `-` and `_`, beginning with a letter or a digit.
pub fn is_location_code(text: &str) -> bool {
    text.len() <= MAX_LOCATION_CODE
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'))
}

/// Which orders a stock location supplies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Sells {
    /// The location supplies any order. Only units at such locations count in an item's `quantity`.
    #[default]
    Always,
    /// The location supplies only orders that name it explicitly.
    WhenNamed,
    /// The location supplies no orders.
    Never,
}

impl Sells {
    /// All variants of [`Sells`].
    pub const ALL: [Self; 3] = [Self::Always, Self::WhenNamed, Self::Never];

    /// The name of this variant in the JSON API.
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
        /// The location's unique code. A code is never changed or reused.
        code: LocationCode,
        /// The location's display name.
        name: Arc<str>,
        /// The rank of the location when units are allocated to an order. The location with the lowest value is tried
        /// first.
        priority: u32,
        /// Which orders the location supplies.
        sells: Sells,
    }
    optional {
        /// The progress of updating the items' quantities after the location changed to or from [`Sells::Always`].
        /// `None` if no update is running.
        updating: Option<QuantityUpdate> = (tag 1, level 8),
    }
}

record! {
    /// The progress of updating the items' quantities after a change of [`Location::sells`].
    #[non_exhaustive]
    pub struct QuantityUpdate: Response {
        /// The number of the last item whose quantity has been updated.
        done_to: ItemNumber,
        /// The name of the API token that changed the location, to record in the journal.
        by: Option<Arc<str>>,
    }
    optional {}
}

impl Location {
    /// Creates a location with the default settings: its name is its code, it supplies any order, and its priority is 1
    /// for [`MAIN`] and 2 for other codes.
    pub fn with_code(code: LocationCode) -> Self {
        let priority = if *code == *MAIN { 1 } else { 2 };
        Self::new(code.clone(), code, priority, Sells::Always)
    }
}

record! {
    /// Adds, changes or removes a location.
    #[non_exhaustive]
    pub struct LocationChange: Request {
        /// The code of the location.
        code: LocationCode,
    }
    optional {
        /// The location's new display name.
        name: Option<Arc<str>> = (tag 1, level 7),
        /// The location's new [priority](Location::priority) for supplying orders.
        priority: Option<u32> = (tag 2, level 7),
        /// The new setting for which orders the location supplies.
        sells: Option<Sells> = (tag 3, level 7),
        /// Removes the location instead of adding or changing it.
        remove: bool = (tag 4, level 7),
    }
}

record! {
    /// Where the units of an order or a hold may come from.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Sourcing: Request {}
    optional {
        /// The distinct locations that may supply the units, in order of preference. An empty list means all
        /// [`Sells::Always`] locations, by priority.
        locations: Vec<LocationCode> = (tag 1, level 7),
        /// All lines must come from one location.
        no_split: bool = (tag 2, level 7),
    }
}
