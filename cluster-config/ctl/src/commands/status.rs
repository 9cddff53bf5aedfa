//! `status`: prints the state of all servers, their warnings, and whether the store is fit for production.

mod evidence;
mod findings;
mod production;
mod servers;

use std::{
    io::{IsTerminal, stdout},
    time::Duration,
};

use cluster_layout::{hint::TOOL, layout::is_loopback};
use futures::future::join_all;
use http_api::symptoms::{diagnose, is_unready};
use installer::bundle;
use server_kit::{
    archive_status::ArchiveStatus,
    failed_entry::blocked_line,
    replica_status::LastBackup,
    security::{
        inspect,
        report::{self, Report},
    },
    table::table,
};
use tokio::time::{Instant, sleep};
use tool_kit::outage::{
    self, STORE_CLOSED,
    sighting::{indirect_line, is_electing},
};

use self::{
    evidence::Evidence,
    findings::Verdict,
    servers::{QUICK, Replica, Server, answers, disagreement, findings, is_closed, look, reported, sightings},
};
use super::Tools;
use crate::{advice, failure::Failure, http::distrust, problem::Problem};

/// How often `status --watch` makes the servers recheck their connections to each other and to the archive.
const EVIDENCE_EVERY: Duration = Duration::from_secs(60);
/// The refresh interval of `status --watch`.
const EVERY: Duration = Duration::from_secs(1);
/// How long `status` waits for a leader election while a majority of the replicas is up, and the polling interval.
const ELECTION: (Duration, Duration) = (Duration::from_secs(2), Duration::from_millis(100));

pub async fn status(tools: &mut Tools, watch: bool, only_verdict: bool) -> Result<(), Failure> {
    let mut evidence = None;
    loop {
        let began = Instant::now();
        let mut servers = look(tools).await;
        while !watch && is_electing(&sightings(&servers)) && began.elapsed() < ELECTION.0 {
            sleep(ELECTION.1).await;
            servers = look(tools).await;
        }
        if reported(&servers).next().is_none() {
            check_rights(tools).await?;
        }
        let warnings = add_warnings(tools, &mut servers).await;
        if only_verdict {
            let verdict = verdict(tools, &servers, &mut evidence).await;
            tools.out.json_or_line(&verdict, &verdict)?;
            break if verdict.is_fit() {
                Ok(())
            } else {
                Err(Failure::refused("not all checks have passed: see above"))
            };
        }
        let is_terminal = stdout().is_terminal();
        if watch && is_terminal && !tools.out.is_json() {
            tools.out.bytes(b"\x1b[H\x1b[2J")?;
        }
        print(tools, &servers)?;
        if !tools.out.is_json() {
            warnings.iter().try_for_each(|warning| tools.out.line(warning))?;
            if servers.iter().any(answers) {
                // Show the table now, because the checks for the production verdict can take seconds.
                tools.out.flush()?;
                let verdict = verdict(tools, &servers, &mut evidence).await;
                tools.out.line(verdict)?;
            }
        }
        let outage = outage(tools, &servers).await;
        if !watch {
            break outage.map_or(Ok(()), |why| Err(Failure::unavailable(why)));
        }
        if !tools.out.is_json()
            && let Some(why) = outage
        {
            tools.out.line(why)?;
        }
        if !is_terminal && !tools.out.is_json() {
            tools.out.line("")?;
        }
        tools.out.flush()?;
        sleep(EVERY).await;
    }
}

async fn verdict(tools: &Tools, servers: &[Server], last: &mut Option<(Evidence, Instant)>) -> Verdict {
    let cluster = &tools.store.cluster;
    let (evidence, at) = match last.take().filter(|(_, at)| at.elapsed() < EVIDENCE_EVERY) {
        Some(recent) => recent,
        None => (Evidence::gather(cluster.layout.as_ref()).await, Instant::now()),
    };
    let verdict = production::verdict(cluster.layout.as_ref(), cluster.scheme() == "https", servers, &evidence);
    *last = Some((evidence, at));
    verdict
}

