//! Selects the figures for the benchmarks page. The rest appear only in a run's output.

use crate::figure::Figure;

/// The published label, the row, and a substring of `NAME, CONDITIONS` of the figure. An empty substring selects the row's first
/// figure.
pub type Highlight = (&'static str, &'static str, &'static str);

const READ: Highlight = ("Read a cached item", "item", "");
const ALONE: Highlight = ("Buy, one request at a time", "alone", "buy");
const BUY: Highlight = ("Buy one contended item", "buy", "");
const ORDER: Highlight = ("Place an order with an idempotency key", "order", "");
const ARRIVALS: Highlight = ("p99 of orders that arrive at random", "arrivals", "");

/// The groups of bars in the chart.
pub const CHART: &[Highlight] = &[READ, BUY, ALONE];

/// The tables, by the name of their block in the page.
pub const TABLES: [(&str, &[Highlight]); 9] = [
    (
        "headlines",
        &[
            READ,
            ("Read its stock", "stock", ""),
            ("Read with TLS and a token", "tls", "lookup"),
            ORDER,
            (ORDER.0, "order", "256"),
            ("Place one order at a time", "order", "1 client"),
            ARRIVALS,
            (ARRIVALS.0, "arrivals", "1,000"),
            (ARRIVALS.0, "arrivals", "3,000"),
            ("Checkout: hold, then buy", "checkout", ""),
            ("Orders in batches of 100", "batch", ""),
            BUY,
            ALONE,
            ("Pause of writes when the leader is killed", "failover", "until buys resume"),
            ("Memory of a replica", "items", "memory of a catalog"),
            ("CPU of an idle cluster, of one core", "idle", "CPU of all"),
        ],
    ),
    (
        "zones",
        &[
            ("p50 of orders", "zones", "p50 of orders, 2 ms"),
            ("p50 of orders", "zones", "p50 of orders, 20 ms"),
            ("p50 of orders", "zones", "p50 of orders, 80 ms"),
            ("With TLS", "zones", "p50 of orders, with TLS, 2 ms"),
            ("With TLS", "zones", "p50 of orders, with TLS, 20 ms"),
            ("With TLS", "zones", "p50 of orders, with TLS, 80 ms"),
            ("On the leader's host", "zones", "leader's host, 2 ms"),
            ("On the leader's host", "zones", "leader's host, 20 ms"),
            ("On the leader's host", "zones", "leader's host, 80 ms"),
            ("On the other hosts", "zones", "other hosts, 2 ms"),
            ("On the other hosts", "zones", "other hosts, 20 ms"),
            ("On the other hosts", "zones", "other hosts, 80 ms"),
            ("p99 of orders", "zones", "p99 of orders, 2 ms"),
            ("p99 of orders", "zones", "p99 of orders, 20 ms"),
            ("p99 of orders", "zones", "p99 of orders, 80 ms"),
            ("With TLS", "zones", "p99 of orders, with TLS, 2 ms"),
            ("With TLS", "zones", "p99 of orders, with TLS, 20 ms"),
            ("With TLS", "zones", "p99 of orders, with TLS, 80 ms"),
            ("Orders of 63 clients", "zones", "63 clients, 2 ms"),
            ("Orders of 63 clients", "zones", "63 clients, 20 ms"),
            ("Orders of 63 clients", "zones", "63 clients, 80 ms"),
            ("With TLS", "zones", "63 clients, with TLS, 2 ms"),
            ("With TLS", "zones", "63 clients, with TLS, 20 ms"),
            ("With TLS", "zones", "63 clients, with TLS, 80 ms"),
            ("p50 of linearizable reads", "zones", "linearizable reads, 2 ms"),
            ("p50 of linearizable reads", "zones", "linearizable reads, 20 ms"),
            ("p50 of linearizable reads", "zones", "linearizable reads, 80 ms"),
            ("With TLS", "zones", "linearizable reads, with TLS, 2 ms"),
            ("With TLS", "zones", "linearizable reads, with TLS, 20 ms"),
            ("With TLS", "zones", "linearizable reads, with TLS, 80 ms"),
            ("p50 of cache misses", "zones", "cache misses, 2 ms"),
            ("p50 of cache misses", "zones", "cache misses, 20 ms"),
            ("p50 of cache misses", "zones", "cache misses, 80 ms"),
        ],
    ),
    (
        "caching",
        &[
            ("Cache miss", "miss", ""),
            ("Linearizable read", "linearizable", ""),
            ("Buys while a front end follows the changes", "consistency", "a front end follows"),
            ("First read after a write", "consistency", "first lookup after a buy"),
            ("Time until a write at another server is visible", "consistency", "a buy elsewhere"),
        ],
    ),
    (
        "crash",
        &[
            ("Pause of writes when the leader falls silent", "silent", "until buys resume"),
            ("Pause of writes when a follower is killed", "follower", "longest pause"),
            ("Pause of etcd when its leader is killed", "failover", "etcd"),
            ("Slowest read when the leader is killed", "failover", "slowest lookup"),
            ("Time for the restarted replica to catch up", "failover", "caught up"),
            ("Requests refused", "failover", "refused"),
            ("Orders lost or duplicated", "failover", "lost or duplicated"),
        ],
    ),
    (
        "sick",
        &[
            ("No fault", "sick", "no fault"),
            ("Its first address is dead", "sick", "dead"),
            ("Its first address is cut off", "sick", "cut off"),
            ("The leader's machine is delayed by 80 ms each way", "sick", "delayed"),
            ("The leader's machine drops large packets", "sick", "large"),
            ("An election while all syncs take 300 ms", "sick", "syncs"),
            ("The leader's process is killed", "sick", "killed"),
            ("The leader falls silent", "sick", "silent"),
            ("The median order while all disks are slow", "slow-disks", "median"),
            ("The longest order during an import", "narrow-import", "longest"),
            ("Elections during that import", "narrow-import", "elections"),
        ],
    ),
    (
        "features",
        &[
            ("Cached lookup of 24 SKUs", "skus", "24 SKUs"),
            ("Orders with three locations and shipments", "warehouse", ""),
            ("Orders with a webhook in batches", "webhooks", "one subscription"),
            ("Orders while its receiver hangs", "webhooks", "hangs"),
            ("From an order to its webhook", "webhooks", "from sending"),
            ("Orders while archiving", "archive", ""),
        ],
    ),
    (
        "items",
        &[
            ("Buy any item", "items", "buy, any item"),
            ("Start of a replica", "items", "until it serves"),
            ("Peak memory of a replica during an import", "import-memory", "bare items, peak"),
            ("With SKUs and attributes", "import-memory", "text, peak"),
            ("At rest after that import", "import-memory", "text, at rest"),
            ("Memory for a bare item", "item-memory", "bare"),
            ("With a SKU and 500 bytes of attributes", "item-memory", "attributes"),
            ("Memory of a replica with three locations", "location-memory", ""),
            ("Fuzzy search for a plural", "fuzzy", "a plural"),
            ("For a typo", "fuzzy", "a typo"),
            ("For joined words", "fuzzy", "joined words"),
            ("A page of all items, sorted by title", "fuzzy", "sort=-title"),
            ("Buys beside 16 searchers", "fuzzy", "searchers"),
        ],
    ),
    (
        "orders",
        &[
            ("Buy with an idempotency key", "orders", "idempotency key"),
            ("Memory of a replica", "orders", "memory of a catalog"),
            ("Database size per order", "orders", "database on disk"),
            ("Snapshot size per order", "orders", "snapshot on disk"),
            ("Start of a replica", "orders", "until it serves"),
        ],
    ),
    (
        "recovery",
        &[
            ("Orders lost with all disks, while archiving under load", "archive-loss", ""),
            ("Size of a backup of generated orders", "restore", "size"),
            ("Restoring it, until all servers serve", "restore", "restoring"),
            ("Replaying the archive into a backup", "replay", ""),
        ],
    ),
];

/// Whether the page shows a figure of this row.
pub fn is_shown(row: &str) -> bool {
    TABLES.iter().flat_map(|(_, table)| *table).any(|highlight| highlight.1 == row)
}

/// The figure of a highlight, if it was measured.
pub fn find<'a>(figures: &'a [Figure], (_, row, name): &Highlight) -> Option<&'a Figure> {
    figures.iter().find(|figure| figure.row == *row && format!("{}, {}", figure.what, figure.at).contains(name))
}
