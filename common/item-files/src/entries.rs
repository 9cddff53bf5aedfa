//! Turns the rows of a sheet into entries. An entry holds the values that the file gives for one item.

pub mod amount_words;
mod composites;
mod debts;
mod entry;
pub mod flags;
pub mod images;
mod kits;
mod locations;
pub mod notation;
mod numbers;
mod options;
mod own_keys;
pub mod parts;
mod plain;
mod prices;
mod quantities;
mod reader;
mod shapes;
mod switches;
mod texts;
mod unsold;
pub mod values;
mod variants;

use std::{
    cell::LazyCell,
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use catalog_model::v2::{Cursor, Sells};
use money::Currency;

pub use self::entry::Entry;
use self::{composites::Composites, locations::RowJoiner, numbers::Separators, own_keys::Claims, reader::Reader};
pub(crate) use self::{entry::Debt, prices::MAX_DECIMALS};
use crate::{
    AllLocations, BadRows, ChangedItems, ExistingItems, Faults, Options, Remedy, Sheet, ShelfMoves,
    mapping::field::Field,
    messages::{bad_rows::RowError, faults::Code, notes::Notes},
    reading::table::Line,
};

/// How prices are read.
#[derive(Debug, Clone, Copy)]
pub enum Pricing {
    /// Prices are converted to the store's currency. If the store has no currency, any price is an error.
    Store(Option<Currency>),
    /// Only the syntax of prices is checked. The costs of the resulting entries must not be used.
    FormOnly,
}

/// The items of a file. Each has a unique key, unless the file is a delivery.
#[derive(Debug)]
pub struct Entries {
    /// The entries, in the order of their rows in the file.
    pub entries: Vec<Entry>,
    /// Pairs of an item number and an earlier price of that item. In an export without `exported_state`, such a price
    /// shows that the row is outdated.
    pub former_prices: Arc<HashSet<(u64, u64)>>,
    /// The shelves that have moved since the [revisions](Entries::revisions) of a count sheet.
    pub moves: ShelfMoves,
    pub(crate) options: Options,
    /// The rows that were skipped because of errors.
    pub bad_rows: BadRows,
    pub(crate) answers: Answers,
    /// The keys that could be read from the skipped rows. They still take part in matching, or another row with the
    /// same SKU would take over a skipped row's item.
    pub(crate) skipped: Vec<Entry>,
    /// Whether the file can only change the stock or the prices of existing items.
    pub is_partial: bool,
    /// Whether the quantities were counted on the shelf, and so include units that are sold and not shipped.
    pub is_shelf: bool,
    /// Whether the quantities are known to exclude units that are sold and not shipped.
    pub is_without_committed: bool,
    pub(crate) has_prices: bool,
    pub(crate) has_stock: bool,
    /// The file's column names, as a list for a message.
    pub columns: String,
    pub(crate) is_own_format: bool,
    /// The error to report if stock must be written, when the store's location for that stock is unknown.
    pub(crate) no_destination: Option<Faults>,
    /// The `sells` setting and the priority of each location in the file, by the location's name.
    pub(crate) settings: HashMap<String, (Sells, Option<u32>)>,
}

/// What the plan needs to ask about a table's columns, once it has compared the rows with the store.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    /// The name of the quantity column, if it could be either a stock count or a delivery.
    pub ambiguous_quantities: Option<String>,
    pub missing_prices: Option<Faults>,
    pub deep_cuts: Vec<Remedy>,
    pub own_catalogue: Option<Remedy>,
}

impl Entries {
    /// The revisions that the rows of a count sheet carry. Empty for any other file.
    pub fn revisions(&self) -> BTreeSet<Cursor> {
        self.entries.iter().filter_map(|entry| entry.revision).collect()
    }

    /// Whether the plan needs `former_prices`: the file changes prices and is in the store's own format, but lacks
    /// `exported_state`, which would show which items have changed since the export.
    pub fn needs_former_prices(&self) -> bool {
        matches!(self.options.existing, Some(ExistingItems::Update | ExistingItems::Prices))
            && self.options.changed_items != Some(ChangedItems::Overwrite)
            && self.is_own_format
            && self.entries.iter().all(|entry| entry.exported_state.is_none())
    }
}

/// A row that describes an item, together with the row from which it inherits values.
#[derive(Clone, Copy)]
struct Variant<'a> {
    line: &'a Line,
    /// The product row that `line` inherits values from, or `line` itself if there is none.
    parent: &'a Line,
    /// Whether the row of this variant's product is missing from the file. Then empty cells must not clear stored
    /// values.
    is_orphan: bool,
}

