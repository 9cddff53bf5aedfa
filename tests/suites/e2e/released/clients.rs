//! `examples/released_client.rs` against today's servers. The tests in `real_programs` run it as the previous release
//! compiled it.

use std::{fs, path::Path};

use cluster_layout::Layout;
use tests::{Client, Options, Request, TestCluster, cluster::binaries, shop::Shop};
use tokio::process::Command;

use super::later_replica;

const PROGRAM: &str = "released_client";
const PRINTED: &str = "\
order: placed 2
retry: placed 2
hold: held 3
buy the hold: placed 3
batch at an order server: placed 1, only 94 left, placed 4
batch at the leader: placed 1, only 89 left, placed 4
watch: item 1 changed
journal: added +100, order -2, order -3, order -1, order -4, order -1, order -4
";

/// Runs a client program. Returns what it printed, or its error.
async fn run(program: &Path, layout: &Layout) -> Result<String, String> {
    let mut command = Command::new(program);
    command.arg(&layout.cluster).arg(&layout.orders[0].address);
    command.args(layout.catalogs.iter().map(|replica| &replica.peer));
    let output = command.kill_on_drop(true).output().await.expect("it starts");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stdout) + &text(&output.stderr)) }
}

async fn assert_it_sells(programs: &Path) {
    let cluster = TestCluster::start("released-client", Options::new()).await;
    assert_eq!(run(&programs.join(PROGRAM), &cluster.cluster.layout).await.as_deref(), Ok(PRINTED));
}

/// Item 1 is in three locations, and an order of it was shipped, corrected and shipped again.
async fn assert_it_sells_in_a_warehouse(programs: &Path) {
    let cluster = TestCluster::start("released-client-warehouse", Options::new()).await;
    for command in [
        "shop --shipments yes",
        "location add north",
        "location add till --sells when-named",
        "transfer 1x97 --from main --to north",
        "add-stock 1 8 --location till",
        "buy 1 --location till --key first",
        "ship first",
        "shipment change first 1 --reference 1Z",
        "shipment cancel first 1",
        "reallocate first --to north",
        "reallocate first --to till",
        "ship first",
    ] {
        cluster.ctl(&command.split(' ').collect::<Vec<_>>()).await;
    }
    let printed = run(&programs.join(PROGRAM), &cluster.cluster.layout).await.expect("it works");
    let corrections = ["shipment", "shipment-change", "shipment-cancel", "reallocation", "reallocation", "shipment"];
    let corrections = corrections.map(|kind| format!(" {kind} +0,")).concat();
    let journal = format!("+100, transfer +0, adjustment +8, order -1,{corrections}");
    assert_eq!(printed, PRINTED.replace("+100,", &journal));

    let shop = Shop::new(&cluster);
    shop.buy(1).await.expect(200);
    shop.get("/update_q/1/-80").await.expect(200);
    shop.get("/update_q/1/2").await.expect(200);
    assert_eq!(shop.lookup(1).await["quantity"], 6);
    let stock = shop.get("/v1/items/1/stock").await.json();
    assert_eq!((&stock["committed"], &stock["locations"][0]["available"]), (&16.into(), &2.into()), "{stock}");
}

/// Item 1 has owed units for a channel's order. Then half of its free units are only promised.
async fn assert_it_sells_beside_absent_units(programs: &Path) {
    let cluster = TestCluster::start("released-client-absent", Options::new()).await;
    let shop = Shop::new(&cluster);
    cluster.ctl(&["shop", "--shipments", "yes"]).await;
    let report = Request::new(reqwest::Method::PUT, cluster.front() + "/v1/channels/etsy/orders/1")
        .header("content-type", "application/json")
        .body(r#"{"version": 1, "lines": [{"item_number": 1, "quantity": 102}]}"#.to_owned());
    Client::new().send(report).await.expect(200);
    assert_eq!(shop.lookup(1).await["quantity"], 0);
    assert_eq!(shop.buy(1).await.expect(200).json(), "Item is unavailable.");

    cluster.ctl(&["add-stock", "1", "52"]).await;
    cluster.ctl(&["add-stock", "1", "50", "--promised"]).await;
    let printed = run(&programs.join(PROGRAM), &cluster.cluster.layout).await.expect("it works");
    let (orders, journal) = printed.split_once("journal: ").expect("it reads the journal");
    assert!(PRINTED.starts_with(orders), "{printed}");
    let changes = journal.split([' ', ',', '\n']).filter_map(|word| word.parse::<i64>().ok());
    assert_eq!(shop.lookup(1).await["quantity"], changes.sum::<i64>(), "{journal}");
}

#[tokio::test]
async fn a_rust_client_and_the_compatible_routes_work_beside_absent_units() {
    assert_it_sells_beside_absent_units(&binaries().expect("make test builds it")).await;
}

#[tokio::test]
async fn a_rust_client_and_the_compatible_routes_work_in_a_warehouse() {
    assert_it_sells_in_a_warehouse(&binaries().expect("make test builds it")).await;
}

/// Runs the program against a replica of a later version, and against one of today's order servers that uses that
/// replica.
async fn run_against_later_replica(programs: &Path) -> Result<String, String> {
    let cluster = TestCluster::start("later-replica", Options::single()).await;
    let real = &cluster.cluster.layout.catalogs[0].peer;
    let (address, _relay) = later_replica::start(real).await;
    let text = fs::read_to_string(&cluster.cluster.selector).expect("a layout");
    let file = format!("{}/later.toml", cluster.cluster.run_dir.display());
    fs::write(&file, text.replace(real, &address)).expect("a layout");
    cluster.override_start("order-1", |start| start.selector = Some(file.clone()));
    cluster.stop("order-1").await;
    cluster.restart("order-1").await;
    run(&programs.join(PROGRAM), &Layout::load(&file).expect("a layout")).await
}

fn with_unknown_variants() -> String {
    PRINTED.replace("only 94 left", "refused").replace("only 89 left", "refused").replace("order -", "unrecognized -")
}

#[tokio::test]
async fn todays_client_skips_an_outcome_and_a_journal_kind_that_it_does_not_know() {
    let printed = run_against_later_replica(&binaries().expect("make test builds it")).await;
    assert_eq!(printed, Ok(with_unknown_variants()));
}

#[tokio::test]
async fn a_released_program_works_when_it_is_compiled_again() {
    assert_it_sells(&binaries().expect("make test builds it")).await;
}

mod real_programs {
    use tests::release::released_client;

    use super::{run_against_later_replica, with_unknown_variants};

    #[tokio::test]
    async fn a_released_client_survives_an_outcome_and_a_journal_kind_that_it_does_not_know() {
        let Some(programs) = released_client() else { return };
        let printed = run_against_later_replica(&programs).await;
        assert_eq!(printed, Ok(with_unknown_variants()));
    }

    #[tokio::test]
    async fn a_released_client_orders_holds_sends_batches_and_reads_the_journal() {
        let Some(programs) = released_client() else { return };
        super::assert_it_sells(&programs).await;
        super::assert_it_sells_in_a_warehouse(&programs).await;
        super::assert_it_sells_beside_absent_units(&programs).await;
    }
}
