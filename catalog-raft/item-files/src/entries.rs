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
mod shapes;
mod switches;
mod texts;
mod variants;

use std::collections::{HashMap, HashSet};

use catalog_model::v2::{MAX_OPTION_BYTES, NewPart, Profile, Sells};
use money::Currency;

pub(crate) use self::entry::Debt;
pub use self::entry::Entry;
use self::{composites::Composites, locations::RowJoiner, numbers::Separators, own_keys::Claims};
use crate::{
    AllLocations, BadRows, Faults, KIT_QUANTITIES, Options, Remedy, Sheet, WARNING,
    amount_words::common_end,
    bad_rows::{Cause, RowError},
    field::Field,
    formats::Rule,
    mapping::Mapping,
    notes::Notes,
    remarks::Remarks,
    summary::Totals,
    table::Line,
    values,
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

struct Reader<'a> {
    mapping: &'a Mapping,
    pricing: Pricing,
    separators: Separators,
    options: &'a Options,
    /// Whether an amount of the current row was rounded.
    has_rounded: bool,
    /// Whether one was followed by words.
    has_dropped_words: bool,
    /// What all prices end in, in small letters.
    end_of_prices: String,
    /// How many rows so far have had each key.
    repetitions: HashMap<(&'static str, String), u64>,
    /// The field of the last status that was not understood.
    unknown_status: Option<Field>,
    notes: Notes,
    remarks: Remarks,
    /// If titles are the keys: those of several rows.
    repeated_titles: HashSet<&'a str>,
    /// The parts of composite items, by line.
    composites: HashMap<u64, Vec<NewPart>>,
}

impl Sheet {
    pub fn entries(self, pricing: Pricing) -> Result<Entries, Faults> {
        let (mapping, header) = (&self.mapping, self.header.0);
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
        let mut reader = self.reader(pricing, Separators::of(&self, &variants, pricing)?, notes, &variants);
        reader.composites = composites.unwrap_or_default().kits;
        let mut entries = Vec::with_capacity(variants.len());
        let mut keys = Claims::default();
        let mut joiner =
            mapping.all_locations.filter(|_| mapping.location_columns.is_empty()).map(|_| RowJoiner::default());
        if joiner.is_some() {
            // A row whose cells have slipped may have a part of any item's stock.
            bad_rows.check(false)?;
        }
        let (mut bad_keys, mut skipped) = (HashMap::new(), Vec::new());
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
        let (mut totals, mut columns) = (Totals::default(), self.mapping.essential_columns(&self.lines));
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
        let mut reader = self.reader(Pricing::FormOnly, Separators::default(), Notes::default(), &variants);
        let (mut entries, mut faults) = (Vec::with_capacity(variants.len()), Faults::default());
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

    fn reader<'a>(
        &'a self,
        pricing: Pricing,
        separators: Separators,
        notes: Notes,
        variants: &[Variant<'a>],
    ) -> Reader<'a> {
        let (mapping, mut seen) = (&self.mapping, HashSet::new());
        let titles = variants.iter().filter(|_| mapping.is_title_key).map(|one| mapping.text(one.line, Field::Title));
        let repeated_titles = titles.filter(|title| !seen.insert(*title)).collect();
        Reader {
            mapping,
            pricing,
            options: &self.options,
            has_rounded: false,
            has_dropped_words: false,
            end_of_prices: common_end(numbers::cells(self, variants, &numbers::PRICES).map(|(_, cell)| cell.text())),
            repetitions: HashMap::new(),
            unknown_status: None,
            separators,
            notes,
            remarks: Remarks::default(),
            repeated_titles,
            composites: HashMap::new(),
        }
    }
}

impl Reader<'_> {
    /// Reads the rest of an entry that has its keys.
    fn complete(&mut self, variant: Variant<'_>, mut entry: Entry) -> Result<Entry, RowError> {
        let (mapping, line) = (self.mapping, variant.line);
        let cost = self.cost(variant);
        entry.cost = self.unless_cleared(cost, line)?.flatten();
        let mut is_stock_cleared = false;
        self.read_parts(line, &mut entry)?;
        if !entry.is_kit() {
            let on_hand = self.on_hand(line);
            let on_hand = self.unless_cleared(on_hand, line)?;
            (entry.on_hand, is_stock_cleared) = (on_hand.flatten(), on_hand.is_none());
            entry.expected = self.units_in(line, mapping.cell(line, Field::Expected))?;
            if mapping.all_locations.is_some() {
                self.read_locations(line, &mut entry)?;
                entry.debt = self.debt(line, &entry)?;
            }
        } else if mapping.has_units(line) {
            self.notes.warn_of(KIT_QUANTITIES, line.number, mapping.label(line));
        }
        if !mapping.has(Field::Title) {
            if mapping.is_delivery {
                self.read_barcode(line, &mut entry);
            }
            if entry.cost.is_none() && entry.on_hand.is_none() {
                self.notes.add("rows without a value, which change nothing", line.number);
            }
            return Ok(entry);
        }
        self.describe(variant, &mut entry)?;
        entry.exported_state = mapping.cell(line, Field::ExportedState).map(|cell| cell.text().into());
        for (field, what) in [
            (
                Field::Promised,
                "rows with promised units, which are not imported (add-stock --promised offers them in a new store)",
            ),
            (
                Field::Owed,
                "rows with owed units, which are not imported (their orders wait for them in the store that was exported)",
            ),
        ] {
            if mapping.text(line, field).contains(|digit| matches!(digit, '1'..='9')) {
                self.notes.warn_of(what, line.number, entry.label());
            }
        }
        if mapping.has(Field::PerCustomer) {
            entry.per_customer = Some(values::limit(mapping.text(line, Field::PerCustomer).as_bytes())?);
        }
        self.read_plain_fields(line, &mut entry)?;
        self.read_tracking(variant, &mut entry)?;
        if is_stock_cleared {
            entry.in_stock = Some(false);
        }
        if entry.is_kit() {
            entry.profile.tracked = None;
            entry.in_stock = None;
            entry.is_stock_blank = false;
        }
        self.read_visibility(variant, &mut entry)?;
        if !Profile::default().patched(&entry.profile).is_well_formed() {
            return Err(format!("options need distinct names, and at most {MAX_OPTION_BYTES} bytes in all").into());
        }
        Ok(entry)
    }

    /// `None` for a price or a stock that is no number, if the user has chosen to do without those.
    fn unless_cleared<T>(&mut self, value: Result<T, RowError>, line: &Line) -> Result<Option<T>, RowError> {
        match value {
            Err(RowError { cause: Cause::NoPrice | Cause::NoQuantity, why }) if self.options.clears_bad_values => {
                self.notes.warn_with(
                    "values that are no numbers, left out",
                    line.number,
                    self.mapping.label(line),
                    &why,
                );
                Ok(None)
            }
            other => other.map(Some),
        }
    }
}
