//! Runs the example of `docs/developer/other-languages.md`.

use catalog_client::net::Transport;
use tests::{Options, TestCluster};

use crate::read;

#[path = "../../../docs/rust-client.rs"]
mod example;

#[test]
fn the_page_links_to_the_example_that_is_run() {
    let page = read("docs/developer/other-languages.md");
    assert!(page.contains("](../rust-client.rs)"), "the page does not link to the example");
    assert!(!page.contains("```rust"), "the page shows a program that is not run");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_example_buys_once_and_counts_with_and_without_tls() {
    for options in [Options::single(), Options::single().secure()] {
        let cluster = TestCluster::start("rust-clients", options).await;
        let layout = &cluster.cluster.layout;
        let transport = match &layout.tls {
            Some(tls) => example::tls(&layout.cluster, &tls.folder).unwrap(),
            None => Transport::default(),
        };
        let peers = layout.catalogs.iter().map(|node| (node.id, node.peer.clone())).collect();
        let order_servers = layout.orders.iter().map(|node| (node.id, node.address.clone())).collect();
        let (catalog, orders) = example::connect(&layout.cluster, peers, order_servers, transport);
        let buy = async |key: &str, quantity: u64| example::buy(&catalog, &orders, key, quantity).await.unwrap();

        let first = buy("ada-1", 2).await;
        assert!(first.starts_with("placed "), "{first}");
        assert_eq!(buy("ada-1", 2).await, first);
        assert_eq!(buy("ada-1", 3).await, "refused: KeyReused");
        assert_eq!(buy("ada-2", 100).await, "only 98 left");

        let count = async |key: &str, expected: u64| example::count(&catalog, key, expected, 90).await.unwrap();
        assert_eq!(count("count-1", 100).await, "count again: the store now has 98");
        assert_eq!(count("count-2", 98).await, "counted");
        assert_eq!(buy("ada-3", 100).await, "only 90 left");
    }
}
