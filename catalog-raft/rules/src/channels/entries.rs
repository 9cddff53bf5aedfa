//! Builds the journal entries for a new version of a channel order: additional units are a sale, fewer units are a
//! return, and a different price for the same units is a correction.

use std::collections::BTreeMap;

use catalog_model::v2::{BasketLine, EntryKind, JournalLine, Outcome};

use super::{
    lines::{id_of, portion},
    money::{basket_line, sales},
};
use crate::{
    baskets::{amounts::whole_prices, rows::rows_of},
    rows::OrderExtras,
};

/// Journal entries whose stock changes have not been filled in yet.
pub(super) type Entries = Vec<(EntryKind, Vec<JournalLine>)>;

/// Units or kits of one order line that have the same price.
struct Lot<'a> {
    order: &'a OrderExtras,
    line: BasketLine,
    quantity: u64,
    unit_cost: u64,
}

impl<'a> Lot<'a> {
    /// Splits `line` into lots by price, omitting `returned` units. The most expensive units count as returned first,
    /// as in any order.
    fn all_of(order: &'a OrderExtras, line: BasketLine, mut returned: u64) -> impl Iterator<Item = Self> {
        whole_prices(line.total, line.quantity).map(move |units| Self {
            order,
            line: line.clone(),
            quantity: units.quantity - portion(&mut returned, units.quantity),
            unit_cost: units.unit_cost,
        })
    }

    fn rows(&self, quantity: u64, unit_cost: u64) -> Vec<JournalLine> {
        let mut line = self.line.clone();
        line.quantity = quantity;
        line.total = quantity * unit_cost;
        let mut rows = Vec::new();
        for units in rows_of(&[line]).0 {
            let mut row = self.order.journal_line(units.item_number, units.quantity, units.unit_cost);
            row.line = self.order.basket().map(|_| self.line.id.clone());
            row.fee = self.line.fee;
            if self.line.is_kit() {
                row.kit = Some(self.line.item_number);
                row.kit_quantity = if rows.is_empty() { quantity } else { 0 };
            }
            rows.push(row);
        }
        rows
    }
}

/// The journal entries for the change from `before` to `now`. If `is_first_sale`, all ordered units are booked as sold,
/// and the units that are already returned or cancelled are then booked as taken back.
pub(super) fn entries(before: &OrderExtras, now: &OrderExtras, is_first_sale: bool) -> Result<Entries, Outcome> {
    let mut difference = Difference::default();
    if is_first_sale {
        difference.add(Vec::new(), ordered(now)?);
        difference.add(ordered(now)?, sold(now)?);
    } else {
        difference.add(sold(before)?, sold(now)?);
    }
    difference.add(taken_back(now), taken_back(before));
    let mut entries = vec![
        (EntryKind::Order, difference.more),
        (if now.cancelled { EntryKind::Cancel } else { EntryKind::Return }, difference.fewer),
        (EntryKind::Correction, summed(difference.corrections)),
    ];
    entries.retain(|(_, rows)| !rows.is_empty());
    entries.iter_mut().for_each(|(_, rows)| rows.sort_by_key(|row| row.item_number));
    Ok(entries)
}

fn ordered(extras: &OrderExtras) -> Result<Vec<Lot<'_>>, Outcome> {
    Ok(sales(&extras.stored_report().order)?.flat_map(|(_, line)| Lot::all_of(extras, line, 0)).collect())
}

/// The order's units that were neither returned nor cancelled.
fn sold(extras: &OrderExtras) -> Result<Vec<Lot<'_>>, Outcome> {
    let lines = sales(&extras.stored_report().order)?;
    let lots = lines.flat_map(|(matched, line)| Lot::all_of(extras, line, matched.reported.returned));
    Ok(if extras.cancelled { Vec::new() } else { lots.collect() })
}

/// The units that this order takes back although they were sold by other orders, as in an exchange.
fn taken_back(extras: &OrderExtras) -> Vec<Lot<'_>> {
    let lines = extras.stored_report().order.lines.iter().enumerate();
    let lines = lines.filter(|(_, line)| line.item.is_some() && !extras.cancelled);
    let lines = lines.map(|(at, line)| basket_line(id_of(at, &line.reported), line, line.reported.taken_back));
    lines.flat_map(|line| Lot::all_of(extras, line, 0)).collect()
}

#[derive(Default)]
struct Difference {
    more: Vec<JournalLine>,
    fewer: Vec<JournalLine>,
    corrections: Vec<JournalLine>,
}

impl Difference {
    /// Pairs each item's units in `before` with those in `now`, preferring equal prices and line ids. Unpaired units
    /// count as sold or returned. A pair with different prices yields a correction.
    fn add(&mut self, mut before: Vec<Lot<'_>>, mut now: Vec<Lot<'_>>) {
        for (needs_price, needs_id) in [(true, true), (true, false), (false, true), (false, false)] {
            for new in &mut now {
                for old in &mut before {
                    if old.line.item_number == new.line.item_number
                        && (!needs_price || old.unit_cost == new.unit_cost)
                        && (!needs_id || old.line.id == new.line.id)
                    {
                        self.pair(old, new);
                    }
                }
            }
        }
        self.more.extend(now.iter().flat_map(|lot| lot.rows(lot.quantity, lot.unit_cost)));
        self.fewer.extend(before.iter().flat_map(|lot| lot.rows(lot.quantity, lot.unit_cost)));
    }

    fn pair(&mut self, old: &mut Lot<'_>, new: &mut Lot<'_>) {
        let quantity = portion(&mut old.quantity, new.quantity);
        new.quantity -= quantity;
        if quantity == 0 || old.unit_cost == new.unit_cost {
            return;
        }
        for (sign, unit_cost) in [(-1, old.unit_cost), (1, new.unit_cost)] {
            for mut row in new.rows(quantity, unit_cost) {
                row.corrected = sign * (row.quantity * row.unit_cost).cast_signed();
                row.quantity = 0;
                row.unit_cost = 0;
                row.kit_quantity = 0;
                self.corrections.push(row);
            }
        }
    }
}

/// Sums the corrections into one row per item and line. Omits items whose corrections add up to 0, which happens when
/// splitting a line moves a cent between its halves.
fn summed(corrections: Vec<JournalLine>) -> Vec<JournalLine> {
    let mut by_item = BTreeMap::<_, i64>::new();
    let mut by_line = BTreeMap::<_, JournalLine>::new();
    for row in corrections {
        *by_item.entry((row.item_number, row.kit)).or_default() += row.corrected;
        let key = (row.item_number, row.kit, row.line.clone());
        by_line.entry(key).and_modify(|sum| sum.corrected += row.corrected).or_insert(row);
    }
    by_line.into_values().filter(|row| row.corrected != 0 && by_item[&(row.item_number, row.kit)] != 0).collect()
}
