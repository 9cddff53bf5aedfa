//! Decides what each column means, from the format's declaration and the user's choices.

mod locations;

use std::collections::BTreeMap;

use catalog_model::v2::MAX_NAMED_TEXTS;

use crate::{
    ColumnChoice, Options,
    field::{Field, Target},
    formats::{FORMATS, Format, Rule, Variants},
    header::plain,
    remarks::{COST_AND_PRICE, shown},
    table::{Cell, Line},
};

/// Where an option has its name.
#[derive(Debug)]
pub enum OptionName {
    Fixed(String),
    Column(usize),
}

/// The meanings of a file's columns.
#[derive(Debug)]
pub struct Mapping {
    pub format: &'static Format,
    pub names: Vec<String>,
    normalized: Vec<String>,
    pub fields: BTreeMap<Field, usize>,
    /// Columns that give the topic where its own is empty.
    pub other_topics: Vec<usize>,
    /// Each option, with the column of its value.
    pub options: Vec<(OptionName, usize)>,
    pub attributes: BTreeMap<String, Vec<usize>>,
    location: Option<String>,
}

/// The currency in a column's name, as in `Price (EUR)` or `Price €`.
pub fn currency_in(name: &str) -> Option<&str> {
    let last = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).skip(1).last();
    let code = last.filter(|word| money::Currency::from_code(word).is_some());
    code.or_else(|| name.matches(|c| money::is_symbol(c) || c == '¢').next())
}

/// A column's name as it is compared: without case, punctuation, a price's currency, and the `g:` of feeds.
pub fn normalize(name: &str) -> String {
    let whole = plain(name.strip_prefix("g:").unwrap_or(name));
    let price =
        currency_in(name).and_then(|code| whole.strip_suffix(&plain(code))).filter(|rest| rest.ends_with("price"));
    price.unwrap_or(&whole).to_owned()
}

