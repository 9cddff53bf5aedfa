//! Whether a cluster is fit for production, and the next step for each gap.

use std::fmt;

use cluster_config::{Layout, Right, layout::is_loopback};
use serde::Serialize;
use server_kit::archive_status::ArchiveStatus;

use super::{Server, disagreement, reported};

/// The limits of the alerts `CatalogArchiveDrillOverdue` and `CatalogArchiveBehind`.
const MAX_DRILL_AGE_SECONDS: u64 = 34 * 86_400;
const MAX_LAG_SECONDS: u64 = 60;

#[derive(Debug, Default, Serialize)]
pub(super) struct Verdict {
    gaps: Vec<Finding>,
    not_checked: Vec<Finding>,
}

#[derive(Debug, Serialize)]
struct Finding {
    what: String,
    next_step: &'static str,
}

impl Verdict {
    pub fn of(layout: Option<&Layout>, is_https: bool, servers: &[Server]) -> Self {
        let mut verdict = Self::default();
        if !is_https {
            verdict.gap("no TLS", "see \"Set up TLS and tokens\" in the manual, or begin with cluster-config init");
        }
        verdict.check_archive(layout, servers);
        verdict.check_hosts(servers, layout.is_some());
        match layout {
            Some(layout) => verdict.check_settings(layout),
            None => verdict.skip("the settings and the number of front ends", "name the layout with -c"),
        }
        let unwell = Vec::from_iter(servers.iter().filter(|it| it.state != "up").map(|it| it.node.as_str()));
        if !unwell.is_empty() {
            verdict
                .gap(format!("no service from {}", unwell.join(", ")), "see \"When something is lost\" in the manual");
        }
        if disagreement(servers).is_some() {
            verdict.gap("the replicas' states differ", "compare their hashes in catalogctl status");
        }
        if servers.iter().any(|server| !server.warnings.is_empty()) {
            verdict.gap("servers have warnings", "follow each, as catalogctl status prints them");
        }
        verdict
    }

    pub fn is_fit(&self) -> bool {
        self.gaps.is_empty() && self.not_checked.is_empty()
    }

    fn gap(&mut self, what: impl Into<String>, next_step: &'static str) {
        self.gaps.push(Finding { what: what.into(), next_step });
    }

    fn skip(&mut self, what: &str, next_step: &'static str) {
        self.not_checked.push(Finding { what: what.into(), next_step });
    }

    fn check_settings(&mut self, layout: &Layout) {
        if layout.roles.as_ref().is_none_or(|roles| roles.anyone.iter().any(|right| *right != Right::Browse)) {
            self.gap(
                "strangers can do more than browse",
                "give clients tokens, and set anyone = [\"browse\"] under [roles]",
            );
        }
        if layout.allows_new_store {
            self.gap("empty disks would found a new store", "put allow_new_store = false at the top of the layout");
        }
    }

    fn check_archive(&mut self, layout: Option<&Layout>, servers: &[Server]) {
        let Some(archive) = ArchiveStatus::of_group(reported(servers).filter_map(|said| said.archive.as_ref())) else {
            return if reported(servers).next().is_none() && layout.is_none_or(|layout| layout.archive.is_some()) {
                self.skip("the archive", "run this where the client ports of the replicas can be reached")
            } else {
                self.gap("no archive", "add [archive] to the layout, and restart the replicas")
            };
        };
        let is_silent = archive.reported_seconds_ago.is_some_and(|ago| ago >= MAX_LAG_SECONDS);
        let is_behind = archive.revision.unwrap_or(0) == 0 || archive.lag_seconds >= MAX_LAG_SECONDS;
        if is_silent || is_behind || archive.problem.is_some() {
            self.gap("the archive is not kept up to date", "see catalogctl archive status, and the archiver's log");
        }
        if archive.drilled_seconds_ago.is_none_or(|ago| ago > MAX_DRILL_AGE_SECONDS) {
            self.gap(
                "no recent drill has passed",
                "run catalogctl archive verify --identity KEY, which shows here after the archiver's next check",
            );
        }
    }

    fn check_hosts(&mut self, servers: &[Server], knows_front_ends: bool) {
        let hosts = |kind: &str| Vec::from_iter(servers.iter().filter(|it| it.node.starts_with(kind)).map(host));
        let most_on_one = |all: &[String]| all.iter().map(|one| all.iter().filter(|it| *it == one).count()).max();
        let replicas = hosts("catalog-");
        // There, an address stands for a pod or a Service, and says nothing about machines.
        if replicas.iter().any(|host| host.split('.').skip(3).any(|label| label == "svc")) {
            return self.skip("the number of pods, and their nodes", "see kubectl get pods -o wide");
        }
        if let Some(most) = most_on_one(&replicas).filter(|most| most * 2 >= replicas.len()) {
            let what =
                if most == replicas.len() { "all replicas on one host" } else { "the majority depends on one host" };
            self.gap(what, "spread them over three machines with cluster-config add and remove");
        }
        let kinds = [
            ("order-", "order server", "add an [[order]] on another machine to the layout"),
            ("frontend-", "front end", "add a [[frontend]] on another machine to the layout"),
        ];
        for (kind, name, step) in kinds.into_iter().filter(|(kind, ..)| knows_front_ends || *kind != "frontend-") {
            match &hosts(kind)[..] {
                [] => self.gap(format!("no {name}"), step),
                [_] => self.gap(format!("a single {name}"), step),
                all if most_on_one(all) == Some(all.len()) => self.gap(format!("all {name}s on one host"), step),
                _ => {}
            }
        }
    }
}

