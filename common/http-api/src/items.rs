//! The bodies, entity tags and preconditions of `/v1/items` and `/v1/watch`. All servers use this module, so their
//! responses are identical byte for byte.

mod conditions;
mod count;
mod import;
mod lookup;
mod name;
mod parse;
mod profile;
mod query;
mod sorting;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use catalog_model::{
    Event, Item, Revision, barcodes,
    v2::{ItemDetails, ItemQuery},
};

pub use conditions::Conditions;
pub use count::{parse_count, parse_counts};
pub(crate) use import::keys_taken;
pub use import::parse_import;
pub(crate) use lookup::set_lookup;
pub use lookup::{MAX_LOOKUPS, lookup_text};
pub use name::{ItemName, no_such_item};
pub use parse::{check_encoding, parse_change, parse_content_type, parse_if_match, parse_new_item, tags_match};
pub use query::{ItemPage, MAX_SKUS, parse_list, parse_page};
pub(crate) use query::{MAX_PRODUCTS, parse_attributes, parse_max_quantity, set_products};

pub use crate::{
    body::MAX_IMPORT_BODY,
    page::{DEFAULT_PAGE, MAX_PAGE, parse_number},
};
use crate::{json, problem::Problem, refusals::INVALID_ITEM};

/// The body of an item: a [`json::Item`].
pub fn item_json(item: &ItemDetails) -> Bytes {
    to_bytes(&json::Item::from(item))
}

/// Serializes an item's stock as a response body. `None` if the item was read without its stock.
pub fn stock_json(item: &ItemDetails, revision: Revision) -> Option<Bytes> {
    let stock = json::Stock::new(item.stock?, &item.warehouse.clone().unwrap_or_default(), revision);
    Some(to_bytes(&json::Stock { sellable: item.sellable, ..stock }))
}

/// The entity tag of an item, with quotes: `"<revision>.<n>"` of its last change.
pub fn etag(item: &Item) -> String {
    format!("\"{}\"", item.version)
}

/// The body of a page that answers `query`. `more` says whether there are further items.
pub fn page_json(items: &[ItemDetails], query: &ItemQuery, more: bool, revision: Revision) -> Bytes {
    to_bytes(&page(items, query, more, revision))
}

pub(crate) fn page(items: &[ItemDetails], query: &ItemQuery, more: bool, revision: Revision) -> json::ItemPage {
    let next = if more { items.last().map(|last| sorting::cursor(query.sort, last)) } else { None };
    let is_product_number = query.barcode.as_deref().map(barcodes::is_product_number);
    json::ItemPage { items: items.iter().map(Into::into).collect(), next, revision, is_product_number }
}

/// Serializes a change event as the `data` of a Server-Sent Event of `/v1/watch`.
pub fn event_json(event: &Event) -> Bytes {
    to_bytes(&json::WatchChange { revision: event.revision, changes: event.changes.iter().map(Into::into).collect() })
}

/// Serializes a document into a buffer without spare capacity, because caches keep the buffer.
fn to_bytes(document: &impl serde::Serialize) -> Bytes {
    json::to_vec(document).into_boxed_slice().into()
}

/// The 422 error for an item field whose value is out of range.
fn invalid(detail: String) -> Problem {
    INVALID_ITEM.because(detail)
}
