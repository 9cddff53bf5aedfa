//! The containers of compose.yaml: failover, a leader without its peer network, a container that is created again, and
//! a restart of all.

use std::time::Duration;

use tests::{
    Request, TestCluster, eventually,
    shop::{BOUGHT, Customers, Shop, client_flow, some_buys},
    trial::Trial,
};
use tokio::time::sleep;

use crate::{must_be_kept, project::Project, stock_up};

const CLIENTS: u64 = 16;
/// Load before, between and after faults.
const STRETCH: Duration = Duration::from_millis(1500);
/// How long the first buy after a fault may take. The goal is 2 s; a busy machine gets more.
const FIRST_BUY_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits until the front end reports `node` as active or not.
async fn counts_as(shop: &Shop<'_>, node: &str, active: bool) {
    eventually(&format!("the front end sees {node} as active: {active}"), || async {
        let view = shop.get("/v1/cluster").await.expect(200).json();
        let all = ["catalogs", "orders"].into_iter().filter_map(|kind| view[kind].as_array().cloned()).flatten();
        let seen = all.into_iter().find(|one| one["node"] == node).expect("every server is in the view");
        if seen["active"] == active { Ok(()) } else { Err(seen.to_string()) }
    })
    .await;
}

/// Containers can start in any order, and a killed one of each kind goes unnoticed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn containers_start_in_any_order_and_killed_ones_go_unnoticed() {
    let Some(project) = Project::new("masked").await else { return };
    project.compose.up(&["frontend-1", "order-2"]).expect("the engine starts them");
    {
        let cluster = project.seen().await;
        let shop = Shop::new(&cluster);
        eventually("the front end lives", || shop.client.try_send(Request::get(cluster.front() + "/livez"))).await;
        assert_eq!(shop.get("/readyz").await.status, 503, "it cannot serve without catalogs, and says so");
    }
    let cluster = project.up().await;
    let shop = Shop::new(&cluster);
    client_flow(&shop, 100).await;
    let item = shop.own_item(1, 1_000_000).await;
    let scenario = async {
        some_buys(&shop, item.number).await;
        let follower = cluster.followers().await.pop().expect("two follow");
        for victim in [follower.as_str(), "leader", "order-1"] {
            let victim = if victim == "leader" { cluster.leader().await } else { victim.to_owned() };
            project.compose.kill(&victim).expect("it runs");
            cluster.say(&format!("killed {victim}"));
            counts_as(&shop, &victim, false).await;
            some_buys(&shop, item.number).await;
            project.compose.start(&victim).expect("it is there");
            counts_as(&shop, &victim, true).await;
        }
    };
    let (bought, slowest) = Customers::buy_during(&shop, item.number, 4, scenario).await;
    cluster.say(&format!("{bought} bought by 4 customers, no request failed, the slowest took {slowest:?}"));
    assert_eq!(shop.stock(item.number).await, 1_000_000 - bought);
    assert_eq!(shop.units_ordered(item.number).await, bought);
    drop(cluster);
    project.seen().await.wait_equal_hashes().await;
}

/// A container gets what was written while it was down, serves it, and is used again. The same holds after
/// it was removed and created again with its volume, and after all containers were stopped and started.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarted_containers_have_everything() {
    let Some(project) = Project::new("back").await else { return };
    let mut cluster = project.up().await;
    let mut stock = 100;
    for (round, how) in ["killed and started", "removed and made anew on its volume"].into_iter().enumerate() {
        let cost = 10 + round as u64;
        {
            let shop = Shop::new(&cluster);
            if round == 0 {
                project.compose.kill("catalog-2").expect("it runs");
            } else {
                project.compose.remove("catalog-2").expect("it is there");
            }
            shop.get(&format!("/update_c/1/{cost}")).await.expect(200);
            for _ in 0..5 {
                assert_eq!(shop.buy(1).await.text(), BOUGHT);
                stock -= 1;
            }
        }
        if round == 0 {
            project.compose.start("catalog-2").expect("it is there");
        } else {
            project.compose.up(&["catalog-2"]).expect("it can be made");
        }
        drop(cluster);
        cluster = project.seen().await;
        project.ready(&cluster, &["catalog-2".to_owned()]).await;
        cluster.wait_caught_up().await;
        let shop = Shop::new(&cluster);
        has(&shop, "catalog-2", cost, stock).await;
        counts_as(&shop, "catalog-2", true).await;
        is_asked_again(&shop, "catalog-2").await;
        cluster.say(&format!("catalog-2, {how}, has cost {cost} and quantity {stock} of item 1, and is asked again"));
    }

    let file = "/var/lib/catalog-store/last.backup";
    for arguments in [&["backup", file][..], &["backup", "--check", file]] {
        let exec = [&["exec", "-T", "catalog-2", "catalogctl"], arguments].concat();
        project.compose.compose(&exec).expect("the image has catalogctl, which reaches the peers");
    }
    let before = cluster.wait_equal_hashes().await.1;
    drop(cluster);
    project.compose.compose(&["stop"]).expect("the engine stops them");
    project.compose.compose(&["start"]).expect("the engine starts them");
    let cluster = project.up().await;
    assert_eq!(cluster.wait_equal_hashes().await.1, before, "the state is that of before");
    let shop = Shop::new(&cluster);
    for node in cluster.catalogs() {
        has(&shop, &node, 11, stock).await;
    }
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
}

