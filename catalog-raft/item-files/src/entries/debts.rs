//! Reads which units of an export are not for sale, because another location owes them.

use catalog_model::v2::Sells;

use super::{Entry, Reader};
use crate::{field::Field, table::Line};

/// What the orders of the exported store claim of a row's stock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Debt {
    /// The row's units at the locations that sell always.
    pub pooled: u64,
    /// How many of those are claimed. Without `shares`, this is an upper bound.
    pub units: u64,
    /// The claimed units of each location that has a quantity. `None` if the file has only `owed`, which also counts
    /// debts that claim nothing: those of holds, and of locations that do not sell always.
    pub shares: Option<Vec<u64>>,
}

impl Reader<'_> {
    /// The entry must have its locations.
    pub(super) fn debt(&mut self, line: &Line, entry: &Entry) -> Result<Option<Debt>, String> {
        let mapping = self.mapping;
        let columns = &mapping.location_columns;
        let is_exact = mapping.has(Field::KeptForOwed);
        let claimed = if is_exact {
            self.units_in(line, mapping.cell(line, Field::KeptForOwed))?
        } else {
            let sellers = columns.iter().filter(|column| column.sells == Sells::Always).count();
            mapping.text(line, Field::Owed).parse().ok().filter(|_| sellers > 1 || self.options.location.is_some())
        };
        let Some(claimed @ 1..) = claimed else { return Ok(None) };
        let mut pooled = 0;
        let mut units = 0;
        let mut shares = Vec::new();
        // As in the store, a debt begins with the location that orders ask last.
        for (column, (_, quantity)) in columns.iter().zip(&entry.locations).rev() {
            let Some(quantity) = *quantity else { continue };
            let on_sale = if column.sells == Sells::Always { quantity } else { 0 };
            let share = on_sale.min(claimed - units);
            pooled += on_sale;
            units += share;
            shares.push(share);
        }
        shares.reverse();
        Ok((units > 0).then_some(Debt { pooled, units, shares: is_exact.then_some(shares) }))
    }
}
