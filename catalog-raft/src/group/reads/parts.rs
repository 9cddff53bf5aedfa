//! Reads data from the state in parts, so that a long list is never in memory as a whole.

use catalog_model::{
    Revision, check_query,
    protocol::{CHUNK, Refusal},
    v2::{Data, ItemQuery, ReadScope},
};
use server_kit::bulk::{BulkPool, SHORT_PAGE};
use tokio::time::Instant;

use super::Reads;
use crate::state::{Installing, State};

/// The result of one read, which is returned in one or more parts.
pub struct Parts {
    /// The revision of the state that the data comes from.
    pub revision: Revision,
    /// The part that has been read already.
    first: Option<Data>,
    rest: Option<Box<ItemList>>,
}

/// The rest of a list of items. It is read from an immutable view, without a lock.
struct ItemList {
    view: catalog_rules::View,
    query: ItemQuery,
}

impl ItemList {
    fn open(state: &State, query: &ItemQuery, replica: &str) -> Result<Box<Self>, Refusal> {
        query.words.as_deref().map_or(Ok(()), check_query).map_err(Refusal::Invalid)?;
        let can_rank = query.fuzzy && query.words.is_some() && query.sort.is_none();
        if query.by_relevance && !(can_rank && query.after.is_some() == query.after_rank.is_some()) {
            let why = "by_relevance needs words, fuzzy and no sort, and after_rank together with after";
            return Err(Refusal::Invalid(why.into()));
        }
        let view = state.view().map_err(unavailable)?;
        if (query.topic.is_some() || query.words.is_some()) && !view.has_index() {
            // On `Unavailable`, the client retries at another replica.
            let why = format!("{replica} has just started, and is still building its search index");
            return Err(Refusal::Unavailable(why));
        }
        Ok(Box::new(Self { view, query: query.clone() }))
    }

    fn read(mut self: Box<Self>) -> Parts {
        let Self { view, query } = &mut *self;
        let count = query.limit.map_or(CHUNK, |limit| CHUNK.min(limit as usize));
        let (items, more) = view.query(query, count).unwrap_or_default();
        if let Some(last) = items.last() {
            query.continue_after(&last.item);
            query.after_rank = last.rank;
        }
        query.limit = query.limit.map(|limit| limit - items.len() as u32);
        let first = Some(Data::Items { items, more });
        Parts { revision: view.applied(), first, rest: (more && query.limit != Some(0)).then_some(self) }
    }
}

impl Parts {
    /// Like [`Parts::read`], but runs the expensive work in the pool for bulk reads. Locks are taken before entering
    /// the pool, because `apply` must never wait for a low-priority thread.
    pub(super) async fn read_in(reads: &Reads, view: &ReadScope, deadline: Instant) -> Result<Self, Refusal> {
        let Reads { bulk, searches, state, name: replica, .. } = reads;
        let (revision, data) = match view {
            ReadScope::Items(query) => {
                let list = ItemList::open(state, query, replica)?;
                let is_short = list.view.given() <= SHORT_PAGE;
                let pool = if query.limit.is_some_and(|limit| limit as usize <= SHORT_PAGE) { searches } else { bulk };
                let parts = if is_short { list.read() } else { pool.run(deadline, || list.read()).await? };
                return parts.with_stock(state, query);
            }
            ReadScope::ItemSummary(query) => {
                let list = ItemList::open(state, query, replica)?;
                let revision = list.view.applied();
                let summary = searches.run(deadline, move || list.view.summary(&list.query)).await?;
                (revision, Data::ItemSummary(summary.expect("`open` checks the index")))
            }
            ReadScope::Orders(_) | ReadScope::Journal(_) | ReadScope::Sales(_) => {
                reads.read_reports(view, deadline).await?
            }
            ReadScope::ErasurePreview(query) => reads.preview_erasure(query.clone(), deadline).await?,
            ReadScope::PastStock(query) => reads.read_past_stock(query, deadline).await?,
            ReadScope::Order(id) => reads.read_order(*id, deadline).await?,
            ReadScope::Changes(query) => reads.read_changes(query, deadline).await?,
            _ => return Self::read(state, view, replica),
        };
        Ok(Self { revision, first: Some(data), rest: None })
    }

