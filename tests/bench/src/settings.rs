//! What can be chosen of a run. Must not know how anything is measured.

use std::path::PathBuf;

use anyhow::bail;
use clap::{Parser, value_parser};

use crate::{highlights, rows::ROWS};

/// Measures the store: beside its peers, as it grows, and while replicas die.
#[derive(Debug, Clone, Parser)]
#[command(name = "bench", version)]
pub struct Settings {
    /// Rows to measure, or groups of them (all, page, shop, peers, growth, questions), joined by commas. Default: all.
    #[arg(long, value_delimiter = ',')]
    pub only: Vec<String>,
    /// How often each figure is taken.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u32).range(1..=100))]
    pub rounds: u32,
    /// How long each is taken for, in seconds.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u32).range(1..=600))]
    pub seconds: u32,
    /// How often a replica is killed, or stopped.
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(1..=1000))]
    pub times: u32,
    /// Items of the large store, which is compared with one of 1,000.
    #[arg(long, default_value_t = 1_000_000, value_parser = value_parser!(u64).range(2_000..=10_000_000))]
    pub items: u64,
    /// Orders of the large ledger, which is compared with an empty one.
    #[arg(long, default_value_t = 10_000_000, value_parser = value_parser!(u64).range(1_000..=1_000_000_000))]
    pub orders: u64,
    /// Clients that watch.
    #[arg(long, default_value_t = 1_000, value_parser = value_parser!(u32).range(1..=2_000))]
    pub watchers: u32,
    /// Drive all that speaks HTTP by our own load generator, though wrk is installed: it tells hit rates, and takes more of the
    /// machine.
    #[arg(long)]
    pub loadgen: bool,
    /// A folder with the programs of another version. Adds the row `baseline`, which compares with them.
    #[arg(long, required_if_eq_any([("only", "baseline"), ("only", "baseline-ledger")]))]
    pub baseline: Option<PathBuf>,
    /// The folder for figures.
    #[arg(long, default_value = "run/bench")]
    pub out: PathBuf,
    /// Continue the run in that folder: keep its complete rows, and measure the other wanted ones.
    #[arg(long)]
    pub resume: bool,
    /// A page whose figures are replaced by those of this run. Its chart is written beside it, and five figures into the
    /// README of the folder above.
    #[arg(long)]
    pub docs: Option<PathBuf>,
}

impl Settings {
    /// The command that repeats this run.
    pub fn command(&self) -> String {
        let Self { rounds, seconds, times, items, orders, watchers, .. } = self;
        let only = if self.only.is_empty() { "all".to_owned() } else { self.only.join(",") };
        let resume = if self.resume { " RESUME=yes" } else { "" };
        format!(
            "make bench ONLY={only} ROUNDS={rounds} SECONDS={seconds} TIMES={times} ITEMS={items} ORDERS={orders} \
             WATCHERS={watchers}{resume}"
        )
    }

    /// The rows that are wanted, in their order.
    pub fn rows(&self) -> anyhow::Result<Vec<&'static str>> {
        let is = |(row, groups): &(&str, &[&str]), name: &String| {
            name == "all"
                || (name == "page" && highlights::is_shown(row))
                || row == name
                || groups.contains(&name.as_str())
        };
        if let Some(name) = self.only.iter().find(|name| !ROWS.iter().any(|row| is(row, name))) {
            let names = ROWS.map(|(name, _)| name).join(", ");
            bail!("there is no row {name}; rows are {names}; groups are all, page, shop, peers, growth, questions");
        }
        let wanted = ROWS.iter().filter(|row| self.only.is_empty() || self.only.iter().any(|name| is(row, name)));
        Ok(wanted.map(|(name, _)| *name).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_chosen_by_their_names_and_those_of_their_groups() {
        let chosen = |only: &str| Settings::parse_from(["bench", "--only", only]).rows();
        assert_eq!(chosen("silent,lookup").unwrap(), ["lookup", "silent"]);
        let growth = chosen("growth").unwrap();
        for row in ["items", "watchers", "orders"] {
            assert!(growth.contains(&row), "{row}");
        }
        let page = chosen("page").unwrap();
        assert!(page.contains(&"restore") && !page.contains(&"baseline"), "{page:?}");
        let error = chosen("buy,lookups").unwrap_err().to_string();
        assert!(error.contains("there is no row lookups") && error.contains("item, order, checkout"), "{error}");
        assert_eq!(Settings::parse_from(["bench"]).rows().unwrap().len(), ROWS.len());
    }
}
