//! Shows with strace that a write is acknowledged only after a majority has synced it.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    fs::{self, File},
    path::Path,
    process::Command,
};

use serde_json::json;
use tests::{Options, TestCluster, eventually, shop::Shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_majority_calls_fdatasync_before_the_acknowledgement() {
    if !Command::new("strace").arg("-V").output().is_ok_and(|output| output.status.success()) {
        return tests::skip("strace is not installed");
    }
    let options = Options::new().raft("election_min_ms", 1000).raft("election_max_ms", 1500);
    let cluster = TestCluster::start("strace", options).await;
    let [trace, messages] = ["trace", "strace.out"].map(|name| cluster.cluster.run_dir.join(name));
    let read = |file: &Path| fs::read_to_string(file).unwrap_or_default();

    // One strace for all servers puts their calls in one order. The delay keeps an early response from losing the race.
    let mut strace = tokio::process::Command::new("strace");
    strace.args(["-f", "-y", "-s", "4096", "-e", "trace=fdatasync,write,writev,sendto,sendmsg"]);
    strace.args(["-e", "inject=fdatasync:delay_enter=50000", "-o"]).arg(&trace);
    let nodes = ["catalog-1", "catalog-2", "catalog-3", "frontend-1"];
    for node in nodes {
        strace.arg("-p").arg(cluster.cluster.pid(node).expect("it runs").to_string());
    }
    let _strace = strace.stderr(File::create(&messages).expect("a file")).kill_on_drop(true).spawn().expect("strace");
    let is_forbidden = |text: &str| text.contains("Operation not permitted");
    let attached = eventually("strace is attached", || async {
        let text = read(&messages);
        if is_forbidden(&text) || text.matches("attached with").count() >= nodes.len() { Ok(text) } else { Err(text) }
    });
    if is_forbidden(&attached.await) {
        return tests::skip("strace may not attach to other processes: run as root");
    }

    for n in 0..5 {
        let title = format!("traced-title-{n}");
        Shop::new(&cluster).patch("/v1/items/1", json!({"title": title})).await.expect(200);
        let traced = || async { synced_before_response(&read(&trace), &title).ok_or("not yet") };
        let synced = eventually("the response is in the trace", traced).await;
        assert!(synced.len() >= 2, "{title} was acknowledged when only {synced:?} had synced it");
    }
}

/// The folders in which `marker` was written to a file and then synced, before the HTTP response that contains it.
fn synced_before_response(trace: &str, marker: &str) -> Option<BTreeSet<String>> {
    let (mut written, mut syncing, mut synced) = (HashSet::new(), HashMap::new(), BTreeSet::new());
    for (thread, call) in trace.lines().filter_map(|line| line.split_once(' ')) {
        let file = call.split(['<', '>']).nth(1).unwrap_or_default();
        if call.contains(marker) && call.contains("HTTP/1.1 200") {
            return Some(synced);
        } else if call.contains(marker) {
            written.insert(file);
        } else if call.contains("fdatasync(") && written.contains(file) {
            syncing.insert(thread, file);
        }
        if let Some((_, result)) = call.rsplit_once(" = ")
            && let Some(file) = syncing.remove(thread)
            && result.starts_with('0')
        {
            synced.extend(file.rsplit_once('/').map(|(folder, _)| folder.to_owned()));
        }
    }
    None
}

#[test]
fn a_sync_counts_only_between_the_write_and_the_response() {
    let trace = r#"1 fdatasync(7</early/1.log> <unfinished ...>
2 write(7</early/1.log>, "marker", 6) = 6
1 <... fdatasync resumed>) = 0
3 write(7</good/1.log>, "marker", 6) = 6
4 write(7</late/1.log>, "marker", 6) = 6
3 fdatasync(7</good/1.log> <unfinished ...>
4 fdatasync(7</late/1.log> <unfinished ...>
3 <... fdatasync resumed>) = 0 (DELAYED)
5 write(9<socket:[1]>, "HTTP/1.1 200 OK marker", 22) = 22
4 <... fdatasync resumed>) = 0"#;
    assert_eq!(synced_before_response(trace, "marker"), Some(BTreeSet::from(["/good".to_owned()])));
}
