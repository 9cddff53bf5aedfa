//! Copies the Raft log to the archive: one segment a second, and without pausing while the archive is behind.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use archive::{
    Segment,
    wire::{Position, Request, Response},
};
use catalog_net::{backoff::Backoff, client::ReplicaAddress};
use tokio::{
    sync::SetOnce,
    time::{Instant, MissedTickBehavior, interval, sleep},
};

use super::{
    link::Link,
    replicas::POLL,
    shared::{Archiver, Session},
};

/// The interval between two segments while the archive is up to date.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait for an unresponsive replica before accepting a gap, if the other replicas have purged the needed
/// entries.
const GAP_TIMEOUT: Duration = Duration::from_secs(10);
/// The first and the longest pause after a failed upload. The pause doubles, because each attempt is a request that may
/// be billed.
const UPLOAD_PAUSES: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));
const SUBJECT: &str = "log";

/// Copies the log until the replicas switch to another history. When `stop` is set, copies one last segment and
/// returns.
pub(crate) async fn run(session: &Session<'_>, stop: &SetOnce<()>) {
    let Archiver { replicas, warnings, .. } = session.archiver;
    let mut copier = Copier { session, link: Link::default(), stuck_since: None, failed_uploads: 0 };
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while replicas.history().is_none_or(|history| history == session.group) {
        let is_last = stop.initialized();
        match copier.step().await {
            Ok(Step::Behind) => continue,
            Ok(Step::UpToDate) if warnings.clear(SUBJECT) => {
                tracing::info!("the log is copied up to revision {}", session.progress.get().copied);
            }
            Ok(Step::UpToDate) => {}
            Err(_) if session.is_over.initialized() => return,
            Err(error) => {
                warnings.warn(SUBJECT, format_args!("the log is not being archived: {error:#}"));
                // Retry soon unless uploads are failing: if a replica has failed, another replica may already be
                // available.
                ticks.reset_after(if copier.failed_uploads > 0 {
                    UPLOAD_PAUSES.after(copier.failed_uploads)
                } else {
                    POLL
                });
            }
        }
        if is_last {
            return;
        }
        tokio::select! {
            _ = ticks.tick() => {}
            _ = stop.wait() => {}
        }
    }
}

enum Step {
    UpToDate,
    Behind,
}

struct Copier<'a> {
    session: &'a Session<'a>,
    link: Link,
    /// Since when every responding replica has lacked the next entry to copy, although newer entries exist.
    stuck_since: Option<Instant>,
    /// The number of consecutive uploads that have failed.
    failed_uploads: u32,
}

