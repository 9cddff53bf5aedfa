//! Reads Loyverse's composite items as kits. An item's row has its first part, and each further part has a row below
//! it.
//!
//! A composite item that cannot be a kit is left out with a warning instead of stopping the import, because a café's
//! file is full of recipes.

use std::collections::{HashMap, HashSet};

use catalog_model::{
    MAX_NUMBER,
    v2::{MAX_PARTS, NewPart},
};

use crate::{
    entries::{flags::flag, parts::by_sku},
    mapping::{Mapping, field::Field},
    messages::notes::Notes,
    reading::table::Line,
};

const PRODUCED: &str = "composite items that use production, read as ordinary items with their own stock";
const FRACTIONAL: &str =
    "composite items that are left out, because a part's quantity is no whole number (count the part in smaller units)";
const NESTED: &str = "composite items that are left out, because a part is composite too (list its parts instead)";
const TOO_LARGE: &str = "composite items that are left out, because they have more parts than a kit can have";
const DETACHED: &str =
    "composite items that are left out, because some parts are not below their item (export again, and do not sort)";

/// The composite items of a file.
#[derive(Default)]
pub(super) struct Composites {
    /// The parts of each composite item that becomes a kit, by the item's line number.
    pub kits: HashMap<u64, Vec<NewPart>>,
    /// The line numbers of rows that do not become items: further parts, and composite items that are left out.
    pub no_items: HashSet<u64>,
}

impl Composites {
    /// Finds the composite items among `lines`. Returns `None` if the file lacks the needed columns, or the user has
    /// chosen a column for parts.
    pub fn find(mapping: &Mapping, lines: &[Line], notes: &mut Notes) -> Option<Self> {
        if !mapping.has(Field::ComponentQuantity) || !mapping.has(Field::Title) || mapping.is_chosen(Field::Parts) {
            return None;
        }
        let has = |line: &Line, field| mapping.cell(line, field).is_some();
        let is_further =
            |line: &Line| has(line, Field::Component) && !has(line, Field::Sku) && !has(line, Field::Title);
        let is_produced = |line: &Line| flag(mapping.text(line, Field::Production)) == Some(true);
        let groups = lines.chunk_by(|above, line| has(above, Field::Component) && is_further(line));
        let groups: Vec<_> = groups.filter(|rows| has(&rows[0], Field::Component)).collect();
        // If any part's row is separated from its item, every composite item is left out, because the part could belong
        // to any of them.
        let has_detached = groups.iter().any(|rows| {
            let handles = ["", mapping.text(&rows[0], Field::Product)];
            is_further(&rows[0]) || rows.iter().any(|row| !handles.contains(&mapping.text(row, Field::Product)))
        });
        let items = groups.iter().map(|rows| &rows[0]);
        let nested = items.filter(|item| !is_produced(item)).map(|item| code(mapping, item, Field::Sku)).collect();
        let decimal = decimal_separator(mapping, lines);

        let mut found = Self::default();
        found.no_items.extend(lines.iter().filter(|line| is_further(line)).map(|line| line.number));
        for rows in groups {
            let item = &rows[0];
            if is_produced(item) {
                notes.add(PRODUCED, item.number);
                continue;
            }
            let parts = if has_detached { Err(DETACHED) } else { parts_of(mapping, rows, &nested, decimal) };
            match parts {
                Ok(parts) => _ = found.kits.insert(item.number, parts),
                Err(why) => {
                    notes.warn_of(why, item.number, mapping.label(item));
                    found.no_items.insert(item.number);
                }
            }
        }
        Some(found)
    }
}

fn code<'a>(mapping: &Mapping, line: &'a Line, field: Field) -> &'a str {
    let text = mapping.text(line, field);
    text.strip_prefix('\'').unwrap_or(text)
}

/// The decimal separator of the quantities of parts. Loyverse writes one unit as `1.000`. `1,000` means one only if the
/// prices have decimal commas.
fn decimal_separator(mapping: &Mapping, lines: &[Line]) -> char {
    let prices = lines.iter().flat_map(|line| [Field::Price, Field::LocalPrice].map(|field| mapping.text(line, field)));
    let mut shown = prices.filter_map(money::Decimal::shown_by);
    if shown.next() == Some(money::Decimal::Comma) { ',' } else { '.' }
}

fn parts_of(
    mapping: &Mapping,
    rows: &[Line],
    nested: &HashSet<&str>,
    decimal: char,
) -> Result<Vec<NewPart>, &'static str> {
    if rows.len() > MAX_PARTS {
        return Err(TOO_LARGE);
    }
    let part = |row: &Line| {
        let sku = code(mapping, row, Field::Component);
        if nested.contains(sku) {
            return Err(NESTED);
        }
        let quantity = code(mapping, row, Field::ComponentQuantity);
        let (whole, fraction) = quantity.split_once(decimal).unwrap_or((quantity, ""));
        match whole.parse() {
            Ok(units @ 1..=MAX_NUMBER) if fraction.bytes().all(|digit| digit == b'0') => Ok(by_sku(sku, units)),
            _ => Err(FRACTIONAL),
        }
    };
    rows.iter().map(part).collect()
}
