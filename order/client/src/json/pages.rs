//! Parses the paging parameters of `GET /v1/orders`.

use catalog_model::{Version, protocol::ReadScope};

use http_api::page::{is_newest_first, parse_order_query};

use super::Problem;

/// The paging parameters of `GET /v1/orders`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageOf {
    /// Lists only the orders that come after the order with this version, in the chosen sort order.
    pub after: Option<Version>,
    /// The maximum number of orders on the page: 1 to [`MAX_PAGE`](super::MAX_PAGE).
    pub limit: u32,
}

impl PageOf {
    /// Builds the read request for this page. `order` is the query parameter that sets the sort order: `oldest` (the
    /// default) or `newest`.
    pub fn view(self, order: Option<&str>) -> Result<ReadScope, Problem> {
        let Self { after, limit } = self;
        Ok(match is_newest_first(order)? {
            false => ReadScope::Orders { after, limit },
            true => ReadScope::NewestOrders { before: after, limit },
        })
    }

    /// Builds the read request for this page as [`PageOf::view`] does, for orders with their buyers and returns.
    pub fn full_view(self, order: Option<&str>) -> Result<ReadScope, Problem> {
        let Self { after, limit } = self;
        Ok(match is_newest_first(order)? {
            false => ReadScope::FullOrders { after, limit },
            true => ReadScope::NewestFullOrders { before: after, limit },
        })
    }
}

/// Parses the query parameters `limit` and `after` of `GET /v1/orders`.
pub fn parse_page(limit: Option<&str>, after: Option<&str>) -> Result<PageOf, Problem> {
    parse_order_query(limit, after, None).map(|query| PageOf { after: query.after, limit: query.limit })
}
