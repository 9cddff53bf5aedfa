//! An episode: a cluster under load with the faults of one plan, and the result of the checks.

use std::{
    collections::BTreeMap,
    fs::File,
    io::Write,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use serde::Serialize;
use tokio::time::sleep;

use super::{Kind, Plan, backups, certificates, disks, disks::Disks, injector::FaultInjector, plan::Step};
use crate::{
    checks::Violation,
    cluster::TestCluster,
    office::Partner,
    trial::{Report, SERVES_WITHIN, Trial},
};

/// How long the load continues after an upgrade, so that holds of the earlier level end at the newest level.
const AFTER_UPGRADE: Duration = Duration::from_secs(2);

/// One episode in so many has neither shipments nor locations.
const PLAIN_SHOPS: u64 = 4;

/// The result of an episode.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Episode {
    /// The seed. It repeats the episode.
    pub seed: u64,
    pub catalogs: u64,
    /// The cluster in a few words.
    pub configuration: String,
    /// How often each kind of fault was injected.
    pub faults: BTreeMap<&'static str, u64>,
    /// How often each command of `catalogctl cert` succeeded meanwhile.
    pub certificates: BTreeMap<&'static str, u64>,
    pub report: Report,
    pub took_ms: u64,
    /// The cluster's folder, which is kept after a violation.
    pub kept: Option<PathBuf>,
}

impl Episode {
    /// Runs the plan of `seed` with `lasts` of load. `secure`: with TLS and tokens, whatever is drawn.
    pub async fn run(seed: u64, lasts: Duration, secure: bool) -> Self {
        Self::run_plan(Plan::draw(seed, lasts, disks::skipped().is_none()), secure).await
    }

