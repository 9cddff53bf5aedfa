//! The disks of an episode's catalogs: either normal ones that can fail, or small ones that can be filled.

use std::sync::OnceLock;

use super::{Kind, Plan, kind::Needs};
use crate::{
    cluster::TestCluster,
    disk::{Disk, Volume},
};

/// Size of a small disk. It holds the data of an episode; the rest is filled on purpose.
const MEGABYTES: u64 = 512;

/// The disks of one cluster.
#[derive(Debug)]
pub struct Disks {
    layer: Option<Disk>,
    small: Vec<(String, Volume)>,
}

impl Disks {
    /// Prepares the disks that a plan needs. Call it before the servers start.
    pub fn prepare(cluster: &TestCluster, plan: &Plan) -> anyhow::Result<Self> {
        if plan.has(Kind::BlockedLog) {
            for node in cluster.cluster.nodes() {
                cluster.override_start(&node, |overrides| overrides.arguments.push("--log-stderr".into()));
            }
        }
        if !plan.small_disks {
            return Ok(Self { layer: Some(Disk::prepare(cluster)?), small: Vec::new() });
        }
        let mount = |node: String| Ok((node.clone(), Volume::mount(&cluster.data(&node), MEGABYTES)?));
        let small = cluster.catalogs().into_iter().map(mount).collect::<anyhow::Result<_>>()?;
        Ok(Self { layer: None, small })
    }

    /// The layer that injects disk faults. `None` with small disks.
    pub fn layer(&self) -> Option<&Disk> {
        self.layer.as_ref()
    }

    /// The small disk of a catalog, if it has one.
    pub fn volume(&self, node: &str) -> Option<&Volume> {
        self.small.iter().find(|(of, _)| of == node).map(|(_, volume)| volume)
    }
}

/// The kinds of faults that this machine cannot inject, with the reason. `None` if it can inject all.
pub fn skipped() -> Option<&'static str> {
    static SKIPPED: OnceLock<Option<String>> = OnceLock::new();
    let look = || {
        let why = Volume::unavailable()?;
        let kinds = Kind::ALL.iter().filter(|kind| kind.needs() == Needs::SmallDisks);
        let names: Vec<&str> = kinds.map(|kind| kind.name()).collect();
        Some(format!("{}: {why}", names.join(", ")))
    };
    SKIPPED.get_or_init(look).as_deref()
}
