//! Converts queries and their results between the `v2` types and the frozen types of the first version.

use std::sync::Arc;

use super::OrderForm;
use crate::{
    MAX_NUMBER, protocol as old,
    v2::{
        Absence, Data, HoldDetails, HoldQuery, ItemDetails, ItemQuery, OrderDetails, OrderQuery, ReadScope, SaleFilter,
        Shop, WaitingList,
    },
};

impl From<old::ReadScope> for ReadScope {
    fn from(scope: old::ReadScope) -> Self {
        use old::ReadScope as Old;
        match scope {
            Old::Item(number) => Self::Item(number),
            Old::Items { topic, words, after, limit } => {
                Self::Items(ItemQuery { without_profiles: true, ..ItemQuery::new(topic, words, after, limit) })
            }
            Old::Order(id) | Old::FullOrder(id) => Self::Order(id),
            Old::Orders { after, limit } | Old::FullOrders { after, limit } => {
                Self::Orders(OrderQuery::new(after, limit, false))
            }
            Old::NewestOrders { before, limit } | Old::NewestFullOrders { before, limit } => {
                Self::Orders(OrderQuery::new(before, limit, true))
            }
            Old::Hold(id) => Self::Hold(id),
            Old::Holds { after, limit } => Self::Holds(HoldQuery::new(after, limit)),
            Old::Stock(number) => Self::Stock(number),
        }
    }
}

impl ReadScope {
    /// Converts the scope to the closest v1 read, for a replica of an earlier release, whose items have no profiles.
    /// Pass the result of that read to [`ReadScope::narrow`].
    pub(super) fn into_stored(self) -> old::ReadScope {
        use old::ReadScope as Old;
        match self {
            Self::Item(number) | Self::WaitingList(number) => Old::Item(number),
            // No `..` in this pattern: a new filter must not be dropped unnoticed.
            Self::Items(ItemQuery {
                topic,
                words,
                after,
                limit,
                with_stock: _,
                without_profiles: _,
                sku,
                barcode,
                product,
                numbers,
                on_sale,
                max_quantity,
                skus,
                without_attributes: _,
                // v1 cannot express the following filters, so `narrow` returns `UpgradeRequired` for queries that use
                // them.
                fuzzy: _,
                sort: _,
                after_key: _,
                in_stock: _,
                location: _,
                by_relevance: _,
                after_rank: _,
                owed: _,
                promised: _,
                products: _,
                kits: _,
            }) => {
                let (after, limit) = if sku.or(barcode).or(product).is_some()
                    || on_sale == SaleFilter::OffSale
                    || max_quantity.is_some()
                    || skus.is_some()
                {
                    (Some(MAX_NUMBER), limit)
                } else if let Some(numbers) = numbers {
                    let below = numbers.iter().min().map_or(0, |least| least.saturating_sub(1));
                    let span = numbers.iter().max().map_or(0, |greatest| greatest - below);
                    (after.max(Some(below)), u32::try_from(span).ok())
                } else {
                    (after, limit)
                };
                Old::Items { topic, words, after, limit }
            }
            // v1 has no equivalent of these reads. Read a nonexistent item instead, only to get a revision for the
            // response.
            Self::Shop
            | Self::Journal(_)
            | Self::Sales(_)
            | Self::Changes(_)
            | Self::Webhooks
            | Self::ErasurePreview(_)
            | Self::Retention
            | Self::RemovedTokens(_)
            | Self::Holders
            | Self::PastStock(_)
            | Self::ItemSummary(_) => Old::Item(0),
            Self::Order(id) => Old::FullOrder(id),
            Self::Orders(OrderQuery { after, limit, newest_first: false, .. }) => Old::FullOrders { after, limit },
            Self::Orders(OrderQuery { after, limit, newest_first: true, .. }) => {
                Old::NewestFullOrders { before: after, limit }
            }
            Self::Hold(id) => Old::Hold(id),
            Self::Holds(HoldQuery { after, limit, .. }) => Old::Holds { after, limit },
            Self::Stock(number) => Old::Stock(number),
        }
    }

