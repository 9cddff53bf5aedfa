//! Assembles and runs the order server, and shuts it down gracefully.

use std::{future::Future, sync::Arc, time::Duration};

use catalog_net::TcpListener;
use cluster_layout::Layout;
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

/// The limits on HTTP connections. Each front end needs only a few; the rest are for clients that order here directly.
const LIMITS: http::Limits = http::Limits { connections: 4_096, quarters_of_files: 3, head: Duration::from_secs(30) };
/// How long the stopping server keeps responding, while refusing orders, before it closes its port. This lets front
/// ends see at `/readyz` that it is shutting down.
const NOTICE: Duration = Duration::from_millis(600);
/// How long to wait during shutdown for open connections to close after the last response.
const LAST_WORDS: Duration = Duration::from_secs(1);

/// Serves requests until `stop` completes. Then refuses new orders, finishes the accepted orders within the layout's
/// deadline, and returns.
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
        tracing::warn!(
            "some orders had no outcome by the shutdown deadline: clients must retry them with the same key"
        );
    }
    sleep(NOTICE).await;
    closing.cancel();
    let finishing = async {
        if let Ok(open) = serving.await {
            open.finish().await;
        }
    };
    if timeout(LAST_WORDS, finishing).await.is_err() {
        tracing::debug!("shutting down with connections still open");
    }
}
