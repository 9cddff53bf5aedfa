//! Units without prices: all that stock, locations and limits need to know of a sale.

use std::ops::Deref;

use catalog_model::{
    ItemNumber, Line, OrderLine,
    v2::{BasketLine, Terms},
};
use smallvec::SmallVec;

/// One line for each item, sorted by item. An order can have an item on several rows, so a check of single rows would
/// let them oversell together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Units(SmallVec<[Line; 4]>);

impl Units {
    /// What the rows of an order or a hold take out of stock.
    pub fn of_rows(rows: &[OrderLine]) -> Self {
        rows.iter().map(|row| Line { item_number: row.item_number, quantity: row.quantity }).collect()
    }

    /// What was asked for: kits, and not their parts.
    pub fn bought(rows: &[OrderLine], terms: Option<&Terms>) -> Self {
        match terms.and_then(|terms| terms.basket.as_deref()) {
            Some(basket) => basket.lines.iter().map(units_of_line).collect(),
            None => Self::of_rows(rows),
        }
    }

    /// What counts towards a customer's limits: the kits as well as their parts.
    pub fn limited(rows: &[OrderLine], terms: Option<&Terms>) -> Self {
        let mut units = Self::of_rows(rows);
        kits_in(terms).for_each(|kit| units.add(units_of_line(kit)));
        units
    }

    pub fn of_item(&self, item_number: ItemNumber) -> u64 {
        self.iter().find(|line| line.item_number == item_number).map_or(0, |line| line.quantity)
    }

    /// A sum beyond `u64` saturates, since every rule refuses it anyway.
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

/// The lines of kits in an order or a hold.
pub(crate) fn kits_in(terms: Option<&Terms>) -> impl Iterator<Item = &BasketLine> {
    let lines = terms.and_then(|terms| terms.basket.as_deref()).map_or(&[][..], |basket| &basket.lines);
    lines.iter().filter(|line| line.is_kit())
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
