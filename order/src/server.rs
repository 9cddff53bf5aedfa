//! Puts the server together, and shuts it down in order.

use std::{future::Future, sync::Arc, time::Duration};

use catalog_net::TcpListener;
use cluster_config::Layout;
use hyper_util::service::TowerToHyperService;
use order_link::BATCH_PATH;
use server_kit::{
    http,
    security::{Security, transport::catalog_client},
};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::{
    api::{self, Shop},
    checkout::Checkout,
};

/// Connections: a few of each front end, and of whoever buys here directly.
const LIMITS: http::Limits = http::Limits { connections: 4_096, head: Duration::from_secs(30) };
/// How long the server still answers, refusing orders, before it closes its port: front ends see at `/readyz` that it stops.
const NOTICE: Duration = Duration::from_millis(600);
/// How long connections may take to close after the last answer.
const LAST_WORDS: Duration = Duration::from_secs(1);

/// Serves until `stop`, then takes no more, finishes what it has within the layout's deadline, and returns.
pub async fn run(
    layout: &Layout,
    node: &str,
    security: Arc<Security>,
    listener: TcpListener,
    stop: impl Future<Output = ()>,
) {
    let catalog = catalog_client(layout, node, &security.transport);
    security.retired.follow(&catalog);
    security.follow_removed_tokens(&catalog);
    let shop = Shop::new(Checkout::new(catalog, layout.queue), security.clone(), layout.deadline, layout.log_requests);
    let closing = CancellationToken::new();
    let service = TowerToHyperService::new(api::router(shop.clone()));
    let open = shop.connections.clone();
    let gate = http::Gate::new(layout, security, Some(BATCH_PATH));
    let closed = closing.clone().cancelled_owned();
    let serving = tokio::spawn(async move { http::serve(listener, service, LIMITS, &gate, open, closed).await });

    stop.await;
    tracing::info!(queued = shop.checkout.queued(), "taking no more orders");
    shop.drain();
    if timeout(layout.deadline, shop.checkout.close()).await.is_err() {
        tracing::warn!("some orders had no outcome by the deadline");
    }
    sleep(NOTICE).await;
    closing.cancel();
    let finishing = async {
        if let Ok(open) = serving.await {
            open.finish().await;
        }
    };
    if timeout(LAST_WORDS, finishing).await.is_err() {
        tracing::debug!("connections were still open");
    }
}
