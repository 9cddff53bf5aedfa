//! The text of the parameter `lookup` of `GET /v1/items`, such as `12` or `sku:MUG`.

use catalog_model::{item_keys::ItemKey, v2::ItemQuery};

use super::parse_number;
use crate::problem::{Problem, bad_request};

/// The maximum number of `lookup` parameters in one query.
pub const MAX_LOOKUPS: usize = 500;

/// The value of `lookup` that stands for `key`.
pub fn lookup_text(key: &ItemKey) -> String {
    match key {
        ItemKey::Number(number) => number.to_string(),
        ItemKey::Sku(sku) => format!("sku:{sku}"),
        ItemKey::SourceId(id) => format!("source_id:{id}"),
        ItemKey::Barcode(code) => format!("barcode:{code}"),
    }
}

fn parse_key(text: &str) -> Result<ItemKey, Problem> {
    match text.split_once(':') {
        Some(("sku", sku)) => Ok(ItemKey::Sku(sku.to_owned())),
        Some(("source_id", id)) => Ok(ItemKey::SourceId(id.to_owned())),
        Some(("barcode", code)) => Ok(ItemKey::Barcode(code.to_owned())),
        _ => parse_number(text)
            .map(ItemKey::Number)
            .map_err(|_| bad_request("lookup must be an item number, or start with sku:, source_id: or barcode:")),
    }
}

/// Restricts `query` to the items that the values of `lookup` find, if there are any values.
pub(crate) fn set_lookup(query: &mut ItemQuery, values: &[&str], with_kits: bool) -> Result<(), Problem> {
    if values.len() > MAX_LOOKUPS {
        return Err(bad_request(format!(
            "lookup can be given at most {MAX_LOOKUPS} times: ask for the rest separately"
        )));
    }
    if values.is_empty() {
        return if with_kits { Err(bad_request("with_kits widens a lookup: add lookup")) } else { Ok(()) };
    }
    query.lookup = Some(values.iter().copied().map(parse_key).collect::<Result<_, _>>()?);
    query.with_kits = with_kits;
    Ok(())
}
