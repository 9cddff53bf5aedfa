//! One round of the crash demo: kills a replica under load, sells without it, restarts it, and checks that it catches
//! up.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use tokio::task::JoinHandle;

use super::{Demo, REPORT_BUG, SEE_LOGS, ms, shop::Shop};
use crate::{commands::restart::wait_until_caught_up, probe};

/// The item that the customer buys while a replica is down.
const SOLD: u64 = 3;
/// The number of the item that the demo's customer looks up.
const SEEN: u64 = 2;
/// The item whose cost changes while a replica is down.
const REPRICED: u64 = 1;
/// The minimum number of purchases while a replica is down.
const BUYS: u32 = 20;
/// How long the front end may take to notice that a replica is gone or back.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long replicas may take to agree after the last write.
const AGREE_TIMEOUT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(5);
/// The pause between the demo customer's requests. The demo needs no heavy load.
const CUSTOMER_PAUSE: Duration = Duration::from_millis(10);

#[derive(Default)]
struct CustomerReport {
    buys: u32,
    lookups: u32,
    errors: Vec<String>,
    /// Time from the kill to the first successful buy.
    first_buy: Option<Duration>,
}

/// Kills the replica `victim`, sets the cost of [`REPRICED`] to `cost` while it is down, and restarts the replica.
/// Returns a row for the summary table.
pub async fn crash(demo: &mut Demo, victim: &str, cost: u64) -> anyhow::Result<[String; 10]> {
    let statuses = probe::statuses(&demo.cluster).await;
    let (leader, _) = probe::leader(&statuses).with_context(|| format!("there is no leader: {SEE_LOGS}"))?;
    let victim = if victim == "leader" { leader.to_owned() } else { victim.to_owned() };
    let status =
        statuses.get(&victim).with_context(|| format!("{victim} is not a catalog that answers: correct --victim"))?;
    let role = status.role.clone();
    let had = status.applied;

    let article = if role == "leader" { "the" } else { "a" };
    demo.log.title(&format!("{victim}, {article} {role}, is killed"));
    let stock = demo.shop.quantity(SOLD).await?;
    // Start the clock before the kill, because Docker takes time to confirm a kill.
    let killed = Instant::now();
    demo.kill(&victim)?;
    let enough = Arc::new(AtomicBool::new(false));
    let buyer = buy_until(demo.shop.clone(), killed, enough.clone());
    until_seen(demo, &victim, false).await?;
    let noticed = killed.elapsed();
    demo.log.say(&format!("the front end noticed after {}", ms(noticed)));
    demo.log.say(&format!("meanwhile: {}", demo.shop.set_cost(REPRICED, cost).await?));
    enough.store(true, Ordering::Relaxed);
    let report = buyer.await.context("the customers' task panicked")?;
    let first_buy = report.first_buy.context("no buy came back")?;
    demo.log.say(&format!("the first buy after the kill came back after {}", ms(first_buy)));
    demo.log.say(&format!(
        "while it was down: {} buys of item {SOLD}, {} lookups, {} errors",
        report.buys,
        report.lookups,
        report.errors.len()
    ));
    ensure!(
        report.errors.is_empty(),
        "a client noticed the crash, because its request failed: {}; {SEE_LOGS}",
        report.errors[0]
    );
    let left = demo.shop.quantity(SOLD).await?;
    demo.log.say(&format!("stock of item {SOLD}: {stock}->{left}"));
    ensure!(
        left + u64::from(report.buys) == stock,
        "{} buys must have left {} in stock, not {left}: {REPORT_BUG}",
        report.buys,
        stock - u64::from(report.buys)
    );

    let (caught, applied) = bring_back(demo, &victim, cost, left).await?;
    let hash = agree(demo).await?;
    Ok([
        victim,
        role,
        ms(noticed),
        ms(first_buy),
        report.buys.to_string(),
        report.lookups.to_string(),
        report.errors.len().to_string(),
        ms(caught),
        applied.saturating_sub(had).to_string(),
        format!("equal ({hash})"),
    ])
}

