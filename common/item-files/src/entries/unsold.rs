//! Reads the unsold units of an untracked item from an export. Sales do not lower an untracked item's quantity, so
//! importing that quantity would offer sold units again.

use catalog_model::MAX_NUMBER;

use super::{Entry, Reader, locations::total};
use crate::{mapping::field::Field, reading::table::Line};

const TAKEN: &str = "rows whose stock is read from the column unsold, because the item was sold or returned while \
    untracked (to take the quantity, clear that cell)";
const EDITED: &str = "rows whose quantity was edited since the export, so it is taken as a count, and the column \
    unsold is not used (check that the quantity leaves out the sold units)";

impl Reader<'_> {
    /// Replaces each quantity that is unedited since the export with the unsold units. `entry.locations` must already
    /// be filled in.
    pub(super) fn read_unsold(&mut self, line: &Line, entry: &mut Entry) -> Result<(), String> {
        let mapping = self.mapping;
        let Some(quantity) = entry.on_hand else { return Ok(()) };
        if mapping.location_columns.is_empty() {
            let Some(unsold) = self.unsold(line, mapping.fields.get(&Field::Unsold).copied(), quantity)? else {
                return Ok(());
            };
            entry.is_stock_unsold = true;
            entry.on_hand = Some(unsold);
            entry.locations.iter_mut().for_each(|(_, units)| *units = Some(unsold));
        } else {
            for (location, (_, units)) in mapping.location_columns.iter().zip(&mut entry.locations) {
                if let Some(quantity) = *units
                    && let Some(unsold) = self.unsold(line, location.unsold, quantity)?
                {
                    entry.is_stock_unsold = true;
                    *units = Some(unsold);
                }
            }
            entry.on_hand = total(entry)?;
        }
        if let Some(unsold) = entry.on_hand.filter(|units| *units != quantity) {
            self.notes.warn_with(TAKEN, line.number, mapping.label(line), &format!("{unsold} instead of {quantity}"));
        }
        Ok(())
    }

    /// Reads the unsold units from a cell such as `6 of 10`. Returns `None` if the cell is empty, or if `quantity` was
    /// edited and no longer equals the second number.
    fn unsold(&mut self, line: &Line, column: Option<usize>, quantity: u64) -> Result<Option<u64>, String> {
        let Some(cell) = column.and_then(|column| line.cell(column)).filter(|cell| !cell.text().is_empty()) else {
            return Ok(None);
        };
        let Some((unsold, exported)) = figures(cell.text()) else {
            return Err(format!(
                "{}, but an export writes it as in 6 of 10: clear the cell, and write the units as the quantity",
                self.mapping.quote(cell)
            ));
        };
        if exported != quantity {
            let figures = format!("{quantity} instead of {unsold}");
            self.notes.warn_with(EDITED, line.number, self.mapping.label(line), &figures);
            return Ok(None);
        }
        Ok(Some(unsold))
    }
}

fn figures(text: &str) -> Option<(u64, u64)> {
    let number = |digits: &str| digits.trim().parse().ok().filter(|units| *units <= MAX_NUMBER);
    let (unsold, exported) = text.split_once("of")?;
    number(unsold).zip(number(exported))
}
