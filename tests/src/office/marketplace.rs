//! An order as the merchant's marketplace has it. The marketplace rewrites orders in the ways that real ones do.

use rand::{RngExt, rngs::StdRng};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::history::channels::Deal;

pub(super) const SKU: &str = "TRADED";

pub(super) struct MarketOrder {
    pub path: String,
    version: u64,
    has_ids: bool,
    has_totals: bool,
    sku: Option<&'static str>,
    /// The units of each line.
    lines: Vec<i64>,
    unit_cost: i64,
    discount: i64,
    /// The units that the marketplace knows to have left.
    shipped: i64,
    /// Units of another sale that the customer has given in exchange.
    taken_back: i64,
    /// Once it is cancelled: the units that had not left.
    freed: Option<i64>,
}

impl MarketOrder {
    pub fn new(rng: &mut StdRng, units: i64) -> Self {
        Self {
            path: format!("/v1/channels/market/orders/{}", Uuid::new_v4()),
            version: 0,
            has_ids: rng.random(),
            has_totals: rng.random_ratio(1, 3),
            sku: Some(SKU),
            lines: vec![units],
            unit_cost: rng.random_range(5..20),
            discount: 0,
            shipped: 0,
            taken_back: 0,
            freed: None,
        }
    }

    /// A till's receipt.
    pub fn exchange(rng: &mut StdRng, units: i64, taken_back: i64) -> Self {
        Self { shipped: units, taken_back, ..Self::new(rng, units) }
    }

    /// Changes how the order looks or what it costs. No unit moves.
    pub fn rewrite(&mut self, rng: &mut StdRng) {
        self.stay_recognizable();
        match rng.random_range(0..6) {
            0..=1 => self.sku = [None, Some(""), Some("RENAMED")][rng.random_range(0..3)],
            2..=3 => self.split_or_merge(),
            4 => self.unit_cost = rng.random_range(5..20),
            _ => self.discount = rng.random_range(0..5),
        }
    }

    /// Learns of all parcels so far, those of the store too.
    pub fn ship_all_but(&mut self, unshipped: i64) {
        self.stay_recognizable();
        self.shipped = self.units() - unshipped;
    }

    pub fn cancel(&mut self, unshipped: i64) {
        self.stay_recognizable();
        self.freed = Some(unshipped);
    }

    /// The body of its next report.
    pub fn next_version(&mut self) -> Value {
        self.version += 1;
        let mut shipped = self.shipped;
        let mut lines = Vec::new();
        for &units in &self.lines {
            let mut line = self.line(lines.len(), units);
            line["shipped"] = shipped.min(units).into();
            shipped -= shipped.min(units);
            lines.push(line);
        }
        if self.taken_back > 0 {
            lines.push(self.line(lines.len(), -self.taken_back));
        }
        let mut report = json!({"version": self.version, "lines": lines, "cancelled": self.freed.is_some()});
        if self.discount > 0 {
            report["discount"] = self.discount.into();
        }
        report
    }

    pub fn deal(&self) -> Deal {
        let paid = (self.units() - self.taken_back) * self.unit_cost - self.discount;
        Deal {
            takings: if self.freed.is_some() { 0 } else { paid },
            freed: self.freed.unwrap_or(0),
            nameless: if self.has_ids || self.sku == Some(SKU) { 0 } else { self.units() },
        }
    }

    fn units(&self) -> i64 {
        self.lines.iter().sum()
    }

    /// The store cannot follow a change in a line that has neither an id nor a known SKU, so the SKU is repaired first.
    fn stay_recognizable(&mut self) {
        if !self.has_ids {
            self.sku = Some(SKU);
        }
    }

    fn split_or_merge(&mut self) {
        // A new line has no item to keep.
        self.sku = Some(SKU);
        if self.lines[0] > 1 {
            self.lines[0] -= 1;
            self.lines.push(1);
        } else {
            self.lines = vec![self.units()];
        }
    }

    fn line(&self, position: usize, units: i64) -> Value {
        let mut line = json!({"sku": self.sku, "quantity": units});
        if self.has_ids {
            line["id"] = format!("line-{position}").into();
        }
        if self.has_totals {
            line["total"] = (units * self.unit_cost).into();
        } else {
            line["unit_cost"] = self.unit_cost.into();
        }
        line
    }
}
