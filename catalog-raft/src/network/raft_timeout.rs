//! A timeout for calls to this replica's own Raft task. Raft does not respond while it installs a snapshot or waits for
//! a hung disk, and connections that peers abandon meanwhile must not pile up.

use std::{error::Error, io, time::Duration};

use tokio::time::timeout;

/// How long Raft may take to answer a vote or a heartbeat, and to answer a peer that has closed its connection. A vote
/// may wait for two syncs.
pub(super) const RAFT_TIMEOUT: Duration = Duration::from_secs(4);

/// Awaits a call to Raft, and fails if that takes longer than [`RAFT_TIMEOUT`].
pub(super) async fn in_time<T, E: Error + Send + Sync + 'static>(
    call: impl Future<Output = Result<T, E>>,
) -> io::Result<T> {
    timeout(RAFT_TIMEOUT, call).await?.map_err(io::Error::other)
}
