//! Reads that always go to a replica: orders, holds, reports.

use catalog_model::{
    protocol::Refusal,
    v2::{ReadAnswer, ReadScope},
};
use http_api::backend::ReadOptions;
use tokio::time::Instant;

use super::{Source, Upstream};

impl Upstream {
    /// Reads from a replica without caching the result. Makes sure that the cache serves no older data afterwards.
    pub async fn read_uncached(
        &self,
        scope: &ReadScope,
        options: ReadOptions,
        deadline: Instant,
    ) -> Result<(ReadAnswer, Source), Refusal> {
        let (required, source) = self.required_revision(options.linearizable, deadline).await?;
        let answer = self.call(scope, required.max(options.min_revision), deadline).await?;
        self.state.settle(answer.revision, deadline).await;
        Ok((answer, if source == Source::Stale { source } else { Source::Bypass }))
    }
}
