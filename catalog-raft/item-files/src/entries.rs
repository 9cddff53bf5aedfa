//! Turns the rows of a sheet into entries: what the file says of each item.

mod locations;
mod numbers;
mod options;
mod prices;
mod switches;
mod texts;
mod variants;

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use catalog_model::v2::{MAX_OPTION_BYTES, Profile, ProfilePatch, Sells};
use money::Currency;

use self::{locations::RowJoiner, numbers::Separators};
use crate::{
    AllLocations, BadRows, Faults, Sheet, Unreadable,
    field::Field,
    mapping::Mapping,
    notes::Notes,
    remarks::{Remarks, shown},
    table::{Kind, Line},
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

/// What a file says of one item. `None` means that it says nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    /// The line where its row starts.
    pub line: u64,
    pub item_number: Option<u64>,
    pub(crate) title: Option<Arc<str>>,
    pub(crate) topic: Option<Arc<str>>,
    pub(crate) cost: Option<u64>,
    pub(crate) on_hand: Option<u64>,
    /// The parts of `on_hand` at each location, by its name, and by its code after [`Entries::place`].
    pub(crate) locations: Vec<(Arc<str>, Option<u64>)>,
    /// See [`Field::Expected`].
    pub(crate) expected: Option<u64>,
    pub(crate) in_stock: Option<bool>,
    pub(crate) per_customer: Option<Option<u64>>,
    pub(crate) profile: ProfilePatch,
    /// The SKU that it gets if it is new and the file has none.
    pub(crate) default_sku: Option<Arc<str>>,
    /// Whether its source id is made of names, which can change: its handle or title, and its options.
    pub(crate) has_derived_id: bool,
    /// The source id that its item has if an earlier file had no ids.
    pub former_id: Option<Arc<str>>,
}

impl Entry {
    /// Its identity in the system that it comes from.
    pub fn source_id(&self) -> Option<&str> {
        self.profile.source_id.as_ref()?.as_deref()
    }

    /// The SKU that it asks for.
    pub fn sku(&self) -> Option<&str> {
        self.profile.sku.as_ref().unwrap_or(&self.default_sku).as_deref()
    }

    /// Whether the file marks it as not on sale, not open yet, not tracked, or not to be shipped.
    pub fn has_switch_off(&self) -> bool {
        [self.profile.on_sale, self.profile.tracked, self.profile.requires_shipping].contains(&Some(false))
            || self.profile.opens_at_ms.is_some()
    }

    /// What a person would call it.
    pub(crate) fn label(&self) -> &str {
        self.title.as_deref().or(self.sku()).unwrap_or_default()
    }

    /// The kind and value of its key.
    pub(crate) fn key(&self) -> Option<(&'static str, String)> {
        let text = self.source_id().map(|id| ("source_id", id)).or(self.sku().map(|sku| ("sku", sku)));
        self.item_number.map(|number| ("item", number.to_string())).or(text.map(|(kind, text)| (kind, text.to_owned())))
    }
}

/// The items of a file, each with a unique key.
#[derive(Debug)]
pub struct Entries {
    /// In the order of the file.
    pub entries: Vec<Entry>,
    /// What the reader decided, each a sentence.
    pub notes: Vec<String>,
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
    rounds_down: bool,
    notes: Notes,
    remarks: Remarks,
    /// If titles are the keys: those of several rows.
    repeated_titles: HashSet<&'a str>,
}

