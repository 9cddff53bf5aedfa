//! What waiting lists cost: those who join and watch them, the buyers of other items, and a replica's memory.

use std::{
    cell::Cell,
    time::{Duration, Instant},
};

use ::tests::{
    Options,
    load::{
        connection::Connection,
        template::{Method, Template},
    },
};
use anyhow::{Context, ensure};
use catalog_model::MAX_HOLDS;
use futures::future::try_join_all;
use serde_json::{Value, json};
use server_kit::text::grouped;
use tokio::time::sleep;

use crate::{
    drive::{Ask, Driver},
    figure::{Bound, Figure, Sample},
    growth::FEW,
    outages::FAILOVER_TARGET_MS,
    profiles::bytes_after_restart,
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

const CONNECTIONS: u32 = 64;
/// The length of a long list, unless `--orders` asks for a smaller run.
const PLACES: u64 = 100_000;
/// Buys an item that has no list.
const BUY: &str = "/buy/1";
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const LIST_TIMEOUT: Duration = Duration::from_secs(300);

/// Joining a list beside making a hold.
pub async fn join(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start("join", FEW, Options::new()).await?;
    let sale = Sale::announce(&store).await?;
    sale.join(1).await?;
    sale.open().await?;
    // A count and not a time, so that a fast machine does not reach the limit of holds.
    let turns = u64::from(settings.rounds * settings.seconds) + 1;
    let count = (PLACES / 10).min(settings.orders).min(MAX_HOLDS / 2 / turns);
    let [joins, holds] = alternate(settings, async |side| match side {
        0 => sale.join(count).await,
        _ => sale.post_holds(1, false, count).await,
    })
    .await?;
    let figure = Figure::new("join", "joining a waiting list", format!("{CONNECTIONS} connections"), "/s", joins);
    report.add(figure.beside("making a hold", holds, Some(Bound::AtLeast(0.8))))
}

/// The memory of a long list, the rate of its answer, and the buys of another item beside it.
pub async fn long_list(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let places = PLACES.min(settings.orders);
    report.step(&format!("{} customers join", grouped(places)));
    let (store, _) = Store::start("waiting", FEW, Options::new()).await?;
    let sale = Sale::announce(&store).await?;
    let before = bytes_after_restart(&store).await?;
    // One of them gets the unit.
    sale.join(places + 1).await?;
    sale.open().await?;
    let bytes = (bytes_after_restart(&store).await? - before) / places as f64;
    let at = format!("{} places, after a restart", grouped(places));
    report.add(Figure::new("waiting", "a replica's memory for a place", at, "B", [bytes]))?;

    let at = format!("{} places, {CONNECTIONS} connections", grouped(places));
    let asks = [Ask::get(format!("/v1/items/{}/waiting-list", sale.item)), Ask::get("/lookup/2")];
    let [list, lookup] =
        alternate(settings, async |side| driver.ask(&store.front(), &asks[side], CONNECTIONS, 1).await).await?;
    let figure = Figure::new("waiting", "GET /v1/items/{n}/waiting-list", &at, "/s", list);
    report.add(figure.beside("cached lookup", lookup, Some(Bound::AtLeast(0.8))))?;

    let (plain, _) = Store::start("no-list", FEW, Options::new()).await?;
    let (fronts, buy) = ([store.front(), plain.front()], Ask::get(BUY));
    let [beside, alone] =
        alternate(settings, async |side| driver.ask(&fronts[side], &buy, CONNECTIONS, 1).await).await?;
    ensure!(sale.list().await?["waiting"] == places, "the list did not last");
    let figure = Figure::new("waiting", "buy of an item without a list", &at, "/s", beside);
    report.add(figure.beside("a store without lists", alone, Some(Bound::AtLeast(0.95))))
}

/// How long the draw and the end of a long list take, and how long they keep a buyer of another item waiting.
pub async fn draw(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let places = PLACES.min(settings.orders);
    let (store, _) = Store::start("draw", FEW, Options::new()).await?;
    let (mut draws, mut ends) = (Vec::new(), Vec::new());
    for round in 1..=settings.rounds {
        report.step(&format!("round {round} of {}: a draw among {}", settings.rounds, grouped(places)));
        let sale = Sale::announce(&store).await?;
        sale.join(places).await?;
        draws.push(beside_a_buyer(&store, sale.open()).await?);
        let winner = sale.winner().await?;
        ends.push(beside_a_buyer(&store, sale.sell_out(&winner, places - 1)).await?);
    }
    let at = format!("{} places", grouped(places));
    for (what, times) in [("the draw", draws), ("the end of the list", ends)] {
        let [took, pause] = [0, 1].map(|kind| times.iter().map(move |time| time[kind].as_secs_f64() * 1e3));
        let figure = Figure::new("draw", format!("{what}: longest pause of other buys"), &at, "ms", pause);
        report.add(figure.bound(Bound::AtMost(FAILOVER_TARGET_MS)))?;
        report.add(Figure::new("draw", format!("{what}: from start to finish"), &at, "ms", took))?;
    }
    Ok(())
}

/// Returns how long `work` took, and the slowest buy of a client that buys without a pause meanwhile.
async fn beside_a_buyer(
    store: &Store,
    work: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<[Duration; 2]> {
    let mut connection = Connection::open(&store.front()).await?;
    let request = format!("GET {BUY} HTTP/1.1\r\nhost: {}\r\n\r\n", store.front());
    let (began, took) = (Instant::now(), Cell::new(None));
    let timed = async { work.await.map(|()| took.set(Some(began.elapsed()))) };
    let buyer = async {
        let mut slowest = Duration::ZERO;
        loop {
            let sent = Instant::now();
            let status = connection.ask(request.as_bytes()).await?.status;
            ensure!(status == 200, "a buy was answered {status}");
            slowest = slowest.max(sent.elapsed());
            if let Some(took) = took.get() {
                return Ok([took, slowest]);
            }
        }
    };
    Ok(tokio::try_join!(timed, buyer)?.1)
}

/// The sale of an item with one unit.
struct Sale<'a> {
    store: &'a Store,
    item: u64,
    customers: Cell<u64>,
}

impl<'a> Sale<'a> {
    async fn announce(store: &'a Store) -> anyhow::Result<Self> {
        let opens_at = (chrono::Utc::now() + chrono::Days::new(1)).format("%FT%TZ").to_string();
        let item =
            json!({"title": "A signed edition", "topic": "Drop", "cost": 40, "quantity": 1, "opens_at": opens_at});
        let item = serde_json::from_value(store.post("/v1/items", &item.to_string()).await?["item_number"].take())?;
        Ok(Self { store, item, customers: Cell::new(0) })
    }

    async fn join(&self, count: u64) -> anyhow::Result<Sample> {
        self.post_holds(self.item, true, count).await
    }

    /// Has `count` new customers ask for a hold each, with a key, and returns the rate.
    async fn post_holds(&self, item: u64, wait: bool, count: u64) -> anyhow::Result<Sample> {
        let lines = json!([{"item_number": item, "quantity": 1}]);
        // The template's number names the customer. No hold ends during a run.
        let mut body = json!({"lines": lines, "customer": "customer-{item}", "seconds": 86_400});
        if wait {
            body["wait"] = json!(true);
            body["claim_seconds"] = json!(86_400);
        }
        let (address, expected) = (self.store.front(), if wait { 202 } else { 201 });
        let template = Template::new(Method::Post, &address, "/v1/holds", Some(&body.to_string()));
        let (began, end) = (Instant::now(), self.customers.get() + count);
        let client = async |_| {
            let (mut connection, mut request) = (Connection::open(&address).await?, Vec::new());
            while self.customers.get() < end {
                let customer = self.customers.replace(self.customers.get() + 1);
                template.fill(customer, Some(&format!("{}-{customer}", self.item)), &mut request);
                let response = connection.ask(&request).await?;
                ensure!(response.status == expected, "{}: {}", response.status, String::from_utf8_lossy(response.body));
            }
            Ok(())
        };
        try_join_all((0..CONNECTIONS).map(&client)).await?;
        Ok((count as f64 / began.elapsed().as_secs_f64()).into())
    }

    /// Opens the sale, and waits for the end of the draw.
    async fn open(&self) -> anyhow::Result<()> {
        self.store.post(&format!("/v1/items/{}/open", self.item), "").await?;
        self.until(|list| list["state"] == "open" && list["served"] == 1).await
    }

    /// The id of the store's only hold.
    async fn winner(&self) -> anyhow::Result<String> {
        let page = self.store.get("/v1/holds?read=linearizable").await?;
        Ok(page["holds"][0]["id"].as_str().with_context(|| format!("nobody has won: {page}"))?.to_owned())
    }

    /// Buys the only unit, and waits until the `others` are sold out.
    async fn sell_out(&self, winner: &str, others: u64) -> anyhow::Result<()> {
        self.store.post(&format!("/v1/holds/{winner}/order"), "").await?;
        self.until(|list| list["sold_out"] == others).await
    }

    async fn list(&self) -> anyhow::Result<Value> {
        self.store.get(&format!("/v1/items/{}/waiting-list", self.item)).await
    }

    async fn until(&self, is_reached: impl Fn(&Value) -> bool) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let list = self.list().await?;
            if is_reached(&list) {
                return Ok(());
            }
            ensure!(began.elapsed() < LIST_TIMEOUT, "the list does not advance: {list}");
            sleep(POLL_INTERVAL).await;
        }
    }
}
