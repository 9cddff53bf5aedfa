//! The books of a shop that sells kits beside their loose parts, and what its front ends showed.

use std::collections::BTreeMap;

use serde::Deserialize;
use uuid::Uuid;

use super::{Item, Revision};

pub const CAN: Item = 8101;
pub const GLASS: Item = 8102;
pub const PACK: Item = 8103;
pub const GIFT: Item = 8104;
pub const PARTS: [Item; 2] = [CAN, GLASS];
pub const KITS: [Item; 2] = [PACK, GIFT];
/// List prices that leave remainders when a kit's amount is split.
pub const PRICES: [(Item, u64); 4] = [(CAN, 349), (GLASS, 500), (PACK, 1000), (GIFT, 1099)];

/// Physical units, by part.
pub type Units = BTreeMap<Item, u64>;

/// What leaves the shelf for so many of a kit or of a loose part.
pub fn units_of(item: Item, quantity: u64) -> Units {
    match item {
        PACK => [(CAN, 3 * quantity)].into(),
        GIFT => [(CAN, 2 * quantity), (GLASS, quantity)].into(),
        _ => [(item, quantity)].into(),
    }
}

/// The id of the line at this position. It differs from the store's default.
pub fn line_id(position: usize) -> String {
    format!("line-{position}")
}

#[derive(Debug, Clone, Default)]
pub struct KitShop {
    /// Empty until the shop has its items.
    pub delivered: Units,
    pub receipts: Vec<Receipt>,
    /// Responses that had all four items.
    pub lists: Vec<Vec<Shown>>,
    pub glances: Vec<Glance>,
}

/// An order that was placed, and what became of it.
#[derive(Debug, Clone)]
pub struct Receipt {
    pub asked: Vec<AskedLine>,
    pub discount: u64,
    pub placed: Placed,
    /// In the order in which they were decided. A cancellation is a return for each line.
    pub claims: Vec<Claim>,
}

#[derive(Debug, Clone)]
pub struct AskedLine {
    pub item: Item,
    pub quantity: u64,
    /// Before the discount.
    pub total: u64,
}

impl AskedLine {
    pub fn units(&self) -> Units {
        units_of(self.item, self.quantity)
    }
}

/// The store's response to an order.
#[derive(Debug, Clone, Deserialize)]
pub struct Placed {
    pub id: Uuid,
    pub total: u64,
    #[serde(rename = "lines")]
    pub rows: Vec<Row>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Row {
    pub line: String,
    pub item_number: Item,
    pub quantity: u64,
    pub unit_cost: u64,
}

/// What a customer wanted back. `line` is a position.
#[derive(Debug, Clone)]
pub enum Claim {
    Return { line: usize, units: Units, restock: bool },
    Refund { line: Option<usize>, amount: u64, is_granted: bool },
}

/// An item in a response.
#[derive(Debug, Clone, Copy, Deserialize)]
pub struct Shown {
    pub item_number: Item,
    pub quantity: u64,
    /// Of its last change.
    pub revision: Revision,
}

/// A read of a part, and then one of its kit at the same front end.
#[derive(Debug, Clone)]
pub struct Glance {
    pub front: String,
    pub part: Shown,
    pub kit: Shown,
}

impl Receipt {
    /// The units of a part that were asked for, loose or in kits.
    pub fn sold(&self, part: Item) -> u64 {
        self.asked.iter().filter_map(|line| line.units().remove(&part)).sum()
    }

    /// The units of a line that the customer still has.
    pub fn kept(&self, position: usize) -> Units {
        let mut kept = self.asked[position].units();
        for claim in &self.claims {
            if let Claim::Return { line, units, .. } = claim
                && *line == position
            {
                units.iter().for_each(|(part, count)| *kept.entry(*part).or_default() -= count);
            }
        }
        kept
    }

    /// The rows of a line.
    pub fn rows(&self, position: usize) -> impl Iterator<Item = &Row> {
        let id = line_id(position);
        self.placed.rows.iter().filter(move |row| row.line == id)
    }

    /// What a line cost after the discount.
    pub fn paid(&self, position: usize) -> u64 {
        self.rows(position).map(|row| row.quantity * row.unit_cost).sum()
    }
}
