//! `status`: the state of all servers, from what front ends report about others and what each server reports about itself.

mod production;

use std::{
    collections::BTreeMap,
    io::{IsTerminal, stdout},
    time::Duration,
};

use catalog_model::protocol::DIFFERS;
use futures::future::join_all;
use http_api::{
    agreement::{self, ReplicaState},
    hint::TOOL,
    outage,
    symptoms::unready_state,
};
use reqwest::Client;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use server_kit::{
    archive_status::ArchiveStatus,
    security::{
        inspect,
        report::{self, Report},
    },
    table::table,
};
use tokio::time::{Instant, sleep};

use self::production::Verdict;
use super::Tools;
use crate::{advice, failure::Failure, http::distrust, problem::Problem};

/// Time limit for one question to a server.
const QUICK: Duration = Duration::from_secs(1);
/// Pause between two rounds of `--watch`.
const EVERY: Duration = Duration::from_secs(1);
/// How long to wait for an election if a majority of the replicas is up, and the pause between two checks.
const ELECTION: (Duration, Duration) = (Duration::from_secs(2), Duration::from_millis(100));

/// The parts of a front end's `GET /v1/cluster` that are needed here.
#[derive(Debug, Default, Deserialize)]
struct ClusterView {
    frontend: FrontView,
    catalogs: Vec<ServerView>,
    orders: Vec<ServerView>,
}

#[derive(Debug, Default, Deserialize)]
struct FrontView {
    node: String,
}

