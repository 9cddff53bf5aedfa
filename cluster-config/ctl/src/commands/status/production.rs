//! Decides whether a store is fit for production: it must survive the loss of any one machine, and be recoverable after
//! the loss of all. A check that could not be made does not count as passed.

mod connections;

use std::collections::BTreeSet;

use archive::{Recipients, wire::Standing};
use cluster_layout::{Layout, Right, layout::is_loopback};
use http_api::symptoms::diagnose;
use installer::bundle;
use server_kit::{
    archive_status::ArchiveStatus,
    firewall::Firewall,
    security::{reachability::peers_of, report},
    server::settings_digest,
    version,
};
use tool_kit::outage::REOPEN;

use self::connections::{Failed, summarize};
use super::{
    evidence::Evidence,
    findings::Verdict,
    servers::{Replica, Server, answers, disagreement, findings, is_reported_closed, reported},
};

/// The thresholds of the alerts `CatalogArchiveDrillOverdue` and `CatalogArchiveBehind`.
const MAX_DRILL_AGE_SECONDS: u64 = 34 * 86_400;
const MAX_LAG_SECONDS: u64 = 60;
const APPLY: &str = "run cluster-config apply, or copy the layout to all machines and restart them one at a time";
const ASK_FROM_INSIDE: &str =
    "run this with the operator's certificate, where the servers' ports can be reached, and with the servers' version";

pub(super) fn verdict(layout: Option<&Layout>, is_https: bool, servers: &[Server], evidence: &Evidence) -> Verdict {
    let mut verdict = Verdict::default();
    if !is_https {
        verdict.gap("no TLS", "see \"Set up TLS and tokens\" in the manual, or begin with cluster-config init");
    }
    if is_reported_closed(servers) {
        verdict.gap("the store is closed", REOPEN);
    }
    check_archive(&mut verdict, layout, servers);
    // In Kubernetes, an address names a pod or a Service, so it does not show which machine a server runs on.
    let is_kubernetes = servers.iter().any(|server| host(server).split('.').skip(3).any(|label| label == "svc"));
    if is_kubernetes {
        verdict.skip("the number of pods, and their nodes", "see kubectl get pods -o wide");
    } else {
        check_hosts(&mut verdict, servers, layout.is_some());
    }
    match layout {
        Some(layout) => {
            check_settings(&mut verdict, layout);
            check_servers(&mut verdict, layout, servers, evidence);
            check_firewalls(&mut verdict, layout, evidence);
            check_archivers(&mut verdict, layout, servers, evidence, is_kubernetes);
        }
        None => verdict
            .skip("the settings, the network, the archivers and the number of front ends", "name the layout with -c"),
    }
    let unwell = Vec::from_iter(servers.iter().filter(|it| it.state != "up").map(|it| it.node.as_str()));
    if !unwell.is_empty() {
        verdict.gap(format!("no service from {}", unwell.join(", ")), "see \"When something is lost\" in the manual");
    }
    if disagreement(servers).is_some() {
        verdict.gap("the replicas' states differ", "compare their hashes in catalogctl status");
    }
    if servers.iter().any(|server| matches!(server.replica, Some(Replica::Viewed { .. }))) {
        verdict.skip("the warnings and state of some replicas", ASK_FROM_INSIDE);
    }
    // Also look for warnings in the fresh reports, because the earlier request for a server's metrics may have failed.
    let reports = Vec::from_iter(evidence.reports.iter().map(|(node, report)| (node.as_str(), report.clone())));
    if servers.iter().any(|server| !server.warnings.is_empty()) || !report::warnings(layout, &reports).is_empty() {
        verdict.gap("servers have warnings", "run catalogctl status, and follow each warning's advice");
    }
    verdict
}

fn check_settings(verdict: &mut Verdict, layout: &Layout) {
    if layout.roles.as_ref().is_none_or(|roles| roles.anyone.iter().any(|right| *right != Right::Browse)) {
        verdict.gap(
            "clients without a token can do more than browse",
            "give clients tokens, and set anyone = [\"browse\"] under [roles]",
        );
    }
}

