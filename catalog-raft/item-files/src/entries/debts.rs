//! Reads which units of an export are not for sale, because another location owes them.

use catalog_model::v2::Sells;

use super::{Debt, Entry, Reader};
use crate::{bad_rows::RowError, field::Field, table::Line};

impl Reader<'_> {
    /// The entry must have its locations.
    pub(super) fn debt(&mut self, line: &Line, entry: &Entry) -> Result<Option<Debt>, RowError> {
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
