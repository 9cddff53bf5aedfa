//! How soon servers respond while others are gone or overloaded. Time is simulated, so the bounds do not depend on the
//! machine. `e2e/overload.rs`, `e2e/reads.rs` and `hosts/gone.rs` check what real processes respond in the same
//! situations.

use std::{cell::RefCell, fs, path::Path, process::ExitCode, rc::Rc, sync::atomic::Ordering::Relaxed, time::Duration};

use anyhow::{Context, ensure};
use cluster_layout::Layout;
use futures::future::try_join_all;
use tests::{checks::Violation, disk::Layer, load::connection::Connection};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    clients::serves,
    failover::leadership,
    old_answers::catalogs,
    one::{self, NOW_MS},
    runner::{REPORT, Report},
    world::{CLIENTS, World},
};

/// The layout's `deadline_ms`.
const DEADLINE: Duration = Duration::from_secs(2);
/// For a response that waits for nothing but the network.
const AT_ONCE: Duration = Duration::from_millis(100);
const BY_DEADLINE: Duration = DEADLINE.saturating_add(Duration::from_millis(500));
/// For an order that is sent when the leader's host falls silent.
const FAILOVER: Duration = Duration::from_millis(1_500);
/// After a fault, until responses come at once again.
const RECOVERY: Duration = Duration::from_secs(3);
const BUY: &str = "/buy/1";

struct Scenario {
    layout: Layout,
    report: RefCell<Report>,
}

/// Runs the scenario once with `seed`, and leaves its report in `folder`.
pub fn run(folder: &Path, seed: u64) -> anyhow::Result<ExitCode> {
    one::trace(folder)?;
    let layer = Layer::of_this_process()?;
    let layout = Layout { deadline: DEADLINE, queue: 4, ..one::layout(3, 2, false, folder)? };
    let mut world = World::new(&layer, &layout, seed);
    let (sim, scenario) = (world.sim(), Rc::new(Scenario { layout, report: RefCell::default() }));
    let played = scenario.clone();
    sim.client(CLIENTS, async move { Ok(played.play().await.map_err(|error| format!("{error:#}"))?) });
    let mut step = Ok(false);
    while let Ok(false) = step {
        NOW_MS.store(u64::try_from(sim.elapsed().as_millis())?, Relaxed);
        step = sim.step();
    }
    let mut report = Report { simulated_ms: NOW_MS.load(Relaxed), ..scenario.report.take() };
    if let Err(error) = step {
        report.broken(Violation { property: "deadlines", what: error.to_string() });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}

impl Scenario {
    async fn play(&self) -> anyhow::Result<()> {
        serves(self.front(), "/readyz", Duration::from_secs(20)).await?;
        self.recover().await?;
        for address in [self.front(), &self.layout.catalogs[0].client] {
            let (status, _) = self.get(address, "/lookup/1", "x-min-revision: 1000000\r\n").await?;
            ensure!(status == 503, "{address} gave {status} for a revision that does not exist");
        }
        for others in [&[][..], &["order-1"]] {
            self.lose_leader(others).await.with_context(|| format!("without the leader and {others:?}"))?;
        }
        self.overload().await.context("with full queues")?;
        self.lose_majority().await.context("without a majority")
    }

    async fn lose_leader(&self, others: &[&str]) -> anyhow::Result<()> {
        self.cut(&[others, &[&self.leader().await?]].concat(), turmoil::hold);
        // Order servers take turns, so one of these goes to each.
        let began = Instant::now();
        for _ in &self.layout.orders {
            self.expect(BUY, 200, FAILOVER.saturating_sub(began.elapsed())).await?;
        }
        self.recover().await
    }

    async fn overload(&self) -> anyhow::Result<()> {
        self.cut(&self.replicas(), turmoil::hold);
        let responses = try_join_all((0..100).map(|_| self.get(self.front(), BUY, ""))).await?;
        let refused = responses.iter().filter(|(status, took)| *status == 429 && *took <= AT_ONCE).count();
        ensure!(refused >= 50, "only {refused} were refused at once: {responses:?}");
        ensure!(responses.iter().all(|(status, _)| matches!(status, 429 | 503)), "{responses:?}");
        self.recover().await
    }

    /// First the followers go, and then the leader too.
    async fn lose_majority(&self) -> anyhow::Result<()> {
        let leader = self.leader().await?;
        let (last, followers): (Vec<_>, _) = self.replicas().into_iter().partition(|name| *name == leader);
        for gone in [followers, last] {
            self.cut(&gone, turmoil::partition);
            sleep(self.layout.freshness).await;
            for path in ["/lookup/1", "/list", BUY, "/update_c/1/1", "/v1/orders", "/v1/items/1?read=linearizable"] {
                self.expect(path, 503, BY_DEADLINE).await?;
            }
        }
        sleep(RECOVERY).await;
        for path in ["/lookup/1", BUY, "/update_c/1/1", "/readyz"] {
            self.expect(path, 503, AT_ONCE).await.context("after a long time")?;
        }
        Ok(())
    }

    fn front(&self) -> &str {
        &self.layout.frontends[0].address
    }

    fn replicas(&self) -> Vec<&str> {
        self.layout.catalogs.iter().map(|node| node.name.as_str()).collect()
    }

    async fn leader(&self) -> anyhow::Result<String> {
        Ok(format!("catalog-{}", leadership(&catalogs(&self.layout, |_| true)).await?.0))
    }

    fn cut(&self, hosts: &[&str], how: fn(String, String)) {
        tracing::info!("FAULT {hosts:?} are cut off");
        self.report.borrow_mut().faults += 1;
        hosts.iter().for_each(|host| self.change_links(host, how));
    }

    fn change_links(&self, host: &str, change: fn(String, String)) {
        self.layout.names().into_iter().filter(|other| other != host).for_each(|other| change(host.to_owned(), other));
    }

    async fn recover(&self) -> anyhow::Result<()> {
        self.layout.names().iter().for_each(|host| self.change_links(host, turmoil::release));
        sleep(RECOVERY).await;
        self.expect(BUY, 200, AT_ONCE).await.context("after the recovery")?;
        self.report.borrow_mut().reads += 1;
        self.expect("/lookup/1", 200, AT_ONCE).await
    }

    async fn expect(&self, path: &str, wanted: u16, within: Duration) -> anyhow::Result<()> {
        let (status, took) = self.get(self.front(), path, "").await?;
        ensure!(status == wanted && took <= within, "{path}: {status} after {took:?}, not {wanted} within {within:?}");
        Ok(())
    }

    /// The status of the response, and how long it took. Every response must come by the deadline.
    async fn get(&self, address: &str, path: &str, headers: &str) -> anyhow::Result<(u16, Duration)> {
        self.report.borrow_mut().operations += 1;
        let (began, request) = (Instant::now(), format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n{headers}\r\n"));
        let exchange = async { anyhow::Ok(Connection::open(address).await?.ask(request.as_bytes()).await?.status) };
        let status =
            timeout(BY_DEADLINE, exchange).await.with_context(|| format!("{address}{path} has no response"))??;
        tracing::info!("{address}{path}: {status} after {:?}", began.elapsed());
        Ok((status, began.elapsed()))
    }
}
