//! Turns the rows of a sheet into entries: what the file says of each item.

mod composites;
mod debts;
mod entry;
mod kits;
mod locations;
mod numbers;
mod options;
mod own_keys;
mod plain;
mod prices;
mod quantities;
mod reader;
mod shapes;
mod switches;
mod texts;
mod unsold;
mod variants;

use std::collections::{HashMap, HashSet};

use catalog_model::v2::Sells;
use money::Currency;

pub(crate) use self::entry::Debt;
pub use self::entry::Entry;
use self::{composites::Composites, locations::RowJoiner, numbers::Separators, own_keys::Claims, reader::Reader};
use crate::{
    AllLocations, BadRows, Faults, Options, Remedy, Sheet, WARNING, bad_rows::RowError, field::Field, formats::Rule,
    notes::Notes, summary::Totals, table::Line,
};

/// How prices are read.
#[derive(Debug, Clone, Copy)]
pub enum Pricing {
    /// In the store's currency. Without one, a price is an error.
    Store(Option<Currency>),
    /// Only their form is checked, and the entries' costs mean nothing.
    FormOnly,
}

/// The items of a file, each with a unique key unless it is a delivery.
#[derive(Debug)]
pub struct Entries {
    /// In the order of the file.
    pub entries: Vec<Entry>,
    /// What the reader decided, each a sentence.
    pub notes: Vec<String>,
    /// The columns of the price, the stock and the barcode with their sums, and the skipped ones that could be one of them.
    pub summary: Vec<String>,
    /// The column of its quantities, if they may be either a count or a delivery.
    pub ambiguous_quantities: Option<String>,
    /// Item numbers, each with a price that it had earlier. An export that cannot tell its age shows it by such a price.
    pub former_prices: HashSet<(u64, u64)>,
    /// See [`Plan::doubts`](crate::Plan::doubts).
    pub(crate) doubts: Vec<Faults>,
    pub(crate) options: Options,
    /// The rows that were skipped.
    pub bad_rows: BadRows,
    /// Whether the counts will record missing units as owed. Otherwise a row that lacks some is one to skip.
    pub accepts_shortage: bool,
    /// Whether the counts will end the holds that they leave no units for.
    pub ends_holds: bool,
    /// What was read of them. Their keys still count, or another row with the same SKU would take over their item.
    pub(crate) skipped: Vec<Entry>,
    pub(crate) is_partial: bool,
    pub(crate) is_shelf: bool,
    pub(crate) is_without_committed: bool,
    pub(crate) is_own_format: bool,
    /// Why its stock cannot be written, if its location is unknown.
    pub(crate) no_destination: Option<Faults>,
    /// To whom its locations sell, and their priorities, by their names.
    pub(crate) settings: HashMap<String, (Sells, Option<u32>)>,
}

impl Entries {
    /// Whether it is an export of this store that does not say what its items were then.
    pub fn is_export_without_state(&self) -> bool {
        self.is_own_format && self.entries.iter().all(|entry| entry.exported_state.is_none())
    }
}

/// A row that is an item.
#[derive(Clone, Copy)]
struct Variant<'a> {
    line: &'a Line,
    /// The row that it inherits from. Without one, the row itself.
    parent: &'a Line,
    /// Its product's row is not in the file, so empty cells say nothing.
    is_orphan: bool,
}

impl Variant<'_> {
    /// Whether it inherits from another row.
    fn is_child(&self) -> bool {
        !std::ptr::eq(self.line, self.parent)
    }
}

