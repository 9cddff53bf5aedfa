//! Determines which units of which order lines a return request refers to.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Line,
    v2::{BasketFault, Outcome},
};

use super::{
    account::Account,
    amounts::worth,
    refusal,
    rows::{parts_of, prices_of},
};
use crate::units::Units;

pub(crate) struct Selection<'a> {
    account: &'a Account<'a>,
    /// The selected units, by line and part.
    pub units: Vec<Vec<u64>>,
    /// The ambiguous requests: units that were named by item only, where the item is on several lines at different
    /// prices.
    pub unclear: Vec<Line>,
}

/// An item's position in a basket: either a line's own item, or one part of the line's kit.
#[derive(Clone, Copy)]
struct Slot {
    line: usize,
    part: Option<usize>,
}

impl<'a> Selection<'a> {
    pub fn new(account: &'a Account<'a>) -> Self {
        let units = account.lines.iter().map(|line| vec![0; line.parts.len().max(1)]).collect();
        Self { account, units, unclear: Vec::new() }
    }

    /// Selects `quantity` units of the line with this `id`. If `item` names a part of the line's kit, selects only that
    /// part.
    pub fn add_line(&mut self, id: &Arc<str>, item: Option<ItemNumber>, quantity: u64) -> Result<(), Outcome> {
        let at = self.account.position(id)?;
        let item_number = item.unwrap_or(self.account.lines[at].item_number);
        let slot = self.slot(at, item_number);
        let Some(slot) = slot.filter(|slot| quantity <= self.left(*slot)) else {
            return Err(refusal(BasketFault::NotLeftOfLine, |refusal| {
                refusal.line = Some(id.clone());
                refusal.item_number = Some(item_number);
                refusal.left = slot.map_or(0, |slot| self.left(slot));
            }));
        };
        self.take(slot, quantity);
        Ok(())
    }

    /// Selects units of an item or a kit, in the order of the basket's lines. Takes parts out of a kit only when no
    /// individually sold units of the item are left.
    pub fn add_item(&mut self, wanted: Line) -> Result<(), Outcome> {
        let Line { item_number, mut quantity } = wanted;
        let slots = (0..self.units.len()).filter_map(|at| self.slot(at, item_number));
        let mut slots: Vec<_> = slots.filter(|slot| self.left(*slot) > 0).collect();
        slots.sort_by_key(|slot| slot.part.is_some());
        let left = slots.iter().map(|slot| self.left(*slot)).sum();
        if quantity > left {
            return Err(Outcome::NotBought { item_number, left });
        }
        if quantity < left && !slots.windows(2).all(|pair| self.cost_the_same(pair[0], pair[1])) {
            self.unclear.push(wanted);
        }
        for slot in slots {
            let taken = quantity.min(self.left(slot));
            self.take(slot, taken);
            quantity -= taken;
        }
        Ok(())
    }

    /// The selected units, summed by stocked item. Kits are expanded into their parts.
    pub fn by_item(&self) -> Units {
        let mut all = Units::default();
        for (line, units) in self.account.lines.iter().zip(&self.units) {
            for (part, &quantity) in parts_of(line).iter().zip(units).filter(|(_, units)| **units > 0) {
                all.add(Line { item_number: part.item_number, quantity });
            }
        }
        all
    }

    fn slot(&self, at: usize, item_number: ItemNumber) -> Option<Slot> {
        let line = &self.account.lines[at];
        let part = line.parts.iter().position(|part| part.item_number == item_number);
        (part.is_some() || line.item_number == item_number).then_some(Slot { line: at, part })
    }

    /// For each part of the slot's line, how many units of the part correspond to one unit of `slot`.
    fn multipliers(&self, slot: Slot) -> Vec<u64> {
        let parts = parts_of(&self.account.lines[slot.line]);
        match slot.part {
            Some(part) => (0..parts.len()).map(|at| u64::from(at == part)).collect(),
            None => parts.iter().map(|part| part.quantity).collect(),
        }
    }

    fn left(&self, slot: Slot) -> u64 {
        let left = self.account.units_left(slot.line).into_iter().zip(&self.units[slot.line]);
        let unselected = left.map(|(left, selected)| left - selected);
        unselected.zip(self.multipliers(slot)).filter_map(|(units, each)| units.checked_div(each)).min().unwrap_or(0)
    }

    fn take(&mut self, slot: Slot, quantity: u64) {
        let multipliers = self.multipliers(slot);
        for (selected, each) in self.units[slot.line].iter_mut().zip(multipliers) {
            *selected += quantity * each;
        }
    }

    /// Whether two slots have the same unit price. Compares exact fractions before the discount, so that rounding does
    /// not count as a difference. A line with a refund always counts as different.
    fn cost_the_same(&self, one: Slot, other: Slot) -> bool {
        if self.account.has_refund(one.line) || self.account.has_refund(other.line) {
            return false;
        }
        let (amount, units) = self.amount_and_units(one);
        let (other_amount, other_units) = self.amount_and_units(other);
        u128::from(amount) * u128::from(other_units) == u128::from(other_amount) * u128::from(units)
    }

    fn amount_and_units(&self, slot: Slot) -> (u64, u64) {
        let mut line = self.account.lines[slot.line].clone();
        line.total += line.discount;
        let Some(part) = slot.part else { return (line.total, line.quantity) };
        let units = line.quantity * line.parts[part].quantity;
        (worth(&prices_of(&line, part, 0..units)), units)
    }
}
