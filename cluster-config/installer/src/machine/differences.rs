//! Describes what a bundle changes in a machine's files. To keep secrets out, it shows only lines of the layout and the
//! firewall rules, and otherwise only names.

use std::{collections::BTreeMap, fs, path::Path};

use server_kit::security::token_file::Token;

use super::{Machine, files::is_example, system::ETC};
use crate::{
    bundle::{ARCHIVE_ENV, FIREWALL, LAYOUT},
    environment_file,
};

/// The maximum number of changed lines shown per file. Enough for a new machine's tables in the layout.
const MAX_LINES: usize = 40;

pub fn describe(machine: &Machine) -> anyhow::Result<Vec<String>> {
    let mut lines = Vec::new();
    let mut others = Vec::new();
    let tokens = machine.token_file();
    if machine.before.is_none() {
        return Ok(vec!["gets its layout, certificates and tokens".to_owned()]);
    }
    for (name, new) in machine.bundle.files.iter().filter(|(name, _)| machine.changes(name)) {
        let shown = name.display();
        let old = fs::read(Path::new(ETC).join(name)).unwrap_or_default();
        let is_edited = machine.installed.as_ref().is_none_or(|it| !it.has_installed(name, &old));
        if is_edited && !old.is_empty() && !is_example(&old) {
            lines.push(format!("{shown} was edited on this machine: it is replaced, and kept as a copy"));
        }
        let old = String::from_utf8_lossy(&old);
        let details = match (name.to_str().unwrap_or_default(), &tokens) {
            (LAYOUT | FIREWALL, _) => of_lines(&old, new),
            (ARCHIVE_ENV, _) => of_names(environment_file::parse(&old), environment_file::parse(new)),
            (_, Some(file)) if file.name == *name => {
                of_names(by_name(&file.contents.tokens), by_name(&machine.wanted_tokens()?))
            }
            _ => Vec::new(),
        };
        if details.is_empty() {
            others.push(shown.to_string());
        }
        lines.extend(details.iter().take(MAX_LINES).map(|detail| format!("{shown}: {detail}")));
        lines.extend((details.len() > MAX_LINES).then(|| format!("{shown}: {} more lines", details.len() - MAX_LINES)));
    }
    lines.extend((!others.is_empty()).then(|| format!("gets new {}", others.join(", "))));
    lines.extend(machine.dropped().iter().map(|name| format!("{name} is removed")));
    Ok(lines)
}

fn by_name(tokens: &[Token]) -> Vec<(String, Token)> {
    tokens.iter().map(|token| (token.name.clone(), token.clone())).collect()
}

fn of_names<T: PartialEq>(old: Vec<(String, T)>, new: Vec<(String, T)>) -> Vec<String> {
    let old = BTreeMap::from_iter(old);
    let new = BTreeMap::from_iter(new);
    let removed = old.keys().filter(|name| !new.contains_key(*name)).map(|name| format!("{name} is removed"));
    let others = new.iter().filter(|(name, value)| old.get(*name) != Some(value));
    let verb = |name| if old.contains_key(name) { "changed" } else { "added" };
    removed.chain(others.map(|(name, _)| format!("{name} is {}", verb(name)))).collect()
}

/// The lines removed from `old` and added in `new`. Comments are left out, because people put secrets in them.
fn of_lines(old: &str, new: &str) -> Vec<String> {
    let lines = |text: &str| {
        let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim().to_owned());
        Vec::from_iter(lines.filter(|line| !line.is_empty()))
    };
    let mut removed = lines(old);
    let mut added = lines(new);
    added.retain(|line| removed.iter().position(|other| other == line).map(|at| removed.remove(at)).is_none());
    removed.iter().map(|line| format!("- {line}")).chain(added.iter().map(|line| format!("+ {line}"))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn differences_show_no_value_of_a_variable_and_no_comment() {
        let [old, new] = ["KEY='secret-1'\nGONE=secret\nSAME=secret", "KEY='secret-2'\nNEW=secret\nSAME=secret"]
            .map(environment_file::parse);
        assert_eq!(of_names(old, new), ["GONE is removed", "KEY is changed", "NEW is added"]);
        assert_eq!(
            of_lines("[[a]]\nb = 1\n", "[[a]]\r\nb = 2 # secret\r\n[[a]]\r\n# secret"),
            ["- b = 1", "+ b = 2", "+ [[a]]"]
        );
    }
}
