//! Quantities without prices, which is all that stock, locations and purchase limits need from a sale.

use std::ops::Deref;

use catalog_model::{
    ItemNumber, Line, OrderLine,
    v2::{BasketLine, Terms},
};
use smallvec::SmallVec;

/// Quantities with one line per item, sorted by item. An order can have an item on several rows, so checking each row
/// separately could oversell.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Units(SmallVec<[Line; 4]>);

impl Units {
    /// The units that the rows of an order or a hold take out of stock.
    pub fn of_rows(rows: &[OrderLine]) -> Self {
        rows.iter().map(|row| Line { item_number: row.item_number, quantity: row.quantity }).collect()
    }

    /// The units that the customer asked for. Kits are listed as kits, and not as their parts.
    pub fn bought(rows: &[OrderLine], terms: Option<&Terms>) -> Self {
        match terms.and_then(|terms| terms.basket.as_deref()) {
            Some(basket) => basket.lines.iter().map(units_of_line).collect(),
            None => Self::of_rows(rows),
        }
    }

    /// The units that count towards a customer's purchase limits: both the kits and their parts.
    pub fn limited(rows: &[OrderLine], terms: Option<&Terms>) -> Self {
        let mut units = Self::of_rows(rows);
        kits_in(terms).for_each(|kit| units.add(units_of_line(kit)));
        units
    }

    pub fn of_item(&self, item_number: ItemNumber) -> u64 {
        self.iter().find(|line| line.item_number == item_number).map_or(0, |line| line.quantity)
    }

    /// Adds `line` to its item's total. A sum that overflows `u64` saturates, since every rule refuses such a quantity
    /// anyway.
    pub fn add(&mut self, line: Line) {
        if self.0.last().is_none_or(|last| last.item_number < line.item_number) {
            return self.0.push(line);
        }
        match self.0.binary_search_by_key(&line.item_number, |other| other.item_number) {
            Ok(at) => self.0[at].quantity = self.0[at].quantity.saturating_add(line.quantity),
            Err(at) => self.0.insert(at, line),
        }
    }
}

/// Removes up to `most` units of an item from `lines`, and returns how many.
pub(crate) fn take_units(lines: &mut Vec<Line>, item_number: ItemNumber, most: u64) -> u64 {
    let Some(line) = lines.iter_mut().find(|line| line.item_number == item_number) else { return 0 };
    let units = line.quantity.min(most);
    line.quantity -= units;
    lines.retain(|line| line.quantity > 0);
    units
}

/// The basket lines of an order or a hold that are kits.
pub(crate) fn kits_in(terms: Option<&Terms>) -> impl Iterator<Item = &BasketLine> {
    basket_lines(terms).iter().filter(|line| line.is_kit())
}

/// The basket lines of an order or a hold that are fees.
pub(crate) fn fees_in(terms: Option<&Terms>) -> impl Iterator<Item = &BasketLine> {
    basket_lines(terms).iter().filter(|line| line.fee)
}

fn basket_lines(terms: Option<&Terms>) -> &[BasketLine] {
    terms.and_then(|terms| terms.basket.as_deref()).map_or(&[], |basket| &basket.lines)
}

fn units_of_line(line: &BasketLine) -> Line {
    Line { item_number: line.item_number, quantity: line.quantity }
}

impl FromIterator<Line> for Units {
    fn from_iter<I: IntoIterator<Item = Line>>(lines: I) -> Self {
        let mut units = Self::default();
        lines.into_iter().for_each(|line| units.add(line));
        units
    }
}

impl Deref for Units {
    type Target = [Line];

    fn deref(&self) -> &[Line] {
        &self.0
    }
}
