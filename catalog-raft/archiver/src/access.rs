//! Checks whether this archiver could do the work, whenever `catalogctl status` asks. Otherwise a wrong key or a missing mount on a
//! machine that stands by would show only when the working archiver is lost.

use std::{fs, os::unix::fs::MetadataExt, path::Path, time::Duration};

use anyhow::Context;
use archive::{History, wire::Standing};
use cluster_config::ArchiveUrl;
use tokio::time::{Instant, sleep};

use super::shared::Archiver;

/// The shortest pause, however often checks are requested.
const MIN_PAUSE: Duration = Duration::from_millis(500);
/// The system's disk, and that of the data under systemd.
const OWN_DISKS: [&str; 2] = ["/", "/var/lib/catalog-store"];

/// Never returns.
pub(crate) async fn run(archiver: &Archiver) {
    let Archiver { store, recipients, replicas, .. } = archiver;
    let settings = Standing { url: store.to_string(), keys: recipients.keys().to_string(), ..Standing::default() };
    replicas.standing.replace(Some((settings.clone(), None)));
    loop {
        replicas.needs_access_check.notified().await;
        let (began, mut standing) = (Instant::now(), settings.clone());
        standing.problem = check(archiver, &mut standing).await.err().map(|error| format!("{error:#}"));
        replicas.standing.replace(Some((standing, Some(began))));
        sleep(MIN_PAUSE).await;
    }
}

async fn check(archiver: &Archiver, standing: &mut Standing) -> anyhow::Result<()> {
    let Archiver { store, recipients, replicas, .. } = archiver;
    if let ArchiveUrl::Folder(path) = store.url().clone() {
        // A mount that hangs must not stop the other tasks.
        standing.is_on_own_disk = tokio::task::spawn_blocking(move || is_on_own_disk(&path)).await?;
    }
    let group = replicas.history().context("no replica has told it of a store")?;
    let id = group.latest_in(&store.histories().await?);
    let id = id.with_context(|| format!("{store} has nothing of this store, as this machine sees it"))?;
    let (history, now_ms) = (History::with_bases(store, id).await?, replicas.clocks_ms(group).0);
    standing.heartbeat_ms_ago = history.heartbeat().map(|heartbeat| now_ms.abs_diff(heartbeat.time_ms));
    let drill_ms = history.last_drill_with_ms(recipients.keys()).filter(|_| history.last_drill_ms(true).is_none());
    standing.drill_ms_ago = drill_ms.map(|time_ms| now_ms.abs_diff(time_ms));
    let refused_deletion = store.check_writing(Some(id), uuid::Uuid::new_v4().as_u128()).await?;
    archiver.note_deletion(refused_deletion.as_ref());
    Ok(())
}

fn is_on_own_disk(folder: &Path) -> bool {
    let disk = |path: &Path| Some(fs::metadata(path).ok()?.dev());
    folder.ancestors().find_map(disk).is_some_and(|its| OWN_DISKS.iter().any(|own| disk(own.as_ref()) == Some(its)))
}
