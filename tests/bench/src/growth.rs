//! A large store beside a small one: one of many items, and one of many orders. Must not know how they are kept.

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
use server_kit::text::grouped;

use crate::{
    drive::{Ask, Driver, own},
    figure::{Bound, Figure},
    ledger::place,
    report::Report,
    settings::Settings,
    store::Store,
};

/// Items of the small store, all of them in the front end's cache once each was asked for.
pub const FEW: u64 = 1_000;
/// Connections of the loads that are compared.
const CONNECTIONS: u32 = 64;
/// What a rate may be of that of the small store.
const KEEPS: Bound = Bound::AtLeast(0.9);
/// A start may take so long, in seconds.
const START: Bound = Bound::AtMost(5.0);
/// How long a replica may take until it answers searches: words of ten million items take a minute.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(600);
/// Items of the store whose ledger grows.
const ITEMS_OF_ORDERS: u64 = 10_000;
/// Entries that its log keeps, a tenth of the default, as in the published run.
const LOG_KEPT: u64 = 5_000;

/// One load on both stores.
enum Load {
    /// A path at the front end, over so many items, or as many as there are.
    Front(&'static str, u64),
    /// A path at a replica, over all items.
    Replica(&'static str),
    /// Buys, each under a key of the client's own, for which the ledger is asked.
    Keyed,
}

impl Load {
    async fn run(&self, driver: &Driver, store: &Store) -> anyhow::Result<f64> {
        let front = store.front();
        let sample = match self {
            Self::Front(path, items) => {
                let ask = Ask::get(*path).any_of(1, *items.min(&store.items));
                driver.ask(&front, &ask, CONNECTIONS, 1).await?
            }
            Self::Replica(path) => {
                let replica = store.address(&store.follower().await?);
                driver.ask(&replica, &Ask::get(*path).any_of(1, store.items), CONNECTIONS, 1).await?
            }
            Self::Keyed => {
                let (read, write) = Requests::templates(&front, false, true);
                let requests = Requests::new("buy".parse()?, "1".parse()?, Order::Uniform, read, write)?;
                own(&front, requests, CONNECTIONS, 1).await?
            }
        };
        Ok(sample.value)
    }
}

/// A store that has grown, and how large it is.
struct Grown<'a> {
    row: &'static str,
    at: String,
    store: &'a Store,
    small: &'a Store,
}

impl Grown<'_> {
    fn figure(&self, what: &str, unit: &'static str, value: f64) -> Figure {
        Figure::new(self.row, what, &self.at, unit, [value])
    }

    /// Drives both stores by turns of a second each: of two long turns one may fall into a slow minute of the machine.
    async fn compare(&self, settings: &Settings, driver: &Driver, what: &str, load: Load) -> anyhow::Result<Figure> {
        let (mut large, mut small) = (Vec::new(), Vec::new());
        for store in [self.small, self.store] {
            load.run(driver, store).await?;
        }
        for turn in 0..settings.rounds * settings.seconds {
            // Whoever was first is second the next time.
            for is_large in [turn % 2 == 0, turn % 2 == 1] {
                let (store, rates) = if is_large { (self.store, &mut large) } else { (self.small, &mut small) };
                rates.push(load.run(driver, store).await?);
            }
        }
        Ok(Figure::new(self.row, what, &self.at, "/s", large).beside("the small store", small, Some(KEEPS)))
    }

    /// Memory of each kind of server, beside those of the small store.
    async fn memory(&self, report: &mut Report) -> anyhow::Result<()> {
        for (kind, number) in [("catalog", "a catalog"), ("order", "an order server"), ("frontend", "a front end")] {
            let of = async |store: &Store| match kind {
                "catalog" => store.memory(&store.follower().await?).await,
                _ => store.memory(&format!("{kind}-1")).await,
            };
            let (large, small) = (of(self.store).await?, of(self.small).await?);
            let figure = self.figure(&format!("memory of {number}"), "MB", large);
            report.add(figure.beside("the small store", [small], None))?;
        }
        Ok(())
    }

