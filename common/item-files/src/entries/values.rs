//! Parses the numbers and texts of a row, as people and spreadsheets write them.

use catalog_model::MAX_NUMBER;
pub use catalog_model::item_keys::is_blank;
use encoding_rs::WINDOWS_1252;

use crate::{messages::escaping::shown, reading::record::swallows_rows};

/// The characters with which a formula starts in a spreadsheet.
pub const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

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

/// Whether a spreadsheet has destroyed an identifier, as in `9.78E+12`.
pub fn is_destroyed(text: &str) -> bool {
    let parts = text.split_once("E+").or_else(|| text.split_once("e+"));
    is_error(text) || parts.is_some_and(|(digits, power)| is_digits(power) && digits.split(['.', ',']).all(is_digits))
}

/// Validates the text in a cell of `column`, which is not blank. `remark` is told what is odd about it.
pub fn text(column: &str, text: &str, mut remark: impl FnMut(&'static str)) -> Result<String, String> {
    let trimmed = text.trim_matches(is_blank);
    if is_error(trimmed) {
        let why = "which a spreadsheet writes where it takes a text for a formula: write the text there again, with ' before it";
        return Err(format!("{column} is {trimmed}, {why}"));
    }
    let text = if is_marked(text) {
        remark("texts whose apostrophe before = + - @ or # only marks them for spreadsheets, and was removed");
        &text[1..]
    } else {
        text
    };
    if !text.is_ascii() {
        if text.contains('\u{fffd}') {
            remark("texts that contain \u{fffd}, so a character was lost earlier");
        }
        let (bytes, _, is_other) = WINDOWS_1252.encode(text);
        if !is_other && std::str::from_utf8(&bytes).is_ok() {
            remark("texts that look as if they were decoded with another encoding before, as in CafÃ© for Café");
        }
    }
    Ok(text.to_owned())
}

/// Replaces full-width digits, separators and signs with their usual forms.
pub fn narrowed(text: &str) -> std::borrow::Cow<'_, str> {
    // Unicode's compatibility forms would go too far: they turn `10²` into 102.
    let narrow = |c: char| match c {
        '！'..='～' => char::from_u32(u32::from(c) - u32::from('！') + u32::from('!')).unwrap_or(c),
        '￥' => '¥',
        other => other,
    };
    if text.is_ascii() { text.into() } else { text.chars().map(narrow).collect() }
}

/// Parses a whole number in a cell of `column`, in the strict notation of the store's own format.
pub fn number(column: &str, text: &str, least: u64) -> Result<u64, String> {
    let number = text.parse().ok().or_else(|| {
        let whole = without_zeros(text, column == "cost").map(str::to_owned).or_else(|| without_exponent(text));
        whole?.parse().ok()
    });
    match number {
        Some(number) if (least..=MAX_NUMBER).contains(&number) => Ok(number),
        _ => Err(format!("{column} is \"{}\", {}", shown(text), fault(column, text, least))),
    }
}

/// Parses a purchase limit per customer. 0 is refused, because it could mean either "no limit" or "not for sale".
pub fn limit(text: &str) -> Result<Option<u64>, String> {
    if text.is_empty() || text.eq_ignore_ascii_case("none") {
        return Ok(None);
    }
    number("per_customer", text, 1).map(Some).map_err(|why| format!("{why} (leave it empty for no limit)"))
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
