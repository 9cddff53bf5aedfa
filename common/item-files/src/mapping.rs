//! Decides what each column means, from the format's declaration and the user's choices.

mod assignment;
mod choices;
mod description;
mod destination;
mod doubts;
pub mod field;
pub mod formats;
mod generic;
mod identity;
mod kits;
pub mod languages;
pub mod location_codes;
mod locations;
pub mod looks;
mod offers;
mod prices;
pub mod sheet;
mod support;
mod variants;

use std::collections::{BTreeMap, HashMap, HashSet};

use catalog_model::v2::{self, LocationCode};

pub use self::locations::LocationColumns;
use crate::{
    AllLocations, Code, ColumnChoice, Faults, Notes, Options, Outline, Places, Unreadable,
    mapping::{
        field::{Field, Target},
        formats::{FORMATS, Format, Rule, UNREADABLE, Variants, woocommerce},
    },
    messages::escaping::shown,
    reading::{
        header::plain,
        table::{Cell, Line},
    },
};

/// Where the name of a variant's option comes from: a fixed text, or the cell in a column.
#[derive(Debug)]
pub enum OptionName {
    Fixed(String),
    Column(usize),
}

/// The headings of a file's columns.
#[derive(Debug, Clone)]
pub struct Headings {
    pub names: Vec<String>,
    /// The header's line number.
    pub line: u64,
    /// How many of the last `names` are columns that the import has added.
    pub added: usize,
    pub places: Places,
}

/// The meanings of a file's columns.
#[derive(Debug)]
pub struct Mapping {
    pub format: &'static Format,
    /// How variants find their product's row. This is the format's way, unless the rows reveal another.
    pub variants: Variants,
    /// The titles that several variants share, in a table that has no column of handles.
    pub product_titles: HashSet<String>,
    pub is_delivery: bool,
    /// Whether the user has said that the file is a price list or a count.
    only_updates: bool,
    is_probe: bool,
    pub names: Vec<String>,
    normalized: Vec<String>,
    pub places: Places,
    /// The columns that get a meaning only from the user, and raise no question.
    ignored: Vec<usize>,
    /// The remarks in the barcode columns, each with its number of items.
    pub false_barcodes: HashMap<String, usize>,
    /// Whether the SKUs of a count or a price list come from its barcode column.
    pub is_barcode_key: bool,
    /// The column that would have been the items' key as their SKU, if its values did not repeat.
    repeating_sku: Option<usize>,
    /// The columns whose fields a file without titles does not change.
    unchanged: Vec<usize>,
    /// What was decided by the rows' values.
    remarks: Notes,
    pub fields: BTreeMap<Field, usize>,
    /// Further columns for a field, which supply its value in rows where its main column is empty.
    fallbacks: BTreeMap<Field, Vec<usize>>,
    /// The name of each option of a variant, with the column of its value.
    pub options: Vec<(OptionName, usize)>,
    pub attributes: BTreeMap<String, Vec<usize>>,
    /// The fields that the user has decided with `--column`, whether by naming a column or by choosing no column.
    chosen: Vec<Field>,
    /// The fields for which the user has named a column.
    named: Vec<Field>,
    /// All columns that the format has for stock, at any location, whether or not they are read.
    pub stock_columns: Vec<usize>,
    /// Whether titles are used as the items' keys, because the file has no other key.
    pub is_title_key: bool,
    is_translated: bool,
    /// Whether some item numbers have leading zeros. The numbers then also become SKUs, which can keep the zeros.
    pub are_numbers_codes: bool,
    /// How the stock of several locations is imported. `None` if only one location is read.
    pub all_locations: Option<AllLocations>,
    /// The locations that have stock columns of their own. Empty unless `all_locations` is set.
    pub location_columns: Vec<LocationColumns>,
    /// Whether the quantities were counted on the shelf, and so include units that are sold but not yet shipped.
    pub is_shelf: bool,
    /// Whether the quantities are known to exclude units that are sold but not yet shipped.
    pub is_without_committed: bool,
    /// The store's location that receives all of the file's stock, or `None` if no location is specified. An error is
    /// reported only if stock is written.
    pub destination: Result<Option<LocationCode>, Faults>,
    /// The name of the one location in the file whose stock is read.
    location: Option<String>,
}

/// The currency in a column's name, as in `Price (EUR)` or `Price €`.
pub fn currency_in(name: &str) -> Option<&str> {
    let last = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).skip(1).last();
    let code = last.filter(|word| money::Currency::from_code(word).is_some());
    code.or_else(|| name.matches(|c| money::is_symbol(c) || c == '¢').next())
}

/// Normalizes a column's name for comparison: removes case, punctuation, the currency after `price`, and the prefix
/// `g:` of feeds.
pub fn normalize(name: &str) -> String {
    let whole = plain(name.strip_prefix("g:").unwrap_or(name));
    let price =
        currency_in(name).and_then(|code| whole.strip_suffix(&plain(code))).filter(|rest| rest.ends_with("price"));
    price.unwrap_or(&whole).to_owned()
}

