//! The archivers that this replica hears from. It passes on their tickets, by which they take turns, and their
//! standings, and warns of those that could not take over.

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

/// A machine that loses power closes no connection.
const MAX_SILENCE: Duration = Duration::from_secs(10);
/// An archiver renews a problem within this time. One of 1.3.0 checks only on request, so its problem may be long gone.
const PROBLEM_LIFETIME: Duration = Duration::from_secs(6 * 60);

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

    /// What would make a takeover fail, or continue with another archive or key.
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
            let age = Duration::from_millis(standing.checked_ms_ago?);
            let problem = standing.problem.as_ref().filter(|_| age < PROBLEM_LIFETIME)?;
            Some(format!("the archiver on {machine} cannot archive: {problem}"))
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
    async fn a_standby_is_named_for_a_recent_problem_or_other_settings() {
        let queue = ArchiverQueue::default();
        let enter = |number: u8, standing| {
            let ticket = Some(Ticket { number: number.into(), archiver: 0 });
            queue.enter(Place { from: [10, 0, 0, number].into(), ticket, standing: Some(standing) })
        };
        let warning = |standing| {
            let _places = [enter(2, standing), enter(1, Standing::default())];
            String::from_iter(queue.problems())
        };
        let refused = |ms| Standing { problem: Some("403".into()), checked_ms_ago: Some(ms), ..Standing::default() };
        assert_eq!(warning(Standing::default()), "");
        assert_eq!(warning(refused(60_000)), "the archiver on 10.0.0.2 cannot archive: 403");
        assert_eq!(warning(refused(600_000)), "", "1.3.0 has not checked since");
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
