//! How long the stock of a past day takes behind a large ledger, and what the report does to sales.

use anyhow::ensure;
use plain_text::grouped;
use tokio::time::Instant;

use crate::{
    erasure::{ITEMS, with_dated_orders},
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    shop::buyers_at,
    shoppers,
    store::{STOCK, Store},
};

/// The orders are dated this far ahead, so that the stock of today lies behind all of them.
const LATER_MS: i64 = 2 * 86_400_000;

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing orders");
    let store = with_dated_orders("month-end", settings.orders, LATER_MS).await?;
    report.step("reading the stock of the day before them");
    let mut alone = Vec::new();
    for round in 1..=settings.rounds {
        let (seconds, units) = time_report(&store, round).await?;
        ensure!(units == ITEMS * STOCK, "the report has {units} units, but the items began with {STOCK} each");
        alone.push(seconds);
    }
    let buyers = buyers_at(&store.front(), shoppers::CONNECTIONS).await?;
    let (beside_orders, orders) = shoppers::during(buyers, 1, time_report(&store, 0)).await?;

    let at = format!("{} later orders", grouped(settings.orders));
    let figure = |what: &str, unit, values: &[f64]| Figure::new("month-end", what, &at, unit, values.to_vec());
    report.add(figure("the stock of a past day", "s", &alone).bound(Bound::AtMost(10.0)))?;
    report.add(figure("the same beside orders", "s", &[beside_orders?.0]))?;
    report.add(figure("the longest order", "ms", &[orders.seconds.most * 1e3]).bound(Bound::AtMost(1e3)))
}

/// The seconds that all pages of the report take, and the units on its shelves. Each `round` has another time
/// zone, so that it cannot use the sums that a replica has kept from the round before.
async fn time_report(store: &Store, round: u32) -> anyhow::Result<(f64, u64)> {
    let began = Instant::now();
    let mut units = 0;
    let mut after = "0".to_owned();
    loop {
        let page = store.get(&format!("/v1/stock?zone=Etc/GMT-{}&limit=1000&after={after}", round % 12)).await?;
        let rows = page["rows"].as_array().into_iter().flatten();
        units += rows.filter_map(|row| row["on_shelf"].as_u64()).sum::<u64>();
        let Some(next) = page["next"].as_str() else { return Ok((began.elapsed().as_secs_f64(), units)) };
        after = next.to_owned();
    }
}
