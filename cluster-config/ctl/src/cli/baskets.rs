//! Parses the order lines of `buy`, `hold` and `return`, with their ids and amounts, and declares the arguments of
//! `refund`.
//!
//! Each part of a line, such as `id=TEXT`, is a separate argument, because SKUs and ids may contain any character.

use std::str::FromStr;

use catalog_model::{MAX_NUMBER, v2::MAX_LINE_ID};
use clap::{Args, value_parser};

use super::{
    ItemRef, KeyOption, LineWord, ReasonOption, Units,
    lines::{number, returned_word},
    lines_of,
    values::check_length,
};
use crate::{failure::Failure, key};

/// One argument of `buy` or `hold`.
#[derive(Debug, Clone)]
pub enum SaleWord {
    /// An item, a quantity, or both: `4x2`, `sku:TEXT` or `x2`.
    Units(LineWord),
    /// `id=TEXT`: the user's own id for the order line.
    Id(String),
    /// `total=1000` or `unit-cost=250`: the amount to charge for the order line.
    Charge(Charge),
}

/// The amount, in minor units, that an order line is charged instead of the item's list price.
#[derive(Debug, Clone, Copy)]
pub enum Charge {
    Total(u64),
    UnitCost(u64),
}

impl SaleWord {
    /// Returns the item if this argument names one, and so starts a new order line.
    pub(super) fn item(&self) -> Option<&ItemRef> {
        match self {
            Self::Units(word) => word.item.as_ref(),
            Self::Id(_) | Self::Charge(_) => None,
        }
    }
}

impl FromStr for SaleWord {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        match setting(text) {
            None => text.parse().map(Self::Units),
            Some(("id", id)) => line_id(id).map(Self::Id),
            Some(("total", total)) => amount(total).map(Charge::Total).map(Self::Charge),
            Some(("unit-cost", cost)) => amount(cost).map(Charge::UnitCost).map(Self::Charge),
            Some(_) => Err("write total=, unit-cost= or id= as a separate argument, as in 4x3 total=1000".to_owned()),
        }
    }
}

/// A line of `buy` or `hold`.
#[derive(Debug)]
pub struct SaleLine {
    pub item: ItemRef,
    pub units: Units,
    pub id: Option<String>,
    pub charge: Option<Charge>,
}

/// Groups the arguments of `buy` or `hold` into order lines. Each item starts a new line.
pub fn sale_lines(words: &[SaleWord]) -> Result<Vec<SaleLine>, Failure> {
    words.chunk_by(|_, next| next.item().is_none()).map(sale_line).collect()
}

fn sale_line(words: &[SaleWord]) -> Result<SaleLine, Failure> {
    let mut item_words = Vec::new();
    let mut id = None;
    let mut charge = None;
    for word in words {
        match word {
            SaleWord::Units(word) => item_words.push(word.clone()),
            SaleWord::Id(text) => set_once(&mut id, text.clone(), "id=")?,
            SaleWord::Charge(given) => set_once(&mut charge, *given, "total= or unit-cost=")?,
        }
    }
    let Some((item, units)) = lines_of(&item_words)?.pop() else {
        return Err(Failure::usage("total=, unit-cost= and id= follow their item: write 4x3 total=1000"));
    };
    Ok(SaleLine { item: item.clone(), units, id, charge })
}

/// One argument of `return`.
#[derive(Debug, Clone)]
pub enum ReturnWord {
    /// An item, a quantity, or both: `4x2`, `sku:TEXT` or `x2`.
    Units(LineWord),
    /// `line:ID`: names an order line by its id.
    Line(String),
    /// `part=ITEM`: names one part of the kit on the preceding order line.
    Part(ItemRef),
}

impl ReturnWord {
    pub(super) fn begins_line(&self) -> bool {
        matches!(self, Self::Line(_) | Self::Units(LineWord { item: Some(_), .. }))
    }
}

