//! Directed cases beyond three replicas with small entries: five replicas, a cut link, megabytes over narrow links,
//! slow disks.
//!
//! Consecutive seeds take the cases in turn. Every other round has TLS.

mod cases;
mod stage;

use std::{fs, path::Path, process::ExitCode, rc::Rc, sync::atomic::Ordering::Relaxed};

use cases::Case;
use stage::Stage;
use tests::{checks::Violation, disk::Layer};

use crate::{
    one::{self, NOW_MS},
    runner::{REPORT, Report},
    world::{CLIENTS, World},
};

/// Runs the case of `seed`, and leaves its report in `folder`.
pub fn run(folder: &Path, seed: u64) -> anyhow::Result<ExitCode> {
    one::trace(folder)?;
    let layer = Layer::of_this_process()?;
    let cases = Case::ALL.len() as u64;
    let case = Case::ALL[(seed % cases) as usize];
    let layout = one::layout(case.machines(), case.machines(), case.needs_snapshots(), folder)?;
    let layout = if (seed / cases) % 2 == 1 { one::with_tls(layout, folder)? } else { layout };
    let mut world = World::new(&layer, &layout, seed);
    let shared = Rc::new(stage::Shared::default());
    let of_client = shared.clone();
    world.sim().client(CLIENTS, async move {
        let played = async { case.play(&Stage::open(layout, &of_client).await?).await };
        let figure = played.await.map_err(|error| format!("{error:#}"))?;
        of_client.report.borrow_mut().figure = Some(format!("{case:?}: {figure}"));
        Ok(())
    });
    let mut step = Ok(false);
    while let Ok(false) = step {
        NOW_MS.store(u64::try_from(world.sim().elapsed().as_millis())?, Relaxed);
        if let Some(effect) = shared.next_effect.take() {
            world.impose(effect)?;
        }
        step = world.step();
    }
    let mut report = Report { simulated_ms: NOW_MS.load(Relaxed), ..shared.report.take() };
    if let Err(error) = step {
        report.broken(Violation { property: "configurations", what: format!("{case:?}: {error}") });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}
