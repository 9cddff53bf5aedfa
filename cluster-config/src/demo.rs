//! Demos that run on their own cluster inside the run folder. `make demo` sells, crashes a replica, keeps selling,
//! restarts the replica and sells again. `make drop` sells a few units to many customers. Each step prints and checks
//! its results.

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use cluster_config::{
    containers::Compose,
    launch::{Cluster, free_addresses},
};
use cluster_layout::{Layout, file::unless_missing};
use server_kit::{say, table::table};

mod crash;
mod drop;
mod log;
mod shop;

use log::DemoLog;
use shop::Shop;

pub use drop::Drop;

use crate::{
    commands::{compose, down, serving, up},
    probe,
};

/// The next step after a check of a demo has found that the store broke one of its guarantees.
const REPORT_BUG: &str = "report this bug, with the demo's output";
/// The next step after a failure of a demo that an overloaded machine can cause.
const SEE_LOGS: &str = "see the servers' logs, and run the demo again";

/// Whether the demo's servers run as processes or in containers.
pub enum Target<'a> {
    /// Processes, started from the programs in the folder `from`.
    Processes {
        /// The number or path of the layout. Default: 4.
        config: Option<&'a str>,
        from: &'a Path,
    },
    /// Containers of the compose file `file`, from images tagged `tag`.
    Containers { file: &'a Path, tag: &'a str },
}

pub enum Story<'a> {
    /// The crash demo: kills the replica `victim`, or by default `catalog-2` and then the leader.
    Crash { victim: Option<&'a str> },
    /// The limited-sale demo, in which many customers compete for a few units.
    Drop(Drop),
}

/// The state of a running demo.
struct Demo {
    cluster: Cluster,
    /// The Compose project, if the cluster runs in containers.
    containers: Option<Compose>,
    shop: Shop,
    log: DemoLog,
}

