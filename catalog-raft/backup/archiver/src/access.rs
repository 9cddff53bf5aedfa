//! Checks whether this archiver can read and write the archive. The check runs whenever `catalogctl status` requests
//! it, and every few minutes if several archivers take turns. Otherwise a wrong key or a missing mount on a standby
//! machine would be noticed only when the active archiver fails.

use std::{fs, os::unix::fs::MetadataExt, path::Path, pin::pin, time::Duration};

use anyhow::Context;
use archive::{History, wire::Standing};
use catalog_net::backoff::Backoff;
use cluster_layout::ArchiveUrl;
use tokio::{
    sync::Notify,
    time::{Instant, sleep, timeout},
};

use super::shared::Archiver;

/// The shortest pause between two access checks, however often they are requested.
const MIN_PAUSE: Duration = Duration::from_millis(500);
/// The pause after a successful access check.
const INTERVAL: Duration = Duration::from_secs(5 * 60);
/// The longest pause after a failed access check. The pause starts short and doubles, so that a temporary error is soon
/// cleared.
const MAX_RETRY_PAUSE: Duration = Duration::from_secs(60);
/// An access check that takes longer than this is reported as a problem.
const OVERDUE: Duration = Duration::from_secs(2 * 60);
/// Paths on the machine's own disks: the system disk, and the data disk of an installation under systemd.
const OWN_DISKS: [&str; 2] = ["/", "/var/lib/catalog-store"];

/// Checks this archiver's access to the archive repeatedly, and reports the results to the replicas. Never returns.
pub(crate) async fn run(archiver: &Archiver) {
    let Archiver { store, recipients, replicas, warnings, .. } = archiver;
    let settings = Standing { url: store.to_string(), keys: recipients.keys().to_string(), ..Standing::default() };
    replicas.standing.replace(Some((settings.clone(), None)));
    // Scheduled checks start once the active archiver has created the archive. Before that, they would find nothing.
    let is_scheduled = || replicas.ticket.get().is_some() && was_archived(archiver);
    let publish = |standing: Standing, began| {
        match &standing.problem {
            Some(problem) => warnings.warn("access", format_args!("this archiver cannot archive: {problem}")),
            None if warnings.clear("access") => tracing::info!("this archiver can archive again"),
            None => {}
        }
        replicas.standing.replace(Some((standing, Some(began))));
    };
    let check = async |standing: &mut Standing| check(archiver, standing).await;
    repeat(&settings, &replicas.needs_access_check, is_scheduled, check, publish).await;
}

/// Runs `check` when it is `requested`, and periodically while `is_scheduled` returns true. Passes each result to
/// `publish`, with the time from which the result is valid.
async fn repeat(
    settings: &Standing,
    requested: &Notify,
    is_scheduled: impl Fn() -> bool,
    check: impl AsyncFn(&mut Standing) -> anyhow::Result<()>,
    publish: impl Fn(Standing, Instant),
) {
    let mut due = Instant::now();
    let mut backoff = Backoff::new(MIN_PAUSE, MAX_RETRY_PAUSE);
    loop {
        let is_requested = timeout(MIN_PAUSE, requested.notified()).await.is_ok();
        if !is_requested && (Instant::now() < due || !is_scheduled()) {
            continue;
        }
        let mut began = Instant::now();
        let mut checked = pin!(async {
            let mut standing = settings.clone();
            standing.problem = check(&mut standing).await.err().map(|error| format!("{error:#}"));
            standing
        });
        // An overdue check is not restarted: on a hung mount, each new check would block another thread.
        let standing = loop {
            if let Ok(standing) = timeout(OVERDUE, &mut checked).await {
                break standing;
            }
            began = Instant::now();
            let problem = format!("{} could not be checked within {} s", settings.url, OVERDUE.as_secs());
            publish(Standing { problem: Some(problem), ..settings.clone() }, began);
        };
        let has_failed = standing.problem.is_some();
        publish(standing, began);
        // A requested check resets the backoff, because the operator who requested it may be fixing the problem.
        backoff.record(has_failed && !is_requested);
        due = Instant::now() + if has_failed { backoff.pause() } else { INTERVAL };
        sleep(MIN_PAUSE).await;
    }
}

