//! `/v1/orders`: orders of several lines take all or none, take effect once, and are listed.

use futures::future::join_all;
use serde_json::{Value, json};
use tests::{Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

fn lines(of: &[(u64, u64)]) -> Value {
    let lines: Vec<_> = of.iter().map(|(item, units)| json!({"item_number": item, "quantity": units})).collect();
    json!({ "lines": lines })
}

/// An order takes all its lines. Lines of the same item are added up.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_takes_all_its_lines() {
    let cluster = TestCluster::start("orders", Options::single()).await;
    let shop = Shop::new(&cluster);
    let (one, two) = (shop.own_item(10, 5).await, shop.own_item(3, 5).await);
    for (node, left) in [("frontend-1", 2), ("order-1", 0)] {
        let body = lines(&[(two.number, 1), (one.number, 2), (two.number, 1)]);
        let body = if left == 0 { lines(&[(one.number, 2), (two.number, 1)]) } else { body };
        let placed = shop.post_at(node, "/v1/orders", body).await.expect(201);
        let order = placed.json();
        let id = placed.header("idempotency-key").expect("an id");
        assert_eq!((order["id"].as_str(), order["revision"].as_u64()), (Some(id), Some(placed.revision())));
        assert_eq!(placed.header("location"), Some(format!("/v1/orders/{id}").as_str()));
        assert!(order["time"].as_str().is_some_and(|time| time.starts_with("20") && time.ends_with('Z')), "{order}");
        let units = if node == "order-1" { [2, 1] } else { [2, 2] };
        assert_eq!(order["total"], units[0] * 10 + units[1] * 3);
        let expected = json!([
            {"item_number": one.number, "title": one.title, "quantity": units[0], "unit_cost": 10},
            {"item_number": two.number, "title": two.title, "quantity": units[1], "unit_cost": 3},
        ]);
        assert_eq!(order["lines"], expected);
        // One of them was placed through another server.
        assert_eq!(shop.get(&format!("/v1/orders/{id}?read=linearizable")).await.expect(200).json(), order);
    }
    assert_eq!((shop.stock(one.number).await, shop.stock(two.number).await), (1, 2));
    shop.withdraw(&one).await;
    shop.withdraw(&two).await;
}

/// If one line is out of stock, no line is taken. The refusal names the line and the remaining stock.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_takes_all_lines_or_none() {
    let cluster = TestCluster::start("orders", Options::single()).await;
    let shop = Shop::new(&cluster);
    let (plenty, scarce) = (shop.own_item(1, 50).await, shop.own_item(1, 3).await);
    for node in ["frontend-1", "order-1"] {
        let body = lines(&[(plenty.number, 5), (scarce.number, 4)]);
        let refused = shop.post_at(node, "/v1/orders", body).await.expect(409).json();
        let named = (refused["item_number"].as_u64(), refused["left"].as_u64());
        assert_eq!(named, (Some(scarce.number), Some(3)), "{refused}");
        assert!(refused["type"].as_str().is_some_and(|kind| kind.ends_with("out-of-stock")), "{refused}");
        let unknown = lines(&[(plenty.number, 5), (987_654_321, 1)]);
        shop.post_at(node, "/v1/orders", unknown).await.expect(404);
        let twice = lines(&[(scarce.number, 2), (scarce.number, 2)]);
        shop.post_at(node, "/v1/orders", twice).await.expect(409);
    }
    assert_eq!((shop.stock(plenty.number).await, shop.stock(scarce.number).await), (50, 3));
    let racing = (0..10).map(|_| shop.post("/v1/orders", lines(&[(plenty.number, 5), (scarce.number, 1)])));
    let placed = join_all(racing).await.iter().filter(|answer| answer.status == 201).count();
    assert_eq!(placed, 3);
    assert_eq!((shop.stock(plenty.number).await, shop.stock(scarce.number).await), (35, 0));
    shop.withdraw(&plenty).await;
    shop.withdraw(&scarce).await;
}