/// Runs the demo. Its output is kept in `<run_dir>/demo.txt`, the data and logs of its cluster in `<run_dir>/demo`.
///
/// # Errors
/// When the demo cannot begin. A failed check is printed and gives a failing exit code.
pub async fn run(target: Target<'_>, run_dir: &Path, story: Story<'_>) -> anyhow::Result<ExitCode> {
    let began = Instant::now();
    cluster_config::run_files::create(run_dir)?;
    let home = std::path::absolute(run_dir)?.join("demo");
    let (cluster, containers, front) = match target {
        Target::Processes { config, .. } => {
            clear(&home).await?;
            let cluster = prepare(config.unwrap_or("4"), &home)?;
            let front = cluster.layout.frontends[0].address.clone();
            (cluster, None, front)
        }
        Target::Containers { file, tag } => {
            let compose = compose::own_project(file, "demo", tag)?;
            (compose::in_containers(&compose)?, Some(compose.clone()), compose.publish)
        }
    };
    let log = DemoLog::create(&run_dir.join("demo.txt"))?;
    let shop = Shop { address: front };
    let mut demo = Demo { cluster, containers, shop, log };
    let outcome = tokio::select! {
        outcome = async {
            match story {
                Story::Crash { victim } => run_steps(&mut demo, &target, victim).await,
                Story::Drop(drop) => drop::run(&mut demo, &target, drop).await,
            }
        } => outcome,
        _ = tokio::signal::ctrl_c() => Err(anyhow::anyhow!("interrupted")),
    };
    let ended = match &demo.containers {
        Some(compose) => compose.down(true),
        None => end(&demo.cluster).await,
    };
    let outcome = outcome.and(ended);
    let seconds = began.elapsed().as_secs_f64();
    match &outcome {
        Ok(()) => demo.log.say(&format!("\nall checks passed in {seconds:.1} s")),
        Err(error) => demo.log.say(&format!("\nFAILED after {seconds:.1} s: {error:#}")),
    }
    let kept = run_dir.join("demo.txt");
    match &demo.containers {
        Some(_) => say!("the output is kept in {}", kept.display()),
        None => say!("the output is kept in {}, the servers' logs in {}", kept.display(), home.display()),
    }
    Ok(if outcome.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Stops the servers that a killed demo left running in `home`, and removes that folder.
async fn clear(home: &Path) -> anyhow::Result<()> {
    let layout = home.join("layout.toml");
    if let (Some(selector), true) = (layout.to_str(), layout.is_file()) {
        let layout = Layout::load(selector)?;
        end(&Cluster { layout, selector: selector.into(), run_dir: home.into(), is_installed: false }).await?;
    }
    unless_missing(std::fs::remove_dir_all(home)).map(drop).with_context(|| format!("cannot remove {}", home.display()))
}

/// Writes a copy of the layout `selector` to `home`, with its addresses replaced by free ports on this machine.
fn prepare(selector: &str, home: &Path) -> anyhow::Result<Cluster> {
    let layout = Layout::load(selector)?;
    ensure!(
        layout.catalogs.len() >= 3 && !layout.frontends.is_empty() && !layout.orders.is_empty(),
        "layout {selector} cannot survive a crash: use layout 3 or 4, with three catalogs"
    );
    let path = home.join("layout.toml");
    let text = layout.moved_to(&free_addresses(layout.address_count())?)?;
    std::fs::create_dir_all(home)
        .and_then(|()| std::fs::write(&path, text))
        .with_context(|| format!("cannot write {}", path.display()))?;
    let selector = path.to_str().context("the run folder's path must be UTF-8")?.to_owned();
    Ok(Cluster { layout: Layout::load(&selector)?, selector, run_dir: PathBuf::from(home), is_installed: false })
}

/// Stops the cluster's servers. Fails if a server of another layout is still running in the run folder.
async fn end(cluster: &Cluster) -> anyhow::Result<()> {
    down::stop_in_order(cluster, |_| ()).await?;
    let Some(node) = down::running_in(&cluster.run_dir) else { return Ok(()) };
    bail!("{node} of an earlier demo is still running in {}: end it first", cluster.run_dir.display())
}

impl Demo {
    fn kill(&self, node: &str) -> anyhow::Result<()> {
        match &self.containers {
            Some(compose) => compose.kill(node),
            None => self.cluster.kill(node),
        }
    }

    fn start(&mut self, node: &str) -> anyhow::Result<()> {
        let Some(compose) = &self.containers else { return self.cluster.start(node).map(drop) };
        compose.start(node)?;
        // A restarted container may have another address.
        self.cluster.layout = compose.reachable_layout(self.cluster.layout.clone())?;
        Ok(())
    }
}

async fn run_steps(demo: &mut Demo, target: &Target<'_>, victim: Option<&str>) -> anyhow::Result<()> {
    bring_up(demo, target).await?;
    demo.log.title("A client shops");
    let (cost, quantity) = flow(demo, 10).await?;
    ensure!(
        (cost, quantity) == ((50, 10), (100, 99)),
        "with new data, the cost must go from 50 to 10 and the quantity from 100 to 99: {REPORT_BUG}"
    );
    let victims: Vec<&str> = victim.map_or(vec!["catalog-2", "leader"], |victim| vec![victim]);
    let mut rows = Vec::new();
    for (round, victim) in victims.into_iter().enumerate() {
        let cost = 20 + 5 * round as u64;
        rows.push(crash::crash(demo, victim, cost).await?);
        demo.log.title("The client shops again");
        flow(demo, cost + 1).await?;
    }
    demo.log.title("Summary");
    let headings =
        ["KILLED", "ROLE", "NOTICED", "FIRST BUY", "BUYS", "LOOKUPS", "ERRORS", "CAUGHT UP", "ENTRIES", "STATES"];
    demo.log.say(&table(headings, &rows));
    Ok(())
}

async fn bring_up(demo: &mut Demo, target: &Target<'_>) -> anyhow::Result<()> {
    demo.log.title("A cluster comes up");
    let began = Instant::now();
    let nodes = demo.cluster.nodes();
    if let Some(compose) = &demo.containers {
        compose.up(&[])?;
        compose::wait(compose, &mut demo.cluster).await?;
    }
    if let Target::Processes { from, .. } = target {
        up::install(&demo.cluster, from)?;
        for node in &nodes {
            demo.cluster.start(node)?;
        }
        serving::wait(&demo.cluster, &nodes).await?;
    }
    let statuses = probe::statuses(&demo.cluster).await;
    let (leader, status) = probe::leader(&statuses).with_context(|| format!("there is no leader: {SEE_LOGS}"))?;
    demo.log.say(&format!(
        "{} serve after {:.2} s; {leader} leads in term {}",
        nodes.join(", "),
        began.elapsed().as_secs_f64(),
        status.term
    ));
    Ok(())
}

/// Runs a typical client session: list, set the cost of item 1, search, buy, look up, read the quantity, list. Returns
/// the cost and the quantity of item 1, each as (before, after).
async fn flow(demo: &mut Demo, cost: u64) -> anyhow::Result<((u64, u64), (u64, u64))> {
    let Demo { shop, log, .. } = demo;
    let before = shop.list().await?;
    let was = before.iter().find(|item| item.item_number == 1).context("item 1 is missing: use layout 3 or 4")?;
    log.say(&format!("list: {} books; item 1 costs {}, {} in stock", before.len(), was.cost, was.quantity));
    log.say(&format!("set the cost of item 1 to {cost}: {}", shop.set_cost(1, cost).await?));
    let found = shop.search("Distributed_systems").await?;
    log.say(&format!("search Distributed_systems: {} books", found.len()));
    let expected = before.iter().filter(|item| item.topic == "Distributed_systems").count();
    ensure!(found.len() == expected, "the search must find {expected} books: {REPORT_BUG}");
    log.say(&format!("buy item 1: {}", shop.must_buy(1).await?));
    let book = shop.lookup(1).await?;
    log.say(&format!("lookup item 1: \"{}\", cost {}, {} in stock", book.title, book.cost, book.quantity));
    let quantity = shop.quantity(1).await?;
    log.say(&format!("quantity of item 1: {quantity}"));
    let after = shop.list().await?;
    let is = after.iter().find(|item| item.item_number == 1).context("item 1 is missing: use layout 3 or 4")?;
    log.say(&format!("list: cost {}->{}, quantity {}->{}", was.cost, is.cost, was.quantity, is.quantity));
    ensure!(is.cost == cost && book.cost == cost, "the new cost {cost} must be seen at once: {REPORT_BUG}");
    ensure!(
        [is.quantity, book.quantity, quantity].iter().all(|seen| *seen + 1 == was.quantity),
        "the stock of item 1 must have gone from {} to {}: {REPORT_BUG}",
        was.quantity,
        was.quantity.saturating_sub(1)
    );
    Ok(((was.cost, is.cost), (was.quantity, is.quantity)))
}

/// Formats a time in milliseconds.
fn ms(time: Duration) -> String {
    format!("{:.0} ms", time.as_secs_f64() * 1000.0)
}
