//! Converts the lines of a basket (what was bought) into rows (the units that leave the stock, at integer prices).
//!
//! A line's total is divided among its kits first, then each kit's price among its parts, and last a part's share among
//! its units. Dividing the total among all units at once would make one of two packs at 17.99 worth 18.00. An ordinary
//! item is treated as a kit with one part.

use std::{borrow::Cow, collections::BTreeMap, ops::Range};

use catalog_model::{
    OrderLine,
    v2::{Basket, BasketFault, BasketLine, JournalLine, MAX_ROWS, Outcome},
};

use super::{
    amounts::{AtPrice, checked_sum, spread, whole_prices},
    refusal,
};
use crate::units::Units;

/// The items that one unit of `line` takes out of stock: the parts of a kit, or else one unit of the line's own item.
pub(crate) fn parts_of(line: &BasketLine) -> Cow<'_, [OrderLine]> {
    if line.is_kit() {
        return Cow::Borrowed(&line.parts);
    }
    Cow::Owned(vec![OrderLine { item_number: line.item_number, title: line.title.clone(), quantity: 1, unit_cost: 0 }])
}

/// The prices of the range `units` of the line's part at index `part`, the highest price first. A part's units are
/// numbered kit by kit.
pub(crate) fn prices_of(line: &BasketLine, part: usize, units: Range<u64>) -> Vec<AtPrice> {
    let parts = parts_of(line);
    let weights = weights_of(&parts);
    let per_kit = parts[part].quantity;
    let mut by_price = BTreeMap::<u64, u64>::new();
    let mut skipped = 0;
    for kits in whole_prices(line.total, line.quantity) {
        let share = spread(kits.unit_cost, &weights)[part];
        let dearer_per_kit = share % per_kit;
        let dearer_below = |unit: u64| unit / per_kit * dearer_per_kit + (unit % per_kit).min(dearer_per_kit);
        let count = kits.quantity * per_kit;
        let start = units.start.saturating_sub(skipped).min(count);
        let end = units.end.saturating_sub(skipped).min(count);
        let dearer = dearer_below(end) - dearer_below(start);
        *by_price.entry(share / per_kit + 1).or_default() += dearer;
        *by_price.entry(share / per_kit).or_default() += end - start - dearer;
        skipped += count;
    }
    let prices = by_price.into_iter().rev().map(|(unit_cost, quantity)| AtPrice { quantity, unit_cost });
    prices.filter(|units| units.quantity > 0).collect()
}

pub(super) fn weights_of(parts: &[OrderLine]) -> Vec<u64> {
    let are_free = parts.iter().all(|part| part.unit_cost == 0);
    parts.iter().map(|part| if are_free { part.quantity } else { part.quantity * part.unit_cost }).collect()
}

/// Converts validated basket lines into order rows, sorted by item. Also returns the index of each row's basket line.
pub(crate) fn rows_of(lines: &[BasketLine]) -> (Vec<OrderLine>, Vec<u8>) {
    let mut rows = Vec::new();
    for (position, line) in (0..).zip(lines) {
        for (at, part) in parts_of(line).iter().enumerate() {
            for AtPrice { quantity, unit_cost } in prices_of(line, at, 0..line.quantity * part.quantity) {
                rows.push((OrderLine { quantity, unit_cost, ..part.clone() }, position));
            }
        }
    }
    rows.sort_by_key(|(row, _)| row.item_number);
    rows.into_iter().unzip()
}

/// Builds a basket and its order rows. Fails if there are too many rows, or if a sum exceeds `MAX_NUMBER`.
pub(crate) fn basket_of(lines: Vec<BasketLine>) -> Result<(Basket, Vec<OrderLine>), Outcome> {
    let check_rows = |rows| if rows > MAX_ROWS { Err(refusal(BasketFault::TooManyRows, |_| {})) } else { Ok(()) };
    check_rows(lines.iter().map(|line| line.parts.len()).sum())?;
    for line in &lines {
        checked_sum(line.parts.iter().map(|part| part.quantity.saturating_mul(part.unit_cost)))?;
        checked_sum(line.parts.iter().map(|part| part.quantity.saturating_mul(line.quantity)))?;
    }
    let (rows, line_of_row) = rows_of(&lines);
    check_rows(rows.len())?;
    checked_sum(Units::of_rows(&rows).iter().map(|units| units.quantity))?;
    Ok((Basket::new(lines, line_of_row), rows))
}

/// Sets the basket line id, the kit and the mark of a fee on each of an order's journal rows.
pub(crate) fn label_rows(basket: &Basket, rows: &mut [JournalLine]) {
    let mut uncounted: Vec<_> = basket.lines.iter().map(|line| line.quantity).collect();
    for (row, position) in rows.iter_mut().zip(basket.line_of_row.iter().copied().map(usize::from)) {
        let line = &basket.lines[position];
        row.line = Some(line.id.clone());
        row.fee = line.fee;
        if line.is_kit() {
            row.kit = Some(line.item_number);
            row.kit_quantity = std::mem::take(&mut uncounted[position]);
        }
    }
}
