//! The command line.

use std::path::PathBuf;

use anyhow::bail;
use clap::{Parser, value_parser};

use crate::{highlights, rows::ROWS};

const NEED_BASELINE: [&str; 4] = ["baseline", "baseline-orders", "baseline-reads", "baseline-ledger"];

/// Benchmarks the store: against its peers, at large sizes, and while replicas fail.
#[derive(Debug, Clone, Parser)]
#[command(name = "bench", version)]
pub struct Settings {
    /// Comma-separated rows or groups (all, page, shop, peers, growth, questions). Default: all.
    #[arg(long, value_delimiter = ',')]
    pub only: Vec<String>,
    /// Number of samples per figure. The group `page` takes 9 by default.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u32).range(1..=100))]
    #[arg(default_value_if("only", "page", "9"))]
    pub rounds: u32,
    /// Duration of each sample.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u32).range(1..=600))]
    pub seconds: u32,
    /// Number of trials in the rows that kill or pause a server, and of timed webhook deliveries.
    #[arg(long, default_value_t = 20, value_parser = value_parser!(u32).range(1..=1000))]
    pub times: u32,
    /// Items in the large store, which is compared with one of 1,000.
    #[arg(long, default_value_t = 1_000_000, value_parser = value_parser!(u64).range(2_000..=10_000_000))]
    pub items: u64,
    /// Orders in the large ledger, which is compared with an empty one.
    #[arg(long, default_value_t = 10_000_000, value_parser = value_parser!(u64).range(1_000..=1_000_000_000))]
    pub orders: u64,
    /// Number of clients of /v1/watch in the row `watchers`.
    #[arg(long, default_value_t = 1_000, value_parser = value_parser!(u32).range(1..=2_000))]
    pub watchers: u32,
    /// Only this distance of the rows `zones` and `zone-reads`, in milliseconds: 2, 20 or 80.
    #[arg(long)]
    pub round_trip: Option<u64>,
    /// Use our load generator instead of wrk and h2load. It reports cache hit rates, but uses more CPU.
    #[arg(long)]
    pub loadgen: bool,
    /// A folder with the programs of another version. Adds the row `baseline`, which compares with them.
    #[arg(long, required_if_eq_any(NEED_BASELINE.map(|row| ("only", row))))]
    pub baseline: Option<PathBuf>,
    /// The folder for the results.
    #[arg(long, default_value = "run/bench")]
    pub out: PathBuf,
    /// Resume the run in --out: keep its complete rows, and measure the other selected rows.
    #[arg(long)]
    pub resume: bool,
    /// Replace the figures of this page with those of the run. Also writes the picture of the row `sale` next to it.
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

    /// The selected rows, in the order of [`ROWS`]. An unknown name is an error that lists the valid ones.
    pub fn rows(&self) -> anyhow::Result<Vec<&'static str>> {
        let selects = |(row, groups): &(&str, &[&str]), name: &String| {
            name == "all"
                || (name == "page" && highlights::is_shown(row))
                || row == name
                || groups.contains(&name.as_str())
        };
        if let Some(name) = self.only.iter().find(|name| !ROWS.iter().any(|row| selects(row, name))) {
            let names = ROWS.map(|(name, _)| name).join(", ");
            bail!("unknown row or group `{name}`\nrows: {names}\ngroups: all, page, shop, peers, growth, questions");
        }
        let wanted = ROWS.iter().filter(|row| self.only.is_empty() || self.only.iter().any(|name| selects(row, name)));
        Ok(wanted.map(|(name, _)| *name).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_rows_by_name_or_group() {
        let chosen = |only: &str| Settings::parse_from(["bench", "--only", only]).rows();
        assert_eq!(chosen("silent,lookup").unwrap(), ["lookup", "silent"]);
        let growth = chosen("growth").unwrap();
        for row in ["items", "watchers", "orders"] {
            assert!(growth.contains(&row), "{row}");
        }
        let page = chosen("page").unwrap();
        assert!(page.contains(&"restore") && !page.contains(&"baseline"), "{page:?}");
        assert_eq!(Settings::parse_from(["bench", "--only", "page"]).rounds, 9);
        let error = chosen("buy,lookups").unwrap_err().to_string();
        assert!(
            error.contains("unknown row or group `lookups`") && error.contains("stock, order, databases"),
            "{error}"
        );
        assert_eq!(Settings::parse_from(["bench"]).rows().unwrap().len(), ROWS.len());
    }
}