/// Checks that each running server uses the layout's current settings, and can connect to its peers.
fn check_servers(verdict: &mut Verdict, layout: &Layout, servers: &[Server], evidence: &Evidence) {
    let is_up = |node: &str| servers.iter().any(|server| server.node == node && answers(server));
    let host_of = |node: &str| servers.iter().find(|server| server.node == node).map(host).unwrap_or_default();
    let mut failed = Vec::new();
    let mut unknown = Vec::new();
    let mut outdated = Vec::new();
    for node in servers.iter().filter(|server| answers(server)).map(|server| server.node.as_str()) {
        let report = evidence.reports.iter().find(|(name, _)| name == node).map(|(_, report)| report);
        let Some(report) = report.filter(|it| it.settings.is_some() && it.version.as_deref() == Some(version::RELEASE))
        else {
            unknown.push(node);
            continue;
        };
        if report.settings != Some(settings_digest(layout, node)) {
            outdated.push(node);
        }
        if report.peer_check_age.is_none() {
            // Servers check their peers only with TLS. A lack of TLS is reported separately, so it is not listed as
            // unchecked here.
            unknown.extend(layout.tls.is_some().then_some(node));
            continue;
        }
        for (peer, address) in peers_of(layout, node).into_iter().filter(|(peer, _)| is_up(peer)) {
            match report.peers.iter().find(|(name, _)| name == peer) {
                Some((_, true)) => {}
                Some((_, false)) => failed.push(Failed {
                    what: format!("{node} cannot connect to {peer} at {address}"),
                    hosts: [host_of(node), host_of(peer)],
                }),
                None => outdated.push(node),
            }
        }
    }
    // Do not blame a firewall for connections that fail because a machine or link is diagnosed as faulty ("sick"). That
    // diagnosis is already reported as a warning.
    for diagnosis in diagnose(&findings(servers)) {
        failed.retain(|it| !diagnosis.replicas.iter().all(|replica| it.hosts.contains(&host_of(replica))));
    }
    for what in summarize(failed) {
        verdict.gap(what, "check the firewalls of both machines, and the address in the layout");
    }
    outdated.dedup();
    if !outdated.is_empty() {
        verdict.gap(format!("other settings than the layout's are in use at {}", outdated.join(", ")), APPLY);
    }
    if !unknown.is_empty() {
        verdict.skip(format!("the settings and the network of {}", unknown.join(", ")), ASK_FROM_INSIDE);
    }
}

fn check_firewalls(verdict: &mut Verdict, layout: &Layout, evidence: &Evidence) {
    for (node, report) in &evidence.reports {
        let firewall = format!("the firewall of {}", bundle::host_of(layout, node));
        match (report.firewall, evidence.wants_firewall) {
            (Some(Firewall::Loaded), _) | (Some(Firewall::Unused) | None, false) => {}
            (Some(Firewall::Missing), _) | (Some(Firewall::Unused), true) => verdict.gap(
                format!("{firewall} is not loaded"),
                "run cluster-config apply; journalctl -u catalog-store-firewall shows an error at boot",
            ),
            (Some(Firewall::Unknown), _) => verdict.skip(
                firewall,
                "start catalog-store-firewall-watch there, and declare the table in firewall.nft itself",
            ),
            (None, true) => verdict.skip(firewall, "upgrade its servers, or run this again if they have just started"),
        }
    }
}

fn archive_status(servers: &[Server]) -> Option<&ArchiveStatus> {
    ArchiveStatus::of_group(reported(servers).filter_map(|said| said.archive.as_ref()))
}

/// Whether the archiver may still be starting the history of a new or restored store.
fn is_beginning(archive: &ArchiveStatus) -> bool {
    archive.revision.unwrap_or(0) == 0 && archive.problem.is_none() && archive.lag_seconds < MAX_LAG_SECONDS
}

fn check_archive(verdict: &mut Verdict, layout: Option<&Layout>, servers: &[Server]) {
    let Some(archive) = archive_status(servers) else {
        return if reported(servers).next().is_none() && layout.is_none_or(|layout| layout.archive.is_some()) {
            verdict.skip("the archive", "run this where the client ports of the replicas can be reached")
        } else {
            verdict.gap("no archive", "add [archive] to the layout, and restart the replicas")
        };
    };
    let is_silent = archive.reported_seconds_ago.is_some_and(|ago| ago >= MAX_LAG_SECONDS);
    let is_behind = archive.revision.unwrap_or(0) == 0 || archive.lag_seconds >= MAX_LAG_SECONDS;
    if is_beginning(archive) {
        verdict.gap(
            "the archive has no base of this store yet",
            "that is normal just after a start or a restore, so look again in a minute, and then see the archiver's log",
        );
    } else if is_silent || is_behind || archive.problem.is_some() {
        verdict.gap("the archive is not kept up to date", "see catalogctl archive status, and the archiver's log");
    }
}

