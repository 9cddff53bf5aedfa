//! Batches and pages of the largest kits, which are longer than a frame.

use futures::future::join_all;
use serde_json::{Value, json};
use tests::{Options, TestCluster, shop::Shop};

/// Each kit, and each order or hold of one, has over 38 kB, and a frame has 32 MiB.
const KITS: u64 = 900;
const PARTS: u64 = 30;
const FIRST_KIT: u64 = 1000;

fn item(number: u64) -> Value {
    json!({"item_number": number, "sku": format!("{number:0255}"), "title": "t".repeat(1024), "topic": "t", "cost": 30})
}

/// The rows of a list whose first page must end before its limit.
async fn rows_of_two_pages(shop: &Shop<'_>, path: &str, after: &str, list: &str) -> usize {
    let first = shop.get(&format!("{path}?limit=1000{after}")).await.expect(200).json();
    let next = first["next"].as_str().expect("a second page");
    let second = shop.get(&format!("{path}?limit=1000&after={next}")).await.expect(200).json();
    assert!(first["more"] != false && !second[list][0].is_null(), "{path}");
    [first, second].iter().map(|page| page[list].as_array().expect("a list").len()).sum()
}

/// Follows the list of holds to its end. Its first page must end before its limit.
async fn count_holds(shop: &Shop<'_>) -> usize {
    let mut page = shop.get("/v1/holds?limit=1000").await.expect(200).json();
    assert!(page["next"].is_string(), "a second page");
    let mut count = 0;
    loop {
        count += page["holds"].as_array().expect("a list").len();
        let Some(next) = page["next"].as_str() else { return count };
        page = shop.get(&format!("/v1/holds?limit=1000&after={next}")).await.expect(200).json();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn batches_and_pages_of_the_largest_kits_arrive_completely() {
    let cluster = TestCluster::start("long-responses", Options::single().set("deadline_ms", 19_000)).await;
    let shop = Shop::new(&cluster);
    // A hundred kits share their parts.
    let parts = 100..100 + PARTS * KITS / 100;
    let part = |number| {
        let mut part = item(number);
        part["quantity"] = json!(1000);
        part
    };
    let kit = |n| {
        let mut kit = item(FIRST_KIT + n);
        let first = parts.start + n / 100 * PARTS;
        kit["parts"] = (first..first + PARTS).map(|part| json!({"item_number": part, "quantity": 1})).collect();
        kit
    };
    shop.post("/v1/items:batch", json!({"items": Value::from_iter(parts.clone().map(part))})).await.expect(200);
    let feed = shop.get("/v1/items:changes?limit=1000").await.expect(200).json();
    let after = format!("&after={}", feed["next"].as_str().expect("a cursor"));
    shop.post("/v1/items:batch", json!({"items": Value::from_iter((0..KITS).map(kit))})).await.expect(200);
    assert_eq!(rows_of_two_pages(&shop, "/v1/items:changes", &after, "items").await, KITS as usize);
    let page = shop.get(&format!("/v1/items?limit=1000&after={}", FIRST_KIT - 1)).await.expect(200).json();
    assert_eq!(page["items"].as_array().map(Vec::len), Some(KITS as usize));

    let order = json!({"lines": [{"item_number": FIRST_KIT, "quantity": 1}]});
    let placed = shop.post("/v1/orders:batch", json!({"orders": vec![order; 500]})).await.expect(200).json();
    let results = placed["orders"].as_array().expect("a list");
    assert_eq!(results.iter().filter(|result| result["order"]["total"] == 30).count(), 500);
    assert_eq!(cluster.status("catalog-1").await.orders, 500);
    // One entry with all of them would stall every replica for long enough to cause an election.
    let revisions =
        Vec::from_iter(results.iter().map(|result| result["order"]["revision"].as_u64().expect("a revision")));
    let largest_entry = revisions.chunk_by(|one, other| one == other).map(<[u64]>::len).max();
    assert!(revisions.is_sorted() && largest_entry <= Some(4_096 / 93), "{revisions:?}");

    let lines = (0..KITS).step_by(100).map(|n| json!({"item_number": FIRST_KIT + n, "quantity": 1}));
    let hold = json!({"lines": Value::from_iter(lines)});
    join_all((0..55).map(async |_| shop.post("/v1/holds", hold.clone()).await.expect(201))).await;
    assert_eq!(count_holds(&shop).await, 55);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plain_holds_with_the_longest_titles_come_in_short_pages() {
    let cluster = TestCluster::start("long-holds", Options::single().set("deadline_ms", 19_000)).await;
    let shop = Shop::new(&cluster);
    let stocked = |number| {
        let mut item = item(number);
        item["quantity"] = json!(1000);
        item
    };
    shop.post("/v1/items:batch", json!({"items": Value::from_iter((100..200).map(stocked))})).await.expect(200);
    let hold = json!({"lines": Value::from_iter((100..200).map(|n| json!({"item_number": n, "quantity": 1})))});
    join_all((0..50).map(async |_| shop.post("/v1/holds", hold.clone()).await.expect(201))).await;
    assert_eq!(count_holds(&shop).await, 50);
}
