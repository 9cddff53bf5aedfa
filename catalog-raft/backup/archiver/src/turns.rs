//! Lets one of several archivers be active, while the others stand by.
//!
//! Each archiver takes a ticket with a higher number than all tickets that it sees, and reports the ticket to all
//! replicas. The archiver with the lowest ticket is active, so a restarted archiver does not displace it. This needs no
//! Raft leader: the last replica's writes are archived even if the majority is lost. During a network partition two
//! archivers may be active, which only stores some segments twice.

use std::time::Duration;

use archive::wire::Ticket;
use catalog_net::backoff::Backoff;
use tokio::{
    sync::SetOnce,
    time::{Instant, sleep, timeout},
};

use super::{Archiver, replicas::POLL};

/// How long to wait for the tickets of all archivers to reach the replicas and to be reported back.
const SETTLE: Duration = Duration::from_secs(2);
/// An active archiver that uploads nothing for this long lets the next archiver try. The limit doubles each time, or no
/// archiver would ever finish listing a large, slow archive.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_STALL_TIMEOUT: Duration = Duration::from_secs(16 * 60);

pub(crate) struct Turns<'a> {
    archiver: &'a Archiver,
    id: u128,
    stall_timeout: Backoff,
}

impl<'a> Turns<'a> {
    pub fn new(archiver: &'a Archiver) -> Self {
        Self {
            archiver,
            id: uuid::Uuid::new_v4().as_u128(),
            stall_timeout: Backoff::new(STALL_TIMEOUT, MAX_STALL_TIMEOUT),
        }
    }

    /// Archives whenever it is this archiver's turn, until `stop` is set.
    pub async fn run(mut self, stop: &SetOnce<()>) {
        let archiver = self.archiver;
        loop {
            tracing::info!("standing by");
            tokio::select! {
                () = self.wait_for_turn() => tracing::info!("taking over"),
                _ = stop.wait() => return,
            }
            tokio::select! {
                () = archiver.archive(stop) => return,
                () = self.keep_turn() => archiver.replicas.stop_reporting(),
            }
        }
    }

    /// The tickets of the other archivers. `None` while no replica of a founded store responds.
    fn others(&self) -> Option<Vec<Ticket>> {
        let replicas = &self.archiver.replicas;
        let all = replicas.details(replicas.history()?).into_iter().flat_map(|(_, details)| details.queue);
        Some(all.filter(|ticket| ticket.archiver != self.id).collect())
    }

    fn draw(&self, others: &[Ticket]) {
        let number = others.iter().map(|ticket| ticket.number.saturating_add(1)).max().unwrap_or(0);
        self.archiver.replicas.ticket.set(Some(Ticket { number, archiver: self.id }));
    }

    fn is_first(&self, others: &[Ticket]) -> bool {
        self.archiver.replicas.ticket.get().is_some_and(|own| others.iter().all(|other| own < *other))
    }

    async fn wait_for_turn(&self) {
        let mut since = Instant::now();
        loop {
            sleep(POLL).await;
            let has_ticket = self.archiver.replicas.ticket.get().is_some();
            match self.others().filter(|others| !has_ticket || self.is_first(others)) {
                Some(_) if since.elapsed() < SETTLE => continue,
                Some(_) if has_ticket => return,
                Some(others) => self.draw(&others),
                None => {}
            }
            since = Instant::now();
        }
    }

    /// Watches the queue of archivers while this archiver is active, and returns when it is another archiver's turn.
    async fn keep_turn(&mut self) {
        let mut since = Instant::now();
        loop {
            if timeout(POLL, self.archiver.has_uploaded.notified()).await.is_ok() {
                since = Instant::now();
                self.stall_timeout.record(false);
            }
            let Some(others) = self.others() else {
                since = Instant::now();
                continue;
            };
            if since.elapsed() >= self.stall_timeout.pause() && !others.is_empty() {
                self.archiver.warnings.warn("turn", "this archiver could upload nothing; letting another archiver try");
                self.stall_timeout.record(true);
                self.draw(&others);
            }
            if !self.is_first(&others) {
                return;
            }
        }
    }
}