/// Restarts `victim`. Returns how long it took to catch up, and its last applied index.
async fn bring_back(demo: &mut Demo, victim: &str, cost: u64, left: u64) -> anyhow::Result<(Duration, u64)> {
    demo.log.title(&format!("{victim} is restarted on its own data"));
    let restarted = Instant::now();
    demo.start(victim)?;
    let status = wait_until_caught_up(&demo.cluster, victim).await?.context("the victim is not a replica")?;
    let caught = restarted.elapsed();
    demo.log.say(&format!("it serves and has caught up after {}, applied {}", ms(caught), status.applied));
    let own = Shop { address: demo.cluster.address(victim).context("the replica has no address")?.to_owned() };
    let repriced = own.lookup(REPRICED).await?;
    let sold = own.quantity(SOLD).await?;
    demo.log.say(&format!("asked directly: item {REPRICED} costs {}, {sold} of item {SOLD} in stock", repriced.cost));
    ensure!(repriced.cost == cost && sold == left, "{victim} lacks writes made while it was down: {REPORT_BUG}");
    let noticed = until_seen(demo, victim, true).await?;
    demo.log.say(&format!("it is in the front end's rotation again {} later", ms(noticed)));
    Ok((caught, status.applied))
}

/// Starts a task that alternates purchases and lookups, until `enough` is set and at least [`BUYS`] purchases are made.
fn buy_until(shop: Shop, killed: Instant, enough: Arc<AtomicBool>) -> JoinHandle<CustomerReport> {
    tokio::spawn(async move {
        let mut report = CustomerReport::default();
        while report.errors.is_empty() && (report.buys < BUYS || !enough.load(Ordering::Relaxed)) {
            match shop.must_buy(SOLD).await {
                Ok(_) => {
                    report.buys += 1;
                    report.first_buy.get_or_insert_with(|| killed.elapsed());
                }
                Err(error) => report.errors.push(format!("{error:#}")),
            }
            match shop.lookup(SEEN).await {
                Ok(_) => report.lookups += 1,
                Err(error) => report.errors.push(format!("{error:#}")),
            }
            tokio::time::sleep(CUSTOMER_PAUSE).await;
        }
        report
    })
}

/// Waits until the front end reports the replica `catalog` with the given `active` state. Returns how long that took.
async fn until_seen(demo: &Demo, catalog: &str, active: bool) -> anyhow::Result<Duration> {
    let began = Instant::now();
    while demo.shop.sees_active(catalog).await? != active {
        let seconds = NOTICE_TIMEOUT.as_secs();
        ensure!(
            began.elapsed() < NOTICE_TIMEOUT,
            "the front end has not noticed within {seconds} s that {catalog} is {}: {SEE_LOGS}",
            if active { "back" } else { "gone" }
        );
        tokio::time::sleep(POLL).await;
    }
    Ok(began.elapsed())
}

/// Waits until all replicas have applied the same entries, and compares their state hashes.
pub(super) async fn agree(demo: &mut Demo) -> anyhow::Result<String> {
    let began = Instant::now();
    loop {
        let statuses = probe::statuses(&demo.cluster).await;
        let all = statuses.len() == demo.cluster.layout.catalogs.len();
        let mut states = statuses.values().map(|status| (status.applied, &status.state_hash));
        if all
            && let Some((applied, hash)) = states.next()
            && states.clone().all(|(other, _)| other == applied)
        {
            ensure!(
                states.all(|(_, other)| other == hash),
                "replicas differ at the same applied {applied}: {statuses:?}; {REPORT_BUG}"
            );
            demo.log.say(&format!("all replicas: applied {applied}, state hash {hash}"));
            return Ok(hash.clone());
        }
        let seconds = AGREE_TIMEOUT.as_secs();
        ensure!(began.elapsed() < AGREE_TIMEOUT, "replicas do not agree after {seconds} s: {statuses:?}; {SEE_LOGS}");
        tokio::time::sleep(POLL).await;
    }
}
