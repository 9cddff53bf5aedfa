//! Reads the state of a cluster at rest, from each replica and from the front end.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context, bail, ensure};
use catalog_model::{
    OrderLine,
    protocol::ReadAt,
    v2::{Data, HoldQuery, OrderDetails, OrderQuery, ReadScope},
};
use catalog_net::client::{CatalogClient, Options, ReplicaAddress};
use cluster_layout::{CatalogNode, Layout};
use serde::Deserialize;
use tokio::time::Instant;
use uuid::Uuid;

use crate::{
    client::{Client, Request},
    cluster::TestCluster,
    eventually::{TIMEOUT, try_eventually},
    history::{
        Final, Item, LedgerOrder, Replica,
        reports::is_office_item,
        selling::{Priced, Sale, Sold, is_held},
        skus::is_variant,
    },
};

const PAGE: u32 = 1000;
/// How long one read may take.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Listed {
    item_number: Item,
    quantity: i64,
    cost: u64,
}

#[derive(Deserialize)]
struct OfTopic {
    item_number: Item,
    topic: String,
}

#[derive(Deserialize)]
struct Page {
    orders: Vec<PagedOrder>,
    next: Option<String>,
}

#[derive(Deserialize)]
struct PagedOrder {
    id: Uuid,
    revision: u64,
    lines: Vec<PagedLine>,
    customer: Option<String>,
    #[serde(default)]
    returned: Vec<ReturnedLine>,
}

#[derive(Deserialize)]
struct PagedLine {
    item_number: Item,
    quantity: u64,
    unit_cost: u64,
}

#[derive(Deserialize)]
struct ReturnedLine {
    item_number: Item,
    quantity: u64,
}

/// Orders of items that everybody buys, and those of items that are held.
#[derive(Debug, Default)]
pub struct Ledgers {
    /// Orders of other items than those.
    pub plain: Vec<LedgerOrder>,
    /// Orders of items that are held.
    pub sales: Vec<Sale>,
    pub sku_sales: Vec<Sale>,
}

/// The stock of all items, from the server at `url`.
pub async fn stock(client: &Client, url: &str) -> anyhow::Result<BTreeMap<Item, i64>> {
    Ok(items(client, url).await?.into_iter().map(|(item, (stock, _))| (item, stock)).collect())
}

/// Stock and cost of all items, from the server at `url`.
pub async fn items(client: &Client, url: &str) -> anyhow::Result<BTreeMap<Item, (i64, u64)>> {
    let answer = client.try_send(Request::get(format!("{url}/list"))).await?;
    ensure!(answer.status == 200, "{url}/list: {answer:?}");
    parse_items(&answer.body)
}

/// Stock and cost of all items in the body of a list.
pub fn parse_items(list: &[u8]) -> anyhow::Result<BTreeMap<Item, (i64, u64)>> {
    let items: Vec<Listed> = serde_json::from_slice(list).context("a list in another format")?;
    Ok(items.into_iter().map(|item| (item.item_number, (item.quantity, item.cost))).collect())
}

/// The topics and their items, from the server at `url`.
pub async fn topics(client: &Client, url: &str) -> anyhow::Result<Vec<(String, Vec<Item>)>> {
    let answer = client.try_send(Request::get(format!("{url}/list"))).await?;
    ensure!(answer.status == 200, "{url}/list: {answer:?}");
    let items: Vec<OfTopic> = serde_json::from_slice(&answer.body).context("a list in another format")?;
    let mut topics: BTreeMap<String, Vec<Item>> = BTreeMap::new();
    for item in items {
        topics.entry(item.topic).or_default().push(item.item_number);
    }
    Ok(topics.into_iter().collect())
}

/// Waits until all replicas have applied the same entries, and reads everything. Nothing may write meanwhile.
pub async fn observe(cluster: &TestCluster, before: &BTreeMap<Item, (i64, u64)>) -> anyhow::Result<Final> {
    let client = Client::new();
    let replicas = replicas_at_one_revision(cluster, &client).await?;
    let front = cluster.front();
    let mut ledgers = Ledgers::default();
    let mut page = Some(first_page());
    while let Some(path) = page {
        // On a busy machine, a long page can miss a short deadline. That is refused with 429 and Retry-After.
        let answer = try_eventually("the front end has time for a page", TIMEOUT, || async {
            let answer = client.try_send(Request::get(format!("{front}{path}"))).await;
            if answer.as_ref().is_ok_and(|answer| answer.status == 429) { Err("it is overloaded") } else { Ok(answer) }
        });
        let answer = answer.await??;
        ensure!(answer.status == 200, "{path}: {answer:?}");
        page = ledgers.add_page(&answer.body)?;
    }
    Ok(whole(before, ledgers, replicas))
}

/// They are read one after the other, and the leader can write an entry of its own in between. Revisions that still
/// differ at the deadline are left to `replicas_agree`.
async fn replicas_at_one_revision(cluster: &TestCluster, client: &Client) -> anyhow::Result<Vec<Replica>> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        cluster.try_equal_hashes().await?;
        let mut replicas = Vec::new();
        for node in &cluster.cluster.layout.catalogs {
            let status = cluster.try_status(&node.name).await?;
            let items = items(client, &cluster.url(&node.name)).await?;
            replicas.push(replica(&cluster.cluster.layout, node, status.applied, status.state_hash, &items).await?);
        }

        if replicas.iter().all(|one| one.applied == replicas[0].applied) || Instant::now() > deadline {
            return Ok(replicas);
        }
    }
}