impl Mapping {
    /// Recognises the format and assigns meanings to the columns. If only one location is read, removes the rows of
    /// other locations from `lines`.
    pub fn new(
        Headings { names, line: header, added, places }: Headings,
        lines: &mut Vec<Line>,
        options: &Options,
        store: &[v2::Location],
        outline: &mut Outline,
    ) -> Result<Self, Faults> {
        let refuse = |why| Faults::from(Unreadable { line: header, why });
        let mut normalized: Vec<_> = names.iter().map(|name| normalize(name)).collect();
        let recognise = |normalized: &[String]| {
            let fits =
                |format: &&Format| Format::fits(format.signature, normalized) && !format.is_contradicted(normalized);
            FORMATS.into_iter().find(fits).expect("the last format always fits")
        };
        let mut format = recognise(&normalized);
        if (format.is_generic()
            || format.variants == Variants::NamedParent && !normalized.contains(&plain("Regular price")))
            && let Some(english) = woocommerce::translate(&names, &normalized, lines)
        {
            format = recognise(&english);
            normalized = english;
        }
        if let Some((_, what)) = UNREADABLE.iter().find(|(signature, _)| Format::fits(signature, &normalized))
            && options.columns.is_empty()
        {
            return Err(refuse(format!("this is {what}")));
        }
        let field_of =
            |choice: &ColumnChoice| if let Target::Field(field) = choice.target { Some(field) } else { None };
        let mut mapping = Self {
            format,
            variants: format.variants,
            product_titles: HashSet::new(),
            is_delivery: options.is_delivery(),
            only_updates: options.only_updates(),
            is_probe: options.is_probe,
            ignored: (names.len() - added..names.len()).collect(),
            names,
            normalized,
            places,
            false_barcodes: HashMap::new(),
            is_barcode_key: false,
            repeating_sku: None,
            unchanged: Vec::new(),
            remarks: Notes::default(),
            fields: BTreeMap::new(),
            fallbacks: BTreeMap::new(),
            options: Vec::new(),
            attributes: BTreeMap::new(),
            chosen: options.columns.iter().filter_map(field_of).collect(),
            named: Vec::new(),
            stock_columns: Vec::new(),
            is_title_key: false,
            is_translated: false,
            are_numbers_codes: false,
            all_locations: None,
            location_columns: Vec::new(),
            is_shelf: false,
            is_without_committed: false,
            destination: Ok(None),
            location: None,
        };
        let assigned = mapping.assign(header, lines, options, store);
        let is_unusual = outline.needs_review || assigned.is_err();
        let fill_in = |mapping: &Self, outline: &mut Outline| {
            mapping.fill_in(outline);
            outline.needs_review = format.is_generic() && (is_unusual || !mapping.has_usual_columns(options, outline));
        };
        // Fill in the outline now, so that an error or a question comes with the meanings found so far.
        fill_in(&mapping, outline);
        assigned?;
        let ask = |(why, remedies)| Faults::question(Code::Location, header, why, remedies);
        let options = &mapping.with_store_locations(lines, options, store);
        outline.locations = mapping.location_names(lines);
        mapping.stock_columns = mapping.all_stock_columns();
        mapping.locate(lines, options).map_err(ask)?;
        mapping.destination = mapping.find_destination(options, store).map_err(ask);
        mapping.settle_count(options).map_err(refuse)?;
        if format.is_generic() {
            mapping.settle_sku(lines, options);
            mapping.find_false_barcodes(lines);
        }
        if let Err(why) = mapping.find_key(lines) {
            let why = format!("{why}; the columns are: {}", mapping.found());
            return Err(Faults::question(Code::NoMeanings, header, why, Vec::new()));
        }
        mapping.settle_parts(lines);
        mapping.limit_if_delivery();
        mapping.limit_if_partial(options);
        fill_in(&mapping, outline);
        Ok(mapping)
    }

    pub fn is_chosen(&self, field: Field) -> bool {
        self.chosen.contains(&field)
    }

    pub fn follows(&self, rule: Rule) -> bool {
        self.format.rules.contains(&rule)
    }

    pub fn has(&self, field: Field) -> bool {
        self.fields.contains_key(&field)
    }

    pub fn has_any(&self, fields: &[Field]) -> bool {
        fields.iter().any(|field| self.has(*field))
    }

    /// Whether the file can only change the stock or the prices of existing items.
    pub fn is_partial(&self) -> bool {
        self.only_updates || !self.has(Field::Title)
    }

    pub fn has_prices(&self) -> bool {
        self.has_any(&[Field::Cost, Field::Price, Field::SalePrice, Field::LocalPrice])
    }

    pub fn has_stock(&self) -> bool {
        self.has_any(&[Field::Quantity, Field::OnHand, Field::NewQuantity]) || !self.location_columns.is_empty()
    }

    /// Whether all locations are read, from a file that has a row for each item and location.
    pub fn has_location_rows(&self) -> bool {
        self.all_locations.is_some() && self.location_columns.is_empty()
    }

    pub fn has_options(&self) -> bool {
        !self.options.is_empty()
            || self.has_any(&[Field::Variation, Field::OptionValues, Field::OptionList, Field::Options])
    }

