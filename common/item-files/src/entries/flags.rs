//! Words for yes and no, as shop systems write them and spreadsheets translate them.

use crate::reading::header::plain;

const YES: &str = "true yes y x wahr vrai verdadero vero waar ja oui si sí sì sim tak да active enabled published publish unlisted \
                   visible live instock available limitedavailability lowstock preorder backorder onbackorder availablefororder \
                   buildtoorder verdadeiro";
const NO: &str = "false no n falsch faux falso onwaar nein nee non não nie нет inactive disabled draft archived private pending \
                  unpublished hidden outofstock soldout unavailable discontinued";

/// Parses a word or digit that means yes or no. Returns `None` for any other text.
pub fn flag(text: &str) -> Option<bool> {
    let word = plain(text);
    match text.trim_start_matches('\'').trim_end_matches(".0") {
        "1" => Some(true),
        "0" => Some(false),
        _ if YES.split_whitespace().any(|known| known == word) => Some(true),
        _ => NO.split_whitespace().any(|known| known == word).then_some(false),
    }
}

/// Whether a quantity cell has a word such as `OutOfStock` instead of a number.
pub fn is_sold_out(text: &str) -> bool {
    !text.starts_with(|c: char| c.is_ascii_digit()) && matches!(&*plain(text), "outofstock" | "soldout")
}

/// Whether a cell should be parsed as a quantity: it is neither empty nor a word that systems write in place of a
/// count, such as `unlimited`.
pub fn has_quantity(text: &str) -> bool {
    let is_word = || matches!(&*plain(text), "notstocked" | "parent" | "unlimited" | "instock") || is_sold_out(text);
    text.starts_with(|c: char| c.is_ascii_digit()) || !text.is_empty() && !is_word()
}
