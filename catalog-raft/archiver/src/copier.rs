//! Copies the log: one segment a second, and without a pause while it is behind.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use archive::{
    Segment,
    wire::{Position, Request, Response},
};
use catalog_net::client::ReplicaAddress;
use tokio::{
    sync::SetOnce,
    time::{Instant, MissedTickBehavior, interval, sleep},
};

use super::{link::Link, replicas::POLL, shared::Session};

/// Between two segments.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long a replica that does not respond is waited for, if the others have purged what is needed.
const GAP_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause after a failed upload. It doubles up to the second, because each attempt is a request that may be billed.
const UPLOAD_PAUSES: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(15));
const SUBJECT: &str = "log";

/// Returns when the replicas have another history, or after a last segment when `stop` is set.
pub(crate) async fn run(session: &Session<'_>, stop: &SetOnce<()>) {
    let replicas = &session.archiver.replicas;
    let log = &session.archiver.log;
    let mut copier = Copier { session, link: Link::default(), stuck_since: None, upload_pause: None };
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while replicas.history().is_none_or(|history| history == session.group) {
        let is_last = stop.initialized();
        match copier.step().await {
            Ok(Step::Behind) => continue,
            Ok(Step::UpToDate) if log.clear(SUBJECT) => {
                log.info(format_args!("the log is copied up to revision {}", session.progress.get().copied));
            }
            Ok(Step::UpToDate) => {}
            Err(_) if session.is_over.initialized() => return,
            Err(error) => {
                log.warn(SUBJECT, format_args!("the log is not being archived: {error:#}"));
                // If a replica has failed, another may respond already.
                ticks.reset_after(copier.upload_pause.unwrap_or(POLL));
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
    /// Since when no replica that responds has had the next entry, although the log goes on.
    stuck_since: Option<Instant>,
    /// Set while uploads fail.
    upload_pause: Option<Duration>,
}

impl Copier<'_> {
    async fn step(&mut self) -> anyhow::Result<Step> {
        let archiver = self.session.archiver;
        let copied = self.session.progress.get().copied;
        let responding = archiver.replicas.of(self.session.group);
        let newest = responding.first().context("no replica responds")?.1.applied;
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
        let pause = self.upload_pause.map_or(UPLOAD_PAUSES.0, |pause| (pause * 2).min(UPLOAD_PAUSES.1));
        self.upload_pause = uploaded.is_err().then_some(pause);
        uploaded?;
        archiver.has_uploaded.notify_waiters();
        self.session.tail.borrow_mut().add_segment(name);
        // The checker may have gone back meanwhile.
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
            () = is_silent => bail!("it has stopped responding"),
        };
        match response {
            Response::Segment(segment) if segment.history == history && segment.first == after + 1 => {
                Ok(Some(Segment { history: self.session.id, ..segment }))
            }
            Response::NoEntries => Ok(None),
            _ => bail!("an unexpected response"),
        }
    }

    /// Gives up the entries that the replicas have purged, and continues after `newest` with a new base.
    fn skip(&mut self, newest: u64, all_respond: bool) -> anyhow::Result<Step> {
        let next = self.session.progress.get().copied + 1;
        let has_waited = self.stuck_since.get_or_insert_with(Instant::now).elapsed() >= GAP_TIMEOUT;
        ensure!(all_respond || has_waited, "no replica that responds still has revision {next}");
        let log = &self.session.archiver.log;
        log.warn(
            "gap",
            format_args!("the archive has a gap, revisions {next} to {newest}: the replicas have purged their log"),
        );
        log.clear("gap");
        self.stuck_since = None;
        self.session.update(|progress| {
            progress.copied = newest;
            progress.is_whole = false;
            progress.changes = progress.changes + 1;
        });
        self.session.needs_check.notify_one();
        Ok(Step::Behind)
    }
}

/// The replica to read the entries after `copied` from; `None` if they are purged everywhere. The `current` one stays while it has
/// more, because each new connection is a line in an audit log.
fn choose(replicas: &[(ReplicaAddress, Position)], copied: u64, current: Option<u64>) -> Option<&ReplicaAddress> {
    let is_idle = replicas.iter().all(|(_, position)| position.applied <= copied);
    let newest = replicas.first()?.1.applied;
    let able = replicas.iter().filter(|(_, position)| is_idle || (position.purged..position.applied).contains(&copied));
    // Positions are of different moments, so one that is within half of the new entries counts as up to date.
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
