//! Connects to a store, places an order that is safe to retry, and counts a shelf.

use std::{error::Error, path::Path, time::Duration};

use catalog_client::{
    Buyer, CommandId, GuardedLine, KeyOrigin,
    client::{CatalogClient, Options, ReplicaAddress},
    net::Transport,
    v2::{Action, Command, CountRow, Outcome, Purchase, StockCount, WarehouseFault},
};
use cluster_tls::{Credentials, Files};
use order_client::{Orders, Server};
use tokio::time::Instant;

/// Servers of the layout, each with its id and `host:port`.
pub type Nodes = Vec<(u64, String)>;

/// Call this once, inside a tokio runtime. Both clients are cheap to clone.
pub fn connect(cluster: &str, peers: Nodes, order_servers: Nodes, transport: Transport) -> (CatalogClient, Orders) {
    let replica = |(id, address)| ReplicaAddress { id, name: format!("catalog-{id}"), address };
    let server = |(id, address)| Server { name: format!("order-{id}"), address };
    let replicas = peers.into_iter().map(replica).collect();
    let servers = order_servers.into_iter().map(server).collect();
    let options = Options { cluster: cluster.into(), sender: "my-shop".into(), replicas };
    let catalog = CatalogClient::with_transport(options, transport.clone());
    (catalog, Orders::with_transport("my-shop".into(), servers, 1000, transport))
}

/// After an error, call this again with the same key: it buys once.
pub async fn buy(catalog: &CatalogClient, orders: &Orders, key: &str, quantity: u64) -> Result<String, Box<dyn Error>> {
    let deadline = Instant::now() + Duration::from_secs(30);
    let lines = vec![GuardedLine { item_number: 1, quantity, max_unit_cost: None }];
    let action = Action::Buy(Purchase::new(lines, Buyer::default()));
    let revision = catalog.read_index(deadline).await?;
    let command = Command::new(CommandId::from_key(key)?, KeyOrigin::Client, revision, action);
    Ok(match orders.place_v2(command, deadline).await?.answer.outcome {
        Outcome::Placed(details) => format!("placed {}", details.order.id),
        Outcome::OutOfStock { left, .. } => format!("only {left} left"),
        other if other.took_effect() => "done".into(),
        other => format!("refused: {other:?}"),
    })
}

/// `expected` is what the store had on the shelf when the counting began, so that no sale made meanwhile is undone.
pub async fn count(catalog: &CatalogClient, key: &str, expected: u64, found: u64) -> Result<String, Box<dyn Error>> {
    let deadline = Instant::now() + Duration::from_secs(30);
    let mut row = CountRow::new(1, found);
    row.is_shelf = true;
    row.if_on_shelf = Some(expected);
    let action = Action::CountStock(StockCount::new(vec![row]));
    let revision = catalog.read_index(deadline).await?;
    let command = Command::new(CommandId::from_key(key)?, KeyOrigin::Client, revision, action);
    Ok(match catalog.submit_v2(vec![command], deadline).await?.answers.remove(0).outcome {
        Outcome::WarehouseRefused(refusal) if refusal.fault == WarehouseFault::StockChanged => {
            format!("count again: the store now has {}", refusal.on_shelf)
        }
        other if other.took_effect() => "counted".into(),
        other => format!("refused: {other:?}"),
    })
}

/// For a cluster with TLS. Without it, connect with `Transport::default()`.
pub fn tls(cluster: &str, folder: &Path) -> Result<Transport, cluster_tls::Error> {
    let files = Files { cluster: cluster.into(), holder: "operator".into(), folder: folder.into(), public: None };
    Ok(Transport::tls(Credentials::load(files)?, false))
}
