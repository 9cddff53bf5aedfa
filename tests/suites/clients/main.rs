//! The libraries of `frontend/clients` against real servers: a dev store where one replica is enough, and else a
//! cluster. The tests are in Python, beside this file.
//!
//! The scenarios are written once. They reach each library through a driver, and the store through proxies that fail on
//! demand.

mod python;

use std::{path::PathBuf, process::Stdio};

use python::{file, has, python_path};
use tests::{Options, TestCluster};
use tokio::process::Command;

const SCENARIOS: [&str; 4] = ["scenarios_faults", "scenarios_routes", "scenarios_reads", "scenarios_channels"];
const SIGNATURES: &str = "tests/suites/released-api/manual_signatures.py";
const NAMES: &str = "tests/suites/released-api/names.py";

#[tokio::test]
async fn the_blocking_python_library_passes_the_scenarios() {
    scenarios("blocking").await;
}

#[tokio::test]
async fn the_asyncio_library_passes_the_scenarios() {
    scenarios("asyncio").await;
}

#[tokio::test]
async fn the_javascript_library_passes_the_scenarios() {
    if has("node", "nodejs") {
        scenarios("javascript").await;
        passes(node().arg(file("tests/suites/clients/javascript_only.mjs"))).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_libraries_survive_failing_servers() {
    let Some(path) = python_path(&["python-clients"]) else { return };
    let cluster = TestCluster::start("libraries", Options::new().frontends(2).secure()).await;
    let on_cluster = |library| {
        let mut command = unittest_on(&cluster, &path);
        command.arg("scenarios_cluster").env("LIBRARY", library);
        command
    };
    passes(on_cluster("blocking").args(["python_only", "python_fork"])).await;
    passes(&mut on_cluster("asyncio")).await;
    if has("node", "nodejs") {
        passes(&mut on_cluster("javascript")).await;
    }
}

#[tokio::test]
async fn the_libraries_install() {
    let Some(path) = python_path(&["python-clients"]).filter(|_| has("node", "nodejs")) else { return };
    passes(unittest(&path).arg("packages")).await;
}

/// One of the pages restores a backup.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_pages_of_the_libraries_run() {
    let Some(path) = python_path(&["python-clients", "python-fastapi"]).filter(|_| has("node", "nodejs")) else {
        return;
    };
    let cluster = TestCluster::start("pages", Options::single()).await;
    passes(unittest_on(&cluster, &path).arg("pages")).await;
}

#[tokio::test]
async fn the_helpers_for_tests_and_their_guide_work() {
    let Some(path) = python_path(&["python-clients"]).filter(|_| has("node", "nodejs")) else { return };
    passes(unittest(&path).arg("dev_stores")).await;
    passes(node().arg(file("tests/suites/clients/dev_stores.mjs"))).await;
}

#[tokio::test]
async fn the_wheels_of_a_release_pass_the_tests_of_the_guide() {
    let Some(path) = python_path(&["python-clients", "python-packaging"]) else { return };
    if has("node", "nodejs") {
        passes(unittest(&path).arg("wheels")).await;
    }
}

#[tokio::test]
async fn a_generated_go_client_places_returns_and_reports_an_order() {
    let can_run = has("go", "golang-go golang-gopkg-validator.v2-dev") && has("java", "default-jre-headless");
    if let Some(path) = can_run.then(|| python_path(&["python-clients", "python-openapi"])).flatten() {
        passes(unittest(&path).arg("go_client")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn oscar_sells_through_the_store() {
    let Some(path) = python_path(&["python-clients", "python-oscar"]) else { return };
    let cluster = TestCluster::start("oscar", Options::new().frontends(2)).await;
    passes(unittest_on(&cluster, &path).args(["oscar_baskets", "oscar_checkout"])).await;
}

#[tokio::test]
async fn oscar_passes_the_questions_of_the_store_to_the_staff() {
    let Some(path) = python_path(&["python-clients", "python-oscar"]) else { return };
    passes(unittest(&path).arg("oscar_questions")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn oscar_has_the_true_stock_after_a_restore() {
    let Some(path) = python_path(&["python-clients", "python-oscar"]) else { return };
    let cluster = TestCluster::start("oscar-restore", Options::single().secure()).await;
    passes(unittest_on(&cluster, &path).arg("oscar_restore")).await;
}

#[tokio::test]
async fn programs_that_ignore_baskets_get_the_right_sums() {
    let Some(path) = python_path(&["python-clients"]).filter(|_| has("node", "nodejs")) else { return };
    passes(unittest(&path).arg("row_sums")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn generated_requests_get_the_described_responses() {
    let Some(path) = python_path(&["python-schemathesis"]) else { return };
    let cluster = TestCluster::start("schemathesis", Options::single()).await;
    let mut command = Command::new("python3");
    command.args(["-m", "schemathesis.cli", "run", &format!("{}/openapi.json", cluster.front())]);
    // Webhooks would call generated addresses, a watch never ends, and a generated revision is waited for.
    let settings = "[parameters]\n\"header.X-Min-Revision\" = \"0\"\n";
    std::fs::write(cluster.data("schemathesis.toml"), settings).expect("a file");
    command.args([
        "--exclude-path-regex",
        "^/v1/(webhooks|watch)",
        "--phases",
        "examples,fuzzing",
        "--mode",
        "positive",
    ]);
    command.args(["--seed", "1", "--max-examples", "5", "--request-timeout", "60", "--suppress-health-check", "all"]);
    command.args([
        "--checks",
        "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance",
    ]);
    passes(
        command.current_dir(&cluster.cluster.run_dir).env("PYTHONPATH", path).env("NO_PROXY", "*").kill_on_drop(true),
    )
    .await;
}

#[tokio::test]
async fn the_python_library_and_the_oscar_app_keep_their_released_names() {
    let Some(path) = python_path(&["python-clients"]) else { return };
    passes(Command::new("python3").arg(file(NAMES)).args(["python", "oscar"]).env("PYTHONPATH", path)).await;
}

#[tokio::test]
async fn the_javascript_library_keeps_its_released_names() {
    if has("python3", "python3") && has("node", "nodejs") {
        passes(Command::new("python3").arg(file(NAMES)).arg("javascript")).await;
    }
}

#[tokio::test]
async fn the_manual_has_the_signatures_of_both_libraries() {
    let Some(path) = python_path(&["python-clients"]).filter(|_| has("node", "nodejs")) else { return };
    passes(Command::new("python3").arg(file(SIGNATURES)).env("PYTHONPATH", path)).await;
}

/// The page is left out, because its rows take longer than all others together.
#[tokio::test]
async fn each_row_of_the_width_benchmark_has_its_effect() {
    if python_path(&["python-clients"]).is_some() && has("node", "nodejs") {
        let page = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&page, "before\n<!-- width -->\nan earlier run\n<!-- end -->\nafter\n").unwrap();
        let mut command = Command::new(file("tests/tools/width/run"));
        command.arg("--docs").arg(page.path());
        command.arg(programs()).args(["--check", "--sizes", "tiny", "--latencies", "0", "--limit", "120"]);
        passes(command.args(["--interfaces", "http,catalogctl,python,javascript"]).kill_on_drop(true)).await;
        let page = std::fs::read_to_string(page).unwrap();
        assert_eq!(page.lines().filter(|line| line.starts_with("| 0 ms |")).count(), 6, "{page}");
        assert!(page.starts_with("before\n") && page.ends_with("after\n") && !page.contains("earlier run"), "{page}");
    }
}

async fn scenarios(library: &str) {
    let Some(path) = python_path(&["python-clients"]) else { return };
    // These need a store of their own, because they change its currency.
    passes(unittest(&path).arg("scenarios_questions").env("LIBRARY", library)).await;
    // These move the clock, and turn shipments on.
    passes(unittest(&path).args(["scenarios_settling", "scenarios_access"]).env("LIBRARY", library)).await;
    passes(unittest(&path).args(SCENARIOS).env("LIBRARY", library)).await;
}

fn programs() -> PathBuf {
    std::path::absolute(tests::cluster::binaries().expect("built programs")).expect("a path")
}

fn node() -> Command {
    let mut command = Command::new("node");
    command.env("CATALOG_STORE_BIN", programs()).kill_on_drop(true);
    command
}

/// The command that runs test modules. `cluster.py` starts a dev store for them.
fn unittest(python_path: &str) -> Command {
    let mut command = Command::new("python3");
    command
        .args(["-m", "unittest", "--verbose"])
        .current_dir(file("tests/suites/clients"))
        .env("PYTHONPATH", python_path)
        .env("CATALOG_STORE_BIN", programs())
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

/// The same on a cluster. `cluster.py` reads the variables.
fn unittest_on(cluster: &TestCluster, python_path: &str) -> Command {
    // So that `cluster-config` can kill and restart its servers.
    cluster_config::clusters::remember(&cluster.cluster).expect("a file");
    let urls: Vec<_> =
        (1..=cluster.cluster.layout.frontends.len()).map(|id| cluster.url(&format!("frontend-{id}"))).collect();
    let mut command = unittest(python_path);
    command
        .env("STORE_LAYOUT", &cluster.cluster.selector)
        .env("STORE_RUN_DIR", &cluster.cluster.run_dir)
        .env("STORE_URLS", urls.join(","))
        .envs(cluster.token.iter().map(|token| ("STORE_TOKEN", token)));
    command
}

async fn passes(command: &mut Command) {
    assert!(command.status().await.expect("Python runs").success(), "a test has failed: see its output");
}
