//! Compares docs/operator/configuration.md and the comments of the included layouts with the parsers. It is in this
//! package because that has both the parser of layouts and that of tokens.

mod page;
mod parsers;

use std::collections::BTreeSet;

use cluster_layout::Layout;

use crate::{
    page::{SETTINGS, examples, rows},
    parsers::{TOKEN, keys, layout, parse, tokens, with},
};

/// The parser shares one type between order servers and front ends, and refuses these afterwards.
const REFUSED: [(&str, &str); 2] = [("[[order]]", "certificate"), ("[[order]]", "key")];

#[test]
fn the_settings_page_has_exactly_the_keys_of_the_parsers() {
    let mut known = keys();
    for (table, key) in REFUSED {
        assert!(parse(table, key, Some("'a'")).unwrap_err().contains("are for front ends"));
        known.remove(&(table.to_owned(), key.to_owned()));
    }
    let documented = BTreeSet::from_iter(rows().iter().map(|row| (row.table.to_owned(), row.key.to_owned())));
    assert_eq!(documented.len(), rows().len(), "a key has two rows");
    assert_eq!(known.difference(&documented).next(), None, "add this key to docs/operator/configuration.md");
    assert_eq!(
        documented.difference(&known).next(),
        None,
        "no parser knows this key of docs/operator/configuration.md"
    );
}

#[test]
fn the_settings_page_has_the_types_of_the_parsers() {
    for row in rows() {
        // No key takes a fraction, so the error says what it takes.
        let error = parse(row.table, row.key, Some("0.5")).unwrap_err();
        let kinds = [("a boolean", "boolean"), ("a sequence", "list"), ("path", "path")];
        let mut kinds = kinds.into_iter().chain(["u32", "u64", "usize", "a nonzero"].map(|name| (name, "integer")));
        let kind = kinds.find(|(expected, _)| error.contains(&format!("expected {expected}")));
        assert!(row.kind.starts_with(kind.map_or("string", |(_, kind)| kind)), "{row:?}: {error}");
    }
}

#[test]
fn the_settings_page_has_the_defaults_of_the_parsers() {
    for row in rows() {
        let without = parse(row.table, row.key, None);
        assert_eq!(without.is_err(), row.default.starts_with("required"), "{row:?}: {without:?}");
        if let Some(value) = row.literal_default() {
            assert_eq!(parse(row.table, row.key, Some(value)), without, "{row:?}");
        }
    }
}

/// Covers the numbers and switches, for which another valid value is easy to find.
#[test]
fn the_settings_page_names_the_servers_that_apply_restarts() {
    let mut compared = 0;
    for row in rows() {
        let Some(default) = row.literal_default() else { continue };
        let number = default.parse::<u64>().map(|number| (number + 1).to_string());
        let Ok(other) = number.or_else(|_| default.parse::<bool>().map(|is_on| (!is_on).to_string())) else { continue };
        let [before, after] = [default, &other].map(|value| layout(&with(row.table, row.key, Some(value))));
        let (Ok(before), Ok(after)) = (before, after) else { continue };
        let restart = row.restart.replace("all servers", "replicas, order servers, front ends");
        let servers = [("catalog-1", "replicas"), ("order-1", "order servers"), ("frontend-1", "front ends")];
        for (node, kind) in servers.into_iter().chain([("archiver", "archiver")]) {
            assert_eq!(before.settings_of(node) != after.settings_of(node), restart.contains(kind), "{node}: {row:?}");
        }
        compared += 1;
    }
    assert!(compared > 15, "only {compared} keys were compared");
}

#[test]
fn the_examples_of_settings_parse() {
    let examples = examples(SETTINGS);
    assert!(examples.len() > 5, "the examples are not found");
    let replica = "[[catalog]]\nid = 1\nclient = '127.0.0.1:1'\npeer = '127.0.0.1:2'";
    for example in examples {
        let parsed = if example.contains(TOKEN) {
            tokens(example).map(drop)
        } else {
            layout(&format!("{example}{}", if example.contains("[[catalog]]") { "" } else { replica })).map(drop)
        };
        assert_eq!(parsed, Ok(()), "{example}");
    }
}

#[test]
fn the_settings_page_has_exactly_the_variables_of_a_bucket() {
    let variables = |text: &'static str, quote| {
        let is_name = |word: &&str| word.starts_with("AWS_") && !word.contains([' ', ':']);
        BTreeSet::from_iter(text.split(quote).filter(is_name))
    };
    let readers = concat!(
        include_str!("../../../catalog-raft/backup/archive/src/store/credentials.rs"),
        include_str!("../../../catalog-raft/backup/archive/src/store/s3.rs"),
    );
    assert_eq!(variables(SETTINGS, '`'), variables(readers, '"'));
}

/// The lines of a layout that are a comment of the form `# key = value`, each with the commented-out heading above it.
fn commented_keys(text: &str) -> Vec<(Option<&str>, &str)> {
    let (mut found, mut heading) = (Vec::new(), None);
    for line in text.lines().filter_map(|line| line.strip_prefix("# ")) {
        if line.starts_with('[') && line.ends_with(']') {
            heading = Some(line);
        } else if line.split_once(" = ").is_some_and(|(key, _)| !key.contains(' ')) {
            found.push((heading, line));
        }
    }
    found
}

#[test]
fn each_commented_setting_of_the_included_layouts_works_where_it_stands() {
    for number in ["1", "2", "3", "4"] {
        let text = Layout::text(number).unwrap().0;
        for (heading, line) in commented_keys(&text) {
            let uncomment = |text: String, line| text.replace(&format!("\n# {line}\n"), &format!("\n{line}\n"));
            let edited = heading.into_iter().chain([line]).fold(text.clone(), uncomment);
            assert_ne!(edited, text);
            assert_eq!(layout(&edited).map(drop), Ok(()), "layout {number}: {line}");
        }
    }
}

#[test]
fn layout_4_shows_every_general_setting() {
    let text = Layout::text("4").unwrap().0;
    let shown = commented_keys(&text);
    for (_, key) in keys().iter().filter(|(table, _)| table.is_empty()) {
        assert!(shown.iter().any(|(_, line)| line.starts_with(&format!("{key} = "))), "add {key} to config_4.toml");
    }
}