async fn check(archiver: &Archiver, standing: &mut Standing) -> anyhow::Result<()> {
    let Archiver { store, recipients, replicas, .. } = archiver;
    if let ArchiveUrl::Folder(path) = store.url().clone() {
        // Use a blocking thread, so that a hung mount does not stop the other tasks.
        standing.is_on_own_disk = tokio::task::spawn_blocking(move || is_on_own_disk(&path)).await?;
    }
    let group = replicas.history().context("no replica of a founded store responds: see catalogctl status")?;
    let id = group.latest_in(&store.histories().await?);
    // The active archiver takes some seconds to begin the history of a new or restored store, and reports its own
    // failures. Until then, a missing history says nothing about this machine.
    if id.is_none() && !was_archived(archiver) {
        return Ok(());
    }
    let id = id.with_context(|| format!("{store} has nothing of this store: check this machine's url and mount"))?;
    let history = History::with_bases(store, id).await?;
    let now_ms = replicas.clocks_ms(group).0;
    standing.heartbeat_ms_ago = history.heartbeat().map(|heartbeat| now_ms.abs_diff(heartbeat.time_ms));
    if history.last_drill_ms(true).is_none() {
        standing.drill_ms_ago = history.last_drill_with_ms(recipients.keys()).map(|time_ms| now_ms.abs_diff(time_ms));
    }
    let refused_deletion = store.check_writing(Some(id), uuid::Uuid::new_v4().as_u128()).await?;
    archiver.note_deletion(refused_deletion.as_ref());
    Ok(())
}

/// Whether a replica has recorded that the store's current history has reached this archiver's archive.
fn was_archived(Archiver { store, replicas, .. }: &Archiver) -> bool {
    let details = replicas.history().into_iter().flat_map(|group| replicas.details(group));
    details.filter_map(|(_, details)| details.archived).any(|(url, _)| url == store.to_string())
}

fn is_on_own_disk(folder: &Path) -> bool {
    let disk = |path: &Path| Some(fs::metadata(path).ok()?.dev());
    folder.ancestors().find_map(disk).is_some_and(|its| OWN_DISKS.iter().any(|own| disk(own.as_ref()) == Some(its)))
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_revoked_key_and_a_hung_mount_are_found_without_a_request() {
        let settings = Standing::default();
        let requested = Notify::new();
        let is_scheduled = Cell::new(false);
        let is_revoked = Cell::new(false);
        let delay = Cell::new(Duration::ZERO);
        let checks = Cell::new(0);
        let problem = RefCell::new(None);
        let check = async |_: &mut Standing| {
            checks.set(checks.get() + 1);
            sleep(delay.get()).await;
            anyhow::ensure!(!is_revoked.get(), "InvalidAccessKeyId");
            Ok(())
        };
        let publish = |standing: Standing, _| *problem.borrow_mut() = standing.problem;
        let mut running = pin!(repeat(&settings, &requested, || is_scheduled.get(), check, publish));
        let mut problem_after = async |seconds| {
            timeout(Duration::from_secs(seconds), &mut running).await.unwrap_err();
            problem.borrow().clone()
        };

        requested.notify_one();
        problem_after(1000).await;
        assert_eq!(checks.take(), 1, "only the requested one");
        is_scheduled.set(true);
        assert_eq!(problem_after(610).await, None);
        assert_eq!(checks.take(), 3);

        is_revoked.set(true);
        assert_eq!(problem_after(301).await.unwrap(), "InvalidAccessKeyId");
        problem_after(600).await;
        assert!(checks.get() < 20, "retries back off");
        is_revoked.set(false);
        assert_eq!(problem_after(61).await, None);

        checks.set(0);
        delay.set(Duration::from_secs(3600));
        assert!(problem_after(1000).await.unwrap().contains("could not be checked"));
        assert_eq!(checks.get(), 1);
    }
}
