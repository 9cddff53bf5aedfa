//! The cost of keeping the cache consistent. Writes are measured with and without a front end that follows the changes.
//! For reads, the miss after a change is compared with a hit.

use std::time::Instant;

use ::tests::load::connection::Connection;
use anyhow::{Context, ensure};

use crate::{
    drive::{Driver, RequestSpec},
    figure::{Bound, Figure, Sample},
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

const ROW: &str = "consistency";
/// Clients that buy at an order server.
const CLIENTS: u32 = 64;
/// The item that the probe alternately buys and looks up.
const PROBED_ITEM: u64 = 7_777;
const PROBES: usize = 300;
/// Limit on lookups while waiting for a change to show. A cached response may be at most a second old.
const MAX_LOOKUPS: usize = 1_000_000;

/// The store must be running.
pub async fn run(settings: &Settings, store: &Store, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let (order, buy) = (store.address("order-1"), RequestSpec::get("/buy/{item}").any_of(1, 1_000));
    let lookup = RequestSpec::get("/lookup/{item}").any_of(1, 1_000);
    let [followed, alone] = alternate(settings, async |side| {
        if side == 0 {
            // Fill the cache, so that each change invalidates an entry.
            driver.run(&store.front(), &lookup, CLIENTS, 1).await?;
            return driver.run(&order, &buy, CLIENTS, 1).await;
        }
        store.cluster.stop("frontend-1").await;
        let sample = driver.run(&order, &buy, CLIENTS, 1).await;
        store.cluster.restart("frontend-1").await;
        sample
    })
    .await?;
    let at = format!("{CLIENTS} connections");
    let figure = Figure::new(ROW, "buys at an order server, a front end follows", at, "/s", followed);
    report.add(figure.beside("nobody follows", alone, None))?;
    probe(store, report).await
}

struct TimedResponse {
    ms: f64,
    hit: bool,
    body: Vec<u8>,
}

async fn timed_get(connection: &mut Connection, path: &str) -> anyhow::Result<TimedResponse> {
    let request = format!("GET {path} HTTP/1.1\r\nhost: store\r\n\r\n");
    let began = Instant::now();
    let response = connection.ask(request.as_bytes()).await?;
    let ms = began.elapsed().as_secs_f64() * 1e3;
    ensure!(response.status == 200, "{path}: {}: {}", response.status, String::from_utf8_lossy(response.body));
    Ok(TimedResponse { ms, hit: response.hit == Some(true), body: response.body.to_vec() })
}

/// One client alternates buys and lookups. Half of the buys go directly to an order server, so the front end learns of
/// them only from the stream of changes.
async fn probe(store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let mut front = Connection::open(&store.front()).await.context("the front end")?;
    let mut order = Connection::open(&store.address("order-2")).await.context("the order server")?;
    let (lookup, buy) = (format!("/lookup/{PROBED_ITEM}"), format!("/buy/{PROBED_ITEM}"));
    let (mut hits, mut misses, mut seen_after, mut stale) = (Vec::new(), Vec::new(), Vec::new(), 0);
    for _ in 0..PROBES {
        for elsewhere in [true, false] {
            // The first lookup may fill the cache; the second should hit it.
            let before = timed_get(&mut front, &lookup).await?.body;
            let response = timed_get(&mut front, &lookup).await?;
            hits.extend(response.hit.then_some(response.ms));
            timed_get(if elsewhere { &mut order } else { &mut front }, &buy).await?;
            let bought = Instant::now();
            for attempt in 0.. {
                let response = timed_get(&mut front, &lookup).await?;
                if response.body != before {
                    misses.extend((!response.hit).then_some(response.ms));
                    seen_after.extend(elsewhere.then(|| bought.elapsed().as_secs_f64() * 1e3));
                    break;
                }
                stale += usize::from(!elsewhere);
                ensure!(attempt < MAX_LOOKUPS, "a buy at an order server never became visible at the front end");
            }
        }
    }
    let figure = |what: &str, ms| Figure::new(ROW, what, "1 client", "ms", [median(ms)]);
    report.add(figure("first lookup after a buy", misses).beside("a hit", [median(hits)], None))?;
    report.add(figure("a buy elsewhere, until a lookup shows it", seen_after))?;
    let stale = Figure::new(ROW, "stale lookups after a buy", "1 client", "", [stale as f64]);
    report.add(stale.bound(Bound::AtMost(0.0)))
}

/// A sample whose value is the median latency.
fn median(mut ms: Vec<f64>) -> Sample {
    ms.sort_unstable_by(f64::total_cmp);
    let at = |percent: usize| ms.get((ms.len().saturating_sub(1)) * percent / 100).copied();
    let value = at(50).unwrap_or(f64::NAN);
    Sample { value, p50_ms: at(50), p99_ms: at(99), max_ms: at(100), ..Sample::default() }
}
