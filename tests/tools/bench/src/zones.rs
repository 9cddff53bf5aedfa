//! Three hosts behind delayed links, each with one server of each kind and a member of etcd. Clients use their own
//! host.

mod load;

use std::time::Duration;

use ::tests::{
    Options,
    lab::{self, Lab},
};
use server_kit::say;

pub use self::load::HOSTS;
use self::load::{System, Work};
use crate::{
    figure::{Bound, Figure, Sample},
    machine,
    process::Folder,
    report::Report,
    settings::Settings,
    store::Store,
    system::{Kind, etcd},
    turns::undisturbed,
};

/// Round trips in milliseconds, each with its targets beside etcd, or 0 for none: the p50 and the p99 of orders, the
/// p50 of linearizable reads, and the rate of orders.
const DISTANCES: [(u64, [f64; 4]); 3] = [(2, [1.05, 1.0, 0.0, 1.2]), (20, [1.05, 1.0, 0.5, 1.0]), (80, [0.0; 4])];
/// Enough for a new item in every read that is meant to miss the cache.
const ITEMS_PER_SECOND: u64 = 1_000;
/// Until the servers have measured their distances.
pub const SETTLE: Duration = Duration::from_secs(4);

/// For each round, a sample from each host. The leader's host comes first.
type Rounds = Vec<Vec<Sample>>;

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    at_each_distance("zones", &[Work::Orders, Work::LinearizableReads, Work::Misses, Work::Crowd], settings, report)
        .await
}

pub async fn reads(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    at_each_distance("zone-reads", &[Work::LinearizableReads], settings, report).await
}

/// The part of `zones` that the benchmarks page shows.
pub async fn one_distance(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let settings = Settings { round_trip: Some(20), ..settings.clone() };
    at_each_distance("distance", &[Work::Orders, Work::LinearizableReads], &settings, report).await
}

async fn at_each_distance(
    row: &'static str,
    works: &[Work],
    settings: &Settings,
    report: &mut Report,
) -> anyhow::Result<()> {
    if let Some(why) = lab::unavailable().or(Kind::Etcd.missing().map(|package| format!("{package} is not installed")))
    {
        say!("{row} is skipped: {why}");
        return Ok(());
    }
    for (ms, targets) in DISTANCES.into_iter().filter(|(ms, _)| settings.round_trip.is_none_or(|only| only == *ms)) {
        measure(row, works, settings, ms, targets, report).await?;
    }
    Ok(())
}

async fn measure(
    row: &'static str,
    works: &[Work],
    settings: &Settings,
    ms: u64,
    [p50, p99, read, rate]: [f64; 4],
    report: &mut Report,
) -> anyhow::Result<()> {
    let (lab, folder) = (Lab::zones(&HOSTS, Duration::from_millis(ms))?, Folder::new()?);
    let _entered = lab.enter(HOSTS[0]);
    let items = ITEMS_PER_SECOND * u64::from((settings.rounds + 1) * settings.seconds);
    let (peer, addresses) = etcd::start_members(&folder, Some((&lab, &HOSTS))).await?;
    let systems = [
        System::ours(Store::start_on(&lab, &HOSTS, items, Options::new()).await?),
        System::ours(Store::start_on(&lab, &HOSTS, items, Options::new().secure()).await?),
        System::Etcd { _servers: peer, addresses },
    ];
    tokio::time::sleep(SETTLE).await;
    let at = format!("{ms} ms apart");
    let at_most = |target: f64| (target > 0.0).then_some(Bound::AtMost(target));
    let (median, tail) = (|sample: &Sample| sample.p50_ms.unwrap_or_default(), |sample: &Sample| sample.value);
    for &work in works {
        report.step(&format!("{row:<12} {work:?}, {at}"));
        let [open, secure, etcd] = take_turns(&lab, &systems, work, settings).await?;
        let mut add = |what: &str, unit, bound, value: &dyn Fn(&[Sample]) -> f64| {
            let values = |rounds: &Rounds| {
                let sample =
                    |hosts: &Vec<Sample>| Sample { is_disturbed: hosts[0].is_disturbed, ..value(hosts).into() };
                Vec::from_iter(rounds.iter().map(sample))
            };
            [(&open, ""), (&secure, ", with TLS")].into_iter().try_for_each(|(ours, how)| {
                let figure = Figure::new(row, format!("{what}{how}"), &at, unit, values(ours));
                report.add(if etcd.is_empty() { figure } else { figure.beside("etcd: the same", values(&etcd), bound) })
            })
        };
        match work {
            Work::Orders => {
                add("p50 of orders", "ms", at_most(p50), &|hosts| mean(hosts, median))?;
                add("p99 of orders", "ms", at_most(p99), &|hosts| mean(hosts, tail))?;
                add("p50 on the leader's host", "ms", None, &|hosts| median(&hosts[0]))?;
                add("p50 on the other hosts", "ms", None, &|hosts| mean(&hosts[1..], median))?;
            }
            Work::LinearizableReads => {
                add("p50 of linearizable reads", "ms", at_most(read), &|hosts| mean(hosts, median))?
            }
            Work::Misses => add("p50 of cache misses", "ms", None, &|hosts| mean(hosts, median))?,
            Work::Crowd => {
                let bound = (rate > 0.0).then_some(Bound::AtLeast(rate));
                add("orders of 63 clients", "/s", bound, &|hosts| hosts.iter().map(|sample| sample.value).sum())?;
            }
        }
    }
    Ok(())
}

fn mean(hosts: &[Sample], value: impl Fn(&Sample) -> f64) -> f64 {
    hosts.iter().map(value).sum::<f64>() / hosts.len() as f64
}

/// Each round begins with another system. Round 0 warms up.
async fn take_turns(lab: &Lab, systems: &[System; 3], work: Work, settings: &Settings) -> anyhow::Result<[Rounds; 3]> {
    let mut samples: [Rounds; 3] = Default::default();
    for round in 0..=settings.rounds {
        let order = (0..systems.len()).map(|nth| (nth + round as usize) % systems.len());
        for at in order.filter(|at| systems[*at].can(work)) {
            machine::until_quiet().await?;
            let mut hosts = Vec::new();
            let first = undisturbed(async || {
                hosts = systems[at].measure(lab, work, round, settings.seconds).await?;
                Ok(hosts[0].clone())
            });
            let first = first.await?;
            hosts[0] = first;
            samples[at].extend((round > 0).then_some(hosts));
        }
    }
    Ok(samples)
}
