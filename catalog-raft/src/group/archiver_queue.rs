//! The archivers that take turns, as this replica hears from them. It only passes their tickets on; they decide.

use std::{
    sync::{Arc, Mutex, PoisonError, Weak},
    time::Duration,
};

use archive::wire::Ticket;
use tokio::time::Instant;

/// A machine that loses power closes no connection.
const MAX_SILENCE: Duration = Duration::from_secs(10);

/// It has at most one ticket for each connection.
#[derive(Debug, Default)]
pub struct ArchiverQueue(Mutex<Vec<(Weak<Ticket>, Instant)>>);

impl ArchiverQueue {
    /// The ticket counts until the result is dropped or has become too old.
    pub fn enter(&self, ticket: Ticket) -> Arc<Ticket> {
        let ticket = Arc::new(ticket);
        let mut heard = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        heard.retain(|(ticket, _)| ticket.strong_count() > 0);
        heard.push((Arc::downgrade(&ticket), Instant::now()));
        ticket
    }

    pub fn tickets(&self) -> Vec<Ticket> {
        let heard = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let recent = heard.iter().filter(|(_, at)| at.elapsed() < MAX_SILENCE);
        recent.filter_map(|(ticket, _)| Some(*ticket.upgrade()?)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_ticket_ends_with_its_connection_or_after_silence() {
        let queue = ArchiverQueue::default();
        let [closed, silent] = [1, 2].map(|number| queue.enter(Ticket { number, archiver: 0 }));
        assert_eq!(queue.tickets(), [*closed, *silent]);
        drop(closed);
        assert_eq!(queue.tickets(), [*silent]);
        tokio::time::sleep(MAX_SILENCE).await;
        assert_eq!(queue.tickets(), []);
    }
}
