//! Servers that systemd or Kubernetes start. `make test-systemd` and `make test-kubernetes` use the real ones.

use std::{
    fs::{self, File},
    os::unix::fs::MetadataExt,
    process::Stdio,
};

use cluster_layout::{CatalogNode, layout::edit};
use rustix::process::{Pid, Signal, kill_process};
use tests::{Operator, Options, TestCluster, cluster::binaries, eventually};
use tokio::{net::UnixDatagram, process::Command, time::timeout};

use crate::shop::{BOUGHT, Shop};

fn server(cluster: &TestCluster, program: &str) -> Command {
    let mut command = Command::new(binaries().unwrap().join(program));
    command.args(["-c", &cluster.cluster.selector, "--log-stderr", "--run-dir"]).arg(&cluster.cluster.run_dir);
    command.env_remove("NOTIFY_SOCKET").stdin(Stdio::null()).kill_on_drop(true);
    command
}

fn edit_layout(cluster: &TestCluster, change: impl FnOnce(String) -> String) {
    let path = cluster.cluster.selector.as_ref();
    edit::save(path, &change(fs::read_to_string(path).unwrap())).unwrap();
}

/// Puts the layout back when it is dropped, also after a failure: a cluster ends only the servers that its layout
/// names.
struct SavedLayout<'a>(&'a TestCluster, String);

impl Drop for SavedLayout<'_> {
    fn drop(&mut self) {
        edit_layout(self.0, |_| self.1.clone());
    }
}

async fn wait_for_voters(cluster: &TestCluster, voters: &[u64]) {
    eventually("the new voters", || async {
        let status = cluster.try_status("catalog-1").await?;
        anyhow::ensure!(status.voters == voters && status.learners.is_empty(), "{status:?}");
        Ok(())
    })
    .await;
}

#[tokio::test]
async fn a_server_notifies_when_it_listens_although_it_is_not_ready() {
    let cluster = TestCluster::prepare("notify", &Options::new()).await;
    let path = cluster.data("notify");
    let systemd = UnixDatagram::bind(&path).unwrap();
    for (program, node) in [("catalog-raft", "catalog-1"), ("order", "order-1"), ("frontend", "frontend-1")] {
        let mut server = server(&cluster, program).env("NOTIFY_SOCKET", &path).spawn().unwrap();
        let mut message = [0; 256];
        let length = timeout(tests::TIMEOUT, systemd.recv(&mut message)).await.expect(node).unwrap();
        let message = String::from_utf8_lossy(&message[..length]);
        assert!(message.starts_with("READY=1\nSTATUS=settings "), "{message}");
        tests::Client::new().get(cluster.url(node) + "/readyz").await.expect(503);
        server.kill().await.unwrap();
    }
}

#[tokio::test]
async fn a_server_handles_sigterm_as_soon_as_it_has_notified() {
    let cluster = TestCluster::prepare("early-sigterm", &Options::single()).await;
    // The signal races with the rest of the start.
    for round in 0..5 {
        for program in ["catalog-raft", "order", "frontend"] {
            let path = cluster.data(&format!("notify-{program}-{round}"));
            let systemd = UnixDatagram::bind(&path).unwrap();
            let mut server = server(&cluster, program).env("NOTIFY_SOCKET", &path).spawn().unwrap();
            let pid = Pid::from_raw(server.id().unwrap().cast_signed()).unwrap();
            timeout(tests::TIMEOUT, systemd.recv(&mut [0; 256])).await.expect(program).unwrap();
            kill_process(pid, Signal::TERM).unwrap();
            let status = timeout(tests::TIMEOUT, server.wait()).await.expect(program).unwrap();
            assert!(status.success(), "{program}: {status}");
        }
    }
}

