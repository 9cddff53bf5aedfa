//! Reads the long pages of the reports of sales by item and of past stock.

use catalog_model::levels::Gate;
use http_api::page::{MAX_PAGE, MAX_REPORT_PAGE};
use serde::de::DeserializeOwned;

use super::{
    Tools,
    listing::{Query, given},
};
use crate::{
    failure::Failure,
    http::{StoreRequest, path_with},
};

/// Front ends below this level refuse pages of more than [`MAX_PAGE`] rows. They still run when a rolling upgrade
/// begins.
const _LONG_PAGES: Gate = Gate::since(12);

/// Reads the longest page that the store offers, of at most `rows` rows.
pub async fn read_page<T: DeserializeOwned>(tools: &Tools, path: &str, query: Query, rows: u64) -> Result<T, Failure> {
    let request = |most: u32| {
        let limit = ("limit", Some(rows.min(most.into()).to_string()));
        StoreRequest::get(path_with(path, given(query.iter().cloned().chain([limit]))))
    };
    match tools.store.read_unless(request(MAX_REPORT_PAGE), |problem| problem.detail.starts_with("limit must")).await? {
        Some(page) => Ok(page),
        None => tools.store.read(request(MAX_PAGE)).await,
    }
}
