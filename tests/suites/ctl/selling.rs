//! Commands for holds, returns, cancellations and limits.

use serde_json::json;
use tests::{Options, TestCluster, eventually};

use crate::ctl;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn units_are_held_bought_returned_and_limited_from_a_command_line() {
    let cluster = TestCluster::start("ctl-selling", Options::single()).await;
    let quantity = |item: &'static str| async {
        ctl(&cluster, &["show", item, "--linearizable", "-o", "json"]).await.expect(0).document()["quantity"].clone()
    };

    // A hold, and the order that it becomes.
    assert_eq!(ctl(&cluster, &["holds"]).await.expect(0).out, "no holds\n");
    let order = ["hold", "1", "4x2@2", "--customer", "ada", "--note", "a gift", "--key", "ada/1", "-o", "json"];
    let hold = ctl(&cluster, &order).await.expect(0).document();
    assert_eq!((&hold["total"], &hold["seconds_left"], &hold["customer"]), (&json!(54), &json!(600), &json!("ada")));
    assert_eq!(quantity("4").await, 8);
    let id = hold["id"].as_str().expect("an id");
    let again = ctl(&cluster, &order).await.expect(0).document();
    assert_eq!((&again["id"], quantity("4").await), (&hold["id"], json!(8)), "the same key, the same hold");
    let table = ctl(&cluster, &["holds", id]).await.expect(0).out;
    assert!(table.starts_with(&format!("hold {id}, ")) && table.ends_with("customer: ada\nnote: a gift\n"), "{table}");
    assert!(ctl(&cluster, &["holds"]).await.expect(0).out.contains("1x1 4x2  ada"));
    let longer = ctl(&cluster, &["extend", "ada/1", "--seconds", "5000", "-o", "json"]).await.expect(0).document();
    assert_eq!(longer["seconds_left"], 5000);
    ctl(&cluster, &["set-cost", "4", "3"]).await.expect(0);
    let order = ctl(&cluster, &["buy", "--hold", id, "-o", "json"]).await.expect(0).document();
    assert_eq!((&order["id"], &order["total"], &order["note"]), (&hold["id"], &json!(54), &json!("a gift")));
    assert_eq!(ctl(&cluster, &["buy", "--hold", "ada/1", "-o", "json"]).await.expect(0).document(), order);
    let bought = ctl(&cluster, &["release", id]).await.expect(1);
    assert!(bought.err.contains(&format!("catalogctl orders {id}")), "{bought:?}");
    let dearer = ctl(&cluster, &["buy", "4@2"]).await.expect(1);
    assert!(dearer.err.contains("4@3"), "{dearer:?}");

    // A hold that is let go, and one that ends before the customer pays.
    ctl(&cluster, &["hold", "4x8", "--key", "bob"]).await.expect(0);
    ctl(&cluster, &["buy", "4"]).await.expect(1);
    let released = ctl(&cluster, &["release", "bob", "-o", "json"]).await.expect(0).document();
    assert_eq!(released["released"], true);
    let unknown = ctl(&cluster, &["release", "bob"]).await.expect(1);
    assert!(unknown.err.contains("catalogctl holds"), "{unknown:?}");
    ctl(&cluster, &["hold", "4x8", "--seconds", "1", "--key", "carl"]).await.expect(0);
    eventually("the hold ends, and another customer gets its units", || async {
        let run = ctl(&cluster, &["buy", "4x8"]).await;
        if run.status == Some(0) { Ok(()) } else { Err(run.err) }
    })
    .await;
    let ended = ctl(&cluster, &["extend", "carl"]).await.expect(1);
    assert!(ended.err.contains("the hold has ended"), "{ended:?}");
    let late = ctl(&cluster, &["buy", "--hold", "carl"]).await.expect(1);
    assert!(late.err.contains("the hold has ended, and its units are sold: item 4: 8 wanted, 0 left"), "{late:?}");

    // Returns and cancellations.
    let back = ctl(&cluster, &["return", id, "4", "-o", "json", "--key", "back"]).await.expect(0).document();
    assert_eq!((&back["returned"], quantity("4").await), (&json!([{"item_number": 4, "quantity": 1}]), json!(1)));
    assert_eq!(ctl(&cluster, &["return", id, "4", "-o", "json", "--key", "back"]).await.expect(0).document(), back);
    ctl(&cluster, &["return", id, "4x2"]).await.expect(1);
    let broken = ctl(&cluster, &["return", id, "4", "--no-restock"]).await.expect(0).out;
    assert!(broken.contains("\nreturned: 4x2\n"), "{broken}");
    assert_eq!(quantity("4").await, 1, "what is broken is not sold again");
    let cancelled = ctl(&cluster, &["cancel", id, "-o", "json"]).await.expect(0).document();
    assert_eq!((&cancelled["cancelled"], &cancelled["order"]["total"]), (&json!(true), &json!(54)));
    assert_eq!(quantity("1").await, 100);
    for _ in 0..2 {
        assert!(ctl(&cluster, &["cancel", "dora"]).await.expect(0).out.contains("no order was found for dora"));
    }
    let void = ctl(&cluster, &["buy", "1", "--key", "dora"]).await.expect(1);
    assert!(void.err.contains("a new --key"), "{void:?}");

    // A limit for each customer.
    let limit = ctl(&cluster, &["limit", "7", "2", "-o", "json"]).await.expect(0).document();
    assert_eq!((&limit["item_number"], &limit["per_customer"]), (&json!(7), &json!(2)));
    assert_eq!(ctl(&cluster, &["limit", "7"]).await.expect(0).out, "item 7: at most 2 for each customer\n");
    let unnamed = ctl(&cluster, &["buy", "7"]).await.expect(1);
    assert!(unnamed.err.contains("--customer"), "{unnamed:?}");
    ctl(&cluster, &["buy", "7x2", "--customer", "ada"]).await.expect(0);
    ctl(&cluster, &["hold", "7", "--customer", "ada"]).await.expect(1);
    ctl(&cluster, &["limit", "7", "none"]).await.expect(0);
    ctl(&cluster, &["buy", "7"]).await.expect(0);
}
