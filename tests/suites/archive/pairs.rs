//! One shop that uses every feature, through the loss of its archiver, a wrong import, an erasure and a recovery to
//! before these. `tests/pairs.md` has the pairs.

mod conditions;
mod deliveries;

use std::sync::{Arc, Mutex};

use cluster_config::launch::ARCHIVER;
use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{
    Client, Options, Request, TestCluster,
    archive::{TestArchive, guard},
    eventually,
    receiver::{Reaction, Receiver},
    shop::Shop,
};

use crate::support;

const FILE: &str = "sku,title,price,on_hand:main,on_hand:north\nPRINT,Signed print,100.00,1,1\nMUG,Mug,9.00,5,5\n";
const OTHER_FILE: &str =
    "sku,title,price,on_hand:main\nSET,Mug and tea set,5.00,1\nLID,Mug lid,2.00,1\nLAMP,Lamp,30.00,3\n";

async fn write(cluster: &TestCluster, method: Method, path: &str, key: &str, body: Value) -> Value {
    let request = Request::new(method, cluster.front() + path).header("content-type", "application/json");
    let request = request.header("idempotency-key", key).body(body.to_string());
    let answer = eventually("a definite response", || async {
        let answer = Client::new().send(request.clone()).await;
        if answer.status == 503 { Err(answer.text()) } else { Ok(answer) }
    })
    .await;
    assert!(answer.status < 300, "{path}: {answer:?}");
    answer.json()
}

async fn post(cluster: &TestCluster, path: &str, key: &str, body: Value) -> Value {
    write(cluster, Method::POST, path, key, body).await
}

async fn preview(cluster: &TestCluster, query: &str, file: &str) -> Value {
    let request =
        Request::new(Method::POST, format!("{}/v1/items:preview?{query}", cluster.front())).body(file.to_owned());
    Client::new().send(request).await.expect(200).json()
}

/// As the page does it.
async fn import(cluster: &TestCluster, key: &str, query: &str, file: &str) {
    let preview = preview(cluster, query, file).await;
    assert_eq!(preview["errors"], json!([]));
    for (n, step) in preview["requests"].as_array().unwrap().iter().enumerate() {
        let [method, path] = ["method", "path"].map(|member| step[member].as_str().unwrap());
        write(cluster, method.parse().unwrap(), path, &format!("{key}-{n}"), step["body"].clone()).await;
    }
}

async fn read(cluster: &TestCluster, path: &str) -> Value {
    eventually(path, || async {
        let answer = Shop::new(cluster).get(path).await;
        if answer.status == 200 { Ok(answer.json()) } else { Err(answer.text()) }
    })
    .await
}

/// The SKUs that a search finds, the best match first.
async fn ranked(cluster: &TestCluster, query: &str) -> Value {
    let page = read(cluster, &format!("/v1/items?match=fuzzy&sort=relevance&{query}")).await;
    page["items"].as_array().unwrap().iter().map(|item| item["sku"].clone()).collect()
}

/// A client whose token has only the right `stock`.
struct Packer<'a> {
    cluster: &'a TestCluster,
    token: String,
}

impl Packer<'_> {
    async fn send(&self, method: Method, path: &str, body: impl ToString, status: u16) -> Value {
        let request = Client::new().http().request(method, self.cluster.front() + path).bearer_auth(&self.token);
        let response = request.header("content-type", "application/json").body(body.to_string()).send().await.unwrap();
        let (found, document) = (response.status().as_u16(), response.json::<Value>().await.unwrap());
        assert_eq!(found, status, "{path}: {document}");
        document
    }

    /// Imports a file that takes one request, which must get `status`.
    async fn import(&self, file: &str, status: u16) {
        let preview = self.send(Method::POST, "/v1/items:preview?existing=update&stock=set", file, 200).await;
        let step = &preview["requests"][0];
        let [method, path] = ["method", "path"].map(|field| step[field].as_str().unwrap());
        self.send(method.parse().unwrap(), path, &step["body"], status).await;
    }
}

