//! Runs the `console` blocks of the manual. Each page gets a new store, so it can be read alone.
//!
//! `PAGE=holds` runs only the pages whose path contains that text.

use tests::Options;

use crate::{
    at, has_curl, import, matching, page::Page, pages_in, read, settled_cluster, shell::Shell, tour::catalogctl,
};

/// The examples of a page that print something other than it shows.
async fn mismatches(name: &str) -> Vec<String> {
    // A pause of the machine must not turn a cache hit into a miss.
    let cluster = settled_cluster("guide", Options::new().set("freshness_ms", 30_000)).await;
    let page = Page::parse(name, &at(&cluster, &read(name))).expect(name);
    let shell = Shell::new(&catalogctl(&cluster));
    let mut wrong = Vec::new();
    for example in &page.examples {
        let printed = shell.run(&example.command).await;
        let is_table = example.command.starts_with("catalogctl ");
        let compare = if is_table { matching::matches_figures } else { matching::matches };
        if let Err(why) = compare(&example.expected, &printed) {
            wrong.push(format!("{name}:{example}{why}"));
        }
    }
    wrong
}

async fn run_pages(mut pages: Vec<String>) {
    pages.retain(|name| !import::NAMES.contains(&name.as_str()));
    pages.retain(|name| !Page::parse(name, &read(name)).expect(name).examples.is_empty());
    assert!(!pages.is_empty(), "no examples were found");
    if !has_curl() {
        return;
    }
    let wanted = std::env::var("PAGE").unwrap_or_default();
    let mut wrong = Vec::new();
    for name in pages.iter().filter(|name| name.contains(&wanted)) {
        println!("{name}");
        wrong.extend(mismatches(name).await);
    }
    assert!(wrong.is_empty(), "{} examples are wrong:\n\n{}", wrong.len(), wrong.join("\n\n"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_pages_for_developers_print_what_they_show() {
    run_pages(pages_in("docs/developer")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_pages_for_staff_and_on_monitoring_print_what_they_show() {
    let mut pages = pages_in("docs/staff");
    pages.push("docs/operator/monitoring.md".to_owned());
    run_pages(pages).await;
}
