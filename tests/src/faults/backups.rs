//! Backups that are made while there are faults, and a restore after them.

use std::{fs, time::Duration};

use anyhow::{anyhow, ensure};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use super::Plan;
use crate::{
    checks::Violation,
    cluster::TestCluster,
    history::{History, Outcome, reports::OfficeHistory},
    office::restore::RestoreProbe,
    shop::Shop,
    trial::Trial,
};

const PAUSE: Duration = Duration::from_secs(3);
/// One of so many episodes ends with a restore.
const RESTORES: u64 = 4;

/// How long a backup, the restore from it and the comparison may take.
const RESTORED_WITHIN: Duration = Duration::from_secs(180);

/// A backup that was complete.
#[derive(Debug, Clone, Copy)]
pub struct Made {
    /// When it was asked for, since the start of the load.
    asked: Duration,
    /// It claims to include everything up to here.
    revision: u64,
}

/// Has the catalogs make backups in turn, and adds those that are complete to `made`. Returns never.
pub async fn keep_making(trial: &Trial, made: &mut Vec<Made>) {
    let cluster = &trial.cluster;
    let file = cluster.cluster.run_dir.join("during.backup").display().to_string();
    for node in cluster.catalogs().iter().cycle() {
        sleep(PAUSE).await;
        let asked = trial.now();
        let (_, said) =
            cluster.runs("catalogctl", &["--timeout", "5", "-o", "json", "backup", &file, "--from", node]).await;
        // Faults may prevent one. Then it must not look like one.
        let document = said.lines().next().and_then(|line| serde_json::from_str::<Value>(line).ok());
        if let Some(revision) = document.and_then(|document| document["revision"].as_u64()) {
            made.push(Made { asked, revision });
        }
    }
}

/// Writes that were acknowledged before a backup was asked for and are not in it.
pub fn missing(history: &History, made: &[Made]) -> Vec<Violation> {
    let lacks = |made: &Made| {
        let before = history.writes.iter().filter(|write| write.end < made.asked);
        let last = before.filter_map(|write| match write.outcome {
            Outcome::Ok(revision) => Some(revision),
            _ => None,
        });
        let places = history.office.sales.iter().flat_map(|sale| &sale.places);
        let joins = places.filter(|place| place.acknowledged < made.asked).map(|place| place.first.revision);
        let last = last.chain(joins).max().filter(|last| *last > made.revision)?;
        let what =
            format!("a backup up to {} lacks revision {last}, acknowledged before it was asked for", made.revision);
        Some(Violation { property: "backup", what })
    };
    made.iter().filter_map(lacks).collect()
}

/// In some episodes, has a new group begin with a backup, and compares orders, items, places and the journal.
pub async fn restore(cluster: &TestCluster, plan: &Plan, office: OfficeHistory) -> Option<Violation> {
    // A small disk is mounted at the replica's folder, which cannot be moved then.
    if plan.small_disks || !plan.seed.is_multiple_of(RESTORES) {
        return None;
    }
    let restored = timeout(RESTORED_WITHIN, try_restore(cluster, office)).await;
    let what = restored.unwrap_or_else(|_| Err(anyhow!("not within {RESTORED_WITHIN:?}"))).err()?;
    Some(Violation { property: "restore", what: format!("{what:#}") })
}

async fn try_restore(cluster: &TestCluster, office: OfficeHistory) -> anyhow::Result<()> {
    let shop = Shop::new(cluster);
    let all = async || {
        (shop.ledger("frontend-1").await, shop.get("/v1/items?limit=1000&on_sale=any&read=linearizable").await.json())
    };
    let file = cluster.cluster.run_dir.join("last.backup").display().to_string();
    let mut probe = RestoreProbe::before_backup(cluster, office).await?;
    let (orders, items) = all().await;
    cluster.ctl(&["backup", &file]).await;
    probe.after_backup().await?;
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
        fs::rename(cluster.data(&node), cluster.data(&format!("{node}-before")))?;
    }
    let (restored, said) = cluster.restore(&file).await;
    ensure!(restored, "{said}");
    cluster.start_all().await?;
    let (orders_now, items_now) = all().await;
    ensure!(orders_now == orders, "{} orders became {}", orders.len(), orders_now.len());
    ensure!(items_now["items"] == items["items"], "{items} became {items_now}");
    probe.after_restore(cluster).await
}
