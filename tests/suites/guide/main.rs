//! Runs the manual as a reader would. Each `$ command` of a page runs in a shell, in order, on a new cluster, and must
//! print what the page shows.
//!
//! The guides to upgrades, backups and lost disks are followed on one machine, with orders before and after.
//!
//! The two shops of `docs/developer/checkout.md` run too, with a payment provider that fails, loses responses, and
//! calls several times.
//!
//! Without curl, `python3` or Node.js their tests are skipped with a message. The links of all pages are tested anyway.

mod checklist;
mod checkout;
mod checkout_histories;
mod examples;
mod import;
mod journal;
mod keys;
mod limits;
mod links;
mod marketplace;
mod matching;
mod mock_server;
mod operating;
mod page;
mod provider;
#[path = "../clients/python.rs"]
mod python;
mod rust_clients;
mod shell;
mod shop_server;
mod tour;

use python::{file, has};
use tests::{Client, Options, TestCluster, eventually};

fn read(name: &str) -> String {
    std::fs::read_to_string(file(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The Markdown pages in a folder of the repository and below it, sorted.
fn pages_in(folder: &str) -> Vec<String> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(file(folder)).expect(folder) {
        let entry = entry.expect(folder);
        let name = format!("{folder}/{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            pages.extend(pages_in(&name));
        } else if entry.path().extension().is_some_and(|extension| extension == "md") {
            pages.push(name);
        }
    }
    pages.sort();
    pages
}

fn has_curl() -> bool {
    has("curl", "curl")
}

/// Replaces the addresses of the default layout in a page by those of `cluster`.
fn at(cluster: &TestCluster, text: &str) -> String {
    let default = file("cluster-config/config_4.toml");
    let default = cluster_layout::Layout::load(default.to_str().expect("a path that is text")).expect("layout 4");
    let [one, other] = [&default, &cluster.cluster.layout].map(|layout| {
        let catalogs = layout.catalogs.iter().map(|node| node.client.clone());
        let orders = layout.orders.iter().map(|node| node.address.clone());
        catalogs.chain(orders).chain(layout.frontends.iter().map(|node| node.address.clone())).collect::<Vec<_>>()
    });
    assert_eq!(one.len(), other.len(), "the page is about a cluster like layout 4");
    // In two steps by way of names, because a free port may equal one that is still to be replaced.
    let named = |n: usize| format!("<node {n}>");
    let text = one.iter().enumerate().fold(text.to_owned(), |text, (n, address)| {
        let port = address.rsplit(':').next().expect("an address has a port");
        text.replace(&format!("localhost:{port}"), &named(n)).replace(address, &named(n))
    });
    other.iter().enumerate().fold(text, |text, (n, address)| text.replace(&named(n), address))
}

/// Starts a store, and waits until its front end has seen every server ready, as the manual's examples show them.
async fn settled_cluster(name: &str, options: Options) -> TestCluster {
    let cluster = TestCluster::start(name, options.quiet()).await;
    eventually("the front end sees every server", || async {
        let view = Client::new().get(cluster.front() + "/v1/cluster").await.expect(200).json();
        let mut servers = ["catalogs", "orders"].into_iter().flat_map(|kind| view[kind].as_array().expect("a list"));
        if servers.all(|server| server["active"] == true && server["why"].is_null()) {
            Ok(())
        } else {
            Err(view.to_string())
        }
    })
    .await;
    cluster
}
