//! Units that are owed or promised: in counts, deliveries and exports.

use reqwest::Method;
use serde_json::{Value, json};
use tests::{Client, Request, TestCluster, shop::Shop};

use crate::{
    at_terminal,
    counting::mug_shop,
    run,
    warehouse::{empty_store, file, stock},
};

/// The quantity, and the units that are on the shelf, promised and owed.
pub async fn figures(cluster: &TestCluster, item: &str) -> [u64; 4] {
    let item = run(cluster, &format!("show {item} -o json")).await.expect(0).document();
    ["quantity", "on_shelf", "promised", "owed"].map(|name| item[name].as_u64().unwrap_or(0))
}

/// Runs each line, and checks its exit status and some of its words.
pub async fn run_all(cluster: &TestCluster, lines: &[(&str, i32, &str)]) {
    for (line, status, words) in lines {
        run(cluster, line).await.expect(*status).says(words);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_short_count_is_refused_skipped_or_owed() {
    let cluster = &mug_shop("ctl-shortage").await;
    run(cluster, "add --title Pan --topic Home --cost 1 --quantity 4").await.expect(0);
    run(cluster, "buy 1x3").await.expect(0);
    let sheet = run(cluster, "export --location main").await.expect(0).out;
    let sheet = sheet.replace("100,100", "100,2").replace("4,4", "4,6");
    let import = format!("import {}", file(cluster, "sheet.csv", &sheet));
    run(cluster, &import).await.expect(1).says("--accept-shortage").says("--bad-rows skip");
    run(cluster, &format!("{import} --bad-rows skip")).await.expect(0).says("line 2: 2 counted, but 3 sold");
    assert_eq!([figures(cluster, "1").await, figures(cluster, "2").await], [[97, 100, 0, 0], [6, 6, 0, 0]]);
    run(cluster, &format!("{import} --bad-rows skip --accept-shortage")).await.expect(0);
    assert_eq!(figures(cluster, "1").await, [0, 2, 0, 1]);
    assert_eq!(run(cluster, "list --owed -o json").await.expect(0).document()["owed"], 1);
    run_all(
        cluster,
        &[
            ("export --location main", 0, ",2,2\n2,,Pan,"),
            ("set-stock 1 1 --on-shelf", 1, "--accept-shortage"),
            ("set-stock 1 1 --on-shelf --accept-shortage --if-on-shelf 2", 0, "owed      2"),
            ("set-stock sku:MUG 0 --on-shelf --accept-shortage --if-on-shelf 1", 0, "owed at main: 3"),
            ("journal --kind owed", 0, "owed +1"),
            ("change 1 --on-sale no", 0, "on sale"),
            ("list --owed", 0, "(3 owed)"),
            ("add-stock 1 5", 0, "quantity  2"),
            ("show 1", 0, "sellable  0"),
        ],
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn units_are_promised_delivered_and_taken_back() {
    let cluster = &mug_shop("ctl-promised").await;
    run_all(
        cluster,
        &[
            ("set-stock 1 0 --on-shelf --if-on-shelf 100", 0, "quantity  0"),
            ("add-stock 1 10 --promised", 0, "promised  10"),
            ("buy 1x6 --key ada", 0, "unshipped"),
            ("ship ada", 1, "promised or owed"),
            ("list --promised", 0, "(10 promised)"),
            ("journal --kind promised", 0, "promised +10"),
            ("set-stock 1 3 --without-committed", 1, "--on-shelf"),
            ("add-stock 1 1 --arrived yes", 0, "promised  9"),
            ("add-stock 1 1 --arrived yes", 0, "promised  8"),
            ("add-stock 1 1", 1, "--arrived yes or no"),
            ("add-stock 1 -1 --promised", 0, "promised  7"),
        ],
    )
    .await;
    at_terminal(cluster, "add-stock 1 1", "n").await.expect(0).says("7 are promised");
    assert_eq!(figures(cluster, "1").await, [4, 3, 7, 0]);
    run(cluster, "add-stock 1 -7 --promised").await.expect(1).says("--accept-shortage");
    run(cluster, "add-stock 1 -7 --promised --accept-shortage").await.expect(0);
    assert_eq!(figures(cluster, "1").await, [0, 3, 0, 3]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_export_with_main_closed_imports_as_its_goods_alone() {
    let (cluster, copy) = &tokio::join!(mug_shop("ctl-export-goods"), empty_store("ctl-export-goods-copy"));
    for line in [
        "add --title Pan --topic Home --cost 1 --quantity 0 --sku PAN",
        "add-stock 1 7 --promised",
        "add-stock 1 2 --location berlin",
        "add-stock 1 5 --location berlin --promised",
        "hold 1x6 --location berlin",
        "add-stock 2 3 --location berlin",
        "hold 2x3",
        "set-stock 2 1 --on-shelf --location berlin --accept-shortage --if-on-shelf 3",
        "location set main --sells never",
    ] {
        run(cluster, line).await.expect(0);
    }
    let export = run(cluster, "export").await.expect(0).out;
    assert!(
        export.contains(",promised,owed,exported_state\n") && export.contains(",12,0,s") && export.contains(",0,2,s"),
        "{export}"
    );
    let before = [figures(cluster, "1").await, figures(cluster, "2").await];
    run(cluster, &format!("import {} --existing update --stock set", file(cluster, "all.csv", &export)))
        .await
        .expect(0);
    assert_eq!([figures(cluster, "1").await, figures(cluster, "2").await], before);
    let served = Shop::new(cluster).get("/v1/items:export").await.text();
    let has_debt = served.contains(",0,2,s") && served.ends_with(",,,true,false\n");
    assert!(served.contains(",promised,owed,exported_state,unsold:") && has_debt, "{served}");
    let preview = Request::new(Method::POST, copy.front() + "/v1/items:preview").body(served);
    let preview: Value = Client::new().send(preview).await.expect(200).json();
    assert_eq!(preview["requests"][1]["path"], "/v1/locations/main", "{preview}");
    assert_eq!(preview["requests"][2]["body"]["items"][0]["quantity"], 100, "{preview}");

    let import = format!("import {}", file(copy, "all.csv", &export));
    run(copy, &import)
        .await
        .expect(0)
        .says("promised units, which are not")
        .says("owed units, which are not")
        .says("main sells never");
    assert_eq!(
        [stock(copy, "MUG").await, stock(copy, "PAN").await],
        [json!({"main": 100, "berlin": 2}), json!({"berlin": 1})]
    );
    assert_eq!(figures(copy, "1").await[0], 2);
    run(copy, "location set main --sells always").await.expect(0);
    run(copy, &format!("{import} --existing keep")).await.expect(1).says("main sells always in the store");
    an_upload_leaves_out_what_is_kept_for_a_debt(cluster, copy).await;
}

/// Sends the requests of a preview, as the Admin view does.
async fn an_upload_leaves_out_what_is_kept_for_a_debt(cluster: &TestCluster, copy: &TestCluster) {
    for line in [
        "location set main --sells always",
        "add --title Pot --topic Home --cost 1 --quantity 0 --sku POT",
        "channel report etsy 1 sku:POT x2 --location main --order-version 1",
        "add-stock sku:POT 5 --location berlin",
    ] {
        run(cluster, line).await.expect(0);
    }
    let served = Shop::new(cluster).get("/v1/items:export?for=spreadsheets&prices=point").await.text();
    let preview = Request::new(Method::POST, copy.front() + "/v1/items:preview?existing=keep").body(served);
    let preview: Value = Client::new().send(preview).await.expect(200).json();
    assert!(preview["warnings"].to_string().contains("2 of 5 left out, which leaves 3 to sell"), "{preview}");
    for request in preview["requests"].as_array().expect("requests") {
        Shop::new(copy).post(request["path"].as_str().expect("a path"), request["body"].clone()).await.expect(200);
    }
    assert_eq!(stock(copy, "POT").await, json!({"berlin": 3}));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_export_offers_neither_what_an_untracked_item_has_sold_nor_a_kit_with_a_withdrawn_part() {
    let (cluster, copy) = &tokio::join!(mug_shop("ctl-export-unsold"), empty_store("ctl-export-unsold-copy"));
    for line in [
        "add --title Lid --topic Home --cost 1 --quantity 9 --sku LID",
        "add --title Set --topic Home --cost 1 --sku SET --parts MUG;LID",
        "withdraw 2",
        "add-stock 1 5 --location berlin",
        "change 1 --tracked no",
        "channel report till 1 sku:MUG x4 --shipped --location main --order-version 1",
        "channel report till 2 sku:MUG x3 --shipped --location berlin --order-version 1",
    ] {
        run(cluster, line).await.expect(0);
    }
    let shown = run(cluster, "show 1").await.expect(0).out;
    assert!(shown.contains("unsold    98;"), "{shown}");
    let export = run(cluster, "export").await.expect(0).out;
    let served = Shop::new(cluster).get("/v1/items:export").await.text();
    for text in [&export, &served] {
        assert!(text.contains(",96 of 100") && text.contains(",2 of 5"), "{text}");
    }
    let import = format!("import {} --existing update --stock set", file(cluster, "all.csv", &export));
    run(cluster, &import).await.expect(0).says("kits with a withdrawn part");
    assert_eq!(run(cluster, "export").await.expect(0).out, export);

    let import = format!("import {}", file(copy, "all.csv", &served));
    run(copy, &import).await.expect(0).says("98 instead of 105").says("imported without parts and not on sale");
    run(copy, "buy sku:SET").await.expect(1);
    run(cluster, "change 1 --tracked yes").await.expect(0);
    // The copy was added untracked, so it needs a count.
    run(copy, "change 1 --tracked yes").await.expect(1).says("--track");
    assert_eq!(stock(copy, "MUG").await, json!({"main": 96, "berlin": 2}));
    run(copy, "set-stock 1 96 --location main --track --also berlin=2 --overwrite").await.expect(0);
    for store in [cluster, copy] {
        run(store, "buy 1x99").await.expect(1).says("98 left");
        assert_eq!(stock(store, "MUG").await, json!({"main": 96, "berlin": 2}));
    }
}
