//! Fills a ledger quickly, by sending batches of commands directly to the leader's peer port as an order server does.

use std::{
    cell::Cell,
    time::{Duration, Instant},
};

use anyhow::{bail, ensure};
use catalog_model::{Action, Command, CommandId, KeyOrigin, Line, MAX_LINES, OrderId, Revision, v2::Outcome};
use catalog_net::client::CatalogClient;
use futures::{StreamExt, stream};

const BATCH_SIZE: u64 = 2_048;
const BATCHES_IN_FLIGHT: usize = 4;
/// Timeout of one batch, including retries.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Clone)]
pub struct Placed {
    pub per_second: f64,
    /// The first order of each batch.
    pub sample_ids: Vec<OrderId>,
}

/// Places `count` orders of one unit each. Each batch orders the next of the first `items` items.
pub async fn place(catalog: &CatalogClient, count: u64, items: u64) -> anyhow::Result<Placed> {
    let began = Instant::now();
    let newest = &Cell::new(catalog.read_index(deadline()).await?);
    let batches = (0..count.div_ceil(BATCH_SIZE)).map(|batch| {
        let lines = vec![Line { item_number: batch % items + 1, quantity: 1 }];
        let orders = usize::try_from(BATCH_SIZE.min(count - batch * BATCH_SIZE)).unwrap_or_default();
        submit(catalog, vec![lines; orders], newest)
    });
    let mut done = stream::iter(batches).buffer_unordered(BATCHES_IN_FLIGHT);
    let mut sample_ids = Vec::new();
    while let Some(id) = done.next().await {
        sample_ids.push(id?);
    }
    Ok(Placed { per_second: count as f64 / began.elapsed().as_secs_f64(), sample_ids })
}

/// Commits `entries` log entries, each of which changes all of the first `items` items.
pub async fn change_all(catalog: &CatalogClient, items: u64, entries: u64) -> anyhow::Result<()> {
    let newest = Cell::new(catalog.read_index(deadline()).await?);
    let lines: Vec<Line> = (1..=items).map(|item_number| Line { item_number, quantity: 1 }).collect();
    for _ in 0..entries {
        submit(catalog, lines.chunks(MAX_LINES).map(<[Line]>::to_vec).collect(), &newest).await?;
    }
    Ok(())
}

/// Places single orders sequentially until the log has grown by `entries`.
pub async fn fill_log(catalog: &CatalogClient, entries: u64, items: u64) -> anyhow::Result<()> {
    let newest = Cell::new(catalog.read_index(deadline()).await?);
    let end = newest.get() + entries;
    while newest.get() < end {
        submit(catalog, vec![vec![Line { item_number: newest.get() % items + 1, quantity: 1 }]], &newest).await?;
    }
    Ok(())
}

/// Submits orders, and returns the id of the first.
async fn submit(catalog: &CatalogClient, orders: Vec<Vec<Line>>, newest: &Cell<Revision>) -> anyhow::Result<OrderId> {
    let (count, id) = (orders.len(), CommandId::new());
    let ids = std::iter::once(id).chain(std::iter::repeat_with(CommandId::new));
    let command =
        |(id, lines)| Command { id, origin: KeyOrigin::Made, born: newest.get(), action: Action::PlaceOrder { lines } };
    let submitted = catalog.submit_v2(ids.zip(orders).map(command).map(Into::into).collect(), deadline()).await?;
    for answer in &submitted.answers {
        let Outcome::Placed(_) = &answer.outcome else { bail!("an order was refused: {:?}", answer.outcome) };
        newest.set(newest.get().max(answer.version.revision));
    }
    ensure!(submitted.answers.len() == count, "{} results for {count} orders", submitted.answers.len());
    Ok(id)
}

fn deadline() -> tokio::time::Instant {
    tokio::time::Instant::now() + TIMEOUT
}
