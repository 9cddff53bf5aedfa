//! What all servers share as processes: `--check-config`, SIGHUP, JSON logs, metrics, and how they close connections.

use std::{convert::Infallible, fs, future::pending, time::Duration};

use catalog_net::Stream;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use server_kit::{http, metrics::Gauge, security::Security};
use tests::{Options, TIMEOUT, TestCluster, cluster::binaries, eventually, secure::operator};
use tokio::{io::AsyncReadExt, net::TcpListener, process::Command, time::timeout};

use crate::stranger::{client, logs, metrics, status};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_config_finds_what_would_stop_a_start_and_writes_nothing() {
    let cluster = TestCluster::prepare("check-config", &Options::single().secure()).await;
    let run_dir = cluster.data("untouched");
    let arguments = ["--check-config", "--run-dir", run_dir.to_str().unwrap()];
    for program in ["catalog-raft", "order", "frontend"] {
        let check = async || timeout(TIMEOUT, cluster.runs(program, &arguments)).await.expect("it starts no server");
        assert!(matches!(check().await, (true, said) if said.contains("valid: layout, certificates, tokens")));
        for file in [cluster.data("tokens.toml"), cluster.data("tls/ca.crt"), cluster.cluster.selector.clone().into()] {
            let whole = fs::read(&file).unwrap();
            fs::write(&file, "[[broken").unwrap();
            let (is_valid, said) = check().await;
            assert!(!is_valid && said.contains(file.file_name().unwrap().to_str().unwrap()), "{said}");
            fs::write(&file, whole).unwrap();
        }
    }
    assert!(!run_dir.exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn json_logs_go_on_in_a_new_file_after_sighup() {
    let cluster = TestCluster::start("sighup", Options::single().set("log_format", "\"json\"")).await;
    for node in cluster.cluster.nodes() {
        fs::rename(cluster.data(&format!("{node}.log")), cluster.data(&format!("{node}.old"))).unwrap();
        kill_process(Pid::from_raw(cluster.cluster.pid(&node).unwrap()).unwrap(), Signal::HUP).unwrap();
        logs(&cluster, &node, "SIGHUP received").await;
    }
    cluster.ctl(&["buy", "1"]).await;
    logs(&cluster, "order-1", "\"message\":\"Bought book ").await;
    for node in cluster.cluster.nodes() {
        cluster.stop(&node).await;
        let log =
            ["old", "log"].map(|end| fs::read_to_string(cluster.data(&format!("{node}.{end}"))).unwrap()).concat();
        for line in log.lines() {
            let entry: Value = serde_json::from_str(line).expect(line);
            assert!(
                entry["server"] == *node && ["time", "level", "message"].iter().all(|name| entry[name].is_string()),
                "{line}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_are_counted_under_bounded_labels_and_plain_ones_are_audited() {
    let cluster = TestCluster::start("request-metrics", Options::single().secure()).await;
    let (http, admin) = (client(&cluster), cluster.token.as_ref().unwrap());
    for (kind, program) in [("catalog", "catalog-raft"), ("order", "order"), ("frontend", "frontend")] {
        let node = format!("{kind}-1");
        let url = cluster.url(&node);
        for n in 0..3 {
            status(http.get(format!("{url}/v1/orders/key-{n}"))).await;
            status(http.request(format!("X{n}").parse().unwrap(), format!("{url}/nowhere-{n}"))).await;
        }
        let found = metrics(&cluster, &node).await;
        for labels in ["route=\"/v1/orders/{id}\",method=\"GET\"", "route=\"other\",method=\"other\""] {
            assert_eq!(found.get(&format!("{kind}_http_requests_total{{{labels},status=\"401\"}}")), 3.0, "{labels}");
            assert_eq!(found.get(&format!("{kind}_http_request_duration_seconds_count{{{labels}}}")), 3.0);
        }
        let age = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs_f64() - found.get("process_start_time_seconds");
        assert!((-1.0..600.0).contains(&age) && found.get("process_cpu_seconds_total") > 0.0, "{age}");
        assert!((1e6..found.get("process_virtual_memory_bytes")).contains(&found.get("process_resident_memory_bytes")));
        assert!((4.0..found.get("process_max_fds")).contains(&found.get("process_open_fds")));
        let said = cluster.runs(program, &["--version"]).await.1;
        let text = said.split_whitespace().nth(1).unwrap();
        let (version, commit) = text.split_once('+').unwrap_or((text, "unknown"));
        assert_eq!(found.get(&format!("{kind}_build_info{{version=\"{version}\",commit=\"{commit}\"}}")), 1.0);

        assert_eq!(status(http.get(url.replace("https", "http") + "/buy/1").bearer_auth(admin)).await, 400);
        eventually("an audit line with the token's name", || async {
            let text = fs::read_to_string(cluster.data(&format!("{node}.audit-refused.jsonl"))).unwrap_or_default();
            let is_there = text.lines().any(|line| line.contains("\"who\":\"admin\"") && line.contains("use https://"));
            is_there.then_some(()).ok_or(text)
        })
        .await;
    }
    let cached = "frontend_http_requests_total{route=\"/lookup\",method=\"GET\",status=\"200\"}";
    let before = metrics(&cluster, "frontend-1").await.get(cached);
    for _ in 0..5 {
        status(http.get(cluster.front() + "/lookup/1")).await;
    }
    assert_eq!(metrics(&cluster, "frontend-1").await.get(cached), before + 5.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_idle_connection_ends_with_close_notify() {
    let cluster = TestCluster::prepare("close-notify", &Options::single().secure()).await;
    let layout = &cluster.cluster.layout;
    let gate = http::Gate::new(layout, Security::start(layout, "order-1", &cluster.cluster.run_dir).unwrap(), None);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let limits = http::Limits { connections: 1, quarters_of_files: 3, head: Duration::from_millis(100) };
    let service = hyper::service::service_fn(async |_| Ok::<_, Infallible>(hyper::Response::new(String::new())));
    tokio::spawn(async move { http::serve(listener, service, limits, &gate, Gauge::default(), pending()).await });
    let (Stream::Tls(mut stream), _) = operator(layout).connect("order-1", &address).await.unwrap() else {
        panic!("it has TLS")
    };
    assert_eq!(timeout(TIMEOUT, stream.read(&mut [0])).await.unwrap().expect("no unexpected end"), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn catalogctl_without_any_authority_names_the_option() {
    let cluster = TestCluster::prepare("no-authorities", &Options::single().secure()).await;
    let mut command = Command::new(binaries().unwrap().join("catalogctl"));
    command.envs(["SSL_CERT_FILE", "SSL_CERT_DIR"].map(|name| (name, cluster.data("missing"))));
    let output = command.env_remove("CATALOG_STORE_CA").args(["-a", &cluster.front(), "list"]).output().await.unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(3) && said.contains("--ca") && !said.contains("builder error"), "{said}");
}