    /// The cell of `field` in a row, or `None` if the file lacks the field or the cell is blank.
    pub fn cell<'a>(&self, line: &'a Line, field: Field) -> Option<&'a Cell> {
        let filled = |column: &usize| line.cell(*column).filter(|cell| !cell.text().is_empty());
        filled(self.fields.get(&field)?).or_else(|| self.fallbacks.get(&field)?.iter().find_map(filled))
    }

    /// The columns of a field, the preferred one first.
    pub fn columns(&self, field: Field) -> impl Iterator<Item = usize> + Clone {
        let fallbacks = if self.has(field) { self.fallbacks.get(&field) } else { None };
        self.fields.get(&field).into_iter().chain(fallbacks.into_iter().flatten()).copied()
    }

    pub fn text<'a>(&self, line: &'a Line, field: Field) -> &'a str {
        self.cell(line, field).map_or("", Cell::text)
    }

    /// The name of a row's item, for messages: its title, or else its SKU or another identifier.
    pub fn label<'a>(&self, line: &'a Line) -> &'a str {
        let fields = [Field::Title, Field::Sku, Field::Product, Field::Variation, Field::ItemNumber];
        fields.into_iter().find_map(|field| self.cell(line, field)).map_or("", Cell::text)
    }

    /// Formats `COLUMN is "VALUE"`, to begin a message about a cell.
    pub fn quote(&self, cell: &Cell) -> String {
        format!("{} is \"{}\"", self.name_of(cell.column), shown(cell.text()))
    }

    /// A column's heading for a message, or its position if it has none.
    pub fn name_of(&self, column: usize) -> String {
        if self.names[column].is_empty() { format!("column {}", column + 1) } else { shown(&self.names[column]) }
    }

    /// Whether a cell is in a column with this name.
    pub fn is_in(&self, cell: &Cell, name: &str) -> bool {
        self.normalized[cell.column] == plain(name)
    }

    /// The columns that have any of these `|`-separated names, in the order of the names, except the ignored ones.
    fn find(&self, names: &str) -> Vec<usize> {
        let named = |name: String| (0..self.names.len()).filter(move |column| self.normalized[*column] == name);
        names.split('|').map(plain).flat_map(named).filter(|column| !self.ignored.contains(column)).collect()
    }

    fn is_filled(&self, field: Field, lines: &[Line]) -> bool {
        lines.iter().any(|line| self.cell(line, field).is_some())
    }

    /// For a delivery, drops all fields except keys and quantities, because a delivery note has the supplier's prices
    /// and titles.
    fn limit_if_delivery(&mut self) {
        use Field::*;
        if self.is_delivery {
            let keys = [ItemNumber, SourceId, Sku, Barcode, Product, Variation, OptionNames, OptionValues, OptionList];
            let others = [Quantity, OnHand, Location, Type, RowKind];
            self.fields.retain(|field, _| {
                keys.contains(field) || others.contains(field) || *field == Title && self.is_title_key
            });
            self.attributes.clear();
        }
    }

    /// For a price list, a count or a file without titles, drops all fields except keys, stock and prices. A title
    /// stays, to check that a row is about its item.
    fn limit_if_partial(&mut self, options: &Options) {
        use Field::*;
        if !options.reads_prices() {
            self.fields.retain(|field, _| !matches!(field, Cost | Price | SalePrice | LocalPrice | Currency));
        }
        if !options.reads_stock() {
            self.fields.retain(|field, _| !matches!(field, Quantity | NewQuantity | OnHand | Held | Expected));
            self.location_columns.clear();
        }
        if self.is_partial() && !self.is_delivery {
            self.is_barcode_key = self.has(Barcode) && self.fields.get(&Barcode) == self.fields.get(&Sku);
            let others =
                [Barcode, Topic, PerCustomer, Tracked, InStock, OnSale, Status, Archived, OpensAt, Attributes, Parts];
            let is_dropped = |field: &Field| others.contains(field) || matches!(field, Plain(_));
            self.unchanged = self.fields.iter().filter(|(field, _)| is_dropped(field)).map(|(_, at)| *at).collect();
            self.fields.retain(|field, _| !is_dropped(field));
            self.attributes.clear();
        }
    }

    /// The columns that are read.
    pub fn used(&self) -> Vec<usize> {
        let mut used: Vec<_> = self.fields.keys().flat_map(|field| self.columns(*field)).collect();
        used.extend(self.attributes.values().flatten());
        for location in &self.location_columns {
            used.extend(location.columns.iter().chain(&location.priority).chain(&location.unsold));
        }
        for (name, value) in &self.options {
            used.extend([*value, if let OptionName::Column(column) = name { *column } else { *value }]);
        }
        used
    }

    /// The skipped columns that may still get a meaning, or raise a question.
    fn unused(&self) -> impl Iterator<Item = usize> {
        self.skipped().filter(|column| !self.ignored.contains(column))
    }

    fn skipped(&self) -> impl Iterator<Item = usize> {
        let used = self.used();
        (0..self.names.len()).filter(move |column| !used.contains(column))
    }
}
