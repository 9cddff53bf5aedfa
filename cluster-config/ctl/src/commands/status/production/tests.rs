//! Tests that the production verdict finds each gap, and never counts what was not checked as fit.

use std::time::Duration;

use http_api::symptoms::{Finding, SYMPTOMS};
use server_kit::security::report::Report;
use tool_kit::outage::{STORE_CLOSED, sighting::Sighting};

use server_kit::replica_status::ReplicaStatus;

use super::*;

const THREE: &[&str] = &["a", "b", "c"];

struct Store {
    layout: Layout,
    servers: Vec<Server>,
    evidence: Evidence,
}

impl Store {
    /// All is well, as far as these hosts allow.
    fn on(replicas: &[&str], fronts: &[&str]) -> Self {
        let mut text =
            "allow_new_store = false\n[tls]\n[roles]\n[archive]\nurl = 's3://b'\nunencrypted = true\n".to_owned();
        for (id, host) in (1..).zip(replicas) {
            text += &format!("[[catalog]]\nid = {id}\nclient = '{host}:1{id}'\npeer = '{host}:2{id}'\n");
            text += &format!("[[order]]\nid = {id}\naddress = 'order{id}:1'\n");
        }
        for (id, host) in (1..).zip(fronts) {
            text += &format!("[[frontend]]\nid = {id}\naddress = '{host}:3{id}'\n");
        }
        let layout = Layout::parse(&text, "layout.toml".as_ref()).unwrap();
        let archive = Some(ArchiveStatus { revision: Some(9), ..ArchiveStatus::default() });
        let replica = Some(Replica::Reported(Box::new(ReplicaStatus { archive, ..ReplicaStatus::default() })));
        let servers = layout.http_addresses().map(|(node, address)| {
            let (node, address, replica) = (node.into(), address.into(), replica.clone());
            Server {
                node,
                address,
                replica,
                state: "up",
                why: None,
                sighting: Sighting::default(),
                lag: None,
                warnings: Vec::new(),
            }
        });
        let report = |node: &str| Report {
            version: Some(version::RELEASE.into()),
            settings: Some(settings_digest(&layout, node)),
            peers: peers_of(&layout, node).into_iter().map(|(peer, _)| (peer.into(), true)).collect(),
            peer_check_age: Some(Duration::ZERO),
            firewall: Some(Firewall::Loaded),
            ..Report::default()
        };
        let (url, keys, recent) = ("s3://b".into(), "none".into(), Some(5));
        let standing = Standing {
            url,
            keys,
            checked_ms_ago: recent,
            heartbeat_ms_ago: recent,
            drill_ms_ago: recent,
            ..Standing::default()
        };
        let archivers = Vec::from([1, 2].map(|host| ([10, 0, 0, host].into(), standing.clone())));
        let evidence = Evidence {
            reports: layout.names().into_iter().map(|node| (node.clone(), report(&node))).collect(),
            archivers: layout.catalogs.iter().map(|node| (node.name.clone(), archivers.clone())).collect(),
            has_wrong_key: false,
            wants_firewall: true,
        };
        Self { servers: servers.collect(), evidence, layout }
    }

    fn with(change: impl FnOnce(&mut Self)) -> Self {
        let mut store = Self::on(THREE, THREE);
        change(&mut store);
        store
    }

    fn with_standby(change: impl FnOnce(&mut Standing)) -> Self {
        Self::with(|store| change(&mut store.evidence.archivers[0].1[1].1))
    }

    fn with_replicas(change: impl Fn(&str, &mut ReplicaStatus)) -> Self {
        Self::with(|store| {
            for server in &mut store.servers {
                let Some(Replica::Reported(status)) = &mut server.replica else { continue };
                change(&server.node, status);
            }
        })
    }

    fn verdict(&self) -> Verdict {
        verdict(Some(&self.layout), true, &self.servers, &self.evidence)
    }
}