/// All servers answer a key with the same order or refusal. The same key with another body is 422.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_is_placed_once_under_its_key() {
    let cluster = TestCluster::start("orders", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(4, 10).await;
    let nodes = ["frontend-1", "order-1", "order-2"];
    for key in [format!("order {}", item.number).replace(' ', "-"), uuid::Uuid::now_v7().to_string()] {
        let mut answers = Vec::new();
        for node in nodes {
            let body = lines(&[(item.number, 2)]);
            answers.push(shop.post_under(&key, node, "/v1/orders", body).await.expect(201));
        }
        assert!(answers.iter().all(|answer| answer.body == answers[0].body), "{answers:?}");
        for node in nodes {
            let refused = shop.post_under(&key, node, "/v1/orders", lines(&[(item.number, 3)])).await.expect(422);
            assert!(refused.text().contains("key-reused"), "{refused:?}");
        }
    }
    assert_eq!(shop.stock(item.number).await, 6);

    let key = format!("refused-{}", item.number);
    shop.post_under(&key, "order-1", "/v1/orders", lines(&[(item.number, 7)])).await.expect(409);
    shop.patch(&format!("/v1/items/{}", item.number), json!({"add_quantity": 10})).await.expect(200);
    let again = shop.post_under(&key, "order-2", "/v1/orders", lines(&[(item.number, 7)])).await;
    assert_eq!(again.status, 409, "the outcome of an id is its first, refusals too: {again:?}");
    assert_eq!(shop.stock(item.number).await, 16);
    shop.withdraw(&item).await;
}

/// A change of cost under a key takes effect once, at all servers of both surfaces.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_update_takes_effect_once_under_its_key() {
    let cluster = TestCluster::start("orders", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(4, 10).await;
    let key = format!("delta-{}", item.number);
    for node in ["frontend-1", "catalog-1", "catalog-2", "catalog-3"] {
        let get = Request::get(format!("{}/update_q/{}/5", cluster.url(node), item.number));
        shop.client.send(get.header("idempotency-key", &key)).await.expect(200);
    }
    assert_eq!(shop.stock(item.number).await, 15);
    shop.withdraw(&item).await;
}

/// A key gets the same answer from another front end, another order server and another leader after the first of each
/// was killed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_keeps_its_outcome_after_all_servers_that_saw_it_are_killed() {
    let cluster = TestCluster::start("key", Options::new().frontends(2)).await;
    let shop = Shop::new(&cluster);
    let order = || lines(&[(1, 2), (2, 1)]);
    let first = shop.post_under("my-order", "frontend-1", "/v1/orders", order()).await.expect(201);
    let (bought, gone) =
        (shop.post_under("my-buy", "frontend-1", "/buy/", json!({"item_number": 7})).await, "frontend-1");
    cluster.kill("leader").await;
    cluster.kill("order-1").await;
    cluster.kill(gone).await;
    let again = eventually("the other front end serves", || async {
        let answer = shop.post_under("my-order", "frontend-2", "/v1/orders", order()).await;
        if answer.status == 503 { Err(answer.text()) } else { Ok(answer) }
    })
    .await
    .expect(201);
    assert_eq!((again.body, again.headers.get("x-revision")), (first.body, first.headers.get("x-revision")));
    let again = shop.post_under("my-buy", "frontend-2", "/buy/", json!({"item_number": 7})).await.expect(200);
    assert_eq!((&again.body, again.revision()), (&bought.body, bought.revision()));
    shop.post_under("my-order", "frontend-2", "/v1/orders", lines(&[(1, 2)])).await.expect(422);
    for (item, left) in [(1, 98), (2, 100), (7, 99)] {
        let read = shop.client.get(format!("{}/v1/items/{item}?read=linearizable", cluster.url("frontend-2"))).await;
        assert_eq!(read.expect(200).json()["quantity"], left, "item {item}");
    }
}

/// Each order of a batch is decided separately and once under its key. A malformed batch places no order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_decides_each_order_separately() {
    let cluster = TestCluster::start("orders", Options::single()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(4, 5).await;
    let one = |units: u64, key: &str| {
        let mut order = lines(&[(item.number, units)]);
        order["idempotency_key"] = json!(format!("{key}-{}", item.number));
        order
    };
    let batch = json!({"orders": [one(2, "a"), one(4, "b"), one(1, "c"), lines(&[(987_654_321, 1)]), one(2, "a")]});
    let first = shop.post("/v1/orders:batch", batch.clone()).await.expect(200);
    let answer = first.json();
    let statuses: Vec<_> = answer["orders"].as_array().unwrap().iter().map(|order| order["status"].as_u64()).collect();
    assert_eq!(statuses, [201, 409, 201, 404, 201].map(Some), "{answer}");
    let orders = &answer["orders"];
    assert_eq!((&orders[1]["problem"]["left"], &orders[0]["order"]), (&json!(3), &orders[4]["order"]), "{answer}");
    assert_eq!((shop.stock(item.number).await, answer["revision"].as_u64()), (2, Some(first.revision())));
    let order = &orders[2]["order"];
    let path = format!("/v1/orders/{}?read=linearizable", order["id"].as_str().unwrap());
    assert_eq!(&shop.get(&path).await.expect(200).json(), order);

    // A repeated order gets its answer again, and a new one in the same batch is placed.
    let again = json!({"orders": [one(2, "a"), one(1, "c"), one(2, "d")]});
    let again = shop.post("/v1/orders:batch", again).await.expect(200).json();
    assert_eq!((&again["orders"][0]["order"], &again["orders"][1]["order"]), (&orders[0]["order"], order), "{again}");
    assert_eq!((&again["orders"][2]["status"], shop.stock(item.number).await), (&json!(201), 0));

    let wrong = json!({"orders": [lines(&[(item.number, 1)]), lines(&[(item.number, 0)])]});
    let refused = shop.post("/v1/orders:batch", wrong).await.expect(422).json();
    assert_eq!(refused["order"], 1, "{refused}");
    shop.get("/v1/orders:batch").await.expect(405);
    shop.withdraw(&item).await;
}

