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

use crate::{drive::run_loadgen, figure::Sample, measure::ORDERS_PER_BATCH, store::Store};

/// The body of an order or a hold. The `{item}` placeholder numbers the customers here.
const PURCHASE: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}], "customer": "customer-{item}"}"#;

/// `POST /v1/orders`, each with a new key.
pub async fn orders(store: &Store, connections: u32, seconds: u32) -> anyhow::Result<Sample> {
    let order = Template::new(Method::Post, &store.front(), "/v1/orders", Some(PURCHASE)).with_key();
    let requests = Requests::new("buy".parse()?, "1-100000".parse()?, Order::Uniform, order.clone(), order)?;
    run_loadgen(&store.front(), requests, connections, seconds).await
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
    let stats = stats.take();
    let ms = |quantile| Some(stats.quantile_us(quantile) as f64 / 1e3);
    let value = stats.ok() as f64 / began.elapsed().as_secs_f64();
    Ok(Sample { value, p50_ms: ms(0.5), p99_ms: ms(0.99), max_ms: ms(1.0), ..Sample::default() })
}
