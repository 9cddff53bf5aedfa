//! Bounds the wait for this replica's own Raft. It answers nothing while it installs a snapshot or waits for a hung disk, and the
//! connections that peers abandon meanwhile must not pile up.

use std::{error::Error, io, time::Duration};

use tokio::time::timeout;

/// How long Raft may take to answer a vote or a heartbeat, and to answer a peer that has closed its connection. A vote
/// may wait for two syncs.
pub(super) const RAFT_TIMEOUT: Duration = Duration::from_secs(4);

/// Raft's answer, if it comes within [`RAFT_TIMEOUT`].
pub(super) async fn in_time<T, E: Error + Send + Sync + 'static>(
    call: impl Future<Output = Result<T, E>>,
) -> io::Result<T> {
    timeout(RAFT_TIMEOUT, call).await?.map_err(io::Error::other)
}
