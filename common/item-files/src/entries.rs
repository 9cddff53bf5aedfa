//! Turns the rows of a sheet into entries. An entry holds the values that the file gives for one item.

pub mod amount_words;
mod composites;
mod debts;
mod entry;
pub mod exponents;
pub mod flags;
pub mod images;
mod kits;
mod locations;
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
};

use catalog_model::v2::{Cursor, Sells};
use money::Currency;

pub(crate) use self::entry::Debt;
pub use self::entry::Entry;
use self::{composites::Composites, locations::RowJoiner, numbers::Separators, own_keys::Claims, reader::Reader};
use crate::{
    AllLocations, BadRows, Faults, Options, Remedy, Sheet, ShelfMoves, WARNING,
    mapping::field::Field,
    messages::{
        bad_rows::{Cause, RowError},
        notes::Notes,
        summary::Totals,
    },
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
    /// Sentences that tell the user how the file was interpreted.
    pub notes: Vec<String>,
    /// Sentences that name the columns read as price, stock and barcode, with their totals, and the skipped columns
    /// that could have those meanings.
    pub summary: Vec<String>,
    /// The name of the quantity column, if it could be either a stock count or a delivery.
    pub ambiguous_quantities: Option<String>,
    /// Pairs of an item number and an earlier price of that item. In an export without `exported_state`, such a price
    /// shows that the row is outdated.
    pub former_prices: HashSet<(u64, u64)>,
    /// The shelves that have moved since the [revisions](Entries::revisions) of a count sheet.
    pub moves: ShelfMoves,
    /// Questions about the file that do not stop a script: see [`Plan::doubts`](crate::Plan::doubts).
    pub doubts: Vec<Faults>,
    pub(crate) options: Options,
    /// The rows that were skipped because of errors.
    pub bad_rows: BadRows,
    /// Whether stock counts will record missing units as owed. Otherwise a row that counts fewer units than are sold or
    /// held is a bad row.
    pub accepts_shortage: bool,
    /// Whether stock counts will end the holds for which too few units remain.
    pub ends_holds: bool,
    /// The keys that could be read from the skipped rows. They still take part in matching, or another row with the
    /// same SKU would take over a skipped row's item.
    pub(crate) skipped: Vec<Entry>,
    pub(crate) is_partial: bool,
    pub(crate) is_shelf: bool,
    pub(crate) is_without_committed: bool,
    pub(crate) is_own_format: bool,
    /// The error to report if stock must be written, when the store's location for that stock is unknown.
    pub(crate) no_destination: Option<Faults>,
    /// The `sells` setting and the priority of each location in the file, by the location's name.
    pub(crate) settings: HashMap<String, (Sells, Option<u32>)>,
}

impl Entries {
    /// The revisions that the rows of a count sheet carry. Empty for any other file.
    pub fn revisions(&self) -> BTreeSet<Cursor> {
        self.entries.iter().filter_map(|entry| entry.revision).collect()
    }

