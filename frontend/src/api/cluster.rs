//! `/v1/cluster`: the state of the cluster as this front end sees it, as one JSON document or as Server-Sent Events.

mod schema;

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{Revision, protocol::Status};

use futures::stream;
use http_api::{backend::request::Call, peer_refusals::is_halted, refusals::OVERLOADED};
use hyper::{
    StatusCode,
    header::{CACHE_CONTROL, HeaderValue, VARY},
};
use order_link::Trouble;
use serde::Serialize;
use tokio::sync::watch;
use utoipa::ToSchema;

use crate::{
    front::{Front, MAX_LOOKERS},
    observer::{Cursor, Event, Sample, Updates, answers},
    reply::{self, CutShort, Refused, Reply},
};

#[derive(Serialize, ToSchema)]
#[schema(as = Cluster)]
struct ClusterView<'a> {
    frontend: FrontendView<'a>,
    catalogs: Vec<CatalogView<'a>>,
    orders: Vec<OrderView>,
    /// The name of the leader. Null unless the leader responds, and a majority has confirmed it in the last two
    /// seconds.
    #[schema(required)]
    leader: Option<&'a str>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterFrontend)]
struct FrontendView<'a> {
    node: &'a str,
    /// The revision up to which this front end has applied the catalogue's changes to its cache.
    #[schema(value_type = u64)]
    position: Revision,
    #[schema(schema_with = schema::stream_state)]
    stream: &'static str,
    /// Milliseconds since the last message on the stream of changes from the replicas.
    stream_age_ms: u64,
    /// Milliseconds since a leader last confirmed its leadership with a majority. The data shown is at most this old.
    #[schema(required)]
    led_age_ms: Option<u64>,
    cache: CacheView,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterCache)]
struct CacheView {
    #[schema(value_type = u64)]
    entries: usize,
    hits: u64,
    misses: u64,
    invalidations: u64,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterCatalog)]
struct CatalogView<'a> {
    node: &'a str,
    address: &'a str,
    /// Whether the replica responds.
    active: bool,
    #[schema(required, schema_with = schema::role_or_null)]
    role: Option<String>,
    #[schema(required)]
    term: Option<u64>,
    #[schema(required, value_type = Option<u64>)]
    applied: Option<Revision>,
    /// Why the replica does not respond.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String)]
    why: Option<Arc<str>>,
    /// Present if the replica has halted because it cannot apply a log entry. `why` then names the entry and the next
    /// step.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    halted: Option<bool>,
    /// What is wrong with the replica's machine or network, if the replicas have diagnosed it as sick (slow or
    /// unreliable).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    symptom: Option<String>,
    /// Milliseconds since the replica last reported its status. Present only while the replica does not respond.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    silent_ms: Option<u64>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterOrder)]
struct OrderView {
    node: String,
    address: String,
    /// Whether the order server responds.
    active: bool,
    /// Why the order server cannot accept orders.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String)]
    why: Option<String>,
}

/// A message of the `/v1/cluster` stream: the cluster's state, the last status of each replica, and the samples and
/// events of the last five minutes that this client has not received yet.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterLive)]
pub(super) struct Live<'a> {
    /// Milliseconds since the front end started. The times of samples and events use the same clock.
    now_ms: u64,
    cluster: ClusterView<'a>,
    #[schema(value_type = Vec<schema::ReplicaStatus>)]
    status: Vec<Status>,
    samples: Vec<Sample>,
    #[schema(value_type = Vec<schema::ClusterEvent>)]
    events: Vec<Event>,
}

/// Handles `/v1/cluster`. Returns a JSON document, or an event stream if the client accepts `text/event-stream`.
pub(super) fn answer(front: &Arc<Front>, request: &Call) -> Result<Reply, Refused> {
    let mut reply = if request.accepts_events() && request.method() == hyper::Method::GET {
        live(front)?
    } else {
        let mut reply = reply::json(StatusCode::OK, http_api::json::to_vec(&view(front)));
        reply.headers_mut().insert(CACHE_CONTROL, reply::NO_CACHE);
        reply
    };
    reply.headers_mut().insert(VARY, HeaderValue::from_static("accept"));
    Ok(reply)
}

