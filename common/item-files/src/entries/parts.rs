//! Parses and writes the parts of a kit in the notation that people type: `6 x CAN; 1 x BOX`.
//!
//! A part is named by its SKU, or by its item number as in `#12`. A SKU that could be misread is written as a JSON
//! string.

use catalog_model::{
    MAX_NUMBER,
    v2::{MAX_IDENTIFIER, MAX_PARTS, NewItem, NewPart},
};

use crate::{
    entries::values::{is_blank, is_digits},
    messages::escaping::shown,
};

const SEPARATORS: [char; 3] = [';', '\n', '\r'];
const TIMES: [char; 4] = ['x', 'X', '×', '*'];

/// Parses a list of a kit's parts, which may be empty.
///
/// # Errors
/// A message that says what is wrong or ambiguous, and how to write it correctly.
pub fn parse_parts(text: &str) -> Result<Vec<NewPart>, String> {
    let mut parts = Vec::new();
    let mut rest = text;
    loop {
        rest = rest.trim_start_matches(|c| is_blank(c) || SEPARATORS.contains(&c));
        if rest.is_empty() {
            return Ok(parts);
        }
        if parts.len() == MAX_PARTS {
            return Err(format!("a kit has at most {MAX_PARTS} parts: remove some"));
        }
        let (quantity, name) = read_quantity(rest)?;
        let read_name = if name.starts_with('"') { read_quoted } else { read_bare };
        let (part, after) = read_name(name, quantity)?;
        if part.sku.as_ref().is_some_and(|sku| !(1..=MAX_IDENTIFIER).contains(&sku.len())) {
            return Err(format!("a part needs a SKU of 1 to {MAX_IDENTIFIER} bytes, as in 6 x CAN"));
        }
        parts.push(part);
        rest = after;
    }
}

/// Formats a kit's parts so that [`parse_parts`] reads them back unchanged.
pub fn write_parts(parts: &[NewPart]) -> String {
    let written: Vec<_> = parts.iter().map(|part| format!("{} x {}", part.quantity, name_of(part))).collect();
    written.join("; ")
}

/// Whether an import row gives its item parts. The parts must exist before such a row is applied.
pub fn sets_parts(row: &NewItem) -> bool {
    row.profile.as_ref().and_then(|patch| patch.parts.as_ref()).is_some_and(|parts| !parts.is_empty())
}

pub(crate) fn name_of(part: &NewPart) -> String {
    let Some(sku) = part.sku.as_deref() else { return format!("#{}", part.item_number) };
    let is_plain = !sku.starts_with(['"', '#'])
        && sku.trim_matches(is_blank) == sku
        && !sku.contains(|c: char| c.is_control() || matches!(c, ';' | ','));
    if is_plain { sku.to_owned() } else { serde_json::Value::from(sku).to_string() }
}

pub(crate) fn by_sku(sku: &str, quantity: u64) -> NewPart {
    let mut part = NewPart::new(0, quantity);
    part.sku = Some(sku.into());
    part
}

/// Whether any part in a list begins with a multiplier such as `6 x`.
pub(crate) fn has_multiplier(text: &str) -> bool {
    text.split(SEPARATORS).any(|part| split_multiplier(part).is_some())
}

fn is_space(c: char) -> bool {
    is_blank(c) && !SEPARATORS.contains(&c)
}

fn up_to_separator(text: &str) -> (&str, &str) {
    text.split_at(text.find(SEPARATORS).unwrap_or(text.len()))
}

/// Splits a text such as `6 x CAN` into the number before the `x` and the text after the `x`. The number is not
/// validated.
fn split_multiplier(text: &str) -> Option<(&str, &str)> {
    let text = text.trim_start_matches(is_space);
    let end = text.find(|c: char| !c.is_ascii_digit() && !matches!(c, '.' | ',' | '-' | '/'))?;
    let (number, rest) = text.split_at(end);
    let name = rest.trim_start_matches(is_space).strip_prefix(TIMES)?;
    number.ends_with(|c: char| c.is_ascii_digit()).then_some((number, name))
}

fn whole_number(text: &str) -> Option<u64> {
    text.parse().ok().filter(|number| (1..=MAX_NUMBER).contains(number))
}

fn read_quantity(text: &str) -> Result<(u64, &str), String> {
    let Some((number, name)) = split_multiplier(text) else { return Ok((1, text)) };
    if !name.starts_with(is_space) {
        let whole = shown(up_to_separator(text).0);
        return Err(format!("{whole} may be a SKU or have a quantity: write 1 x {whole}, or as in 6 x CAN"));
    }
    let wrong = || format!("{} is no quantity of a part: write a whole number from 1, in digits only", shown(number));
    Ok((whole_number(number).ok_or_else(wrong)?, name.trim_start_matches(is_space)))
}

fn read_quoted(text: &str, quantity: u64) -> Result<(NewPart, &str), String> {
    let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
    let Some(Ok(sku)) = strings.next() else {
        return Err(r#"a quoted SKU cannot be read: close its quote, and write \" and \\ for " and \"#.to_owned());
    };
    let (stray, rest) = up_to_separator(&text[strings.byte_offset()..]);
    if !stray.chars().all(is_blank) {
        return Err(format!("there is text after the SKU \"{}\": put ; between parts", shown(&sku)));
    }
    Ok((by_sku(&sku, quantity), rest))
}

fn read_bare(text: &str, quantity: u64) -> Result<(NewPart, &str), String> {
    let (name, rest) = up_to_separator(text);
    let name = name.trim_matches(is_blank);
    if name.contains(',') {
        return Err(format!("{} may be one part or several: put ; between parts, or quote the SKU", shown(name)));
    }
    let Some(digits) = name.strip_prefix('#').filter(|digits| is_digits(digits)) else {
        return Ok((by_sku(name, quantity), rest));
    };
    let wrong = || format!("{} is no item number: if it is a SKU, quote it", shown(name));
    let item_number = if digits.starts_with('0') { None } else { whole_number(digits) };
    Ok((NewPart::new(item_number.ok_or_else(wrong)?, quantity), rest))
}