/// Collects the servers' warnings from their status and metrics, such as certificates or tokens that they could not
/// load. Stores each warning in the servers that it concerns, and returns all warnings for printing.
async fn add_warnings(tools: &Tools, servers: &mut [Server]) -> Vec<String> {
    let http = tools.store.client();
    let cluster = &tools.store.cluster;
    let asked = servers.iter().filter(|server| answers(server)).map(|server| async move {
        let request = http.get(format!("{}://{}/metrics", cluster.scheme(), server.address)).timeout(QUICK * 2);
        Some((server.node.as_str(), Report::parse(&request.send().await.ok()?.text().await.ok()?)))
    });
    let reports: Vec<_> = join_all(asked).await.into_iter().flatten().collect();
    let mut warnings = report::warnings(cluster.layout.as_ref(), &reports);
    let mut lines = Vec::from_iter(warnings.iter().map(|warning| warning.text.clone()));
    let findings = findings(servers);
    for (node, finding) in findings.iter().flat_map(|(node, all)| all.iter().map(move |finding| (*node, finding))) {
        // All replicas report a closed store, and `outage` says it once.
        if finding.code == STORE_CLOSED {
            continue;
        }
        let text = format!("{node}: {finding}");
        lines.extend((!finding.is_symptom()).then(|| text.clone()));
        warnings.push(report::Warning { nodes: vec![node.to_owned()], text });
    }
    let mut sick = diagnose(&findings);
    let unready = Vec::from_iter(servers.iter().filter_map(|server| server.sighting.unready()));
    sick.retain(|diagnosis| !diagnosis.is_among(unready.iter()));
    for server in servers {
        let own = warnings.iter().filter(|warning| warning.nodes.contains(&server.node));
        server.warnings = own.map(|warning| warning.text.clone()).collect();
    }
    lines
        .into_iter()
        .chain(sick.iter().map(ToString::to_string))
        .chain(cluster.layout.as_ref().and_then(inspect::own_warning))
        .collect()
}

/// Fails if the front end's certificate is not trusted, or if it denies access to the cluster's state. Neither case
/// must be reported as an outage.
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

/// Returns why the store cannot take orders, or `None` if it can.
async fn outage(tools: &Tools, servers: &[Server]) -> Option<String> {
    let name = &tools.store.cluster.name;
    let is_installed = tools.store.cluster.is_installed();
    let seen = sightings(servers);
    if !servers.iter().any(answers) {
        if let Some(layout) = &tools.store.cluster.layout
            && let Some(host) = layout.hosts().find(|host| !is_loopback(host))
            && bundle::folder(layout).is_some()
        {
            return Some(format!(
                "no server of {name} answers from here. If this computer is outside their network or firewall, ask a machine: ssh \
                 {host} sudo catalogctl status. If they are stopped, cluster-config apply starts them"
            ));
        }
        let start =
            if is_installed { outage::start(&Vec::from_iter(&seen), true) } else { format!("start it ({TOOL} up)") };
        return Some(format!("no server of {name} answers: {start}, or name another with -c or --address"));
    }
    outage::explain(&seen, is_closed(tools, servers).await, is_installed)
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
    for server in servers.iter().filter(|server| is_unready(server.state)) {
        let why = server.why.as_deref().unwrap_or("not ready");
        tools.out.line(format_args!("{} does not serve: {why}", server.node))?;
    }
    if let Some(line) = indirect_line(&sightings(servers)) {
        tools.out.line(line)?;
    }
    if let Some(why) = disagreement(servers) {
        tools.out.line(why)?;
    }
    if let Some(line) = blocked_line(reported(servers).map(|said| &said.blocked_requests[..])) {
        tools.out.line(line)?;
    }
    if let Some(level) = reported(servers).map(|said| said.level).max() {
        let last = reported(servers).filter_map(|said| said.last_backup).min_by_key(|backup| backup.age_seconds);
        tools.out.line(format_args!("the group is at level {level}; {}", backup_line(last)))?;
    }
    ArchiveStatus::of_group(reported(servers).filter_map(|said| said.archive.as_ref()))
        .map_or(Ok(()), |line| tools.out.line(line))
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
    format!("the last backup was made {} ago, up to revision {revision}", crate::output::many(count, unit))
}
