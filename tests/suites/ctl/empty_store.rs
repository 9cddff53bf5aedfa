//! A store that starts without the example books.

use tests::{Options, TestCluster};

use crate::ctl;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_without_examples_stays_empty_and_then_sells_by_sku() {
    let mut cluster = TestCluster::prepare("ctl-empty", &Options::single()).await;
    cluster.operate(&["up", "--no-examples"]).await;
    assert_eq!(ctl(&cluster, &["list"]).await.expect(0).out, "no items\n");
    ctl(&cluster, &["currency", "USD"]).await.expect(0);
    cluster.operate(&["down"]).await;
    cluster.operate(&["up"]).await;

    let run = async |line: &str| ctl(&cluster, &line.split(' ').collect::<Vec<_>>()).await.expect(0);
    assert_eq!(run("list --linearizable").await.out, "no items\n");
    let added = run("add --title Mug --topic Kitchen --price 12.50 --quantity 5 --sku MUG/1 -o json").await.document();
    assert_eq!(added["item_number"], 1);
    assert!(run("buy sku:MUG/1 x2").await.out.contains("total $25.00"));
    assert!(run("set-stock sku:MUG/1 9 --overwrite").await.out.contains("on hand   9"));
    assert!(run(&format!("watch --count 1 --after {}", added["revision"])).await.out.contains("$12.50"));
    cluster.operate(&["down"]).await;
}
