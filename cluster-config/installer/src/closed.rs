//! Finds out whether a restored store is still closed, and reopens it. Both use the replicas' peer ports, so they need
//! no token.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use catalog_model::{
    CommandId, KeyOrigin, Revision,
    protocol::ReadAt,
    v2::{Action, Command, Data, Outcome, ReadScope, ShopPatch},
};
use cluster_layout::Layout;
use server_kit::security::transport::{catalog_client, of_tool};
use tokio::time::Instant;

/// How long one request may take. The store has just been found serving, so this only has to outlast an election.
const TIMEOUT: Duration = Duration::from_secs(30);
const SENDER: &str = "cluster-config";

pub async fn is_closed(layout: &Layout) -> anyhow::Result<bool> {
    Ok(closed_at(layout).await?.is_some())
}

/// Reopens the store if it is closed.
pub async fn reopen(layout: &Layout) -> anyhow::Result<()> {
    let Some(revision) = closed_at(layout).await? else { return Ok(()) };
    let mut patch = ShopPatch::new();
    patch.reopen = true;
    let command = Command::new(CommandId::new(), KeyOrigin::Made, revision, Action::ChangeShop(patch));
    let catalog = catalog_client(layout, SENDER, &of_tool(layout)?);
    let submitted = catalog.submit_v2(vec![command], Instant::now() + TIMEOUT).await;
    let outcome = submitted.context("the store may still be closed")?.answers.pop().map(|answer| answer.outcome);
    ensure!(matches!(outcome, Some(Outcome::ShopChanged(_))), "the store has refused to reopen: {outcome:?}");
    Ok(())
}

/// The store's current revision if it is closed, and `None` if it is open.
async fn closed_at(layout: &Layout) -> anyhow::Result<Option<Revision>> {
    let catalog = catalog_client(layout, SENDER, &of_tool(layout)?);
    let read = catalog.read_v2(None, &ReadScope::Shop, ReadAt::Linearizable, Instant::now() + TIMEOUT).await;
    let read = read.context("the replicas do not say whether the store is closed: see catalogctl status")?;
    let Data::Shop(shop) = read.data else { bail!("a replica has not sent the shop's settings: report this bug") };
    Ok(shop.closed.then_some(read.revision))
}