/// A correction serves a waiting list only if it frees a unit that is on sale, and then in the order of the list.
async fn correct_while_customers_wait(cluster: &TestCluster, packer: &Packer<'_>) {
    let (lamp, customers) = (json!([{"sku": "LAMP", "quantity": 1}]), ["fay", "gus", "hal"]);
    write(cluster, Method::PUT, "/v1/locations/till", "till", json!({"sells": "when-named"})).await;
    packer.send(Method::PATCH, "/v1/items/sku:LAMP", json!({"add_quantity": 5, "location": "till"}), 200).await;
    post(cluster, "/v1/orders", "eve", json!({"lines": [{"sku": "LAMP", "quantity": 2}]})).await;
    post(cluster, "/v1/orders/eve/shipments", "lamps", json!({})).await;
    // Nobody can wait unless a unit is held.
    post(cluster, "/v1/holds", "ivy", json!({"lines": lamp, "seconds": 3600})).await;
    for customer in customers {
        post(cluster, "/v1/holds", customer, json!({"lines": lamp, "customer": customer, "wait": true})).await;
    }
    let assert_served = async |served: usize, available: u64| {
        for (position, customer) in customers.iter().enumerate() {
            wait_for_hold(cluster, customer, if position < served { "held" } else { "waiting" }).await;
        }
        let stock = read(cluster, "/v1/items/sku:LAMP/stock?read=linearizable").await;
        assert_eq!(json!([stock["held"], stock["available"]]), json!([1 + served, available]));
        let in_stock = if available > 0 { json!(["LAMP"]) } else { json!([]) };
        assert_eq!(ranked(cluster, "q=lamps&in_stock=true").await, in_stock);
    };
    for (path, body, served) in [
        ("/v1/orders/eve/shipments/1/cancel", json!({}), 0),
        ("/v1/orders/eve/reallocations", json!({"to": "till", "lines": lamp, "restock": false}), 0),
        ("/v1/orders/eve/reallocations", json!({"to": "till"}), 1),
        ("/v1/transfers", json!({"from": "till", "to": "main", "lines": lamp}), 2),
    ] {
        packer.send(Method::POST, path, body, 200).await;
        assert_served(served, 0).await;
    }
    write(cluster, Method::PUT, "/v1/locations/till", "till-sells", json!({"sells": "always"})).await;
    assert_served(3, 1).await;
}

async fn wait_for_hold(cluster: &TestCluster, key: &str, state: &str) {
    eventually(&format!("{key} is {state}"), || async {
        let hold = read(cluster, &format!("/v1/holds/{key}")).await;
        if hold["state"] == state { Ok(()) } else { Err(hold) }
    })
    .await;
}

/// The drill replays the log, and compares the result with the replica's state hash.
async fn drill(archive: &TestArchive, cluster: &TestCluster) {
    cluster.wait_archived().await.unwrap();
    let key = archive.key().display().to_string();
    let arguments = ["verify", "--all", "--identity", &key];
    support::assert_ctl(archive, cluster, &arguments, 0, "the state hash was the replicas'").await;
}

async fn assert_past_stock(cluster: &TestCluster) {
    let journal = read(cluster, "/v1/journal?limit=1000&read=linearizable").await;
    Shop::new(cluster).assert_past_stock_follows(journal["entries"].as_array().unwrap()).await;
}