    /// A follower is killed and started.
    async fn restart(&self, report: &mut Report) -> anyhow::Result<String> {
        let follower = self.store.follower().await?;
        self.store.cluster.kill(&follower).await;
        let serves = self.store.bring_back(&follower).await?.serves.as_secs_f64();
        report.add(self.figure("start of a replica, until it serves", "s", serves).bound(START))?;
        Ok(follower)
    }
}

/// A store of many items beside one of [`FEW`].
pub async fn items(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let (small, _) = Store::start("few-items", FEW, Options::new()).await?;
    let (store, took) = Store::start("items", settings.items, Options::new()).await?;
    let grown = Grown { row: "items", at: format!("{} items", grouped(store.items)), store: &store, small: &small };
    report.add(grown.figure("loading them, until the store serves", "s", took.as_secs_f64()))?;
    grown.memory(report).await?;
    for (what, load) in [
        ("buy, any item", Load::Front("/buy/{item}", u64::MAX)),
        ("cached lookup", Load::Front("/lookup/{item}", FEW)),
        ("lookup at a replica, any item", Load::Replica("/lookup/{item}")),
    ] {
        report.add(grown.compare(settings, driver, what, load).await?)?;
    }
    let began = Instant::now();
    let follower = grown.restart(report).await?;
    let (http, url) = (Client::new(), format!("{}/v1/items?q=a&limit=1", store.cluster.url(&follower)));
    let searches = try_eventually("a search", SEARCH_TIMEOUT, || async {
        let answer = http.try_send(Request::get(&url)).await?;
        ensure!(answer.status == 200, "{}", answer.status);
        anyhow::Ok(())
    });
    searches.await?;
    let finds = began.elapsed().as_secs_f64();
    report.add(grown.figure("start of a replica, until it finds items by words", "s", finds).bound(START))
}

/// A store with many orders, beside one with none.
pub async fn orders(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let (store, _) = Store::start("orders", ITEMS_OF_ORDERS, Options::new().raft("log_kept_entries", LOG_KEPT)).await?;
    let (small, _) = Store::start("no-orders", store.items, Options::new()).await?;
    let grown =
        Grown { row: "orders", at: format!("{} orders", grouped(settings.orders)), store: &store, small: &small };
    let placed = place(&store.catalog(), settings.orders, store.items).await?;
    report.add(grown.figure("orders in batches at the leader", "/s", placed.per_second))?;
    grown.memory(report).await?;
    let follower = store.follower().await?;
    for (folder, what) in
        [("db", "database on disk, for each order"), ("snapshots", "snapshot on disk, for each order")]
    {
        let each = store.disk(&follower, folder)? as f64 / settings.orders as f64;
        report.add(grown.figure(what, "B", each))?;
    }
    for (what, load) in [
        ("buy of one item", Load::Front("/buy/1", 1)),
        ("buy under a key of the client's own", Load::Keyed),
        ("cached lookup", Load::Front("/lookup/{item}", FEW)),
    ] {
        report.add(grown.compare(settings, driver, what, load).await?)?;
    }
    let mut front = Connection::open(&store.front()).await?;
    let mut times = Vec::new();
    for id in placed.some.iter().take(1_000) {
        let (request, began) = (format!("GET /v1/orders/{id} HTTP/1.1\r\nhost: store\r\n\r\n"), Instant::now());
        let status = front.ask(request.as_bytes()).await?.status;
        ensure!(status == 200, "order {id} is not found: {status}");
        times.push(began.elapsed().as_secs_f64() * 1e3);
    }
    times.sort_unstable_by(f64::total_cmp);
    report.add(grown.figure("lookup of an order, median", "ms", times[times.len() / 2]))?;
    grown.restart(report).await?;
    store.cluster.try_equal_hashes().await.map(drop)
}