impl Copier<'_> {
    async fn step(&mut self) -> anyhow::Result<Step> {
        let archiver = self.session.archiver;
        let copied = self.session.progress.get().copied;
        let responding = archiver.replicas.of(self.session.group);
        let newest = responding.first().context("no replica responds: see catalogctl status")?.1.applied;
        let Some(source) = choose(&responding, copied, self.link.replica()) else {
            self.confirm(&responding[0].0).await?;
            return self.skip(newest, responding.len() == archiver.replicas.catalog.replicas().count());
        };
        self.stuck_since = None;
        let Some(segment) = self.fetch(source, copied).await.with_context(|| source.name.clone())? else {
            return Ok(Step::UpToDate);
        };
        let (name, object) = segment.pack(&archiver.recipients)?;
        let uploaded = archiver.store.create(&name.key(), object.into()).await;
        self.failed_uploads = if uploaded.is_err() { self.failed_uploads + 1 } else { 0 };
        uploaded?;
        archiver.has_uploaded.notify_waiters();
        self.session.tail.borrow_mut().add_segment(name);
        // During the upload, the checker task may have moved `copied` back to repair a segment.
        if self.session.progress.get().copied != copied {
            return Ok(Step::Behind);
        }
        self.session.update(|progress| progress.copied = name.last);
        Ok(if segment.state_hash.is_some() { Step::UpToDate } else { Step::Behind })
    }

    async fn confirm(&mut self, source: &ReplicaAddress) -> anyhow::Result<()> {
        if self.link.replica() == Some(source.id) && self.session.is_confirmed() {
            return Ok(());
        }
        let mut link = std::mem::take(&mut self.link);
        self.session.confirm(&mut link, source).await?;
        self.link = link;
        Ok(())
    }

    async fn fetch(&mut self, source: &ReplicaAddress, after: u64) -> anyhow::Result<Option<Segment>> {
        let replicas = &self.session.archiver.replicas;
        let history = self.session.group;
        let is_silent = async {
            while replicas.position(source.id).is_some() {
                sleep(POLL).await;
            }
        };
        let ask = async {
            self.confirm(source).await?;
            self.link.ask(&replicas.catalog, source, Request::Entries { history, after }).await
        };
        let response = tokio::select! {
            biased;
            response = ask => response?,
            () = is_silent => bail!("the replica has stopped responding: see catalogctl status"),
        };
        match response {
            Response::Segment(segment) if segment.history == history && segment.first == after + 1 => {
                Ok(Some(Segment { history: self.session.id, ..segment }))
            }
            Response::NoEntries => Ok(None),
            _ => bail!("the replica's response is not the requested segment: report this bug"),
        }
    }

    /// Accepts a gap in the archive: skips the entries that the replicas have purged, continues after revision
    /// `newest`, and triggers a new base.
    fn skip(&mut self, newest: u64, all_respond: bool) -> anyhow::Result<Step> {
        let next = self.session.progress.get().copied + 1;
        let has_waited = self.stuck_since.get_or_insert_with(Instant::now).elapsed() >= GAP_TIMEOUT;
        ensure!(
            all_respond || has_waited,
            "no replica that responds still has revision {next}: start the replicas that are down"
        );
        tracing::warn!(
            "the archive has a gap, revisions {next} to {newest}: the replicas have purged their log; \
             recoveries past the gap need a new base, so keep this archiver running"
        );
        self.stuck_since = None;
        self.session.update(|progress| {
            progress.copied = newest;
            progress.is_whole = false;
            progress.changes += 1;
        });
        self.session.needs_check.notify_one();
        Ok(Step::Behind)
    }
}

/// Chooses the replica from which to read the entries after revision `copied`. Returns `None` if all replicas have
/// purged them. The `current` replica is preferred while it keeps up, because each new connection adds a line to an
/// audit log.
fn choose(replicas: &[(ReplicaAddress, Position)], copied: u64, current: Option<u64>) -> Option<&ReplicaAddress> {
    let is_idle = replicas.iter().all(|(_, position)| position.applied <= copied);
    let newest = replicas.first()?.1.applied;
    let able = replicas.iter().filter(|(_, position)| is_idle || (position.purged..position.applied).contains(&copied));
    // The positions were polled at different moments, so a replica that has at least half of the new entries counts as
    // up to date.
    let keeps_up = |position: &Position| newest - position.applied <= newest.saturating_sub(copied) / 2;
    let stays = able.clone().find(|(replica, position)| Some(replica.id) == current && keeps_up(position));
    stays.or(able.clone().next()).map(|(replica, _)| replica)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_come_from_a_replica_that_keeps_up_and_still_has_them() {
        let chosen = |logs: &[(u64, u64)], current| {
            let replica = |(id, &(purged, applied))| {
                let address = ReplicaAddress { id, name: String::new(), address: String::new() };
                (address, Position { history: None, applied, purged, keeps_log: true })
            };
            choose(&Vec::from_iter((1..).zip(logs).map(replica)), 100, current).map(|replica| replica.id)
        };
        assert_eq!(chosen(&[(0, 200), (0, 190)], Some(2)), Some(2));
        assert_eq!(chosen(&[(0, 200), (0, 110)], Some(2)), Some(1), "it has fallen behind");
        assert_eq!(chosen(&[(101, 200), (100, 110)], Some(1)), Some(2), "it has purged them");
        assert_eq!(chosen(&[(101, 200), (0, 100)], None), None);
        assert_eq!(chosen(&[(100, 100), (0, 90)], Some(2)), Some(1), "nothing is new");
    }
}
