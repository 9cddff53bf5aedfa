//! The files of `deploy/monitoring`, in a real Prometheus on loopback that scrapes a cluster with TLS and tokens.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_config::launch::free_addresses;
use reqwest::Url;
use serde_json::Value;
use tests::{Options, TestCluster, archive::TestArchive, try_eventually};
use tokio::process::{Child, Command};

use crate::shop::Shop;

const GUIDE: &str = include_str!("../../../docs/operator/runbooks.md");
/// How the four parts of a runbook begin, in their order. The steps are numbered.
const RUNBOOK_PARTS: [&str; 4] = [
    "\n**What has happened:** ",
    "\n**Does the shop still sell?** ",
    "\n**What to do:**\n\n1. ",
    "\n**How to see that it worked:** ",
];
/// Prometheus takes 5 s to find its targets.
const TIMEOUT: Duration = Duration::from_secs(90);

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/monitoring").join(name)
}

fn read(name: &str) -> String {
    fs::read_to_string(path(name)).expect("a file of deploy/monitoring")
}

fn is_installed(program: &str) -> bool {
    let is_installed = std::process::Command::new(program).arg("--version").output().is_ok();
    if !is_installed {
        tests::skip(format_args!("{program} is not installed: apt-get install prometheus"));
    }
    is_installed
}

/// A running Prometheus. Dropping it kills the process.
struct Prometheus {
    _process: Child,
    address: String,
    http: reqwest::Client,
}

impl Prometheus {
    /// Starts it with the shipped files, the cluster's addresses, and shorter times.
    fn start(cluster: &TestCluster) -> Self {
        let mut config = read("prometheus.yml").replace("15s", "1s").replace("ca_file: ", "ca_file: tls/");
        let examples = ["11:50001", "12:50001", "13:50001", "11:35301", "12:35301", "13:35303"];
        for (example, node) in examples.iter().zip(cluster.cluster.nodes()) {
            config = config.replace(&format!("10.1.0.{example}"), cluster.cluster.address(&node).expect("an address"));
        }
        assert!(!config.contains("10.1."), "only the test's own servers are scraped: {config}");
        for setting in ["scheme:", "tls_config:", "authorization:"] {
            config = config.replace(&format!("# {setting}"), setting);
        }
        let rules = read("alerts.yml").replace("for: 30s", "for: 1s").replace("<= 60", "<= 2");
        let token = cluster.token.clone().expect("a token");
        for (name, text) in [("prometheus.yml", config), ("alerts.yml", rules), ("token", token)] {
            fs::write(cluster.data(name), text).expect("a file");
        }
        let address = free_addresses(1).expect("a free port").remove(0);
        let process = Command::new("prometheus")
            .args(["--config.file=prometheus.yml", "--storage.tsdb.path=series", "--log.level=warn"])
            .arg(format!("--web.listen-address={address}"))
            .current_dir(&cluster.cluster.run_dir)
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .spawn();
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().expect("a client");
        Self { _process: process.expect("Prometheus starts"), address, http }
    }

    async fn get(&self, path: &str, parameters: &[(&str, &str)]) -> anyhow::Result<Value> {
        let url = Url::parse_with_params(&format!("http://{}/api/v1/{path}", self.address), parameters)?;
        let mut response: Value = self.http.get(url).send().await?.json().await?;
        ensure!(response["status"] == "success", "{response}");
        Ok(response["data"].take())
    }

    /// Waits until a query has a result.
    async fn finds(&self, query: &str) {
        let found = try_eventually(query, TIMEOUT, || async {
            self.get("query", &[("query", query)]).await?["result"].get(0).map(drop).context("no series")
        });
        found.await.unwrap_or_else(|error| panic!("{error:#}"));
    }

    async fn rules(&self) -> Vec<Value> {
        self.get("rules", &[]).await.expect("rules")["groups"][0]["rules"].as_array().expect("a group").clone()
    }
}