impl FromStr for ReturnWord {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        if let Some(id) = text.strip_prefix("line:") {
            return line_id(id).map(Self::Line);
        }
        match text.strip_prefix("part=") {
            Some(item) => {
                item.parse().map(Self::Part).map_err(|why| why + "; a quantity such as x2 follows separately")
            }
            None => returned_word(text).map(Self::Units).map_err(|why| why + ", or a line as in line:ID x2"),
        }
    }
}

/// One line of a `return` command: a quantity of an item, of an order line, or of one part of an order line's kit.
#[derive(Debug)]
pub struct UnitsToReturn {
    pub line: Option<String>,
    pub item: Option<ItemRef>,
    pub quantity: u64,
}

/// Groups the arguments of `return` into lines. Each item or `line:ID` starts a new line.
pub fn units_to_return(words: &[ReturnWord]) -> Result<Vec<UnitsToReturn>, Failure> {
    words.chunk_by(|_, next| !next.begins_line()).map(return_line).collect()
}

fn return_line(words: &[ReturnWord]) -> Result<UnitsToReturn, Failure> {
    let mut item_words = Vec::new();
    let mut line = None;
    let mut part = None;
    let mut quantity = None;
    for word in words {
        match word {
            ReturnWord::Line(id) => line = Some(id.clone()),
            ReturnWord::Units(word) if line.is_none() => item_words.push(word.clone()),
            ReturnWord::Units(word) => set_once(&mut quantity, word.units.quantity, "quantity")?,
            ReturnWord::Part(_) if line.is_none() => {
                return Err(Failure::usage("part= follows the line of its kit: write line:ID part=sku:TEXT x2"));
            }
            ReturnWord::Part(item) => set_once(&mut part, item.clone(), "part=")?,
        }
    }
    Ok(match lines_of(&item_words)?.pop() {
        Some((item, units)) => UnitsToReturn { line: None, item: Some(item.clone()), quantity: units.quantity },
        None => UnitsToReturn { line, item: part, quantity: quantity.unwrap_or(1) },
    })
}

/// Arguments of `refund`.
#[derive(Debug, Args)]
pub struct Refund {
    /// The order: its id, or the idempotency key (--key) with which it was placed
    #[arg(value_parser = key::parse)]
    pub order: String,
    /// The refunded amount, in minor units such as cents: 250 for 2.50
    #[arg(value_parser = value_parser!(u64).range(1..=MAX_NUMBER), required_unless_present = "price")]
    pub amount: Option<u64>,
    /// The refunded amount as a decimal in the order's currency, such as 2.50. Use it instead of AMOUNT
    #[arg(long, conflicts_with = "amount")]
    pub price: Option<String>,
    /// The id of the order line that the refund is for, as shown by catalogctl orders ORDER. By default, the refund is
    /// for the whole order
    #[arg(long, value_name = "ID", value_parser = line_id)]
    pub line: Option<String>,
    #[command(flatten)]
    pub why: ReasonOption,
    #[command(flatten)]
    pub key: KeyOption,
}

pub(super) fn set_once<T>(slot: &mut Option<T>, value: T, name: &str) -> Result<(), Failure> {
    match slot.replace(value) {
        None => Ok(()),
        Some(_) => Err(Failure::usage(format_args!(
            "a line has only one {name}: begin a new line for the next, with its item"
        ))),
    }
}

/// Splits an argument such as `total=1000` into its name and value. A SKU may contain `=`, and is never split.
pub(super) fn setting(text: &str) -> Option<(&str, &str)> {
    if text.starts_with("sku:") { None } else { text.split_once('=') }
}

pub(super) fn line_id(text: &str) -> Result<String, String> {
    check_length(text, MAX_LINE_ID)
}

pub(super) fn amount(text: &str) -> Result<u64, String> {
    number(text, 0).ok_or_else(|| format!("write whole minor units, such as 1799 for 17.99, from 0 to {MAX_NUMBER}"))
}
