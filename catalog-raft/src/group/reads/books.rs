//! Reads of orders, the journal and sales, which may have to wait for the indexer or for a cursor's revision.

use std::time::Duration;

use catalog_client::{
    Revision,
    protocol::Refusal,
    v2::{Data, JournalQuery, ReadScope},
};
use catalogue::books::check_sales_query;
use tokio::time::{Instant, timeout_at};

use super::{Reads, parts::unavailable};

/// How long a read waits for the indexer. After a second its client would ask the next replica.
const INDEX_WAIT: Duration = Duration::from_millis(500);

impl Reads {
    pub(super) async fn read_books(&self, scope: &ReadScope, deadline: Instant) -> Result<(Revision, Data), Refusal> {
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
        let (at_least, until) = (self.state.written_revision().map_err(unavailable)?, Instant::now() + INDEX_WAIT);
        loop {
            let (state, scope, items) = (self.state.clone(), scope.clone(), items.clone());
            let read = self.bulk.run(deadline, move || state.read_books(&scope, at_least, items.as_ref()));
            let (revision, data) = read.await?.map_err(unavailable)?;
            if !matches!(data, Data::IndexNotReady { .. }) || timeout_at(until, self.indexer.hurry()).await.is_err() {
                return Ok((revision, data));
            }
        }
    }
}
