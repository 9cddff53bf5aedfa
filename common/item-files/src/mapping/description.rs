//! Describes to the user how a file was read: which columns have a meaning, and which were skipped.

use super::{
    Mapping, OptionName, languages,
    looks::{self, values},
    support,
};
use crate::{
    Notes, Options, Outline,
    mapping::{
        field::Field,
        formats::{Concern, Format, Rule},
    },
    messages::{escaping::shown, examples::examples, outline::key_of},
    reading::table::Line,
};

/// The maximum number of skipped columns that are listed, with example values, as candidates for one meaning.
const MAX_NAMED: usize = 40;

impl Mapping {
    fn list(&self, columns: impl Iterator<Item = usize>, most: usize) -> String {
        let names: Vec<_> = columns.map(|column| self.name_of(column)).collect();
        if names.len() > most {
            format!("{} and {} more", names[..most].join(", "), names.len() - most)
        } else {
            names.join(", ")
        }
    }

    pub fn found(&self) -> String {
        self.list(0..self.names.len(), 200)
    }

    pub(super) fn fill_in(&self, outline: &mut Outline) {
        let fields = self.fields.iter().filter_map(|(field, column)| Some((field.name()?.to_owned(), *column)));
        let attributes = self.attributes.iter().map(|(name, columns)| (format!("attribute:{name}"), columns[0]));
        outline.is_translated = self.is_translated;
        outline.format = Some(self.format.name);
        outline.meanings = fields.chain(attributes).collect();

        let columns = &mut outline.columns;
        columns.iter_mut().for_each(|column| column.meanings.clear());
        for field in self.fields.keys() {
            self.columns(*field).for_each(|at| columns[at].meanings.extend(field.name().map(Into::into)));
        }
        for (name, ats) in &self.attributes {
            ats.iter().for_each(|at| columns[*at].meanings.push(format!("attribute:{name}")));
        }
        for (name, at) in &self.options {
            if let OptionName::Fixed(name) = name
                && !name.is_empty()
            {
                columns[*at].meanings.push(format!("option:{name}"));
            }
        }
        for location in &self.location_columns {
            location.columns.iter().for_each(|at| columns[*at].meanings.push(format!("quantity:{}", location.name)));
        }
        for at in self.used() {
            if columns[at].meanings.is_empty() {
                columns[at].meanings.push("other".to_owned());
            }
        }
    }

    /// Whether every column of the file that has values is read under its usual name.
    pub(super) fn has_usual_columns(&self, options: &Options, outline: &Outline) -> bool {
        // A count sheet of this store names its items only for the person who counts.
        let is_label = |column: usize| self.has(Field::Expected) && self.names[column] == "label";
        !self.is_translated
            && options.columns.iter().all(|choice| self.is_usual(choice))
            && self.unused().all(|column| is_label(column) || outline.columns[column].examples.is_empty())
    }

    /// The field that a column's heading usually means. Other systems' exports have their own words, so only a field's
    /// exact name counts there.
    pub(super) fn usual_field(&self, column: usize) -> Option<Field> {
        let name = &self.names[column];
        let is_exact =
            |field: &Field| self.format.is_generic() || self.follows(Rule::Exact) || field.name() == Some(name);
        let mut declared = self.format.fields.iter().filter(|_| self.format.is_generic());
        let declared = declared.find(|(_, names)| Format::fits(&[names], &self.normalized[column..=column]));
        declared.map(|(field, _)| *field).or(Field::called(name).filter(is_exact))
    }

    /// Warns of readings that may be wrong, but do not stop the import.
    pub fn warn(&self, lines: &[Line], notes: &mut Notes) {
        if let Some(column) = self.repeating_title(lines) {
            let name = self.quoted(&[column], "");
            notes.caution(format!("{name} is taken as the title, although most of its values repeat"));
        }
        // A delivery, a count and a price list skip most columns on purpose.
        let skipped = self.unused().filter(|_| !self.is_delivery && !self.only_updates);
        for column in skipped.filter(|column| lines.iter().any(|line| !line.text(*column).is_empty())) {
            let name = self.quoted(&[column], "");
            let key = key_of(&self.names, column);
            match self.usual_field(column).filter(|field| !self.is_chosen(*field)) {
                _ if self.unchanged.contains(&column) && self.format.is_generic() => {
                    notes.caution(format!(
                        "{name} is skipped, because a file without titles changes only stock and prices"
                    ));
                }
                Some(Field::Price) if self.follows(Rule::Exact) => {
                    let why = "the file has both cost and price, and items sell at cost, in minor units";
                    notes.caution(why).offer("column", &format!("price={key}"), "to sell at price");
                }
                // Offering to read this column would sell items at their purchase price in cents.
                Some(Field::Cost) => {
                    let why = format!("the column {name} is skipped, as what the shop pays");
                    notes.caution(why).offer("column", &format!("none={key}"), "to confirm that");
                }
                field => {
                    let Some(field) = field.and_then(Field::name) else { continue };
                    let why = format!("the column {name} is skipped");
                    notes.caution(why).offer("column", &format!("{field}={key}"), &format!("to read {name}"));
                }
            }
        }
    }

