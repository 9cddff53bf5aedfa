//! Checks whether the tables of a machine's `firewall.nft` are loaded. A server is not permitted to query the kernel,
//! so the unit `catalog-store-firewall-watch` lists the loaded tables in a file, which systemd removes when the unit
//! stops.

use std::{collections::BTreeSet, fs, io::ErrorKind, path::Path};

/// The file with the nftables rules that the unit `catalog-store-firewall` loads.
const RULES: &str = "/etc/catalog-store/firewall.nft";
const LOADED_TABLES: &str = "/run/catalog-store-firewall/tables";
/// The nftables table that the manual's example rules declare.
const USUAL_TABLE: &str = "inet catalog_store";
const FAMILIES: [&str; 6] = ["ip", "ip6", "inet", "arp", "bridge", "netdev"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Firewall {
    /// The machine has no `firewall.nft`.
    Unused,
    Loaded,
    Missing,
    Unknown,
}

impl Firewall {
    pub fn label(self) -> &'static str {
        match self {
            Self::Unused => "unused",
            Self::Loaded => "loaded",
            Self::Missing => "missing",
            Self::Unknown => "unknown",
        }
    }

    pub fn from_label(label: &str) -> Self {
        [Self::Unused, Self::Loaded, Self::Missing].into_iter().find(|it| it.label() == label).unwrap_or(Self::Unknown)
    }

    /// Returns the firewall's state for a server whose layout file is `layout`: `Unused` unless that file is in
    /// `/etc/catalog-store`. Does blocking file I/O.
    pub fn of_server(layout: &Path) -> Self {
        if layout.parent() != Path::new(RULES).parent() {
            return Self::Unused;
        }
        Self::of_machine(fs::read_to_string(LOADED_TABLES).ok().as_deref())
    }

    /// Returns the state of this machine's firewall. `listed` is the output of `nft list tables`, if available.
    pub fn of_machine(listed: Option<&str>) -> Self {
        match (fs::read_to_string(RULES), listed) {
            (Err(error), _) if error.kind() == ErrorKind::NotFound => Self::Unused,
            (Ok(rules), Some(listed)) => Self::compare(&rules, listed),
            _ => Self::Unknown,
        }
    }

    fn compare(rules: &str, listed: &str) -> Self {
        let wanted = tables(rules);
        let loaded = tables(listed);
        if wanted.is_empty() && !loaded.contains(USUAL_TABLE) {
            // The rules declare no table themselves, but may include a file that does.
            Self::Unknown
        } else if wanted.is_subset(&loaded) {
            Self::Loaded
        } else {
            Self::Missing
        }
    }
}

/// The tables that `rules` declare and do not delete again, each with its family.
fn tables(rules: &str) -> BTreeSet<String> {
    let mut tables = BTreeSet::new();
    for line in rules.replace("\\\n", " ").lines() {
        let unquoted = String::from_iter(line.split('"').step_by(2));
        for statement in unquoted.split('#').next().unwrap_or_default().split([';', '{', '}']) {
            let words = Vec::from_iter(statement.split_whitespace());
            let (is_added, name) = match &words[..] {
                ["table", name @ ..] | ["add" | "create", "table", name @ ..] => (true, name),
                ["delete" | "destroy", "table", name @ ..] => (false, name),
                _ => continue,
            };
            let table = match name {
                [family, name] if FAMILIES.contains(family) => format!("{family} {name}"),
                [name] => format!("ip {name}"),
                _ => continue,
            };
            if is_added {
                tables.insert(table);
            } else {
                tables.remove(&table);
            }
        }
    }
    tables
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_firewall_is_loaded_if_all_its_tables_are() {
        let usual = "table inet catalog_store\ndelete table inet catalog_store\ntable inet catalog_store {\n}";
        for (rules, listed, state) in [
            (usual, "table ip filter\ntable inet catalog_store", Firewall::Loaded),
            (usual, "table ip catalog_store", Firewall::Missing),
            (usual, "", Firewall::Missing),
            ("table a{}; add table ip6 b", "table ip a", Firewall::Missing),
            (
                "table old; delete table old\r\ntable a { comment \"; table b\" } # ; table c",
                "table ip a",
                Firewall::Loaded,
            ),
            ("table a {}\ntable inet \\\n b {}", "table ip a", Firewall::Missing),
            ("include \"/etc/shop.nft\"", "table ip filter", Firewall::Unknown),
        ] {
            assert_eq!(Firewall::compare(rules, listed), state, "{rules}");
            assert_eq!(Firewall::from_label(state.label()), state);
        }
    }
}
