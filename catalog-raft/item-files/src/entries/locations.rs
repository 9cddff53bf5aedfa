//! Reads the stock of all locations, from a column or a row for each.

use std::collections::HashMap;

use catalog_model::{MAX_NUMBER, v2::Sells};

use super::{Entry, Reader};
use crate::{Sheet, Unreadable, bad_rows::RowError, field::Field, remarks::shown, table::Line};

impl Sheet {
    /// To whom each location with a column sells, and its priority.
    pub(super) fn location_settings(&self) -> Result<HashMap<String, (Sells, Option<u32>)>, Unreadable> {
        let mut settings = HashMap::new();
        for location in &self.mapping.location_columns {
            let cells = self.lines.iter().filter_map(|line| Some((line.number, line.cell(location.priority?)?)));
            let mut priority = None;
            for (line, cell) in cells.filter(|(_, cell)| !cell.text().is_empty()) {
                if !cell
                    .text()
                    .trim_end_matches(".0")
                    .parse()
                    .is_ok_and(|number| *priority.get_or_insert(number) == number)
                {
                    return Err(Unreadable {
                        line,
                        why: format!("{}: write the same whole number in all rows", self.mapping.quote(cell)),
                    });
                }
            }
            settings.insert(location.name.clone(), (location.sells, priority));
        }
        Ok(settings)
    }
}

impl Reader<'_> {
    /// Moves the stock of a row to its locations. An empty cell says nothing.
    pub(super) fn read_locations(&mut self, line: &Line, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        if mapping.location_columns.is_empty() {
            entry.locations.push((mapping.text(line, Field::Location).into(), entry.on_hand));
            return Ok(());
        }
        let mut pooled = 0_u64;
        for location in &mapping.location_columns {
            let mut cells = location.columns.iter().filter_map(|column| line.cell(*column));
            // "No" is Square's way to stop counting an item.
            let cell =
                cells.find(|cell| !cell.text().is_empty()).filter(|cell| !cell.text().eq_ignore_ascii_case("no"));
            let units = self.units_in(line, cell)?;
            pooled += units.filter(|_| location.sells == Sells::Always).unwrap_or(0);
            entry.locations.push((location.name.as_str().into(), units));
        }
        // An export has the total too, where an edit must not get lost.
        let held = self.units_in(line, mapping.cell(line, Field::Held))?.unwrap_or(0);
        if entry.on_hand.is_some_and(|total| !(total.saturating_sub(held)..=total).contains(&pooled)) {
            return Err("the quantity disagrees with the columns of the locations: correct them, and skip it with --column quantity=".to_owned().into());
        }
        entry.on_hand = total(entry)?;
        Ok(())
    }
}

pub(super) fn total(entry: &Entry) -> Result<Option<u64>, String> {
    let total = entry.locations.iter().filter_map(|(_, units)| *units).reduce(u64::saturating_add);
    if total > Some(MAX_NUMBER) {
        Err("the locations have more than 2^53 units together".to_owned())
    } else {
        Ok(total)
    }
}

/// Joins the rows that an item has for its locations.
#[derive(Default)]
pub(super) struct RowJoiner(HashMap<(&'static str, String), usize>);

impl RowJoiner {
    /// Adds a row to the entry with its key, or returns it if it is the first, which then must be pushed to `entries`.
    pub fn join(&mut self, entries: &mut [Entry], row: Entry) -> Result<Option<Entry>, String> {
        let Some(key) = row.key() else { return Ok(Some(row)) };
        let Some(first) = entries
            .get_mut(*self.0.entry(key.clone()).or_insert(entries.len()))
            .filter(|first| first.key() == Some(key))
        else {
            return Ok(Some(row));
        };
        if let Some((name, _)) =
            row.locations.iter().find(|(name, _)| first.locations.iter().any(|(other, _)| other == name))
        {
            return Err(format!(
                "this item has the location \"{}\" twice, first on line {} or after: keep one row",
                shown(name),
                first.line
            ));
        }
        if row.cost.is_some() && (row.cost != first.cost || row.profile.on_sale != first.profile.on_sale) {
            return Err(format!(
                "line {} has another price or status for this item, and it has one at all locations",
                first.line
            ));
        }
        if row.parts != first.parts {
            return Err(format!("line {} has other parts for this item: write the same in all its rows", first.line));
        }
        first.locations.extend(row.locations);
        first.on_hand = total(first)?;
        Ok(None)
    }
}