/// Starts the event stream of `/v1/cluster`. The first message is sent at once, and covers the last five minutes. A
/// further message follows each time the observer polls.
fn live(front: &Arc<Front>) -> Result<Reply, Refused> {
    let permit = front.lookers.clone().try_acquire_owned().map_err(|_| {
        let detail = format!("{MAX_LOOKERS} clients are watching the cluster already: try again later");
        Refused::new(&OVERLOADED, detail)
    })?;
    let mut rounds = front.observer.watch();
    rounds.mark_changed();
    let messages = stream::unfold((front.clone(), rounds, Cursor::default(), permit), |mut state| async {
        next_round(&state.0, &mut state.1).await?;
        let message = message(&state.0, &mut state.2);
        Some((Ok::<_, CutShort>(message), state))
    });
    Ok(reply::events(messages))
}

/// Waits until the observer has polled again. Returns `None` if the front end is stopping.
async fn next_round(front: &Front, rounds: &mut watch::Receiver<()>) -> Option<()> {
    tokio::select! {
        () = front.stopping.cancelled() => None,
        changed = rounds.changed() => changed.ok(),
    }
}

fn message(front: &Front, cursor: &mut Cursor) -> Bytes {
    let Updates { now_ms, samples, events } = front.observer.updates(cursor);
    let statuses = front.catalog.replicas().filter_map(|node| front.catalog.last_status(node.id));
    let live = Live { now_ms, cluster: view(front), status: statuses.collect(), samples, events };
    let data = serde_json::to_string(&live).expect("structs of text and numbers are always JSON");
    format!("event: cluster\ndata: {data}\n\n").into()
}

/// Builds the `/v1/cluster` document. The last known status of a server that does not respond is omitted.
fn view(front: &Front) -> ClusterView<'_> {
    let order = |(server, trouble): (order_link::Server, Option<Trouble>)| OrderView {
        node: server.name,
        address: server.address,
        active: answers(&trouble),
        why: trouble.map(|trouble| trouble.why),
    };
    ClusterView {
        frontend: frontend(front),
        catalogs: catalogs(front),
        orders: front.writes.orders().health().into_iter().map(order).collect(),
        leader: front.leader().map(|id| front.catalog.name_of(id)),
    }
}

fn frontend(front: &Front) -> FrontendView<'_> {
    let stream = front.state().stream();
    let counters = front.state().counters();
    FrontendView {
        node: &front.node,
        position: stream.position,
        stream: if stream.live { "live" } else { "cut" },
        // The cast is safe, because the uptime in milliseconds fits into 64 bits.
        stream_age_ms: stream.last_frame.elapsed().as_millis() as u64,
        led_age_ms: front.state().led_age().map(|age| age.as_millis() as u64),
        cache: CacheView {
            entries: counters.entries,
            hits: counters.hits,
            misses: counters.misses,
            invalidations: counters.counts.invalidations,
        },
    }
}

fn catalogs(front: &Front) -> Vec<CatalogView<'_>> {
    let catalog = &front.catalog;
    let mut views = Vec::new();
    for replica in catalog.replicas() {
        let active = catalog.is_live(replica.id);
        let status = if active { catalog.last_status(replica.id) } else { None };
        let in_layout =
            front.layout.catalogs.iter().find(|node| node.id == replica.id).map(|node| node.client.as_str());
        let why = catalog.why_down(replica.id);
        views.push(CatalogView {
            node: &replica.name,
            // A replica that joined after the layout was read is not in the layout, so use the address that it reports.
            address: in_layout.or_else(|| catalog.client_address_of(replica.id)).unwrap_or_default(),
            active,
            term: status.as_ref().map(|status| status.term),
            applied: status.as_ref().map(|status| status.applied),
            role: status.map(|status| status.role),
            halted: why.as_deref().is_some_and(is_halted).then_some(true),
            why,
            symptom: front.symptoms.of(&replica.name),
            silent_ms: if active { None } else { catalog.status_age(replica.id).map(|age| age.as_millis() as u64) },
        });
    }
    views
}