impl Mapping {
    /// Also removes the rows of other locations.
    pub fn new(names: Vec<String>, lines: &mut Vec<Line>, options: &Options) -> Result<Self, String> {
        let normalized: Vec<_> = names.iter().map(|name| normalize(name)).collect();
        let has = |names: &&str| names.split('|').any(|name| normalized.contains(&plain(name)));
        let format =
            FORMATS.into_iter().find(|format| format.signature.iter().all(has)).expect("the last one fits always");
        let (fields, other_topics, attributes) = Default::default();
        let mut mapping =
            Self { format, names, normalized, fields, other_topics, options: Vec::new(), attributes, location: None };
        let is_chosen = |field| options.columns.iter().any(|choice| choice.target == Target::Field(field));
        mapping.declare(is_chosen)?;
        if format.signature.is_empty() {
            mapping.disambiguate(lines, options.location.is_some());
        }
        for choice in &options.columns {
            mapping.choose(choice, is_chosen)?;
        }
        mapping.locate(lines, options.location.as_deref(), is_chosen)?;
        mapping.check(is_chosen).map_err(|why| format!("{why}; the columns are: {}", mapping.found()))?;
        Ok(mapping)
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

    pub fn has_options(&self) -> bool {
        !self.options.is_empty() || self.has_any(&[Field::Variation, Field::OptionValues, Field::Options])
    }

    /// A cell with a visible value.
    pub fn cell<'a>(&self, line: &'a Line, field: Field) -> Option<&'a Cell> {
        line.cell(*self.fields.get(&field)?).filter(|cell| !cell.text().is_empty())
    }

    pub fn text<'a>(&self, line: &'a Line, field: Field) -> &'a str {
        self.cell(line, field).map_or("", Cell::text)
    }

    /// The start of a message about a cell.
    pub fn quote(&self, cell: &Cell) -> String {
        format!("{} is \"{}\"", shown(&self.names[cell.column]), shown(cell.text()))
    }

    /// The columns with any of these names, in the order of the names.
    fn find(&self, names: &str) -> Vec<usize> {
        let named = |name: String| (0..self.names.len()).filter(move |column| self.normalized[*column] == name);
        names.split('|').map(plain).flat_map(named).collect()
    }

    fn declare(&mut self, is_chosen: impl Fn(Field) -> bool) -> Result<(), String> {
        for &(field, names) in self.format.fields.iter().filter(|(field, _)| !is_chosen(*field)) {
            let columns = self.find(names);
            let Some((&first, others)) = columns.split_first() else { continue };
            if let Some(second) = others.first().filter(|second| self.normalized[**second] == self.normalized[first]) {
                let choose =
                    field.name().map(|name| format!(", or add --column {name}={} or {name}={}", first + 1, second + 1));
                let name = shown(&self.names[first]);
                return Err(format!("the column {name} is there twice: remove one{}", choose.unwrap_or_default()));
            }
            self.fields.insert(field, first);
            if field == Field::Topic {
                self.other_topics = others.to_vec();
            }
        }
        for (attribute, names) in self.format.attributes {
            let columns = self.find(names);
            self.attributes.extend((!columns.is_empty()).then(|| ((*attribute).to_owned(), columns)));
        }
        for (option, names) in self.format.named_options {
            self.options
                .extend(self.find(names).first().map(|value| (OptionName::Fixed((*option).to_owned()), *value)));
        }
        let Some(patterns) = self.format.numbered_options else { return Ok(()) };
        for number in 1..=MAX_NAMED_TEXTS.min(self.names.len()) {
            let [name, value] =
                patterns.map(|name| self.find(&name.replace('#', &number.to_string())).first().copied());
            let name = name.map_or(OptionName::Fixed(String::new()), OptionName::Column);
            self.options.extend(value.map(|value| (name, value)));
        }
        Ok(())
    }

    /// Settles the names that mean different things in different people's tables.
    fn disambiguate(&mut self, lines: &[Line], wants_location: bool) {
        if self.fields.get(&Field::Product) == self.fields.get(&Field::Title) {
            self.fields.remove(&Field::Product);
        }
        let is_count = |text: &str| text.contains(|c: char| c.is_ascii_digit()) && !matches!(text, "0" | "1");
        if lines.iter().any(|line| is_count(self.text(line, Field::InStock)))
            && let Some(column) = self.fields.remove(&Field::InStock)
        {
            self.fields.entry(Field::Quantity).or_insert(column);
        }
        // In a list of products that names each once, a location is a shelf.
        let mut keys = std::collections::HashSet::new();
        let key =
            |line| [Field::ItemNumber, Field::SourceId, Field::Sku, Field::Barcode].map(|field| self.text(line, field));
        if self.has(Field::Location)
            && self.has(Field::Title)
            && !wants_location
            && lines.iter().all(|line| keys.insert(key(line)))
        {
            self.fields.remove(&Field::Location);
        }
    }

    fn column_of(&self, choice: &ColumnChoice) -> Result<usize, String> {
        let exact: Vec<_> = (0..self.names.len()).filter(|column| self.names[*column] == choice.column).collect();
        let columns = match choice.position().filter(|column| *column < self.names.len()) {
            Some(column) => vec![column],
            None if exact.is_empty() => self.find(&choice.column),
            None => exact,
        };
        match columns[..] {
            [column] => Ok(column),
            [] => Err(format!("there is no column {}; the columns are: {}", shown(&choice.column), self.found())),
            _ => Err(format!("the column {} is there twice: give --column its position", shown(&choice.column))),
        }
    }

    fn choose(&mut self, choice: &ColumnChoice, is_chosen: impl Fn(Field) -> bool) -> Result<(), String> {
        use Field::*;
        let column = (!choice.column.is_empty()).then(|| self.column_of(choice)).transpose()?;
        // A column loses its usual meaning, except that a title or barcode can serve as a key too.
        let is_key = matches!(choice.target, Target::Field(Sku | SourceId | Product));
        self.fields.retain(|field, at| Some(*at) != column || is_chosen(*field) || is_key && *field != ItemNumber);
        match (&choice.target, column) {
            (Target::Field(field), Some(column)) => {
                let rivals: &[Field] = match field {
                    Price => &[Cost],
                    Cost => &[Price, SalePrice],
                    Quantity => &[OnHand],
                    OnHand => &[Quantity],
                    _ => &[],
                };
                self.fields.retain(|field, _| !rivals.contains(field));
                self.fields.insert(*field, column);
            }
            (Target::Field(field), None) => _ = self.fields.remove(field),
            (Target::Attribute(name), Some(column)) => _ = self.attributes.insert(name.clone(), vec![column]),
            (Target::Attribute(name), None) => _ = self.attributes.remove(name),
            (Target::Option(name), _) => {
                self.options.retain(|(known, at)| {
                    Some(*at) != column && !matches!(known, OptionName::Fixed(known) if known == name)
                });
                self.options.extend(column.map(|column| (OptionName::Fixed(name.clone()), column)));
            }
        }
        Ok(())
    }

    fn check(&mut self, is_chosen: impl Fn(Field) -> bool) -> Result<(), &'static str> {
        use Field::*;
        let has_price = self.has_any(&[Cost, Price, SalePrice, LocalPrice]);
        let has_stock = self.has_any(&[Quantity, OnHand, NewQuantity]);
        let has_handle = self.has(Product) && self.format.variants != Variants::NamedParent;
        if !self.has_any(&[ItemNumber, SourceId, Sku]) && !has_handle {
            let barcode = self.fields.get(&Barcode).ok_or(
                "no column identifies the items: add --column sku=COLUMN, and likewise title, price and quantity where they have \
                 other names; without a header, give positions, as in --column sku=1",
            )?;
            self.fields.insert(Sku, *barcode);
        }
        if !has_price && !is_chosen(Price) && !self.find("cost").is_empty() && (self.has(Title) || !has_stock) {
            return Err(
                "there is no price, and without all of item_number,title,topic,cost,quantity, cost is what the shop pays: \
                        add --column price=COLUMN for prices such as 12.50, --column cost=cost for prices such as 1250, or \
                        --column price= for none",
            );
        }
        if !self.has(Title) {
            if !has_price && !has_stock {
                return Err(
                    "there is no title, price or stock: add --column title=COLUMN, price=COLUMN or quantity=COLUMN",
                );
            }
            // Such a file is applied without being asked to update, so it changes only stock and prices.
            let others = [Barcode, Topic, PerCustomer, Tracked, InStock, OnSale, Status, Archived, Attributes];
            self.fields.retain(|field, _| !others.contains(field));
            self.attributes.clear();
            self.other_topics.clear();
        }
        Ok(())
    }

    fn unused(&self) -> impl Iterator<Item = usize> {
        let mut used: Vec<usize> =
            self.fields.values().chain(self.attributes.values().flatten()).chain(&self.other_topics).copied().collect();
        for (name, value) in &self.options {
            used.extend([*value, if let OptionName::Column(column) = name { *column } else { *value }]);
        }
        (0..self.names.len()).filter(move |column| !used.contains(column))
    }

    fn list(&self, columns: impl Iterator<Item = usize>, most: usize) -> String {
        let name =
            |at: usize| if self.names[at].is_empty() { format!("column {}", at + 1) } else { shown(&self.names[at]) };
        let names: Vec<_> = columns.map(name).collect();
        if names.len() > most {
            format!("{} and {} more", names[..most].join(", "), names.len() - most)
        } else {
            names.join(", ")
        }
    }

    pub fn found(&self) -> String {
        self.list(0..self.names.len(), 200)
    }

    /// What was recognised, each a sentence.
    pub fn describe(&self) -> Vec<String> {
        let mut sentences = vec![format!("read as {}", self.format.name)];
        let is_guessed = self.format.signature.is_empty();
        if is_guessed {
            let pair =
                |(field, column): (&Field, &usize)| Some(format!("{}={}", field.name()?, shown(&self.names[*column])));
            sentences[0] += &format!(" with {}", self.fields.iter().filter_map(pair).collect::<Vec<_>>().join(", "));
        }
        sentences.extend(
            self.location.iter().filter(|name| !name.is_empty()).map(|name| format!("the location is {}", shown(name))),
        );
        let skipped = self.list(self.unused(), if is_guessed { 40 } else { 5 });
        if !skipped.is_empty() {
            sentences.push(format!("columns that were skipped: {skipped}"));
        }
        if self.follows(Rule::Exact) && self.has(Field::Cost) && !self.find("price").is_empty() {
            sentences.push(COST_AND_PRICE.to_owned());
        }
        if self.has(Field::Held) && self.has(Field::Quantity) {
            sentences
                .push("the units on hand of each item are its quantity plus held; no holds are created".to_owned());
        }
        sentences
    }
}
