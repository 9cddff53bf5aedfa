//! Declares the routes that a server answers from its own state: health, metrics and event streams. Each server
//! implements them in [`Backend::local`](crate::backend::Backend::local).

use serde_json::{Map, json};
use utoipa::openapi::{Content, Ref, RefOr};
use utoipa_axum::routes;

use super::{ALL_SERVERS, Access, FRONTEND, Route, Server};
use crate::{
    backend::{LocalEndpoint, request::Call},
    json::schema::string,
    openapi::parameters::{AfterRevision, CachedTags, LastEventId},
    response::{EVENT_STREAM, Handled},
};

pub(super) fn routes() -> Vec<Route> {
    let changes = [("change", "WatchChange"), ("bookmark", "WatchBookmark"), ("compacted", "WatchCompacted")];
    vec![
        with_events(Route::new(Access::Browse, FRONTEND, routes!(watch)).without_head(), &changes),
        with_events(Route::new(Access::Monitor, FRONTEND, routes!(cluster)), &[("cluster", "ClusterLive")]),
        Route::new(Access::Monitor, &[Server::Replica], routes!(status)),
        Route::new(Access::Public, ALL_SERVERS, routes!(alive)),
        Route::new(Access::Public, ALL_SERVERS, routes!(ready)),
        Route::new(Access::Monitor, ALL_SERVERS, routes!(metrics)),
        Route::new(Access::Public, FRONTEND, routes!(description)),
    ]
}

/// Adds the names and schemas of a route's Server-Sent Events to its OpenAPI response. They go into the extension
/// `x-event-data`, because OpenAPI 3.1 has no field for them.
pub(super) fn with_events(mut route: Route, events: &[(&str, &str)]) -> Route {
    let events: Map<_, _> =
        events.iter().map(|&(name, schema)| (name.to_owned(), json!(Ref::from_schema_name(schema)))).collect();
    let mut content = Content::new(Some(string()));
    content.extensions.get_or_insert_default().insert("x-event-data".to_owned(), events.into());
    if let Some(RefOr::T(response)) = route.operation.responses.responses.get_mut("200") {
        response.content.insert(EVENT_STREAM.to_owned(), RefOr::T(content));
    }
    route
}

pub(super) async fn delegate(endpoint: LocalEndpoint, call: Call) -> Handled {
    call.backend.clone().local(endpoint, call).await
}

/// Streams every change of an item, in order and once, as Server-Sent Events
///
/// The stream starts now, or after the revision `after`. A client that reconnects sends the last `id` as
/// `Last-Event-ID`, which overrides `after`, and misses nothing.
///
/// Events also cover items that are not on sale, and omit an item's optional fields. To mirror a list, read the changed
/// items with `GET /v1/items?numbers=` and `X-Min-Revision`, and drop the items that are missing from the response.
///
/// With `Accept: text/event-stream`, which every `EventSource` sends, the status is always 200: the stream waits
/// instead of returning 429 or 503, and sends the event `compacted` instead of 410.
#[utoipa::path(
    get, path = "/v1/watch", operation_id = "watchItems", tag = "changes",
    params(AfterRevision, LastEventId),
    responses(
        (status = 200, headers(("X-Accel-Buffering")), description = "The `id` of each event is its revision. \
            `change`: the changes of one revision. `bookmark`: nothing else has changed; once a second when idle. \
            `compacted`: the client's position is no longer kept, and the stream ends; its `id` is the oldest revision \
        that is kept. Lines that begin with a colon are comments."),
    ),
)]
async fn watch(call: Call) -> Handled {
    delegate(LocalEndpoint::Watch, call).await
}

/// Shows the cluster as this front end sees it
///
/// With `Accept: text/event-stream`, the response is a stream that sends the event `cluster` five times a second. The
/// first message has the samples and events of the last five minutes. Later messages have only new samples and events.
#[utoipa::path(
    get, path = "/v1/cluster", operation_id = "getCluster", tag = "server",
    responses((
        status = 200, description = "The cluster.", body = ref("#/components/schemas/Cluster"),
        headers(("Vary"), ("X-Accel-Buffering" = String, description = "`no`, for the stream.")),
    )),
)]
async fn cluster(call: Call) -> Handled {
    delegate(LocalEndpoint::Cluster, call).await
}

/// Shows the state of this replica
#[utoipa::path(get, path = "/v1/status", operation_id = "getStatus", tag = "server")]
async fn status(call: Call) -> Handled {
    delegate(LocalEndpoint::Status, call).await
}

/// Checks that the server process is running
#[utoipa::path(
    get, path = "/livez", operation_id = "isAlive", tag = "server",
    responses((status = 200, description = "The process is running.", body = ref("#/components/schemas/Alive"))),
)]
async fn alive(call: Call) -> Handled {
    delegate(LocalEndpoint::Alive, call).await
}

/// Checks that the server can serve requests
#[utoipa::path(
    get, path = "/readyz", operation_id = "isReady", tag = "server",
    responses(
        (status = 200, description = "The server is ready.", body = ref("#/components/schemas/Ready")),
        (status = 503, description = "The server is not ready. `why` gives the reason.", body = ref("#/components/schemas/NotReady")),
    ),
)]
async fn ready(call: Call) -> Handled {
    delegate(LocalEndpoint::Ready, call).await
}

/// Returns metrics for Prometheus
///
/// docs/operator/metrics.md explains each metric.
#[utoipa::path(
    get, path = "/metrics", operation_id = "getMetrics", tag = "server",
    responses((
        status = 200, description = "The metrics.", body = String,
        content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8",
    )),
)]
async fn metrics(call: Call) -> Handled {
    delegate(LocalEndpoint::Metrics, call).await
}

/// Returns this OpenAPI document
#[utoipa::path(
    get, path = "/openapi.json", operation_id = "getDescription", tag = "server",
    params(CachedTags),
    responses(
        (status = 200, description = "The document, in OpenAPI 3.1.", body = Object, headers(("ETag"))),
        (status = 304, description = "The client's cached copy is current.", headers(("ETag"))),
    ),
)]
async fn description(call: Call) -> Handled {
    delegate(LocalEndpoint::OpenApi, call).await
}