impl Sheet {
    pub fn entries(self, pricing: Pricing) -> Result<Entries, Faults> {
        let (mapping, header) = (&self.mapping, self.header.0);
        let mut notes = Notes::default();
        let mut bad_rows = BadRows::new(self.options.skips_bad_rows);
        let variants = self.variants(&mut notes, &mut bad_rows)?;
        mapping.check_doubts(header, &self.lines)?;
        let warning = match prices::check_currency(&self, &variants, pricing) {
            Err(other) if matches!(pricing, Pricing::Store(Some(_))) => return Err(other.into()),
            // A missing currency is reported last, so that it hides no question.
            checked => checked,
        };
        let mut reader = self.reader(pricing, Separators::of(&self, &variants, pricing)?, notes, &variants);
        let (mut entries, mut keys) = (Vec::with_capacity(variants.len()), HashMap::new());
        let mut joiner =
            mapping.all_locations.filter(|_| mapping.location_columns.is_empty()).map(|_| RowJoiner::default());
        if joiner.is_some() {
            // A row whose cells have slipped may have a part of any item's stock.
            bad_rows.check(false)?;
        }
        let (mut bad_keys, mut skipped) = (HashMap::new(), Vec::new());
        for variant in variants {
            let mut add = |entry| {
                let first =
                    if let Some(joiner) = &mut joiner { joiner.join(&mut entries, entry)? } else { Some(entry) };
                first.iter().try_for_each(|entry| claim_keys(entry, mapping.is_title_key, &mut keys))?;
                entries.extend(first);
                Ok(())
            };
            let mut entry = Entry { line: variant.line.number, ..Entry::default() };
            let read = reader.identify(variant, &mut entry).and_then(|()| reader.complete(variant, entry.clone()));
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
        bad_rows.check(!entries.is_empty())?;
        for entry in &mut entries {
            entry.locations.retain(|(_, units)| units.is_some() && mapping.all_locations == Some(AllLocations::Each));
            if let (Ok(Some(code)), Some(_)) = (&mapping.destination, entry.on_hand) {
                entry.locations.push((code.clone(), entry.on_hand));
            }
        }
        let settings = self.location_settings()?;
        let notes = warning?.into_iter().chain(reader.notes.sentences()).chain(reader.remarks.sentences()).collect();
        Ok(Entries {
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

    /// Reads only what identifies each item, for [`find_items`](crate::find_items).
    pub fn keys(self) -> Result<Vec<Entry>, Faults> {
        let mut bad_rows = BadRows::default();
        let variants = self.variants(&mut Notes::default(), &mut bad_rows)?;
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
    fn variants(&self, notes: &mut Notes, bad_rows: &mut BadRows) -> Result<Vec<Variant<'_>>, Faults> {
        let mut variants = variants::find(&self.mapping, &self.lines, notes)?;
        for Variant { line, .. } in &variants {
            self.check_shape(line).unwrap_or_else(|why| bad_rows.add(line.number, self.mapping.label(line), why));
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
        let rounds_down = self.options.rounds_down;
        Reader { mapping, pricing, rounds_down, separators, notes, remarks: Remarks::default(), repeated_titles }
    }

    /// Refuses a formula without a value in a column that is read. It would pass for an empty cell or for 0.
    fn check_formulas(&self, variants: &[Variant<'_>]) -> Result<(), Faults> {
        let used = self.mapping.used();
        let lines = variants.iter().flat_map(|variant| [variant.parent, variant.line]);
        let mut cells = lines.flat_map(|line| line.cells.iter().map(|cell| (line.number, cell)));
        let Some((line, cell)) = cells.find(|(_, cell)| cell.kind == Kind::Uncomputed && used.contains(&cell.column))
        else {
            return Ok(());
        };
        let why = format!(
            "the cell {}{line} ({}) has a formula without a stored value: open the file in a spreadsheet, and save it",
            column_letters(cell.column),
            shown(&self.mapping.names[cell.column])
        );
        Err(Unreadable { line, why }.into())
    }

    /// Refuses a row whose cells may have slipped into other columns, as after an unquoted `12,50`.
    fn check_shape(&self, line: &Line) -> Result<(), String> {
        let (Some(fields), Some(expected)) = (line.fields, self.header.1) else { return Ok(()) };
        let width = self.mapping.names.len();
        if fields > expected || line.width() > width {
            return Err(format!("{fields} fields, not {width}: a text or price with a separator in it must be quoted"));
        }
        if self.mapping.fields.values().any(|column| *column >= fields) {
            return Err(format!("{fields} fields, not {width}: an empty cell needs its separator too"));
        }
        // Descriptions may contain anything.
        let is_suspect = |field| self.mapping.text(line, field).contains(['\n', '\r', '\\']);
        let doubt = line.doubt.filter(|_| [Field::Title, Field::Topic].into_iter().any(is_suspect));
        doubt.map_or(Ok(()), |why| Err(why.to_owned()))
    }
}

/// The name of a column in a spreadsheet: A to Z, AA, and so on.
fn column_letters(column: usize) -> String {
    let last = char::from(b'A' + (column % 26) as u8);
    if column < 26 { last.to_string() } else { format!("{}{last}", column_letters(column / 26 - 1)) }
}

fn claim_keys(
    entry: &Entry,
    is_title_key: bool,
    lines: &mut HashMap<(&'static str, String), u64>,
) -> Result<(), String> {
    const ADVICE: &str = "give each row its own, or name a column that has one with --column source_id=COLUMN";
    let key = entry.key().ok_or_else(|| format!("the row has no key (item number, id or SKU): {ADVICE}"))?;
    let beside_number = entry.item_number.and(entry.source_id()).map(|id| ("source_id", id.to_owned()));
    for key in [key].into_iter().chain(beside_number) {
        if let Some(first) = lines.get(&key) {
            let title = entry.title.as_deref().filter(|_| is_title_key);
            let (kind, value) = title.map_or((key.0, &*key.1), |title| ("title", title));
            return Err(format!("duplicate {kind} {}, first on line {first}: {ADVICE}", shown(value)));
        }
        lines.insert(key, entry.line);
    }
    Ok(())
}

impl Reader<'_> {
    /// Reads the rest of an entry that has its keys.
    fn complete(&mut self, variant: Variant<'_>, mut entry: Entry) -> Result<Entry, String> {
        let (mapping, line) = (self.mapping, variant.line);
        entry.cost = self.cost(variant)?;
        entry.on_hand = self.on_hand(line)?;
        entry.expected = self.units_in(line, mapping.cell(line, Field::Expected))?;
        if mapping.all_locations.is_some() {
            self.read_locations(line, &mut entry)?;
        }
        if !mapping.has(Field::Title) {
            if entry.cost.is_none() && entry.on_hand.is_none() {
                self.notes.add("rows without a value, which change nothing", line.number);
            }
            return Ok(entry);
        }
        self.describe(variant, &mut entry)?;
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
        self.read_tracking(variant, &mut entry)?;
        self.read_visibility(variant, &mut entry)?;
        if !Profile::default().patched(&entry.profile).is_well_formed() {
            return Err(format!("options need distinct names, and at most {MAX_OPTION_BYTES} bytes in all"));
        }
        Ok(entry)
    }
}
