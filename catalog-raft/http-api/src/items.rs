//! The bodies, entity tags and conditions of `/v1/items` and `/v1/watch`. All servers share them, so their answers are
//! equal to the byte.

mod conditions;
mod count;
mod import;
mod parse;
mod profile;
mod query;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use catalog_model::{
    Event, Item, Revision,
    v2::{ItemDetails, Outcome},
};

pub use conditions::Conditions;
pub use count::{parse_count, parse_counts};
pub use import::parse_import;
pub(crate) use import::{row_fault, row_refused, rows_taken};
pub use parse::{check_encoding, parse_change, parse_content_type, parse_if_match, parse_new_item, tags_match};
pub(crate) use query::parse_max_quantity;
pub use query::{ItemPage, parse_page};

pub use crate::{
    body::MAX_IMPORT_BODY,
    page::{DEFAULT_PAGE, MAX_PAGE, parse_number},
};
use crate::{json, problem::Problem};

/// The body of an item: a [`json::Item`].
pub fn item_json(item: &ItemDetails) -> Bytes {
    to_bytes(&json::Item::from(item))
}

/// The entity tag of an item, with quotes: `"<revision>.<n>"` of its last change.
pub fn etag(item: &Item) -> String {
    format!("\"{}\"", item.version)
}

/// The body of a page. `more` says whether there are further items.
pub fn page_json(items: &[ItemDetails], more: bool, revision: Revision) -> Bytes {
    to_bytes(&page(items, more, revision))
}

pub(crate) fn page(items: impl IntoIterator<Item: Into<json::Item>>, more: bool, revision: Revision) -> json::ItemPage {
    let items: Vec<json::Item> = items.into_iter().map(Into::into).collect();
    let next = items.last().filter(|_| more).map(|last| last.item_number.to_string());
    json::ItemPage { items, next, revision }
}

/// The data of a watch event.
pub fn event_json(event: &Event) -> Bytes {
    to_bytes(&json::WatchChange { revision: event.revision, changes: event.changes.iter().map(Into::into).collect() })
}

/// Without spare capacity, because caches keep these bytes.
fn to_bytes(document: &impl serde::Serialize) -> Bytes {
    json::to_vec(document).into_boxed_slice().into()
}

/// The problem for an unknown item number.
pub fn no_such_item(item_number: u64) -> Problem {
    Problem::of(&Outcome::NoSuchItem { item_number }, format!("there is no item {item_number}"))
        .with("item_number", item_number)
}

/// The problem for a value of an item that is out of range.
fn invalid(detail: String) -> Problem {
    Problem::new(422, "invalid-item", detail)
}