/// The newest orders come first, page by page, from any server. New orders do not move the following pages.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_are_listed_the_newest_first_while_others_are_placed() {
    let cluster = TestCluster::start("newest-orders", Options::new()).await;
    let shop = Shop::new(&cluster);
    let mut placed = Vec::new();
    for _ in 0..5 {
        let order = shop.post("/v1/orders", lines(&[(1, 1)])).await.expect(201).json();
        placed.push(order["id"].as_str().expect("an id").to_owned());
    }
    let ids = |page: &Value| -> Vec<String> {
        let orders = page["orders"].as_array().expect("orders");
        orders.iter().map(|order| order["id"].as_str().expect("an id").to_owned()).collect()
    };
    for (node, order) in
        [("frontend-1", "newest"), ("order-1", "newest"), ("frontend-1", "oldest"), ("order-2", "oldest")]
    {
        let mut expected = placed.clone();
        let (mut seen, mut after) = (Vec::new(), String::new());
        loop {
            let path = format!("/v1/orders?order={order}&limit=2&read=linearizable{after}");
            let page = shop.get_at(node, &path).await.expect(200).json();
            seen.extend(ids(&page));
            let Some(next) = page["next"].as_str() else { break };
            after = format!("&after={next}");
            let new = shop.post("/v1/orders", lines(&[(2, 1)])).await.expect(201).json();
            placed.push(new["id"].as_str().expect("an id").to_owned());
            if placed.len() > 40 {
                break;
            }
        }
        if order == "newest" {
            expected.reverse();
            assert_eq!(seen, expected, "{order} first at {node}");
        } else {
            assert!(seen.starts_with(&expected) && placed.starts_with(&seen), "{order} first at {node}");
        }
    }
    shop.get("/v1/orders?order=cheapest").await.expect(400);
}

/// A buy that is repeated with its key buys once, through any server, also if the tries run at the same time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_does_not_buy_twice() {
    let cluster = TestCluster::start("retry", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(4, 10).await;
    let key = format!("customer-7/{}", item.number);
    let body = json!({"item_number": item.number});
    let mut revisions = Vec::new();
    for node in ["frontend-1", "order-1", "order-2", "frontend-1"] {
        let answer = shop.post_under(&key, node, "/buy/", body.clone()).await.expect(200);
        assert_eq!((answer.text().as_str(), answer.header("idempotency-key")), (BOUGHT, Some(key.as_str())), "{node}");
        revisions.push(answer.revision());
    }
    assert!(revisions.iter().all(|revision| *revision == revisions[0]), "one outcome: {revisions:?}");
    assert_eq!(shop.stock(item.number).await, 9);
    assert_eq!(shop.units_ordered(item.number).await, 1);
    let other = json!({"item_number": 1});
    for node in ["frontend-1", "order-2"] {
        assert_eq!(shop.post_under(&key, node, "/buy/", other.clone()).await.status, 422, "{node}");
    }
    let concurrent = join_all((0..8).map(|n| {
        let node = ["frontend-1", "order-1", "order-2"][n % 3];
        shop.post_under("the-same-key-at-once", node, "/buy/", body.clone())
    }));
    for answer in concurrent.await {
        assert_eq!(answer.expect(200).text(), BOUGHT);
    }
    assert_eq!(shop.stock(item.number).await, 8, "eight tries at once under one key buy once");
    shop.withdraw(&item).await;
}
