//! Reads the shop's settings and then items with their stock, for an import or an export.

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{
    protocol::CHUNK,
    v2::{Cursor, Data, ItemQuery, JournalQuery, ReadScope, SaleFilter, Shop},
};
use futures::{Stream, stream};
use http_api::{
    backend::{Backend, Origin, ReadOptions},
    journal::read_page,
    json::Item,
    refusals::UNAVAILABLE,
    response::Refused,
};

use crate::{front::Front, reply};

/// Reads the shop's settings with a linearizable read.
pub async fn read_shop(front: &Front) -> Result<(Shop, Origin), Refused> {
    let options = ReadOptions { linearizable: true, min_revision: 0 };
    let read = front.read(ReadScope::Shop, options, front.deadline()).await?;
    let Data::Shop(shop) = read.data else { return Err(Refused::unexpected_data()) };
    Ok((shop, read.origin))
}

/// Sets the headers `X-Revision` and `X-Served-By` of `response` from `origin`.
pub fn with_origin(front: &Front, origin: Origin, mut response: reply::Reply) -> reply::Reply {
    reply::from_state(&mut response, origin.revision, front.replica_name(origin.replica));
    response
}

/// Whether any item matches `filter`, on sale or not.
pub async fn has_any(front: &Front, min_revision: u64, filter: fn(&mut ItemQuery)) -> Result<bool, Refused> {
    let mut query = ItemQuery::new(None, None, None, Some(1));
    query.on_sale = SaleFilter::Any;
    filter(&mut query);
    let options = ReadOptions { linearizable: false, min_revision };
    match front.read(ReadScope::Items(query), options, front.deadline()).await?.data {
        Data::Items { items, .. } => Ok(!items.is_empty()),
        _ => Err(Refused::unexpected_data()),
    }
}

/// A stream of the items that match `first`, on sale or not, in pages that `render` serializes. Every page is read at
/// `min_revision` or later. The stream ends at the first error.
pub fn pages(
    front: Arc<Front>,
    mut first: ItemQuery,
    min_revision: u64,
    render: impl Fn(Vec<Item>) -> Vec<u8> + Send + Sync + 'static,
) -> impl Stream<Item = Result<Bytes, Refused>> + Send {
    first.limit = Some(CHUNK as u32);
    first.with_stock = true;
    first.on_sale = SaleFilter::Any;
    let render = Arc::new(render);
    stream::try_unfold(Some(first), move |query| {
        let front = front.clone();
        let render = render.clone();
        async move {
            let Some(mut query) = query else { return Ok(None) };
            let options = ReadOptions { linearizable: false, min_revision };
            let read = front.read(ReadScope::Items(query.clone()), options, front.deadline()).await?.ready()?;
            if front.is_replaced() {
                return Err(Refused::new(&UNAVAILABLE, "the store was restored meanwhile: try again"));
            }
            let Data::Items { items, more } = read.data else { return Err(Refused::unexpected_data()) };
            query.after = items.last().map(|last| last.item.item_number);
            let rows = items.len();
            let work = Box::new(move || render(items.iter().map(Into::into).collect()).into());
            Ok(Some((front.render(rows, front.deadline(), work).await?, more.then_some(query))))
        }
    })
}

/// The cursor of the journal's newest entry, and the revision at which it was read.
pub async fn newest_entry(front: &Front, min_revision: u64) -> Result<(Cursor, u64), Refused> {
    let options = ReadOptions { linearizable: false, min_revision };
    let (page, origin) = read_page(front, &JournalQuery::new(None, 1, true), options, front.deadline()).await?;
    Ok((page.entries.first().map_or(Cursor::START, |entry| entry.cursor), origin.revision))
}
