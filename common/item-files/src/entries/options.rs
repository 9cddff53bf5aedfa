//! Reads the options of a variant, such as colour and size, in the notations of the various shop systems.

use std::fmt;

use catalog_model::v2::NamedTexts;
use serde::de::{Deserializer, MapAccess, Visitor};

use super::{Reader, Variant};
use crate::{
    entries::values,
    mapping::{OptionName, field::Field, formats::Rule},
    messages::bad_rows::RowError,
    reading::table::Line,
};

impl Reader<'_> {
    pub(super) fn options(&self, Variant { line, parent, .. }: Variant<'_>) -> Result<NamedTexts, RowError> {
        let mapping = self.mapping;
        let names = mapping.text(parent, Field::OptionNames).split('|').chain(std::iter::repeat(""));
        let mut pairs: Vec<_> = names.zip(mapping.text(line, Field::OptionValues).split('|')).collect();
        pairs.extend(listed(mapping.text(line, Field::OptionList)));
        for (name, column) in &mapping.options {
            line.cell(*column).map_or(Ok(()), |cell| self.check_no_date(cell))?;
            let name = match name {
                OptionName::Fixed(name) => name,
                OptionName::Column(column) if line.text(*column).is_empty() => parent.text(*column),
                OptionName::Column(column) => line.text(*column),
            };
            let value = line.text(*column);
            pairs.push((name, if mapping.follows(Rule::Swatches) { without_swatch(value) } else { value }));
        }
        pairs.retain(|(_, value)| !value.trim().is_empty() && !value.eq_ignore_ascii_case(mapping.format.no_option));
        let variation = mapping.text(line, Field::Variation);
        if pairs.is_empty() && !matches!(variation, "" | "Regular") {
            pairs.push(("Variation", variation));
        }
        let mut options = self.object(line, Field::Options)?;
        for (name, value) in pairs {
            let name = name.trim();
            let name = if name.is_empty() { format!("Option {}", options.len() + 1).into() } else { name.into() };
            options.push((name, self.unescaped(if values::is_marked(value) { &value[1..] } else { value.trim() })));
        }
        Ok(options)
    }

    pub(super) fn object(&self, line: &Line, field: Field) -> Result<NamedTexts, RowError> {
        let Some(cell) = self.mapping.cell(line, field) else { return Ok(Vec::new()) };
        let mut json = serde_json::Deserializer::from_str(cell.text());
        json.deserialize_map(InOrder).and_then(|texts| json.end().map(|()| texts)).map_err(|_| {
            let why = format!("{}: write it as in {{\"Size\":\"M\"}}", self.mapping.quote(cell));
            self.or_skip_column(why.into(), field)
        })
    }
}

/// Parses option names and values from `Color=Red|Size=M`, or from BigCommerce's
/// `Type=Swatch|Name=Color|Value=Red[#f00]Type=…`.
fn listed(text: &str) -> Vec<(&str, &str)> {
    if !text.contains("|Name=") {
        return text.split('|').filter_map(|pair| pair.split_once('=')).collect();
    }
    let pairs = text.split("|Name=").skip(1).filter_map(|option| option.split_once("|Value="));
    let pairs = pairs.map(|(name, rest)| (name, rest.rsplit_once("Type=").map_or(rest, |(value, _)| value).trim()));
    pairs.map(|(name, value)| (name, values::without_brackets(value))).collect()
}

/// Strips a colour code from an option value: `#000000:Black`, `rgb(0,0,0):Black` and `black:Black` all become `Black`.
fn without_swatch(value: &str) -> &str {
    let is_colour =
        |text: &str| text.starts_with('#') || text.ends_with(')') || text.chars().all(|c| c.is_ascii_lowercase());
    value.split_once(':').filter(|(colour, _)| is_colour(colour)).map_or(value, |(_, name)| name)
}

/// A serde visitor that reads a JSON object of strings, keeping the order of its members.
struct InOrder;

impl<'de> Visitor<'de> for InOrder {
    type Value = NamedTexts;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object of texts")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<NamedTexts, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}
