//! Programs written for released versions still work, and what released versions have stored stays.

use std::{
    fs,
    io::Write as _,
    path::Path,
    process::{Command, Stdio},
};

use tests::{Options, TestCluster, release::NEWEST};

use crate::{
    reports::full_scan::{assert_reports_agree, sell_beyond_the_tail},
    shop::{BOUGHT, Shop},
};

mod channels;
mod clients;
mod later_replica;
mod own_network;
mod previous;
mod raise;
mod rewind;
mod webhooks;

/// The folders of three replicas, as 45ca76a left them.
const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../catalog-raft/src/state/released/45ca76a.tar.xz");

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
    cluster.reopen().await;

    let shop = Shop::new(&cluster);
    previous::assert_recorded_responses(&cluster, previous::PREVIEW_1, NEWEST).await;
    assert_eq!(shop.ledger("frontend-1").await.len(), 657, "no key has made a second order");
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let made = cluster.backup(&folder.join("next.backup"), "catalog-2").await;
    assert_eq!(made["orders"], 658);
    sell_beyond_the_tail(&shop).await;
    assert_reports_agree(&shop).await;
}
