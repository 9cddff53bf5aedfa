//! The undo of an import across a killed leader, in another store, and after a restore.

use std::fs;

use tests::{Options, TestCluster};

use crate::{begin, end, run, warehouse::file};

const ROWS: u64 = 3000;

fn items(cost: u64, quantity: u64) -> String {
    let rows: String = (1..=ROWS).map(|n| format!("{n},Row {n},t,{cost},{quantity}\n")).collect();
    format!("item_number,title,topic,cost,quantity\n{rows}")
}

async fn export(cluster: &TestCluster) -> String {
    run(cluster, "export --raw").await.expect(0).out
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undo_outlasts_its_leader_and_refuses_another_history() {
    let cluster = &TestCluster::start("ctl-undo", Options::new().items_csv(items(500, 10))).await;
    let path = file(cluster, "wrong.csv", &items(5, 250));
    let import = format!("import {path} --existing update --stock set --changed-items overwrite");
    run(cluster, &import).await.expect(0);
    let other = TestCluster::start("ctl-undo-other", Options::single().items_csv(items(5, 250))).await;
    run(&other, &format!("undo {path} --yes")).await.expect(1).says("another store");
    drop(other);
    run(cluster, "buy 7x3").await.expect(0);
    let undo = begin(cluster, &["undo", &path, "--yes", "--timeout", "90"]);
    let killed = cluster.kill("leader").await;
    end(undo).await.expect(0);
    let expected = items(500, 10).replace("\n7,Row 7,t,500,10\n", "\n7,Row 7,t,500,7\n");
    assert!(export(cluster).await == expected);

    cluster.restart(&killed).await;
    let backup = cluster.cluster.run_dir.join("before.backup");
    cluster.backup(&backup, &cluster.leader().await).await;
    run(cluster, &import).await.expect(0);
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
        fs::rename(cluster.data(&node), cluster.data(&format!("{node}-before"))).expect("a rename");
    }
    let (is_restored, said) = cluster.restore(backup.to_str().expect("text")).await;
    assert!(is_restored, "{said}");
    cluster.start_all().await.expect("the restored store starts");
    cluster.reopen().await;
    // The count is lost, so taking it back would remove units that exist.
    run(cluster, &format!("undo {path} --yes")).await.expect(1).says("before this one was restored");
    assert!(export(cluster).await == expected);
}
