//! The figures that the page shows first.

use crate::figure::Figure;

/// A label for readers, a row, and a part of the figure's name if it is not the row's first figure.
pub type Highlight = (&'static str, &'static str, &'static str);

const READ: Highlight = ("Read a cached item", "item", "");
const ALONE: Highlight = ("Buy, one request at a time", "alone", "buy");
const BUY: Highlight = ("Buy one contended item", "buy", "");
const FAILOVER: Highlight = ("Pause of writes when the leader is killed", "failover", "until buys go on");
const ORDER: Highlight = ("Place an order with an idempotency key", "order", "");
const CHECKOUT: Highlight = ("Checkout: hold, then buy", "checkout", "");
const MEMORY: Highlight = ("Memory of a replica", "items", "memory of a catalog");

/// The figures in the README.
pub const OVERVIEW: &[Highlight] = &[READ, ORDER, CHECKOUT, FAILOVER, MEMORY];

/// The groups of bars in the chart.
pub const CHART: &[Highlight] = &[READ, BUY, ALONE];

/// The short tables, by the name of their block in the page.
pub const TABLES: [(&str, &[Highlight]); 4] = [
    (
        "headlines",
        &[
            READ,
            ("Read with TLS and a token", "tls", "lookup"),
            ("Linearizable read", "linearizable", ""),
            ORDER,
            CHECKOUT,
            ("Orders in batches of 100", "batch", ""),
            BUY,
            ALONE,
            FAILOVER,
            ("Buy in a store with many orders", "orders", "under a key"),
            ("Database size per order", "orders", "database on disk"),
            MEMORY,
        ],
    ),
    ("caching", &[("Cache hit", "lookup", ""), ("Cache miss", "miss", "")]),
    (
        "consistency",
        &[
            ("Buys while a front end follows the changes", "consistency", "a front end follows"),
            ("First read after a write", "consistency", "lookup behind a buy"),
            ("Time until a write at another server is visible", "consistency", "a buy elsewhere"),
        ],
    ),
    (
        "crash",
        &[
            ("Time until the front end notices", "failover", "counts it out"),
            FAILOVER,
            ("The same for etcd", "failover", "etcd"),
            ("Pause of writes when a follower is killed", "follower", "longest pause"),
            ("Slowest read during a failover", "failover", "slowest lookup"),
            ("Time for the restarted replica to catch up", "failover", "caught up"),
            ("Requests refused", "failover", "refused"),
            ("Orders lost or duplicated", "failover", "lost or doubled"),
        ],
    ),
];

/// The figure of a highlight, if it was measured.
pub fn find<'a>(figures: &'a [Figure], (_, row, name): &Highlight) -> Option<&'a Figure> {
    figures.iter().find(|figure| figure.row == *row && figure.what.contains(name))
}