/// The metrics in a query, each with its label matchers.
fn selectors(query: &str) -> Vec<&str> {
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let starts =
        ["catalog_", "order_", "frontend_", "process_", "up{"].into_iter().flat_map(|start| query.match_indices(start));
    let selector = |(at, _)| {
        let rest: &str = &query[at..];
        let name = rest.find(|c| !is_name(c)).unwrap_or(rest.len());
        if rest[name..].starts_with('{') { &rest[..=rest.find('}').expect("a closing brace")] } else { &rest[..name] }
    };
    starts.filter(|(at, _)| !query[..*at].ends_with(is_name)).map(selector).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_queries_find_series_and_losing_two_replicas_fires_the_alert() {
    if !is_installed("prometheus") {
        return;
    }
    let archive = TestArchive::new();
    let cluster = TestCluster::start("prometheus", archive.add_to(Options::new().secure())).await;
    let (shop, prometheus) = (Shop::new(&cluster), Prometheus::start(&cluster));
    prometheus.finds("sum(up) == 6").await;
    shop.buy(1).await.expect(200);
    shop.order_with_retries("first", 1).await;
    shop.warm("/lookup/1").await;

    let dashboard = read("dashboard.json").replace("$cluster", "bookshop").replace("$__rate_interval", "5m");
    let dashboard: Value = serde_json::from_str(&dashboard).expect("JSON");
    let panels = dashboard["panels"].as_array().expect("panels").iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().expect("targets"));
    let mut queries: Vec<_> = targets.map(|target| target["expr"].as_str().expect("a query")).collect();
    for query in &queries {
        prometheus.finds(query).await;
    }
    prometheus.finds(r#"ALERTS{alertname="CatalogBackupTooOld"}"#).await;
    cluster.backup(&cluster.data("first.backup"), "catalog-2").await;
    archive.start(&cluster).expect("an archiver");
    // Nothing is even pending now, except the first drill, and about the disk and speed of the machine that runs the
    // test.
    prometheus.finds(r#"absent(ALERTS{alertname!~"CatalogDisk.*|CatalogSlow.*|.*DrillOverdue"})"#).await;
    prometheus.finds(r#"ALERTS{alertname="CatalogArchiveDrillOverdue", alertstate="pending"}"#).await;

    // The leader survives, which is the harder case to notice.
    cluster.kill_at_once(&cluster.followers().await);
    shop.get("/v1/items/1?read=linearizable").await.expect(503);
    prometheus.finds(r#"ALERTS{alertname="CatalogNoLeader", alertstate="firing", cluster="bookshop"}"#).await;
    prometheus.finds(r#"count(ALERTS{alertname="CatalogReplicaDown"}) == 2"#).await;

    let rules = prometheus.rules().await;
    assert!(rules.iter().all(|rule| rule["health"] == "ok"), "{rules:#?}");
    queries.extend(rules.iter().map(|rule| rule["query"].as_str().expect("a query")));
    assert!(queries.iter().all(|query| !selectors(query).is_empty()), "{queries:#?}");
    let mut expected: BTreeSet<_> = queries.into_iter().flat_map(selectors).collect();
    // It is absent until the first drill.
    assert!(expected.remove("catalog_archive_last_drill_timestamp_seconds"));
    for selector in expected {
        prometheus.finds(&format!("last_over_time({selector}[1h])")).await;
    }
}

#[test]
fn promtool_accepts_the_configuration_and_each_alert_fires_when_it_should() {
    if !is_installed("promtool") {
        return;
    }
    for (command, file) in [(["check", "config"], "prometheus.yml"), (["test", "rules"], "alerts.test.yml")] {
        let output = std::process::Command::new("promtool").args(command).arg(path(file)).output().expect("it runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
    }
}

/// The text below the guide's third-level heading with this anchor, up to the next heading.
fn runbook(anchor: &str) -> Option<&'static str> {
    let mut sections = GUIDE.split("\n##").filter_map(|section| section.strip_prefix("# ")?.split_once('\n'));
    sections.find(|(heading, _)| heading.to_lowercase().replace(' ', "-") == anchor).map(|(_, text)| text)
}

#[test]
fn each_alert_has_a_test_and_a_runbook_with_all_parts() {
    let (rules, cases) = (read("alerts.yml"), read("alerts.test.yml"));
    let rules: Vec<_> = rules.split("- alert: ").skip(1).collect();
    assert!(!rules.is_empty());
    for rule in rules {
        let name = rule.lines().next().expect("a name");
        assert!(cases.contains(&format!("alertname=\"{name}\"")), "{name} has no test");
        let link = rule.split_once("/doc/catalog-store/operator/runbooks.md#");
        let anchor = link.and_then(|(_, rest)| rest.lines().next()).unwrap_or_else(|| panic!("{name} has no link"));
        assert!(GUIDE.contains(&format!("[`{name}`](#{anchor})")), "the guide does not link {name} to #{anchor}");
        let mut rest = runbook(anchor).unwrap_or_else(|| panic!("the guide has no runbook #{anchor} for {name}"));
        for part in RUNBOOK_PARTS {
            let found = rest.split_once(part);
            rest = found.unwrap_or_else(|| panic!("the runbook of {name} lacks {part:?}, or has it out of order")).1;
        }
    }
}