/// What the store held before and after a run.
pub fn whole(before: &BTreeMap<Item, (i64, u64)>, ledgers: Ledgers, replicas: Vec<Replica>) -> Final {
    let stocks = |held: bool| {
        let of = before.iter().filter(|(item, _)| is_held(**item) == held);
        of.map(|(item, (stock, _))| (*item, *stock)).collect()
    };
    let costs = before.iter().filter(|(item, _)| !is_held(**item)).map(|(item, (_, cost))| (*item, *cost)).collect();
    let Ledgers { plain: ledger, sales, sku_sales } = ledgers;
    Final { initial: stocks(false), costs, ledger, replicas, held: stocks(true), sales, sku_sales }
}

/// The path of the ledger's first page.
pub fn first_page() -> String {
    format!("/v1/orders?limit={PAGE}")
}

impl Ledgers {
    /// Adds the orders of a page. Returns the path of the next page.
    pub fn add_page(&mut self, page: &[u8]) -> anyhow::Result<Option<String>> {
        let Page { orders, next } = serde_json::from_slice(page).context("a page in another format")?;
        for PagedOrder { id, revision, lines, customer, returned } in orders {
            let line = |line: PagedLine| Priced { item: line.item_number, units: line.quantity, cost: line.unit_cost };
            let lines = lines.into_iter().map(line).collect();
            let returned = returned.iter().map(|line| (line.item_number, line.quantity)).collect();
            self.add(Sale { id, revision, customer, lines, returned });
        }
        Ok(next.map(|next| format!("{}&after={next}", first_page())))
    }

    fn add(&mut self, sale: Sale) {
        if sale.lines.iter().any(|line| is_office_item(line.item)) {
            // The office reads and checks its own orders.
            return;
        }
        if sale.lines.iter().any(|line| is_variant(line.item)) {
            self.sku_sales.push(sale);
        } else if sale.lines.iter().any(|line| is_held(line.item)) {
            self.sales.push(sale);
        } else {
            let lines = sale.lines.iter().map(|line| (line.item, line.units)).collect();
            self.plain.push(LedgerOrder { key: sale.id, revision: sale.revision, lines });
        }
    }
}

/// What one replica has, read from its own state through its peer port. `items` are its stocks and costs.
pub async fn replica(
    layout: &Layout,
    node: &CatalogNode,
    applied: u64,
    state_hash: String,
    items: &BTreeMap<Item, (i64, u64)>,
) -> anyhow::Result<Replica> {
    let peer = ReplicaAddress { id: node.id, name: node.name.clone(), address: node.listen_peer.clone() };
    let options = Options { cluster: layout.cluster.clone(), sender: "tests".to_owned(), replicas: vec![peer] };
    let catalog = CatalogClient::with_transport(options, crate::secure::operator(layout));
    let read = async |view| {
        let read = catalog.read_v2(Some(node.id), &view, ReadAt::Local, Instant::now() + READ_TIMEOUT).await?;
        anyhow::Ok(read.data)
    };
    let mut ledgers = Ledgers::default();
    let mut after = None;
    loop {
        let data = read(ReadScope::Orders(OrderQuery::new(after, PAGE, false))).await?;
        let Data::Orders { orders, more, .. } = data else { bail!("{} answered another view", node.name) };
        after = orders.last().map(|order| order.order.version);
        orders.iter().filter(|order| !order.order.lines.is_empty()).for_each(|order| ledgers.add(sale(order)));
        if !more {
            break;
        }
    }
    let data = read(ReadScope::Holds(HoldQuery::new(None, PAGE))).await?;
    let Data::Holds { holds, .. } = data else { bail!("{} answered another view", node.name) };
    let mut stock = BTreeMap::new();
    for item in items.keys().copied().filter(|item| is_held(*item) && !is_variant(*item) && !is_office_item(*item)) {
        if let Data::Stock(Some(units)) = read(ReadScope::Stock(item)).await? {
            stock.insert(item, (units.available, units.held));
        }
    }
    let holds = holds.iter().map(|hold| Uuid::from_u128(hold.id.0)).collect();
    let Ledgers { plain: ledger, sales, .. } = ledgers;
    let plain = || items.iter().filter(|(item, _)| !is_held(**item));
    Ok(Replica {
        name: node.name.clone(),
        applied,
        state_hash,
        stock: plain().map(|(item, (stock, _))| (*item, *stock)).collect(),
        costs: plain().map(|(item, (_, cost))| (*item, *cost)).collect(),
        ledger,
        sold: Sold { sales, holds, stock },
    })
}

fn sale(full: &OrderDetails) -> Sale {
    let OrderDetails { order, buyer, returned, .. } = full;
    let line = |line: &OrderLine| Priced { item: line.item_number, units: line.quantity, cost: line.unit_cost };
    Sale {
        id: Uuid::from_u128(order.id.0),
        revision: order.version.revision,
        customer: buyer.customer.as_deref().map(str::to_owned),
        lines: order.lines.iter().map(line).collect(),
        returned: returned.iter().map(|line| (line.item_number, line.quantity)).collect(),
    }
}
