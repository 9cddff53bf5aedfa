//! Asks the real parsers which keys they know, and what they make of one key.

use std::collections::BTreeSet;

use cluster_layout::Layout;
use server_kit::security::token_file::{self, Token};

/// The only table of the file of tokens. All others are the layout's.
pub const TOKEN: &str = "[[token]]";

/// Every table, with the keys that it needs to be valid.
const TABLES: [(&str, &str); 10] = [
    ("", ""),
    ("[[catalog]]", "id = 1\nclient = '127.0.0.1:1'\npeer = '127.0.0.1:2'"),
    ("[[order]]", "id = 1\naddress = '127.0.0.1:3'"),
    ("[[frontend]]", "id = 1\naddress = '127.0.0.1:4'"),
    ("[raft]", ""),
    ("[tls]", ""),
    ("[roles]", ""),
    ("[webhooks]", ""),
    ("[archive]", "url = 's3://a'\nrecipients = ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p']"),
    (TOKEN, "name = 'a'\ncan = []\nsha256 = '0000000000000000000000000000000000000000000000000000000000000000'"),
];

pub fn layout(text: &str) -> Result<Layout, String> {
    Layout::parse(text, "layout.toml".as_ref()).map_err(|error| error.to_string())
}

pub fn tokens(text: &str) -> Result<Vec<Token>, String> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("a file");
    token_file::read(file.path()).map_err(|error| format!("{error:#}"))
}

/// A file that is valid, except that `key` of `table` has this value or is left out.
pub fn with(table: &str, key: &str, value: Option<&str>) -> String {
    let mut lines = Vec::new();
    for (heading, needed) in TABLES.into_iter().filter(|(heading, _)| (*heading == TOKEN) == (table == TOKEN)) {
        let kept = needed.lines().filter(|line| heading != table || !line.starts_with(&format!("{key} =")));
        lines.extend([heading].into_iter().chain(kept).map(str::to_owned));
        lines.extend(value.filter(|_| heading == table).map(|value| format!("{key} = {value}")));
    }
    lines.join("\n")
}

/// What the parser makes of [`with`], in a form that can be compared.
pub fn parse(table: &str, key: &str, value: Option<&str>) -> Result<String, String> {
    let text = with(table, key, value);
    if table == TOKEN { tokens(&text).map(|it| format!("{it:?}")) } else { layout(&text).map(|it| format!("{it:?}")) }
}

/// Each key with its table. A table that is missing from [`TABLES`] counts as a key, so a new one is noticed too.
pub fn keys() -> BTreeSet<(String, String)> {
    let is_table = |key: &str| TABLES.iter().any(|(heading, _)| heading.trim_matches(['[', ']']) == key);
    let mut keys = BTreeSet::new();
    for (table, _) in TABLES {
        // serde lists all fields of a type when it refuses an unknown one.
        let error = parse(table, "unknown", Some("1")).expect_err("unknown keys are refused");
        let (_, known) = error.split_once("unknown field `unknown`, expected").unwrap_or_else(|| panic!("{error}"));
        let names = known.lines().next().unwrap_or_default().split('`').skip(1).step_by(2);
        let names = names.filter(|key| !(table.is_empty() && is_table(key)));
        keys.extend(names.map(|key| (table.to_owned(), key.to_owned())));
    }
    keys
}
