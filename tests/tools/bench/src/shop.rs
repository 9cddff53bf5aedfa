//! The writes that a typical shop sends: orders with an idempotency key and a customer, and whole checkouts.

use std::{
    cell::RefCell,
    time::{Duration, Instant},
};

use ::tests::load::{
    connection::Connection,
    mix::{Order, Requests},
    stats::Stats,
    template::{Method, Template},
};
use anyhow::ensure;
use futures::future::try_join_all;

use crate::{
    drive::{Driver, RequestSpec},
    figure::Sample,
    measure::ORDERS_PER_BATCH,
    store::Store,
    writers::{Writer, back_to_back},
};

/// The body of an order or a hold. The `{item}` placeholder numbers the customers here.
const PURCHASE: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}], "customer": "customer-{item}"}"#;
const CUSTOMERS: u64 = 100_000;
/// The same for any item, each with a customer of its own.
const PURCHASE_OF_ANY: &str = r#"{"lines": [{"item_number": {item}, "quantity": 1}], "customer": "customer-{item}"}"#;

/// Sends `POST /v1/orders`, each with a new key.
#[derive(Debug)]
pub struct Buyer {
    connection: Connection,
    orders: Requests,
    request: Vec<u8>,
}

impl Buyer {
    /// Returns whether the order was placed, or else out of stock. Any other response is an error.
    pub async fn order(&mut self) -> anyhow::Result<bool> {
        self.orders.next(&mut rand::rng(), &mut self.request);
        let response = self.connection.ask(&self.request).await?;
        if response.status == 201 {
            return Ok(true);
        }
        let problem = String::from_utf8_lossy(response.body);
        ensure!(problem.contains("/problems/out-of-stock"), "{}: {problem}", response.status);
        Ok(false)
    }
}

impl Writer for Buyer {
    async fn write(&mut self) -> anyhow::Result<()> {
        ensure!(self.order().await?, "the item is out of stock");
        Ok(())
    }
}

pub async fn buyers(store: &Store, count: u32) -> anyhow::Result<Vec<Buyer>> {
    buyers_at(&store.front(), count).await
}

pub async fn buyers_at(front: &str, count: u32) -> anyhow::Result<Vec<Buyer>> {
    let order = Template::new(Method::Post, front, "/v1/orders", Some(PURCHASE)).with_key();
    let buyer = async |_| {
        let customers = format!("1-{CUSTOMERS}").parse()?;
        let orders = Requests::new("buy".parse()?, customers, Order::Uniform, order.clone(), order.clone())?;
        Ok(Buyer { connection: Connection::open(front).await?, orders, request: Vec::new() })
    };
    try_join_all((0..count).map(&buyer)).await
}

/// Orders of a random one of the first `items` items.
pub fn orders_of_any(items: u64) -> RequestSpec {
    RequestSpec::keyed_post("/v1/orders", PURCHASE_OF_ANY).any_of(1, items)
}

pub async fn orders(store: &Store, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    back_to_back(&mut buyers(store, connections).await?, seconds).await
}

/// As [`orders`], but sent by wrk, which does not read the responses. The stock confirms that none was deduplicated.
pub async fn orders_by_wrk(store: &Store, driver: &Driver, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let spec = RequestSpec::keyed_post("/v1/orders", PURCHASE).any_of(1, CUSTOMERS);
    let before = store.stock(1).await?;
    let sample = driver.run(&store.front(), &spec, connections, seconds).await?;
    let sold = before.saturating_sub(store.stock(1).await?);
    let answered = sample.value * f64::from(seconds);
    ensure!(sold as f64 > answered * 0.95, "{answered:.0} orders were answered, but only {sold} units were sold");
    Ok(sample)
}

/// `POST /v1/orders:batch`, each order with a new key and a customer. The stock confirms that none was deduplicated.
pub async fn keyed_batches(store: &Store, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let run = std::time::UNIX_EPOCH.elapsed()?.as_millis();
    let order =
        |n| PURCHASE.replace(r#"-{item}"}"#, &format!(r#"-{{item}}-{n}", "idempotency_key": "{run}-{{item}}-{n}"}}"#));
    let body = format!(r#"{{"orders": [{}]}}"#, (0..ORDERS_PER_BATCH).map(order).collect::<Vec<_>>().join(","));
    let batch = Template::new(Method::Post, &store.front(), "/v1/orders:batch", Some(&body));
    let (before, began) = (store.stock(1).await?, Instant::now());
    let client = async |mut number: u64| {
        let (mut connection, mut request, mut sent) = (Connection::open(&store.front()).await?, Vec::new(), 0);
        while began.elapsed() < Duration::from_secs(seconds.into()) {
            batch.fill(number, None, &mut request);
            let response = connection.ask(&request).await?;
            ensure!(response.status == 200, "{}: {}", response.status, String::from_utf8_lossy(response.body));
            (number, sent) = (number + u64::from(connections), sent + ORDERS_PER_BATCH as u64);
        }
        Ok(sent)
    };
    let sent: u64 = try_join_all((1..=u64::from(connections)).map(&client)).await?.into_iter().sum();
    let took = began.elapsed();
    let sold = before.saturating_sub(store.stock(1).await?);
    ensure!(sold == sent, "{sent} orders were sent, but {sold} units were sold");
    Ok((sold as f64 / took.as_secs_f64()).into())
}

/// Each client repeatedly creates a hold and buys it. Both steps count as one operation.
pub async fn checkouts(store: &Store, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let (address, run) = (store.front(), std::time::UNIX_EPOCH.elapsed()?.as_millis());
    let hold = Template::new(Method::Post, &address, "/v1/holds", Some(PURCHASE));
    let buy = Template::new(Method::Post, &address, &format!("/v1/holds/{run}-{{item}}/order"), None);
    let (began, stats) = (Instant::now(), RefCell::new(Stats::default()));
    let client = async |mut number: u64| {
        let (mut connection, mut request) = (Connection::open(&address).await?, Vec::new());
        while began.elapsed() < Duration::from_secs(seconds.into()) {
            let (started, key) = (Instant::now(), format!("{run}-{number}"));
            for (template, key) in [(&hold, Some(key.as_str())), (&buy, None)] {
                template.fill(number, key, &mut request);
                let response = connection.ask(&request).await?;
                ensure!(response.status == 201, "{}: {}", response.status, String::from_utf8_lossy(response.body));
            }
            stats.borrow_mut().record_response(201, started.elapsed());
            number += u64::from(connections);
        }
        Ok(())
    };
    try_join_all((1..=u64::from(connections)).map(&client)).await?;
    Ok(Sample::of(&stats.take(), began.elapsed()))
}
