//! What locations and shipments cost: in orders, and in memory.

use ::tests::{Options, Request};
use anyhow::ensure;
use catalog_model::v2::MAX_COUNT_ROWS;
use plain_text::grouped;
use serde_json::{Value, json};

use crate::{
    figure::{Bound, Figure},
    growth::FEW_ITEMS,
    profiles::bytes_after_restart,
    report::Report,
    settings::Settings,
    shop,
    store::Store,
    turns::alternate,
};

const CONNECTIONS: u32 = 64;
const OTHER_LOCATIONS: [&str; 2] = ["north", "south"];
/// Stock of each item at each of these locations.
const STOCK: u64 = 1_000_000_000;

/// Compares keyed orders in a store with three locations and shipments, and in one with neither.
pub async fn rate(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let stores = [
        Store::start("warehouse", FEW_ITEMS, Options::new()).await?.0,
        Store::start("plain", FEW_ITEMS, Options::new()).await?.0,
    ];
    add_locations(&stores[0]).await?;
    let [ours, plain] = alternate(settings, async |side| shop::orders(&stores[side], CONNECTIONS, 1).await).await?;
    let stock = stores[0].get("/v1/items/1/stock").await?;
    ensure!(stock["committed"] != 0 && stock["locations"][0]["committed"] == stock["committed"], "{stock}");
    let what = "keyed orders with three locations and shipments";
    let figure = Figure::new("warehouse", what, format!("{CONNECTIONS} connections"), "/s", ours);
    report.add(figure.beside("a shop with neither", plain, Some(Bound::AtLeast(0.8))))
}

/// The memory of a restarted replica before and after all items get stock in two more locations.
pub async fn memory(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start("location-memory", settings.items, Options::new()).await?;
    let plain = bytes_after_restart(&store).await? / 1e6;
    report.step(&format!("counting {} items in two more locations", grouped(settings.items)));
    add_locations(&store).await?;
    let spread = bytes_after_restart(&store).await? / 1e6;
    let at = format!("{} items, after a restart", grouped(settings.items));
    let figure = Figure::new("location-memory", "a replica with each item in three locations", at, "MB", [spread]);
    report.add(figure.beside("only in main", [plain], None))
}

/// Enables shipments, and stocks all items in the other locations. Those get priority, because `main` is the cheapest
/// case.
async fn add_locations(store: &Store) -> anyhow::Result<()> {
    let write = async |method: &str, path: &str, body: Value| {
        let request = Request::new(method.parse()?, store.cluster.front() + path);
        store.send(request.header("content-type", "application/json").body(body.to_string())).await
    };
    write("PATCH", "/v1/shop", json!({"shipments": true})).await?;
    for code in OTHER_LOCATIONS {
        write("PUT", &format!("/v1/locations/{code}"), json!({"priority": 0})).await?;
    }
    let batch = MAX_COUNT_ROWS / OTHER_LOCATIONS.len();
    for first in (1..=store.items).step_by(batch) {
        let rows = |item| OTHER_LOCATIONS.map(|code| json!({"item_number": item, "location": code, "on_hand": STOCK}));
        let counts: Value = (first..=store.items).take(batch).flat_map(rows).collect();
        write("POST", "/v1/stock:batch", json!({"counts": counts, "overwrite": true})).await?;
    }
    Ok(())
}
