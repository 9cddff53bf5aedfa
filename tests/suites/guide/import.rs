//! Runs the guides that start with an empty store and a file `products.csv`. Their figures must match exactly.

use tests::{Options, TestCluster};

use crate::{has_curl, matching, page::Page, read, shell::Shell, tour::catalogctl};

const IMPORT: &str = "docs/staff/import.md";
const MOVING_IN: &str = "docs/developer/moving-in.md";
pub const NAMES: [&str; 2] = [IMPORT, MOVING_IN];

/// The first CSV file that a page shows.
pub fn products_of(name: &str) -> String {
    read(name).split("```").find_map(|block| block.strip_prefix("csv\n")).expect("the example file").to_owned()
}

async fn follow(name: &str) {
    let empty = Options::single().quiet().items_csv("item_number,title,topic,cost,quantity\n");
    let cluster = TestCluster::start("empty-guide", empty).await;
    let page = Page::parse(name, &read(name).replace("localhost:35303", &cluster.front())).expect(name);
    assert!(page.examples.len() > 5, "the examples of {name} are not found");
    let shell = Shell::new(&catalogctl(&cluster));
    std::fs::write(shell.folder().join("products.csv"), products_of(name)).expect("a file");
    for example in &page.examples {
        let printed = shell.run(&example.command).await;
        matching::matches(&example.expected, &printed).unwrap_or_else(|why| panic!("{name}:{example}{why}"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_import_guide_prints_what_it_shows() {
    follow(IMPORT).await;
    let seeded = Options::single().quiet().items_csv(products_of(IMPORT)).set("currency", "\"USD\"");
    let seeded = TestCluster::start("import-layout", seeded).await;
    let item = Shell::new(&catalogctl(&seeded)).run("catalogctl show sku:SHIRT-L").await;
    assert!(item.contains("Shirt - L") && item.contains("$26.00"), "{item}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_guide_to_moving_in_prints_what_it_shows() {
    if has_curl() {
        follow(MOVING_IN).await;
    }
}
