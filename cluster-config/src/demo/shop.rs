//! The demo's HTTP client for the compatible routes, such as `/buy` and `/lookup`.

use std::time::Duration;

use anyhow::{Context, ensure};
use serde::{Deserialize, de::DeserializeOwned};

use super::SEE_LOGS;
use crate::probe::{self, Answer};

/// How long a request may take. Longer than the front end's own deadline.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The body of the response to a successful `/buy`.
const BOUGHT: &str = "Record successfully bought";

/// A client of the compatible routes of one server. Cheap to clone. A request fails unless it gets a success status and
/// the expected body.
#[derive(Debug, Clone)]
pub struct Shop {
    pub address: String,
}

/// An item in the response to `/list`.
#[derive(Debug, Deserialize)]
pub struct Item {
    pub item_number: u64,
    pub topic: String,
    pub cost: u64,
    pub quantity: u64,
}

#[derive(Debug, Deserialize)]
pub struct Book {
    pub title: String,
    pub cost: u64,
    pub quantity: u64,
}

#[derive(Deserialize)]
struct Quantity {
    quantity: u64,
}

/// The fields of a front end's `GET /v1/cluster` that the demo uses.
#[derive(Deserialize)]
struct ClusterView {
    catalogs: Vec<CatalogView>,
}

#[derive(Deserialize)]
struct CatalogView {
    node: String,
    active: bool,
}

impl Shop {
    pub async fn list(&self) -> anyhow::Result<Vec<Item>> {
        self.get("/list").await
    }

    /// Lists the items of `topic`.
    pub async fn search(&self, topic: &str) -> anyhow::Result<Vec<serde_json::Value>> {
        self.get(&format!("/search/{topic}")).await
    }

    pub async fn lookup(&self, item: u64) -> anyhow::Result<Book> {
        self.get(&format!("/lookup/{item}")).await
    }

    /// The number of available units of `item`.
    pub async fn quantity(&self, item: u64) -> anyhow::Result<u64> {
        Ok(self.get::<Quantity>(&format!("/get_quantity/{item}")).await?.quantity)
    }

    /// Sets the cost of `item`, and returns the server's message.
    pub async fn set_cost(&self, item: u64, cost: u64) -> anyhow::Result<String> {
        let said: String = self.get(&format!("/update_c/{item}/{cost}")).await?;
        ensure!(said.contains("successfully"), "setting the cost of item {item} was answered: {said}; {SEE_LOGS}");
        Ok(said)
    }

    /// Buys one unit of `item`, and returns the server's message. Fails if the purchase is refused.
    pub async fn must_buy(&self, item: u64) -> anyhow::Result<String> {
        let said: String = self.get(&format!("/buy/{item}")).await?;
        ensure!(said == BOUGHT, "buying item {item} was answered: {said}; {SEE_LOGS}");
        Ok(said)
    }

    /// Whether the front end considers the replica `catalog` active.
    pub async fn sees_active(&self, catalog: &str) -> anyhow::Result<bool> {
        let cluster: ClusterView = self.get("/v1/cluster").await?;
        let known = cluster.catalogs.iter().find(|known| known.node == catalog);
        Ok(known.with_context(|| format!("/v1/cluster does not name {catalog}"))?.active)
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> anyhow::Result<T> {
        let answer = probe::get(&self.address, path, TIMEOUT).await.with_context(|| format!("no answer to {path}"))?;
        let Answer { status, text } = answer.with_context(|| format!("no answer to {path} in time: {SEE_LOGS}"))?;
        ensure!(status.is_success(), "{path} was answered {status}: {text}; {SEE_LOGS}");
        serde_json::from_str(&text).with_context(|| format!("{path} was answered {text:?}"))
    }
}
