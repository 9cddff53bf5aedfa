//! Measures how long a returning replica takes to catch up, for `catches_up`.

use std::time::Duration;

use catalog_net::client::CatalogClient;
use tokio::time::{Instant, sleep};

use crate::history::CatchUp;

const POLL_PAUSE: Duration = Duration::from_millis(100);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Longer than any test allows.
const GIVES_UP_AFTER: Duration = Duration::from_secs(30);

/// Waits until all replicas have applied what is committed now.
pub async fn measure(catalog: &CatalogClient, rate: u64, grace: Duration) -> anyhow::Result<CatchUp> {
    let began = Instant::now();
    let target = catalog.read_index(began + REQUEST_TIMEOUT).await?;
    let replicas: Vec<_> = catalog.replicas().map(|replica| replica.id).collect();
    for id in replicas {
        while !catalog.status(id, Instant::now() + REQUEST_TIMEOUT).await.is_ok_and(|status| status.applied >= target) {
            if began.elapsed() > GIVES_UP_AFTER {
                return Ok(CatchUp { target, rate, took: None, grace });
            }
            sleep(POLL_PAUSE).await;
        }
    }
    Ok(CatchUp { target, rate, took: Some(began.elapsed()), grace })
}
