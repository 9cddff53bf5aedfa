//! Reads the tables and examples of docs/operator/configuration.md.

pub const SETTINGS: &str = include_str!("../../../docs/operator/configuration.md");

#[derive(Debug)]
pub struct Row {
    /// As in TOML, such as `[raft]`. Empty for the general settings.
    pub table: &'static str,
    pub key: &'static str,
    pub kind: &'static str,
    pub default: &'static str,
    pub restart: &'static str,
}

impl Row {
    /// The default in TOML, unless the page describes it in words.
    pub fn literal_default(&self) -> Option<&'static str> {
        code(self.default)
    }
}

fn code(text: &str) -> Option<&str> {
    text.strip_prefix('`')?.strip_suffix('`')
}

/// The rows with five cells whose first is code. They belong to the TOML table that their heading names, if it names
/// one.
pub fn rows() -> Vec<Row> {
    let (mut rows, mut table) = (Vec::new(), "");
    for line in SETTINGS.lines() {
        if line.starts_with("##") {
            table = code(line.trim_start_matches(['#', ' '])).unwrap_or_default();
        } else if let ["", key, kind, default, restart, _, ""] = Vec::from_iter(line.split('|').map(str::trim))[..] {
            rows.extend(code(key).map(|key| Row { table, key, kind, default, restart }));
        }
    }
    rows
}

pub fn examples(page: &str) -> Vec<&str> {
    page.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next()).collect()
}
