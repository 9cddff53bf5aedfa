//! The order server's metrics at `/metrics`. docs/operator/metrics.md describes each metric.

use std::sync::Arc;

use server_kit::{
    metrics::{self, Gauge},
    security::Security,
};

use crate::checkout::Checkout;

/// Renders the current values of all metrics. `connections` counts the open connections from clients and front ends.
pub(crate) fn text(checkout: &Checkout, connections: &Gauge, security: Arc<Security>) -> String {
    let checkout = checkout.clone();
    let connections = connections.get() as u64;
    metrics::text(move |page| {
        let help = "Orders, holds and returns, by their result.";
        page.counters("order_results_total", help, "result", checkout.results().all());
        page.gauge("order_queued", "Orders queued for submission to the leader.", checkout.queued() as u64);
        let submitted = checkout.catalog.deliveries();
        page.histogram("order_batch_orders", "Orders in each batch submitted to the leader.", &submitted.sizes);
        let help = "Attempts to submit a batch to a replica, including retries.";
        page.counter("order_tries_total", help, submitted.tries.get());
        let help = "Time from submitting a batch to the leader until its response arrives.";
        page.histogram("order_round_trip_seconds", help, &submitted.round_trips);
        let revision = checkout.revision().unwrap_or(0);
        page.gauge("order_revision", "The highest revision seen in a response from a replica.", revision);
        let known = u64::from(checkout.has_leader());
        page.gauge("order_leader_known", "1 if the leading replica responded recently, otherwise 0.", known);
        page.gauge("order_connections", "Connections of front ends and other clients.", connections);
        security.metrics("order", page);
    })
}
