//! Moves the share of a refund from returned items to the items that the customer keeps.
//!
//! A refund is divided among all items of the order, but a later return pays back an item's full price. Without a
//! correction, that item's net sales would be negative, and those of the item returned last would stay positive. The
//! corrections add up to 0, and change no amount that is paid.

use catalog_model::{
    OrderId,
    v2::{EntryKind, JournalLine},
};

use super::{
    account::Account,
    amounts::{AtPrice, spread},
    rows::parts_of,
};
use crate::context::Context;

impl Account<'_> {
    /// Redistributes refunds if an item's net amount is negative or exceeds the price of its unreturned units. Call
    /// this after booking a return or a refund. Returns the journal rows of the correction, or none if no correction is
    /// needed.
    pub fn move_refund_shares(&mut self) -> Vec<JournalLine> {
        let worths: Vec<_> = (0..self.net_amounts.len()).map(|at| self.worths_left(at)).collect();
        let mut nets = self.net_amounts.iter().flatten().zip(worths.iter().flatten());
        if nets.all(|(net, worth)| (0..=worth.cast_signed()).contains(net)) {
            return Vec::new();
        }
        // A refund that was booked against a specific line is not moved to other lines.
        let most = |(at, worths): (usize, &Vec<u64>)| self.left_of_line(at).min(worths.iter().sum());
        let most: Vec<_> = worths.iter().enumerate().map(most).collect();
        let mut rows = Vec::new();
        for (at, amount) in spread(self.left_of_order(), &most).into_iter().enumerate() {
            let nets = spread(amount, &worths[at]).into_iter().map(u64::cast_signed).collect();
            let earlier = std::mem::replace(&mut self.net_amounts[at], nets);
            let line = &self.lines[at];
            for (position, part) in parts_of(line).iter().enumerate() {
                let mut row = self.journal_row(line, part.item_number, AtPrice { quantity: 0, unit_cost: 0 });
                row.corrected = self.net_amounts[at][position] - earlier[position];
                rows.push(row);
            }
        }
        rows.retain(|row| row.corrected != 0);
        rows.sort_by_key(|row| row.item_number);
        rows
    }
}

impl Context<'_> {
    pub fn journal_corrections(&mut self, order: OrderId, rows: Vec<JournalLine>) {
        if !rows.is_empty() {
            rows.iter().for_each(|row| self.ensure_opening(row.item_number));
            self.journal(EntryKind::Correction, Some(order), rows);
        }
    }
}
