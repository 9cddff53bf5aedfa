//! `/v1/items`: pages, searches and long lists. Also the file of first items.

use serde_json::{Value, json};
use tests::{Answer, Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

#[track_caller]
fn is_problem(answer: &Answer, status: u16, code: &str) {
    assert_eq!(answer.status, status, "{answer:?}");
    let problem = answer.json();
    assert!(problem["type"].as_str().is_some_and(|kind| kind.ends_with(code)), "{problem}");
}

/// Pages by number, topic and words of the title, up to the last page.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn items_are_listed_page_by_page() {
    let cluster = TestCluster::start("pages", Options::single()).await;
    let shop = Shop::new(&cluster);
    let numbers = |page: &Value| -> Vec<u64> {
        page["items"].as_array().expect("items").iter().filter_map(|item| item["item_number"].as_u64()).collect()
    };
    let mut seen = Vec::new();
    let mut after = String::new();
    loop {
        let page = shop.get(&format!("/v1/items?limit=3{after}")).await.expect(200).json();
        assert!(page["revision"].as_u64().is_some());
        seen.push(numbers(&page));
        match page["next"].as_str() {
            Some(next) => after = format!("&after={next}"),
            None => break,
        }
    }
    assert_eq!(seen, [vec![1, 2, 3], vec![4, 5, 6], vec![7]]);
    let page = shop.get("/v1/items").await.expect(200).json();
    assert_eq!((numbers(&page).len(), &page["next"]), (7, &Value::Null));
    for (query, expected) in [
        ("topic=Distributed_systems", vec![1, 2, 5]),
        ("topic=Distributed_systems&limit=2", vec![1, 2]),
        ("topic=None", vec![]),
        ("q=graduate", vec![3, 4]),
        ("q=GRADUATE%20school", vec![3]),
        ("q=student%20cooking", vec![4]),
        ("q=grad", vec![1, 3, 4]),
        ("q=GRAD,coo", vec![4]),
        ("q=rad", vec![]),
        ("q=grad&limit=1", vec![1]),
        ("q=grad&after=1", vec![3, 4]),
        ("q=...", vec![1, 2, 3, 4, 5, 6, 7]),
        ("q=graduate&topic=Distributed_systems", vec![]),
        ("after=6", vec![7]),
        ("after=7", vec![]),
    ] {
        for node in ["frontend-1", "catalog-1"] {
            let page = shop.get_at(node, &format!("/v1/items?{query}")).await.expect(200).json();
            assert_eq!(numbers(&page), expected, "{query} at {node}");
        }
    }
    for query in [format!("q={}", "a".repeat(257)), format!("q={}", "a-".repeat(33))] {
        for node in ["frontend-1", "catalog-1"] {
            is_problem(&shop.get_at(node, &format!("/v1/items?{query}")).await, 400, "bad-request");
        }
    }
}

