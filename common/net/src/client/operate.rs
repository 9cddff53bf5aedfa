//! Requests of operators: start a snapshot, transfer leadership, or finish an upgrade.

use std::time::Duration;

use catalog_model::{
    NodeId,
    protocol::{Refusal, Request, Response, SnapshotAsked, Upgrade, UpgradeStep},
};
use tokio::time::{Instant, timeout_at};

use super::{CatalogClient, Error, health, leader, pause_between_tries, reads};

/// How long the client waits for the leader to transfer its leadership or refuse. After this time, the client checks
/// who the leader is.
const HANDS_OVER_WITHIN: Duration = Duration::from_secs(8);

#[doc(hidden)]
impl CatalogClient {
    /// Starts a snapshot on one replica, and returns without waiting for it. The snapshot is complete when
    /// [`CatalogClient::status`] shows a snapshot at [`SnapshotAsked::applied`]. If the last snapshot is up to date
    /// ([`SnapshotAsked::is_there`]), no new snapshot is built.
    ///
    /// # Errors
    /// [`Error::Refused`] if the replica refuses or does not respond by `deadline`. The snapshot may still have
    /// started, which is harmless.
    pub async fn snapshot(&self, replica: NodeId, deadline: Instant) -> Result<SnapshotAsked, Error> {
        let link = self.link(replica).ok_or_else(|| Error::Refused(reads::no_such_replica(replica)))?;
        let why = match health::ask(link, Request::Snapshot, deadline).await {
            Ok(Response::SnapshotAsked(asked)) => return Ok(asked),
            Ok(Response::Refused(refusal)) => return Err(Error::Refused(refusal)),
            Ok(_) => "it sent an unexpected answer".to_owned(),
            Err(why) => why,
        };
        Err(Error::Refused(Refusal::Unavailable(format!("{}: {why}", link.replica.name))))
    }

    /// Transfers leadership to the voter `to`, or by default to the voter with the most complete log, and returns the
    /// new leader. Returns `Ok(Err(reason))`, with advice, if the transfer was refused or a replica other than `to` was
    /// elected.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader with a majority was found by `deadline`, so nothing was done; [`Error::Unknown`]
    /// if the leader is unknown after an attempt.
    pub async fn transfer_leader(
        &self,
        to: Option<NodeId>,
        deadline: Instant,
    ) -> Result<Result<NodeId, String>, Error> {
        // A leader that received the request, and may have transferred its leadership without responding.
        let mut in_doubt = None;
        let mut why = "no leader was found".to_owned();
        while Instant::now() < deadline {
            // Find the real leader: only a leader with a majority returns a read index, and only after it has applied
            // all entries of earlier terms.
            match self.read_index(deadline).await {
                Ok(_) => {}
                Err(_) if in_doubt.is_some() => return Err(Error::Unknown),
                Err(error) => return Err(error),
            }
            let Some(leader) = self.leader() else { continue };
            if in_doubt.is_some_and(|asked| asked != leader) && to.is_none_or(|to| to == leader) {
                return Ok(Ok(leader));
            }
            let Some(link) = self.link(leader) else { continue };
            let until = deadline.min(Instant::now() + HANDS_OVER_WITHIN);
            match health::ask(link, Request::TransferLeader { to }, until).await {
                Ok(Response::Transferred(leader)) => {
                    self.0.shared.set_leader(Some(leader));
                    return Ok(Ok(leader));
                }
                Ok(Response::NotTransferred(why)) => return Ok(Err(why)),
                Ok(Response::Refused(Refusal::Unknown)) => in_doubt = Some(leader),
                // The replica did not transfer anything, because another replica is the leader or soon will be. Retry.
                Ok(Response::Refused(refusal)) => why = refusal.to_string(),
                Ok(_) => return Err(Error::Unknown),
                Err(lost) => {
                    in_doubt = Some(leader);
                    why = lost;
                }
            }
            pause_between_tries(deadline).await;
        }
        Err(if in_doubt.is_some() { Error::Unknown } else { Error::Refused(Refusal::Unavailable(why)) })
    }

    /// The newest feature level that a replica's program supports; `None` if the replica cannot be reached by
    /// `deadline`.
    pub async fn newest_level_of(&self, replica: NodeId, deadline: Instant) -> Option<u8> {
        let connection = timeout_at(deadline, self.link(replica)?.open()).await.ok()?.ok()?;
        Some(connection.newest_level)
    }

    /// Performs an upgrade `step`, and returns the resulting state of the upgrade. Returns `Ok(Err(reason))`, with
    /// advice, if the leader refuses the step.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader responded by `deadline`; [`Error::Unknown`] if the step may have been performed.
    pub async fn upgrade(&self, step: UpgradeStep, deadline: Instant) -> Result<Result<Upgrade, String>, Error> {
        match leader::control(&self.0.shared, Request::Upgrade(step), deadline).await? {
            Response::Upgrade(upgrade) => Ok(Ok(*upgrade)),
            Response::NotUpgraded(why) => Ok(Err(why)),
            _ => Err(Error::Unknown),
        }
    }
}