#[test]
fn each_gap_is_found_alone() {
    assert_eq!(Store::on(THREE, THREE).verdict().to_string(), "fit for production: yes");
    let silent = ArchiveStatus { revision: Some(9), reported_seconds_ago: Some(90), ..ArchiveStatus::default() };
    for (store, gap) in [
        (Store::on(&["127.0.0.2", "[::1]", "localhost"], THREE), "all replicas on one host"),
        (Store::on(&["a", "A", "b"], THREE), "the majority depends on one host"),
        (Store::on(&["a", "b"], THREE), "the majority depends on one host"),
        (Store::on(THREE, &["a"]), "a single front end"),
        (Store::on(THREE, &["a", "a"]), "all front ends on one host"),
        (Store::with_replicas(|_, status| status.archive = None), "no archive"),
        (Store::with_replicas(|_, status| status.archive = Some(silent.clone())), "the archive is not kept up to date"),
        (
            Store::with_replicas(|node, it| it.findings = vec![Finding::new(STORE_CLOSED, node, "")]),
            "the store is closed",
        ),
        (Store::with_replicas(|node, status| status.raft.state_hash = node.into()), "the replicas' states differ"),
        (Store::with(|it| it.evidence.reports[4].1.orders_public = true), "servers have warnings"),
        (Store::with(|it| it.evidence.reports[1].1.firewall = Some(Firewall::Missing)), "the firewall of b is not"),
        (Store::with(|it| it.evidence.reports[1].1.firewall = Some(Firewall::Unused)), "the firewall of b is not"),
        (Store::with(|it| it.evidence.has_wrong_key = true), "archive.key does not open"),
        (
            Store::with(|it| it.evidence.reports[1].1.peers[1].1 = false),
            "catalog-2 cannot connect to catalog-3 at c:23",
        ),
        (
            Store::with(|it| it.evidence.reports[1].1.peers.clear()),
            "other settings than the layout's are in use at catalog-2",
        ),
        (
            Store::with(|it| it.layout.cache = false),
            "other settings than the layout's are in use at frontend-1, frontend-2",
        ),
        (Store::with(|it| it.evidence.archivers[2].1.truncate(1)), "no second machine can take over"),
        (Store::with_standby(|it| it.drill_ms_ago = None), "no recent drill has passed"),
        (Store::with_standby(|it| it.drill_ms_ago = Some(35 * 86_400_000)), "no recent drill has passed"),
        (Store::with_standby(|it| it.problem = Some("403".into())), "the archiver on 10.0.0.2 cannot archive (403)"),
        (Store::with_standby(|it| it.keys = "0000abcd".into()), "the archiver on 10.0.0.2 has another `url` or other"),
        (Store::with_standby(|it| it.is_on_own_disk = true), "the archive is on the own disk of 10.0.0.2"),
        (Store::with_standby(|it| it.heartbeat_ms_ago = None), "the archiver on 10.0.0.2 finds no recent heartbeat"),
    ] {
        let verdict = store.verdict();
        assert!(matches!(&verdict.gaps[..], [only] if only.what.starts_with(gap)), "{gap}: {verdict}");
    }
}

#[test]
fn a_history_that_is_only_beginning_blames_no_bucket_and_no_clock() {
    let verdict = |lag_seconds| {
        let archive = ArchiveStatus { lag_seconds, ..ArchiveStatus::default() };
        let mut store = Store::with_replicas(|_, status| status.archive = Some(archive.clone()));
        store.evidence.archivers[0].1[1].1.heartbeat_ms_ago = None;
        store.verdict()
    };
    assert!(matches!(&verdict(15).gaps[..], [only] if only.what.contains("no base of this store yet")));
    assert!(verdict(MAX_LAG_SECONDS).to_string().contains("no recent heartbeat"));
}

#[test]
fn what_was_not_checked_is_no_yes() {
    for store in [
        Store::on(&["c-1.c.shop.svc", "c-2.c.shop.svc", "c-3.c.shop.svc"], &["f.shop.svc"]),
        Store::with(|it| drop(it.evidence.reports.pop())),
        Store::with(|it| it.evidence.reports[0].1.version = Some("0.9.0".into())),
        Store::with(|it| it.evidence.reports[0].1.peer_check_age = None),
        Store::with(|it| it.evidence.reports[0].1.firewall = Some(Firewall::Unknown)),
        Store::with(|it| it.evidence.reports[0].1.firewall = None),
        Store::with(|it| it.servers[1].replica = Some(Replica::Viewed { role: None, term: None, applied: None })),
        Store::with(|it| drop(it.evidence.archivers.pop())),
        Store::with_standby(|it| it.checked_ms_ago = None),
    ] {
        assert!(store.verdict().to_string().starts_with("fit for production: unknown"), "{}", store.verdict());
    }
}

#[test]
fn an_unreachable_machine_is_one_gap_and_blames_no_firewall_if_it_is_sick() {
    for hosts in [THREE, &["a", "b", "c", "d", "e"]] {
        let mut store = Store::on(hosts, hosts);
        for (node, report) in &mut store.evidence.reports {
            let is_on_c = |name: &str| matches!(name, "catalog-3" | "frontend-3");
            report.peers.iter_mut().for_each(|(peer, is_reached)| *is_reached = is_on_c(node) == is_on_c(peer));
        }
        let verdict = store.verdict();
        assert!(matches!(&verdict.gaps[..], [only] if only.what.contains("fail between c and a, b")), "{verdict}");
        for server in &mut store.servers {
            let Some(Replica::Reported(status)) = &mut server.replica else { continue };
            status.findings = vec![Finding::new(SYMPTOMS[0], "catalog-3", "check the MTU")];
            status.warnings = status.findings.iter().map(ToString::to_string).collect();
            server.warnings.clone_from(&status.warnings);
        }
        let verdict = store.verdict();
        assert!(matches!(&verdict.gaps[..], [only] if only.what == "servers have warnings"), "{verdict}");
    }
}
