//! Runs the consumer of `docs/developer/journal.md`.

use serde_json::json;
use tests::{Client, Options, TestCluster};

use crate::{file, has, read, shell::Shell};

const CONSUMER: &str = "docs/recipes/consumer.py";
const SQL: &str = "import sqlite3, sys; print(sqlite3.connect('copy.db').execute(sys.argv[1]).fetchall())";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_consumer_copies_each_entry_once_although_it_crashes() {
    assert!(read("docs/developer/journal.md").contains(&read(CONSUMER)), "the page shows another program");
    if !has("python3", "python3") {
        return;
    }
    let cluster = TestCluster::start("consumer", Options::single()).await;
    let (shell, client) = (Shell::new(""), Client::new());
    let consume = format!("python3 '{}' {} copy.db 2>&1", file(CONSUMER).display(), cluster.front());
    // This address leads to the same front end, but is not a loopback address.
    let in_clear = format!("CATALOG_STORE_TOKEN=secret {}", consume.replace("127.0.0.1", "0.0.0.0"));
    assert!(shell.run(&in_clear).await.contains("the token would be sent unencrypted"));
    let sql = async |statement: &str| shell.run(&format!("python3 -c \"{SQL}\" \"{statement}\"")).await;
    let rows_and_stock = async || sql("SELECT count(*), sum(change) FROM movements WHERE item = 4").await;
    assert_eq!(shell.run(&consume).await, "");
    assert_eq!(rows_and_stock().await, "[(1, 10)]\n");

    // More than one page.
    cluster.ctl(&["add-stock", "4", "1000"]).await;
    let orders = vec![json!({"lines": [{"item_number": 4, "quantity": 1}]}); 1000];
    client.post(cluster.front() + "/v1/orders:batch", json!({ "orders": orders }).to_string()).await.expect(200);
    for line in ["hold 4x3 --key a", "buy --hold a", "return a 4", "return a 4 --no-restock", "hold 4"] {
        cluster.ctl(&line.split(' ').collect::<Vec<_>>()).await;
    }

    // It crashes between the rows of a page and its cursor.
    sql("CREATE TRIGGER crash BEFORE UPDATE ON position BEGIN SELECT RAISE(FAIL, 'crashed'); END").await;
    assert!(shell.run(&consume).await.contains("crashed"));
    sql("DROP TRIGGER crash").await;
    let stock = client.get(cluster.front() + "/v1/items/4/stock").await.json();
    for _ in 0..2 {
        assert_eq!(shell.run(&consume).await, "");
        assert_eq!(rows_and_stock().await, format!("[(1005, {})]\n", stock["on_hand"]));
    }
}
