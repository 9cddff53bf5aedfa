//! Records in the archive up to which moment it is complete. Without these heartbeats, a recovery could not distinguish
//! an idle store from a dead archiver, or notice that the last segments were lost.

use std::time::Duration;

use anyhow::{Context, ensure};
use archive::{Heartbeat, Note};
use tokio::time::{Instant, sleep};

use super::{link::Link, replicas::POLL, shared::Session};

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Writes a heartbeat to the archive at regular intervals, and deletes the previous one. Never returns.
pub(crate) async fn run(session: &Session<'_>) {
    let store = &session.archiver.store;
    let mut link = Link::default();
    loop {
        // The error is not logged here, because the other tasks log failures of the replicas and the archive.
        let Ok(heartbeat) = next(session, &mut link).await else {
            sleep(RETRY_PAUSE).await;
            continue;
        };
        if store.note(session.id, Note::Heartbeat(heartbeat)).await.is_ok() {
            session.archiver.has_uploaded.notify_waiters();
            if let Some(before) = session.heartbeat.replace(Some(heartbeat)).filter(|before| *before != heartbeat) {
                session.delete_heartbeat(before).await;
            }
        }
        sleep(Heartbeat::INTERVAL).await;
    }
}

async fn next(session: &Session<'_>, link: &mut Link) -> anyhow::Result<Heartbeat> {
    let replicas = &session.archiver.replicas;
    let began = Instant::now();
    let (replica, _) =
        replicas.of(session.group).into_iter().next().context("no replica responds: see catalogctl status")?;
    let (position, details) = link.position(&replicas.catalog, &replica).await?;
    ensure!(position.history == Some(session.group), "the replica has another history by now: wait for the retry");
    let time_ms = details.now_ms.min(super::own_clock_ms());
    let revision = link.read_index(&replicas.catalog, &replica).await?;
    while session.progress.get().copied < revision {
        ensure!(began.elapsed() < Heartbeat::INTERVAL, "the log is not being copied: see the archiver's warnings");
        sleep(POLL).await;
    }
    let is_confirmed = session.is_confirmed() && replicas.connected_at.get() < Some(began);
    ensure!(is_confirmed, "the store may have been rolled back: wait until the archiver has checked that");
    Ok(Heartbeat { revision, time_ms })
}
