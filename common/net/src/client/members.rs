//! Reads and changes the members of the group.

use std::{io, time::Duration};

use catalog_model::{
    NodeId,
    frame::invalid,
    protocol::{MemberChange, Members, Refusal, Request, Response},
};
use tokio::time::{Instant, timeout};

use super::{CatalogClient, Error, Options, ReplicaAddress, Shared, group::request_once, leader};
use crate::{
    Transport,
    frame::{Connected, Purpose, connect_over},
};

/// The timeout for connecting to a replica and receiving the group's members.
const TIMEOUT: Duration = Duration::from_secs(1);

#[doc(hidden)]
impl CatalogClient {
    /// The members of the Raft group with their replication progress, as the leader sees them.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader responded by `deadline`.
    pub async fn members(&self, deadline: Instant) -> Result<Members, Error> {
        let request = Request::Members { of_leader: true };
        match leader::control(&self.0.shared, request, deadline).await {
            Ok(Response::Members(members)) => {
                self.0.shared.update_voters(&members);
                Ok(*members)
            }
            Ok(_) | Err(Error::Unknown) => {
                Err(Error::Refused(Refusal::Unavailable("no leader answered in time".to_owned())))
            }
            Err(refused) => Err(refused),
        }
    }

    /// Requests one membership change from the leader. `based_on` is the [`Members::index`] of the membership that the
    /// change assumes. Returns `Ok(Err(reason))` if the leader refuses the change.
    ///
    /// # Errors
    /// [`Error::Unknown`] if the change may have been made or may still be made: call [`CatalogClient::members`] to
    /// find out.
    pub async fn change_members(
        &self,
        based_on: u64,
        change: MemberChange,
        deadline: Instant,
    ) -> Result<Result<Members, String>, Error> {
        let request = Request::ChangeMembers { based_on, change };
        match leader::control(&self.0.shared, request, deadline).await? {
            Response::Members(members) => {
                self.0.shared.update_voters(&members);
                Ok(Ok(*members))
            }
            Response::NotChanged(why) => Ok(Err(why)),
            _ => Err(Error::Unknown),
        }
    }
}

impl Shared {
    pub(super) fn update_voters(&self, members: &Members) {
        self.links.update(&self.options, members);
    }
}

/// Requests the group's members from `replica`, which need not be the leader. Uses a separate connection.
///
/// # Errors
/// A connection error, or `InvalidData` if the replica sends an unexpected response.
pub async fn members_of(options: &Options, transport: &Transport, replica: &ReplicaAddress) -> io::Result<Members> {
    let exchange = async {
        let mut connected = open(options, transport, replica.id, &replica.address).await?;
        match request_once(&mut connected, Request::Members { of_leader: false }).await? {
            Response::Members(members) => Ok(*members),
            _ => Err(invalid("the replica sent an unexpected answer: if this repeats, report a bug")),
        }
    };
    timeout(TIMEOUT, exchange).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// Connects to replica `id` at `address`, and returns the unique id (incarnation) of its disk.
///
/// # Errors
/// If no replica responds at `address`, or if a different replica does.
pub async fn incarnation_of(options: &Options, transport: &Transport, id: NodeId, address: &str) -> io::Result<u128> {
    open(options, transport, id, address).await.map(|connected| connected.incarnation)
}

async fn open(options: &Options, transport: &Transport, id: NodeId, address: &str) -> io::Result<Connected> {
    connect_over(transport, address, &options.hello(id, Purpose::Client), TIMEOUT).await
}