/// What a recovery must bring back.
async fn facts(cluster: &TestCluster) -> Value {
    json!([
        read(cluster, "/v1/items/sku:MUG/stock?read=linearizable").await["locations"],
        read(cluster, "/v1/items/sku:MUG").await["cost"],
        read(cluster, "/v1/items?q=mugs&match=fuzzy&sort=-cost").await["items"][0]["sku"],
        read(cluster, "/v1/orders?fulfilment=unshipped&location=north").await["orders"][0]["to_ship"],
        read(cluster, "/v1/orders/ada").await["references"],
        read(cluster, "/v1/orders?shipment_reference=2Z").await["orders"][0]["shipments"].as_array().unwrap(),
        read(cluster, "/v1/holds/cy").await["lines"],
        read(cluster, "/v1/items/sku:LAMP/stock?read=linearizable").await["locations"],
        ranked(cluster, "q=mug").await,
        read(cluster, "/v1/sales").await["total"],
        read(cluster, "/v1/stock").await["rows"],
        read(cluster, "/v1/shop").await,
    ])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_with_all_features_is_recovered_to_before_a_wrong_import() {
    let events = Arc::new(Mutex::new(Vec::new()));
    let received = events.clone();
    let receiver = Receiver::start(move |delivery| {
        received.lock().unwrap().extend(delivery.events());
        Reaction::Status(204)
    })
    .await;
    let arrives = async |kind: &str| {
        let find = || events.lock().unwrap().iter().find(|event: &&Value| event["type"] == kind).cloned();
        eventually(kind, || async { find().ok_or("it has not come") }).await
    };
    let mut archive = TestArchive::new();
    archive.environment.push(("CATALOG_STORE_TAKE_TURNS", "true".to_owned()));
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n").webhooks_to(&receiver.address);
    let (cluster, token) = TestCluster::start_after("archive-pairs", archive.add_to(options.secure()), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "packer", &[Right::Stock], None, None).unwrap()
    })
    .await;
    let cluster = &cluster;
    let packer = Packer { cluster, token };
    archive.start(cluster).unwrap();
    cluster.wait_archived().await.unwrap();
    let standby =
        archive.command("catalogctl").args(["-c", &cluster.cluster.selector, "archive", "run"]).spawn().unwrap();
    guard(cluster, "standby", standby.id().unwrap()).unwrap();
    write(cluster, Method::PATCH, "/v1/shop", "shop", json!({"currency": "EUR", "shipments": true, "low_stock": 1}))
        .await;
    post(cluster, "/v1/webhooks", "erp", json!({"url": receiver.url("/"), "types": ["*"]})).await;
    import(cluster, "first", "locations=all", FILE).await;
    import(cluster, "other", "locations=all", OTHER_FILE).await;
    assert_eq!(ranked(cluster, "q=mug").await, json!(["MUG", "LID", "SET"]));

    // An order at its own price from a second location, partly shipped.
    let lines = json!([{"sku": "MUG", "quantity": 3, "unit_cost": 700}]);
    let order = json!({"lines": lines, "customer": "erased-ada", "locations": ["north"]});
    post(cluster, "/v1/orders", "ada", order.clone()).await;
    post(
        cluster,
        "/v1/orders/ada/shipments",
        "parcel",
        json!({"lines": [{"sku": "MUG", "quantity": 1}], "reference": "1Z"}),
    )
    .await;
    assert_eq!(arrives("order.placed").await["data"]["lines"][0]["unit_cost"], 700);
    arrives("order.shipped").await;

    // Each correction has its event.
    post(cluster, "/v1/orders/ada/shipments", "wrong-parcel", json!({})).await;
    for (method, path, body, event) in [
        (Method::POST, "orders/ada/shipments/2/cancel", json!({}), "order.shipment_cancelled"),
        (Method::PATCH, "orders/ada/shipments/1", json!({"reference": "2Z"}), "order.shipment_changed"),
        (Method::PUT, "locations/north", json!({"sells": "never"}), "stock.set_aside"),
        (Method::POST, "orders/ada/reallocations", json!({"to": "main"}), "order.reallocated"),
        (Method::PUT, "locations/north", json!({"sells": "always"}), "stock.put_on_sale"),
        (Method::PATCH, "items/sku:MUG", json!({"requires_shipping": false}), "item.shipping_changed"),
    ] {
        write(cluster, method, &format!("/v1/{path}"), event, body).await;
        arrives(event).await;
    }
    post(cluster, "/v1/orders/ada/reallocations", "back", json!({"to": "north"})).await;
    correct_while_customers_wait(cluster, &packer).await;
    assert_eq!(arrives("stock.transferred").await["data"]["by"], "packer");
    cluster.wait_archived().await.unwrap();
    let lost_segment = support::files(&archive.objects(), "log").pop().unwrap();

    // A place keeps its own price until an import brings its unit, at a second location and at another list price.
    post(cluster, "/v1/holds", "bob", json!({"lines": [{"sku": "PRINT", "quantity": 2}], "seconds": 3600})).await;
    for customer in ["cy", "di"] {
        let place =
            json!({"lines": [{"sku": "PRINT", "quantity": 1, "unit_cost": 8000}], "customer": customer, "wait": true});
        assert_eq!(post(cluster, "/v1/holds", customer, place).await["state"], "waiting");
    }
    let before = facts(cluster).await;
    let (cursor, point) =
        (read(cluster, "/v1/items:changes").await["next"].take(), cluster.wait_archived().await.unwrap());

    // The standby must mend the archive, and add all that happens while it takes over.
    cluster.kill(ARCHIVER).await;
    std::fs::remove_file(lost_segment).unwrap();
    import(
        cluster,
        "wrong",
        "locations=all&existing=update&stock=set&count=without-committed",
        &FILE.replace("Mug,9.00,5,5", "Cup,0.09,50,50").replace("100.00,1,1", "120.00,1,2"),
    )
    .await;
    assert_eq!(ranked(cluster, "q=mug").await, json!(["LID", "SET", "MUG"]), "only its SKU still has the word");
    wait_for_hold(cluster, "cy", "held").await;
    let bought = post(cluster, "/v1/holds/cy/order", "cy-pays", json!({})).await;
    assert_eq!((&bought["total"], &bought["to_ship"][0]["location"]), (&json!(8000), &json!("north")));
    let changed = read(cluster, &format!("/v1/items:changes?after={}", cursor.as_str().unwrap())).await;
    assert_eq!(changed["items"].as_array().unwrap().len(), 2);
    write(cluster, Method::PATCH, "/v1/orders/ada/shipments/1", "lost", json!({"reference": null})).await;
    cluster.ctl(&["erase-customer", "erased-ada"]).await;
    let erased = read(cluster, "/v1/orders?fulfilment=unshipped").await["orders"][0].take();
    assert_eq!(
        (&erased["erased"], &erased["to_ship"][0]["quantity"], &erased["total"]),
        (&json!(true), &json!(2), &json!(2100))
    );
    let sheet = Shop::new(cluster).get("/v1/items:export?location=north").await.expect(200).text();
    // The import has found a surplus since, but its figures do not include that parcel.
    let cancel = "/v1/orders/ada/shipments/1/cancel";
    assert_eq!(packer.send(Method::POST, cancel, json!({}), 409).await["type"], "/problems/counted-since");
    let corrected = packer.send(Method::POST, cancel, json!({"restock": true}), 200).await;
    assert_eq!(json!([corrected["erased"], corrected["to_ship"][0]["quantity"]]), json!([true, 3]));
    // That unit is on the shelf again, so a sheet from before is out of date.
    let outdated = preview(cluster, "existing=update&stock=set", &sheet.replace("52,52", "52,40")).await;
    assert!(outdated["errors"].to_string().contains("from 52 to 53"), "{outdated}");
    arrives("stock.counted").await;

    // The feed tells of a correction that changes a quantity.
    let after = read(cluster, "/v1/items:changes").await["next"].take();
    packer.send(Method::POST, "/v1/orders/ada/reallocations", json!({"to": "main", "restock": false}), 200).await;
    let changed = read(cluster, &format!("/v1/items:changes?after={}", after.as_str().unwrap())).await;
    assert_eq!(changed["items"][0]["quantity"], 97);

    // A packer imports counts, but no prices.
    packer.import("sku,on_shelf:main\nLID,7\n", 200).await;
    packer.import("sku,price\nLID,0.01\n", 403).await;
    let lid = read(cluster, "/v1/items/sku:LID").await;
    assert_eq!(json!([lid["quantity"], lid["cost"]]), json!([7, 200]));
    assert_past_stock(cluster).await;
    drill(&archive, cluster).await;

    let (backup, _) = archive.recover(&["--until", &point.to_string()]).await.unwrap();
    cluster.replace_with(&backup).await.unwrap();
    assert!(!json!(*events.lock().unwrap()).to_string().contains("erased-ada"));
    events.lock().unwrap().clear();
    let mut restored = facts(cluster).await;
    let shop = restored.as_array_mut().unwrap().last_mut().unwrap();
    assert_eq!(shop.as_object_mut().unwrap().remove("closed"), Some(json!(true)));
    assert_eq!(restored, before);
    Shop::new(cluster).get(&format!("/v1/items:changes?after={}", cursor.as_str().unwrap())).await.expect(410);
    let retried = post(cluster, "/v1/orders", "ada", order).await;
    assert_eq!(
        (&retried["erased"], &retried["customer"], &retried["total"]),
        (&json!(true), &Value::Null, &json!(2100))
    );
    assert_eq!(read(cluster, "/v1/webhooks/erp").await["paused_by"], "restore");
    assert_eq!(ranked(cluster, "q=print").await, json!(["PRINT"]));
    packer.send(Method::PATCH, "/v1/shop", json!({"closed": false}), 403).await;
    packer.send(Method::POST, "/v1/orders/eve/shipments", json!({}), 503).await;
    assert_eq!(read(cluster, "/v1/journal?kind=transfer").await["entries"][0]["by"], "packer");

    // A delivery serves nobody yet: the shop has still to enter what was paid after the recovery point.
    packer.send(Method::PATCH, "/v1/items/sku:PRINT", json!({"add_quantity": 1, "location": "main"}), 200).await;
    assert_eq!(read(cluster, "/v1/holds/cy?read=linearizable").await["state"], "waiting");
    assert_eq!(*events.lock().unwrap(), [Value::Null; 0]);
    write(cluster, Method::PATCH, "/v1/webhooks/erp", "resume", json!({"paused": false})).await;
    arrives("store.restored").await;
    // The last writes come after the new history's base, so that the drill has some to replay.
    cluster.wait_archived().await.unwrap();
    assert_eq!(post(cluster, "/v1/orders/ada/shipments?lost=true", "rest", json!({})).await["fulfilment"], "shipped");
    cluster.reopen().await;
    wait_for_hold(cluster, "cy", "held").await;
    assert_eq!(packer.send(Method::POST, "/v1/orders/eve/shipments", json!({}), 200).await["fulfilment"], "shipped");
    assert_past_stock(cluster).await;
    drill(&archive, cluster).await;
}
