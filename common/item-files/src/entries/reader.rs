//! Reads the rows of a sheet into entries, one by one. The sibling modules have the methods for each kind of cell.

use std::collections::{HashMap, HashSet};

use catalog_model::v2::{Cursor, MAX_OPTION_BYTES, NewPart, Profile, ProfilePatch};

use super::{
    Entry, Pricing, Variant,
    numbers::{self, Separators},
};
use crate::{
    Options, Remedy, Sheet,
    entries::{amount_words::common_end, values},
    mapping::{Mapping, field::Field},
    messages::{bad_rows::RowError, faults::Code, notes::Notes},
    plan::{KIT_QUANTITIES, shelf_moves::parse_revision},
    reading::table::Line,
};

const PROMISED: &str = "rows with promised units, which are not imported (promise them again in a new store)";
const OWED: &str =
    "rows with owed units, which are not imported (their orders wait for them in the store that was exported)";

pub(super) struct Reader<'a> {
    pub mapping: &'a Mapping,
    pub pricing: Pricing,
    pub separators: Separators,
    pub options: &'a Options,
    /// Whether an amount of the current row was rounded.
    pub has_rounded: bool,
    /// Whether an amount of the current row was followed by words that were ignored.
    pub has_dropped_words: bool,
    /// The suffix that all prices in the file share, in lower case.
    pub end_of_prices: String,
    /// How many rows so far have had each key.
    pub repetitions: HashMap<(&'static str, String), u64>,
    /// The field in which an unrecognised status was last found.
    pub unknown_status: Option<Field>,
    pub notes: Notes,
    /// The titles that occur in several rows. Empty unless titles are used as keys.
    pub repeated_titles: HashSet<&'a str>,
    /// The parts of each composite item (another system's kit), by line number.
    pub composites: HashMap<u64, Vec<NewPart>>,
}

impl<'a> Reader<'a> {
    pub fn new(
        sheet: &'a Sheet,
        pricing: Pricing,
        separators: Separators,
        notes: Notes,
        variants: &[Variant<'a>],
    ) -> Self {
        let mapping = &sheet.mapping;
        let mut seen = HashSet::new();
        let keyed_by_title = if mapping.is_title_key { variants } else { &[] };
        let titles = keyed_by_title.iter().map(|one| mapping.text(one.line, Field::Title));
        let repeated_titles = titles.filter(|title| !seen.insert(*title)).collect();
        Self {
            mapping,
            pricing,
            options: &sheet.options,
            has_rounded: false,
            has_dropped_words: false,
            end_of_prices: common_end(numbers::cells(sheet, variants, &numbers::PRICES).map(|(_, cell)| cell.text())),
            repetitions: HashMap::new(),
            unknown_status: None,
            separators,
            notes,
            repeated_titles,
            composites: HashMap::new(),
        }
    }

    /// Reads the remaining fields of an entry whose keys have already been read.
    pub fn complete(&mut self, variant: Variant<'_>, mut entry: Entry) -> Result<Entry, RowError> {
        let mapping = self.mapping;
        let line = variant.line;
        let cost = self.cost(variant);
        entry.cost = self.unless_cleared(cost, line)?.flatten();
        let mut is_stock_cleared = false;
        self.read_parts(line, &mut entry)?;
        if !entry.is_kit() {
            let on_hand = self.on_hand(line);
            let on_hand = self.unless_cleared(on_hand, line)?;
            entry.on_hand = on_hand.flatten();
            is_stock_cleared = on_hand.is_none();
            entry.expected = self.units_in(line, mapping.cell(line, Field::Expected))?;
            entry.revision = self.revision(line)?;
            let reads_locations = mapping.all_locations.is_some() && self.options.reads_stock();
            if reads_locations {
                self.read_locations(line, &mut entry)?;
            }
            self.read_unsold(line, &mut entry)?;
            if reads_locations {
                entry.debt = self.debt(line, &entry)?;
            }
        } else if mapping.has_units(line) {
            self.notes.warn_of(KIT_QUANTITIES, line.number, mapping.label(line));
        }
        entry.exported_state = mapping.cell(line, Field::ExportedState).map(|cell| cell.text().into());
        if mapping.is_partial() {
            // The title only shows whether the row is about the item with its key, so its errors do not matter.
            entry.title = self.title(variant, &entry).unwrap_or_default();
            if mapping.is_delivery {
                self.read_barcode(line, &mut entry);
            } else if mapping.is_barcode_key {
                // Variants may share a barcode, so a count uses it only as the key, and never for an unknown SKU.
                entry.profile.barcode = entry.profile.sku.clone();
            }
            if entry.cost.is_none() && entry.on_hand.is_none() {
                self.notes.add("rows without a value, which change nothing", line.number);
            }
            return Ok(entry);
        }
        self.describe(variant, &mut entry)?;
        for (field, what) in [(Field::Promised, PROMISED), (Field::Owed, OWED)] {
            if mapping.text(line, field).contains(|digit| matches!(digit, '1'..='9')) {
                self.notes.warn_of(what, line.number, entry.label());
            }
        }
        if mapping.has(Field::PerCustomer) {
            entry.per_customer = Some(values::limit(mapping.text(line, Field::PerCustomer))?);
        }
        self.read_plain_fields(line, &mut entry)?;
        self.read_tracking(variant, &mut entry)?;
        if is_stock_cleared {
            entry.in_stock = Some(false);
        }
        if entry.is_kit() {
            entry.profile.tracked = None;
            entry.in_stock = None;
            entry.is_unlimited = false;
        }
        self.read_visibility(variant, &mut entry)?;
        if entry.profile != ProfilePatch::default() && !Profile::default().patched(&entry.profile).is_well_formed() {
            return Err(format!("options need distinct names, and at most {MAX_OPTION_BYTES} bytes in all").into());
        }
        Ok(entry)
    }

    /// Adds to an error the answer that the column of `field` is not read.
    pub fn or_skip_column(&self, error: RowError, field: Field) -> RowError {
        let Some((name, column)) = field.name().zip(self.mapping.fields.get(&field)) else { return error };
        error.or(Remedy::new("column", format!("{name}="), format!("to skip {}", self.mapping.quoted(&[*column], ""))))
    }

    fn revision(&self, line: &Line) -> Result<Option<Cursor>, String> {
        let Some(cell) = self.mapping.cell(line, Field::SheetRevision) else { return Ok(None) };
        let wrong = || format!("{}: leave this cell as it was exported", self.mapping.quote(cell));
        parse_revision(cell.text()).map(Some).ok_or_else(wrong)
    }

    /// Turns the error for a non-numeric price or quantity into a warning and `None`, if the user has chosen
    /// `--bad-values clear`.
    fn unless_cleared<T>(&mut self, value: Result<T, RowError>, line: &Line) -> Result<Option<T>, RowError> {
        match value {
            Err(RowError { code: Code::NoPrice | Code::NoQuantity, why, .. }) if self.options.clears_bad_values => {
                let label = self.mapping.label(line);
                self.notes.warn_with("values that are no numbers, left out", line.number, label, &why);
                Ok(None)
            }
            other => other.map(Some),
        }
    }
}
