//! Suppresses repeated log lines about refused connections. A refused replica retries with every heartbeat, twenty
//! times a second.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// The same refusal is logged again after this time.
const REPEAT_AFTER: Duration = Duration::from_secs(10);
/// The number of recently logged refusals that are remembered. When the list is full, the oldest is dropped.
const MAX_REMEMBERED: usize = 16;

/// The refusals that were logged recently.
#[derive(Debug, Default)]
pub struct RefusalLog(Mutex<Vec<LoggedRefusal>>);

#[derive(Debug)]
struct LoggedRefusal {
    sender: String,
    reason: String,
    at: Instant,
}

impl RefusalLog {
    /// Returns true, and remembers the refusal, unless the same sender and reason were logged within `REPEAT_AFTER`.
    pub fn is_new(&self, sender: &str, reason: &str, now: Instant) -> bool {
        let mut logged = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        logged.retain(|refusal| now.saturating_duration_since(refusal.at) < REPEAT_AFTER);
        if logged.iter().any(|refusal| refusal.sender == sender && refusal.reason == reason) {
            return false;
        }
        if logged.len() >= MAX_REMEMBERED {
            logged.remove(0);
        }
        logged.push(LoggedRefusal { sender: sender.to_owned(), reason: reason.to_owned(), at: now });
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_that_repeats_is_logged_every_ten_seconds() {
        let (refusals, begun) = (RefusalLog::default(), Instant::now());
        let heartbeat = Duration::from_millis(50);
        let is_logged =
            |beat: &u32| refusals.is_new("catalog-1", "this is replica 4, not 1", begun + heartbeat * *beat);
        assert_eq!((0..500).filter(is_logged).collect::<Vec<_>>(), [0, 200, 400]);
        assert!(refusals.is_new("catalog-2", "this is replica 4, not 1", begun + heartbeat * 500));
        assert!(refusals.is_new("catalog-1", "this is cluster a, not b", begun + heartbeat * 500));
    }

    #[test]
    fn the_remembered_refusals_are_bounded() {
        let (refusals, now) = (RefusalLog::default(), Instant::now());
        assert!((0..1000).all(|n| refusals.is_new(&format!("stranger-{n}"), "not here", now)));
        assert_eq!(refusals.0.lock().unwrap().len(), MAX_REMEMBERED);
        assert!(!refusals.is_new("stranger-999", "not here", now));
        assert!(refusals.is_new("stranger-0", "not here", now), "replaced by newer ones");
    }
}
