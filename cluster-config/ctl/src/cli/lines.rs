//! Parses the arguments that name items, and the lines of orders, holds and returns.
//!
//! Everything after `sku:` is the SKU, so its quantity is a separate argument. Guessing from the store's contents
//! whether `sku:BOARD-4x2` means two units of `BOARD-4` would sell the wrong item once `BOARD-4x2` is withdrawn.

use std::{fmt, str::FromStr};

use catalog_model::{MAX_NUMBER, v2::MAX_IDENTIFIER};
use http_api::json::Integer;

use crate::failure::Failure;

pub(super) const LONE_QUANTITY: &str =
    "a quantity stands alone only after a SKU, and only once: write 4x2, or sku:TEXT x2";

/// An item, by number or by SKU.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ItemRef {
    /// An item number, written as `7`.
    Number(u64),
    /// A SKU, written as `sku:TEXT`.
    Sku(String),
}

impl ItemRef {
    /// Returns the request fields `item_number` and `sku`, of which exactly one is set.
    pub fn fields(&self) -> (Option<Integer>, Option<String>) {
        match self {
            Self::Number(number) => (Some((*number).into()), None),
            Self::Sku(sku) => (None, Some(sku.clone())),
        }
    }
}

impl fmt::Display for ItemRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => write!(f, "{number}"),
            Self::Sku(sku) => write!(f, "sku:{sku}"),
        }
    }
}

impl FromStr for ItemRef {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        match text.strip_prefix("sku:") {
            Some(sku) if (1..=MAX_IDENTIFIER).contains(&sku.len()) => Ok(Self::Sku(sku.to_owned())),
            Some(_) => Err(format!("a SKU is 1 to {MAX_IDENTIFIER} bytes long")),
            None => number(text, 1)
                .map(Self::Number)
                .ok_or_else(|| format!("write the number of an item, from 1 to {MAX_NUMBER}, or sku:TEXT")),
        }
    }
}

pub(super) fn number(text: &str, min: u64) -> Option<u64> {
    text.parse().ok().filter(|number| (min..=MAX_NUMBER).contains(number))
}

/// The quantity and price limit that follow the item in an order line: `x2`, `:2`, `@50`, `x2@50`, or nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Units {
    pub quantity: u64,
    /// The highest acceptable price of one unit, in minor units.
    pub max_unit_cost: Option<u64>,
}

impl Units {
    /// Parses a suffix such as `x2`, `:2`, `@50` or `x2@50`. An empty text means one unit. Returns `None` for any other
    /// form.
    pub fn parse(text: &str) -> Option<Self> {
        let (units, max_unit_cost) = match text.split_once('@') {
            Some((units, cost)) => (units, Some(number(cost, 0)?)),
            None => (text, None),
        };
        let quantity = if units.is_empty() { 1 } else { number(units.strip_prefix(['x', ':'])?, 1)? };
        Some(Self { quantity, max_unit_cost })
    }
}

/// A command-line argument that names an item (`sku:MUG`), a quantity (`x2`), or both (`4x2`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineWord {
    /// `None` if the argument is only a quantity, such as `x2`, which belongs to the SKU in the previous argument.
    pub(super) item: Option<ItemRef>,
    pub(super) units: Units,
}

impl FromStr for LineWord {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let (item, units) = split_item(text)?;
        let units = Units::parse(units).ok_or(
            "write number and quantity as in 4x2, or 4x2@50 if a unit may cost at most 50, a whole number of minor units",
        )?;
        Ok(Self { item, units })
    }
}

/// Splits an argument such as `4x2@50` into its item, if it starts with one, and the remaining text.
pub(super) fn split_item(text: &str) -> Result<(Option<ItemRef>, &str), String> {
    let end = if text.starts_with("sku:") { None } else { text.find(['x', ':', '@']) };
    let (item, units) = text.split_at(end.unwrap_or(text.len()));
    let item = (end != Some(0)).then(|| item.parse()).transpose()?;
    Ok((item, units))
}

pub(super) fn returned_word(text: &str) -> Result<LineWord, String> {
    let word = text.parse().ok().filter(|word: &LineWord| word.units.max_unit_cost.is_none());
    word.ok_or_else(|| "write an item and its quantity as in 4x2, or sku:TEXT x2".to_owned())
}

/// Groups arguments into lines of an item and its quantity, joining each SKU with the quantity argument after it.
pub fn lines_of(words: &[LineWord]) -> Result<Vec<(&ItemRef, Units)>, Failure> {
    let lines = words.chunk_by(|_, next| next.item.is_none()).map(|line| match line {
        [LineWord { item: Some(item), units }]
        | [LineWord { item: Some(item @ ItemRef::Sku(_)), .. }, LineWord { units, .. }] => Ok((item, *units)),
        _ => Err(Failure::usage(LONE_QUANTITY)),
    });
    lines.collect()
}
