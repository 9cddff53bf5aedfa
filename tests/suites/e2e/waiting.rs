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
    sh(cluster, "rm -r catalog-[123]; catalog-raft -i 1 --restore sale.backup", 0, "start closed").await;
    cluster.start_all().await.expect("it serves again");
    assert_eq!(standings(&shop).await, drawn);
    cluster.reopen().await;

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
async fn units_that_were_sold_after_the_backup_go_to_nobody_else() {
    let cluster = &TestCluster::start("restored-sale", Options::single()).await;
    let shop = Shop::new(cluster);
    let restore = async |file: &str| {
        cluster.kill_at_once(&cluster.catalogs());
        sh(cluster, &format!("rm -r catalog-1; catalog-raft -i 1 --restore {file}"), 0, "").await;
        cluster.start_all().await.expect("it serves again");
    };
    sh(cluster, "catalogctl add --title Print --topic Art --cost 9 --quantity 2 --limit 1 --opens-at +1d", 0, "").await;
    sh(cluster, "for c in a b c d; do catalogctl hold 8 --wait --customer $c --key $c; done", 0, "").await;
    sh(cluster, "catalogctl backup early.backup && catalogctl open 8", 0, "").await;
    let drawn = standings(&shop).await;
    let [first, second] = [0, 1].map(|at| drawn[at][1].as_str().expect("a customer"));
    sh(cluster, &format!("catalogctl buy --hold {first} && catalogctl buy --hold {second}"), 0, "").await;
    sh(cluster, "catalogctl backup late.backup", 0, "").await;
    // The front end stays up, and gets 503 for the read with which it finds out about a restore.
    let journal = async |query: &str| {
        let path = format!("/v1/journal?read=linearizable&{query}");
        let read = async || Some(shop.get(&path).await).filter(|answer| answer.status != 503).ok_or("unavailable");
        eventually("the journal is read", read).await
    };
    let last_cursor = async || journal("order=newest&limit=1").await.json()["entries"][0]["cursor"].clone();
    let resume_after = async |cursor: &Value| {
        let query = format!("after={}", cursor.as_str().expect("a cursor"));
        journal(&query).await.expect(410).json()["resume_after"].clone()
    };
    let lost = last_cursor().await;

    restore("early.backup").await;
    sh(cluster, "catalogctl buy 8 --customer x", 3, "closed").await;
    assert_eq!(resume_after(&lost).await, last_cursor().await);
    sh(cluster, &format!("catalogctl buy --hold {first} --ahead --lost"), 0, "").await;
    sh(cluster, &format!("catalogctl buy 8 --customer {second} --ahead --lost"), 0, "").await;
    sh(cluster, "catalogctl reopen --yes && catalogctl open 8", 0, "").await;
    let states: Vec<_> = standings(&shop).await.into_iter().map(|[_, _, state, _]| state).collect();
    assert!(states.iter().all(|state| state != "held" && state != "waiting"), "{states:?}");

    // The later backup has two orders before this cursor that its consumer has not seen.
    let of_other_history = last_cursor().await;
    restore("late.backup").await;
    assert_eq!(resume_after(&of_other_history).await, "0-0-0");
}
