//! Reads the stocks of held items from each replica itself while the others work.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use catalog_model::{
    NodeId,
    protocol::ReadAt,
    v2::{Data, ReadScope},
};
use catalog_net::client::CatalogClient;
use tokio::time::{Instant, sleep};

use crate::{
    history::{
        History,
        selling::{Selling, StockRead},
    },
    trial::HELD,
};

const EVERY: Duration = Duration::from_millis(100);
/// How long a replica may take to answer.
const TIMEOUT: Duration = Duration::from_millis(500);

/// Reads one item after the other from all replicas, until there is enough. It ends at once if the store has no such
/// items.
pub(super) async fn look(catalog: CatalogClient, replicas: Vec<NodeId>, enough: Arc<AtomicBool>) -> History {
    let mut stocks = Vec::new();
    'looks: for (item, _) in HELD.iter().cycle() {
        for node in &replicas {
            let until = Instant::now() + TIMEOUT;
            let Ok(read) = catalog.read_v2(Some(*node), &ReadScope::Stock(*item), ReadAt::Local, until).await else {
                continue;
            };
            let Data::Stock(Some(stock)) = read.data else { break 'looks };
            let (server, available, held) = (format!("catalog-{node}"), stock.available, stock.held);
            stocks.push(StockRead { server, item: *item, revision: read.revision, available, held });
        }
        if enough.load(Relaxed) {
            break;
        }
        sleep(EVERY).await;
    }
    History { selling: Selling { stocks, ..Selling::default() }, ..History::default() }
}
