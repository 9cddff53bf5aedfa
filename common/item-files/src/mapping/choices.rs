//! Applies the user's `--column` choices to the mapping.

use catalog_model::v2::Sells;

use super::{LocationColumns, Mapping, OptionName, looks};
use crate::{
    ColumnChoice,
    mapping::field::{Field, Target},
    messages::{escaping::shown, outline::sheets_with},
    reading::{header::plain, table::Line},
};

impl Mapping {
    fn column_of(&self, choice: &ColumnChoice) -> Result<usize, String> {
        let exact: Vec<_> = (0..self.names.len()).filter(|column| self.names[*column] == choice.column).collect();
        let columns = match choice.position().filter(|column| *column < self.names.len()) {
            Some(column) => vec![column],
            None if exact.is_empty() => {
                let is_named = |name: &str, column: usize| plain(name) == self.normalized[column];
                (0..self.names.len()).filter(|at| choice.column.split('|').any(|name| is_named(name, *at))).collect()
            }
            None => exact,
        };
        match columns[..] {
            [column] => Ok(column),
            [] => Err(format!("there is no column {}; the columns are: {}", shown(&choice.column), self.found())),
            _ => Err(format!("the column {} is there twice: name it by its position", shown(&choice.column))),
        }
    }

    /// Keeps the columns that the user has given no meaning from getting one by their headings or values.
    pub(super) fn ignore(&mut self, choices: &[ColumnChoice]) -> Result<(), String> {
        for choice in choices.iter().filter(|choice| choice.target == Target::Nothing && !choice.column.is_empty()) {
            self.ignored.push(self.column_of(choice)?);
        }
        Ok(())
    }

    /// Whether a choice gives a column the meaning that its heading usually has.
    pub(super) fn is_usual(&self, choice: &ColumnChoice) -> bool {
        let usual = self.column_of(choice).ok().and_then(|column| self.usual_field(column));
        choice.column.is_empty() || usual.is_some_and(|field| choice.target == Target::Field(field))
    }

    /// Whether `column` has values, and only in sheets where no column of `field` has any. It can then have the same
    /// meaning.
    pub(super) fn is_apart(&self, column: usize, field: Field, lines: &[Line]) -> bool {
        let own = sheets_with(column, lines, &self.places);
        let shares = |other| sheets_with(other, lines, &self.places).iter().any(|sheet| own.contains(sheet));
        !own.is_empty() && self.has(field) && !self.columns(field).any(shares)
    }

    /// Reads the barcodes of further sheets that spell the heading differently.
    pub(super) fn join_barcodes_of_sheets(&mut self, lines: &[Line]) {
        for column in Vec::from_iter(self.unused().filter(|_| !self.places.is_empty())) {
            if looks::may_be_barcode(&self.names[column], &[]) && self.is_apart(column, Field::Barcode, lines) {
                self.fallbacks.entry(Field::Barcode).or_default().push(column);
            }
        }
    }

    pub(super) fn choose(&mut self, choice: &ColumnChoice, lines: &[Line]) -> Result<(), String> {
        use Field::*;
        if choice.target == Target::Nothing {
            return Ok(());
        }
        let column = (!choice.column.is_empty()).then(|| self.column_of(choice)).transpose()?;
        // The chosen column loses its previous meaning, except that a column such as the title or barcode can also
        // serve as a key.
        let is_key = matches!(choice.target, Target::Field(Sku | SourceId | Product));
        self.fields
            .retain(|field, at| Some(*at) != column || self.chosen.contains(field) || is_key && *field != ItemNumber);
        match (&choice.target, column) {
            (Target::Field(field), Some(column))
                if self.named.contains(field)
                    && self.has(*field)
                    && self.columns(*field).all(|other| other != column) =>
            {
                if !self.is_apart(column, *field, lines) {
                    let both = self.quoted(&[self.fields[field], column], " and ");
                    let name = field.name().unwrap_or_default();
                    return Err(format!("{both} both have the meaning {name}: give it to one of them"));
                }
                self.fallbacks.entry(*field).or_default().push(column);
            }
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
                self.named.push(*field);
            }
            (Target::Field(field), None) => _ = self.fields.remove(field),
            (Target::Attribute(name), Some(column)) => _ = self.attributes.insert(name.clone(), vec![column]),
            (Target::Attribute(name), None) => _ = self.attributes.remove(name),
            (Target::StockAt(name), _) => {
                self.location_columns.retain(|known| known.name != *name && Some(known.columns[0]) != column);
                self.location_columns.extend(column.map(|column| LocationColumns {
                    name: name.clone(),
                    sells: Sells::Always,
                    columns: vec![column],
                    priority: None,
                    unsold: None,
                }));
            }
            (Target::Nothing, _) => {}
            (Target::Option(name), _) => {
                self.options.retain(|(known, at)| {
                    Some(*at) != column && !matches!(known, OptionName::Fixed(known) if known == name)
                });
                self.options.extend(column.map(|column| (OptionName::Fixed(name.clone()), column)));
            }
        }
        Ok(())
    }
}
