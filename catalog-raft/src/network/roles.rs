//! Notifies tasks when the vote, this replica's role or the membership changes.
//!
//! openraft's server metrics also change with every message from the leader. Watching them directly would wake each
//! task, and the thread that sends pulses, twice for every entry.

use openraft::{async_runtime::watch::WatchReceiver, metrics::RaftServerMetrics};
use tokio::sync::watch;

use crate::{raft::TypeConfig, state::Raft};

/// A watch on Raft's server metrics that is updated only when `vote`, `state` or `membership_config` changes, so other
/// fields may be stale. Closed when Raft stops.
pub type Roles = watch::Receiver<RaftServerMetrics<TypeConfig>>;

pub fn watch_roles(raft: &Raft) -> Roles {
    let mut server = raft.server_metrics();
    let (sender, roles) = watch::channel(server.borrow_watched().clone());
    tokio::spawn(async move {
        while server.changed().await.is_ok() {
            let now = server.borrow_watched();
            sender.send_if_modified(|seen| {
                let differs =
                    (now.vote, now.state) != (seen.vote, seen.state) || now.membership_config != seen.membership_config;
                if differs {
                    *seen = now.clone();
                }
                differs
            });
        }
    });
    roles
}
