//! Parses the numbers and texts of a row, as people and spreadsheets write them.

use catalog_model::MAX_NUMBER;
use encoding_rs::WINDOWS_1252;
use money::Currency;

use crate::{
    messages::{escaping::shown, notes::WARNING, remarks::Remark},
    reading::record::swallows_rows,
};

/// The characters with which a formula starts in a spreadsheet.
pub const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Whether a character is invisible.
pub fn is_blank(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\0' | '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// Whether a spreadsheet would treat this text as a formula.
pub fn is_formula(text: &str) -> bool {
    text.starts_with(['\t', '\r', '\n']) || text.trim_start().starts_with(FORMULA_SIGNS)
}

/// Whether an import would refuse this text as a sign of a damaged file, unless it is prefixed with an apostrophe.
pub fn looks_damaged(text: &str) -> bool {
    let trimmed = text.trim_matches(is_blank);
    is_error(trimmed) || trimmed.is_empty() && !text.is_empty() || swallows_rows(text.as_bytes(), b',')
}

/// Whether this text starts with an escaping apostrophe, which an import removes.
pub fn is_marked(text: &str) -> bool {
    let rest = text.trim_start_matches('\'');
    text.starts_with('\'') && (is_formula(rest) || looks_damaged(rest))
}

/// Whether this text is an error value that a spreadsheet writes, such as `#REF!`.
pub fn is_error(text: &str) -> bool {
    ["#NAME?", "#REF!", "#VALUE!", "#DIV/0!", "#N/A", "#NULL!", "#NUM!", "#SPILL!", "#CALC!"].contains(&text)
}

/// Compares the currency that a file names for its costs with the store's currency. Returns a warning if the store has
/// no currency.
///
/// # Errors
/// If the currencies differ, because the same number would mean a different amount.
pub fn check_cost_currency(code: &str, store: Option<Currency>) -> Result<Option<String>, String> {
    let code = Currency::from_code(code).map_or_else(|| shown(code), |currency| currency.to_string());
    match store {
        None => Ok(Some(format!(
            "{WARNING}the costs are in {code}, and the store has no currency: run catalogctl currency {code}"
        ))),
        Some(currency) if currency.has_sign(&code) => Ok(None),
        Some(currency) => Err(format!(
            "the file has costs in {code}, and the store sells in {currency}: convert them and change the column currency, or run \
             catalogctl currency {code}"
        )),
    }
}

/// Whether a spreadsheet has destroyed an identifier, as in `9.78E+12`.
pub fn is_destroyed(text: &str) -> bool {
    let parts = text.split_once("E+").or_else(|| text.split_once("e+"));
    is_error(text) || parts.is_some_and(|(digits, power)| is_digits(power) && digits.split(['.', ',']).all(is_digits))
}

/// Validates the text in a cell of `column`, which must have 1 to `most` bytes. Surrounding spaces are removed unless
/// the cell was quoted.
pub fn text(
    column: &str,
    bytes: &[u8],
    is_quoted: bool,
    most: usize,
    mut remark: impl FnMut(Remark),
) -> Result<String, String> {
    let text = &*String::from_utf8_lossy(bytes);
    let trimmed = text.trim_matches(is_blank);
    if trimmed.is_empty() && !text.is_empty() {
        return Err(format!("{column} is blank: fill in the cell"));
    }
    let text = if is_quoted { text } else { trimmed };
    if !is_quoted && text.starts_with('"') {
        return Err(format!(
            "{column} has a quote that does not enclose all of it: write \" as \"\", inside a quoted text"
        ));
    }
    if is_error(trimmed) {
        let why = "which a spreadsheet writes where it takes a text for a formula: write the text there again, with ' before it";
        return Err(format!("{column} is {trimmed}, {why}"));
    }
    let text = if is_marked(text) {
        remark(Remark::Apostrophe);
        &text[1..]
    } else {
        text
    };
    if !(1..=most).contains(&text.len()) {
        let advice = if text.is_empty() { "" } else { ": shorten it" };
        return Err(format!("{column} has {} bytes, not 1 to {most}{advice}", text.len()));
    }
    if !text.is_ascii() {
        if text.contains('\u{fffd}') {
            remark(Remark::Lost);
        }
        let (bytes, _, is_other) = WINDOWS_1252.encode(text);
        if !is_other && std::str::from_utf8(&bytes).is_ok() {
            remark(Remark::Garbled);
        }
    }
    Ok(text.to_owned())
}

pub fn number(column: &str, bytes: &[u8], least: u64) -> Result<u64, String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_matches(is_blank);
    let whole = without_zeros(text, column == "cost").map(str::to_owned).or_else(|| without_exponent(text));
    match whole.as_deref().unwrap_or(text).parse::<u64>() {
        Ok(number) if (least..=MAX_NUMBER).contains(&number) => Ok(number),
        _ => Err(format!("{column} is \"{}\", {}", shown(text), fault(column, text, least))),
    }
}