impl Sheet {
    pub fn entries(self, pricing: Pricing) -> Result<Entries, Faults> {
        let mapping = &self.mapping;
        let header = self.header.0;
        let mut notes = Notes::default();
        let mut bad_rows = BadRows::new(self.options.skips_bad_rows);
        let composites = Composites::find(mapping, &self.lines, &mut notes);
        let variants = self.variants(composites.as_ref(), &mut notes, &mut bad_rows)?;
        mapping.check_doubts(header, &self.lines)?;
        let warning = match prices::check_currency(&self, &variants, pricing) {
            Err(other) if matches!(pricing, Pricing::Store(Some(_))) => return Err(other.into()),
            // A missing currency is reported last, so that it hides no question.
            checked => checked,
        };
        if self.options.separates_rows && bad_rows.has_any_of(variants.iter().map(|one| mapping.label(one.line))) {
            // Without a row whose cells have slipped, the next one of that name would take over its item.
            bad_rows.check(false)?;
        }
        let mut reader = Reader::new(&self, pricing, Separators::of(&self, &variants, pricing)?, notes, &variants);
        reader.composites = composites.unwrap_or_default().kits;
        let mut entries = Vec::with_capacity(variants.len());
        let mut keys = Claims::default();
        let mut joiner =
            mapping.all_locations.filter(|_| mapping.location_columns.is_empty()).map(|_| RowJoiner::default());
        if joiner.is_some() {
            // A row whose cells have slipped may have a part of any item's stock.
            bad_rows.check(false)?;
        }
        let mut bad_keys = HashMap::new();
        let mut skipped = Vec::new();
        for variant in variants {
            let mut add = |entry| -> Result<(), RowError> {
                let first =
                    if let Some(joiner) = &mut joiner { joiner.join(&mut entries, entry)? } else { Some(entry) };
                // A delivery may have an item in several cartons, and finds one without a key by its barcode.
                if !mapping.is_delivery {
                    first.iter().try_for_each(|entry| keys.add(entry, mapping))?;
                }
                entries.extend(first);
                Ok(())
            };
            let mut entry = Entry { line: variant.line.number, ..Entry::default() };
            let identified = reader.identify(variant, &mut entry).map_err(RowError::from);
            let read = identified.and_then(|()| reader.complete(variant, entry.clone()));
            if let Err(why) = read.and_then(&mut add) {
                bad_rows.add(entry.line, mapping.label(variant.line), why);
                bad_keys.insert(entry.key(), entry.line);
                skipped.push(entry);
            }
        }
        if joiner.is_some() && mapping.all_locations == Some(AllLocations::Sum) && bad_keys.contains_key(&None) {
            // A row without a key may be a part of any item's sum.
            bad_rows.check(false)?;
        }
        skipped.extend(
            entries.extract_if(.., |entry| bad_rows.skips_too(entry.line, entry.label(), bad_keys.get(&entry.key()))),
        );
        let stock =
            [Field::Quantity, Field::OnHand].into_iter().find(|field| mapping.has(*field) && !mapping.is_delivery);
        bad_rows.wrong_stock = stock.and_then(|field| self.skipping(field, "is not the stock"));
        bad_rows.wrong_price = self.skipping(Field::Price, "is not the price");
        bad_rows.wrong_status =
            reader.unknown_status.and_then(|field| self.skipping(field, "does not say what is on sale"));
        bad_rows.check(!entries.is_empty())?;
        for entry in &mut entries {
            entry.locations.retain(|(_, units)| units.is_some() && mapping.all_locations == Some(AllLocations::Each));
            if let (Ok(Some(code)), Some(_)) = (&mapping.destination, entry.on_hand) {
                entry.locations.push((code.clone(), entry.on_hand));
            }
        }
        let settings = self.location_settings()?;
        let mut doubts = self.doubts.clone();
        doubts.extend(mapping.doubt_about_trade_prices(header, &self.lines));
        doubts.extend(mapping.doubt_about_parts(header, &self.lines));
        let warnings = warning?.into_iter().chain(doubts.iter().map(|doubt| format!("{WARNING}{}", doubt.first[0].1)));
        let notes = warnings.chain(reader.notes.sentences()).chain(reader.remarks.sentences()).collect();
        Ok(Entries {
            summary: self.summary(&entries, pricing),
            ambiguous_quantities: mapping.ambiguous_quantities(),
            former_prices: HashSet::new(),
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

    /// The answer that a field's column means something else.
    fn skipping(&self, field: Field, condition: &str) -> Option<Remedy> {
        let column = self.mapping.fields.get(&field).filter(|_| !self.mapping.follows(Rule::Exact))?;
        let condition = format!("if {} {condition}", self.mapping.quoted(&[*column], ""));
        Some(Remedy::new("--column", format!("{}=", field.name()?), condition))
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

    /// The rows that are items, and intact.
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
                let why = format!("its product in line {} cannot be read", parent.number);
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
