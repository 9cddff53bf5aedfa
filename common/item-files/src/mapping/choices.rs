//! Applies the user's `--column` choices to the mapping.

use super::{Mapping, OptionName};
use crate::{
    ColumnChoice,
    mapping::field::{Field, Target},
    messages::escaping::shown,
    reading::header::plain,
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
            _ => Err(format!("the column {} is there twice: give --column its position", shown(&choice.column))),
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

    pub(super) fn choose(&mut self, choice: &ColumnChoice) -> Result<(), String> {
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
