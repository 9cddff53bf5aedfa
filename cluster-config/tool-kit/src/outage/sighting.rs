//! What a status command has learned about each server, and what follows from that. A late response is no outage, so a
//! server that does not respond in time is down only if the front ends do not reach it either.

use std::collections::BTreeMap;

use http_api::symptoms::{HALTED, UNREADY, Unready};
use serde::Deserialize;

/// The state of a server that has not responded in time, and about which nothing else is known.
pub const SILENT: &str = "silent";
pub const DOWN: &str = "down";
pub const UP: &str = "up";

/// What came of a request for a server's `/readyz`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Reply {
    #[default]
    Ready,
    Unready(Unready),
    TimedOut,
    /// No connection could be made, for this reason.
    Failed(String),
}

impl Reply {
    /// Fails with the reason unless the server has said that it is ready.
    pub fn into_result(self) -> Result<(), Unready> {
        match self {
            Self::Ready => Ok(()),
            Self::Unready(unready) => Err(unready),
            Self::TimedOut => Err("no answer yet".into()),
            Self::Failed(why) => Err(why.into()),
        }
    }
}

/// The parts of a front end's `GET /v1/cluster` that are needed here.
#[derive(Debug, Deserialize)]
pub struct ClusterView {
    frontend: FrontView,
    catalogs: Vec<View>,
    orders: Vec<View>,
}

#[derive(Debug, Deserialize)]
struct FrontView {
    node: String,
}

/// A server, as a front end reports it.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct View {
    pub node: String,
    pub address: String,
    pub active: bool,
    pub role: Option<String>,
    pub term: Option<u64>,
    pub applied: Option<u64>,
    #[serde(default)]
    pub halted: bool,
    pub why: Option<String>,
}

/// Merges the reports of front ends, each with its address, by the servers' names. A server is active if any front end
/// reaches it.
pub fn merge_views<'a>(reports: impl IntoIterator<Item = (&'a str, ClusterView)>) -> BTreeMap<String, View> {
    let mut views = BTreeMap::new();
    for (address, ClusterView { frontend, catalogs, orders }) in reports {
        let front = View { node: frontend.node, address: address.to_owned(), active: true, ..View::default() };
        for view in catalogs.into_iter().chain(orders).chain([front]) {
            if view.active || view.halted || !views.contains_key(&view.node) {
                views.insert(view.node.clone(), view);
            }
        }
    }
    views
}

/// All that is known about one server.
#[derive(Debug, Clone, Default)]
pub struct Sighting {
    /// The server's name in the layout, such as `catalog-2`, `order-1` or `frontend-1`.
    pub node: String,
    /// The server's address, as `host:port`.
    pub address: String,
    pub reply: Reply,
    /// What the front ends report, if any of them has reported on the server.
    pub view: Option<View>,
    /// The role and the term from a replica's own status, if that has arrived in time.
    pub raft: Option<(String, u64)>,
    /// Whether the server is a process of this machine that is known to run.
    pub runs: bool,
}

impl Sighting {
    /// `up`, `down` or `silent`, or, for a server that runs but does not serve: `starting`, `stalled`, `sick`, `halted`
    /// or `unready`.
    pub fn state(&self) -> &'static str {
        match (&self.reply, &self.view) {
            (Reply::Ready, _) => UP,
            (Reply::Unready(unready), _) => unready.state.unwrap_or(UNREADY),
            (_, Some(view)) if view.active => UP,
            (_, Some(view)) if view.halted => HALTED,
            (Reply::TimedOut, None) => SILENT,
            _ if self.runs => UNREADY,
            _ => DOWN,
        }
    }

    /// Why the server does not serve, if it has told this program or a front end.
    pub fn unready(&self) -> Option<Unready> {
        match (&self.reply, &self.view) {
            (Reply::Unready(unready), _) => Some(unready.clone()),
            (_, Some(view)) if self.state() == HALTED => view.why.clone().map(Unready::from),
            _ => None,
        }
    }

    /// Whether the server is known to run, even if it does not serve.
    pub fn answers(&self) -> bool {
        self.runs || !matches!(self.state(), DOWN | SILENT)
    }

    /// The report of the front ends, if they reach the server.
    pub fn active_view(&self) -> Option<&View> {
        self.view.as_ref().filter(|view| view.active)
    }

    pub fn is_replica(&self) -> bool {
        self.node.starts_with("catalog-")
    }

    /// Whether the server may serve although it has not said so here, or is a serving replica whose status is missing.
    pub(super) fn is_unconfirmed(&self) -> bool {
        match self.state() {
            UP => self.is_replica() && (self.reply != Reply::Ready || self.raft.is_none()),
            DOWN | HALTED => false,
            _ => self.reply == Reply::TimedOut,
        }
    }
}

/// Whether there is a leader with a majority of the replicas.
pub fn is_led(servers: &[Sighting]) -> bool {
    let replicas = Vec::from_iter(servers.iter().filter(|server| server.is_replica()));
    // The front ends' reports may be stale, so they count only if no replica has sent its own status.
    let has_status = replicas.iter().any(|replica| replica.raft.is_some());
    let running = replicas.iter().filter(|replica| replica.state() != HALTED);
    let states = Vec::from_iter(running.filter_map(|replica| match (&replica.raft, replica.active_view()) {
        (Some((role, term)), _) => Some((role.as_str(), *term)),
        (None, Some(view)) if !has_status => Some((view.role.as_deref()?, view.term?)),
        (None, _) => None,
    }));
    let led = states.iter().filter(|(role, _)| *role == "leader").map(|(_, term)| *term).max();
    let is_agreed = led.is_some_and(|led| states.iter().filter(|(_, term)| *term == led).count() > replicas.len() / 2);
    // A replica or front end is ready only if a leader has a majority, even a leader that does not respond here.
    let is_any_ready = servers.iter().any(|it| !it.node.starts_with("order-") && it.reply == Reply::Ready);
    is_agreed || (is_any_ready && replicas.iter().any(|replica| replica.is_unconfirmed()))
}

/// Whether there is no leader although enough replicas are up to elect one.
pub fn is_electing(servers: &[Sighting]) -> bool {
    let replicas = servers.iter().filter(|server| server.is_replica());
    let running = replicas.clone().filter(|replica| replica.answers() && replica.state() != HALTED);
    !is_led(servers) && running.count() > replicas.count() / 2
}

/// Names the servers that are up only according to the front ends.
pub fn indirect_line(servers: &[Sighting]) -> Option<String> {
    let indirect = servers.iter().filter(|server| server.state() == UP && server.reply != Reply::Ready);
    let names = Vec::from_iter(indirect.map(|server| server.node.as_str())).join(", ");
    (!names.is_empty()).then(|| format!("no response from {names} here: the table has what the front ends report"))
}