/// A server, as a front end reports it.
#[derive(Debug, Clone, Default, Deserialize)]
struct ServerView {
    node: String,
    address: String,
    active: bool,
    role: Option<String>,
    term: Option<u64>,
    applied: Option<u64>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Status {
    role: String,
    leader: Option<u64>,
    term: u64,
    last_log: u64,
    committed: u64,
    applied: u64,
    state_hash: String,
    /// The level of the group, and its last backup. Earlier releases report neither.
    #[serde(skip_serializing_if = "Option::is_none")]
    level: Option<u8>,
    last_backup: Option<LastBackup>,
    #[serde(skip_serializing_if = "Option::is_none")]
    archive: Option<ArchiveStatus>,
    /// Shown among those of its [`Server`].
    #[serde(default, skip_serializing)]
    warnings: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct LastBackup {
    revision: u64,
    age_seconds: u64,
}

/// The state of one server. `make status` prints the same JSON fields.
#[derive(Debug, Serialize)]
struct Server {
    node: String,
    /// `up`, `down`, `stalled` if its disk is, or `starting` if it answers but does not serve yet.
    state: &'static str,
    address: String,
    /// Why it does not serve.
    why: Option<String>,
    /// Log entries that the leader has and this replica has not applied.
    lag: Option<u64>,
    /// What is wrong with its certificates, tokens, roles, clock or snapshots.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(flatten)]
    replica: Option<Replica>,
}

/// The state of a replica.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
enum Replica {
    Reported(Status),
    /// Reported by a front end, because the replica cannot be reached from here.
    Viewed {
        role: Option<String>,
        term: Option<u64>,
        applied: Option<u64>,
    },
}

pub async fn status(tools: &mut Tools, watch: bool, only_verdict: bool) -> Result<(), Failure> {
    loop {
        let began = Instant::now();
        let mut servers = look(tools).await;
        while !watch && is_electing(&servers) && began.elapsed() < ELECTION.0 {
            sleep(ELECTION.1).await;
            servers = look(tools).await;
        }
        if reported(&servers).next().is_none() {
            check_rights(tools).await?;
        }
        let warnings = add_warnings(tools, &mut servers).await;
        let cluster = &tools.store.cluster;
        let verdict = Verdict::of(cluster.layout.as_ref(), cluster.scheme() == "https", &servers);
        if only_verdict {
            if tools.out.is_json() { tools.out.json(&verdict) } else { tools.out.line(&verdict) }?;
            break if verdict.is_fit() { Ok(()) } else { Err(Failure::refused("not all checks have passed")) };
        }
        let is_terminal = stdout().is_terminal();
        if watch && is_terminal && !tools.out.is_json() {
            tools.out.bytes(b"\x1b[H\x1b[2J")?;
        }
        print(tools, &servers)?;
        if !tools.out.is_json() {
            warnings.iter().try_for_each(|warning| tools.out.line(warning))?;
            if servers.iter().any(answers) {
                tools.out.line(verdict)?;
            }
        }
        let outage = outage(tools, &servers);
        if !watch {
            break outage.map_or(Ok(()), |why| Err(Failure::unavailable(why)));
        }
        if let (Some(why), false) = (outage, tools.out.is_json()) {
            tools.out.line(why)?;
        }
        if !is_terminal && !tools.out.is_json() {
            tools.out.line("")?;
        }
        tools.out.flush()?;
        sleep(EVERY).await;
    }
}

/// Reads from the servers' metrics what they could not apply. Returns all warnings, and notes each at its servers.
async fn add_warnings(tools: &Tools, servers: &mut [Server]) -> Vec<String> {
    let (http, cluster) = (tools.store.client(), &tools.store.cluster);
    let asked = servers.iter().filter(|server| answers(server)).map(|server| async move {
        let request = http.get(format!("{}://{}/metrics", cluster.scheme(), server.address)).timeout(QUICK * 2);
        Some((server.node.as_str(), Report::parse(&request.send().await.ok()?.text().await.ok()?)))
    });
    let reports: Vec<_> = join_all(asked).await.into_iter().flatten().collect();
    let mut warnings = report::warnings(cluster.layout.as_ref(), &reports);
    for Server { node, replica, .. } in &*servers {
        if let Some(Replica::Reported(status)) = replica {
            let warning = |text| report::Warning { nodes: vec![node.clone()], text: format!("{node}: {text}") };
            warnings.extend(status.warnings.iter().map(warning));
        }
    }
    for server in servers {
        let own = warnings.iter().filter(|warning| warning.nodes.contains(&server.node));
        server.warnings = own.map(|warning| warning.text.clone()).collect();
    }
    warnings
        .into_iter()
        .map(|warning| warning.text)
        .chain(cluster.layout.as_ref().and_then(inspect::own_warning))
        .collect()
}

/// Fails if the front end is not trusted or refuses to show the cluster, which must not look like an outage.
async fn check_rights(tools: &Tools) -> Result<(), Failure> {
    let asked = tools.store.client().get(format!("{}/v1/cluster", tools.store.front())).timeout(QUICK);
    let answer = match asked.send().await {
        Ok(answer) => answer,
        Err(error) => {
            return distrust(tools.store.front(), &error).map_or(Ok(()), |why| Err(Failure::unavailable(why)));
        }
    };
    let status @ (400 | 401 | 403) = answer.status().as_u16() else { return Ok(()) };
    let problem = Problem::parse(status, &answer.bytes().await.unwrap_or_default());
    problem.map_or(Ok(()), |problem| Err(Failure::refused(advice::of(&problem))))
}

async fn look(tools: &Tools) -> Vec<Server> {
    let http = tools.store.client();
    let asked = &tools.store.cluster;
    let clusters = join_all(asked.fronts.iter().map(|front| get::<ClusterView>(http, front, "/v1/cluster"))).await;
    let mut catalogs: BTreeMap<String, ServerView> = BTreeMap::new();
    let mut orders = BTreeMap::new();
    let mut fronts = BTreeMap::new();
    let not_seen = |node: &str, address: &str| ServerView {
        node: node.to_owned(),
        address: address.to_owned(),
        ..ServerView::default()
    };
    if let Some(layout) = &asked.layout {
        catalogs.extend(layout.catalogs.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.client))));
        orders.extend(layout.orders.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.address))));
        fronts.extend(layout.frontends.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.address))));
    }
    for (address, cluster) in asked.fronts.iter().zip(clusters) {
        let address = address.trim_start_matches("http://").trim_start_matches("https://");
        let Some(cluster) = cluster else {
            if asked.layout.is_none() {
                fronts.insert(address.to_owned(), not_seen(address, address));
            }
            continue;
        };
        fronts.insert(
            cluster.frontend.node.clone(),
            ServerView { active: true, ..not_seen(&cluster.frontend.node, address) },
        );
        // A server is up if any front end reaches it.
        for (known, seen) in [(&mut catalogs, cluster.catalogs), (&mut orders, cluster.orders)] {
            for seen in seen {
                let before = known.entry(seen.node.clone()).or_default();
                if seen.active || before.node.is_empty() {
                    *before = seen;
                }
            }
        }
    }
    let catalogs = join_all(catalogs.into_values().map(|seen| replica(http, asked.scheme(), seen)));
    let others =
        join_all(orders.into_values().chain(fronts.into_values()).map(|seen| server(http, asked.scheme(), seen)));
    let (mut servers, others) = tokio::join!(catalogs, others);
    let last = leader(&servers).map(|leads| leads.last_log);
    for server in &mut servers {
        let applied = match &server.replica {
            Some(Replica::Reported(status)) => Some(status.applied),
            Some(Replica::Viewed { applied, .. }) => *applied,
            None => None,
        };
        server.lag = last.zip(applied).map(|(last, applied)| last.saturating_sub(applied));
    }
    servers.extend(others);
    servers
}

