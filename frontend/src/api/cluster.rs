//! `/v1/cluster`: the state of the cluster as this front end sees it, as one JSON document or as Server-Sent Events.

mod schema;

use std::sync::Arc;

use bytes::Bytes;
use catalog_model::{Revision, protocol::Status};
use catalog_net::client::ReplicaAddress;
use futures::stream;
use http_api::{backend::request::Call, symptoms::HALTED_AT};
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
    observer::{Cursor, Event, News, Sample, answers},
    reply::{self, CutShort, Refused, Reply},
};

#[derive(Serialize, ToSchema)]
#[schema(as = Cluster)]
struct ClusterView<'a> {
    frontend: FrontendView<'a>,
    catalogs: Vec<CatalogView<'a>>,
    orders: Vec<OrderView>,
    /// The replica that leads: it answers, and a majority has followed it within two seconds.
    #[schema(required)]
    leader: Option<&'a str>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterFrontend)]
struct FrontendView<'a> {
    node: &'a str,
    /// How far it has followed the catalogue's changes.
    #[schema(value_type = u64)]
    position: Revision,
    #[schema(schema_with = schema::stream_state)]
    stream: &'static str,
    /// Time since the stream of changes last sent something.
    stream_age_ms: u64,
    /// Time since a leader last proved its leadership. The data shown is at most this old.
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
    /// Whether it answers.
    active: bool,
    #[schema(required, schema_with = schema::role_or_null)]
    role: Option<String>,
    #[schema(required)]
    term: Option<u64>,
    #[schema(required, value_type = Option<u64>)]
    applied: Option<Revision>,
    /// Why it does not answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String)]
    why: Option<Arc<str>>,
    /// Present if it has halted, because it cannot apply a log entry. `why` then names the entry and the next step.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    halted: Option<bool>,
    /// What is wrong with its machine or its network, if the replicas find it sick.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    symptom: Option<String>,
    /// Time since its last status, if it does not answer now.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    silent_ms: Option<u64>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ClusterOrder)]
struct OrderView {
    node: String,
    address: String,
    /// Whether it answers.
    active: bool,
    /// Why it takes no orders.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String)]
    why: Option<String>,
}

/// A live message: the document, the last status of each replica, and new samples and events of the last five minutes.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterLive)]
pub(super) struct Live<'a> {
    /// Milliseconds since the front end started: the clock of samples and events.
    now_ms: u64,
    cluster: ClusterView<'a>,
    #[schema(value_type = Vec<schema::ReplicaStatus>)]
    status: Vec<Status>,
    samples: Vec<Sample>,
    #[schema(value_type = Vec<schema::ClusterEvent>)]
    events: Vec<Event>,
}

/// Answers with the document, or with a stream if the client accepts one.
pub(super) fn answer(front: &Arc<Front>, request: &Call) -> Result<Reply, Refused> {
    let wants_stream = request.accepts_events();
    let mut reply = if wants_stream && request.method() == hyper::Method::GET {
        live(front)?
    } else {
        let body = serde_json::to_vec(&view(front)).expect("structs of text and numbers are always JSON");
        let mut reply = reply::json(StatusCode::OK, body);
        reply.headers_mut().insert(CACHE_CONTROL, reply::NO_CACHE);
        reply
    };
    reply.headers_mut().insert(VARY, HeaderValue::from_static("accept"));
    Ok(reply)
}

/// A stream. The first message comes at once and has everything of the last five minutes. Then there is one for each
/// round of the observer.
fn live(front: &Arc<Front>) -> Result<Reply, Refused> {
    let permit = front.lookers.clone().try_acquire_owned().map_err(|_| {
        Refused::new(
            429,
            "overloaded",
            format!("{MAX_LOOKERS} clients are watching the cluster already: try again later"),
        )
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

/// Waits for the next round of the observer. `None` if the front end stops.
async fn next_round(front: &Front, rounds: &mut watch::Receiver<()>) -> Option<()> {
    tokio::select! {
        () = front.stopping.cancelled() => None,
        changed = rounds.changed() => changed.ok(),
    }
}

fn message(front: &Front, cursor: &mut Cursor) -> Bytes {
    let News { now_ms, samples, events } = front.observer.news(cursor);
    let statuses = front.catalog.replicas().filter_map(|node| front.catalog.last_status(node.id));
    let cluster = view(front);
    let status = statuses.collect();
    let live = Live { now_ms, cluster, status, samples, events };
    let data = serde_json::to_string(&live).expect("structs of text and numbers are always JSON");
    format!("event: cluster\ndata: {data}\n\n").into()
}

/// The document. For a server that does not answer, its last status is left out.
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
        // The uptime in milliseconds fits into 64 bits.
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
    let view = |replica: &'_ ReplicaAddress| {
        let active = catalog.is_live(replica.id);
        (active, catalog.last_status(replica.id).filter(|_| active))
    };
    let mut views = Vec::new();
    for replica in catalog.replicas() {
        let (active, status): (bool, Option<Status>) = view(replica);
        let in_layout =
            front.layout.catalogs.iter().find(|node| node.id == replica.id).map(|node| node.client.as_str());
        let why = catalog.why_down(replica.id);
        views.push(CatalogView {
            node: &replica.name,
            // A replica that joined after the layout was read reports its own address.
            address: in_layout.or_else(|| catalog.client_address_of(replica.id)).unwrap_or_default(),
            active,
            term: status.as_ref().map(|status| status.term),
            applied: status.as_ref().map(|status| status.applied),
            role: status.map(|status| status.role),
            halted: why.as_ref().is_some_and(|why| why.starts_with(HALTED_AT)).then_some(true),
            why,
            symptom: front.symptoms.of(&replica.name),
            silent_ms: catalog.status_age(replica.id).filter(|_| !active).map(|age| age.as_millis() as u64),
        });
    }
    views
}
