//! The data from an order's extras that the consistency check can only evaluate together with the order's lines.

use catalog_model::{
    ItemNumber, Line, Order, OrderLine,
    v2::{Allocation, MAIN},
};
use serde::{Deserialize, Serialize};

use crate::rows::{OrderExtras, OrderSource};

/// What the consistency check needs from an order's extras. The default describes an order that took all its units from
/// the free stock at `main`, and had nothing paid back.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct OrderFacts {
    /// Whether the order came from a live hold, which had already deducted the units from the items' rows.
    pub is_from_hold: bool,
    /// The items for which the order deducted no stock.
    pub unstocked: Vec<ItemNumber>,
    /// The locations from which the order took its units when it was placed. Empty if all came from `main`.
    pub origins: Vec<Allocation>,
    /// The amount paid. Set only for a channel order, whose lines are not in the ledger.
    paid: Option<u64>,
    /// The amount paid back, as far as it can be computed from the order's extras alone.
    credited: u64,
    /// The returned units whose value must be looked up in the order's lines.
    returned: Vec<Line>,
}

impl OrderFacts {
    pub fn of(extras: &OrderExtras) -> Self {
        let mut facts = Self::default();
        if let Some(credits) = &extras.credits {
            facts.credited = total(credits.lines.iter().map(|line| line.returned_total).chain([credits.refunded]));
        } else {
            facts.returned.clone_from(&extras.returned);
        }
        if let Some(report) = &extras.report {
            // Units that a till takes back from other sales count neither as paid nor as paid back, so an exchange may
            // pay out more than it takes in.
            let rows = Vec::from_iter(report.order.all_lines().filter_map(|line| line.item.clone()));
            let basket = extras.terms.as_ref().and_then(|terms| terms.basket.as_ref());
            let paid = basket.map_or_else(|| cost(&rows), |basket| total(basket.lines.iter().map(|line| line.total)));
            let credited = facts.credited.saturating_add(least_worth(&facts.returned, &rows));
            return Self { paid: (credited > 0).then_some(paid), credited, ..Self::default() };
        }
        facts.is_from_hold = extras.source == OrderSource::Hold;
        facts.unstocked.clone_from(&extras.unstocked);
        let sources = extras.sources.iter().filter(|source| source.ordered > 0);
        if sources.clone().any(|source| *source.location != *MAIN) {
            facts.origins.extend(sources.map(|source| Allocation {
                item_number: source.item_number,
                location: source.location.clone(),
                quantity: source.ordered,
            }));
        }
        facts
    }

    pub fn paid(&self, order: &Order) -> u64 {
        self.paid.unwrap_or_else(|| cost(&order.lines))
    }

    pub fn paid_back(&self, order: &Order) -> u64 {
        self.credited.saturating_add(least_worth(&self.returned, &order.lines))
    }
}

fn total(amounts: impl Iterator<Item = u64>) -> u64 {
    amounts.fold(0, u64::saturating_add)
}

fn cost(rows: &[OrderLine]) -> u64 {
    total(rows.iter().map(|row| row.quantity.saturating_mul(row.unit_cost)))
}

/// The value of the `returned` units at each item's lowest price in `rows`. Only a channel order without credits can
/// have several prices for an item, and using the lowest avoids false alarms.
fn least_worth(returned: &[Line], rows: &[OrderLine]) -> u64 {
    total(returned.iter().map(|units| {
        let sold = rows.iter().filter(|row| row.item_number == units.item_number && row.quantity > 0);
        units.quantity.saturating_mul(sold.map(|row| row.unit_cost).min().unwrap_or(0))
    }))
}
