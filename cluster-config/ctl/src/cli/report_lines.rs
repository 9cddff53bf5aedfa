//! Parses the order lines of `channel report`. Unlike in a purchase, a quantity may be zero, or negative for a return.

use std::str::FromStr;

use catalog_model::MAX_NUMBER;
use http_api::json::ReportLine;

use super::{
    ItemRef,
    baskets::{amount, line_id, set_once, setting},
    lines::{LONE_QUANTITY, number, split_item},
    values::location_code,
};
use crate::failure::Failure;

/// One argument of `channel report`.
#[derive(Debug, Clone)]
pub enum ReportWord {
    /// An item, a quantity with an optional unit price, or both: `4x2@50`, `4x-1`, `sku:TEXT` or `x2`.
    Units {
        item: Option<ItemRef>,
        quantity: i64,
        unit_cost: Option<u64>,
    },
    Id(String),
    Total(i64),
    UnitCost(u64),
    Location(String),
    Shipped(u64),
    Returned(u64),
}

impl ReportWord {
    fn item(&self) -> Option<&ItemRef> {
        if let Self::Units { item, .. } = self { item.as_ref() } else { None }
    }
}

impl FromStr for ReportWord {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        match setting(text) {
            None => units_word(text),
            Some(("id", id)) => line_id(id).map(Self::Id),
            Some(("total", total)) => {
                signed(total).map(Self::Total).ok_or_else(|| "write whole minor units, such as 1799 for 17.99".into())
            }
            Some(("unit-cost", cost)) => amount(cost).map(Self::UnitCost),
            Some(("location", code)) => location_code(code).map(Self::Location),
            Some(("shipped", units)) => units_so_far(units).map(Self::Shipped),
            Some(("returned", units)) => units_so_far(units).map(Self::Returned),
            Some(_) => Err("write id=, total=, unit-cost=, location=, shipped= or returned= as a separate argument, \
                            as in 4x3 shipped=1"
                .to_owned()),
        }
    }
}

fn units_word(text: &str) -> Result<ReportWord, String> {
    let (item, units) = split_item(text)?;
    let (units, unit_cost) = match units.split_once('@') {
        Some((units, cost)) => (units, Some(amount(cost)?)),
        None => (units, None),
    };
    let quantity = if units.is_empty() { Some(1) } else { units.strip_prefix(['x', ':']).and_then(signed) };
    let quantity = quantity.ok_or("write number and quantity as in 4x2, or 4x-1 for a unit that was taken back")?;
    Ok(ReportWord::Units { item, quantity, unit_cost })
}

fn signed(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number: &i64| number.unsigned_abs() <= MAX_NUMBER)
}

fn units_so_far(text: &str) -> Result<u64, String> {
    number(text, 0).ok_or_else(|| format!("write the line's total number of units so far, from 0 to {MAX_NUMBER}"))
}

/// Groups the arguments of `channel report` into order lines. Each item starts a new line. With `is_shipped`, a line
/// without `shipped=` counts as fully shipped.
pub fn report_lines(words: &[ReportWord], is_shipped: bool) -> Result<Vec<ReportLine>, Failure> {
    words.chunk_by(|_, next| next.item().is_none()).map(|line| report_line(line, is_shipped)).collect()
}

fn report_line(words: &[ReportWord], is_shipped: bool) -> Result<ReportLine, Failure> {
    let item = words[0].item().ok_or_else(|| Failure::usage("a line begins with its item: write 4x3 total=1000"))?;
    let (item_number, sku) = item.fields();
    let mut line = ReportLine { item_number, sku, ..ReportLine::default() };
    let mut units = None;
    for word in words {
        match word {
            // The quantity of a SKU follows in a separate argument.
            ReportWord::Units { item: Some(ItemRef::Sku(_)), .. } => {}
            ReportWord::Units { .. } if units.is_some() => return Err(Failure::usage(LONE_QUANTITY)),
            ReportWord::Units { quantity, unit_cost, .. } => {
                units = Some(*quantity);
                if let Some(cost) = *unit_cost {
                    set_once(&mut line.unit_cost, cost.into(), "unit cost")?;
                }
            }
            ReportWord::Id(id) => set_once(&mut line.id, id.clone(), "id=")?,
            ReportWord::Location(code) => set_once(&mut line.location, code.clone(), "location=")?,
            ReportWord::Total(total) => set_once(&mut line.total, (*total).into(), "total=")?,
            ReportWord::UnitCost(cost) => set_once(&mut line.unit_cost, (*cost).into(), "unit cost")?,
            ReportWord::Shipped(count) => set_once(&mut line.shipped, (*count).into(), "shipped=")?,
            ReportWord::Returned(count) => set_once(&mut line.returned, (*count).into(), "returned=")?,
        }
    }
    if line.total.is_some() && line.unit_cost.is_some() {
        return Err(Failure::usage(format_args!("the line of {item} has a total and a unit cost: give only one")));
    }
    let quantity = units.unwrap_or(1);
    line.quantity = quantity.into();
    // Send `shipped` only with `--shipped`: a value of 0 would restock units that an earlier report recorded as
    // shipped.
    if is_shipped && quantity > 0 {
        line.shipped.get_or_insert(quantity.into());
    }
    Ok(line)
}
