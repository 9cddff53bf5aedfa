//! Reads of orders, the journal, sales and changed items, which may have to wait for the indexer or for a cursor's
//! revision.

use std::time::Duration;

use catalog_model::{
    OrderId, Revision,
    protocol::Refusal,
    v2::{ChangeQuery, Data, ErasurePreviewQuery, JournalQuery, ReadScope},
};
use catalog_rules::{
    Shortages,
    reports::{check_sales_query, new_survey},
};
use tokio::time::{Instant, timeout_at};

use super::{Reads, parts::unavailable};

/// How long a read waits for the indexer. Less than the second after which its client would try the next replica.
const INDEX_WAIT: Duration = Duration::from_millis(500);
/// From this percentage on, the indexer is merely lagging after a burst of writes, so a read waits until its deadline.
const ALMOST_INDEXED: u8 = 98;

/// When a read first found the index incomplete. Time that the read spent queued before that does not count as waiting.
#[derive(Default)]
struct IndexWait(Option<Instant>);

impl IndexWait {
    fn until(&mut self, now: Instant, percent: u8, deadline: Instant) -> Instant {
        if percent >= ALMOST_INDEXED { deadline } else { deadline.min(*self.0.get_or_insert(now) + INDEX_WAIT) }
    }
}

impl Reads {
    /// Reads an order. If it needs stock from a location that is short of units, the pool for searches works out
    /// whether the order is among those that must wait.
    pub(super) async fn read_order(&self, id: OrderId, deadline: Instant) -> Result<(Revision, Data), Refusal> {
        let (revision, found) = self.state.order_and_shortages(id).map_err(unavailable)?;
        let order = match found {
            Ok((shortages, order)) if !shortages.is_empty() => {
                self.state.written_revision().map_err(unavailable)?;
                let state = self.state.clone();
                let marked = self.searches.run(deadline, move || state.mark_waiting(order, shortages));
                Ok(marked.await?.map_err(unavailable)?)
            }
            found => found.map(|(_, order)| order),
        };
        Ok((revision, Data::Order(order)))
    }

    /// Waits until this replica has reached a cursor's revision, or the leader's read index if that is lower. A cursor
    /// that is ahead means that this replica lags or that the cursor is from another history, and only the read index
    /// shows which.
    async fn reach_cursor(&self, revision: Revision, deadline: Instant) -> Result<(), Refusal> {
        if revision <= self.state.applied() {
            return Ok(());
        }
        let end = self.read_index_from_leader(deadline).await?;
        self.wait_for(end.min(revision), deadline).await
    }

    pub(super) async fn read_changes(
        &self,
        query: &ChangeQuery,
        deadline: Instant,
    ) -> Result<(Revision, Data), Refusal> {
        self.reach_cursor(query.after.map_or(0, |cursor| cursor.revision), deadline).await?;
        let (view, group) = self.state.view_for_changes().map_err(unavailable)?;
        let query = query.clone();
        self.bulk.run(deadline, move || (view.applied(), Data::Changes(view.changes(group, &query)))).await
    }

    /// Counts the orders that an erasure by age would affect. Uses the replicas' agreed current time, as the erasure
    /// would, because the last entry of an idle store may be days old.
    pub(super) async fn preview_erasure(
        &self,
        mut query: ErasurePreviewQuery,
        deadline: Instant,
    ) -> Result<(Revision, Data), Refusal> {
        if query.resume.is_none() {
            query.resume = Some(Box::new(new_survey(query.days, self.clocks.agreed_ms().await)));
        }
        self.read_reports(&ReadScope::ErasurePreview(query), deadline).await
    }

    pub(super) async fn read_reports(&self, scope: &ReadScope, deadline: Instant) -> Result<(Revision, Data), Refusal> {
        let mut items = None;
        let mut shortages = Shortages::default();
        match scope {
            ReadScope::Orders(_) => shortages = self.state.shortages().map_err(unavailable)?,
            ReadScope::Journal(JournalQuery { after: Some(cursor), .. }) => {
                self.reach_cursor(cursor.version.revision, deadline).await?
            }
            ReadScope::Sales(query) => {
                check_sales_query(query).map_err(Refusal::Invalid)?;
                items = (query.item_limit > 0).then(|| self.state.view()).transpose().map_err(unavailable)?;
            }
            _ => {}
        }
        let at_least = self.state.written_revision().map_err(unavailable)?;
        let mut wait = IndexWait::default();
        loop {
            let state = self.state.clone();
            let scope = scope.clone();
            let items = items.clone();
            let shortages = shortages.clone();
            let read = self.bulk.run(deadline, move || state.read_reports(&scope, at_least, items.as_ref(), shortages));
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
