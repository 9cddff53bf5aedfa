//! What the journal and the indexes cost orders, and how the back office's queries fare as the ledger grows.

use std::{
    cell::Cell,
    ops::Range,
    time::{Duration, Instant},
};

use ::tests::{Options, cluster::binaries, load::connection::Connection};
use anyhow::{bail, ensure};
use catalog_model::{
    protocol::ReadAt,
    v2::{Data, ReadScope, SALES_STEP_MS, SalesQuery},
};
use futures::{StreamExt, TryStreamExt, future::try_join_all, stream};
use serde_json::{Value, json};
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    drive::{Ask, Driver},
    figure::{Bound, Figure, Sample},
    growth::FEW,
    readers::{CLIENTS, read},
    report::Report,
    settings::Settings,
    shop,
    store::Store,
    turns::alternate,
};

const CONNECTIONS: u32 = 64;
/// The large ledger, unless `--orders` asks for a smaller one. It is compared with a tenth of it.
const ORDERS: u64 = 1_000_000;
/// The orders of each customer, which are one page. They are spread over the whole ledger.
const PAGE: u64 = 20;
const BATCH: u64 = 1_000;
const BATCHES_IN_FLIGHT: usize = 4;
/// Sales cover the last 30 days by default. The store dates orders itself, so all of them are of the day of the run.
const QUERIES: [(&str, &str); 3] = [
    ("a page of a customer's orders", "/v1/orders?customer=customer-1&limit=20"),
    ("a month's sales by day", "/v1/sales?by=day"),
    ("a month's sales by item", "/v1/sales?by=item"),
];
/// A busy replica indexes once in this time.
const ORDER_TURN_SECONDS: u32 = 2;
/// A quiet replica indexes its last orders within this time. Until then each query scans them.
const TAIL_DELAY: Duration = Duration::from_secs(5);
const QUERY_TURN: Duration = Duration::from_millis(200);
const INDEX_TIMEOUT: Duration = Duration::from_secs(300);

/// Keyed orders beside those of the same programs at level 5, which has neither journal nor indexes.
pub async fn journal(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let Some(released) = std::env::var_os("CATALOG_STORE_RELEASED_BIN").filter(|folder| !folder.is_empty()) else {
        bail!("set CATALOG_STORE_RELEASED_BIN to the folder that `.ci/build/released 8f07379` prints");
    };
    // Optimised programs cannot pretend to be older, but a group keeps the level of its founders through an upgrade.
    let (without, _) = Store::start_programs("no-journal", FEW, Options::new(), Some(released.into())).await?;
    without.stop().await?;
    let (with, _) = Store::start("journal", FEW, Options::new()).await?;
    without.cluster.cluster.install_binaries(&binaries()?)?;
    without.cluster.start_all().await?;
    let mut indexed = Vec::new();
    let [ours, theirs] = alternate(settings, async |side| {
        let sample = shop::orders([&with, &without][side], CONNECTIONS, ORDER_TURN_SECONDS).await?;
        if side == 0 {
            // Replicas put off indexing under load. Left alone, they would catch up in the other store's turn and slow it.
            let (turn, lag) = (f64::from(ORDER_TURN_SECONDS), until_indexed(&with).await?.as_secs_f64());
            indexed.push(sample.value * turn / (turn + lag));
        }
        Ok(sample)
    })
    .await?;
    with.get("/v1/journal?limit=1").await?;
    let refusal = without.get("/v1/journal?limit=1").await;
    ensure!(
        refusal.as_ref().is_err_and(|error| error.to_string().contains("upgrade-required")),
        "the other store is not at level 5: {refusal:?}"
    );
    let at = format!("{CONNECTIONS} connections");
    let figure = Figure::new("journal", "keyed orders with journal and indexes", &at, "/s", ours);
    report.add(figure.beside("without, at level 5", theirs.clone(), Some(Bound::AtLeast(0.85))))?;
    let after_warm_up = indexed.into_iter().skip(1);
    let figure =
        Figure::new("journal", "the same, until all replicas have caught up indexing", at, "/s", after_warm_up);
    report.add(figure.beside("without, at level 5", theirs, None))
}

