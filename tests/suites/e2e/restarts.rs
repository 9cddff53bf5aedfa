//! Servers that start, end and return.

use std::time::Instant;

use futures::future::join_all;
use serde_json::json;
use tests::{
    Options, TestCluster, eventually,
    shop::{BOUGHT, Customers, Shop, client_flow, some_buys},
    while_progressing,
};

/// Servers can start in any order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_may_come_up_in_any_order() {
    let cluster = TestCluster::prepare("any-order", &Options::new()).await;
    let shop = Shop::new(&cluster);
    for node in ["frontend-1", "order-2"] {
        cluster.launch(node);
        eventually(&format!("{node} lives"), || async {
            let answer = shop.client.try_send(tests::Request::get(cluster.url(node) + "/livez")).await;
            answer.map(|answer| assert_eq!(answer.status, 200))
        })
        .await;
        assert_eq!(shop.get_at(node, "/readyz").await.status, 503, "{node} cannot serve without catalogs, and says so");
    }
    for node in ["catalog-3", "order-1", "catalog-1", "catalog-2"] {
        cluster.launch(node);
    }
    cluster.start_all().await.expect("all serve in the end");
    client_flow(&shop, 100).await;
}

/// A front end that starts after the founding of the group but before the first items must not report an empty store.
/// So no server is ready before the first items are loaded.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_server_is_ready_before_the_first_items() {
    // Several log entries take a while.
    let last = 60_000;
    let rows: String = (1..=last).map(|n| format!("{n},Title {n},topic,10,100\n")).collect();
    let items = format!("item_number,title,topic,cost,quantity\n{rows}");
    let cluster = TestCluster::prepare("first-items", &Options::new().frontends(2).items_csv(items)).await;
    let shop = Shop::new(&cluster);
    let nodes = cluster.cluster.nodes();
    nodes.iter().for_each(|node| cluster.launch(node));
    let finds =
        async |node: &str, read: &str| shop.get_at(node, &format!("/v1/items/{last}{read}")).await.status == 200;
    let loaded = async || cluster.statuses().await.values().map(|status| status.items).sum();
    let looks = nodes.iter().map(async |node| {
        while_progressing(&format!("{node} is ready"), loaded, async || cluster.ready(node).await).await;
        let found = if node.starts_with("order") {
            // It has no items itself, but it knows a leader that has some.
            join_all(cluster.catalogs().iter().map(|catalog| finds(catalog, ""))).await.contains(&true)
        } else {
            finds(node, if node.starts_with("catalog") { "?read=linearizable" } else { "" }).await
        };
        assert!(found, "{node} is ready without the last of the first items");
    });
    join_all(looks).await;
}

/// The front end's view of the servers is current and readable, and changes of it are logged.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_front_end_keeps_a_live_view_of_all_servers() {
    let cluster = TestCluster::start("live-view", Options::new()).await;
    let shop = Shop::new(&cluster);
    let active = |node: &'static str| {
        let shop = &shop;
        async move {
            let view = shop.get("/v1/cluster").await.expect(200).json();
            let all = ["catalogs", "orders"].into_iter().filter_map(|kind| view[kind].as_array().cloned()).flatten();
            let found = all.into_iter().find(|one| one["node"] == node).expect("every server is in the view");
            found["active"].as_bool().expect("a server is active or not")
        }
    };
    for node in ["catalog-2", "order-1"] {
        let lines = || cluster.log("frontend-1").lines().filter(|line| line.contains(node)).count();
        for (step, expected) in [("up", true), ("killed", false), ("restarted", true)] {
            let logged = lines();
            match step {
                "killed" => drop(cluster.kill(node).await),
                "restarted" => cluster.restart(node).await,
                _ => {}
            }
            eventually(&format!("the view of {node}, {step}"), || async {
                if active(node).await == expected { Ok(()) } else { Err("not yet") }
            })
            .await;
            if step != "up" {
                eventually(&format!("the log tells that {node} was {step}"), || async {
                    if lines() > logged { Ok(()) } else { Err("no new line") }
                })
                .await;
            }
        }
    }
}

/// A killed follower, leader or order server goes unnoticed. All requests succeed, and nothing is bought twice.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_servers_are_masked() {
    let cluster = TestCluster::start("masked", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let scenario = async {
        some_buys(&shop, item.number).await;
        let follower = cluster.followers().await.pop().expect("two follow");
        for victim in [follower.as_str(), "leader", "order-1", "order-2"] {
            let victim = cluster.kill(victim).await;
            some_buys(&shop, item.number).await;
            cluster.restart(&victim).await;
            some_buys(&shop, item.number).await;
        }
    };
    let (bought, slowest) = Customers::buy_during(&shop, item.number, 4, scenario).await;
    cluster.say(&format!("{bought} bought by 4 customers, no request failed, the slowest took {slowest:?}"));
    assert_eq!(shop.stock(item.number).await, 1_000_000 - bought);
    assert_eq!(shop.units_ordered(item.number).await, bought);
    cluster.wait_equal_hashes().await;
}