#[tokio::test]
async fn only_systemd_gets_priorities_and_the_status_of_a_permanent_refusal() {
    let cluster = TestCluster::prepare("refusals", &Options::single().set("allow_new_store", true)).await;
    let run = async |program: &str, arguments: &[&str], is_unit: bool| {
        let (path, mut command) = (cluster.data("journal"), server(&cluster, program));
        let journal = File::create(&path).unwrap();
        let stream = journal.metadata().unwrap();
        if is_unit {
            command.env("NOTIFY_SOCKET", cluster.data("notify"));
            command.env("JOURNAL_STREAM", format!("{}:{}", stream.dev(), stream.ino()));
        }
        let status = timeout(tests::TIMEOUT, command.args(arguments).stderr(journal).status()).await.expect(program);
        (status.unwrap().code(), fs::read_to_string(path).unwrap())
    };
    let (status, journal) = run("catalog-raft", &["--new-store-until", "2020-01-01T00:00:00Z"], true).await;
    let last = journal.lines().last().unwrap();
    assert!(status == Some(78) && last.starts_with("<3>") && last.contains("--new-store"), "{journal}");
    assert!(journal.lines().any(|line| line.starts_with("<6>") && line.contains(" INFO ")), "{journal}");
    assert!(!cluster.log("catalog-1").contains("<6>"), "the file has no priorities");

    let taken = std::net::TcpListener::bind(&cluster.cluster.layout.orders[0].listen).unwrap();
    assert_eq!(run("order", &[], true).await.0, Some(1), "a port may become free");
    drop(taken);

    let layout = fs::read_to_string(&cluster.cluster.selector).unwrap();
    for (text, arguments) in [(layout.as_str(), ["-i", "9"]), ("[[broken", ["-i", "1"])] {
        edit_layout(&cluster, |_| text.to_owned());
        for program in ["catalog-raft", "order", "frontend"] {
            let (status, journal) = run(program, &arguments, true).await;
            assert!(status == Some(78) && journal.lines().all(|line| line.starts_with("<3>")), "{journal}");
            let (status, said) = run(program, &arguments, false).await;
            assert!(status == Some(1) && said.starts_with(program), "{said}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replacing_an_installed_replica_starts_nothing_and_prints_the_commands() {
    let cluster = TestCluster::start("installed-replace", Options::new()).await;
    cluster.kill("catalog-3").await;
    fs::remove_dir_all(cluster.data("catalog-3")).unwrap();
    // The operator's run folder knows nothing of the servers.
    let elsewhere = cluster.data("elsewhere");
    let tool = |arguments: &[&str]| Operator::start_in(&cluster, &elsewhere, arguments);
    let (succeeded, said) = tool(&["replace", "catalog-2"]).end().await;
    assert!(!succeeded && said.contains("systemctl stop catalog-raft@2"), "{said}");

    let mut replace = tool(&["replace", "catalog-3"]);
    assert!(replace.prints("sudo systemctl disable --now catalog-raft@3").await);
    assert!(replace.prints("sudo systemctl enable --now catalog-raft@4").await);
    let _successor = server(&cluster, "catalog-raft").args(["-i", "4"]).stderr(Stdio::null()).spawn().unwrap();
    let (succeeded, said) = replace.end().await;
    assert!(succeeded && said.contains("catalog-4 has replaced catalog-3"), "{said}");
    assert!(!said.contains("nothing can be bought") && !said.contains("cluster-config up"), "{said}");
    assert!(!elsewhere.exists());
    wait_for_voters(&cluster, &[1, 2, 4]).await;
    assert_eq!(Shop::new(&cluster).buy(1).await.text(), BOUGHT);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_with_a_lost_disk_waits_for_a_new_id_and_then_takes_its_place() {
    let mut cluster = TestCluster::prepare("hosted", &Options::new().set("allow_new_store", false)).await;
    let peer = cluster.cluster.layout.catalogs[1].peer.clone();
    edit_layout(&cluster, |text| text.replace(&peer, &peer.replace("127.0.0.1", "localhost")));
    cluster.reload_layout();
    cluster
        .override_start("catalog-1", |start| start.arguments = vec!["--new-store-until=2200-01-01T00:00:00Z".into()]);
    cluster.override_start("catalog-2", |start| start.arguments = vec!["--host=localhost".into()]);
    cluster.start_all().await.unwrap();
    let shop = Shop::new(&cluster);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let stock = shop.stock(1).await;
    cluster.kill("catalog-2").await;
    fs::remove_dir_all(cluster.data("catalog-2")).unwrap();
    assert_eq!(shop.buy(2).await.text(), BOUGHT, "the others have a leader");

    let says = async |words: &str| {
        let said = || async { fs::read_to_string(cluster.data("catalog-2.out")).unwrap() };
        eventually(words, || async { Some(said().await).filter(|said| !said.contains(words)).map_or(Ok(()), Err) })
            .await;
    };
    cluster.launch("catalog-2");
    says("give this host the id 4").await;
    wait_for_voters(&cluster, &[1, 2, 3]).await;
    let successor = CatalogNode { id: 4, ..cluster.cluster.layout.catalogs[1].clone() };
    let saved = SavedLayout(&cluster, fs::read_to_string(&cluster.cluster.selector).unwrap());
    edit_layout(&cluster, |text| edit::replace(&text, 2, &successor).unwrap());
    wait_for_voters(&cluster, &[1, 3, 4]).await;
    eventually("the successor has the data", || async {
        let item = tests::Client::new().get(cluster.url("catalog-2") + "/v1/items/1").await;
        if item.status == 200 && item.json()["quantity"] == stock { Ok(()) } else { Err(item.text()) }
    })
    .await;

    // As after a rollback of the chart.
    cluster.kill("catalog-2").await;
    assert_eq!(shop.buy(2).await.text(), BOUGHT);
    drop(saved);
    cluster.launch("catalog-2");
    says("The data here is that of catalog-4, so give this host the id 4").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_permission_to_found_a_store_is_used_up() {
    let cluster = TestCluster::prepare("found-once", &Options::single().set("allow_new_store", false)).await;
    let permit = async || server(&cluster, "catalog-raft").arg("--new-store").status().await.unwrap().success();
    let contents = async || {
        let output = server(&cluster, "catalog-raft").arg("--inspect").arg(cluster.data("catalog-1")).output().await;
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    assert!(permit().await);
    assert_eq!(contents().await, "Staged\n");
    cluster.start_all().await.unwrap();
    assert_eq!(Shop::new(&cluster).buy(1).await.text(), BOUGHT);
    assert_eq!(contents().await, "Data\n");
    assert!(!permit().await && !cluster.data("catalog-1/new-store").exists());
    cluster.kill("catalog-1").await;
    fs::remove_dir_all(cluster.data("catalog-1")).unwrap();
    cluster.launch("catalog-1");
    assert!(cluster.wait_serving(&["catalog-1"]).await.unwrap_err().to_string().contains("--new-store"));
    assert_eq!(contents().await, "Empty\n");
}
