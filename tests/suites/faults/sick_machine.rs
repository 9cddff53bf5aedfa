//! One machine of three is unwell: the others serve, and the store names it. `simulate --sick` has the exact bounds.

use std::time::Duration;

use anyhow::ensure;
use tests::{
    Options, TestCluster,
    disk::Disk,
    eventually,
    faults::{Episode, Kind, Plan, plan::Victim, sickness::Sickness},
    net::{Cut, Link},
    shop::Shop,
};

async fn keeps_its_promises(plan: Plan) {
    let episode = Episode::run_plan(plan, false).await;
    let broken: Vec<_> = episode.report.violations.iter().map(ToString::to_string).collect();
    assert!(broken.is_empty(), "promises were broken:\n{}", broken.join("\n"));
    assert!(episode.faults() > 0 && episode.report.reads_checked > 0, "nothing was tried: {episode:?}");
}

async fn start(name: &str) -> (TestCluster, Disk) {
    let options = Options::new().orders(3).frontends(3).proxied();
    TestCluster::start_after(name, options, |cluster| Disk::prepare(cluster).expect("the disk layer")).await
}

async fn wait_for(cluster: &TestCluster, node: &str, path: &str, status: u16, words: &str) {
    eventually(words, || async {
        let answer = Shop::new(cluster).get_at(node, path).await;
        ensure!(answer.status == status && answer.text().contains(words), "{node}{path}: {}", answer.text());
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_sells_while_the_leaders_machine_is_delayed() {
    keeps_its_promises(Plan::sick(1, Sickness::Delay, Victim::Leader, 0.5)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_election_ends_although_all_disks_are_slow() {
    keeps_its_promises(Plan::sick(2, Sickness::AllDisksSlow, Victim::Leader, 0.4).with_election(Kind::KillOne, 5))
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_sells_while_the_leaders_machine_loses_large_packets() {
    keeps_its_promises(Plan::sick(3, Sickness::LargePacketsLost, Victim::Leader, 0.0)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_that_loses_large_packets_is_named_and_no_longer_leads() {
    let (cluster, _disk) = start("large-packets").await;
    let (sick, healthy) = (cluster.leader().await, cluster.followers().await.remove(0));
    cluster.set_machine_link(&sick, Link { largest: Some(1_400), ..Link::default() });
    let finding = format!("{sick} is sick: small packets get through, but large ones do not");
    wait_for(&cluster, &sick, "/readyz", 503, &finding).await;
    wait_for(&cluster, &healthy, "/readyz", 200, &finding).await;
    wait_for(&cluster, &healthy.replace("catalog", "frontend"), "/v1/cluster", 200, &finding).await;
    let sample = format!("catalog_symptom_info{{replica=\"{sick}\",symptom=\"large_packets_lost\"}} 1");
    wait_for(&cluster, &healthy, "/metrics", 200, &sample).await;
    cluster.wait_for_log(&sick, &finding).await;
    let (_, said) = cluster.runs("catalogctl", &["status"]).await;
    cluster.say(&said);
    assert!(
        said.contains(&finding) && said.lines().any(|line| line.split_whitespace().take(2).eq([&*sick, "sick"])),
        "{said}"
    );
    assert_eq!(said.matches(&finding).count(), 1, "{said}");
    assert_ne!(cluster.leader().await, sick);
    cluster.net().heal();
    wait_for(&cluster, &sick, "/readyz", 200, r#"{"status":"ready"}"#).await;
}

/// After its restart it has no connection left, and the greeting of TLS is a large packet.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stalled_tls_handshakes_name_one_machine_of_five_once() {
    let cluster = TestCluster::start("stalled-tls", Options::new().catalogs(5).secure().proxied()).await;
    cluster.kill("catalog-5").await;
    cluster.set_machine_link("catalog-5", Link { largest: Some(1_300), ..Link::default() });
    cluster.launch("catalog-5");
    is_named_once(&cluster, "catalog-5 is sick: small packets get through").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_that_loses_some_packets_is_named_once() {
    let cluster = TestCluster::start("packet-loss", Options::new().proxied()).await;
    cluster.set_machine_link("catalog-3", Link { loss: 0.3, ..Link::default() });
    is_named_once(&cluster, "catalog-3 is sick: probes are late or lost").await;
}

async fn is_named_once(cluster: &TestCluster, finding: &str) {
    let named = tests::try_eventually(finding, Duration::from_secs(90), || async {
        let (_, said) = cluster.runs("catalogctl", &["status"]).await;
        ensure!(said.contains(finding) && said.matches("is sick").count() == 1, "{said}");
        ensure!(!said.contains("firewall") && !said.contains("starting"), "{said}");
        Ok(said)
    });
    cluster.say(&named.await.unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_link_and_a_slow_disk_are_named_while_the_replicas_stay_ready() {
    let (cluster, disk) = start("slow-symptoms").await;
    let followers = cluster.followers().await;
    cluster.set_machine_link(&followers[0], Link { latency: Duration::from_millis(110), ..Link::default() });
    disk.slow(&followers[1], Duration::from_millis(800));
    for (node, symptom) in followers.iter().zip(["a round trip takes", "a sync takes"]) {
        wait_for(&cluster, node, "/readyz", 200, &format!("{node} is sick: {symptom}")).await;
    }
}

/// With a deadline of a minute, only a refusal at once and a second attempt arrive before the client's timeout.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn catalogctl_leaves_a_front_end_that_is_silent_or_cut_off() {
    let cluster =
        TestCluster::start("first-address", Options::new().frontends(2).proxied().set("deadline_ms", 60_000)).await;
    let shop = Shop::new(&cluster);
    cluster.pause("frontend-1").await;
    cluster.ctl(&["buy", "1", "--timeout", "20"]).await;
    cluster.resume("frontend-1");
    cluster.net().part(&["frontend-1".to_owned()], &cluster.catalogs(), Cut::Silent);
    wait_for(&cluster, "frontend-1", "/readyz", 503, "try another front end").await;
    for path in ["/v1/items/1", "/update_c/1/5"] {
        shop.get(path).await.expect(503);
    }
    // It still reaches the order servers.
    shop.order_with_retries("cut-off", 1).await;
    cluster.net().heal();
    wait_for(&cluster, "frontend-1", "/v1/items/1", 200, "").await;
    assert_eq!(shop.units_ordered(1).await, 2, "both attempts of catalogctl had one key");
}
