//! The promises of a fair sale. The order of commands within one log entry is unknown, so a check objects only to what
//! no such order explains.

use catalog_model::v2::{EntryKind, JournalEntry};
use uuid::Uuid;

use super::{Findings, finding};
use crate::history::{Revision, waiting::LimitedSale};

mod durability;
mod no_idle_unit;
mod opening;
mod pause;
mod queue_order;
mod sold_out_truth;
#[cfg(test)]
mod testing;

/// Checks one sale, and returns how much it has looked at.
type Check = fn(&Facts<'_>) -> anyhow::Result<usize>;

const ALL: [(&str, Check); 6] = [
    ("queue_order", queue_order::check),
    ("no_idle_unit", no_idle_unit::check),
    ("sold_out_truth", sold_out_truth::check),
    ("opening", opening::check),
    ("pause", pause::check),
    ("durability", durability::check),
];

/// Runs all checks on all sales.
pub fn judge(sales: &[LimitedSale], journal: &[JournalEntry]) -> Findings {
    let sales: Vec<_> = sales.iter().map(|sale| Facts::of(sale, journal)).collect();
    let each = |check: Check| -> anyhow::Result<usize> {
        sales.iter().map(|facts| check(facts).map_err(|error| error.context(format!("item {}", facts.sale.item)))).sum()
    };
    ALL.into_iter().map(|(name, check)| finding(name, each(check))).collect()
}

/// A hold or an order that took available units.
#[derive(Debug)]
struct Take {
    id: Uuid,
    revision: Revision,
    /// `None` if it did not come through the list.
    ticket: Option<u64>,
}

/// A sale, with what the journal adds to it.
struct Facts<'a> {
    sale: &'a LimitedSale,
    takes: Vec<Take>,
    /// Available plus held units after each movement.
    on_hand: Vec<(Revision, i64)>,
}

impl<'a> Facts<'a> {
    fn of(sale: &'a LimitedSale, journal: &[JournalEntry]) -> Self {
        let places = sale.places.iter();
        let mut takes: Vec<_> = places
            .filter_map(|place| Some(Take { id: place.id, revision: place.served()?, ticket: place.ticket() }))
            .collect();
        let (mut on_hand, mut units) = (Vec::new(), 0);
        for entry in journal {
            let Some(line) = entry.lines.iter().find(|line| line.item_number == sale.item) else { continue };
            let revision = entry.cursor.version.revision;
            units += line.on_hand_change;
            on_hand.push((revision, units));
            if let (EntryKind::Order, Some(id)) = (entry.kind, entry.order.map(|id| Uuid::from_u128(id.0)))
                && !sale.places.iter().any(|place| place.id == id && !place.lapsed)
            {
                takes.push(Take { id, revision, ticket: None });
            }
        }
        Self { sale, takes, on_hand }
    }
}
