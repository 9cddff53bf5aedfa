//! Lists items with the stock of one location.

use catalog_model::v2::{Data, ItemDetails, ItemQuery, LocationCode, ReadScope, SortField};

use crate::{
    backend::{Read, request::Call},
    items,
    locations::parse_code,
    problem::bad_request,
    refusals::no_such_location,
    response::{Handled, Refused},
    routes::warehouse::read_locations,
};

/// Checks that the location `code` exists, and restricts the stock filters of `query` to that location.
pub(super) async fn narrow(call: &Call, query: &mut ItemQuery, code: &str) -> Result<LocationCode, Refused> {
    let code = parse_code(code).map_err(bad_request)?;
    if query.sort.is_some_and(|sort| sort.field == SortField::Quantity) {
        return Err(bad_request("sort=quantity cannot be combined with location: leave out one of the two").into());
    }
    if !read_locations(call).await?.0.iter().any(|location| location.code == code) {
        return Err(no_such_location(&code).into());
    }
    // Only the filters by stock depend on the location.
    query.location =
        (query.max_quantity.is_some() || query.in_stock || query.owed || query.promised).then(|| code.clone());
    Ok(code)
}

pub(super) async fn list(call: &Call, mut query: ItemQuery, code: &str) -> Handled {
    let code = narrow(call, &mut query, code).await?;
    let with_stock = std::mem::replace(&mut query.with_stock, true);
    let Read { data: Data::Items { items, more }, origin } = call.read(ReadScope::Items(query.clone())).await? else {
        return Err(Refused::unexpected_data());
    };
    let narrowed = move |mut details: ItemDetails| {
        if let (Some(stock), Some(warehouse)) = (&mut details.stock, &mut details.warehouse)
            && !warehouse.locations.is_empty()
        {
            let there = warehouse.locations.drain(..).find(|there| there.location == code);
            (warehouse.owed, warehouse.promised) = there.as_ref().map_or((0, 0), |there| (there.owed, there.promised));
            let (available, held, committed) =
                there.map_or((0, 0, 0), |there| (there.available, there.held, there.committed));
            details.item.quantity = available;
            stock.available = available;
            stock.held = held;
            warehouse.set_aside = 0;
            warehouse.committed = warehouse.committed.map(|_| committed);
        }
        if !with_stock {
            details.stock = None;
            details.sellable = None;
        }
        details
    };
    call.page_response(origin, items.len(), move |revision| {
        items::page(&items.into_iter().map(narrowed).collect::<Vec<_>>(), &query, more, revision)
    })
    .await
}
