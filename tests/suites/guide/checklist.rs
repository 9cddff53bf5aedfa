//! catalogctl and the Admin view show the manual's steps before they reopen a store.

use crate::read;

/// The first three words of a step, without Markdown and punctuation.
fn beginning(step: &str) -> Vec<&str> {
    let words = step.split_whitespace().map(|word| word.split("](").next().unwrap_or(word));
    words.map(|word| word.trim_matches(|c: char| !c.is_alphabetic())).take(3).collect()
}

/// The beginnings of the numbered lines in `text`.
fn numbered(text: &str) -> Vec<Vec<&str>> {
    let lines = text.lines().filter_map(|line| line.trim_start().split_once(". "));
    lines.filter(|(number, _)| number.parse::<u8>().is_ok()).map(|(_, step)| beginning(step)).collect()
}

#[test]
fn the_checklist_for_reopening_has_the_same_steps_everywhere() {
    let manual = read("docs/operator/recovery.md");
    let (_, section) = manual.split_once("\n## After a restore").unwrap();
    let mut steps = numbered(section.split("\n## ").next().unwrap());
    assert_eq!(steps.pop().unwrap(), ["Reopen", "the", "store"]);
    assert_eq!(numbered(&read("cluster-config/ctl/src/commands/reopen.rs")), steps);
    let page = read("frontend/page/admin/settings/reopening.js");
    assert_eq!(Vec::from_iter(page.lines().filter_map(|line| line.strip_prefix("  [\"")).map(beginning)), steps);
}
