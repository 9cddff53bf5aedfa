//! Short forms of the requests that tests send most.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::{Answer, Client, Request, TestCluster, eventually};
use serde_json::{Value, json};

mod customers;
mod past_stock;

pub use customers::{Customers, some_buys};
pub use past_stock::unix_ms;

/// Body of a successful buy.
pub const BOUGHT: &str = "\"Record successfully bought\"";
/// Body of a buy that found no stock.
pub const UNAVAILABLE: &str = "\"Item is unavailable.\"";

/// A cluster and a client for it. Requests go to the first front end unless a node is named.
#[derive(Debug)]
pub struct Shop<'a> {
    pub cluster: &'a TestCluster,
    pub client: Client,
}

/// An item that only one test uses.
#[derive(Debug, Clone)]
pub struct OwnItem {
    pub number: u64,
    pub title: String,
    pub topic: String,
}

impl<'a> Shop<'a> {
    pub fn new(cluster: &'a TestCluster) -> Self {
        Self { cluster, client: Client::new() }
    }

    /// GET from the front end.
    pub async fn get(&self, path: &str) -> Answer {
        self.get_at("frontend-1", path).await
    }

    pub async fn get_at(&self, node: &str, path: &str) -> Answer {
        self.client.get(self.cluster.url(node) + path).await
    }

    /// One sample of a node's `/metrics`, such as `catalog_term`.
    pub async fn metric(&self, node: &str, sample: &str) -> f64 {
        let page = self.get_at(node, "/metrics").await.expect(200).text();
        crate::metrics::Metrics::parse(&page).expect("metrics").get(sample)
    }

    /// Orders one unit of an item under a key, and retries until it is acknowledged.
    pub async fn order_with_retries(&self, key: &str, item: u64) -> Value {
        let body = json!({"lines": [{"item_number": item, "quantity": 1}]});
        eventually("an order is acknowledged", || async {
            let answer = self.post_under(key, "frontend-1", "/v1/orders", body.clone()).await;
            if answer.status == 201 { Ok(answer.json()) } else { Err(answer.text()) }
        })
        .await
    }

    /// POST to the front end.
    pub async fn post(&self, path: &str, body: Value) -> Answer {
        self.post_at("frontend-1", path, body).await
    }

    pub async fn post_at(&self, node: &str, path: &str, body: Value) -> Answer {
        self.client.post(self.cluster.url(node) + path, body.to_string()).await
    }

    /// PATCH to the front end.
    pub async fn patch(&self, path: &str, body: Value) -> Answer {
        self.client.send(Request::patch(self.cluster.front() + path, body.to_string())).await
    }

    /// PUT to the front end.
    pub async fn put(&self, path: &str, body: Value) -> Answer {
        let request = Request::new(reqwest::Method::PUT, self.cluster.front() + path);
        self.client.send(request.header("content-type", "application/json").body(body.to_string())).await
    }

    /// POST with an `Idempotency-Key` to a node.
    pub async fn post_under(&self, key: &str, node: &str, path: &str, body: Value) -> Answer {
        let request = Request::post(self.cluster.url(node) + path, body.to_string());
        self.client.send(request.header("idempotency-key", key)).await
    }

    /// Adds an item with a unique topic and title.
    pub async fn own_item(&self, cost: u64, quantity: u64) -> OwnItem {
        static NEXT: AtomicU64 = AtomicU64::new(1);
        let n = NEXT.fetch_add(1, Ordering::Relaxed);
        let (title, topic) = (format!("Book {n} of its test"), format!("topic_{n}"));
        let body = json!({"title": title, "topic": topic, "cost": cost, "quantity": quantity});
        let added = self.post("/v1/items", body).await.expect(201).json();
        let number = added["item_number"].as_u64().expect("an item has a number");
        OwnItem { number, title, topic }
    }

    pub async fn withdraw(&self, item: &OwnItem) {
        self.client
            .send(Request::delete(format!("{}/v1/items/{}", self.cluster.front(), item.number)))
            .await
            .expect(204);
    }

    /// Buys one unit through the front end.
    pub async fn buy(&self, item: u64) -> Answer {
        self.get(&format!("/buy/{item}")).await
    }

    /// `/lookup` at the front end as JSON.
    pub async fn lookup(&self, item: u64) -> Value {
        self.get(&format!("/lookup/{item}")).await.expect(200).json()
    }

    /// Units in stock, after all acknowledged writes.
    pub async fn stock(&self, item: u64) -> u64 {
        let answer = self.get(&format!("/v1/items/{item}?read=linearizable")).await.expect(200).json();
        answer["quantity"].as_u64().expect("an item has a quantity")
    }

    /// All orders from a node, oldest first.
    pub async fn ledger(&self, node: &str) -> Vec<Value> {
        let mut orders = Vec::new();
        let mut after = String::new();
        loop {
            let page = self.get_at(node, &format!("/v1/orders?limit=1000{after}")).await.expect(200).json();
            orders.extend(page["orders"].as_array().expect("a page has orders").iter().cloned());
            match page["next"].as_str() {
                Some(next) => after = format!("&after={next}"),
                None => return orders,
            }
        }
    }

    /// Units of `item` in all orders.
    pub async fn units_ordered(&self, item: u64) -> u64 {
        let ledger = self.ledger("frontend-1").await;
        let lines = ledger.iter().flat_map(|order| order["lines"].as_array().expect("an order has lines"));
        lines.filter(|line| line["item_number"] == item).filter_map(|line| line["quantity"].as_u64()).sum()
    }

    /// Waits until a front end that has outlived a restore serves the new store. It is ready before it notices.
    pub async fn wait_for_new_store(&self) {
        eventually("the front end serves the new store", || async {
            let answer = self.get("/v1/items?limit=1&read=linearizable").await;
            if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
        })
        .await;
    }

    /// Requests `path` until the cache answers.
    pub async fn warm(&self, path: &str) -> Answer {
        eventually(&format!("{path} is answered from the cache"), || async {
            let answer = self.get(path).await.expect(200);
            if answer.is_hit() { Ok(answer) } else { Err(format!("{:?}", answer.header("cache-status"))) }
        })
        .await
    }
}

/// The requests of the original store's client. Item 1 has `stock` units before.
///
/// # Panics
/// When an answer differs.
pub async fn client_flow(shop: &Shop<'_>, stock: u64) {
    let list = shop.get("/list").await.expect(200).json();
    assert_eq!(list[0]["quantity"], stock);
    let set = shop.get("/update_c/1/10").await.expect(200).text();
    assert_eq!(set, "\"Cost of item :1 successfully updated to:10\"");
    let found = shop.get("/search/Distributed_systems").await.expect(200).json();
    let numbers: Vec<_> = found.as_array().expect("an array").iter().map(|row| row["item_number"].as_u64()).collect();
    assert_eq!(numbers, [Some(1), Some(2), Some(5)]);
    assert_eq!(shop.buy(1).await.expect(200).text(), BOUGHT);
    let lookup = shop.get("/lookup/1").await.expect(200).json();
    assert_eq!((&lookup["cost"], &lookup["quantity"]), (&json!(10), &json!(stock - 1)));
    let quantity = shop.get("/get_quantity/1").await.expect(200).json();
    assert_eq!(quantity, json!({"quantity": stock - 1}));
    let list = shop.get("/list").await.expect(200).json();
    assert_eq!((&list[0]["cost"], &list[0]["quantity"]), (&json!(10), &json!(stock - 1)));
    assert_eq!(list.as_array().map(Vec::len), Some(7));
}
