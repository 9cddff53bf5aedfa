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
async fn a_cached_ranking_follows_tags_and_titles() {
    let items = "item_number,title,topic,cost,quantity\n1,Rose,Gifts,1,1\n2,Valentine card,Gifts,1,1\n";
    let cluster = TestCluster::start("ranked", Options::single().items_csv(items.to_owned())).await;
    let client = Client::new();
    let search = format!("{}/v1/items?q=valentine&match=fuzzy&sort=relevance", cluster.front());
    let searches = [search.clone(), format!("{search}&topic=Gifts")];
    for (change, expected) in [
        (json!({"attributes": {"tags": "love, valentine"}}), &[2, 1][..]),
        (json!({"attributes": {"tags": null}}), &[2]),
        (json!({"title": "Valentine"}), &[1, 2]),
    ] {
        for url in &searches {
            eventually("a cache hit", || async {
                client.get(url.clone()).await.is_hit().then_some(()).ok_or("a miss")
            })
            .await;
        }
        client.send(Request::patch(cluster.front() + "/v1/items/1", change.to_string())).await.expect(200);
        for url in &searches {
            let page = client.get(url.clone()).await.expect(200).json();
            assert_eq!(numbers(page["items"].as_array().unwrap()), expected, "{url} after {change}");
        }
    }
    let first = format!("{search}&limit=1&stock=true&location=main");
    let page = client.get(first.clone()).await.expect(200).json();
    let page = client.get(format!("{first}&after={}", page["next"].as_str().unwrap())).await.expect(200).json();
    assert_eq!((&page["items"][0]["item_number"], &page["next"]), (&json!(2), &Value::Null));
    for wrong in [search.replace("fuzzy", "prefix"), search.replace("sort=", "sort=-"), search + "&after=1"] {
        client.get(wrong).await.expect(400);
    }
    ctl(&cluster, &["list", "--sort", "relevance"]).await.expect(2);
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
    expected.retain(|n| (n * 7 % 2500).to_string().starts_with('1'));
    expected.sort_by_key(|n| (n * 7 % 2500 != 1, *n));
    let best_first = ctl(&cluster, &["search", "items", "1", "--sort", "relevance", "-o", "json"]).await;
    assert_eq!(numbers(&best_first.expect(0).json()), expected);
    let in_stock = Client::new().get(cluster.front() + "/v1/items:summary?in_stock=true").await.expect(200).json();
    assert_eq!(in_stock["total"], 1250);
}
