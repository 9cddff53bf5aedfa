//! A shop's own record of one sale. It lists every unit with its price, and shares no arithmetic with the rules.

use std::{cmp::Reverse, collections::VecDeque};

pub struct Part {
    pub item: u64,
    pub per_kit: u64,
    /// The units that the customer still has.
    pub prices: VecDeque<u64>,
}

pub struct ReceiptLine {
    pub id: String,
    pub item: u64,
    pub parts: Vec<Part>,
    /// What was paid and not paid back.
    pub left: u64,
}

pub struct Receipt {
    pub lines: Vec<ReceiptLine>,
    pub left: u64,
}

/// Hands out each last cent to whoever lacks most of their exact share.
pub fn divide(amount: u64, weights: &[u64]) -> Vec<u64> {
    let sum = weights.iter().sum::<u64>().max(1);
    let mut shares: Vec<_> = weights.iter().map(|weight| amount * weight / sum).collect();
    while shares.iter().sum::<u64>() < amount {
        let lack = |at: &usize| ((amount * weights[*at]).saturating_sub(shares[*at] * sum), Reverse(*at));
        let neediest = (0..weights.len()).max_by_key(lack).unwrap();
        shares[neediest] += 1;
    }
    shares
}

impl ReceiptLine {
    /// `recipe` has the items in one unit and their numbers, and `costs` the list prices by item.
    pub fn new(id: String, item: u64, quantity: u64, total: u64, recipe: &[(u64, u64)], costs: &[u64]) -> Self {
        let mut parts: Vec<_> =
            recipe.iter().map(|&(item, per_kit)| Part { item, per_kit, prices: VecDeque::new() }).collect();
        let mut weights: Vec<_> = parts.iter().map(|part| costs[part.item as usize] * part.per_kit).collect();
        if weights.iter().all(|weight| *weight == 0) {
            weights = parts.iter().map(|part| part.per_kit).collect();
        }
        for kit_price in divide(total, &vec![1; quantity as usize]) {
            for (part, share) in parts.iter_mut().zip(divide(kit_price, &weights)) {
                part.prices.extend(divide(share, &vec![1; part.per_kit as usize]));
            }
        }
        Self { id, item, parts, left: total }
    }
}

impl Receipt {
    pub fn units(&self, item: u64) -> u64 {
        let parts = self.lines.iter().flat_map(|line| &line.parts).filter(|part| part.item == item);
        parts.map(|part| part.prices.len() as u64).sum()
    }

    /// Takes back units of a line, or of one of its parts. Returns whether the customer had them.
    pub fn take_back(&mut self, line: usize, only: Option<u64>, quantity: u64) -> bool {
        let line = &mut self.lines[line];
        let count = |part: &Part| (quantity * only.map_or(part.per_kit, |item| u64::from(item == part.item))) as usize;
        if line.parts.iter().any(|part| part.prices.len() < count(part)) {
            return false;
        }
        let worth: u64 = line.parts.iter_mut().map(|part| part.prices.drain(..count(part)).sum::<u64>()).sum();
        let paid_back = worth.min(line.left).min(self.left);
        line.left -= paid_back;
        self.left -= paid_back;
        true
    }

    /// Returns whether so much was left.
    pub fn refund(&mut self, line: Option<usize>, amount: u64) -> bool {
        if amount > self.left || line.is_some_and(|line| amount > self.lines[line].left) {
            return false;
        }
        self.left -= amount;
        if let Some(line) = line {
            self.lines[line].left -= amount;
        }
        true
    }

    pub fn cancel(&mut self) {
        self.left = 0;
        self.lines.iter_mut().flat_map(|line| &mut line.parts).for_each(|part| part.prices.clear());
    }
}