    /// Turns the result of the v1 read from [`ReadScope::into_stored`] into the result for this scope. Returns
    /// `UpgradeRequired` if v1 cannot serve the scope.
    pub(super) fn narrow(&self, data: Data) -> Data {
        match (self, data) {
            (Self::Journal(_) | Self::Sales(_) | Self::ErasurePreview(_) | Self::Retention | Self::PastStock(_), _)
            | (Self::RemovedTokens(_) | Self::Holders | Self::Changes(_) | Self::Webhooks | Self::ItemSummary(_), _)
            | (Self::Items(ItemQuery { max_quantity: Some(_), .. }), _) => Data::UpgradeRequired,
            (Self::Items(query), _) if query.fuzzy || query.by_relevance || query.sort.is_some() || query.in_stock => {
                Data::UpgradeRequired
            }
            (Self::Items(query), _) if query.owed || query.promised || query.kits || query.products.is_some() => {
                Data::UpgradeRequired
            }
            (Self::Orders(query), _) if query.min_level() > 0 => Data::UpgradeRequired,
            (Self::Holds(query), _) if query.min_level() > 0 => Data::UpgradeRequired,
            (Self::WaitingList(number), Data::Item(item)) => {
                Data::WaitingList(item.map(|_| Box::new(WaitingList::new(*number))))
            }
            (Self::Shop, _) => Data::Shop(Shop::default()),
            (Self::Items(ItemQuery { numbers: Some(numbers), limit, .. }), Data::Items { mut items, .. }) => {
                let wanted: std::collections::BTreeSet<_> = numbers.iter().collect();
                items.retain(|details| wanted.contains(&details.item.item_number));
                let limit = limit.map_or(usize::MAX, |limit| limit as usize);
                let more = items.len() > limit;
                items.truncate(limit);
                Data::Items { items, more }
            }
            (_, data) => data,
        }
    }
}

impl From<old::Data> for Data {
    fn from(data: old::Data) -> Self {
        use old::Data as Old;
        let plain = |order: crate::Order| OrderDetails::from(Arc::new(order));
        match data {
            Old::Item(item) => Self::Item(item.map(ItemDetails::new)),
            Old::Items { items, more } => Self::Items { items: each(items, ItemDetails::new), more },
            Old::Order(order) => Self::Order(order.map(plain).ok_or(Absence::Unknown)),
            Old::FullOrder(order) => Self::Order(order.map(|order| (*order).into()).ok_or(Absence::Unknown)),
            Old::Orders { orders, more } => Self::Orders { orders: each(orders, plain), more, resume: None },
            Old::FullOrders { orders, more } => Self::Orders { orders: each(orders, Into::into), more, resume: None },
            Old::Hold(hold) => Self::Hold(hold.map(|hold| Box::new(HoldDetails::new(*hold))).ok_or(Absence::Unknown)),
            Old::Holds { holds, more } => Self::Holds { holds: each(holds, HoldDetails::new), more, resume: None },
            Old::Stock(stock) => Self::Stock(stock),
        }
    }
}

impl Data {
    /// Converts the result of a v1 read to the frozen v1 type.
    pub fn into_stored(self, form: OrderForm) -> old::Data {
        use old::Data as Old;
        let plain = |details: OrderDetails| Arc::unwrap_or_clone(details.order);
        match (self, form) {
            (Self::Item(item), _) => Old::Item(item.map(|details| details.item)),
            (Self::Items { items, more }, _) => Old::Items { items: each(items, |details| details.item), more },
            (Self::Order(order), OrderForm::Plain) => Old::Order(order.ok().map(plain)),
            (Self::Order(order), OrderForm::Full) => {
                Old::FullOrder(order.ok().map(|order| Box::new(order.into_stored())))
            }
            (Self::Orders { orders, more, .. }, OrderForm::Plain) => Old::Orders { orders: each(orders, plain), more },
            (Self::Orders { orders, more, .. }, OrderForm::Full) => {
                Old::FullOrders { orders: each(orders, OrderDetails::into_stored), more }
            }
            // Hide waiting-list entries, because an earlier release would mistake them for holds.
            (Self::Hold(hold), _) => {
                Old::Hold(hold.ok().filter(|details| details.place.is_none()).map(|details| Box::new(details.hold)))
            }
            (Self::Holds { holds, more, .. }, _) => Old::Holds { holds: each(holds, |details| details.hold), more },
            (Self::Stock(stock), _) => Old::Stock(stock),
            // No v1 read can produce these results.
            (
                Self::Shop(_)
                | Self::Journal(_)
                | Self::Sales(_)
                | Self::WaitingList(_)
                | Self::CursorGone { .. }
                | Self::IndexNotReady { .. }
                | Self::Changes(_)
                | Self::Webhooks(_)
                | Self::ItemSummary(_)
                | Self::ErasurePreview(_)
                | Self::Retention(_)
                | Self::RemovedTokens(_)
                | Self::Holders(_)
                | Self::PastStock(_)
                | Self::UpgradeRequired,
                _,
            ) => Old::Item(None),
        }
    }
}

fn each<A, B>(list: Vec<A>, convert: impl Fn(A) -> B) -> Vec<B> {
    list.into_iter().map(convert).collect()
}
