//! The front end's metrics at `/metrics`. docs/operator/metrics.md explains each metric.

use std::{sync::Arc, time::Duration};

use hyper::header::HeaderValue;
use server_kit::metrics::{self, Exposition};

use crate::front::{Front, MAX_WATCHERS};

/// The content type of [`text`].
pub const CONTENT_TYPE: HeaderValue = HeaderValue::from_static(metrics::CONTENT_TYPE);

/// Renders the current values of all metrics as OpenMetrics text.
pub fn text(front: &Arc<Front>) -> String {
    let front = front.clone();
    metrics::text(move |page| {
        cache(&front, page);
        stream(&front, page);
        writes(&front, page);
        requests(&front, page);
        front.gate.security().metrics("frontend", page);
    })
}

fn cache(front: &Front, page: &mut Exposition<'_>) {
    let counters = front.state().counters();
    let counts = counters.counts;
    page.counter("frontend_cache_hits_total", "Reads answered from the cache.", counters.hits);
    page.counter("frontend_cache_misses_total", "Reads that had to ask a replica.", counters.misses);
    page.counter("frontend_cache_fills_total", "Responses stored in the cache.", counts.fills);
    let help = "Responses that were not cached, because they were outdated or too large.";
    page.counter("frontend_cache_fills_refused_total", help, counts.refused);
    let help = "Cache entries evicted to make room for new entries.";
    page.counter("frontend_cache_evictions_total", help, counts.evictions);
    let help = "Cache entries dropped because their data changed.";
    page.counter("frontend_cache_invalidations_total", help, counts.invalidations);
    page.gauge("frontend_cache_entries", "Entries in the cache.", counters.entries as u64);
    page.gauge("frontend_cache_bytes", "Approximate size of all cache entries.", counters.weight as u64);
}

fn stream(front: &Front, page: &mut Exposition<'_>) {
    let state = front.state();
    let stream = front.state().stream();
    let help = "The revision up to which every change has been applied to the cache.";
    page.gauge("frontend_stream_position", help, stream.position);
    page.gauge("frontend_stream_live", "Whether a replica is sending changes.", u64::from(stream.live));
    let help = "Time since a replica last sent changes or a bookmark.";
    page.seconds("frontend_stream_age_seconds", help, stream.last_frame.elapsed());
    page.gauge("frontend_fresh", "Whether default reads may be answered from the cache.", u64::from(state.is_fresh()));
    let age = state.coherence().proof_age(state.now()).map(Duration::from_micros);
    let help = "Time since the cache was last confirmed to be up to date.";
    page.seconds("frontend_proof_age_seconds", help, age);
}

fn writes(front: &Front, page: &mut Exposition<'_>) {
    let orders = front.writes.orders().deliveries();
    let changes = front.catalog.deliveries();
    let help = "Orders that wait to be sent to an order server.";
    page.gauge("frontend_orders_queued", help, front.writes.orders().queued() as u64);
    page.histogram("frontend_batch_orders", "Orders in each batch for an order server.", &orders.sizes);
    let help = "Batches sent to an order server, including retries.";
    page.counter("frontend_order_tries_total", help, orders.tries.get());
    let help = "Round-trip time of a batch sent to an order server.";
    page.histogram("frontend_order_round_trip_seconds", help, &orders.round_trips);
    let help = "Changes of items that wait to be sent to the catalog.";
    page.gauge("frontend_changes_queued", help, front.writes.changes_queued() as u64);
    page.histogram("frontend_batch_changes", "Changes in each batch for the catalog.", &changes.sizes);
    let help = "Batches of changes sent to a replica, including retries.";
    page.counter("frontend_change_tries_total", help, changes.tries.get());
    let help = "Round-trip time of a batch of changes sent to the leader.";
    page.histogram("frontend_change_round_trip_seconds", help, &changes.round_trips);
}

fn requests(front: &Front, page: &mut Exposition<'_>) {
    page.counters("frontend_refusals_total", "Requests that were refused.", "reason", front.gate.refusals().all());
    page.gauge("frontend_connections", "Open client connections.", front.connections.get() as u64);
    let watchers = MAX_WATCHERS - front.watchers.available_permits();
    page.gauge("frontend_watchers", "Clients connected to /v1/watch.", watchers as u64);
    let help = "Read requests to replicas that are in flight.";
    page.gauge("frontend_reads_under_way", help, front.upstream.calls() as u64);
    let help = "Round-trip time of a read request to a replica.";
    page.histogram("frontend_read_seconds", help, &front.upstream.times);
    let orders = front.writes.orders().servers();
    let orders = orders.iter().map(|(server, live)| (server.name.as_str(), u64::from(*live)));
    let catalogs = front.catalog.replicas();
    let catalogs = catalogs.map(|node| (node.name.as_str(), u64::from(front.catalog.is_live(node.id))));
    let help = "Whether the last request to the server succeeded.";
    page.gauges("frontend_server_live", help, "server", catalogs.chain(orders));
}