async fn replica(http: &Client, scheme: &str, seen: ServerView) -> Server {
    let front = format!("{scheme}://{}", seen.address);
    let (said, server) = tokio::join!(get::<Status>(http, &front, "/v1/status"), server(http, scheme, seen.clone()));
    let ServerView { active, role, term, applied, .. } = seen;
    let seen = Replica::Viewed { role, term, applied };
    let replica = said.map(Replica::Reported).or(active.then_some(seen));
    Server { replica, ..server }
}

/// Asks a server whether it serves. If it cannot be reached from here, the report of the front ends counts.
async fn server(http: &Client, scheme: &str, seen: ServerView) -> Server {
    let ServerView { node, address, active, .. } = seen;
    let sent = http.get(format!("{scheme}://{address}/readyz")).timeout(QUICK).send().await;
    let (state, why) = match sent {
        Ok(answer) if answer.status().is_success() => ("up", None),
        Ok(answer) => {
            let why = why(&answer.bytes().await.unwrap_or_default());
            (unready_state(&why).unwrap_or("starting"), Some(why))
        }
        Err(_) if active => ("up", None),
        Err(_) => ("down", None),
    };
    Server { node, state, address, why, lag: None, warnings: Vec::new(), replica: None }
}

async fn get<T: DeserializeOwned>(http: &Client, front: &str, path: &str) -> Option<T> {
    let answer = http.get(format!("{front}{path}")).timeout(QUICK).send().await.ok()?;
    answer.error_for_status().ok()?.json().await.ok()
}

/// The reason that a refusal gives.
fn why(body: &[u8]) -> String {
    let document: serde_json::Value = serde_json::from_slice(body).unwrap_or_default();
    let reason = ["error", "detail"].iter().find_map(|field| document.get(field)?.as_str());
    reason.unwrap_or("not ready").to_owned()
}

fn reported(servers: &[Server]) -> impl Iterator<Item = &Status> {
    servers.iter().filter_map(|server| match &server.replica {
        Some(Replica::Reported(status)) => Some(status),
        _ => None,
    })
}

/// The leader. If several replicas claim to lead, the one with the highest term.
fn leader(servers: &[Server]) -> Option<&Status> {
    reported(servers).filter(|status| status.role == "leader").max_by_key(|status| status.term)
}

/// Whether there is a leader and a majority of the replicas is in its term. Reports of front ends may be old, so they
/// count only if no replica can be reached.
fn is_led(servers: &[Server]) -> bool {
    let replicas = servers.iter().filter(|server| server.node.starts_with("catalog-"));
    let can_say = reported(servers).count();
    let states = replicas.clone().filter_map(|server| match server.replica.as_ref()? {
        Replica::Reported(said) => Some((said.role.as_str(), said.term)),
        Replica::Viewed { role, term, .. } if can_say == 0 => Some((role.as_deref()?, (*term)?)),
        Replica::Viewed { .. } => None,
    });
    let led = states.clone().filter(|(role, _)| *role == "leader").map(|(_, term)| term).max();
    led.is_some_and(|led| states.filter(|(_, term)| *term == led).count() > replicas.count() / 2)
}

