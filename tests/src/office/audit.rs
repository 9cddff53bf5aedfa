//! Reads the books of each replica through its peer port. Indexes are not in the state hash, so each replica is asked.

use std::collections::BTreeMap;

use anyhow::{bail, ensure};
use catalog_model::{
    NodeId,
    protocol::ReadAt,
    v2::{
        Data, JournalEntry, JournalQuery, OrderDetails, OrderQuery, OrderState, ReadScope, SALES_STEP_MS, Sales,
        SalesQuery,
    },
};
use catalog_net::client::CatalogClient;
use futures::future::try_join_all;
use tokio::time::Instant;

use super::eraser;
use crate::{
    Client, TIMEOUT, TestCluster,
    history::{
        Item,
        kits::{CAN, GIFT, KITS},
        reports::{KEPT, Reports, STORED, TRADED},
    },
    observe, try_eventually,
    watcher::direct_client,
};

const PAGE: u32 = 1000;

/// Nothing may write meanwhile.
pub(super) async fn read_all(cluster: &TestCluster) -> anyhow::Result<Vec<Reports>> {
    cluster.try_equal_hashes().await?;
    let catalog = &direct_client(&cluster.cluster.layout);
    let replicas = cluster.cluster.layout.catalogs.iter().map(|node| async move {
        let items = observe::stock(&Client::new(), &cluster.url(&node.name)).await?.into_keys().collect();
        Replica { catalog, id: node.id, name: &node.name }.reports(items).await
    });
    try_join_all(replicas.collect::<Vec<_>>()).await
}

struct Replica<'a> {
    catalog: &'a CatalogClient,
    id: NodeId,
    name: &'a str,
}

impl Replica<'_> {
    async fn reports(&self, items: Vec<Item>) -> anyhow::Result<Reports> {
        let (journal, orders) = (self.journal().await?, self.orders(OrderQuery::new(None, PAGE, false)).await?);
        let mut filtered = Vec::new();
        for query in filters(&orders) {
            let found = self.orders(query.clone()).await?;
            filtered.push((query, found.iter().map(|details| details.order.id).collect()));
        }
        let times = journal.iter().map(|entry| entry.time_ms).chain(orders.iter().map(|details| details.order.time_ms));
        let steps = times.map(|time| time / SALES_STEP_MS).flat_map(|step| [step, step + 1]);
        let mut bounds_ms: Vec<u64> = steps.map(|step| step * SALES_STEP_MS).collect();
        bounds_ms.sort_unstable();
        bounds_ms.dedup();
        let mut query = SalesQuery::new(bounds_ms.clone());
        query.item_limit = PAGE;
        let sales = self.sales(query.clone()).await?;
        query.whole_kits = true;
        let whole_kit_sales = self.sales(query).await?;
        let on_hand = self.on_hand(items).await?;
        Ok(Reports {
            name: self.name.to_owned(),
            journal,
            orders,
            on_hand,
            filtered,
            bounds_ms,
            sales,
            whole_kit_sales,
        })
    }

    async fn sales(&self, query: SalesQuery) -> anyhow::Result<Sales> {
        let Data::Sales(sales) = self.read(ReadScope::Sales(query)).await? else { bail!("{} has no sales", self.name) };
        Ok(sales)
    }

    async fn read(&self, scope: ReadScope) -> anyhow::Result<Data> {
        try_eventually(self.name, TIMEOUT, || async {
            let data = self.catalog.read_v2(Some(self.id), &scope, ReadAt::Local, Instant::now() + TIMEOUT).await?.data;
            ensure!(!matches!(data, Data::IndexNotReady { .. }), "{data:?}");
            Ok(data)
        })
        .await
    }

    async fn journal(&self) -> anyhow::Result<Vec<JournalEntry>> {
        let (mut entries, mut after) = (Vec::new(), None);
        loop {
            let data = self.read(ReadScope::Journal(JournalQuery::new(after, PAGE, false))).await?;
            let Data::Journal(page) = data else { bail!("{} answered {data:?} for its journal", self.name) };
            entries.extend(page.entries);
            if !page.more {
                return Ok(entries);
            }
            ensure!(after.replace(page.next) < Some(page.next), "the journal of {} stalls at {after:?}", self.name);
        }
    }

    async fn orders(&self, mut query: OrderQuery) -> anyhow::Result<Vec<OrderDetails>> {
        let mut all = Vec::new();
        loop {
            let data = self.read(ReadScope::Orders(query.clone())).await?;
            let Data::Orders { orders, more, resume } = data else {
                bail!("{} answered {data:?} for {query:?}", self.name)
            };
            let next = resume.or(orders.last().map(|details| details.order.version));
            all.extend(orders.into_iter().filter(|details| !details.order.lines.is_empty()));
            if !more {
                return Ok(all);
            }
            ensure!(next.is_some() && next != query.after, "{} stalls at {query:?}", self.name);
            query.after = next;
        }
    }

    async fn on_hand(&self, items: Vec<Item>) -> anyhow::Result<BTreeMap<Item, u64>> {
        let mut on_hand = BTreeMap::new();
        for item in items.into_iter().filter(|item| !STORED.as_flattened().contains(item) && *item != KEPT) {
            let both = (self.read(ReadScope::Item(item)).await?, self.read(ReadScope::Stock(item)).await?);
            let (Data::Item(Some(details)), Data::Stock(Some(stock))) = both else {
                bail!("{} lacks item {item}", self.name)
            };
            if KITS.contains(&item) {
                on_hand.insert(item, 0);
            } else if details.profile.is_none_or(|profile| !profile.untracked) {
                on_hand.insert(item, stock.available + stock.held);
            }
        }
        Ok(on_hand)
    }
}

/// Each filter alone, and some together.
fn filters(orders: &[OrderDetails]) -> Vec<OrderQuery> {
    let middle = orders.get(orders.len() / 2).map_or(0, |details| details.order.time_ms);
    let query = |set: &dyn Fn(&mut OrderQuery)| {
        let mut query = OrderQuery::new(None, 200, false);
        set(&mut query);
        query
    };
    vec![
        query(&|query| query.customer = Some("customer-7".to_owned())),
        query(&|query| query.customer = Some(eraser::name(0))),
        query(&|query| query.item = Some(2)),
        query(&|query| query.item = Some(CAN)),
        query(&|query| query.item = Some(GIFT)),
        query(&|query| query.item = Some(TRADED)),
        query(&|query| query.unmatched = true),
        query(&|query| query.ready = Some(false)),
        query(&|query| (query.item, query.newest_first) = (Some(102), true)),
        query(&|query| query.state = Some(OrderState::Cancelled)),
        query(&|query| (query.item, query.state) = (Some(101), Some(OrderState::PartlyReturned))),
        query(&|query| (query.from_ms, query.to_ms) = (Some(middle), Some(middle + 1000))),
        query(&|query| {
            (query.customer, query.item, query.to_ms) = (Some("customer-8".to_owned()), Some(101), Some(middle))
        }),
    ]
}
