//! What SKUs and attributes cost: in lookups, in buys, and in memory.

use std::{ops::RangeInclusive, time::Duration};

use ::tests::{Client, Options, Request, try_eventually};
use anyhow::ensure;
use catalog_model::{MAX_IMPORT, v2::MAX_ATTRIBUTE_BYTES};
use plain_text::grouped;
use serde_json::{Value, json};

use crate::{
    drive::{Driver, RequestSpec},
    figure::{Bound, Figure},
    growth::FEW_ITEMS,
    report::Report,
    settings::Settings,
    store::Store,
    turns::alternate,
};

const CONNECTIONS: u32 = 64;
/// Bytes of attributes per item in the memory measurement.
const TYPICAL_ATTRIBUTES: usize = 500;
/// Memory target for an item without a SKU or attributes, in bytes.
const BARE_ITEM_TARGET: Bound = Bound::AtMost(420.0);
/// How long a replica may take to build its search index.
const INDEX_TIMEOUT: Duration = Duration::from_secs(600);

/// Compares lookups by SKU with lookups by number, and buys of items with and without attributes.
pub async fn rates(settings: &Settings, driver: &Driver, report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start("skus", FEW_ITEMS, Options::new()).await?;
    // Item 1 stays bare.
    add_profiles(&store, 2..=2, MAX_ATTRIBUTE_BYTES).await?;
    add_profiles(&store, 3..=FEW_ITEMS, 0).await?;
    let (address, any) = (store.front(), |path| RequestSpec::get(path).any_of(3, FEW_ITEMS));
    // An unknown SKU gets 200 too, so the load generator would not notice one.
    let found = Client::new().get(store.cluster.front() + "/v1/items?sku=SHIRT-BLUE-3").await.json();
    ensure!(found["items"][0]["item_number"] == 3, "{found}");
    let page: Vec<_> = (3..27).map(|item| format!("sku=SHIRT-BLUE-{item}")).collect();
    let (page, one) = (format!("/v1/items?{}", page.join("&")), "/v1/items?sku=SHIRT-BLUE-3");
    ensure!(store.get(&page).await?["items"][23]["item_number"] == 26, "{page} lacks an item");
    for (what, other, specs, min_ratio) in [
        ("cached lookup by SKU", "by number", [any("/v1/items?sku=SHIRT-BLUE-{item}"), any("/v1/items/{item}")], 0.8),
        ("cached lookup of 24 SKUs", "one SKU", [RequestSpec::get(page), RequestSpec::get(one)], 1.0 / 3.0),
        (
            "buy with a SKU and 4 KiB of attributes",
            "a bare item",
            [RequestSpec::get("/buy/2"), RequestSpec::get("/buy/1")],
            0.9,
        ),
    ] {
        let [ours, theirs] =
            alternate(settings, async |side| driver.run(&address, &specs[side], CONNECTIONS, 1).await).await?;
        let figure = Figure::new("skus", what, format!("{CONNECTIONS} connections"), "/s", ours);
        report.add(figure.beside(other, theirs, Some(Bound::AtLeast(min_ratio))))?;
    }
    Ok(())
}

/// A replica's memory per item: the slope between a small and a large store, both after a restart.
pub async fn memory(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let mut totals = Vec::new();
    for items in [FEW_ITEMS, settings.items] {
        report.step(&format!("memory of {} items", grouped(items)));
        let (store, _) = Store::start("item-memory", items, Options::new()).await?;
        let bare = bytes_after_restart(&store).await?;
        add_profiles(&store, 1..=items, TYPICAL_ATTRIBUTES).await?;
        totals.push([bare, bytes_after_restart(&store).await?]);
    }
    let at = format!("{} items, after a restart", grouped(settings.items));
    let [bare, with_profile] =
        [0, 1].map(|kind| (totals[1][kind] - totals[0][kind]) / (settings.items - FEW_ITEMS) as f64);
    report.add(Figure::new("item-memory", "a bare item", &at, "B", [bare]).bound(BARE_ITEM_TARGET))?;
    let what = format!("an item with a SKU and {TYPICAL_ATTRIBUTES} bytes of attributes");
    report.add(Figure::new("item-memory", what, &at, "B", [with_profile]))
}

/// Gives each item a SKU, and four attributes that total `bytes`.
async fn add_profiles(store: &Store, items: RangeInclusive<u64>, bytes: usize) -> anyhow::Result<()> {
    let (http, url) = (Client::new(), store.cluster.front() + "/v1/items:batch");
    let names = ["description", "image", "tags", "vendor"].into_iter().filter(|_| bytes > 0);
    let attributes: Value = names.map(|name| (name, "x".repeat(bytes / 4 - name.len()))).collect();
    let row = |item| json!({"item_number": item, "sku": format!("SHIRT-BLUE-{item}"), "attributes": attributes});
    for first in items.clone().step_by(MAX_IMPORT) {
        let rows: Value = (first..=*items.end()).take(MAX_IMPORT).map(row).collect();
        let response =
            http.try_send(Request::post(&url, json!({"items": rows, "existing": "update"}).to_string())).await?;
        ensure!(response.status == 200, "{}", response.text());
    }
    Ok(())
}

/// Restarts a follower and returns its memory.
pub async fn bytes_after_restart(store: &Store) -> anyhow::Result<f64> {
    store.cluster.try_equal_hashes().await?;
    let follower = store.follower().await?;
    // Stop it gracefully: after a kill it would reapply the end of its log, and keep those changes for watchers.
    store.cluster.stop(&follower).await;
    store.timed_restart(&follower).await?;
    let (http, url) = (Client::new(), store.cluster.url(&follower) + "/v1/items?q=a&limit=1");
    try_eventually("the search index", INDEX_TIMEOUT, || async {
        let status = http.try_send(Request::get(&url)).await?.status;
        ensure!(status == 200, "{status}");
        anyhow::Ok(())
    })
    .await?;
    Ok(store.memory(&follower).await? * 1e6)
}
