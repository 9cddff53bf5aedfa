//! Selects the figures for the benchmarks page: those by which someone chooses or sizes a store. The rest guard against
//! regressions, and appear only in a run's output.

use crate::figure::Figure;

/// One line of a table.
#[derive(Debug)]
pub struct Highlight {
    /// `{}` stands for the figure's conditions.
    label: &'static str,
    pub row: &'static str,
    /// A substring of the figure's `NAME, CONDITIONS, PEER`. The first such figure of the row is shown.
    pub selector: &'static str,
}

const fn line(label: &'static str, row: &'static str, selector: &'static str) -> Highlight {
    Highlight { label, row, selector }
}

const ORDERS: &str = "Orders of the same item, {}";

const HEADLINES: &[Highlight] = &[
    line("Cached reads of an item, {}", "item", ""),
    line("Cached reads of an item's stock, {}", "stock", ""),
    line(ORDERS, "order", "256 connections"),
    line(ORDERS, "order", "64 connections"),
    line(ORDERS, "databases", "customer, 64 connections, PostgreSQL"),
    line(ORDERS, "databases", "64 connections, Redis"),
    line("Orders of random items, {}", "databases", "random items"),
    line("Orders one at a time", "order", "1 client"),
    line("Orders one at a time", "databases", "1 client, PostgreSQL"),
    line("Orders one at a time", "databases", "1 client, Redis"),
    line("Checkouts of two writes, a hold and its purchase, {}", "checkout", ""),
];

const CRASH: &[Highlight] = &[
    line("Pause of orders when the leader is killed", "failover", "until buys resume"),
    line("Pause of orders when the leader falls silent", "silent", "until buys resume"),
    line("Pause of etcd's puts when its leader is killed", "failover", "etcd"),
    line("Slowest read when the leader is killed", "failover", "slowest lookup"),
    line("Slowest read when the leader falls silent", "silent", "slowest lookup"),
    line("Requests refused while the leader is killed {}", "failover", "refused"),
    line("Orders lost or doubled while the leader is killed {}", "failover", "lost or duplicated"),
];

const DISTANCE: &[Highlight] = &[
    line("Median time of an order, hosts {}", "distance", "p50 of orders, 20"),
    line("Median time of an order with TLS, hosts {}", "distance", "p50 of orders, with TLS"),
    line("Median time of a linearizable read, hosts {}", "distance", "linearizable reads, 20"),
];

const SIZE: &[Highlight] = &[
    line("Peak memory of a replica that imports {}", "import-memory", "bare items, peak"),
    line("Memory of a replica at rest with {}", "import-memory", "bare items, at rest"),
    line("Peak memory of a replica that imports {}", "import-memory", "text, peak"),
    line("Memory of a replica at rest with {}", "import-memory", "text, at rest"),
    line("Database size per order, with {}", "restore", "database on disk"),
    line("Snapshot size per order, with {}", "restore", "snapshot on disk"),
];

const RECOVERY: &[Highlight] = &[
    line("Span of orders that the archive lacks when all disks are lost under load", "archive-loss", ""),
    line("Size of a backup of {}", "restore", "size of a backup"),
    line("Time to restore {}, until all servers serve", "restore", "restoring"),
    line("Time to rescue a store with {}, until all servers serve", "restore", "a rescue"),
];

const REPORTS: &[Highlight] = &[
    line("Time to report the stock of a past day, behind {}", "month-end", "the stock of a past day"),
    line("Slowest order during that report", "month-end", "the longest order"),
];

/// The tables, by the name of their block in the page.
pub const TABLES: [(&str, &[Highlight]); 6] = [
    ("headlines", HEADLINES),
    ("crash", CRASH),
    ("distance", DISTANCE),
    ("size", SIZE),
    ("reports", REPORTS),
    ("recovery", RECOVERY),
];

/// Whether the page shows a figure or the picture of this row.
pub fn is_shown(row: &str) -> bool {
    row == "sale" || TABLES.iter().flat_map(|(_, table)| *table).any(|highlight| highlight.row == row)
}

impl Highlight {
    /// Its figure, if that was measured.
    pub fn find<'a>(&self, figures: &'a [Figure]) -> Option<&'a Figure> {
        figures.iter().filter(|figure| figure.row == self.row).find(|figure| {
            let peer = figure.beside.first().map_or("", |peer| &peer.what);
            format!("{}, {}, {peer}", figure.what, figure.at).contains(self.selector)
        })
    }

    pub fn label(&self, conditions: &str) -> String {
        self.label.replace("{}", conditions)
    }
}
