//! Compares stores that have many items or many orders with a small store.

use std::time::{Duration, Instant};

use ::tests::{
    Client, Options, Request,
    load::{
        connection::Connection,
        mix::{Order, Requests},
    },
    try_eventually,
};
use anyhow::ensure;
use plain_text::grouped;

use crate::{
    drive::{Driver, RequestSpec, run_loadgen},
    figure::{Bound, Figure},
    ledger::place,
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

/// Items in the small store. They all fit in the front end's cache.
pub const FEW_ITEMS: u64 = 1_000;
const CONNECTIONS: u32 = 64;
/// Target for throughput relative to the small store.
const MIN_RATIO: Bound = Bound::AtLeast(0.9);
/// Target for a replica's start, in seconds.
const START_TARGET: Bound = Bound::AtMost(5.0);
/// Indexing ten million items for search takes about a minute.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(600);
/// Items in the store with many orders.
const LEDGER_ITEMS: u64 = 10_000;
/// Log entries that this store keeps: a tenth of the default.
const LOG_KEPT_ENTRIES: u64 = 5_000;

/// A load that runs on both stores.
enum Load {
    /// A path at the front end, for at most this many items.
    Front(&'static str, u64),
    /// A path at a replica, for all items.
    Replica(&'static str),
    /// Buys with client-supplied idempotency keys, each of which needs a ledger lookup.
    Keyed,
}

impl Load {
    async fn run(&self, driver: &Driver, store: &Store) -> anyhow::Result<f64> {
        let front = store.front();
        let sample = match self {
            Self::Front(path, items) => {
                let spec = RequestSpec::get(*path).any_of(1, *items.min(&store.items));
                driver.run(&front, &spec, CONNECTIONS, 1).await?
            }
            Self::Replica(path) => {
                let replica = store.address(&store.follower().await?);
                driver.run(&replica, &RequestSpec::get(*path).any_of(1, store.items), CONNECTIONS, 1).await?
            }
            Self::Keyed => {
                let (read, write) = Requests::templates(&front, false, true);
                let requests = Requests::new("buy".parse()?, "1".parse()?, Order::Uniform, read, write)?;
                run_loadgen(&front, requests, CONNECTIONS, 1).await?
            }
        };
        Ok(sample.value)
    }
}

/// A large store and the small one that it is compared with.
struct StorePair<'a> {
    row: &'static str,
    at: String,
    store: &'a Store,
    small: &'a Store,
}

impl StorePair<'_> {
    fn figure(&self, what: &str, unit: &'static str, value: f64) -> Figure {
        Figure::new(self.row, what, &self.at, unit, [value])
    }

    /// Alternates between the stores every second, so that a slow period of the machine affects both.
    async fn compare(&self, settings: &Settings, driver: &Driver, what: &str, load: Load) -> anyhow::Result<Figure> {
        let stores = [self.store, self.small];
        let [large, small] = alternate(settings, async |side| Ok(load.run(driver, stores[side]).await?.into())).await?;
        Ok(Figure::new(self.row, what, &self.at, "/s", large).beside("the small store", small, Some(MIN_RATIO)))
    }

    /// Compares the memory of each kind of server.
    async fn memory(&self, report: &mut Report) -> anyhow::Result<()> {
        for (kind, label) in [("catalog", "a catalog"), ("order", "an order server"), ("frontend", "a front end")] {
            let of = async |store: &Store| match kind {
                "catalog" => store.memory(&store.follower().await?).await,
                _ => store.memory(&format!("{kind}-1")).await,
            };
            let (large, small) = (of(self.store).await?, of(self.small).await?);
            let figure = self.figure(&format!("memory of {label}"), "MB", large);
            report.add(figure.beside("the small store", [small], None))?;
        }
        Ok(())
    }

    /// Kills a follower, times its restart, and returns its name.
    async fn restart(&self, report: &mut Report) -> anyhow::Result<String> {
        let follower = self.store.follower().await?;
        self.store.cluster.kill(&follower).await;
        let serves = self.store.timed_restart(&follower).await?.serves.as_secs_f64();
        report.add(self.figure("start of a replica, until it serves", "s", serves).bound(START_TARGET))?;
        Ok(follower)
    }
}

/// Compares a store of many items with one of [`FEW_ITEMS`].
pub async fn items(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let (small, _) = Store::start("few-items", FEW_ITEMS, Options::new()).await?;
    let (store, took) = Store::start("items", settings.items, Options::new()).await?;
    let pair = StorePair { row: "items", at: format!("{} items", grouped(store.items)), store: &store, small: &small };
    report.add(pair.figure("loading the items, until the store serves", "s", took.as_secs_f64()))?;
    pair.memory(report).await?;
    for (what, load) in [
        ("buy, any item", Load::Front("/buy/{item}", u64::MAX)),
        ("cached lookup", Load::Front("/lookup/{item}", FEW_ITEMS)),
        ("lookup at a replica, any item", Load::Replica("/lookup/{item}")),
    ] {
        report.add(pair.compare(settings, driver, what, load).await?)?;
    }
    let began = Instant::now();
    let follower = pair.restart(report).await?;
    let (http, url) = (Client::new(), format!("{}/v1/items?q=a&limit=1", store.cluster.url(&follower)));
    let searches = try_eventually("a search", SEARCH_TIMEOUT, || async {
        let response = http.try_send(Request::get(&url)).await?;
        ensure!(response.status == 200, "{}", response.status);
        anyhow::Ok(())
    });
    searches.await?;
    let until_search = began.elapsed().as_secs_f64();
    report.add(pair.figure("start of a replica, until it serves searches", "s", until_search).bound(START_TARGET))
}

/// Compares a store of many orders with one that has none.
pub async fn orders(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let (store, _) =
        Store::start("orders", LEDGER_ITEMS, Options::new().raft("log_kept_entries", LOG_KEPT_ENTRIES)).await?;
    let (small, _) = Store::start("no-orders", store.items, Options::new()).await?;
    let pair =
        StorePair { row: "orders", at: format!("{} orders", grouped(settings.orders)), store: &store, small: &small };
    let placed = place(&store.catalog(), settings.orders, store.items).await?;
    report.add(pair.figure("orders in batches at the leader", "/s", placed.per_second))?;
    pair.memory(report).await?;
    for (what, load) in [
        ("buy of one item", Load::Front("/buy/1", 1)),
        ("buy with an idempotency key", Load::Keyed),
        ("cached lookup", Load::Front("/lookup/{item}", FEW_ITEMS)),
    ] {
        report.add(pair.compare(settings, driver, what, load).await?)?;
    }
    let mut front = Connection::open(&store.front()).await?;
    let mut times = Vec::new();
    for id in placed.sample_ids.iter().take(1_000) {
        let (request, began) = (format!("GET /v1/orders/{id} HTTP/1.1\r\nhost: store\r\n\r\n"), Instant::now());
        let status = front.ask(request.as_bytes()).await?.status;
        ensure!(status == 200, "order {id} is not found: {status}");
        times.push(began.elapsed().as_secs_f64() * 1e3);
    }
    times.sort_unstable_by(f64::total_cmp);
    report.add(pair.figure("lookup of an order, median", "ms", times[times.len() / 2]))?;
    pair.restart(report).await?;
    store.cluster.try_equal_hashes().await.map(drop)
}
