//! Buys and their effects, and the requests of the original store's client.

use std::collections::BTreeSet;

use futures::future::join_all;
use serde_json::json;
use tests::{Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop, UNAVAILABLE, client_flow};

/// Buys are spread over the order servers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn buys_are_spread_over_the_order_servers() {
    let cluster = TestCluster::start("selling", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 100).await;
    // A front end is ready as soon as one order server is, and sends nothing to the other until it has seen it.
    for node in ["order-1", "order-2"] {
        cluster.wait_for_log("frontend-1", &format!("{node} is up")).await;
    }
    for _ in 0..20 {
        assert_eq!(shop.buy(item.number).await.text(), BOUGHT);
    }
    let line = format!("Bought book {}", item.title);
    let sold = |node: &str| cluster.log(node).lines().filter(|text| text.contains(&line)).count();
    eventually("all sales are in the logs of the order servers", || async {
        // A slow order goes to the other server too, and then both log it.
        let logs = cluster.log("order-1") + &cluster.log("order-2");
        let sales = logs.lines().filter(|text| text.contains(&line));
        let ids: BTreeSet<_> = sales.filter_map(|text| text.split_once("request=")?.1.split(' ').next()).collect();
        if ids.len() == 20 { Ok(()) } else { Err(format!("{} orders", ids.len())) }
    })
    .await;
    let (first, second) = (sold("order-1"), sold("order-2"));
    cluster.say(&format!("order-1 sold {first}, order-2 sold {second}"));
    assert!(first >= 5 && second >= 5, "order-1 sold {first}, order-2 sold {second}");
    shop.withdraw(&item).await;
}

/// Each write reaches all replicas and their logs on disk.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_write_reaches_every_replica() {
    let cluster = TestCluster::start("selling", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 10).await;
    let written = shop.get(&format!("/update_c/{}/77", item.number)).await.expect(200).revision();
    for node in cluster.catalogs() {
        eventually(&format!("{node} has the write"), || async {
            let status = cluster.try_status(&node).await?;
            anyhow::ensure!(status.applied >= written && status.last_log >= written, "{status:?}");
            assert_eq!(status.durability, "fsync");
            Ok(())
        })
        .await;
        let there = shop.get_at(&node, &format!("/lookup/{}", item.number)).await.expect(200);
        assert_eq!(there.json()["cost"], 77, "{node}");
        assert_eq!(there.served_by(), node);
        let log = cluster.data(&node);
        assert!(log.is_dir(), "{node} keeps its log in {}", log.display());
    }
    shop.withdraw(&item).await;
}

/// A buy checks and reduces the stock in one step.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_buy_of_an_item_out_of_stock_is_refused() {
    let cluster = TestCluster::start("selling", Options::single()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 2).await;
    for expected in [BOUGHT, BOUGHT, UNAVAILABLE, UNAVAILABLE] {
        let answer = shop.buy(item.number).await.expect(200);
        assert_eq!(answer.text(), expected);
    }
    assert_eq!(shop.lookup(item.number).await["quantity"], 0);
    assert_eq!(shop.units_ordered(item.number).await, 2);
    shop.withdraw(&item).await;
    assert_eq!(shop.buy(item.number).await.expect(200).text(), UNAVAILABLE, "a withdrawn item");
}

/// GET and POST at each server.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn get_and_post_on_every_server() {
    let cluster = TestCluster::start("selling", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(3, 50).await;
    let n = item.number;
    for node in cluster.cluster.nodes() {
        if !node.starts_with("order-") {
            shop.get_at(&node, &format!("/update_c/{n}/4")).await.expect(200);
            let body = json!({"item_number": n, "cost": 3});
            let written = shop.post_at(&node, "/update_c/", body).await.expect(200).revision();
            // A follower answers from its own state, which may lag.
            let get = Request::get(format!("{}/lookup/{n}", cluster.url(&node)));
            let post = Request::post(cluster.url(&node) + "/lookup/", json!({"item_number": n}).to_string());
            for read in [get, post] {
                let read = shop.client.send(read.header("x-min-revision", written)).await.expect(200);
                assert_eq!(
                    (read.json()["cost"].as_u64(), read.json()["title"].as_str()),
                    (Some(3), Some(&*item.title))
                );
            }
        }
        if !node.starts_with("catalog-") {
            assert_eq!(shop.get_at(&node, &format!("/buy/{n}")).await.text(), BOUGHT, "{node}");
            assert_eq!(shop.post_at(&node, "/buy/", json!({"item_number": n})).await.text(), BOUGHT, "{node}");
        }
    }
    assert_eq!(shop.stock(n).await, 50 - 6);
    shop.withdraw(&item).await;
}

