//! Programs written for released versions still work, and what released versions have stored stays.

use std::{
    fs,
    io::Write as _,
    path::Path,
    process::{Command, Stdio},
};

use serde_json::json;
use tests::{Options, TestCluster, cluster::binaries};

use crate::{
    reports::full_scan::{assert_reports_agree, sell_beyond_the_tail},
    shop::{BOUGHT, Shop},
};

mod clients;
mod later_replica;
mod previous;
mod webhooks;

/// The folders of three replicas, as 45ca76a left them.
const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../catalog-raft/src/state/released/45ca76a.tar.xz");
/// SHA-256 of what it answered to `/list`, and of the ids of its 657 orders, one a line.
const LIST: &str = "3561ed8d5b1bd2fc4648a39868894d549c741b914bb24c38fc6ea73735c116ff";
const ORDERS: &str = "d94fa24d8af56df7d5cd56510c37c7796370d5f1b290640b1f0c3ff123df2d4c";

/// `examples/client_program.rs` uses the Rust clients of the catalog and of the order servers.
#[tokio::test]
async fn a_program_of_an_earlier_release_buys_imports_and_watches() {
    let cluster = TestCluster::start("released-program", Options::new()).await;
    let program = binaries().expect("make test builds it").join("client_program");
    let printed = clients::run(&program, &cluster.cluster.layout).await;
    assert_eq!(printed.as_deref(), Ok("bought 2, 2 left fewer, made item of 7\n"));
}

/// SHA-256, as `sha256sum` prints it.
fn sha256(bytes: &[u8]) -> String {
    let mut program =
        Command::new("sha256sum").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("coreutils");
    program.stdin.take().expect("it is piped").write_all(bytes).expect("it reads");
    let output = program.wait_with_output().expect("it ends");
    String::from_utf8_lossy(&output.stdout).split_whitespace().next().unwrap_or_default().to_owned()
}

/// One replica's folder is enough: it is rescued, and a new group at other addresses begins with that.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_orders_items_and_keys_of_45ca76a_are_sold_from_again() {
    let cluster = TestCluster::prepare("released-data", &Options::new()).await;
    let folder = cluster.cluster.run_dir.join("released");
    fs::create_dir(&folder).expect("a folder");
    let unpacked = Command::new("tar").args(["-xJf", DATA, "-C"]).arg(&folder).status();
    assert!(unpacked.expect("tar").success(), "tar and xz are needed");
    let text = |path: &Path| path.to_str().expect("a path that is text").to_owned();
    let (of, file) = (text(&folder.join("catalog-3")), text(&folder.join("rescued.backup")));
    let (succeeded, said) = cluster.runs("catalog-raft", &["--rescue", &of, &file]).await;
    assert!(succeeded && said.contains("657 orders, up to revision 689"), "{said}");
    assert!(cluster.restore(&file).await.0);
    cluster.start_all().await.expect("it serves");

    let shop = Shop::new(&cluster);
    assert_eq!(sha256(&shop.get("/list").await.expect(200).body), LIST);
    let ledger = shop.ledger("frontend-1").await;
    let ids: Vec<_> = ledger.iter().map(|order| order["id"].as_str().expect("an id")).collect();
    assert_eq!(sha256(ids.join("\n").as_bytes()), ORDERS);
    let line = |item_number: u64, quantity: u64| json!({"item_number": item_number, "quantity": quantity});
    for (key, lines, order) in [
        ("till-0", vec![line(252, 2), line(586, 3)], "4045a6c1-7dfd-5619-9eee-f59daf1da05f"),
        ("till-40", vec![line(284, 2)], "1f048bed-2fcf-5dc2-96b4-5a9c506625b8"),
    ] {
        let answer = shop.post_under(key, "frontend-1", "/v1/orders", json!({"lines": lines})).await;
        assert_eq!(answer.json()["id"], order, "{answer:?}");
    }
    assert_eq!(shop.ledger("frontend-1").await.len(), 657, "no key has made a second order");
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let made = cluster.backup(&folder.join("next.backup"), "catalog-2").await;
    assert_eq!(made["orders"], 658);
    sell_beyond_the_tail(&shop).await;
    assert_reports_agree(&shop).await;
}