async fn has(shop: &Shop<'_>, node: &str, cost: u64, quantity: u64) {
    let there = shop.get_at(node, "/lookup/1").await.expect(200).json();
    assert_eq!((there["cost"].as_u64(), there["quantity"].as_u64()), (Some(cost), Some(quantity)), "{node}");
}

/// Waits until `node` answers a read that is not in the cache.
async fn is_asked_again(shop: &Shop<'_>, node: &str) {
    eventually(&format!("{node} answers the front end"), || async {
        // No cache has the list of a new topic.
        let topic = uuid::Uuid::new_v4();
        let answer = shop.get(&format!("/search/{topic}")).await;
        if answer.served_by() == node { Ok(()) } else { Err(answer.served_by().to_owned()) }
    })
    .await;
}

/// The leader loses its peer network twice under load. Order servers and front end still reach it. All promises are
/// kept.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_its_peer_network_loses_nothing() {
    let Some(project) = Project::new("off-peers").await else { return };
    let cluster = project.up().await;
    stock_up(&Shop::new(&cluster)).await;
    let mut trial = Trial::begin(cluster, tests::seed(), CLIENTS).await.expect("a cluster that serves");
    for round in 1..=2 {
        sleep(STRETCH).await;
        let leader = trial.cluster.leader().await;
        project.compose.cut(&leader).expect("it is on the network");
        trial.cluster.say(&format!("round {round}: {leader} is off the network of its peers"));
        let took = trial.first_buy(FIRST_BUY_TIMEOUT).await;
        let took = took.unwrap_or_else(|| panic!("no buy within {FIRST_BUY_TIMEOUT:?} while {leader} is off"));
        trial.cluster.say(&format!("first buy after {} ms", took.as_millis()));
        another_leads(&trial.cluster, &leader).await;
        sleep(STRETCH).await;
        project.compose.heal(&leader).expect("it is off the network");
        sleep(STRETCH).await;
    }
    trial.faults_ended().await;
    let (_cluster, _history, report) = trial.judge().await.expect("a cluster at rest can be read");
    must_be_kept(&report);
}

async fn another_leads(cluster: &TestCluster, than: &str) {
    eventually("another leads", || async {
        let leader = cluster.leader().await;
        if leader == than { Err(format!("{leader} leads")) } else { Ok(()) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn containers_run_with_tls_and_tokens_and_reload_them() {
    let secrets = tempfile::tempdir().expect("a folder");
    let Some(mut project) = Project::new("secure").await else { return };
    let token = project.compose.secure(secrets.path()).expect("certificates").expect("the first token");
    project.compose.up(&[]).expect("the engine starts them");
    let cluster = project.seen().await;
    project.ready(&cluster, &cluster.cluster.nodes()).await;
    let (shop, layout) = (Shop::new(&cluster), project.compose.layout().expect("its layout"));
    let with_token = |url| shop.client.send(Request::get(url).header("authorization", format!("Bearer {token}")));
    shop.buy(1).await.expect(401);
    assert_eq!(with_token(cluster.front() + "/buy/1").await.text(), BOUGHT);
    // A container is beyond loopback.
    shop.get_at("order-1", "/metrics").await.expect(401);
    with_token(cluster.url("order-1") + "/metrics").await.expect(200);

    cluster_authority::Authority::open(&layout).and_then(|authority| authority.renew(5)).expect("new certificates");
    server_kit::security::token_file::remove(&layout.roles.expect("roles").tokens, "admin").expect("it is there");
    eventually("the front end has read both", || async {
        let log = project.compose.log_end("frontend-1", 50).expect("its log");
        (log.contains("reloaded certificates") && log.contains("admin is removed")).then_some(()).ok_or(log)
    })
    .await;
    with_token(cluster.front() + "/buy/1").await.expect(401);
}
