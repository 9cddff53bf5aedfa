//! The archivers that this replica hears from. It only passes on their tickets, by which they take turns, and their standings.

use std::{
    net::IpAddr,
    sync::{
        Arc, Mutex, PoisonError, Weak,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use archive::wire::{Standing, Ticket};
use tokio::time::Instant;

/// A machine that loses power closes no connection.
const MAX_SILENCE: Duration = Duration::from_secs(10);

/// What an archiver has last said on its connection.
#[derive(Debug)]
pub struct Place {
    pub from: IpAddr,
    pub ticket: Option<Ticket>,
    pub standing: Option<Standing>,
}

#[derive(Debug, Default)]
pub struct ArchiverQueue {
    heard: Mutex<Vec<(Weak<Place>, Instant)>>,
    /// Archivers check their access whenever this changes.
    pub checks_requested: AtomicU64,
}

impl ArchiverQueue {
    /// The place counts until the result is dropped or has become too old.
    pub fn enter(&self, place: Place) -> Arc<Place> {
        let place = Arc::new(place);
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.retain(|(place, _)| place.strong_count() > 0);
        heard.push((Arc::downgrade(&place), Instant::now()));
        place
    }

    pub fn tickets(&self) -> Vec<Ticket> {
        self.recent(|place, _| place.ticket)
    }

    pub fn standings(&self, check: bool) -> Vec<(IpAddr, Standing)> {
        self.checks_requested.fetch_add(check.into(), Relaxed);
        self.recent(|place, age| {
            let standing = place.standing.clone()?;
            let checked_ms_ago = standing.checked_ms_ago.map(|ms| ms.saturating_add(age.as_millis() as u64));
            Some((place.from, Standing { checked_ms_ago, ..standing }))
        })
    }

    fn recent<T>(&self, take: impl Fn(&Place, Duration) -> Option<T>) -> Vec<T> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let recent = heard.iter().filter(|(_, at)| at.elapsed() < MAX_SILENCE);
        recent.filter_map(|(place, at)| take(&*place.upgrade()?, at.elapsed())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_ticket_ends_with_its_connection_or_after_silence() {
        let (queue, tickets) = (ArchiverQueue::default(), [1, 2].map(|number| Ticket { number, archiver: 0 }));
        let [closed, _silent] = tickets
            .map(|ticket| queue.enter(Place { from: [10, 0, 0, 1].into(), ticket: Some(ticket), standing: None }));
        assert_eq!(queue.tickets(), tickets);
        drop(closed);
        assert_eq!(queue.tickets(), tickets[1..]);
        tokio::time::sleep(MAX_SILENCE).await;
        assert_eq!(queue.tickets(), []);
    }
}
