//! Reads of orders, the journal and sales, which may have to wait for the indexer or for a cursor's revision.

use std::time::Duration;

use catalog_model::{
    Revision,
    protocol::Refusal,
    v2::{Data, JournalQuery, ReadScope},
};
use catalogue::reports::check_sales_query;
use tokio::time::{Instant, timeout_at};

use super::{Reads, parts::unavailable};

/// How long a read waits for the indexer. After a second its client would ask the next replica.
const INDEX_WAIT: Duration = Duration::from_millis(500);
/// From this percentage on, the indexer only lags behind a burst of writes, and is worth waiting for.
const ALMOST_INDEXED: u8 = 98;

/// When a read first found the index behind. Its time in the queue of expensive reads before that does not count.
#[derive(Default)]
struct IndexWait(Option<Instant>);

impl IndexWait {
    fn until(&mut self, now: Instant, percent: u8, deadline: Instant) -> Instant {
        if percent >= ALMOST_INDEXED { deadline } else { deadline.min(*self.0.get_or_insert(now) + INDEX_WAIT) }
    }
}

impl Reads {
    pub(super) async fn read_reports(&self, scope: &ReadScope, deadline: Instant) -> Result<(Revision, Data), Refusal> {
        let mut items = None;
        match scope {
            // Either this replica lags or the cursor is from another history. Only the end of the log tells which.
            ReadScope::Journal(JournalQuery { after: Some(cursor), .. })
                if cursor.version.revision > self.state.applied() =>
            {
                let end = self.read_index_from_leader(deadline).await?;
                self.wait_for(end.min(cursor.version.revision), deadline).await?;
            }
            ReadScope::Sales(query) => {
                check_sales_query(query).map_err(Refusal::Invalid)?;
                items = (query.item_limit > 0).then(|| self.state.view()).transpose().map_err(unavailable)?;
            }
            _ => {}
        }
        let (at_least, mut wait) = (self.state.written_revision().map_err(unavailable)?, IndexWait::default());
        loop {
            let (state, scope, items) = (self.state.clone(), scope.clone(), items.clone());
            let read = self.bulk.run(deadline, move || state.read_reports(&scope, at_least, items.as_ref()));
            let (revision, data) = read.await?.map_err(unavailable)?;
            let Data::IndexNotReady { percent } = data else { return Ok((revision, data)) };
            if timeout_at(wait.until(Instant::now(), percent, deadline), self.indexer.hurry()).await.is_err() {
                return Ok((revision, data));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_waits_from_its_first_attempt_on_and_longer_for_the_last_orders() {
        let (arrived, mut wait) = (Instant::now(), IndexWait::default());
        let at = |ms| arrived + Duration::from_millis(ms);
        for (now, percent, until) in [(700, 40, 1_200), (900, 60, 1_200), (1_100, 99, 5_000)] {
            assert_eq!(wait.until(at(now), percent, at(5_000)), at(until));
        }
    }
}
