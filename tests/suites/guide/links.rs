//! Links between the repository's pages lead to existing files and headings.

use std::process::Command;

use crate::{file, pages_in, read};

const OTHER_PAGES: [&str; 6] =
    ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "tests/README.md"];
/// The manual's table of contents.
const INDEX: &str = "docs/index.md";

/// The targets of a page's links `[text](target)`, including pictures.
fn links(text: &str) -> Vec<&str> {
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
    targets.map(|(target, _)| target.trim()).collect()
}

/// The anchors that a forge creates for the headings of a page.
fn anchors(text: &str) -> Vec<String> {
    let headings = text.lines().filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let anchor = |heading: &str| {
        let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
        kept.collect::<String>().to_lowercase().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

/// The error in a link of `page`, if there is one.
fn broken(page: &str, target: &str) -> Option<String> {
    if target.contains("://") || target.starts_with("mailto:") {
        return None;
    }
    let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
    let folder = page.rsplit_once('/').map_or("", |(folder, _)| folder);
    let name = if path.is_empty() { page.to_owned() } else { format!("{folder}/{path}") };
    if !file(name.trim_start_matches('/')).exists() {
        return Some(format!("{page}: {target}: there is no such file"));
    }
    let has = |text: &str| anchors(text).iter().any(|known| known == anchor);
    let missing = !anchor.is_empty() && !has(&read(name.trim_start_matches('/')));
    missing.then(|| format!("{page}: {target}: there is no such heading"))
}

#[test]
fn all_links_have_a_target() {
    let mut wrong = Vec::new();
    for page in pages_in("docs").iter().map(String::as_str).chain(OTHER_PAGES) {
        wrong.extend(links(&read(page)).into_iter().filter_map(|target| broken(page, target)));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let first = links(&read("README.md")).len();
    assert!(first > 10, "only {first} links were found in the README");
}

/// Error messages, help texts, alerts and systemd units name pages by their path in the clone or in the package.
#[test]
fn the_pages_that_programs_and_alerts_name_exist() {
    let found = Command::new("grep")
        .args(["-rIoE", "--exclude-dir=tests", "(docs|doc/catalog-store)/[a-z/-]+\\.md(#[a-z0-9-]+)?"])
        .args(["catalog-raft", "cluster-config", "common", "deploy", "frontend", "order", "Makefile"])
        .current_dir(file(""))
        .output()
        .expect("grep runs");
    let found = String::from_utf8(found.stdout).expect("text").replace(":doc/catalog-store/", ":docs/");
    let names: Vec<_> = found.lines().filter_map(|line| line.split_once(':')).collect();
    assert!(names.len() > 100, "only {} names were found", names.len());
    let is_broken = |(_, target): &&(&str, &str)| broken("README.md", target).is_some();
    assert_eq!(Vec::from_iter(names.iter().filter(is_broken)), Vec::<&(&str, &str)>::new());
}

#[test]
fn every_page_is_in_the_table_of_contents() {
    let index = read(INDEX);
    let listed: Vec<_> = links(&index).into_iter().map(|target| format!("docs/{target}")).collect();
    let mut missing = pages_in("docs");
    missing.retain(|page| page != INDEX && !listed.contains(page));
    assert!(missing.is_empty(), "add these to {INDEX}: {missing:?}");
}

#[test]
fn a_broken_link_is_found() {
    assert_eq!(links("a [b](c) ![d](e/f.png) [g]( h#i )"), ["c", "e/f.png", "h#i"]);
    assert_eq!(
        anchors("# One two\ntext\n## `GET /v1/items`: pages, and more"),
        ["one-two", "get-v1items-pages-and-more"]
    );
    assert_eq!(broken("README.md", "https://www.apache.org/"), None);
    assert_eq!(broken("docs/operator/monitoring.md", "metrics.md"), None);
    assert_eq!(broken("tests/README.md", "../docs/operator/metrics.md"), None);
    assert!(broken("README.md", "docs/nothing.md").is_some());
    assert!(broken("README.md", "docs/operator/metrics.md#no-such-heading").is_some());
}
