//! Turns the rows of a sheet into entries: what the file says of each item.

mod numbers;
mod texts;
mod variants;

use std::{collections::HashMap, sync::Arc};

use catalog_model::v2::{MAX_OPTION_BYTES, Profile, ProfilePatch};
use money::Currency;

use self::numbers::Separators;
pub(crate) use self::numbers::has_quantity;
use crate::{
    Faults, Sheet,
    field::Field,
    formats::Rule,
    header::plain,
    mapping::Mapping,
    notes::Notes,
    remarks::{Remarks, shown},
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

/// What a file says of one item. `None` means that it says nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Entry {
    /// The line where its row starts.
    pub line: u64,
    /// Its number.
    pub item_number: Option<u64>,
    pub(crate) title: Option<Arc<str>>,
    pub(crate) topic: Option<Arc<str>>,
    pub(crate) cost: Option<u64>,
    pub(crate) on_hand: Option<u64>,
    pub(crate) in_stock: Option<bool>,
    pub(crate) per_customer: Option<Option<u64>>,
    pub(crate) profile: ProfilePatch,
    /// The SKU that it gets if it is new and the file has none.
    pub(crate) default_sku: Option<Arc<str>>,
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

    /// Whether the file marks it as not on sale or not tracked.
    pub fn has_switch_off(&self) -> bool {
        [self.profile.on_sale, self.profile.tracked].contains(&Some(false))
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
    pub(crate) is_partial: bool,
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

struct Reader<'a> {
    mapping: &'a Mapping,
    pricing: Pricing,
    separators: Separators,
    notes: Notes,
    remarks: Remarks,
}

impl Sheet {
    /// Reads all items.
    ///
    /// # Errors
    /// The rows that are wrong.
    pub fn entries(self, pricing: Pricing) -> Result<Entries, Faults> {
        let (mut notes, mut faults) = (Notes::default(), Faults::default());
        let variants = variants::find(&self.mapping, &self.lines, &mut notes);
        for Variant { line, .. } in &variants {
            self.check_shape(line).unwrap_or_else(|why| faults.add(line.number, why));
        }
        if faults.count > 0 {
            return Err(faults);
        }
        numbers::check_currency(&self, &variants, pricing)?;
        let separators = Separators::of(&self, &variants)?;
        let mut reader = Reader { mapping: &self.mapping, pricing, separators, notes, remarks: Remarks::default() };
        let (mut entries, mut keys) = (Vec::with_capacity(variants.len()), HashMap::new());
        for variant in variants {
            match reader.entry(variant).and_then(|entry| claim_keys(&entry, &mut keys).map(|()| entry)) {
                Ok(entry) => entries.push(entry),
                Err(why) => faults.add(variant.line.number, why),
            }
        }
        let notes = reader.notes.sentences().chain(reader.remarks.sentences()).collect();
        if faults.count > 0 { Err(faults) } else { Ok(Entries { entries, notes, is_partial: self.is_partial() }) }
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

fn claim_keys(entry: &Entry, lines: &mut HashMap<(&'static str, String), u64>) -> Result<(), String> {
    const ADVICE: &str = "give each row its own, or name a column that has one with --column source_id=COLUMN";
    let key = entry.key().ok_or_else(|| format!("the row has no key (item number, id or SKU): {ADVICE}"))?;
    let beside_number = entry.item_number.and(entry.source_id()).map(|id| ("source_id", id.to_owned()));
    for key in [key].into_iter().chain(beside_number) {
        if let Some(first) = lines.get(&key) {
            return Err(format!("duplicate {} {}, first on line {first}: {ADVICE}", key.0, shown(&key.1)));
        }
        lines.insert(key, entry.line);
    }
    Ok(())
}

impl Reader<'_> {
    fn entry(&mut self, variant: Variant<'_>) -> Result<Entry, String> {
        let (mapping, line) = (self.mapping, variant.line);
        let mut entry = Entry { line: line.number, ..Entry::default() };
        self.identify(variant, &mut entry)?;
        entry.cost = self.cost(line)?;
        entry.on_hand = self.on_hand(line)?;
        if !mapping.has(Field::Title) {
            if entry.cost.is_none() && entry.on_hand.is_none() {
                self.notes.add("rows without a value, which change nothing", line.number);
            }
            return Ok(entry);
        }
        self.describe(variant, &mut entry)?;
        if mapping.has(Field::PerCustomer) {
            entry.per_customer = Some(values::limit(mapping.text(line, Field::PerCustomer).as_bytes())?);
        }
        entry.in_stock = self.flag(line, Field::InStock)?;
        let shares_stock = mapping.text(line, Field::Quantity).eq_ignore_ascii_case("parent")
            || mapping.has(Field::Type) && has_quantity(mapping.text(variant.parent, Field::Quantity));
        if entry.on_hand.is_none() && shares_stock {
            self.notes.add("variants that share their parent's stock, and need a count of their own", line.number);
            entry.in_stock = Some(false);
        }
        if matches!(&*plain(mapping.text(line, Field::Backorders)), "continue" | "true" | "1" | "notify") {
            self.notes.add("rows that allow backorders, which the store does not take", line.number);
        }
        entry.profile.tracked = self.tracked(line)?;
        entry.profile.on_sale = self.on_sale(variant)?;
        if entry.cost.is_none() && mapping.has_any(&[Field::Price, Field::Cost]) {
            self.notes.add("rows without a price, not on sale", line.number);
            entry.profile.on_sale = Some(false);
        }
        if !Profile::default().patched(&entry.profile).is_well_formed() {
            return Err(format!("options need distinct names, and at most {MAX_OPTION_BYTES} bytes in all"));
        }
        Ok(entry)
    }

    fn tracked(&self, line: &Line) -> Result<Option<bool>, String> {
        if self.mapping.follows(Rule::TrackerName) && self.mapping.has(Field::Tracked) {
            return Ok(Some(self.flag(line, Field::Tracked).map_or(true, |flag| flag == Some(true))));
        }
        if self.flag(line, Field::TrackedByDefault)? == Some(true) {
            Ok(Some(true))
        } else {
            self.flag(line, Field::Tracked)
        }
    }

    /// An item is on sale if neither its row nor its product's says otherwise.
    fn on_sale(&mut self, variant: Variant<'_>) -> Result<Option<bool>, String> {
        let mut on_sale = None;
        for line in [variant.line, variant.parent] {
            for (field, wanted) in [(Field::OnSale, true), (Field::Status, true), (Field::Archived, false)] {
                if let Some(flag) = self.flag(line, field)? {
                    on_sale = Some(on_sale != Some(false) && flag == wanted);
                }
            }
        }
        if on_sale == Some(false) {
            self.notes.add("drafts and unpublished rows, not on sale", variant.line.number);
        }
        Ok(on_sale.filter(|on_sale| !(*on_sale && variant.is_orphan)))
    }

    fn flag(&self, line: &Line, field: Field) -> Result<Option<bool>, String> {
        // Spreadsheets translate TRUE and FALSE when they save a file.
        const YES: &str = "true yes y x wahr vrai verdadero vero waar ja active enabled published publish unlisted visible instock \
                           available limitedavailability lowstock preorder backorder onbackorder availablefororder buildtoorder";
        const NO: &str = "false no n falsch faux falso onwaar nein inactive disabled draft archived private pending unpublished \
                          hidden outofstock soldout unavailable discontinued";
        let Some(cell) = self.mapping.cell(line, field) else { return Ok(None) };
        let word = plain(cell.text());
        match cell.text().trim_start_matches('\'').trim_end_matches(".0") {
            "1" => Ok(Some(true)),
            "0" => Ok(Some(false)),
            // WooCommerce's draft and pending, and Magento's disabled.
            "-1" | "2" if field == Field::OnSale => Ok(Some(false)),
            _ if field == Field::OnSale && word == "outofstock" || word == "inherit" => Ok(None),
            _ if YES.split(' ').any(|known| known == word) => Ok(Some(true)),
            _ if NO.split(' ').any(|known| known == word) => Ok(Some(false)),
            _ => {
                let skip = field.name().map(|name| format!(", or skip the column with --column {name}="));
                Err(format!("{}: write true or false{}", self.mapping.quote(cell), skip.unwrap_or_default()))
            }
        }
    }
}