    /// Whether the file is in the store's own format but lacks `exported_state`, which would show which items have
    /// changed since the export.
    pub fn is_export_without_state(&self) -> bool {
        self.is_own_format && self.entries.iter().all(|entry| entry.exported_state.is_none())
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
    pub fn entries(self, pricing: Pricing) -> Result<Entries, Faults> {
        let mapping = &self.mapping;
        let header = self.header.0;
        let mut notes = Notes::default();
        let mut bad_rows = BadRows::new(self.options.skips_bad_rows, mapping.places.clone());
        let composites = Composites::find(mapping, &self.lines, &mut notes);
        let variants = self.variants(composites.as_ref(), &mut notes, &mut bad_rows)?;
        mapping.check_doubts(header, &self.lines)?;
        let warning = match prices::check_currency(&self, &variants, pricing) {
            Err(other) if matches!(pricing, Pricing::Store(Some(_))) => return Err(other),
            // An error about the store's missing currency is reported last, so that it does not hide the questions
            // about the file.
            checked => checked,
        };
        if self.options.separates_rows && bad_rows.has_any_of(variants.iter().map(|one| mapping.label(one.line))) {
            // Refuse to skip a malformed row here: the next row with the same name would take over its item.
            bad_rows.check(false)?;
        }
        let mut reader = Reader::new(&self, pricing, Separators::of(&self, &variants, pricing)?, notes, &variants);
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
                    joiner.join(&mut entries, entry, &mapping.places)?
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
            let identified = reader.identify(variant, &mut entry).map_err(RowError::from);
            let read = identified.and_then(|()| reader.complete(variant, entry.clone()));
            if let Err(mut why) = read.and_then(&mut add) {
                if why.cause == Cause::NoOwnKey && identical.contains(&entry.line) {
                    why.cause = Cause::Identical;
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
        let has_bad_row = |entry: &mut Entry| bad_rows.skips_too(entry.line, entry.label(), bad_keys.get(&entry.key()));
        skipped.extend(entries.extract_if(.., has_bad_row));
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
        let mut doubts: Vec<_> = self.doubts.iter().chain(&self.headings).cloned().collect();
        doubts.extend(mapping.doubt_about_title(header, &self.lines));
        let warnings = warning?.into_iter().chain(doubts.iter().map(|doubt| format!("{WARNING}{}", doubt.first[0].1)));
        let warnings = warnings.chain(mapping.warnings(&self.lines));
        let notes = warnings
            .chain(reader.notes.sentences(&mapping.places))
            .chain(reader.remarks.sentences(&mapping.places))
            .collect();
        Ok(Entries {
            summary: self.summary(&entries, pricing),
            ambiguous_quantities: mapping.ambiguous_quantities(),
            former_prices: HashSet::new(),
            moves: ShelfMoves::default(),
            doubts,
            options: self.options.clone(),
            bad_rows,
            accepts_shortage: false,
            ends_holds: false,
            skipped,
            entries,
            notes,
            is_partial: self.is_partial(),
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
        let remedy = Remedy::new("--column", format!("{}=", field.name()?), condition);
        (!self.is_own_format()).then_some(remedy)
    }

    fn summary(&self, entries: &[Entry], pricing: Pricing) -> Vec<String> {
        let mut totals = Totals::default();
        let mut columns = self.mapping.essential_columns(&self.lines);
        entries.iter().for_each(|entry| totals.add(entry.cost, entry.on_hand, entry.barcode().is_some()));
        let is_minor = self.mapping.has(Field::Cost);
        if is_minor && !matches!(pricing, Pricing::Store(Some(_))) {
            columns[0] += " in minor units";
        }
        let price = |amount: u64| match pricing {
            Pricing::Store(Some(currency)) => currency.format(amount),
            _ if is_minor => amount.to_string(),
            _ => {
                let unit = 10_u64.pow(prices::MAX_DECIMALS.into());
                format!("{}.{:04}", amount / unit, amount % unit).trim_end_matches('0').trim_end_matches('.').to_owned()
            }
        };
        [totals.sentences(columns, price), self.mapping.skipped_candidates(&self.lines)].concat()
    }

    /// Reads only what identifies each item, for [`find_items`](crate::find_items).
    pub fn keys(self) -> Result<Vec<Entry>, Faults> {
        let mut bad_rows = BadRows::default();
        let composites = Composites::find(&self.mapping, &self.lines, &mut Notes::default());
        let variants = self.variants(composites.as_ref(), &mut Notes::default(), &mut bad_rows)?;
        bad_rows.check(false)?;
        let mut reader = Reader::new(&self, Pricing::FormOnly, Separators::default(), Notes::default(), &variants);
        let mut entries = Vec::with_capacity(variants.len());
        let mut faults = Faults::default();
        for variant in variants {
            let mut entry = Entry { line: variant.line.number, ..Entry::default() };
            match reader.identify(variant, &mut entry) {
                Ok(()) => entries.push(entry),
                Err(why) => faults.add(entry.line, why),
            }
        }
        if faults.count > 0 { Err(faults) } else { Ok(entries) }
    }

    /// Whether a table of no known format cannot be imported until the user says what its identical rows mean.
    pub fn has_identical_items(self) -> bool {
        let is_asked = |faults: &Faults| faults.remedies.iter().any(|one| one.arguments[0] == "--identical-rows");
        self.mapping.format.is_generic()
            && !self.mapping.identical_rows(&self.lines).is_empty()
            && self
                .entries(Pricing::FormOnly)
                .is_err_and(|faults| is_asked(&faults) || faults.further.iter().any(is_asked))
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
