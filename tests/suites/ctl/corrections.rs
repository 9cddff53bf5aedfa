//! Mistakes in the warehouse, and what the commands say about them.

use serde_json::json;
use tests::shop::Shop;

use crate::{at_terminal, counting::mug_shop, run, warehouse::stock};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shipments_are_corrected_and_a_cancellation_asks_about_them() {
    let cluster = &mug_shop("ctl-corrections").await;
    for (line, status, words) in [
        ("buy 1x5 --key ada", 0, "unshipped"),
        ("reallocate ada --to berlin", 1, "only 0 free"),
        ("add-stock 1 9 --location berlin", 0, "104"),
        ("reallocate ada 1x2 --to berlin --no-restock", 0, "to ship: 1x3 at main, 1x2 at berlin"),
        ("ship ada", 0, "shipment 1 of"),
        ("journal --kind shipment", 0, "3 from main and 2 from berlin"),
        ("shipment change ada 1 --reference 1Z", 0, "references: 1Z"),
        ("orders --shipment-reference 1Z", 0, "1x5"),
        ("shipment cancel ada 2", 1, "shipment list"),
        ("shipment cancel ada 1", 0, "fulfilment: unshipped"),
        ("shipment list ada", 0, "cancelled: 1x3 at main, 1x2 at berlin (1Z)"),
        ("ship ada 1x3", 0, "shipment 2 of"),
        ("hold 1 --key bob", 0, "hold"),
        ("buy --hold bob --shipped", 1, "--location"),
        ("buy --hold bob --shipped --location main", 0, "fulfilment: shipped"),
        ("cancel bob --restock-shipped yes", 0, "is cancelled"),
        ("cancel ada", 1, "--restock-shipped"),
    ] {
        run(cluster, line).await.expect(status).says(words);
    }
    at_terminal(cluster, "cancel ada", "n").await.expect(0).says("3 shipped: are they back");
    assert_eq!(stock(cluster, "MUG").await, json!({"main": 95, "berlin": 9}));
    run(cluster, "ship ada").await.expect(1).says("the order is cancelled");
    run(cluster, "shop --shipments no").await.expect(0);
    run(cluster, "orders ada").await.says("shipment 2 of");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changes_of_locations_and_withdrawals_say_what_they_touch() {
    let cluster = &mug_shop("ctl-location-changes").await;
    at_terminal(cluster, "location set berlln", "").await.expect(1).says("there is no location berlln");
    run(cluster, "location set berlln").await.expect(0).says("this adds it");
    run(cluster, "location add berlin").await.expect(0).says("exists");
    run(cluster, "transfer 1x7 --from main --to berlin").await.expect(0);
    run(cluster, "location remove berlin").await.expect(1).says("item 1");
    let shop = Shop::new(cluster);
    shop.warm("/v1/items/1").await;
    run(cluster, "location set main --sells never").await.expect(0);
    assert_eq!(shop.get("/v1/items/1").await.json()["quantity"], 7);
    run(cluster, "add --title Pan --topic Home --cost 1 --quantity 4 --sku PAN").await.expect(0);
    run(cluster, "buy sku:PAN").await.expect(1);
    assert_eq!(stock(cluster, "PAN").await, json!({"main": 4}));
    run(cluster, "buy 1x2").await.expect(0).says("1x2 at berlin");
    run(cluster, "withdraw 1").await.expect(0).says("left to ship: 2");
}
