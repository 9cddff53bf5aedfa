//! A server runs out of file descriptors or threads: it says what it lacks, and the others sell in its place.

use std::{fs, path::PathBuf, time::Duration};

use anyhow::ensure;
use tests::{
    Client, Options, TestCluster,
    cluster::{binaries, file_limit::NO_FILES},
    eventually,
    faults::{
        Episode, Kind, Plan,
        plan::{Fault, Planned, Victim},
    },
    net::Cut,
    shop::Shop,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    process::Command,
    time::sleep,
};

const INDIRECT: &str = "no response from catalog-1, catalog-2, catalog-3 here";

/// Runs `status` of catalogctl or cluster-config. Returns whether it succeeded, and all that it printed.
async fn status(cluster: &TestCluster, program: &str) -> (bool, String) {
    let mut command = Command::new(binaries().unwrap().join(program));
    command.current_dir(&cluster.cluster.run_dir).args(["-c", "layout.toml"]);
    if program == "cluster-config" {
        command.args(["--run-dir", "."]);
    }
    let output = command.arg("status").output().await.unwrap();
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

/// Waits until both tools print `words`. Neither may claim an outage meanwhile.
async fn both_tools_say(cluster: &TestCluster, words: &str) {
    for program in ["catalogctl", "cluster-config"] {
        eventually(words, || async {
            let (has_succeeded, said) = status(cluster, program).await;
            assert!(has_succeeded && !said.contains("nothing can be bought"), "{program}: {said}");
            ensure!(said.contains(words), "{program}: {said}");
            Ok(())
        })
        .await;
    }
}

async fn another_leads(cluster: &TestCluster, others: &[String]) {
    eventually("another replica leads", || async {
        for node in others {
            if cluster.try_status(node).await?.role == "leader" {
                return Ok(());
            }
        }
        anyhow::bail!("none of {others:?} leads")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_file_descriptors_is_replaced_and_named() {
    let cluster = TestCluster::start("no-files", Options::new()).await;
    let leader = cluster.leader().await;
    let followers = cluster.followers().await;
    let limit = cluster.limit_files(&leader, NO_FILES).unwrap();
    let began = tokio::time::Instant::now();
    let edges = ["order-1", "order-2", "frontend-1"].map(str::to_owned);
    cluster.kill_at_once(&edges);
    edges.iter().for_each(|node| cluster.launch(node));
    cluster.wait_serving(&edges).await.unwrap();
    Shop::new(&cluster).order_with_retries("beside", 1).await;
    cluster.say(&format!("sold {} ms after the leader ran out of descriptors", began.elapsed().as_millis()));
    another_leads(&cluster, &followers).await;
    cluster.wait_for_log(&leader, "has run out of file descriptors").await;
    both_tools_say(&cluster, &format!("{leader} is sick: it has run out of file descriptors")).await;

    drop(limit);
    cluster.wait_for_log(&leader, "no longer short of files").await;
    cluster.wait_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn if_no_replica_has_descriptors_the_leader_stays_and_sells() {
    let cluster = TestCluster::start("no-files-at-all", Options::new()).await;
    let shop = Shop::new(&cluster);
    shop.order_with_retries("before", 1).await;
    let limits = Vec::from_iter(cluster.catalogs().iter().map(|node| cluster.limit_files(node, NO_FILES).unwrap()));
    for node in cluster.catalogs() {
        cluster.wait_for_log(&node, &format!("{node} is sick: it has run out of file descriptors")).await;
    }
    shop.order_with_retries("meanwhile", 1).await;
    both_tools_say(&cluster, INDIRECT).await;
    // As for installed servers, whose processes the command does not know.
    let elsewhere = cluster.data("elsewhere").display().to_string();
    let (_, said) = cluster.runs("cluster-config", &["--run-dir", &elsewhere, "status"]).await;
    assert!(said.contains(INDIRECT) && !said.contains("down"), "{said}");
    drop(limits);
    cluster.wait_equal_hashes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_without_descriptors_under_load_break_no_promise() {
    let planned = |victim, start| {
        let start = Duration::from_secs(start);
        let fault = Fault { kind: Kind::NoFiles, victim, how: Cut::Silent, severity: 0.5 };
        Planned { start, end: start + Kind::NoFiles.longest(), fault }
    };
    let faults = vec![planned(Victim::Leader, 1), planned(Victim::Leader, 8)];
    let plan = Plan { catalogs: 3, snapshots: true, faults, ..Plan::draw(1, Duration::from_secs(15), false) };
    let episode = Episode::run_plan(plan, false).await;
    assert_eq!(episode.report.violations, []);
    assert_eq!(episode.faults.get(Kind::NoFiles.name()), Some(&2));
}

/// Episodes must tell such an exit from one that a flipped bit or a bug has caused.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_loses_its_descriptors_while_it_starts_logs_the_cause() {
    let cluster = TestCluster::start("no-files-at-start", Options::single()).await;
    cluster.cluster.kill("catalog-1").unwrap();
    cluster.start_node("catalog-1").unwrap();
    let _limit = cluster.limit_files("catalog-1", NO_FILES).unwrap();
    eventually("its log names the cause", || async {
        let has_started = cluster.log("catalog-1").contains("has run out of file descriptors");
        ensure!(has_started || cluster.has_exited_exhausted("catalog-1"), "{}", cluster.log("catalog-1"));
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn idle_connections_make_room_for_buyers_and_probes() {
    server_kit::server::raise_file_limit();
    let cluster = TestCluster::start("idle-crowd", Options::single()).await;
    let _limit = cluster.limit_files("frontend-1", 1_024).unwrap();
    let address = cluster.front().replace("http://", "");
    let mut idle = Vec::new();
    for count in 0..1_000 {
        let mut stream = TcpStream::connect(&address).await.unwrap();
        stream.write_all(b"GET /lookup/1 HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
        let mut head = [0; 12];
        stream.read_exact(&mut head).await.unwrap();
        assert_eq!(&head, b"HTTP/1.1 200", "connection {count}");
        idle.push(stream);
        if count == 500 {
            // Connections that were used just now are never closed, and a fast machine could fill all places with them.
            sleep(Duration::from_millis(200)).await;
        }
    }
    for path in ["/livez", "/readyz", "/buy/1"] {
        assert_eq!(Client::new().get(cluster.front() + path).await.status, 200, "{path}");
    }
    idle[0].read_to_end(&mut Vec::new()).await.expect("the longest idle connection is closed");
    let newest = idle.last_mut().unwrap();
    newest.write_all(b"GET /livez HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n").await.unwrap();
    let mut rest = String::new();
    newest.read_to_string(&mut rest).await.unwrap();
    assert!(rest.contains("alive"), "the newest connection stays open: {rest}");
    assert!(!cluster.log("frontend-1").contains("run out of"));
}

/// A control group with a limit on processes, as a container has.
struct ProcessLimit {
    folder: PathBuf,
    /// The control group that this test is in, to which the servers return.
    parent: PathBuf,
}

impl ProcessLimit {
    /// Moves the running `nodes` into a new group in which they can start no thread. `None` without the right to do so.
    fn reached_by(cluster: &TestCluster, nodes: &[&str]) -> Option<Self> {
        let own = fs::read_to_string("/proc/self/cgroup").ok()?;
        let of_version = |prefix: &str, root: &str| {
            let path = own.lines().find_map(|line| line.split_once(prefix))?.1;
            Some(PathBuf::from(format!("{root}{path}")))
        };
        let parent = of_version(":pids:", "/sys/fs/cgroup/pids").or_else(|| of_version("0::", "/sys/fs/cgroup"))?;
        let limit = Self { folder: parent.join(cluster.cluster.run_dir.file_name()?), parent };
        fs::create_dir(&limit.folder).ok()?;
        for node in nodes {
            fs::write(limit.folder.join("cgroup.procs"), cluster.cluster.process(node)?.pid().to_string()).ok()?;
        }
        fs::write(limit.folder.join("pids.max"), "1").ok()?;
        Some(limit)
    }
}

impl Drop for ProcessLimit {
    fn drop(&mut self) {
        for pid in fs::read_to_string(self.folder.join("cgroup.procs")).unwrap_or_default().lines() {
            let _ = fs::write(self.parent.join("cgroup.procs"), pid);
        }
        let _ = fs::remove_dir(&self.folder);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_that_cannot_start_threads_say_so_and_the_leader_is_replaced() {
    let options = Options::new().raft("snapshot_entries", 20).raft("log_kept_entries", 20);
    let cluster = TestCluster::start("no-threads", options).await;
    let leader = cluster.leader().await;
    let followers = cluster.followers().await;
    let Some(limit) = ProcessLimit::reached_by(&cluster, &[&leader, "order-1", "frontend-1"]) else {
        return tests::skip("no control group with a limit on processes can be made here");
    };
    let shop = Shop::new(&cluster);
    another_leads(&cluster, &followers).await;
    for nth in 0..50 {
        shop.order_with_retries(&format!("order-{nth}"), 1).await;
    }
    both_tools_say(&cluster, &format!("{leader} is sick: it cannot start threads")).await;
    both_tools_say(&cluster, "order-1, frontend-1: the server cannot start threads").await;
    assert_eq!(shop.metric("frontend-1", "process_exhausted{resource=\"threads\"}").await, 1.0);
    assert_eq!(shop.metric(&leader, "catalog_snapshot_index").await, 0.0);

    drop(limit);
    eventually("the snapshot is made up for", || async {
        ensure!(shop.metric(&leader, "catalog_snapshot_index").await > 0.0, "{}", cluster.log(&leader));
        Ok(())
    })
    .await;
    cluster.wait_equal_hashes().await;
}

/// tokio panics if it has no thread for blocking work, and cannot start one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_that_were_idle_go_on_when_threads_are_back() {
    let cluster = TestCluster::start("no-threads-idle", Options::single().secure()).await;
    let shop = Shop::new(&cluster);
    // By default, tokio ends a blocking thread that has been idle for ten seconds.
    sleep(Duration::from_secs(12)).await;
    let replica = cluster.cluster.pid("catalog-1");
    let Some(limit) = ProcessLimit::reached_by(&cluster, &["catalog-1", "frontend-1"]) else {
        return tests::skip("no control group with a limit on processes can be made here");
    };
    shop.order_with_retries("meanwhile", 1).await;
    for node in ["catalog-1", "frontend-1"] {
        shop.get_at(node, "/metrics").await.expect(200);
        cluster.wait_for_log(node, "cannot start threads").await;
    }
    drop(limit);
    eventually("the front end checks its peers", || async {
        let metrics = shop.get("/metrics").await.text();
        ensure!(metrics.contains("frontend_peer_reachable{peer=\"order-1\"} 1"), "{}", cluster.log("frontend-1"));
        Ok(())
    })
    .await;
    shop.order_with_retries("afterwards", 1).await;
    assert_eq!(cluster.cluster.pid("catalog-1"), replica);
    assert!(!cluster.log("frontend-1").contains("panicked"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_with_too_few_threads_to_start_names_the_limit() {
    let cluster = TestCluster::prepare("few-threads", &Options::single()).await;
    let Some(limit) = ProcessLimit::reached_by(&cluster, &[]) else {
        return tests::skip("no control group with a limit on processes can be made here");
    };
    fs::write(limit.folder.join("pids.max"), "16").unwrap();
    let script = r#"echo $$ >"$0/cgroup.procs" && exec bin/catalog-raft -c layout.toml --run-dir ."#;
    let mut replica = Command::new("sh");
    replica.args(["-c", script]).arg(&limit.folder).current_dir(&cluster.cluster.run_dir).kill_on_drop(true);
    let said = String::from_utf8(replica.output().await.unwrap().stderr).unwrap();
    assert!(said.contains("this replica cannot start threads: raise its limit of processes"), "{said}");
}
