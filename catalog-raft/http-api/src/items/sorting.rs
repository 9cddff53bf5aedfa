//! The parameter `sort`, and the cursors of sorted lists.

use catalog_model::{
    Item, ItemNumber,
    v2::{Sort, SortField},
};

use crate::{
    page::digits,
    problem::{Problem, bad_request},
};

const FIELDS: [(&str, SortField); 3] =
    [("title", SortField::Title), ("cost", SortField::Cost), ("quantity", SortField::Quantity)];

pub(super) fn parse_sort(text: &str) -> Result<Sort, Problem> {
    let name = text.strip_prefix('-').unwrap_or(text);
    let field = FIELDS.iter().find(|(known, _)| *known == name);
    let (_, field) =
        field.ok_or_else(|| bad_request("sort must be title, cost or quantity, with - before it to reverse it"))?;
    Ok(Sort { field: *field, is_descending: name != text })
}

/// The start of a cursor. It names the order, because the same position means something else in another.
fn prefix(sort: Sort) -> String {
    let name = FIELDS.iter().find(|(_, field)| *field == sort.field).map_or("", |(name, _)| name);
    format!("{}{name}.", if sort.is_descending { "-" } else { "" })
}

/// The `next` of a page that ends with `last`. It has the item's value, so it keeps its place when that item changes.
pub(crate) fn cursor(sort: Option<Sort>, last: &Item) -> String {
    let number = last.item_number;
    sort.map_or_else(
        || number.to_string(),
        |sort| format!("{}{number}.{}", prefix(sort), hex::encode(sort.field.key(last))),
    )
}

pub(super) fn parse_cursor(sort: Sort, text: &str) -> Option<(ItemNumber, Vec<u8>)> {
    let (number, key) = text.strip_prefix(&prefix(sort))?.split_once('.')?;
    Some((digits(number)?, hex::decode(key).ok()?))
}
