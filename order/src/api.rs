//! The order server's HTTP routes, and the middleware that applies to every request.

mod backend;
mod batch;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::{
    Extension, Router,
    extract::{Request, State},
    http::{HeaderValue, Method, StatusCode, header},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Response},
    routing::post,
};
use http_api::{
    backend::{Backend, request::Call},
    compat,
    problem::nothing_done,
    refusals::UNAVAILABLE,
    response::{Handled, IDEMPOTENCY_KEY, Refused, Surface},
    routes::{self, Server},
};
use order_link::BATCH_PATH;
use server_kit::{
    metrics::{CONTENT_TYPE, Gauge},
    security::Security,
};
use tokio::time::Instant;

use crate::checkout::Checkout;

/// The order server's state that all request handlers share. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Shop {
    pub(crate) checkout: Checkout,
    /// The number of open connections from clients and front ends.
    pub(crate) connections: Gauge,
    security: Arc<Security>,
    draining: Arc<AtomicBool>,
    deadline: Duration,
    log_requests: bool,
}

impl Shop {
    /// `deadline` is the total time allowed for one request. With `log_requests`, every request is logged.
    pub(crate) fn new(checkout: Checkout, security: Arc<Security>, deadline: Duration, log_requests: bool) -> Self {
        Self { checkout, security, connections: Gauge::default(), draining: Arc::default(), deadline, log_requests }
    }

    /// Refuses every new request from now on.
    pub(crate) fn drain(&self) {
        self.draining.store(true, Ordering::Release);
    }

    fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Acquire)
    }
}

/// Builds the router: the `/v1` routes that all servers share, the batch route for front ends, and `/buy`.
pub(crate) fn router(shop: Shop) -> Router {
    let shop = Arc::new(shop);
    let wrong_method = |method: Method| async move { Refused::wrong_method(&method, &["POST"]) };
    routes::router(Server::Order)
        .route(BATCH_PATH, post(batch::place).fallback(wrong_method).with_state(shop.clone()))
        .fallback(elsewhere)
        .layer(Extension::<Arc<dyn Backend>>(shop.clone()))
        .layer(from_fn_with_state(shop, every_request))
        .with_state(())
}

fn ready(shop: &Shop) -> Response {
    let refuse = |why: &'static str| {
        (StatusCode::SERVICE_UNAVAILABLE, [(header::RETRY_AFTER, http_api::response::RETRY_SECONDS)], why)
            .into_response()
    };
    if shop.is_draining() {
        refuse("shutting down\n")
    } else if !shop.checkout.has_leader() {
        refuse("no leader of the catalog answers\n")
    } else {
        "ok\n".into_response()
    }
}

fn metrics(shop: &Shop) -> Response {
    let text = crate::metrics::text(&shop.checkout, &shop.connections, shop.security.clone());
    ([(header::CONTENT_TYPE, CONTENT_TYPE)], text).into_response()
}

/// Handles every path without a route of its own: serves the compatible route `/buy`, and returns 404 for all others.
async fn elsewhere(call: Call) -> Response {
    let surface = Surface::of(call.path());
    buy(call).await.unwrap_or_else(|refused| refused.into_reply(surface))
}

async fn buy(mut call: Call) -> Handled {
    if call.path().split('/').nth(1) != Some("buy") {
        return Err(Refused::not_found());
    }
    let operation = compat::serve::operation_of(&mut call).await?;
    compat::serve::write(&call, &operation).await
}

/// Middleware for every request. During shutdown, it refuses everything except health checks and metrics. It also adds
/// `Cache-Control: no-store` unless the response has that header, and logs the request if the layout enables that.
async fn every_request(State(shop): State<Arc<Shop>>, request: Request, next: Next) -> Response {
    let begun = Instant::now();
    let line = shop.log_requests.then(|| format!("{} {}", request.method(), http_api::redact::target(request.uri())));
    let path = request.uri().path();
    let refuse = shop.is_draining() && !matches!(path, "/livez" | "/readyz" | "/metrics");
    let mut response = if refuse {
        let nothing_done = nothing_done(request.headers().contains_key(IDEMPOTENCY_KEY));
        Refused::from(UNAVAILABLE.not_attempted("shutting down", nothing_done)).into_reply(Surface::of(path))
    } else {
        next.run(request).await
    };
    response.headers_mut().entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if shop.is_draining() {
        response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    if let Some(line) = line {
        tracing::info!(status = response.status().as_u16(), ms = begun.elapsed().as_millis(), "{line}");
    }
    response
}
