//! Reads and changes the members of the group.

use std::{io, time::Duration};

use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    protocol::{Envelope, MemberChange, Members, REQUEST, RESPONSE, Refusal, Request, Response},
};
use tokio::time::{Instant, timeout};

use super::{CatalogClient, Error, Options, ReplicaAddress, Shared, leader};
use crate::{
    Transport,
    frame::{Connected, Purpose, connect_over, write_frame},
};

/// How long a replica has to connect and send the members.
const TIMEOUT: Duration = Duration::from_secs(1);

impl CatalogClient {
    /// The members of the group with their progress, as the leader sees them.
    ///
    /// # Errors
    /// [`Error::Refused`] if no leader answered by `deadline`.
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

    /// Asks the leader for one change. `based_on` is the [`Members::index`] of the members that the change was decided
    /// on. `Ok(Err)` says why the change was refused.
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

/// The members of the group as the replica at `peer` knows them. It uses its own connection, because a replica that
/// does not know this request closes the connection.
///
/// # Errors
/// An error of the connection; `InvalidData` if the replica answers something else.
pub async fn members_of(options: &Options, transport: &Transport, replica: &ReplicaAddress) -> io::Result<Members> {
    let exchange = async {
        let mut connected = open(options, transport, replica.id, &replica.address).await?;
        let body = Request::Members { of_leader: false };
        write_frame(&mut connected.writer, REQUEST, &encode(&Envelope { id: 1, body })).await?;
        match connected.reader.next().await? {
            Some(frame) if frame.kind == RESPONSE => match decode::<Envelope<Response>>(&frame.payload)?.body {
                Response::Members(members) => Ok(*members),
                _ => Err(io::Error::new(io::ErrorKind::InvalidData, "it sent an unexpected answer")),
            },
            _ => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    };
    timeout(TIMEOUT, exchange).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}

/// The disk incarnation of the replica `id` at `address`.
///
/// # Errors
/// If no replica answers there, or another one.
pub async fn incarnation_of(options: &Options, transport: &Transport, id: NodeId, address: &str) -> io::Result<u128> {
    open(options, transport, id, address).await.map(|connected| connected.incarnation)
}

async fn open(options: &Options, transport: &Transport, id: NodeId, address: &str) -> io::Result<Connected> {
    connect_over(transport, address, &options.hello(id, Purpose::Client), TIMEOUT).await
}