/// A search with words and a topic, page by page, while items are added, withdrawn and renamed. An item that matches
/// all the time appears once, from any server. After a restart it is found again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_search_stays_complete_while_items_change() {
    let mut csv = "item_number,title,topic,cost,quantity\n".to_owned();
    for n in 1..=400 {
        let (kind, topic) = (["Ünder the sea", "Under the sky", "Undertow"][n % 3], ["Water", "Air"][n % 2]);
        csv += &format!("{n},{kind} {n},{topic},1,1\n");
    }
    let cluster = TestCluster::start("search", Options::new().items_csv(csv)).await;
    let shop = Shop::new(&cluster);
    let number = |item: &Value| item["item_number"].as_u64().expect("an item has a number");
    let query = "/v1/items?topic=Air&q=SEA%20%C3%BCn&limit=7";
    // Odd numbers that are divisible by 3.
    let all: Vec<u64> = (1..=400).filter(|n| n % 6 == 3).collect();
    let (mut seen, mut after, mut least) = (Vec::new(), String::new(), 0);
    for round in 0.. {
        let node = ["frontend-1", "catalog-1", "catalog-2", "catalog-3"][round % 4];
        let request = Request::get(cluster.url(node) + query + &after).header("x-min-revision", least.to_string());
        let page = shop.client.send(request).await.expect(200).json();
        let found = page["items"].as_array().expect("items");
        assert!(found.len() == 7 || page["next"].is_null(), "{page}");
        seen.extend(found.iter().map(number));
        let Some(next) = page["next"].as_str() else { break };
        let next: u64 = next.parse().expect("a number");
        assert_eq!(Some(&next), seen.last());
        after = format!("&after={next}");
        // Withdraws an item that was listed and one that was not, renames one of each so that they match, and adds one
        // at the end. Items that are withdrawn already are refused.
        let item = |n: u64| format!("{}/v1/items/{n}", cluster.front());
        shop.client.send(Request::delete(item(next))).await.expect(204);
        shop.client.send(Request::delete(item(next + 12))).await;
        for (n, title) in [(next - 1, "Ünseen"), (next - 2, "A sea of ünknown"), (next + 1, "Ünknown seas")] {
            shop.patch(&format!("/v1/items/{n}"), json!({"title": title, "topic": "Air"})).await;
        }
        let new = json!({"title": "Ünlike any sea", "topic": "Air", "cost": 1, "quantity": 1});
        least = shop.post("/v1/items", new).await.expect(201).revision();
    }
    assert!(seen.is_sorted_by(|a, b| a < b), "{seen:?}");
    let now = shop.get("/v1/items?topic=Air&q=sea%20%C3%BCn&limit=1000&read=linearizable").await.expect(200).json();
    let now: Vec<u64> = now["items"].as_array().expect("items").iter().map(number).collect();
    let always: Vec<u64> = all.into_iter().filter(|n| now.contains(n)).collect();
    assert!(now.iter().any(|n| n % 2 == 0) && now.iter().any(|n| !seen.contains(n)), "renamed ones are found: {now:?}");
    assert!(always.len() > 20 && always.iter().all(|n| seen.contains(n)), "{seen:?} of {always:?}");

    cluster.kill_at_once(&cluster.catalogs());
    cluster.start_all().await.expect("all serve");
    cluster.wait_equal_hashes().await;
    for node in cluster.catalogs() {
        let found = shop.get_at(&node, "/v1/items?topic=Air&q=sea%20%C3%BCn&limit=1000").await.expect(200).json();
        assert_eq!(found["items"].as_array().expect("items").iter().map(number).collect::<Vec<_>>(), now, "{node}");
    }
}

/// A list of 10,050 items, loaded from CSV, is streamed completely.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_beyond_ten_thousand_items_is_streamed() {
    let mut csv = String::from("item_number,title,topic,cost,quantity\n");
    for n in 1..=10_050 {
        csv += &format!("{n},Title number {n},topic_{},{n},{}\n", n % 7, n * 2);
    }
    let cluster = TestCluster::start("long-list", Options::single().items_csv(csv)).await;
    let shop = Shop::new(&cluster);
    assert_eq!(cluster.status("catalog-1").await.items, 10_050);
    for node in ["frontend-1", "frontend-1", "catalog-1"] {
        let list = shop.get_at(node, "/list").await.expect(200);
        assert!(!list.is_hit(), "a list this long is not cached");
        let rows = list.json();
        let rows = rows.as_array().expect("an array");
        assert_eq!(rows.len(), 10_050, "{node}");
        for (n, row) in (1..).zip(rows) {
            assert_eq!((row["item_number"].as_u64(), row["quantity"].as_u64()), (Some(n), Some(2 * n)));
        }
    }
    let found = shop.get("/search/topic_3").await.expect(200).json();
    assert_eq!(found.as_array().map(Vec::len), Some(1436));
    shop.warm("/search/topic_3").await;
}

