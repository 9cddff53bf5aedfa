//! `cluster-config rescue` on one machine. `tests/suites/deploy/rescue-steps` runs it over ssh.

use std::{fs, path::Path, process::Stdio};

use serde_json::json;
use tests::{Client, Options, Request, archive::TestArchive};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

use super::{
    FIXED,
    scene::{BUG, Scene, VARIABLE, VICTIM, VICTIMS_KEY},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_keeps_all_other_orders_and_blocks_the_request_until_it_is_fixed() {
    let archive = TestArchive::new();
    let mut scene = Scene::start("rescue", archive.add_to(Options::new()), BUG).await;
    archive.start(&scene.cluster).unwrap();
    scene.cluster.wait_archived().await.unwrap();
    scene.order_as_victim();
    let halted = scene.wait_for_advice("fix-or-rescue", "block its request: cluster-config rescue").await;
    let index = scene.failed_index(&halted).await;
    let said =
        scene.sh(BUG, &format!("catalog-raft --rescue {halted} - >by-hand"), 3, "acknowledged none of them").await;
    assert!(said.contains(&format!("cannot apply entry {index} ")) && !said.contains(VICTIM), "{said}");
    scene.sh(FIXED, "catalogctl -o json backup --check by-hand", 0, &format!("\"revision\":{}", index - 1)).await;
    let said = scene.tool(BUG, "rescue", 0, "No client has had a response").await;
    assert!(said.contains("the store is rescued, and sells again"), "{said}");
    let said = scene.sh(FIXED, "catalogctl status", 0, "").await;
    assert!(!said.contains("url and mount"), "{said}");
    assert_eq!(scene.finish().await, 422);
    scene.cluster.wait_archived().await.unwrap();

    let shop = scene.shop();
    for key in [VICTIMS_KEY, "a-second-click"] {
        let problem = shop.post_under(key, "frontend-1", "/v1/orders", scene.victims_order()).await.expect(422).json();
        assert_eq!(problem["type"], "/problems/request-blocked");
    }
    let buy = format!("catalogctl buy {} --customer {VICTIM}", scene.item);
    scene.sh(FIXED, &buy, 1, "operator has blocked this request").await;
    scene.tool(FIXED, "status", 0, "blocked requests: ").await;
    scene.sh(FIXED, "catalogctl status", 0, "blocked requests: ").await;
    scene.sh(FIXED, "ls -d before.*/catalog-[123]/db | wc -l; ! ls rescue", 0, "3\n").await;

    scene.sh(FIXED, "sed -i /^blocked_requests/d layout.toml", 0, "").await;
    scene.tool(FIXED, "restart all", 0, "").await;
    shop.post_under(VICTIMS_KEY, "frontend-1", "/v1/orders", scene.victims_order()).await.expect(201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_block_denies_no_order_that_was_placed_before() {
    let mut scene = Scene::start("rescue-earlier", Options::single(), FIXED).await;
    let earlier = async |scene: &Scene| {
        scene.shop().post_under("earlier", "frontend-1", "/v1/orders", scene.victims_order()).await.expect(201).json()
    };
    let placed = earlier(&scene).await;
    scene.sold.lock().unwrap().push("earlier".to_owned());
    scene.plant("catalog-1", BUG).await;
    scene.order_as_victim();
    scene.wait_for_advice("fix-or-rescue", "rescue").await;
    scene.tool(BUG, "rescue", 0, "the store is rescued").await;
    assert_eq!(scene.finish().await, 422);

    // The planted bug would also hit a replay, which a bug in the execution of an order cannot.
    scene.tool(FIXED, "restart all", 0, "").await;
    assert_eq!(earlier(&scene).await["id"], placed["id"]);
    scene.sh(FIXED, &format!("catalogctl erase-customer {VICTIM}"), 0, "").await;
    let erased = earlier(&scene).await;
    assert!(erased["id"] == placed["id"] && erased["erased"] == true, "{erased}");
    scene.shop().post_under("later", "frontend-1", "/v1/orders", scene.victims_order()).await.expect(422);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_that_is_killed_at_each_step_finds_the_request_behind_a_later_panic() {
    let bug = format!("after:{VICTIM}");
    let mut scene = Scene::start("rescue-killed", Options::new().catalogs(5), &bug).await;
    scene.order_as_victim();
    scene.wait_for_advice("fix-or-rescue", "after its commands").await;
    // However late a kill arrives, this program keeps the rescue from getting beyond the move of the folders.
    let script = r#"[[ $* != *--restore* ]] || { kill -9 $PPID; exit; }; exec "${0%/*}/../bin/catalog-raft" "$@""#;
    let wrapper =
        format!("mkdir killing; printf '#!/bin/bash\\n%s\\n' '{script}' >killing/catalog-raft; chmod +x killing/*");
    scene.sh(FIXED, &wrapper, 0, "").await;
    let killing = scene.cluster.data("killing");
    for step in ["stopping", "examining", "writing", "blocking", "keeping", "the end"] {
        kill_rescue_at(&scene, &bug, step, &killing).await;
    }
    scene.tool(&bug, "up", 1, "a rescue was interrupted").await;
    for step in ["staging", "starting", "catalog-2 started"] {
        kill_rescue_at(&scene, &bug, step, &scene.cluster.data("bin")).await;
    }
    let said = scene.tool(&bug, "rescue", 0, "").await;
    assert!(!said.contains("it is closed"), "{said}");
    assert_eq!(scene.finish().await, 422);
    scene.sh(FIXED, "ls -d before.*/catalog-*/db | wc -l; ! ls rescue", 0, "5\n").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_halts_again_after_a_killed_rescue_is_rescued_in_one_run() {
    let mut scene = Scene::start("rescue-twice", Options::single(), BUG).await;
    scene.order_as_victim();
    scene.wait_for_advice("fix-or-rescue", "rescue").await;
    kill_rescue_at(&scene, BUG, "frontend-1 started", &scene.cluster.data("bin")).await;
    assert!(!scene.cluster.data("rescue/rescued.backup").exists(), "it has customers' names");
    scene.cluster.wait_serving(&scene.cluster.cluster.nodes()).await.unwrap();
    scene.cluster.reopen().await;
    scene.wait_for_sales().await;

    halt_with_another_basket(&scene, "/v1/orders").await;
    scene.tool(BUG, "rescue", 0, "the store is rescued, and sells again").await;
    assert_eq!(scene.finish().await, 422);
    assert!(!scene.cluster.data("rescue").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_does_not_reopen_a_store_that_an_earlier_restore_has_closed() {
    let mut scene = Scene::start("rescue-closed", Options::single(), BUG).await;
    scene.stop_customers().await;
    scene.sh(FIXED, "catalogctl backup last.backup", 0, "").await;
    scene.cluster.replace_with(&scene.cluster.data("last.backup")).await.unwrap();
    halt_with_another_basket(&scene, "/v1/orders?lost=true").await;
    scene.tool(BUG, "rescue", 0, "it is closed").await;
    assert_closed(&scene).await;
}

/// Halts the store with an order that no earlier rescue has blocked.
async fn halt_with_another_basket(scene: &Scene, path: &str) {
    let order = json!({"lines": [{"item_number": scene.item, "quantity": 2}], "customer": VICTIM});
    let request = Request::post(scene.cluster.front() + path, order.to_string());
    let attempt = tokio::spawn(async move { Client::new().try_send(request).await });
    scene.wait_for_advice("fix-or-rescue", "rescue").await;
    attempt.abort();
}

/// Checks that the store takes no order, and that each command for its state says once how to reopen it.
async fn assert_closed(scene: &Scene) {
    let order = json!({"lines": [{"item_number": scene.item, "quantity": 1}]});
    assert_eq!(scene.shop().post("/v1/orders", order).await.expect(503).json()["type"], "/problems/store-closed");
    for command in ["status", "up", "rescue"] {
        let said = scene.tool(FIXED, command, 0, "the store is closed after a restore").await;
        assert_eq!(said.matches("catalogctl reopen").count(), 1, "{said}");
    }
    scene.sh(FIXED, "catalogctl status", 3, "nothing can be bought: the store is closed").await;
    scene.sh(FIXED, "catalogctl status --production", 1, "- the store is closed: ").await;
}

/// Runs a rescue with the programs in `from`, until it prints a line that begins with `step`.
async fn kill_rescue_at(scene: &Scene, bug: &str, step: &str, from: &Path) {
    let mut rescue = Command::new(scene.cluster.data("bin/cluster-config"));
    rescue.arg("--run-dir").arg(&scene.cluster.cluster.run_dir).args(["rescue", "--from"]).arg(from);
    let mut rescue = rescue.env(VARIABLE, bug).stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(rescue.stdout.take().unwrap()).lines();
    while let Some(line) = lines.next_line().await.unwrap() {
        println!("until {step}: {line}");
        if line.starts_with(step) {
            break;
        }
    }
    rescue.kill().await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_refuses_to_drop_an_entry_that_another_build_has_acknowledged() {
    let mut scene = Scene::start("rescue-refused", Options::new().steady(), FIXED).await;
    let leader = scene.cluster.leader().await;
    for follower in scene.cluster.followers().await {
        scene.plant(&follower, BUG).await;
    }
    scene.order_as_victim();
    scene.wait_for_advice("install-program", "do not rescue").await;
    scene.tool(BUG, "rescue", 1, &format!("the program of {leader} applies")).await;
    assert!(!scene.cluster.data("rescue").exists());
    // The leader's state has the entry, so even this loses nothing. But the rescue cannot prove that.
    scene.tool(BUG, "rescue --force", 0, &format!("from the folder of {leader}")).await;
    scene.cluster.reopen().await;
    assert_eq!(scene.finish().await, 201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_disk_of_three_is_enough() {
    let mut scene = Scene::start("rescue-disks", Options::new().steady(), FIXED).await;
    let lost = scene.cluster.followers().await;
    scene.cluster.kill_at_once(&lost);
    scene.tool(FIXED, "rescue", 1, "there is nothing to rescue").await;
    for replica in &lost {
        fs::remove_dir_all(scene.cluster.data(replica)).unwrap();
    }
    scene.tool(FIXED, "rescue", 1, "mount it if it still exists").await;
    let said = scene.tool(FIXED, "rescue --force", 0, "the store is rescued, but it is closed").await;
    assert!(!said.contains("blocked"), "{said}");
    assert_closed(&scene).await;
    scene.sh(FIXED, "catalogctl reopen --yes && catalogctl status", 0, "").await;
    scene.finish().await;
}
