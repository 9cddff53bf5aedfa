//! What erasing a large ledger by age, and the scrub after it, do to sales.

use std::time::Duration;

use ::tests::{Options, disk::Disk, shop::Shop};
use anyhow::{bail, ensure};
use catalog_model::{
    Buyer, CommandId, GuardedLine, KeyOrigin,
    protocol::ReadAt,
    v2::{Action, Command, Data, ErasurePreviewQuery, ErasureRun, Purchase, ReadScope, ShopPatch},
};
use catalog_net::client::CatalogClient;
use plain_text::grouped;
use tokio::time::{Instant, sleep, timeout};

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    shop::buyers_at,
    shoppers,
    store::Store,
};

pub const ITEMS: u64 = 1_000;
const BATCH_SIZE: u64 = 1_000;
const DAYS: u32 = 30;
const ORDER_AGE_MS: i64 = 40 * 86_400_000;
const POLL_INTERVAL: Duration = Duration::from_millis(250);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
const TIMEOUT_PER_MILLION: Duration = Duration::from_secs(30 * 60);

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    report.step("placing old orders");
    let store = with_dated_orders("erasure", settings.orders, -ORDER_AGE_MS).await?;
    let catalog = store.catalog();
    report.step("erasing them");
    let work = async {
        let began = Instant::now();
        let counted = preview(&catalog).await?;
        let previewed = Instant::now();
        let run = erase(&catalog).await?;
        let erased = Instant::now();
        ensure!([counted, run.orders] == [settings.orders; 2], "{counted} orders were counted, {} erased", run.orders);
        for node in store.cluster.catalogs() {
            while Shop::new(&store.cluster).metric(&node, "catalog_scrubbed_index").await < run.revision as f64 {
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok([("the preview", previewed - began), ("the erasure", erased - previewed), ("the scrub", erased.elapsed())])
    };
    let work = timeout(TIMEOUT_PER_MILLION * u32::try_from(settings.orders.div_ceil(1_000_000))?, work);
    let (stages, orders) = shoppers::during(buyers_at(&store.front(), shoppers::CONNECTIONS).await?, 1, work).await?;

    let at = format!("{} orders", grouped(settings.orders));
    let figure = |what: &str, unit, value: f64| Figure::new("erasure", what, &at, unit, [value]);
    for (stage, took) in stages?? {
        report.add(figure(stage, "s", took.as_secs_f64()))?;
    }
    report.add(figure("the median order", "ms", orders.seconds.median * 1e3))?;
    report.add(figure("the longest order", "ms", orders.seconds.most * 1e3).bound(Bound::AtMost(1e3)))?;
    report.add(figure("failed orders", "", orders.failed.into()).bound(Bound::AtMost(0.0)))
}

/// Places the orders with the replicas' clocks shifted by `shift_ms`, and restarts the store without the layer that
/// does that.
pub async fn with_dated_orders(name: &str, count: u64, shift_ms: i64) -> anyhow::Result<Store> {
    let (store, _) = Store::start(name, ITEMS, Options::new()).await?;
    let cluster = &store.cluster;
    store.stop().await?;
    let disk = Disk::prepare(cluster)?;
    cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, shift_ms));
    cluster.start_all().await?;
    let catalog = store.catalog();
    for first in (0..count).step_by(BATCH_SIZE as usize) {
        submit(&catalog, (first..count.min(first + BATCH_SIZE)).map(purchase)).await?;
    }
    store.stop().await?;
    for node in cluster.cluster.nodes() {
        cluster.override_start(&node, |overrides| overrides.environment.retain(|(name, _)| name != "LD_PRELOAD"));
    }
    cluster.start_all().await?;
    store.until_idle().await?;
    Ok(store)
}

fn purchase(number: u64) -> Action {
    let line = GuardedLine { item_number: number % ITEMS + 1, quantity: 1, max_unit_cost: None };
    let buyer =
        Buyer { customer: Some(format!("c-{number}").into()), note: Some(format!("{number} Mill Lane").into()) };
    Action::Buy(Purchase::new(vec![line], buyer))
}

async fn preview(catalog: &CatalogClient) -> anyhow::Result<u64> {
    let mut query = ErasurePreviewQuery::new(DAYS);
    loop {
        match read(catalog, ReadScope::ErasurePreview(query.clone())).await? {
            Data::ErasurePreview(survey) if survey.is_complete => return Ok(survey.orders),
            Data::ErasurePreview(survey) => query.resume = Some(survey),
            other => bail!("no preview: {other:?}"),
        }
    }
}

async fn erase(catalog: &CatalogClient) -> anyhow::Result<ErasureRun> {
    let mut patch = ShopPatch::new();
    patch.erase_after_days = Some(Some(DAYS));
    submit(catalog, [Action::ChangeShop(patch)]).await?;
    loop {
        if let Data::Retention(status) = read(catalog, ReadScope::Retention).await?
            && let Some(run) = status.run.filter(|run| run.finished_ms.is_some())
        {
            return Ok(run);
        }
        sleep(POLL_INTERVAL).await;
    }
}

async fn read(catalog: &CatalogClient, scope: ReadScope) -> anyhow::Result<Data> {
    Ok(catalog.read_v2(None, &scope, ReadAt::Linearizable, Instant::now() + REQUEST_TIMEOUT).await?.data)
}

async fn submit(catalog: &CatalogClient, actions: impl IntoIterator<Item = Action>) -> anyhow::Result<()> {
    let deadline = Instant::now() + REQUEST_TIMEOUT;
    let revision = catalog.read_index(deadline).await?;
    let commands = actions.into_iter().map(|action| Command::new(CommandId::new(), KeyOrigin::Made, revision, action));
    for answer in catalog.submit_v2(commands.collect(), deadline).await?.answers {
        ensure!(answer.outcome.took_effect(), "a command was refused: {:?}", answer.outcome);
    }
    Ok(())
}