/// The time of each query in a large ledger and a small one, and buys beside clients that send those queries.
pub async fn queries(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let orders = ORDERS.min(settings.orders);
    let stores = [filled("queries", orders, report).await?, filled("few-queries", orders / 10, report).await?];
    let [many, few] = [orders, orders / 10].map(|count| format!("{} orders", grouped(count)));
    sleep(TAIL_DELAY).await;
    for (what, path) in QUERIES {
        let [large, small] = alternate(settings, async |side| mean_time(&stores[side].front(), path).await).await?;
        report.add(Figure::new("queries", what, &many, "ms", large).beside(&few, small, Some(Bound::AtMost(2.0))))?;
    }
    let (address, buy, bytes) = (stores[0].front(), Ask::get("/buy/1"), Cell::new(0));
    let [beside, alone] = alternate(settings, async |side| {
        until_indexed(&stores[0]).await?;
        let paths = QUERIES.iter().cycle().take(if side == 0 { CLIENTS as usize } else { 0 });
        let readers = try_join_all(paths.map(|(_, path)| read(&address, path, &bytes)));
        tokio::select! {
            sample = driver.ask(&address, &buy, CLIENTS, 1) => sample,
            Err(error) = readers => bail!("a query failed: {error:#}"),
        }
    })
    .await?;
    let at = format!("{CLIENTS} buyers, {CLIENTS} readers, {many}");
    let figure = Figure::new("queries", "buys beside these queries", at, "/s", beside);
    report.add(figure.beside("without readers", alone, Some(Bound::AtLeast(0.5))))
}

/// A store with so many orders, whose queries have been seen to give full answers.
async fn filled(name: &str, orders: u64, report: &Report) -> anyhow::Result<Store> {
    report.step(&format!("placing {} orders with customers", grouped(orders)));
    let (store, _) = Store::start(name, FEW, Options::new()).await?;
    let batches = (0..orders).step_by(BATCH as usize).map(|first| first..orders.min(first + BATCH));
    let placed = stream::iter(batches).map(|numbers| place(&store, numbers, orders / PAGE));
    placed.buffer_unordered(BATCHES_IN_FLIGHT).try_collect::<()>().await?;
    store.cluster.try_equal_hashes().await?;
    until_indexed(&store).await?;
    let (page, sales) = (store.get(QUERIES[0].1).await?, store.get(QUERIES[1].1).await?);
    ensure!(page["orders"].as_array().map(Vec::len) == Some(PAGE as usize), "{page}");
    ensure!(sales["total"]["sold"]["units"] == orders, "{}", sales["total"]);
    Ok(store)
}

/// Queries each replica, which makes it index all but a short tail. Returns how long that took.
async fn until_indexed(store: &Store) -> anyhow::Result<Duration> {
    let began = Instant::now();
    let (catalog, deadline) = (store.catalog(), (began + INDEX_TIMEOUT).into());
    let scope = ReadScope::Sales(SalesQuery::new(vec![0, SALES_STEP_MS]));
    let query = async |id| {
        // A replica waits for its indexer before it says this, so the loop needs no pause.
        while let Data::IndexNotReady { percent } =
            catalog.read_v2(Some(id), &scope, ReadAt::Linearizable, deadline).await?.data
        {
            ensure!(began.elapsed() < INDEX_TIMEOUT, "replica {id} has indexed only {percent} %");
        }
        Ok(())
    };
    try_join_all(store.cluster.cluster.layout.catalogs.iter().map(|replica| query(replica.id))).await?;
    Ok(began.elapsed())
}

async fn place(store: &Store, numbers: Range<u64>, customers: u64) -> anyhow::Result<()> {
    let order = |number| {
        let customer = format!("customer-{}", number % customers);
        json!({"lines": [{"item_number": number % FEW + 1, "quantity": 1}], "customer": customer})
    };
    let body = json!({"orders": numbers.map(order).collect::<Value>()});
    let answer = store.post("/v1/orders:batch", &body.to_string()).await?;
    match answer["orders"].as_array().into_iter().flatten().find(|order| order["status"] != 201) {
        Some(refused) => bail!("an order was refused: {refused}"),
        None => Ok(()),
    }
}

/// The milliseconds that a request takes for a lone client.
async fn mean_time(address: &str, path: &str) -> anyhow::Result<Sample> {
    let mut connection = Connection::open(address).await?;
    let request = format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n\r\n");
    let (began, mut count) = (Instant::now(), 0);
    while count == 0 || began.elapsed() < QUERY_TURN {
        let response = connection.ask(request.as_bytes()).await?;
        ensure!(response.status == 200, "{path}: {}", String::from_utf8_lossy(response.body));
        ensure!(response.hit != Some(true), "{path} came from a cache, so the query was not measured");
        count += 1;
    }
    Ok((began.elapsed().as_secs_f64() * 1e3 / f64::from(count)).into())
}
