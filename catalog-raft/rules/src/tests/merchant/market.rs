//! An order as the merchant's marketplace has it.

use catalog_model::v2::{Action, ChannelLine};

use crate::tests::{channels::report_with, draws::Draws};

pub(super) const LOCATIONS: [&str; 2] = ["main", "north"];

#[derive(Debug, Clone, Default)]
pub(super) struct MarketLine {
    pub id: u64,
    pub item: u64,
    pub sku: Option<String>,
    pub price: u64,
    pub quantity: u64,
    pub shipped: u64,
    pub returned: u64,
    /// Units that the store has shipped without the marketplace's knowledge.
    pub untold: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct MarketOrder {
    pub version: u64,
    pub lines: Vec<MarketLine>,
    pub cancelled: bool,
    /// Where its parcels leave from.
    pub location: usize,
    pub names_location: bool,
}

impl MarketOrder {
    pub fn to_ship(&self, line: &MarketLine) -> u64 {
        if self.cancelled { 0 } else { line.quantity - line.shipped - line.untold }
    }

    pub fn has_parcel(&self) -> bool {
        self.lines.iter().any(|line| line.shipped + line.untold > 0)
    }

    pub fn split(&mut self, at: usize, draws: &mut Draws) {
        let line = &mut self.lines[at];
        let mut part = MarketLine { id: 100 + self.version, ..line.clone() };
        part.quantity = draws.below(line.quantity + 1);
        part.shipped = line.shipped.min(part.quantity);
        part.returned = line.returned.min(part.shipped);
        part.untold = line.untold.min(part.quantity - part.shipped);
        line.quantity -= part.quantity;
        line.shipped -= part.shipped;
        line.returned -= part.returned;
        line.untold -= part.untold;
        self.lines.insert(0, part);
    }

    pub fn merge(&mut self, at: usize) {
        let part = self.lines.remove(at);
        let Some(line) = self.lines.iter_mut().find(|line| line.item == part.item && line.price == part.price) else {
            return self.lines.push(part);
        };
        line.quantity += part.quantity;
        line.shipped += part.shipped;
        line.returned += part.returned;
        line.untold += part.untold;
    }

    /// With `has_ids`, every other order also names its location line by line.
    pub fn next_version(&mut self, number: usize, has_ids: bool) -> Action {
        self.version += 1;
        let location = self.names_location.then_some(LOCATIONS[self.location]);
        let is_by_line = has_ids && number % 2 == 1;
        let reported = |line: &MarketLine| {
            let mut reported = ChannelLine::new(line.quantity);
            reported.id = has_ids.then(|| line.id.to_string().into());
            reported.sku = line.sku.as_deref().map(Into::into);
            reported.unit_cost = Some(line.price);
            reported.shipped = line.shipped;
            reported.returned = line.returned;
            reported.none_shipped = has_ids && line.shipped == 0;
            reported.location = location.filter(|_| is_by_line).map(Into::into);
            reported
        };
        let lines: Vec<_> = self.lines.iter().map(reported).collect();
        report_with(&number.to_string(), self.version, &lines, |report| {
            report.cancelled = self.cancelled;
            report.locations.extend(location.filter(|_| !is_by_line).map(Into::into));
        })
    }
}