/// Items are loaded in parts of a thousand rows. The replicas are killed meanwhile. The next leader continues, and
/// all items are there once.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_items_are_loaded_once_although_replicas_are_killed() {
    const ITEMS: u64 = 100_000;
    let mut csv = "item_number,title,topic,cost,quantity\n".to_owned();
    for n in (1..=ITEMS).rev() {
        csv += &format!("{n},Title {n},topic_{},1,{}\n", n % 7, n + 5);
    }
    let cluster = TestCluster::prepare("many-items", &Options::new().quiet().items_csv(csv)).await;
    for node in cluster.catalogs() {
        cluster.launch(&node);
    }
    let interrupted = eventually("some are loaded", || async {
        let items = cluster.try_status("catalog-1").await?.items;
        anyhow::ensure!(items > 0, "none");
        Ok(items)
    })
    .await;
    cluster.kill_at_once(&cluster.catalogs());
    println!("killed after {interrupted} of {ITEMS} items");
    cluster.start_all().await.expect("all serve");
    let shop = Shop::new(&cluster);
    cluster.wait_equal_hashes().await;
    assert_eq!(cluster.status("catalog-1").await.items, ITEMS);
    for n in [1, 10_000, 10_001, 55_555, ITEMS] {
        assert_eq!(shop.stock(n).await, n + 5);
    }
    let added = shop.post("/v1/items", json!({"title": "One more", "topic": "t", "cost": 1, "quantity": 1})).await;
    assert_eq!(added.expect(201).json()["item_number"], ITEMS + 1);
    cluster.kill_at_once(&cluster.catalogs());
    cluster.start_all().await.expect("all serve");
    cluster.wait_equal_hashes().await;
    assert_eq!(cluster.status("catalog-1").await.items, ITEMS + 1);
}

/// A store without orders reads the file of first items again when all replicas start, because rows may be missing. If
/// the file is damaged, the store waits, and answers name the file.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_file_of_first_items_is_named_until_it_is_corrected() {
    let csv = "item_number,title,topic,cost,quantity\n1,One,t,1,5\n";
    let cluster = TestCluster::start("broken-items", Options::new().items_csv(csv)).await;
    let file = cluster.cluster.run_dir.join("items.csv");
    cluster.kill_at_once(&cluster.catalogs());
    std::fs::write(&file, format!("{csv}2,Two\n")).expect("its file is there");
    for node in cluster.catalogs() {
        cluster.launch(&node);
    }
    eventually("a replica tells what is wrong", || async {
        for node in cluster.catalogs() {
            let why = cluster.ready(&node).await.expect_err("none serves").to_string();
            if why.contains("items.csv:3: 2 fields, not 5") && why.contains("read again") {
                return Ok(());
            }
        }
        anyhow::bail!("none does")
    })
    .await;
    let shop = Shop::new(&cluster);
    for path in ["/buy/1", "/lookup/1", "/readyz"] {
        let refused = shop.get(path).await;
        assert!(refused.status == 503 && !refused.text().contains("items.csv"), "{path}: {refused:?}");
    }
    std::fs::write(&file, csv).expect("its file is there");
    cluster.start_all().await.expect("all serve once it is corrected");
    assert_eq!(shop.stock(1).await, 5);
    shop.get("/v1/items/2").await.expect(404);
}

/// A store with orders needs no file of first items. Commands and servers work without it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_with_orders_needs_no_file_of_first_items() {
    let csv = "item_number,title,topic,cost,quantity\n1,One,t,1,5\n";
    let mut cluster = TestCluster::start("items-gone", Options::new().items_csv(csv)).await;
    let shop = Shop::new(&cluster);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    std::fs::remove_file(cluster.cluster.run_dir.join("items.csv")).expect("its file is there");
    cluster.kill_at_once(&cluster.cluster.nodes());
    cluster.start_all().await.expect("every server finds what it needs on its disk");
    assert_eq!(shop.stock(1).await, 4);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);

    cluster.kill("catalog-2").await;
    cluster.operate(&["replace", "catalog-2"]).await;
    eventually("the new replica has what was sold", || async {
        let (new, old) = (cluster.try_status("catalog-4").await?, cluster.try_status("catalog-1").await?);
        anyhow::ensure!(new.orders == 2 && new.state_hash == old.state_hash, "{new:?}, {old:?}");
        Ok(())
    })
    .await;
}
