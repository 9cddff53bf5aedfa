//! Which part of a list of orders is asked for.

use catalog_model::{Version, protocol::ReadScope};

use http_api::page::{is_newest_first, parse_order_query};

use super::Problem;

/// Which orders `GET /v1/orders` asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageOf {
    /// Only those that follow on this one.
    pub after: Option<Version>,
    /// At most so many, 1 to [`MAX_PAGE`](super::MAX_PAGE).
    pub limit: u32,
}

impl PageOf {
    /// What is read for it. `order` is that of the query: `oldest` first, as without it, or `newest`.
    pub fn view(self, order: Option<&str>) -> Result<ReadScope, Problem> {
        let Self { after, limit } = self;
        Ok(match is_newest_first(order)? {
            false => ReadScope::Orders { after, limit },
            true => ReadScope::NewestOrders { before: after, limit },
        })
    }

    /// As [`PageOf::view`], for orders with all that is known of them.
    pub fn full_view(self, order: Option<&str>) -> Result<ReadScope, Problem> {
        let Self { after, limit } = self;
        Ok(match is_newest_first(order)? {
            false => ReadScope::FullOrders { after, limit },
            true => ReadScope::NewestFullOrders { before: after, limit },
        })
    }
}

/// Reads `limit` and `after` of `GET /v1/orders`.
pub fn parse_page(limit: Option<&str>, after: Option<&str>) -> Result<PageOf, Problem> {
    parse_order_query(limit, after, None).map(|query| PageOf { after: query.after, limit: query.limit })
}
