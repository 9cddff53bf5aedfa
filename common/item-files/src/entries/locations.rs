//! Reads the stock at all locations, from files that have a column or a row for each location.

use std::collections::HashMap;

use catalog_model::{MAX_NUMBER, v2::Sells};

use super::{Entry, Reader};
use crate::{
    Code, Options, Places, Sheet, Unreadable,
    mapping::field::Field,
    messages::{bad_rows::RowError, escaping::shown},
    reading::table::Line,
};

impl Sheet {
    /// The `sells` setting and the priority of each location that has a column, by the location's name.
    pub(super) fn location_settings(&self) -> Result<HashMap<String, (Sells, Option<u32>)>, Unreadable> {
        let mut settings = HashMap::new();
        for location in &self.mapping.location_columns {
            let cells = self.lines.iter().filter_map(|line| Some((line.number, line.cell(location.priority?)?)));
            let mut priority = None;
            for (line, cell) in cells.filter(|(_, cell)| !cell.text().is_empty()) {
                let number = cell.text().trim_end_matches(".0").parse();
                if !number.is_ok_and(|number| *priority.get_or_insert(number) == number) {
                    let why = format!("{}: write the same whole number in all rows", self.mapping.quote(cell));
                    return Err(Unreadable { line, why });
                }
            }
            settings.insert(location.name.clone(), (location.sells, priority));
        }
        Ok(settings)
    }
}

impl Reader<'_> {
    /// Fills in `entry.locations` from a row. An empty cell leaves the stock at its location unspecified.
    pub(super) fn read_locations(&mut self, line: &Line, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        if mapping.location_columns.is_empty() {
            entry.locations.push((mapping.text(line, Field::Location).into(), entry.on_hand));
            return Ok(());
        }
        let mut pooled = 0_u64;
        for location in &mapping.location_columns {
            let mut cells = location.columns.iter().filter_map(|column| line.cell(*column));
            // Square writes "No" to turn off stock tracking for an item.
            let cell =
                cells.find(|cell| !cell.text().is_empty()).filter(|cell| !cell.text().eq_ignore_ascii_case("no"));
            let units = self.units_in(line, cell)?;
            pooled += if location.sells == Sells::Always { units.unwrap_or(0) } else { 0 };
            entry.locations.push((location.name.as_str().into(), units));
        }
        // An export also has the total quantity. Refuse a total that disagrees with the locations, so that an edit of
        // it is not silently lost.
        let held = self.units_in(line, mapping.cell(line, Field::Held))?.unwrap_or(0);
        if entry.on_hand.is_some_and(|total| !(total.saturating_sub(held)..=total).contains(&pooled)) {
            let why = "the quantity disagrees with the columns of the locations: correct them, and skip the quantity";
            return Err(self.or_skip_column(why.to_owned().into(), Field::Quantity));
        }
        entry.on_hand = total(entry)?;
        Ok(())
    }
}

pub(super) fn total(entry: &Entry) -> Result<Option<u64>, String> {
    let total = entry.locations.iter().filter_map(|(_, units)| *units).reduce(u64::saturating_add);
    if total > Some(MAX_NUMBER) {
        return Err("the locations have more than 2^53 units together: correct the quantities".to_owned());
    }
    Ok(total)
}

/// Merges the rows of one item, in a file that has a row for each location.
#[derive(Default)]
pub(super) struct RowJoiner(HashMap<(&'static str, String), usize>);

impl RowJoiner {
    /// Merges `row` into the entry with the same key. If there is no such entry yet, returns `row`, which the caller
    /// must push to `entries`.
    pub fn join(
        &mut self,
        entries: &mut [Entry],
        row: Entry,
        places: &Places,
        options: &Options,
    ) -> Result<Option<Entry>, RowError> {
        let Some(key) = row.key() else { return Ok(Some(row)) };
        let at = *self.0.entry(key.clone()).or_insert(entries.len());
        let Some(first) = entries.get_mut(at).filter(|first| first.key() == Some(key)) else { return Ok(Some(row)) };
        let line = places.line(first.line);
        let repeated = row.locations.iter().find(|(name, _)| first.locations.iter().any(|(other, _)| other == name));
        if let Some(name) = repeated.map(|(name, _)| shown(name)) {
            return Err(format!(
                "this item has the location \"{name}\" twice, first on line {line} or after: keep one row"
            )
            .into());
        }
        if row.cost.is_some() && row.profile.on_sale != first.profile.on_sale {
            let why =
                format!("line {line} has another status for this item, but locations share it: make its rows agree");
            return Err(why.into());
        }
        if row.cost.is_some() && row.cost != first.cost && !options.takes_highest_price {
            let why =
                format!("line {line} has another price for this item, but locations share it: make its rows agree");
            return Err(Code::PricesDiffer.with(why));
        }
        if row.parts != first.parts {
            return Err(format!("line {line} has other parts for this item: write the same in all its rows").into());
        }
        first.cost = first.cost.max(row.cost);
        first.locations.extend(row.locations);
        first.on_hand = total(first)?;
        Ok(None)
    }
}