/// Checks that archivers on at least two machines report to each replica, and that each archiver can write to the
/// archive.
fn check_archivers(
    verdict: &mut Verdict,
    layout: &Layout,
    servers: &[Server],
    evidence: &Evidence,
    is_kubernetes: bool,
) {
    let Some(archive) = &layout.archive else { return };
    let keys = Recipients::parse(&archive.recipients).map(|all| all.keys().to_string()).unwrap_or_default();
    if evidence.has_wrong_key {
        verdict.gap(
            "archive.key does not open the archive",
            "put its public key into `recipients`, or the right key into the file",
        );
    }
    for replica in servers.iter().filter(|server| server.node.starts_with("catalog-") && answers(server)) {
        let Some((_, archivers)) = evidence.archivers.iter().find(|(name, _)| *name == replica.node) else {
            verdict.skip("the archivers", ASK_FROM_INSIDE);
            continue;
        };
        let mut machines = BTreeSet::new();
        for (from, standing) in archivers {
            let machine =
                if from.is_loopback() { bundle::host_of(layout, &replica.node).to_owned() } else { from.to_string() };
            if (&standing.url, &standing.keys) == (&archive.url.to_string(), &keys) {
                check_archiver(verdict, &machine, standing, archive_status(servers).is_some_and(is_beginning));
            } else {
                verdict.gap(format!("the archiver on {machine} has another `url` or other `recipients`"), APPLY);
            }
            machines.insert(machine);
        }
        if machines.len() < 2 && !is_kubernetes {
            verdict.gap(
                "no second machine can take over the archive",
                "run an archiver with --take-turns on each machine, as bundles do",
            );
        }
    }
}

fn check_archiver(verdict: &mut Verdict, machine: &str, standing: &Standing, is_beginning: bool) {
    let archiver = format!("the archiver on {machine}");
    if standing.checked_ms_ago.is_none() {
        return verdict.skip(
            format!("the access of {archiver}"),
            "its bucket or disk is slow or does not respond: run this again",
        );
    }
    if standing.is_on_own_disk {
        verdict.gap(
            format!("the archive is on the own disk of {machine}"),
            "mount the same remote disk on each machine, or use a bucket",
        );
    }
    if let Some(problem) = &standing.problem {
        return verdict.gap(
            format!("{archiver} cannot archive ({problem})"),
            "correct archive.env or the mount, and run cluster-config apply",
        );
    }
    // A history that is only beginning has neither a heartbeat nor anything to drill.
    if is_beginning {
        return;
    }
    if standing.heartbeat_ms_ago.is_none_or(|ms| ms / 1000 >= MAX_LAG_SECONDS) {
        verdict.gap(
            format!("{archiver} finds no recent heartbeat"),
            "check that all machines use the same bucket or disk, and their clocks",
        );
    }
    if standing.drill_ms_ago.is_none_or(|ms| ms / 1000 > MAX_DRILL_AGE_SECONDS) {
        verdict.gap(
            "no recent drill has passed with a key of today's recipients",
            "run catalogctl archive verify --identity KEY",
        );
    }
}

fn check_hosts(verdict: &mut Verdict, servers: &[Server], knows_front_ends: bool) {
    let hosts = |kind: &str| Vec::from_iter(servers.iter().filter(|it| it.node.starts_with(kind)).map(host));
    let most_on_one = |all: &[String]| all.iter().map(|one| all.iter().filter(|it| *it == one).count()).max();
    let replicas = hosts("catalog-");
    if let Some(most) = most_on_one(&replicas).filter(|most| most * 2 >= replicas.len()) {
        let what = if most == replicas.len() { "all replicas on one host" } else { "the majority depends on one host" };
        verdict.gap(what, "spread them over three machines with cluster-config add --host");
    }
    let kinds = [
        ("order-", "order server", "add an [[order]] on another machine to the layout"),
        ("frontend-", "front end", "add a [[frontend]] on another machine to the layout"),
    ];
    for (kind, name, step) in kinds.into_iter().filter(|(kind, ..)| knows_front_ends || *kind != "frontend-") {
        match &hosts(kind)[..] {
            [] => verdict.gap(format!("no {name}"), step),
            [_] => verdict.gap(format!("a single {name}"), step),
            all if most_on_one(all) == Some(all.len()) => verdict.gap(format!("all {name}s on one host"), step),
            _ => {}
        }
    }
}

fn host(server: &Server) -> String {
    let host = server.address.rsplit_once(':').map_or("", |(host, _)| host).trim_matches(['[', ']']);
    if is_loopback(host) { "localhost".to_owned() } else { host.to_ascii_lowercase() }
}

#[cfg(test)]
mod tests;