/// A replica gets what was written while it was down, serves it, and is used again without a command.
/// The same holds for an order server.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_replica_catches_up_and_serves_again() {
    let cluster = TestCluster::start("catch-up", Options::new().set("cache", false)).await;
    let shop = Shop::new(&cluster);
    cluster.kill("catalog-2").await;
    shop.get("/update_c/1/10").await.expect(200);
    for _ in 0..5 {
        assert_eq!(shop.buy(1).await.text(), BOUGHT);
    }
    cluster.restart("catalog-2").await;
    let there = shop.get_at("catalog-2", "/lookup/1").await.expect(200).json();
    assert_eq!((there["cost"].as_u64(), there["quantity"].as_u64()), (Some(10), Some(95)), "the updated values");
    cluster.wait_equal_hashes().await;
    eventually("catalog-2 serves reads of the front end again", || async {
        let answer = shop.get("/lookup/1").await.expect(200);
        assert_eq!(answer.json()["quantity"], 95);
        if answer.served_by() == "catalog-2" { Ok(()) } else { Err(answer.served_by().to_owned()) }
    })
    .await;

    cluster.kill("order-2").await;
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let sold = || cluster.log("order-2").matches("Bought book").count();
    let before = sold();
    cluster.restart("order-2").await;
    eventually("order-2 sells again", || async {
        assert_eq!(shop.buy(2).await.text(), BOUGHT);
        if sold() > before { Ok(()) } else { Err("nothing yet") }
    })
    .await;
}

/// Buys and updates continue without any one replica. After its restart, it has what was written meanwhile.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_replica_is_a_single_point_of_failure() {
    let cluster = TestCluster::start("each-replica", Options::new()).await;
    let shop = Shop::new(&cluster);
    client_flow(&shop, 100).await;
    for (victim, cost) in cluster.catalogs().into_iter().zip(61_u64..) {
        cluster.kill(&victim).await;
        for item in [1, 2, 5] {
            let set = shop.get(&format!("/update_c/{item}/{cost}")).await.expect(200);
            assert_eq!(set.text(), format!("\"Cost of item :{item} successfully updated to:{cost}\""));
            assert_eq!(shop.lookup(item).await["cost"], cost);
            assert_eq!(shop.buy(item).await.expect(200).text(), BOUGHT);
        }
        cluster.restart(&victim).await;
        let read = shop.get_at(&victim, "/lookup/1").await.expect(200);
        assert_eq!((read.served_by(), read.json()["cost"].as_u64()), (victim.as_str(), Some(cost)));
        cluster.wait_equal_hashes().await;
    }
    client_flow(&shop, 96).await;
}

/// SIGTERM loses no request. A leader hands over first, and other servers finish their requests.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sigterm_loses_no_request() {
    let cluster = TestCluster::start("sigterm", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1_000_000).await;
    let scenario = async {
        some_buys(&shop, item.number).await;
        for victim in ["leader", "order-1", "leader"] {
            let began = Instant::now();
            let victim = cluster.stop(victim).await;
            let leader = cluster.leader().await;
            cluster
                .say(&format!("{leader} leads {:.2} s after {victim} was told to go", began.elapsed().as_secs_f64()));
            some_buys(&shop, item.number).await;
            cluster.restart(&victim).await;
        }
    };
    let (bought, slowest) = Customers::buy_during(&shop, item.number, 2, scenario).await;
    cluster.say(&format!("{bought} bought, the slowest request took {slowest:?}"));
    assert_eq!(shop.stock(item.number).await, 1_000_000 - bought);
    assert_eq!(shop.units_ordered(item.number).await, bought);
}

/// A client repeats a request under its key while all catalogs are down. The refusal must say that the first try may
/// have placed the order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_repetition_says_that_an_earlier_try_may_have_succeeded() {
    let cluster = TestCluster::start("key-again", Options::new()).await;
    let (shop, key) = (Shop::new(&cluster), "0198c5e0-0000-7000-8000-000000000017");
    let body = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    let order = || shop.post_under(key, "frontend-1", "/v1/orders", body.clone());
    let lost = order().await.expect(201).json();
    cluster.kill_at_once(&cluster.catalogs());
    // The first try may still have reached a leader.
    let refused = eventually("an attempt that surely did nothing", || async {
        let refused = order().await.expect(503).json();
        if refused["type"] == "/problems/unavailable" { Ok(refused) } else { Err(refused) }
    });
    let detail = refused.await["detail"].to_string();
    assert!(detail.contains("this attempt did nothing, but an earlier one may have: ask again"), "{detail}");
    cluster.start_all().await.expect("all start again");
    assert_eq!(order().await.expect(201).json(), lost);
    assert_eq!(shop.units_ordered(1).await, 1);
}

/// A restart of all catalogs keeps items and orders.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plain_restart_keeps_the_table() {
    let cluster = TestCluster::start("plain-restart", Options::new()).await;
    let shop = Shop::new(&cluster);
    shop.get("/update_c/1/33").await.expect(200);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let list = shop.get("/list").await.expect(200).text();
    let (_, hash) = cluster.wait_equal_hashes().await;
    for node in cluster.catalogs() {
        cluster.stop(&node).await;
    }
    cluster.start_all().await.expect("all are back");
    assert_eq!(cluster.wait_equal_hashes().await.1, hash);
    let after = eventually("the list is served", || async {
        let answer = shop.get("/list").await;
        if answer.status == 200 { Ok(answer.text()) } else { Err(format!("{answer:?}")) }
    });
    assert_eq!(after.await, list);
    assert_eq!(shop.ledger("frontend-1").await.len(), 1);
}
