//! What webhooks cost orders, whether deliveries keep up, and how soon an event arrives.

use std::time::{Duration, Instant};

use ::tests::{
    Options, TIMEOUT,
    receiver::{Reaction, Receiver},
};
use anyhow::ensure;
use serde_json::json;
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use crate::{
    figure::{Bound, Figure},
    growth::FEW_ITEMS,
    report::Report,
    settings::Settings,
    shop,
    store::Store,
    turns::alternate,
};

const ROW: &str = "webhooks";
const CONNECTIONS: u32 = 64;
/// Delay between orders while delivery latency is measured.
const QUIET: Duration = Duration::from_millis(150);

/// How many events have arrived, and when the last one did.
type Arrivals = watch::Receiver<(u64, Instant)>;

/// Compares with a store without subscriptions.
pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (arrived, mut arrivals) = watch::channel((0, Instant::now()));
    let receiver = Receiver::start(move |delivery| {
        if delivery.path == "/hangs" {
            return Reaction::Hang;
        }
        let events = String::from_utf8_lossy(&delivery.body).matches("order.placed").count() as u64;
        arrived.send_modify(|(count, at)| (*count, *at) = (*count + events, Instant::now()));
        Reaction::Status(200)
    })
    .await;
    let stores = [
        Store::start(ROW, FEW_ITEMS, Options::new().webhooks_to(&receiver.address)).await?.0,
        Store::start("plain", FEW_ITEMS, Options::new()).await?.0,
    ];
    let subscription = json!({"url": receiver.url("/hook"), "types": ["order.*"], "batch": 1000});
    let id = stores[0].post("/v1/webhooks", &subscription.to_string()).await?["id"].clone();

    let mut delays = Vec::new();
    for _ in 0..settings.times {
        sleep(QUIET).await;
        let began = Instant::now();
        stores[0].post("/v1/orders", r#"{"lines": [{"item_number": 1, "quantity": 1}]}"#).await?;
        delays.push(last_arrival(&stores[0], &mut arrivals).await?.duration_since(began).as_secs_f64() * 1e3);
    }
    report.add(
        Figure::new(ROW, "from sending an order to its delivery", "a quiet store", "ms", delays)
            .bound(Bound::AtMost(50.0)),
    )?;

    let (at, mut tails) = (format!("{CONNECTIONS} connections"), Vec::new());
    let [ours, plain] = alternate(settings, async |side| {
        let sample = shop::orders(&stores[side], CONNECTIONS, 1).await?;
        let ended = Instant::now();
        if side == 0 {
            tails.push(
                last_arrival(&stores[0], &mut arrivals).await?.saturating_duration_since(ended).as_secs_f64() * 1e3,
            );
        }
        Ok(sample)
    })
    .await?;
    let figure = Figure::new(ROW, "keyed orders with one subscription in batches", &at, "/s", ours);
    report.add(figure.beside("without it", plain, Some(Bound::AtLeast(0.85))))?;
    report.add(
        Figure::new(ROW, "from the end of that load to its last delivery", &at, "ms", tails)
            .bound(Bound::AtMost(200.0)),
    )?;

    let path = format!("/v1/webhooks/{}", id.as_str().unwrap_or_default());
    stores[0]
        .send(::tests::Request::patch(
            stores[0].cluster.front() + &path,
            json!({"url": receiver.url("/hangs")}).to_string(),
        ))
        .await?;
    let [ours, plain] = alternate(settings, async |side| shop::orders(&stores[side], CONNECTIONS, 1).await).await?;
    ensure!(stores[0].get(&path).await?["lag_seconds"] != 0, "the receiver does not hang");
    let figure = Figure::new(ROW, "keyed orders while the receiver hangs", &at, "/s", ours);
    report.add(figure.beside("without a subscription", plain, Some(Bound::AtLeast(0.95))))
}

/// Waits for the events of all orders, and returns when the last one came.
async fn last_arrival(store: &Store, arrivals: &mut Arrivals) -> anyhow::Result<Instant> {
    let orders = store.cluster.try_status(&store.cluster.leader().await).await?.orders;
    Ok(timeout(TIMEOUT, arrivals.wait_for(|(count, _)| *count >= orders)).await??.1)
}
