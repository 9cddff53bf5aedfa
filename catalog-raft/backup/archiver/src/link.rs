//! An archiver's connection to a replica, and the requests that it sends there.

use std::{io::ErrorKind, net::IpAddr, time::Duration};

use anyhow::{Context, bail};
use archive::HistoryId;
use archive::wire::{Details, Findings, Position, REQUEST, RESPONSE, Request, Response, Standing, Ticket};
use catalog_model::{
    NodeId, Revision,
    encoding::{decode_first, encode},
};
use catalog_net::{
    client::{CatalogClient, ReplicaAddress},
    frame::{Connected, Hello, MAGIC, Purpose, ReplicaProgram, connect_over, write_frame},
};
use tokio::time::timeout;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_secs(30);

/// A connection to one replica at a time, which is opened on demand.
#[derive(Default)]
pub struct Link(Option<Connected>);

impl Link {
    /// The id of the connected replica, or `None` if no connection is open.
    pub fn replica(&self) -> Option<NodeId> {
        self.0.as_ref().map(|connected| connected.id)
    }

    /// Sends a request and returns the response. The connection is closed if the request fails or its future is
    /// dropped.
    pub async fn ask(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        request: Request,
    ) -> anyhow::Result<Response> {
        Ok(self.exchange(catalog, to, &encode(&request)).await?.0)
    }

    /// Requests a replica's position and details.
    pub async fn position(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
    ) -> anyhow::Result<(Position, Details)> {
        self.report(catalog, to, None, None, None).await.map(|(position, details, _)| (position, details))
    }

    /// Reports the archive's progress to a replica. Returns the replica's position and details, and the number of
    /// access checks that have been requested from that replica.
    pub async fn report(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        report: Option<(HistoryId, Revision, Findings)>,
        ticket: Option<Ticket>,
        standing: Option<Standing>,
    ) -> anyhow::Result<(Position, Details, u64)> {
        let (archived, findings) = report.map(|(group, revision, findings)| ((group, revision), findings)).unzip();
        let findings = findings.unwrap_or_default();
        let appended = (findings.drill_differences, findings.forked_ms);
        let request = encode(&(Request::Position { archived }, &findings, ticket, standing, appended));
        match self.exchange(catalog, to, &request).await? {
            (Response::Position(position), rest) => {
                let ((details, checks), _) = decode_first(&rest)?;
                Ok((position, details, checks))
            }
            _ => bail!("the replica sent a response of the wrong type: please report this as a bug"),
        }
    }

    /// Returns the archivers that report to a replica. With `check`, the replica also makes them check their access to
    /// the archive again.
    pub async fn archivers(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        check: bool,
    ) -> anyhow::Result<Vec<(IpAddr, Standing)>> {
        match self.ask(catalog, to, Request::Archivers { check }).await? {
            Response::Archivers(archivers) => Ok(archivers),
            _ => bail!("the replica sent a response of the wrong type: please report this as a bug"),
        }
    }

    pub async fn read_index(&mut self, catalog: &CatalogClient, to: &ReplicaAddress) -> anyhow::Result<Revision> {
        match self.ask(catalog, to, Request::ReadIndex).await? {
            Response::ReadIndex(revision) => Ok(revision),
            _ => bail!("the replica sent a response of the wrong type: please report this as a bug"),
        }
    }

    /// Returns the response, and the bytes that follow it.
    async fn exchange(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        request: &[u8],
    ) -> anyhow::Result<(Response, Vec<u8>)> {
        let mut connected = match self.0.take().filter(|connected| connected.id == to.id) {
            Some(connected) => connected,
            None => connect(catalog, to).await?,
        };
        timeout(TIMEOUT, write_frame(&mut connected.writer, REQUEST, request)).await.context("no response")??;
        let frame = match connected.reader.next_unless_silent(TIMEOUT).await {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => None,
            Err(error) if error.kind() == ErrorKind::TimedOut => bail!("no response: see catalogctl status"),
            frame => frame?.filter(|frame| frame.kind == RESPONSE),
        };
        let frame = frame.context("the replica closed the connection: see catalogctl status")?;
        let (response, rest) = decode_first(&frame.payload)?;
        if let Response::Refused(why) = response {
            bail!(why);
        }
        self.0 = Some(connected);
        Ok((response, rest.to_vec()))
    }
}

async fn connect(catalog: &CatalogClient, to: &ReplicaAddress) -> std::io::Result<Connected> {
    let hello = Hello {
        magic: MAGIC,
        version: Purpose::Backup.version(),
        cluster: catalog.options().cluster.clone(),
        sender: catalog.options().sender.clone(),
        sender_replica: None,
        receiver: to.id,
        purpose: Purpose::Backup,
        program: Some(ReplicaProgram::of_client()),
    };
    connect_over(catalog.transport(), &to.address, &hello, CONNECT_TIMEOUT).await
}
