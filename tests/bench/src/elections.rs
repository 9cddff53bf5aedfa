//! Counts needless elections: in a store under full load beside a busy core, and at the same time in one whose replicas are far
//! apart. Nothing fails, so each new term is one too many.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ::tests::{Options, net::Link};

use crate::{
    figure::{Bound, Figure},
    report::Report,
    settings::Settings,
    shop,
    store::Store,
};

/// Half of the round trip between distant replicas.
const ONE_WAY: Duration = Duration::from_millis(40);
/// What docs/configuration.md recommends for that round trip.
const DISTANT: [(&str, u64); 3] = [("heartbeat_ms", 120), ("election_min_ms", 480), ("election_max_ms", 840)];
/// The load runs in stretches of so many seconds, each with a line of progress.
const STRETCH: u32 = 60;

/// Measures for as many minutes as the settings say.
pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let options = DISTANT.into_iter().fold(Options::new().proxied(), |options, (name, ms)| options.raft(name, ms));
    let stores = [Store::start("near", 7, Options::new()).await?.0, Store::start("distant", 7, options).await?.0];
    let replicas = stores[1].cluster.catalogs();
    for (from, to) in replicas.iter().flat_map(|from| replicas.iter().map(move |to| (from, to))) {
        stores[1].cluster.net().set(from, to, Link { latency: ONE_WAY, ..Link::default() });
    }
    let _busy = busy_core()?;
    let (first, began) = (terms(&stores).await, Instant::now());
    let (mut rates, mut elections) = ([Vec::new(), Vec::new()], [0, 0]);
    for minute in 1..=settings.minutes {
        let (near, distant) =
            tokio::try_join!(shop::orders(&stores[0], 64, STRETCH), shop::orders(&stores[1], 64, STRETCH))?;
        rates.iter_mut().zip([near, distant]).for_each(|(rates, sample)| rates.push(sample));
        let now = terms(&stores).await;
        elections = [0, 1].map(|side| now[side].saturating_sub(first[side]));
        report.step(&format!("elections    minute {minute} of {}: {elections:?}", settings.minutes));
    }
    let at = format!("{} minutes", began.elapsed().as_secs() / 60);
    let names = ["full load beside a busy core", "a round trip of 80 ms"];
    for ((name, count), rates) in names.into_iter().zip(elections).zip(rates) {
        let figure = Figure::new("elections", format!("{name}: needless elections"), &at, "", [count as f64]);
        report.add(figure.bound(Bound::AtMost(0.0)))?;
        report.add(Figure::new("elections", format!("{name}: keyed orders meanwhile"), &at, "/s", rates))?;
    }
    Ok(())
}

async fn terms(stores: &[Store; 2]) -> [u64; 2] {
    let term = async |store: &Store| store.cluster.status(&store.cluster.leader().await).await.term;
    [term(&stores[0]).await, term(&stores[1]).await]
}

/// Keeps a thread spinning until the result is dropped.
fn busy_core() -> std::io::Result<Arc<()>> {
    let wanted = Arc::new(());
    let is_wanted = Arc::downgrade(&wanted);
    std::thread::Builder::new().name("busy".to_owned()).spawn(move || while is_wanted.strong_count() > 0 {})?;
    Ok(wanted)
}
