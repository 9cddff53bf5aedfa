//! Runs "Import your catalogue".

use tests::{Options, TestCluster};

use crate::{matching, page::Page, read, shell::Shell, tour::catalogctl};

/// This page starts with an empty store.
pub const NAME: &str = "docs/guides/import.md";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_import_guide_prints_what_it_shows() {
    let text = read(NAME);
    let page = Page::parse(NAME, &text).expect(NAME);
    assert!(page.examples.len() > 5, "the examples of {NAME} are not found");
    let products = text.split("```").find_map(|block| block.strip_prefix("csv\n")).expect("the example file");
    let empty = Options::single().quiet().items_csv("item_number,title,topic,cost,quantity\n");
    let cluster = TestCluster::start("import-guide", empty).await;
    let shell = Shell::new(&catalogctl(&cluster));
    std::fs::write(shell.folder().join("products.csv"), products).expect("a file");
    for example in &page.examples {
        let printed = shell.run(&example.command).await;
        matching::matches(&example.expected, &printed).unwrap_or_else(|why| panic!("{NAME}:{example}{why}"));
    }

    let seeded = Options::single().quiet().items_csv(products).set("currency", "\"USD\"");
    let seeded = TestCluster::start("import-layout", seeded).await;
    let item = Shell::new(&catalogctl(&seeded)).run("catalogctl show sku:SHIRT-L").await;
    assert!(item.contains("Shirt - L") && item.contains("$26.00"), "{item}");
}
