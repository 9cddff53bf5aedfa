//! Which location a count is for, and whether it includes sold units.

use reqwest::Method;
use serde_json::{Value, json};
use tests::{Client, Request, TestCluster, shop::Shop};

use crate::{
    at_terminal, run,
    warehouse::{empty_store, file, stock},
};

/// It has shipments, the empty location berlin, and 100 units of item 1 at main.
pub async fn mug_shop(name: &str) -> TestCluster {
    let cluster = empty_store(name).await;
    for line in [
        "add --title =Mug --topic Home --cost 900 --quantity 100 --sku MUG",
        "location add berlin --name Kreuzberg",
        "shop --shipments yes",
    ] {
        run(&cluster, line).await.expect(0);
    }
    cluster
}

async fn preview(cluster: &TestCluster, text: &str) -> Value {
    let url = cluster.front() + "/v1/items:preview?existing=update&stock=set";
    Client::new().send(Request::new(Method::POST, url).body(text.to_owned())).await.expect(200).json()
}

async fn import(cluster: &TestCluster, text: &str, options: &str) -> crate::Run {
    run(cluster, &format!("import {} --existing update --stock set{options}", file(cluster, "count.csv", text))).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_counts_the_location_that_it_names() {
    let cluster = &mug_shop("ctl-count-location").await;
    let files = [
        ("SKU,Location,Quantity\nMUG,@,#\n", ""),
        ("source_code,sku,status,quantity\n@,MUG,1,#\n", ""),
        ("SKU,Name,Warehouse,Qty\nMUG,=Mug,@,#\n", ""),
        ("item_number,title,topic,cost,quantity,location\n1,=Mug,Home,900,#,@\n", ""),
        ("item_number,title,topic,cost,quantity,branch\n1,=Mug,Home,900,#,@\n", ""),
        ("sku,on_shelf:@\nMUG,#\n", ""),
        ("SKU,Qty\nMUG,#\n", " --location @"),
        ("SKU,Location,Quantity\nMUG,main,1\nMUG,@,#\n", " --location @"),
        ("sku,on_hand:main,on_hand:@\nMUG,1,#\n", " --location @"),
    ];
    for (units, (text, options)) in (1_u64..).zip(files) {
        let at = |name: &str| [text, options].map(|text| text.replace('@', name).replace('#', &units.to_string()));
        let ([unknown, unknown_options], [text, options]) =
            (at("berlln"), at(if units == 3 { "Kreuzberg" } else { "berlin" }));
        import(cluster, &unknown, &unknown_options).await.expect(1).says("no location \"berlln\"");
        if options.is_empty() {
            assert_ne!(preview(cluster, &unknown).await["choices"], json!([]), "{text}");
            assert_eq!(
                preview(cluster, &text).await["requests"][0]["body"]["counts"][0]["location"],
                "berlin",
                "{text}"
            );
        }
        import(cluster, &text, &options).await.expect(0);
        assert_eq!(stock(cluster, "MUG").await, json!({"main": 100, "berlin": units}), "{text}");
    }
    import(cluster, "SKU,Name,Price,Location,Qty\nPAN,Pan,9,Shop 7,3\n", " --into berlin").await.expect(0);
    assert_eq!(stock(cluster, "PAN").await, json!({"berlin": 3}));
    import(cluster, "SKU,Lager,Qty\nPAN,main,1\nPAN,berlin,2\n", "").await.expect(0);
    assert_eq!(stock(cluster, "PAN").await, json!({"main": 1, "berlin": 2}));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unclear_count_asks_a_person_and_refuses_a_program() {
    const FILES: [&str; 2] = ["SKU,Qty\nMUG,5\n", "item_number,title,topic,cost,quantity\n1,=Mug,Home,900,6\n"];
    let cluster = &mug_shop("ctl-count-unclear").await;
    let shop = Shop::new(cluster);
    let count = json!({"counts": [{"sku": "MUG", "on_hand": 4}]});
    run(cluster, "buy 1x2").await.expect(0);
    for text in FILES {
        let line = format!("import {} --existing update --stock set", file(cluster, "count.csv", text));
        at_terminal(cluster, &line, "").await.expect(1).says("b) if sold units were left out");
        run(cluster, &line).await.expect(1).says("--count without-committed");
        assert_eq!(preview(cluster, text).await["choices"][0]["value"], "on-shelf");
    }
    assert_eq!(shop.post("/v1/stock:batch", count).await.expect(409).json()["type"], "/problems/count-unclear");
    run(cluster, "set-stock 1 3").await.expect(1).says("--without-committed");
    for (answers, status, free) in [("", 1, 98), ("y\ny", 0, 1), ("n\ny", 0, 3)] {
        at_terminal(cluster, "set-stock sku:MUG 3", answers).await.expect(status).says("does your count include them?");
        assert_eq!(shop.stock(1).await, free);
    }
    for (units, text) in (5..).zip(FILES) {
        assert_eq!(preview(cluster, text).await["requests"], json!([]));
        import(cluster, text, "").await.expect(1).says("--count on-shelf");
        for (kind, free) in [(" --count on-shelf", units - 2), (" --count without-committed", units)] {
            import(cluster, text, kind).await.expect(0);
            assert_eq!(shop.stock(1).await, free);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_count_sheet_imports_back_and_undoes_no_shipment() {
    let cluster = &mug_shop("ctl-count-sheet").await;
    for line in ["add-stock 1 5 --location berlin", "buy 1x2 --location berlin --key ada"] {
        run(cluster, line).await.expect(0);
    }
    run(cluster, "list --location berlin --max-quantity 3 --in-stock").await.says("Mug");
    run(cluster, "list --location main --max-quantity 3").await.says("no items");
    run(cluster, "export --location bonn").await.expect(1);
    let sheet = run(cluster, "export --location berlin").await.expect(0).out;
    let revision = sheet.rsplit(',').nth(2).expect("a cell");
    let header = "item_number,sku,label,sheet_revision,expected,on_shelf:berlin";
    assert_eq!(sheet, format!("{header}\n1,MUG,\"'=Mug\",{revision},5,5\n"));
    assert_eq!(Shop::new(cluster).get("/v1/items:export?location=berlin").await.text(), sheet);
    let counted = format!("import {}", file(cluster, "sheet.csv", &sheet.replace(",5,5", ",5,4")));
    for _ in 0..2 {
        run(cluster, &counted).await.expect(0);
    }
    let second = run(cluster, "export --location berlin").await.expect(0).out;
    let previewed = preview(cluster, &second.replace(",4,4", ",4.0,9.0")).await["requests"][0]["body"].take();
    run(cluster, "ship ada").await.expect(0);
    assert_eq!(Shop::new(cluster).post("/v1/stock:batch", previewed).await.json()["type"], "/problems/stock-changed");
    run(cluster, &counted).await.expect(1).says("from 5 to 2");
    import(cluster, &sheet, "").await.expect(0).says("unedited rows");
    assert_eq!(stock(cluster, "MUG").await, json!({"main": 100, "berlin": 2}));
}
