//! Tracks the archivers that are connected to this replica. Relays their tickets, which decide which archiver is
//! active, and their status reports, and warns about standby archivers that could not take over.

use std::{
    collections::BTreeSet,
    net::IpAddr,
    sync::{
        Arc, Mutex, PoisonError, Weak,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use archive::wire::{Standing, Ticket};
use tokio::time::Instant;

/// An archiver that is silent for this long is ignored, because a machine that loses power does not close its
/// connections.
const MAX_SILENCE: Duration = Duration::from_secs(10);

/// An archiver's address, and the ticket and status from its latest request.
#[derive(Debug)]
pub struct Place {
    pub from: IpAddr,
    pub ticket: Option<Ticket>,
    pub standing: Option<Standing>,
}

#[derive(Debug, Default)]
pub struct ArchiverQueue {
    heard: Mutex<Vec<(Weak<Place>, Instant)>>,
    /// Counts the requests for a check. Archivers test their access to the archive whenever the count changes.
    pub checks_requested: AtomicU64,
}

impl ArchiverQueue {
    /// Registers an archiver. The registration lasts until the result is dropped, or for `MAX_SILENCE` at most.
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

    /// Warnings about archivers that would fail to take over, or would continue with a different archive or key.
    pub fn problems(&self) -> BTreeSet<String> {
        let mut all = self.recent(|place, _| Some((place.ticket?, place.from, place.standing.clone()?)));
        all.sort_by_key(|(ticket, ..)| *ticket);
        let Some((_, _, working)) = all.first() else { return BTreeSet::new() };
        let problems = all.iter().filter_map(|(_, from, standing)| {
            let machine = if from.is_loopback() { "this replica's machine".to_owned() } else { from.to_string() };
            if standing.url != working.url || standing.keys != working.keys {
                return Some(format!(
                    "the archiver on {machine} has another `url` or other `recipients` than the one at work: give \
                     both the same layout"
                ));
            }
            Some(format!("the archiver on {machine} cannot archive: {}", standing.problem.as_ref()?))
        });
        problems.collect()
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
    async fn a_standby_is_named_for_a_problem_or_other_settings() {
        let queue = ArchiverQueue::default();
        let enter = |number: u8, standing| {
            let ticket = Some(Ticket { number: number.into(), archiver: 0 });
            queue.enter(Place { from: [10, 0, 0, number].into(), ticket, standing: Some(standing) })
        };
        let warning = |standing| {
            let _places = [enter(2, standing), enter(1, Standing::default())];
            String::from_iter(queue.problems())
        };
        let refused = Standing { problem: Some("403".into()), ..Standing::default() };
        assert_eq!(warning(Standing::default()), "");
        assert_eq!(warning(refused), "the archiver on 10.0.0.2 cannot archive: 403");
        assert!(warning(Standing { keys: "none".into(), ..Standing::default() }).contains("10.0.0.2 has another"));
        assert!(warning(Standing { url: "s3://b".into(), ..Standing::default() }).contains("10.0.0.2 has another"));
    }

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