fn answers(server: &Server) -> bool {
    server.state != "down"
}

/// Whether there is no leader although enough replicas are up to elect one.
fn is_electing(servers: &[Server]) -> bool {
    let replicas = servers.iter().filter(|server| server.node.starts_with("catalog-"));
    !is_led(servers) && replicas.clone().filter(|server| answers(server)).count() > replicas.count() / 2
}

/// Why nothing can be bought. `None` if the store can sell.
fn outage(tools: &Tools, servers: &[Server]) -> Option<String> {
    let (name, is_installed) = (&tools.store.cluster.name, tools.store.cluster.is_installed());
    let seen =
        servers.iter().map(|one| outage::Server { name: &one.node, address: &one.address, answers: answers(one) });
    let seen: Vec<_> = seen.collect();
    if !servers.iter().any(answers) {
        let start = if is_installed { outage::start(&seen, true) } else { format!("start it ({TOOL} up)") };
        return Some(format!("no server of {name} answers: {start}, or name another with -c or --address"));
    }
    outage::explain(&seen, is_led(servers), is_installed)
}

fn print(tools: &mut Tools, servers: &[Server]) -> Result<(), Failure> {
    if tools.out.is_json() {
        return tools.out.json(&servers);
    }
    fn shown(value: Option<impl ToString>) -> String {
        value.map_or("-".into(), |value| value.to_string())
    }
    let row = |server: &Server| {
        let (role, term, applied, hash) = match &server.replica {
            Some(Replica::Reported(said)) => {
                (Some(said.role.clone()), Some(said.term), Some(said.applied), Some(said.state_hash.clone()))
            }
            Some(Replica::Viewed { role, term, applied }) => (role.clone(), *term, *applied, None),
            None => (None, None, None, None),
        };
        [
            server.node.clone(),
            server.state.to_owned(),
            shown(role),
            shown(term),
            shown(applied),
            shown(server.lag),
            server.address.clone(),
            shown(hash),
        ]
    };
    let rows: Vec<_> = servers.iter().map(row).collect();
    tools.out.line(table(["NODE", "STATE", "ROLE", "TERM", "APPLIED", "LAG", "ADDRESS", "STATE HASH"], &rows))?;
    for server in servers.iter().filter(|server| matches!(server.state, "starting" | "stalled" | "sick")) {
        let why = server.why.as_deref().unwrap_or("not ready");
        tools.out.line(format_args!("{} does not serve: {why}", server.node))?;
    }
    if let Some(why) = disagreement(servers) {
        tools.out.line(why)?;
    }
    if let Some(level) = reported(servers).filter_map(|said| said.level).max() {
        let last = reported(servers).filter_map(|said| said.last_backup).min_by_key(|backup| backup.age_seconds);
        tools.out.line(format_args!("the group is at level {level}; {}", backup_line(last)))?;
    }
    ArchiveStatus::of_group(reported(servers).filter_map(|said| said.archive.as_ref()))
        .map_or(Ok(()), |line| tools.out.line(line))
}

fn disagreement(servers: &[Server]) -> Option<String> {
    let states = servers.iter().filter_map(|server| match &server.replica {
        // A replica that has found the difference itself reports it as its role.
        Some(Replica::Reported(said)) if said.role != DIFFERS => {
            Some(ReplicaState { name: &server.node, applied: said.applied, state_hash: &said.state_hash })
        }
        _ => None,
    });
    agreement::find_disagreement(states)
}

fn backup_line(last: Option<LastBackup>) -> String {
    let Some(LastBackup { revision, age_seconds }) = last else {
        return "there is no backup yet: make one with catalogctl backup".to_owned();
    };
    let (count, unit) = match age_seconds {
        0..60 => (age_seconds, "second"),
        60..3_600 => (age_seconds / 60, "minute"),
        3_600..172_800 => (age_seconds / 3_600, "hour"),
        _ => (age_seconds / 86_400, "day"),
    };
    let plural = if count == 1 { "" } else { "s" };
    format!("the last backup was made {count} {unit}{plural} ago, up to revision {revision}")
}