impl Variant<'_> {
    /// Whether this row inherits values from another row.
    fn is_child(&self) -> bool {
        !std::ptr::eq(self.line, self.parent)
    }
}

impl Sheet {
    /// Reads the items. If that succeeds, what was decided on the way is added to `told`.
    pub(crate) fn entries(&self, pricing: Pricing, told: &mut Notes) -> Result<Entries, Faults> {
        let mapping = &self.mapping;
        let header = self.header.0;
        let mut notes = Notes::default();
        let mut bad_rows = BadRows::new(self.options.skips_bad_rows, mapping.places.clone());
        bad_rows.other_roles = self.other_roles();
        let composites = Composites::find(mapping, &self.lines, &mut notes);
        let variants = self.variants(composites.as_ref(), &mut notes, &mut bad_rows)?;
        mapping.check_doubts(header, &self.lines, &self.options).map_err(|mut faults| {
            faults.remedies.extend(self.as_header.clone().filter(|_| faults.code == Code::NoMeanings));
            faults
        })?;
        let currency = match prices::check_currency(self, &variants, pricing, &mut notes) {
            Err(other) if matches!(pricing, Pricing::Store(Some(_))) => return Err(other),
            // An error about the store's missing currency is reported last, so that it does not hide the questions
            // about the file.
            checked => checked,
        };
        if self.options.separates_rows && bad_rows.has_any_of(variants.iter().map(|one| mapping.label(one.line))) {
            // Refuse to skip a malformed row here: the next row with the same name would take over its item.
            bad_rows.check(false)?;
        }
        let mut reader = Reader::new(self, pricing, Separators::of(self, &variants, pricing)?, notes, &variants);
        reader.composites = composites.unwrap_or_default().kits;
        let mut entries = Vec::with_capacity(variants.len());
        let mut keys = Claims::default();
        let mut joiner = mapping.has_location_rows().then(RowJoiner::default);
        if joiner.is_some() {
            // Refuse to skip malformed rows here: a row with shifted cells may hold part of any item's stock.
            bad_rows.check(false)?;
        }
        let mut bad_keys = HashMap::new();
        let mut skipped = Vec::new();
        let identical = LazyCell::new(|| mapping.identical_rows(&self.lines));
        for variant in variants {
            let mut add = |entry| -> Result<(), RowError> {
                let first = if let Some(joiner) = &mut joiner {
                    joiner.join(&mut entries, entry, &mapping.places, &self.options)?
                } else {
                    Some(entry)
                };
                // A delivery needs no unique keys: an item may come in several cartons, and a row without a key is
                // matched by barcode.
                if !mapping.is_delivery {
                    first.iter().try_for_each(|entry| keys.add(entry, mapping))?;
                }
                entries.extend(first);
                Ok(())
            };
            let mut entry = Entry { line: variant.line.number, ..Entry::default() };
            let identified = reader.identify(variant, &mut entry);
            let read = identified.and_then(|()| reader.complete(variant, entry.clone()));
            if let Err(mut why) = read.and_then(&mut add) {
                if why.code == Code::NoOwnKey && identical.contains(&entry.line) {
                    why.code = Code::Identical;
                }
                bad_rows.add(entry.line, mapping.label(variant.line), why);
                bad_keys.insert(entry.key(), entry.line);
                skipped.push(entry);
            }
        }
        if joiner.is_some() && mapping.all_locations == Some(AllLocations::Sum) && bad_keys.contains_key(&None) {
            // Refuse to skip a bad row without a key: its units may belong to any item's sum over locations.
            bad_rows.check(false)?;
        }
        if !bad_keys.is_empty() {
            let has_bad_row =
                |entry: &mut Entry| bad_rows.skips_too(entry.line, entry.label(), bad_keys.get(&entry.key()));
            skipped.extend(entries.extract_if(.., has_bad_row));
        }
        let stock =
            [Field::Quantity, Field::OnHand].into_iter().find(|field| mapping.has(*field) && !mapping.is_delivery);
        bad_rows.wrong_stock = stock.and_then(|field| self.skipping(field, "is not the stock"));
        bad_rows.wrong_price = self.skipping(Field::Price, "is not the price");
        bad_rows.wrong_status =
            reader.unknown_status.and_then(|field| self.skipping(field, "does not say what is on sale"));
        // A row that looks like a heading is better left out as one than repaired.
        let headings = self.headings.iter().find(|doubt| bad_rows.has(doubt.first[0].0));
        bad_rows.check(!entries.is_empty()).map_err(|faults| headings.cloned().unwrap_or(faults))?;
        for entry in &mut entries {
            entry.locations.retain(|(_, units)| units.is_some() && mapping.all_locations == Some(AllLocations::Each));
            if let (Ok(Some(code)), Some(_)) = (&mapping.destination, entry.on_hand) {
                entry.locations.push((code.clone(), entry.on_hand));
            }
        }
        let settings = self.location_settings()?;
        Faults::ask_all(self.headings.clone().into_iter().chain(mapping.doubt_about_title(header, &self.lines)))?;
        currency?;
        mapping.warn(&self.lines, told);
        told.absorb(reader.notes);
        let answers = Answers {
            ambiguous_quantities: mapping.ambiguous_quantities(),
            missing_prices: mapping.ask_for_missing_prices(header, &self.lines),
            deep_cuts: mapping.answers_to_deep_cuts(&self.lines),
            own_catalogue: mapping.as_own_catalogue(),
        };
        Ok(Entries {
            answers,
            former_prices: Arc::default(),
            moves: ShelfMoves::default(),
            options: self.options.clone(),
            bad_rows,
            skipped,
            entries,
            is_partial: mapping.is_partial(),
            has_prices: mapping.has_prices(),
            has_stock: mapping.has_stock(),
            columns: mapping.found(),
            is_shelf: mapping.is_shelf,
            is_without_committed: mapping.is_without_committed,
            is_own_format: self.is_own_format(),
            no_destination: mapping.destination.clone().err(),
            settings,
        })
    }