/// Whether a cell is empty or has only invisible characters.
pub fn is_empty(bytes: &[u8]) -> bool {
    std::str::from_utf8(bytes).is_ok_and(|text| text.chars().all(is_blank))
}

/// Parses a purchase limit per customer. 0 is refused, because it could mean either "no limit" or "not for sale".
pub fn limit(bytes: &[u8]) -> Result<Option<u64>, String> {
    if is_empty(bytes) || bytes.trim_ascii().eq_ignore_ascii_case(b"none") {
        return Ok(None);
    }
    number("per_customer", bytes, 1).map(Some).map_err(|why| format!("{why} (leave it empty for no limit)"))
}

/// Removes the `.0` that some programs write after whole numbers. A price with two decimals is refused, because it may
/// or may not be in cents.
fn without_zeros(text: &str, is_price: bool) -> Option<&str> {
    let (whole, decimals) = text.split_once(['.', ','])?;
    let is_whole = decimals == "0" || decimals == "00" && !is_price;
    (is_whole && is_digits(whole)).then_some(whole)
}

/// Converts scientific notation such as `7.4E+01` to digits. Returns `None` for a number such as `1.2E+05`, whose last
/// digits may have been dropped.
fn without_exponent(text: &str) -> Option<String> {
    let (digits, exponent) = text.split_once(['e', 'E'])?;
    let (whole, decimals) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
    let exponent: usize = exponent.parse().ok().filter(|exponent| *exponent <= 16)?;
    let (decimals, zeros) = decimals.split_at_checked(exponent)?;
    let is_whole = whole.len() == 1 && zeros.bytes().all(|byte| byte == b'0');
    (is_whole && is_digits(whole)).then(|| format!("{whole}{decimals}"))
}

/// Removes a suffix in square brackets: `Red[#f00]` becomes `Red`.
pub fn without_brackets(text: &str) -> &str {
    text.strip_suffix(']').and_then(|rest| rest.rsplit_once('[')).map_or(text, |(start, _)| start)
}

pub fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The end of the error message for an invalid number: what is wrong with it, and what to do.
fn fault(column: &str, text: &str, least: u64) -> String {
    let not_whole = format!("not a whole number from {least} to 2^53");
    let is_space = |c: char| c.is_whitespace() || matches!(c, '\'' | '’' | '_');
    let groups: Vec<&str> = text.split(|c| matches!(c, '.' | ',') || is_space(c)).collect();
    if groups.len() > 1 && groups.iter().all(|group| is_digits(group)) {
        let [first, others @ ..] = &groups[..] else { return not_whole };
        let is_grouped = (1..=3).contains(&first.len()) && others.iter().all(|group| group.len() == 3);
        return match column {
            _ if is_grouped => format!("{not_whole}: write it without thousands separators and decimals"),
            "cost" if others.len() == 1 && !text.contains(is_space) => {
                "and cost has no decimals: write cents throughout".to_owned()
            }
            _ => format!("{not_whole}: write it without decimals and separators"),
        };
    }
    let is_short = text.split_once(['e', 'E']).is_some_and(|(digits, exponent)| {
        let exponent = exponent.trim_start_matches(['+', '-']);
        is_digits(exponent) && digits.split(['.', ',']).all(is_digits)
    });
    if is_short {
        return format!(
            "{not_whole}: a spreadsheet may have dropped digits; show all of them there, and save the file again"
        );
    }
    not_whole
}
