//! Requests of operators: start a snapshot, transfer leadership, or finish an upgrade.

use std::time::Duration;

use catalog_model::{
    NodeId,
    protocol::{Refusal, Request, Response, SnapshotAsked, Upgrade, UpgradeStep},
};
use tokio::time::{Instant, timeout_at};

use super::{CatalogClient, Error, health, leader, pause_between_tries, reads};

/// How long the leader has to hand over or refuse. Then the client checks who leads.
const HANDS_OVER_WITHIN: Duration = Duration::from_secs(8);

impl CatalogClient {
    /// Starts a snapshot on one replica and returns at once. The snapshot is complete when [`CatalogClient::status`]
    /// shows one at [`SnapshotAsked::applied`]. If the last snapshot is current ([`SnapshotAsked::is_there`]), no new
    /// one is built.
    ///
    /// # Errors
    /// [`Error::Refused`] if the replica refuses or does not answer by `deadline`. It may still have started, which
    /// does no harm.
    pub async fn snapshot(&self, replica: NodeId, deadline: Instant) -> Result<SnapshotAsked, Error> {
        let link = self.link(replica).ok_or_else(|| Error::Refused(reads::no_such_replica(replica)))?;
        let why = match health::ask(link, &Request::Snapshot, deadline).await {
            Ok(Response::SnapshotAsked(asked)) => return Ok(asked),
            Ok(Response::Refused(refusal)) => return Err(Error::Refused(refusal)),
            Ok(_) => "it sent an unexpected answer".to_owned(),
            Err(why) => why,
        };
        Err(Error::Refused(Refusal::Unavailable(format!("{}: {why}", link.replica.name))))
    }

    /// Transfers leadership to the voter `to`, or to the one with the most complete log. Returns the new leader, which
    /// differs from `to` only if there was an election at the same time. `Ok(Err)` says why the leader stays, and what
    /// to do.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader with a majority was found by `deadline`, so nothing was done; [`Error::Unknown`]
    /// if it is not known who leads after an attempt.
    pub async fn transfer_leader(
        &self,
        to: Option<NodeId>,
        deadline: Instant,
    ) -> Result<Result<NodeId, String>, Error> {
        // A leader that was asked and may have handed over without answering.
        let mut in_doubt = None;
        let mut why = "no leader was found".to_owned();
        while Instant::now() < deadline {
            // Only a leader with a majority answers this, after it has applied everything from earlier terms.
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
            match health::ask(link, &Request::TransferLeader { to }, until).await {
                Ok(Response::Transferred(leader)) => {
                    self.0.shared.set_leader(Some(leader));
                    // Releases up to 1.3.0 report any new leader as a success.
                    if let Some(wanted) = to.filter(|wanted| *wanted != leader) {
                        return Ok(Err(format!(
                            "replica {wanted} did not take over in time, and replica {leader} was elected instead: try again"
                        )));
                    }
                    return Ok(Ok(leader));
                }
                Ok(Response::NotTransferred(why)) => return Ok(Err(why)),
                Ok(Response::Refused(Refusal::Unknown)) => in_doubt = Some(leader),
                // It did nothing, because another replica leads or will soon.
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

    /// The newest level that a replica's program knows; `None` if it cannot be reached by `deadline`.
    pub async fn newest_level_of(&self, replica: NodeId, deadline: Instant) -> Option<u8> {
        let connection = timeout_at(deadline, self.link(replica)?.open()).await.ok()?.ok()?;
        // The only release that can share a group and does not name its level.
        Some(connection.newest_level.unwrap_or(catalog_model::v2::FIRST_LEVEL - 1))
    }

    /// How far an upgrade of the group is, after the step was made. `Ok(Err)` says why it was refused, and what to do.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader answered by `deadline`; [`Error::Unknown`] if the step may have been made.
    pub async fn upgrade(&self, step: UpgradeStep, deadline: Instant) -> Result<Result<Upgrade, String>, Error> {
        match leader::control(&self.0.shared, Request::Upgrade(step), deadline).await? {
            Response::Upgrade(upgrade) => Ok(Ok(*upgrade)),
            Response::NotUpgraded(why) => Ok(Err(why)),
            _ => Err(Error::Unknown),
        }
    }
}
