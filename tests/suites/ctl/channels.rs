//! The orders of other channels, and the questions and warnings about returns and shipments.

use crate::{
    at_terminal,
    counting::mug_shop,
    ctl, run,
    shortages::{figures, run_all},
    warehouse::file,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_order_of_a_channel_is_reported_read_and_found() {
    let cluster = &mug_shop("ctl-channels").await;
    run_all(
        cluster,
        &[
            ("channel report etsy 1042 sku:MUG x101@50 sku:PAN --order-version 2", 0, "unmatched: 1 of sku:PAN"),
            ("show 1", 0, "owed      1"),
            ("channel report etsy 1042 1 --order-version 1", 0, "the newer version 2"),
            ("channel report etsy 1042 1 --order-version 2", 1, "a higher version"),
            ("channel show etsy 1042", 0, "total €50.50"),
            ("channel show ebay 1042", 1, "order"),
            ("orders --unmatched", 0, "etsy 1042; unmatched lines: 1"),
            ("channel report etsy 1042 sku:MUG x101@50 --order-version 3 --cancelled", 0, "state: cancelled"),
            ("orders --unmatched", 0, "no orders"),
            ("hold 1x2 --channel web --key ada", 0, "channel: web"),
            ("buy --hold ada", 0, "channel: web"),
            ("buy 1 --channel till --shipped --note private --key bob", 0, "channel: till"),
            ("journal --channel web", 0, "channel web, committed +2"),
            ("journal --channel web -o csv", 0, ",web,2,0,0"),
            ("erase-order bob", 0, "no note"),
            ("orders bob", 0, "erased"),
            ("erase-order nobody", 1, "order"),
        ],
    )
    .await;
    assert_eq!(run(cluster, "orders --channel till -o json").await.expect(0).document().get("note"), None);
    assert_eq!(run(cluster, "journal --channel till -o json").await.expect(0).document()["channel"], "till");
    assert_eq!(run(cluster, "sales --channel web -o json").await.expect(0).document()["total"]["sold"]["units"], 2);
    let order =
        file(cluster, "order.json", r#"{"version": 1, "lines": [{"sku": "MUG", "quantity": 3, "shipped": 1}]}"#);
    ctl(cluster, &["channel", "report", "ebay", "#1 a+b/c", "--file", &order])
        .await
        .expect(0)
        .says("reference: #1 a+b/c");
    assert_eq!(figures(cluster, "1").await, [94, 98, 0, 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unclear_returns_and_corrections_refuse_a_script_and_ask_a_person() {
    let cluster = &mug_shop("ctl-unclear-returns").await;
    run_all(
        cluster,
        &[
            ("buy 1x9 --key ada", 0, "unshipped"),
            ("ship ada 1x4", 0, "1x5 at main"),
            ("return ada 1 --if-returned 0", 1, "--unshipped"),
            ("return ada 1 --shipped --if-returned 0", 0, "returned: 1x1"),
            ("return ada 1 --shipped --if-returned 0", 1, "--if-returned"),
        ],
    )
    .await;
    assert_eq!(run(cluster, "return ada 1 --shipped").await.expect(0).err, "");
    at_terminal(cluster, "return ada sku:MUG", "").await.expect(1).says("a return of shipped units?");
    at_terminal(cluster, "return ada 1", "n").await.expect(0).says("to ship: 1x4");
    at_terminal(cluster, "return ada 1", "y").await.expect(0).says("to ship: 1x4");
    run_all(
        cluster,
        &[
            ("add-stock 1 5 --location berlin", 0, "quantity"),
            ("buy 1x2 --key bob", 0, "unshipped"),
            ("reallocate bob 1 --to berlin", 0, "1x1 at berlin"),
            ("ship bob --from berlin --key parcel", 0, "to ship: 1x1 at main\n"),
            ("set-stock 1 5 --on-shelf --location berlin --if-on-shelf 4", 0, "berlin"),
        ],
    )
    .await;
    at_terminal(cluster, "shipment cancel bob 1", "").await.expect(1).says("was counted at berlin");
    run_all(
        cluster,
        &[
            ("shipment cancel bob 1", 1, "--restock"),
            ("shipment cancel bob 1 --restock no", 0, "fulfilment: unshipped"),
            ("ship bob --from berlin --key parcel", 0, "use a new --key"),
            ("withdraw 1", 0, "left to ship"),
            ("add --title Mug --topic Home --cost 1 --quantity 5 --sku MUG", 1, "--without-withdrawn"),
            ("add --title Mug --topic Home --cost 1 --quantity 5 --sku MUG --without-withdrawn", 0, "quantity  5"),
            ("set-stock 2 6 --on-shelf --overwrite", 1, "--without-withdrawn"),
        ],
    )
    .await;
}
