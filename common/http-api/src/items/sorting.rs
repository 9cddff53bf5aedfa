//! The parameter `sort`, and the cursors of sorted lists.

use catalog_model::{
    ItemNumber,
    v2::{ItemDetails, Sort, SortField},
};

use crate::{
    page::digits,
    problem::{Problem, bad_request},
};

pub(super) const RELEVANCE: &str = "relevance";

const FIELDS: [(&str, SortField); 3] =
    [("title", SortField::Title), ("cost", SortField::Cost), ("quantity", SortField::Quantity)];

pub(super) fn parse_sort(text: &str) -> Result<Sort, Problem> {
    let name = text.strip_prefix('-').unwrap_or(text);
    let field = FIELDS.iter().find(|(known, _)| *known == name);
    let (_, field) = field.ok_or_else(|| {
        bad_request("sort must be title, cost or quantity, with - before it to reverse it, or relevance")
    })?;
    Ok(Sort { field: *field, is_descending: name != text })
}

/// The prefix of a page cursor. The prefix names the sort order, because a cursor is valid for only one order.
fn prefix(sort: Sort) -> String {
    let name = FIELDS.iter().find(|(_, field)| *field == sort.field).map_or("", |(name, _)| name);
    format!("{}{name}.", if sort.is_descending { "-" } else { "" })
}

/// The `next` cursor of a page that ends with `last`. The cursor contains the item's sort key, so it keeps its position
/// even if that item changes.
pub(crate) fn cursor(sort: Option<Sort>, last: &ItemDetails) -> String {
    let number = last.item.item_number;
    if let Some(rank) = last.rank {
        return format!("{RELEVANCE}.{number}.{rank}");
    }
    sort.map_or_else(
        || number.to_string(),
        |sort| format!("{}{number}.{}", prefix(sort), hex::encode(sort.field.key(&last.item))),
    )
}

pub(super) fn parse_ranked_cursor(text: &str) -> Option<(ItemNumber, u32)> {
    let (number, rank) = text.strip_prefix(RELEVANCE)?.strip_prefix('.')?.split_once('.')?;
    Some((digits(number)?, digits(rank)?.try_into().ok()?))
}

pub(super) fn parse_cursor(sort: Sort, text: &str) -> Option<(ItemNumber, Vec<u8>)> {
    let (number, key) = text.strip_prefix(&prefix(sort))?.split_once('.')?;
    Some((digits(number)?, hex::decode(key).ok()?))
}