    pub async fn run_plan(mut plan: Plan, secure: bool) -> Self {
        plan.secure |= secure;
        let configuration = plan.configuration();
        let began = Instant::now();
        let (seed, catalogs) = (plan.seed, plan.catalogs);
        let folder = Arc::new(Mutex::new(None));
        let running = tokio::spawn(run(plan, folder.clone()));
        let mut episode = running.await.unwrap_or_else(Self::unjudged);
        (episode.seed, episode.catalogs) = (seed, catalogs);
        episode.configuration = configuration;
        episode.took_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        if !episode.report.violations.is_empty() {
            episode.kept = folder.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
        if let Some(kept) = &episode.kept {
            episode.report.violations.iter().for_each(|violation| note(kept, violation));
        }
        episode
    }

    fn unjudged(why: impl std::fmt::Display) -> Self {
        Self { report: Report { violations: vec![harness(why)], ..Report::default() }, ..Self::default() }
    }

    pub fn faults(&self) -> u64 {
        self.faults.values().sum()
    }

    pub fn line(&self) -> String {
        let Report { operations, unknowns, reads_checked, violations, .. } = &self.report;
        let Self { seed, configuration, .. } = self;
        let faults = self.faults();
        let broken = violations.len();
        let took = self.took_ms as f64 / 1000.0;
        format!(
            "seed {seed}: {configuration}, {faults} faults, {operations} operations, {unknowns} unknown, {reads_checked} reads checked, {broken} violations ({took:.0} s)"
        )
    }
}

/// Runs a plan. Stores the cluster's folder in `folder` as soon as it exists, so that it can be examined after any
/// failure.
async fn run(plan: Plan, folder: Arc<Mutex<Option<PathBuf>>>) -> Episode {
    let name = format!("faults-{}", plan.seed);
    let prepare = |cluster: &TestCluster| {
        *folder.lock().unwrap_or_else(PoisonError::into_inner) = Some(cluster.cluster.run_dir.clone());
        // Keep the folder until it is known that there was no violation.
        cluster.set_keep_folder(true);
        note(&cluster.cluster.run_dir, format_args!("{plan:#?}"));
        if plan.mixed {
            cluster.catalogs().iter().for_each(|node| cluster.set_earlier(node, true));
        }
        Disks::prepare(cluster, &plan)
    };
    let partner = Partner::start(plan.seed).await;
    let options = if plan.secure { plan.options().secure() } else { plan.options() }.webhooks_to(partner.address());
    let (cluster, disks) = TestCluster::start_after(&name, options.quiet(), prepare).await;
    let disks = match disks {
        Ok(disks) => disks,
        Err(error) => return Episode::unjudged(format_args!("{error:#}")),
    };
    cluster.net().set_round_trip(plan.round_trip);
    cluster.net().set_bandwidth(plan.bandwidth);
    let run_dir = cluster.cluster.run_dir.clone();
    let selling = (!plan.is_quiet()).then(|| plan.selling());
    let mut trial = match Trial::begin_with(cluster, plan.seed, plan.clients, plan.fronts_may_end(), selling).await {
        Ok(trial) => trial,
        Err(error) => return Episode::unjudged(format_args!("{error:#}")),
    };
    // Real processes get more time than simulated ones, since they share a machine.
    plan.add_clients(&mut trial.load, &trial.cluster.cluster.layout, SERVES_WITHIN);
    if !plan.is_quiet() {
        trial.start_office(plan.seed, plan.erasures);
    }
    if let Some(office) = trial.office.as_mut().filter(|_| plan.seed % PLAIN_SHOPS != 1) {
        office.open_warehouse();
    }
    if let Some(office) = &mut trial.office {
        office.connect(partner);
    }
    let mut made = Vec::new();
    let times_a_transfer = plan.demands.as_ref().is_some_and(|demands| demands.catch_up.is_some());
    let exchanging =
        certificates::keep_exchanging(&trial.cluster, times_a_transfer, || !plan.secure || trial.now() > plan.lasts);
    let (FaultInjector { log, violations: exits, counts, clocks, excused, .. }, exchanged) = tokio::select! {
        both = futures::future::join(inject(&trial, &disks, &plan), exchanging) => both,
        () = backups::keep_making(&trial, &mut made) => unreachable!("it goes on for ever"),
    };
    let restarter = (plan.small_disks || plan.has(Kind::NoFiles)).then(|| trial.cluster.restart_exhausted());
    note(&run_dir, log);
    trial.excused = excused;
    clocks.into_iter().for_each(|(start, end, differs)| trial.clocks_were_set(start, end, differs));
    trial.faults_ended().await;
    if !exits.is_empty() && !has_majority(&trial.cluster) {
        // Clients would repeat their requests for ever, and what has happened is a violation by itself.
        let report = Report { violations: exits, ..Report::default() };
        return Episode { report, faults: counts, ..Episode::default() };
    }
    let upgraded = if plan.mixed { trial.cluster.finish_upgrade().await } else { Ok(()) };
    if plan.mixed {
        sleep(AFTER_UPGRADE).await;
    }
    let judged = trial.judge().await;
    // From here on, replicas are stopped on purpose.
    drop(restarter);
    let mut episode = match judged {
        Ok((cluster, history, mut report)) => {
            report.violations.extend(backups::missing(&history, &made));
            if report.violations.is_empty() && !plan.is_quiet() {
                report.violations.extend(backups::restore(&cluster, &plan, history.office).await);
            }
            cluster.set_keep_folder(!exits.is_empty() || upgraded.is_err() || !report.violations.is_empty());
            // A mounted disk in the folder would keep it from being removed.
            drop(disks);
            Episode { report, ..Episode::default() }
        }
        Err(error) => Episode::unjudged(format_args!("{error:#}")),
    };
    episode.faults = counts;
    episode.certificates = exchanged.into();
    episode.report.violations.extend(exits);
    if let Err(error) = upgraded {
        episode.report.violations.push(Violation { property: "upgrade", what: format!("{error:#}") });
    }
    episode
}

/// Appends to `faults.log` at once, so that it has the seed and the plan however the episode ends.
fn note(folder: &Path, text: impl std::fmt::Display) {
    let file = File::options().create(true).append(true).open(folder.join("faults.log"));
    if let Err(error) = file.and_then(|mut file| file.write_all(format!("{text}\n").as_bytes())) {
        println!("cannot write faults.log in {}: {error}", folder.display());
    }
}

fn has_majority(cluster: &TestCluster) -> bool {
    let catalogs = cluster.catalogs();
    catalogs.iter().filter(|node| cluster.cluster.process(node).is_some()).count() * 2 > catalogs.len()
}

/// Follows the plan and ends all faults. Returns the injector with its log.
async fn inject<'a>(trial: &'a Trial, disks: &'a Disks, plan: &Plan) -> FaultInjector<'a> {
    let mut injector = FaultInjector::new(&trial.cluster, disks, plan);
    let began = trial.now();
    for (at, step, id) in plan.steps() {
        sleep((began + at).saturating_sub(trial.now())).await;
        let now = trial.now();
        match step {
            Step::Begin => injector.begin(now, id, &plan.faults[id]).await,
            Step::TakeEffect => injector.take_effect(now, id, &plan.faults[id]).await,
            Step::End => injector.end(now, id, &plan.faults[id]),
        }
    }
    sleep((began + plan.lasts).saturating_sub(trial.now())).await;
    injector.end_all(trial.now());
    injector
}

fn harness(why: impl std::fmt::Display) -> Violation {
    Violation { property: "judged", what: format!("the episode could not be judged: {why}") }
}
