//! Reads which units in an export are not for sale, because they cover units that another location owes.

use catalog_model::v2::Sells;

use super::{Debt, Entry, Reader};
use crate::{mapping::field::Field, messages::bad_rows::RowError, reading::table::Line};

impl Reader<'_> {
    /// Reads how many of the row's units are needed for the exported store's owed units. `entry.locations` must already
    /// be filled in.
    pub(super) fn debt(&mut self, line: &Line, entry: &Entry) -> Result<Option<Debt>, RowError> {
        let mapping = self.mapping;
        let columns = &mapping.location_columns;
        let is_exact = mapping.has(Field::KeptForOwed);
        let sellers = columns.iter().filter(|column| column.sells == Sells::Always).count();
        let claimed = if is_exact {
            self.units_in(line, mapping.cell(line, Field::KeptForOwed))?
        } else if sellers > 1 || self.options.location.is_some() {
            mapping.text(line, Field::Owed).parse().ok()
        } else {
            None
        };
        let Some(claimed @ 1..) = claimed else { return Ok(None) };
        let mut pooled = 0;
        let mut units = 0;
        let mut shares = Vec::new();
        // As in the store, owed units are taken first from the location that orders draw from last.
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