    /// Tells the user which format, columns and location were recognised.
    pub fn describe(&self) -> Notes {
        let mut notes = Notes::default();
        let mut format = format!("read as {}", self.format.name);
        let is_guessed = self.format.is_generic();
        if is_guessed {
            let pair = |(field, column): (&Field, &usize)| Some(format!("{}={}", field.name()?, self.name_of(*column)));
            format += &format!(" with {}", self.fields.iter().filter_map(pair).collect::<Vec<_>>().join(", "));
        }
        notes.say(format);
        if let Some(name) = self.location.as_ref().filter(|name| !name.is_empty()) {
            notes.say(format!("the location is {}", shown(name)));
        }
        if let Ok(Some(code)) = &self.destination {
            notes.say(format!("the stock is that of the store's location {code}"));
        }
        notes.absorb(self.remarks.clone());
        if self.is_title_key && !self.is_delivery {
            notes.say(
                "titles identify the items, so a later file with a changed title adds an item: SKUs are a better key",
            );
        }
        let skipped = self.list(self.skipped(), if is_guessed { 40 } else { 5 });
        if !skipped.is_empty() {
            notes.say(format!("columns that were skipped: {skipped}"));
        }
        let foreign = self.list(self.unused().filter(|column| languages::knows(&self.names[*column])), 40);
        if is_guessed && !self.is_translated && !foreign.is_empty() {
            let note = notes.say(format!("headings in another language were not translated: {foreign}"));
            note.offer("headers", "translated", "to read those columns too");
        }
        if self.has(Field::Held) && self.has(Field::Quantity) && self.location_columns.is_empty() {
            notes.say("the units on hand of each item are its quantity plus held; no holds are created");
        }
        notes
    }

    /// The quoted names of the columns read as price, as stock and as barcode. Empty columns are omitted if another
    /// column with the same meaning has values.
    pub fn essential_columns(&self, lines: &[Line]) -> [String; 3] {
        use Field::*;
        let of = |fields: &[Field]| fields.iter().flat_map(|field| self.columns(*field)).collect::<Vec<_>>();
        let mut stock = of(&[Quantity, NewQuantity, OnHand, Held]);
        if !self.location_columns.is_empty() {
            stock = self.location_columns.iter().flat_map(|location| location.columns.clone()).collect();
        }
        [of(&[Cost, Price, LocalPrice, SalePrice]), stock, of(&[Barcode])].map(|mut columns| {
            let is_filled = |column: &usize| lines.iter().any(|line| !line.text(*column).is_empty());
            if columns.iter().any(is_filled) {
                columns.retain(is_filled);
            }
            self.quoted(&columns, " and ")
        })
    }

    /// Sentences that list the skipped columns that could be the price, the stock or the barcode, with example values.
    pub fn skipped_candidates(&self, lines: &[Line], options: &Options) -> Vec<String> {
        let is_generic = self.format.is_generic();
        let could_be = |concern, name: &str, values: &[&str]| {
            let is_named = looks::is_named(name, concern)
                || support::is_name_of(name, concern)
                || concern == Concern::Price && looks::is_named(name, Concern::SalePrice);
            is_named && values.iter().any(|text| looks::is_price(text))
                || is_generic && looks::may_be(name, values, concern)
        };
        let mut found: [Vec<String>; 3] = Default::default();
        for column in self.unused() {
            let name = &self.names[column];
            let values = values(lines, column);
            let fits = [
                options.reads_prices() && could_be(Concern::Price, name, &values),
                options.reads_stock() && could_be(Concern::Stock, name, &values),
                !self.only_updates && looks::may_be_barcode(name, &values),
            ];
            for (list, _) in found.iter_mut().zip(fits).filter(|(_, fits)| *fits && !values.is_empty()) {
                list.push(format!("{} ({})", self.quoted(&[column], ""), examples(lines, column).join("; ")));
            }
        }
        let lists = ["price", "stock", "barcode"].into_iter().zip(found).filter(|(_, list)| !list.is_empty());
        let sentences = lists.map(|(meaning, list)| {
            let rest = if list.len() > MAX_NAMED { ", and more" } else { "" };
            format!("skipped, but could be the {meaning}: {}{rest}", list[..list.len().min(MAX_NAMED)].join(", "))
        });
        sentences.collect()
    }

    /// The quoted name of a generic table's quantity column, if it could hold the units of a delivery instead of a
    /// stock count.
    pub fn ambiguous_quantities(&self) -> Option<String> {
        let is_open = self.format.is_generic() && !self.is_delivery && !self.is_shelf;
        let column = self.fields.get(&Field::Quantity)?;
        (is_open && !support::speaks_of_holdings(&self.names[*column])).then(|| self.quoted(&[*column], ""))
    }
}
