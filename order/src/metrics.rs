//! The server's metrics at `/metrics`. docs/metrics.md says what each means.

use std::sync::Arc;

use server_kit::{
    metrics::{self, Gauge},
    security::Security,
};

use crate::checkout::Checkout;

/// All metrics, as they are now. `connections` are those of clients and front ends.
pub(crate) fn text(checkout: &Checkout, connections: &Gauge, security: Arc<Security>) -> String {
    let checkout = checkout.clone();
    let connections = connections.get() as u64;
    metrics::text(move |page| {
        page.counters(
            "order_results_total",
            "Orders, holds and returns by what became of them.",
            "result",
            checkout.results().all(),
        );
        page.gauge("order_queued", "Orders that wait to be submitted.", checkout.queued() as u64);
        let submitted = checkout.catalog.deliveries();
        page.histogram("order_batch_orders", "Orders in each submission to the catalog.", &submitted.sizes);
        let help = "Times that a submission was sent to a replica, retries among them.";
        page.counter("order_tries_total", help, submitted.tries.get());
        let help = "Time from sending a submission to the leader to its answer.";
        page.histogram("order_round_trip_seconds", help, &submitted.round_trips);
        let revision = checkout.revision().unwrap_or(0);
        page.gauge("order_revision", "The greatest revision seen in an answer of the catalog.", revision);
        let known = u64::from(checkout.has_leader());
        page.gauge("order_leader_known", "Whether a leader of the catalog answered recently.", known);
        page.gauge("order_connections", "Connections of front ends and other clients.", connections);
        security.metrics("order", page);
    })
}
