//! A limited sale through real servers and catalogctl.

use std::fs;

use serde_json::{Value, json};
use tests::{Options, TestCluster, eventually, metrics::Metrics, shop::Shop};

use crate::backup::sh;

/// Ticket, customer, state and position of all holds and places, by ticket.
async fn standings(shop: &Shop<'_>) -> Vec<[Value; 4]> {
    let page = eventually("the holds are read", || async {
        let answer = shop.get("/v1/holds?state=any&read=linearizable").await;
        if answer.status == 200 { Ok(answer.json()) } else { Err(answer.text()) }
    })
    .await;
    let row = |hold: &Value| ["ticket", "customer", "state", "position"].map(|name| hold[name].clone());
    let mut rows: Vec<_> = page["holds"].as_array().expect("a list").iter().map(row).collect();
    rows.sort_by_key(|[ticket, ..]| ticket.as_u64());
    rows
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn places_outlast_a_failover_a_restart_and_a_restore() {
    let cluster = &TestCluster::start("limited-sale", Options::new().secure()).await;
    let shop = Shop::new(cluster);
    sh(cluster, "catalogctl add --title Print --topic Art --cost 9 --quantity 1 --sku P --opens-at +1d", 0, "opens")
        .await;
    sh(cluster, "catalogctl buy 8", 1, "hold --wait").await;
    let arrivals: Vec<_> = (0..20).map(|n| format!("c{n}")).collect();
    for name in &arrivals {
        let body =
            json!({"lines": [{"sku": "P", "quantity": 1}], "customer": name, "wait": true, "claim_seconds": 600});
        shop.post_under(name, "frontend-1", "/v1/holds", body).await.expect(202);
    }

    let leader = cluster.leader().await;
    cluster.ctl(&["change", "8", "--opens-at", "+2s"]).await;
    cluster.kill(&leader).await;
    let drawn = eventually("the sale opens by itself", || async {
        let rows = standings(&shop).await;
        if rows[0][2] == "held" { Ok(rows) } else { Err(format!("{rows:?}")) }
    })
    .await;
    let names: Vec<_> = drawn.iter().map(|row| row[1].as_str().expect("a customer")).collect();
    assert_ne!(names, arrivals);
    assert_eq!(drawn[19], [json!(20), json!(names[19]), json!("waiting"), json!(19)]);
    sh(cluster, "catalogctl open sku:P", 0, "waiting   19").await;
    eventually("the request has an audit line", || async {
        let text = fs::read_to_string(cluster.data("frontend-1.audit.jsonl")).unwrap_or_default();
        if text.contains(r#""opened":true"#) { Ok(()) } else { Err(text) }
    })
    .await;

    cluster.restart(&leader).await;
    cluster.wait_equal_hashes().await;
    cluster.ctl(&["snapshot"]).await;
    cluster.kill_at_once(&cluster.catalogs());
    cluster.start_all().await.expect("it serves again");
    assert_eq!(standings(&shop).await, drawn);

    sh(cluster, "catalogctl backup sale.backup", 0, "").await;
    cluster.kill_at_once(&cluster.catalogs());
    sh(cluster, "rm -r catalog-[123]; catalog-raft -i 1 --restore sale.backup", 0, "").await;
    cluster.start_all().await.expect("it serves again");
    assert_eq!(standings(&shop).await, drawn);

    // The second command runs once the first has reported a position.
    let follow = |place: String, then: String| {
        format!("catalogctl {place} --follow 2>&1 | (read -r line; catalogctl {then}; cat)")
    };
    sh(cluster, &follow(format!("holds {}", names[1]), format!("release {}", names[0])), 0, "s left").await;
    let late = "hold 8 --wait --customer late".to_owned();
    sh(cluster, &follow(late, format!("buy --hold {}", names[1])), 1, "sold out").await;
    cluster.wait_equal_hashes().await;
    let metrics = Metrics::parse(&shop.get_at("catalog-1", "/metrics").await.text()).expect("metrics");
    let names = ["waiting", "joined_total", "promoted_total", r#"ended_total{cause="sold-out"}"#];
    assert_eq!(names.map(|name| metrics.get(&format!("catalog_places_{name}")) as u64), [0, 1, 1, 19]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn waiting_lists_need_a_finished_upgrade() {
    let earlier = |cluster: &TestCluster| cluster.set_earlier("catalog-1", true);
    let (cluster, ()) = TestCluster::start_after("limited-sale-level-5", Options::single(), earlier).await;
    for command in ["hold 1 --wait --customer ada", "change 1 --opens-at +1h", "open 1"] {
        sh(&cluster, &format!("catalogctl {command}"), 1, "catalogctl upgrade finish").await;
    }
    sh(&cluster, "catalogctl waiting-list 1", 0, "waiting   0").await;
    sh(&cluster, "catalogctl hold 1 --customer ada >/dev/null; catalogctl holds", 0, "ada").await;
}
