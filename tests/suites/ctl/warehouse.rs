//! Imports and exports with locations.

use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::ctl;

pub const SQUARE: &str = "\
Token,Item Name,Variation Name,SKU,Price,Current Quantity Main Outlet,New Quantity Main Outlet,Current Quantity Köln,New Quantity Köln
T1,Mug,Regular,MUG,9.00,3,,4,5
T2,Pan,Regular,PAN,20.00,,,2,
";
const COMMERCETOOLS: &str = "\
sku,quantityOnStock,supplyChannel
MUG,7,Main Outlet
MUG,,Köln
PAN,1,
";

pub async fn empty_store(name: &str) -> TestCluster {
    let cluster =
        TestCluster::start(name, Options::single().items_csv("item_number,title,topic,cost,quantity\n")).await;
    ctl(&cluster, &["currency", "EUR"]).await.expect(0);
    cluster
}

pub fn file(cluster: &TestCluster, name: &str, text: &str) -> String {
    let path = cluster.cluster.run_dir.join(name);
    std::fs::write(&path, text).expect("a file");
    path.display().to_string()
}

/// The units on hand, at each location that has any.
pub async fn stock(cluster: &TestCluster, sku: &str) -> Value {
    let item =
        ctl(cluster, &["show", &format!("sku:{sku}"), "--linearizable", "-o", "json"]).await.expect(0).document();
    let stocked = item["locations"].as_array().expect("locations").iter().filter(|there| there["on_hand"] != 0);
    stocked.map(|there| (there["location"].as_str().expect("a code"), there["on_hand"].clone())).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locations_come_in_by_column_or_row_and_survive_an_export() {
    let cluster = empty_store("ctl-locations").await;
    let square = file(&cluster, "square.csv", SQUARE);
    let refused = ctl(&cluster, &["import", &square]).await;
    assert!(refused.status != Some(0) && refused.err.contains("--locations all"), "{refused:?}");
    ctl(&cluster, &["import", &square, "--locations", "all", "--preview"]).await.expect(0);
    assert_eq!(ctl(&cluster, &["locations", "-o", "json"]).await.expect(0).json().len(), 1, "a preview adds none");
    ctl(&cluster, &["import", &square, "--locations", "all"]).await.expect(0);
    assert_eq!(stock(&cluster, "MUG").await, json!({"main-outlet": 3, "koln": 5}));

    let rows = file(&cluster, "rows.csv", COMMERCETOOLS);
    let summed =
        ctl(&cluster, &["import", &rows, "--locations", "sum", "--existing", "update", "--stock", "set"]).await;
    assert!(summed.status != Some(0) && summed.err.contains("has units at koln, so say which location"), "{summed:?}");
    let twice = file(&cluster, "twice.csv", &format!("{COMMERCETOOLS}MUG,1,Main Outlet\n"));
    let repeated =
        ctl(&cluster, &["import", &twice, "--locations", "all", "--existing", "update", "--stock", "set"]).await;
    assert!(repeated.status != Some(0) && repeated.err.contains("twice"), "{repeated:?}");
    assert_eq!(stock(&cluster, "MUG").await, json!({"main-outlet": 3, "koln": 5}));
    ctl(&cluster, &["import", &rows, "--locations", "all", "--existing", "update", "--stock", "set"]).await.expect(0);
    assert_eq!(stock(&cluster, "MUG").await, json!({"main-outlet": 7, "koln": 5}));
    assert_eq!(stock(&cluster, "PAN").await, json!({"main": 1, "koln": 2}));

    ctl(&cluster, &["shop", "--shipments", "yes"]).await.expect(0);
    ctl(&cluster, &["location", "add", "van", "--sells", "never", "--priority", "9"]).await.expect(0);
    ctl(&cluster, &["transfer", "sku:MUG", "--from", "koln", "--to", "van"]).await.expect(0);
    ctl(&cluster, &["hold", "sku:MUG"]).await.expect(0);
    ctl(&cluster, &["buy", "sku:MUG", "--location", "main-outlet"]).await.expect(0);
    let shelf = file(&cluster, "shelf.csv", "sku,on_shelf:main-outlet\nMUG,5\n");
    ctl(&cluster, &["import", &shelf, "--existing", "update", "--stock", "set"]).await.expect(0);
    let expected = json!({"main-outlet": 4, "koln": 4, "van": 1});
    assert_eq!(stock(&cluster, "MUG").await, expected);

    ctl(&cluster, &["change", "sku:PAN", "--requires-shipping", "no"]).await.expect(0);
    ctl(&cluster, &["location", "set", "main", "--priority", "0"]).await.expect(0);
    let export = cluster.cluster.run_dir.join("export.csv").display().to_string();
    ctl(&cluster, &["export", &export]).await.expect(0);
    ctl(&cluster, &["import", &export, "--existing", "update", "--stock", "set"]).await.expect(0);
    let copy = empty_store("ctl-locations-copy").await;
    ctl(&copy, &["import", &export]).await.expect(0).says("main keeps its priority 1, although the file has 0");
    assert_eq!(ctl(&copy, &["locations", "-o", "json"]).await.json().pop().unwrap()["priority"], 9);
    ctl(&copy, &["show", "sku:PAN"]).await.says("shipping  not required");
    assert_eq!([stock(&cluster, "MUG").await, stock(&copy, "MUG").await], [expected.clone(), expected]);
    assert_eq!(ctl(&copy, &["show", "sku:MUG", "-o", "json"]).await.expect(0).document()["quantity"], 8);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locations_can_be_added_up() {
    let cluster = empty_store("ctl-locations-sum").await;
    ctl(&cluster, &["import", &file(&cluster, "square.csv", SQUARE), "--locations", "sum"]).await.expect(0);
    let item = ctl(&cluster, &["show", "sku:MUG", "-o", "json"]).await.expect(0).document();
    assert_eq!((&item["quantity"], item.get("locations")), (&json!(8), None));
}
