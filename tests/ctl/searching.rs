//! Fuzzy searches and sorted lists, through the cache and through catalogctl.

use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster, eventually};

use crate::ctl;

fn numbers(items: &[Value]) -> Vec<u64> {
    items.iter().map(|item| item["item_number"].as_u64().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cached_fuzzy_search_follows_a_change_of_a_vendor() {
    let (cluster, client) = (TestCluster::start("fuzzy", Options::single()).await, Client::new());
    let get = async |query: &str| client.get(format!("{}/v1/items{query}", cluster.front())).await;
    let found = async |query: &str| numbers(get(query).await.expect(200).json()["items"].as_array().unwrap());
    assert_eq!(numbers(&ctl(&cluster, &["search", "dummy", "--fuzzy", "-o", "json"]).await.expect(0).json()), [2]);
    assert_eq!(ctl(&cluster, &["search", "dummy"]).await.expect(0).out.trim(), "no items");

    let search = "?q=pionner&match=fuzzy";
    eventually("a cache hit", || async { get(search).await.is_hit().then_some(()).ok_or("a miss") }).await;
    assert_eq!(found(search).await, [7]);
    let vendor = json!({"attributes": {"vendor": "Pionner & Sons"}, "on_sale": true}).to_string();
    client.send(Request::patch(cluster.front() + "/v1/items/3", vendor)).await.expect(200);
    assert_eq!(found(search).await, [3], "a word that matches is not corrected");
    let summary = get(&format!(":summary{search}")).await.expect(200).json();
    assert_eq!(
        (&summary["total"], &summary["topics"]),
        (&json!(1), &json!([{"topic": "Graduate_School", "total": 1}]))
    );

    cluster.stop("catalog-1").await;
    cluster.restart("catalog-1").await;
    assert_eq!(found("?q=sons+pionner&match=fuzzy&read=linearizable").await, [3]);
    for wrong in
        ["?match=exact", "?sort=price", "?sort=cost&after=3", "?after=cost.3.00", "?sort=-cost&after=cost.3.00"]
    {
        get(wrong).await.expect(400);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sorted_list_goes_through_all_pages() {
    let rows: String = (1..=2500).map(|n| format!("{n},Item {},t,{},{}\n", n * 7 % 2500, n % 3, n % 2)).collect();
    let options = Options::single().items_csv(format!("item_number,title,topic,cost,quantity\n{rows}"));
    let cluster = TestCluster::start("sorted", options).await;
    let mut expected: Vec<u64> = (1..=2500).collect();
    expected.sort_by_key(|n| std::cmp::Reverse((n % 3, *n)));
    assert_eq!(numbers(&ctl(&cluster, &["list", "--sort", "-cost", "-o", "json"]).await.expect(0).json()), expected);
    expected.sort_by_key(|n| (n * 7 % 2500).to_string());
    assert_eq!(numbers(&ctl(&cluster, &["list", "--sort", "title", "-o", "json"]).await.expect(0).json()), expected);
    let in_stock = Client::new().get(cluster.front() + "/v1/items:summary?in_stock=true").await.expect(200).json();
    assert_eq!(in_stock["total"], 1250);
}
