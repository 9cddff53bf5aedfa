//! Kits on their way from a seed file through both exports and both imports.

use serde_json::json;
use tests::{Options, TestCluster};

use crate::{
    previews::{export, import},
    run,
    warehouse::{empty_store, file},
};

const HEADER: &str = "item_number,title,topic,cost,quantity";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kits_move_to_another_store_although_their_parts_are_a_batch_later() {
    let others: String = (2..1003).map(|number| format!("{number},Box,t,1,9,,\n")).collect();
    let seed = format!("{HEADER},sku,parts\n1,Six,t,1799,,SIX,6 x CAN; #1002\n{others}1003,Can,t,349,20,CAN,\n");
    let seeded = TestCluster::start("kits-seeded", Options::single().items_csv(&seed));
    let (source, copy) = tokio::join!(seeded, empty_store("kits-copied"));
    run(&source, "currency EUR").await.expect(0);
    let available = async || run(&copy, "show 1 --linearizable -o json").await.expect(0).document()["quantity"].clone();

    let exported = export(&source, "spreadsheets&prices=comma").await;
    let path = file(&copy, "items.csv", &exported);
    run(&copy, &format!("import {path} --preview")).await.expect(0).says("a kit of 6 x CAN; 1 x #1002");
    run(&copy, &format!("import {path}")).await.expect(0).says("1003 added");
    assert_eq!(available().await, 3);
    assert_eq!(export(&copy, "spreadsheets&prices=comma").await, exported);
    let plain = run(&source, "export").await.expect(0).out;
    assert_eq!(import(&copy, "existing=update&stock=set", &plain).await["requests"], json!([]));

    // The part is only in the store.
    let edited = import(&copy, "existing=update", &format!("{HEADER},parts\n1,Six,t,1799,0,4 x CAN\n")).await;
    assert_eq!(edited["rows"][0]["detail"], "parts 6 x CAN; 1 x #1002 -> 4 x CAN");
    // A file with only the five columns is streamed, and has no plan.
    let path = file(&copy, "count.csv", &format!("{HEADER}\n1,Six,t,1799,50\n1003,Can,t,349,8\n"));
    run(&copy, &format!("import {path} --existing update --stock set")).await.expect(0).says("of kits, skipped");
    assert_eq!(available().await, 2);
}
