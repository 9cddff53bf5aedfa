//! A replica's memory for a hold and for a place on a waiting list, which docs/operator/planning.md gives for sizing.

use ::tests::{Client, Options, Request};
use anyhow::ensure;
use futures::{StreamExt, TryStreamExt, stream};
use plain_text::grouped;
use serde_json::json;

use crate::{
    figure::Figure, growth::FEW_ITEMS, profiles::bytes_after_restart, report::Report, settings::Settings, store::Store,
};

const CONNECTIONS: usize = 64;
/// The number of holds and of places, unless `--orders` asks for a smaller run.
const COUNT: u64 = 100_000;
const DAY_SECONDS: u32 = 86_400;

pub async fn memory(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let count = COUNT.min(settings.orders);
    for (what, wait, quantity, status) in [("a hold", false, count, 201), ("a waiting place", true, 1, 202)] {
        report.step(&format!("memory for {what}"));
        let (store, _) = Store::start("hold-memory", FEW_ITEMS, Options::new()).await?;
        let mut item = json!({"title": "A signed edition", "topic": "Drop", "cost": 40, "quantity": quantity});
        if wait {
            item["opens_at"] =
                json!(plain_text::utc::seconds(std::time::SystemTime::now() + std::time::Duration::from_secs(86_400)));
        }
        let item = store.post("/v1/items", &item.to_string()).await?["item_number"].take();
        let before = bytes_after_restart(&store).await?;
        let (http, url) = (Client::new(), store.cluster.front() + "/v1/holds");
        let hold = async |customer| {
            let (lines, customer) = (json!([{"item_number": item, "quantity": 1}]), format!("customer-{customer}"));
            let body = json!({"lines": lines, "customer": customer, "seconds": DAY_SECONDS, "wait": wait});
            let response = http.try_send(Request::post(&url, body.to_string())).await?;
            ensure!(response.status == status, "{}: {}", response.status, response.text());
            Ok(())
        };
        stream::iter(0..count).map(Ok).try_for_each_concurrent(CONNECTIONS, &hold).await?;
        let bytes = (bytes_after_restart(&store).await? - before) / count as f64;
        report.add(Figure::new("hold-memory", what, format!("{}, after a restart", grouped(count)), "B", [bytes]))?;
    }
    Ok(())
}