    /// The remedy that tells the import to skip the column of `field`, for the case that the column means something
    /// else.
    fn skipping(&self, field: Field, condition: &str) -> Option<Remedy> {
        let condition = format!("if {} {condition}", self.mapping.quoted(&[*self.mapping.fields.get(&field)?], ""));
        let remedy = Remedy::new("column", format!("{}=", field.name()?), condition);
        (!self.is_own_format()).then_some(remedy)
    }

    /// The answers that a bad row is the header or a heading, each with the rows that it would explain.
    fn other_roles(&self) -> Vec<(HashSet<u64>, Remedy)> {
        let mut roles = Vec::from_iter(self.as_header.clone().map(|remedy| ([self.header.0].into(), remedy)));
        if self.mapping.format.is_generic() && self.mapping.has(Field::Title) {
            let lines = self.lines.iter().filter(|line| line.has_one_cell()).map(|line| line.number).collect();
            roles.push((lines, Remedy::new("heading_rows", "groups", "if each row with just one cell is a heading")));
        }
        roles
    }

    /// Reads only what identifies each item, for [`find_items`](crate::find_items).
    pub fn keys(&self) -> Result<Vec<Entry>, Faults> {
        let mut bad_rows = BadRows::default();
        let composites = Composites::find(&self.mapping, &self.lines, &mut Notes::default());
        let variants = self.variants(composites.as_ref(), &mut Notes::default(), &mut bad_rows)?;
        bad_rows.check(false)?;
        let mut reader = Reader::new(self, Pricing::FormOnly, Separators::default(), Notes::default(), &variants);
        let mut entries = Vec::with_capacity(variants.len());
        for variant in variants {
            let mut entry = Entry { line: variant.line.number, ..Entry::default() };
            match reader.identify(variant, &mut entry) {
                Ok(()) => entries.push(entry),
                Err(why) => bad_rows.add(entry.line, "", why),
            }
        }
        bad_rows.check(false).map(|()| entries)
    }

    /// The well-formed rows that describe items. Malformed rows are added to `bad_rows`.
    fn variants(
        &self,
        composites: Option<&Composites>,
        notes: &mut Notes,
        bad_rows: &mut BadRows,
    ) -> Result<Vec<Variant<'_>>, Faults> {
        let mut variants = variants::find(&self.mapping, &self.lines, composites, notes)?;
        let is_regular = self.lines.windows(2).all(|pair| pair[0].fields == pair[1].fields);
        for Variant { line, .. } in &variants {
            self.check_shape(line, is_regular)
                .unwrap_or_else(|why| bad_rows.add(line.number, self.mapping.label(line), why));
        }
        for Variant { line, parent, .. } in &variants {
            if bad_rows.has(parent.number) && !bad_rows.has(line.number) {
                let why = format!("its product in line {} cannot be read", self.mapping.places.line(parent.number));
                bad_rows.add(line.number, self.mapping.label(line), why);
            }
        }
        variants.retain(|variant| !bad_rows.has(variant.line.number));
        if variants.is_empty() {
            bad_rows.check(false)?;
        }
        self.check_formulas(&variants).map(|()| variants)
    }
}