fn host(server: &Server) -> String {
    let host = server.address.rsplit_once(':').map_or("", |(host, _)| host).trim_matches(['[', ']']);
    if is_loopback(host) { "localhost".to_owned() } else { host.to_ascii_lowercase() }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let answer = match (self.is_fit(), self.gaps.is_empty()) {
            (true, _) => "yes",
            (false, true) => "unknown",
            (false, false) => "no",
        };
        write!(f, "fit for production: {answer}")?;
        self.gaps.iter().try_for_each(|it| write!(f, "\n- {}: {}", it.what, it.next_step))?;
        self.not_checked.iter().try_for_each(|it| write!(f, "\n- {} could not be checked: {}", it.what, it.next_step))
    }
}

#[cfg(test)]
mod tests {
    use super::{
        super::{Replica, Status},
        *,
    };

    fn sound() -> ArchiveStatus {
        ArchiveStatus { revision: Some(9), drilled_seconds_ago: Some(5), ..ArchiveStatus::default() }
    }

    fn verdict(replicas: &[&str], fronts: &[&str], archive: Option<ArchiveStatus>) -> Verdict {
        let mut text = "allow_new_store = false\n[tls]\n[roles]\n".to_owned();
        for (id, host) in (1..).zip(replicas) {
            text += &format!("[[catalog]]\nid = {id}\nclient = '{host}:1{id}'\npeer = '{host}:2{id}'\n");
            text += &format!("[[order]]\nid = {id}\naddress = 'order{id}:1'\n");
        }
        for (id, host) in (1..).zip(fronts) {
            text += &format!("[[frontend]]\nid = {id}\naddress = '{host}:3{id}'\n");
        }
        let layout = Layout::parse(&text, "layout.toml".as_ref()).unwrap();
        let replica = Some(Replica::Reported(Status { archive, ..Status::default() }));
        let servers = layout.http_addresses().map(|(node, address)| {
            let (node, address, replica) = (node.into(), address.into(), replica.clone());
            Server { node, address, replica, state: "up", why: None, lag: None, warnings: Vec::new() }
        });
        Verdict::of(Some(&layout), true, &Vec::from_iter(servers))
    }

    #[test]
    fn each_gap_is_found_alone() {
        let three = &["a", "b", "c"];
        assert_eq!(verdict(three, three, Some(sound())).to_string(), "fit for production: yes");
        let archive = |status| verdict(three, three, Some(status));
        for (verdict, gap) in [
            (verdict(&["127.0.0.2", "[::1]", "localhost"], three, Some(sound())), "all replicas on one host"),
            (verdict(&["a", "A", "b"], three, Some(sound())), "the majority depends on one host"),
            (verdict(&["a", "b"], three, Some(sound())), "the majority depends on one host"),
            (verdict(three, &["a"], Some(sound())), "a single front end"),
            (verdict(three, &["a", "a"], Some(sound())), "all front ends on one host"),
            (verdict(three, three, None), "no archive"),
            (archive(ArchiveStatus { drilled_seconds_ago: None, ..sound() }), "no recent drill has passed"),
            (
                archive(ArchiveStatus { drilled_seconds_ago: Some(35 * 86_400), ..sound() }),
                "no recent drill has passed",
            ),
            (
                archive(ArchiveStatus { reported_seconds_ago: Some(90), ..sound() }),
                "the archive is not kept up to date",
            ),
        ] {
            assert_eq!(Vec::from_iter(verdict.gaps.iter().map(|gap| &gap.what)), [gap]);
        }
    }

    #[test]
    fn different_states_are_a_gap() {
        let servers = ["1", "2"].map(|id| {
            let replica = Some(Replica::Reported(Status { state_hash: id.into(), ..Status::default() }));
            let (node, address) = (format!("catalog-{id}"), String::new());
            Server { node, address, replica, state: "up", why: None, lag: None, warnings: Vec::new() }
        });
        assert!(Verdict::of(None, true, &servers).to_string().contains("states differ"));
    }

    #[test]
    fn a_kubernetes_service_is_not_taken_for_a_single_front_end() {
        let pods = ["c-1.c.shop.svc", "c-2.c.shop.svc", "c-3.c.shop.svc"];
        assert!(verdict(&pods, &["f.shop.svc"], Some(sound())).to_string().starts_with("fit for production: unknown"));
    }
}
