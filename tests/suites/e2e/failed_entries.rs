//! A bug in the rules: replicas halt, `status` gives the next step, and following it loses no acknowledged order.
//! `catalog-raft/src/planted_bug.rs` has the bugs.

mod blocked;
mod rescue;
mod scene;
mod whole_shop;

use std::time::{SystemTime, UNIX_EPOCH};

use tests::{Options, archive::TestArchive, eventually};

use self::scene::{BUG, Scene, VICTIM};

const FIXED: &str = "";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn halted_replicas_name_the_entry_and_a_fixed_program_heals_them() {
    let mut scene = Scene::start("halt-all", Options::new().secure(), BUG).await;
    scene.order_as_victim();
    let halted = scene.wait_for_advice("fix-or-rescue", "Install a fixed program").await;
    let cluster = &scene.cluster;
    let shop = scene.shop();
    let entry = &shop.get_at(&halted, "/v1/status").await.expect(200).json()["failed_entry"];
    assert_eq!(entry["command"]["kind"], "Buy", "{entry}");
    assert!(entry["place"].as_str().unwrap().contains("planted_bug.rs:"), "{entry}");
    let named = format!("halted at entry {} ", entry["index"]);

    shop.get_at(&halted, "/livez").await.expect(200);
    assert!(shop.get_at(&halted, "/readyz").await.expect(503).text().contains(&named));
    shop.get_at(&halted, "/v1/items/1").await.expect(503);
    let metric = format!("catalog_halted_info{{entry=\"{}\",next_step=\"fix-or-rescue\"}}", entry["index"]);
    assert_eq!(shop.metric(&halted, &metric).await, 1.0);
    eventually("the Cluster view has the entry and the next step", || async {
        let view = shop.get("/v1/cluster").await.expect(200).json();
        let replica = view["catalogs"].as_array().unwrap().iter().find(|it| it["node"] == *halted).unwrap().clone();
        let why = replica["why"].as_str().unwrap_or_default();
        (replica["halted"] == true && why.contains(&named) && why.contains(" rescue")).then_some(()).ok_or(replica)
    })
    .await;
    for path in ["/v1/items/1?read=linearizable", "/readyz"] {
        let shown = shop.get(path).await.expect(503).text();
        assert!(!shown.contains("panicked"), "buyers get no report of the bug: {shown}");
    }
    let (sells, said) = cluster.runs("catalogctl", &["status"]).await;
    assert!(!sells && said.contains(&named) && said.contains("nothing can be bought"), "{said}");
    let log = cluster.log(&halted);
    assert!(log.contains(entry["command"]["id"].as_str().unwrap()) && !log.contains(VICTIM), "{log}");
    scene.tool(BUG, "up", 1, "has halted").await;

    scene.tool(FIXED, "restart all", 0, "has caught up").await;
    assert_eq!(scene.finish().await, 201);
    scene.wait_for_no_notes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_that_the_leader_has_applied_stands() {
    let archive = TestArchive::unencrypted();
    let mut scene = Scene::start("halt-followers", archive.add_to(Options::new().steady()), FIXED).await;
    archive.start(&scene.cluster).unwrap();
    let leader = scene.cluster.leader().await;
    for follower in scene.cluster.followers().await {
        scene.plant(&follower, BUG).await;
    }
    scene.cluster.wait_archived().await.unwrap();
    scene.order_as_victim();
    let advice = format!("{leader} has applied the entry, so the entry stands");
    let halted = scene.wait_for_advice("install-program", &advice).await;
    let index = scene.failed_index(&halted).await;

    eventually("the archive has the entry", || async {
        let archived = scene.cluster.archived(&leader).await.unwrap_or(0);
        (archived >= index).then_some(()).ok_or(archived)
    })
    .await;
    let recover = format!("catalog-raft --recover {}", archive.url);
    let said = scene.sh(BUG, &format!("{recover} part"), 3, "They may have been acknowledged").await;
    assert!(said.contains(&format!("cannot apply entry {index} ")), "{said}");
    scene.sh(BUG, "catalogctl -o json backup --check part", 0, &format!("\"revision\":{}", index - 1)).await;
    scene.sh(BUG, &format!("{recover} accepted --allow-partial"), 0, "WARNING: this program cannot apply").await;
    scene.sh(BUG, "catalogctl archive verify", 1, &format!("cannot apply entry {index} ")).await;

    scene.tool(FIXED, "restart all", 0, "has caught up").await;
    assert_eq!(scene.finish().await, 201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_fails_alone_is_replaced_while_the_store_sells() {
    let mut scene = Scene::start("halt-leader", Options::new(), FIXED).await;
    scene.plant("catalog-2", BUG).await;
    eventually("catalog-2 leads", || async {
        scene.cluster.runs("catalogctl", &["transfer-leader", "catalog-2"]).await;
        let leader = scene.cluster.leader().await;
        (leader == "catalog-2").then_some(()).ok_or(leader)
    })
    .await;
    scene.order_as_victim();
    assert_eq!(scene.wait_for_advice("repair-replica", "stop and replace catalog-2").await, "catalog-2");
    scene.wait_for_sales().await;
    scene.tool(BUG, "rescue", 0, "nothing was changed").await;

    scene.tool(FIXED, "stop catalog-2", 0, "").await;
    scene.tool(FIXED, "replace catalog-2", 0, "has replaced catalog-2").await;
    scene.cluster.reload_layout();
    assert_eq!(scene.finish().await, 201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_that_happens_once_needs_no_operator() {
    let fuse = tempfile::NamedTempFile::new().unwrap();
    let bug = format!("once:{VICTIM}:{}", fuse.path().display());
    let mut scene = Scene::start("halt-once", Options::single(), &bug).await;
    scene.order_as_victim();
    scene.cluster.wait_for_log("catalog-1", "starts again, to try once more").await;
    assert_eq!(scene.finish().await, 201);
    scene.wait_for_no_notes().await;
    assert!(!scene.cluster.log("catalog-1").contains("halted at"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_panic_outside_any_command_needs_a_fixed_program() {
    let mut scene = Scene::start("halt-sweep", Options::single(), FIXED).await;
    let bug = format!("time:{}", SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis());
    scene.cluster.stop("catalog-1").await;
    scene.set_bug("catalog-1", &bug);
    scene.cluster.launch("catalog-1");
    scene.wait_for_advice("fix", "a rescue cannot help").await;
    scene.order_as_victim();

    let failures = || scene.cluster.log("catalog-1").matches("This replica halts").count();
    let before = failures();
    scene.tool(&bug, "restart catalog-1", 1, "has halted").await;
    assert!(failures() > before, "a restart tries the entry again");
    scene.tool(&bug, "rescue", 1, "would probably halt again").await;
    scene.wait_for_advice("fix", "a rescue cannot help").await;

    scene.tool(FIXED, "restart all", 0, "has caught up").await;
    assert_eq!(scene.finish().await, 201);
}
