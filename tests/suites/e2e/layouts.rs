//! The same programs run each layout with `-c N -i N`, and a layout with one replica works like one with three.

use std::process::{Command, Output};

use futures::future::join_all;
use serde_json::json;
use tests::{Options, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

fn run(cluster: &TestCluster, binary: &str, arguments: &[&str]) -> Output {
    let program = cluster.cluster.run_dir.join("bin").join(binary);
    let mut command = Command::new(program);
    // With `RUST_BACKTRACE`, anyhow prints many more lines.
    command.env_remove("RUST_BACKTRACE");
    command.args(arguments).arg("--run-dir").arg(cluster.cluster.run_dir.join("other"));
    command.output().expect("the program can be run")
}

/// A server that cannot start prints one sentence and exits with an error code.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn layouts_and_instances_are_chosen_by_number() {
    let cluster = TestCluster::prepare("by-number", &Options::single()).await;
    let layout = cluster.cluster.selector.as_str();
    for binary in ["catalog-raft", "order", "frontend"] {
        for arguments in [["-c", "9", "-i", "1"], ["-c", layout, "-i", "7"], ["-c", "/nowhere.toml", "-i", "1"]] {
            let output = run(&cluster, binary, &arguments);
            let said = String::from_utf8_lossy(&output.stderr);
            assert!(!output.status.success(), "{binary} {arguments:?}");
            assert!(said.contains(arguments[1]) && said.trim().lines().count() == 1, "{binary} {arguments:?}: {said}");
        }
        let version = run(&cluster, binary, &["--version"]);
        assert!(String::from_utf8_lossy(&version.stdout).starts_with(&format!("{binary} ")), "{version:?}");
    }
    cluster.start_all().await.expect("the layout of one replica");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_server_starts_where_strangers_could_use_it() {
    let cluster = TestCluster::prepare("exposed", &Options::single().secure()).await;
    let text = std::fs::read_to_string(&cluster.cluster.selector).expect("a layout");
    let tls_only = text.split_once("[roles]").expect("the last table").0;
    let without_roles = cluster.data("without-roles.toml");
    let peer = &cluster.cluster.layout.catalogs[0].peer;
    let open = tls_only.replace(peer, &peer.replace("127.0.0.1", "catalog.invalid"));
    std::fs::write(&without_roles, open).expect("a file");
    for binary in ["catalog-raft", "order", "frontend"] {
        for (arguments, remedy) in [
            (&["-c", without_roles.to_str().expect("UTF-8")][..], "add [roles]"),
            (&["-c", "1"], "add [tls]"),
            (&["-c", "3"], "add [tls]"),
            (&["-c", "4", "--published", "0.0.0.0:35303"], "SECURE=yes"),
        ] {
            for check in [&["--check-config"][..], &[]] {
                let output = run(&cluster, binary, &[arguments, check].concat());
                let said = String::from_utf8_lossy(&output.stderr);
                let names_both_ways = said.contains(remedy) && said.contains("insecure = true");
                assert!(!output.status.success() && names_both_ways, "{binary} {arguments:?} {check:?}: {said}");
            }
        }
    }
}

/// An upgrade must not stop a server that the new program would refuse to start.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_store_learns_that_it_is_exposed_before_anything_restarts() {
    let mut cluster = TestCluster::prepare("exposed-upgrade", &Options::single()).await;
    cluster.operate(&["up"]).await;
    let pids = |cluster: &TestCluster| Vec::from_iter(cluster.cluster.nodes().iter().map(|it| cluster.cluster.pid(it)));
    let before = pids(&cluster);
    let text = std::fs::read_to_string(&cluster.cluster.selector).expect("a layout");
    let open = text.replace("[[frontend]]\n", "[[frontend]]\nlisten = \"0.0.0.0:1\"\n");
    std::fs::write(&cluster.cluster.selector, open).expect("a file");
    let programs = tests::cluster::binaries().expect("built programs");
    let said = cluster.is_refused(&["restart", "all", "--from", programs.to_str().expect("UTF-8")]).await;
    assert!(said.contains("nothing was restarted") && said.contains("insecure = true"), "{said}");
    assert_eq!(pids(&cluster), before);
    cluster.operate(&["down"]).await;
}

/// One replica is a Raft group of one voter. It sells, and keeps its orders when it is killed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_replica_works_the_same_way() {
    let cluster = TestCluster::start("single", Options::single()).await;
    let shop = Shop::new(&cluster);
    let status = cluster.status("catalog-1").await;
    assert_eq!((status.role.as_str(), status.voters.as_slice(), status.items), ("leader", &[1][..], 7));
    let bought = join_all((0..20).map(|_| shop.buy(1))).await;
    assert!(bought.iter().all(|answer| answer.text() == BOUGHT), "{bought:?}");
    let hash = cluster.status("catalog-1").await.state_hash;
    cluster.kill("catalog-1").await;
    cluster.restart("catalog-1").await;
    assert_eq!(cluster.status("catalog-1").await.state_hash, hash);
    assert_eq!(shop.stock(1).await, 80);
    assert_eq!(shop.units_ordered(1).await, 20);
    let order = json!({"lines": [{"item_number": 2, "quantity": 3}]});
    assert_eq!(shop.post("/v1/orders", order).await.expect(201).json()["total"], 3 * 51);
}

/// All servers answer health checks, and the front end sees them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_document_names_all_servers() {
    let cluster = tests::TestCluster::start("layouts", Options::new()).await;
    let shop = Shop::new(&cluster);
    for node in cluster.cluster.nodes() {
        shop.get_at(&node, "/livez").await.expect(200);
        shop.get_at(&node, "/readyz").await.expect(200);
    }
    let view = eventually("every server is active", || async {
        let view = shop.get("/v1/cluster").await.expect(200).json();
        let inactive =
            |kind: &str| view[kind].as_array().is_some_and(|all| all.iter().any(|one| one["active"] != true));
        let leaders = view["catalogs"].as_array().map(|all| all.iter().filter(|one| one["role"] == "leader").count());
        // The document is as old as the front end's last look at each server.
        let is_complete =
            !inactive("catalogs") && !inactive("orders") && leaders == Some(1) && view["frontend"]["stream"] == "live";
        if is_complete { Ok(view) } else { Err(view.to_string()) }
    })
    .await;
    assert_eq!(view["frontend"]["node"], "frontend-1");
    assert!(view["frontend"]["position"].as_u64().is_some_and(|position| position > 0), "{view}");
    assert!(view["frontend"]["stream_age_ms"].is_u64(), "{view}");
    assert_eq!(view["leader"], cluster.leader().await);
    for (kind, count) in [("catalogs", 3), ("orders", 2)] {
        let servers = view[kind].as_array().expect("an array");
        assert_eq!(servers.len(), count);
        for server in servers {
            let node = server["node"].as_str().expect("a name");
            assert_eq!(server["address"].as_str(), cluster.cluster.address(node));
        }
    }
}