    /// Whether this is an order with units left to ship, which only [`Parts::read_in`] reads completely.
    pub(super) fn may_wait(&self) -> bool {
        let Some(Data::Order(Ok(order))) = &self.first else { return false };
        order.shipping.as_ref().is_some_and(|shipping| !shipping.to_ship.is_empty())
    }

    /// Adds each item's stock if `query` asks for it. Such a list has only one part, because the immutable view of the
    /// items does not include their stock.
    fn with_stock(self, state: &State, query: &ItemQuery) -> Result<Self, Refusal> {
        match self.first {
            Some(Data::Items { items, more }) if query.with_stock => {
                let (revision, items) = state.with_stock(items, query.without_attributes).map_err(unavailable)?;
                Ok(Self { revision, first: Some(Data::Items { items, more }), rest: None })
            }
            _ => Ok(self),
        }
    }

    /// Reads the data that `view` selects from `state`. `replica` is this replica's name, for error messages.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn read(state: &State, view: &ReadScope, replica: &str) -> Result<Self, Refusal> {
        let read = match view {
            ReadScope::Item(number) => state.item(*number).map(|(at, item)| (at, Data::Item(item))),
            ReadScope::Items(query) => return ItemList::open(state, query, replica)?.read().with_stock(state, query),
            ReadScope::Order(id) => state.order(*id).map(|(at, order)| (at, Data::Order(order))),
            ReadScope::Orders(_)
            | ReadScope::Journal(_)
            | ReadScope::Sales(_)
            | ReadScope::PastStock(_)
            | ReadScope::Changes(_)
            | ReadScope::ErasurePreview(_)
            | ReadScope::ItemSummary(_) => {
                unreachable!("these are bulk reads")
            }
            ReadScope::Hold(id) => state.hold(*id).map(|(at, hold)| (at, Data::Hold(hold.map(Box::new)))),
            ReadScope::Retention => state.retention().map(|(at, status)| (at, Data::Retention(Box::new(status)))),
            ReadScope::Holders => state.holders(),
            ReadScope::RemovedTokens(query) => state.removed_tokens(query),
            ReadScope::Holds(query) => state.holds(query),
            ReadScope::WaitingList(number) => state.waiting_list(*number),
            ReadScope::Stock(number) => state.stock(*number).map(|(at, stock)| (at, Data::Stock(stock))),
            ReadScope::Webhooks => state.webhooks().map(|(at, webhooks)| (at, Data::Webhooks(webhooks))),
            ReadScope::Shop => state.shop().map(|(at, shop)| (at, Data::Shop(shop))),
            _ => return Err(Refusal::Invalid(format!("{replica} does not know this read: upgrade the replica"))),
        };
        let (revision, data) = read.map_err(unavailable)?;
        Ok(Self { revision, first: Some(data), rest: None })
    }

    /// The next part, and whether it is the last.
    pub fn next_v2(&mut self) -> Option<(Data, bool)> {
        if self.first.is_none() {
            *self = self.rest.take()?.read();
        }
        Some((self.first.take()?, self.rest.is_none()))
    }

    /// Encodes the next part. All but the first are read and encoded in `pool`.
    pub async fn encode_next<T: Send + 'static>(
        &mut self,
        pool: &BulkPool,
        encode: impl FnOnce(Data, bool) -> T + Send + 'static,
    ) -> Option<T> {
        if self.first.is_some() {
            return self.next_v2().map(|(data, last)| encode(data, last));
        }
        let list = self.rest.take()?;
        let read = move || {
            let mut parts = list.read();
            (parts.next_v2().map(|(data, last)| encode(data, last)), parts.rest)
        };
        let (encoded, rest) = pool.resume(read).await;
        self.rest = rest;
        encoded
    }
}

pub(super) fn unavailable(installing: Installing) -> Refusal {
    Refusal::Unavailable(installing.to_string())
}