/// A new cost, a restock and a sell-out, as the original client sends them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_flow_of_the_originals_client() {
    let cluster = TestCluster::start("client-flow", Options::new()).await;
    let shop = Shop::new(&cluster);
    let before = shop.get("/list").await.expect(200).json();
    assert_eq!((&before[0]["cost"], &before[0]["quantity"]), (&json!(50), &json!(100)));
    client_flow(&shop, 100).await;
    cluster.say("cost 50 to 10, quantity 100 to 99");

    assert_eq!(shop.get("/get_quantity/4").await.expect(200).json(), json!({"quantity": 10}));
    shop.get("/update_q/4/20").await.expect(200);
    assert_eq!(shop.buy(4).await.text(), BOUGHT);
    assert_eq!(shop.get("/get_quantity/4").await.expect(200).json(), json!({"quantity": 29}));
    cluster.say("10 and 20 less 1 are 29");

    shop.get("/update_q/3/-100").await.expect(200);
    assert_eq!(shop.get("/get_quantity/3").await.expect(200).json(), json!({"quantity": 0}));
    assert_eq!(shop.buy(3).await.expect(200).text(), UNAVAILABLE);
    cluster.say("sold out is said");
    cluster.wait_equal_hashes().await;
}

/// All orders are kept, and front ends and order servers can list them.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_orders_can_be_listed() {
    let cluster = TestCluster::start("order-list", Options::new()).await;
    let shop = Shop::new(&cluster);
    assert_eq!(shop.ledger("frontend-1").await, Vec::<serde_json::Value>::new());
    let buys = join_all((0..12).map(|n| shop.buy([1, 2, 5][n % 3]))).await;
    assert!(buys.iter().all(|answer| answer.text() == BOUGHT), "{buys:?}");
    for node in ["frontend-1", "order-1", "order-2"] {
        let ledger = eventually(&format!("{node} lists all orders"), || async {
            let ledger = shop.ledger(node).await;
            if ledger.len() == 12 { Ok(ledger) } else { Err(format!("{} orders", ledger.len())) }
        })
        .await;
        for buy in &buys {
            let id = buy.header("idempotency-key").expect("a buy has an id");
            let order = ledger.iter().find(|order| order["id"] == id).expect("the order is listed under its id");
            assert_eq!(order["lines"].as_array().map(Vec::len), Some(1), "{order}");
            let alone = shop.get_at(node, &format!("/v1/orders/{id}")).await.expect(200).json();
            assert_eq!(alone, *order);
        }
        let revisions: Vec<_> = ledger.iter().map(|order| order["revision"].as_u64()).collect();
        assert!(revisions.is_sorted(), "orders come as they were placed: {revisions:?}");
    }
}

/// Concurrent writes through all servers have one order. Replicas are equal afterwards, and no update is lost.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_do_not_diverge() {
    let cluster = TestCluster::start("no-divergence", Options::new()).await;
    let shop = Shop::new(&cluster);
    let nodes = ["frontend-1", "catalog-1", "catalog-2", "catalog-3", "order-1", "order-2"];
    let writers = join_all(nodes.iter().flat_map(|node| [(node, 0), (node, 1)]).map(|(node, n)| {
        let shop = &shop;
        async move {
            for step in 0..25 {
                let path = match (node.starts_with("order-"), n) {
                    (true, _) => "/buy/1".to_owned(),
                    (false, 0) => "/update_q/1/7".to_owned(),
                    (false, _) => format!("/update_c/2/{step}"),
                };
                let answer = shop.get_at(node, &path).await.expect(200);
                assert!(!answer.text().contains("error") && answer.text() != UNAVAILABLE, "{answer:?}");
            }
        }
    }));
    writers.await;
    let (applied, hash) = cluster.wait_equal_hashes().await;
    cluster.say(&format!("300 writes through 6 servers: applied {applied}, hash {hash} everywhere"));
    let expected = 100 + 4 * 25 * 7 - 4 * 25;
    for node in cluster.catalogs() {
        assert_eq!(shop.get_at(&node, "/lookup/1").await.json()["quantity"], expected, "{node}");
    }
}
