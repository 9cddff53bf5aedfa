//! A connection on which a replica responds to an archiver's requests.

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
    frame::{Connected, Hello, MAGIC, Purpose, connect_over, write_frame},
};
use tokio::time::timeout;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_secs(30);

/// A connection to one replica at a time, which is made when it is needed.
#[derive(Default)]
pub struct Link(Option<Connected>);

impl Link {
    /// The replica that it is connected to.
    pub fn replica(&self) -> Option<NodeId> {
        self.0.as_ref().map(|connected| connected.id)
    }

    /// Sends a request. The connection is closed if this fails or is dropped.
    pub async fn ask(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        request: Request,
    ) -> anyhow::Result<Response> {
        Ok(self.exchange(catalog, to, &encode(&request)).await?.0)
    }

    /// Asks a replica what it has. Version 1.1.0 has no details.
    pub async fn position(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
    ) -> anyhow::Result<(Position, Option<Details>)> {
        self.report(catalog, to, None, None, None).await.map(|(position, details, _)| (position, details))
    }

    /// As [`Link::position`], and tells it how far its group is archived. Also returns how many checks of access it was asked for.
    pub async fn report(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        report: Option<(HistoryId, Revision, Findings)>,
        ticket: Option<Ticket>,
        standing: Option<Standing>,
    ) -> anyhow::Result<(Position, Option<Details>, u64)> {
        let (archived, findings) = report.map(|(group, revision, findings)| ((group, revision), findings)).unzip();
        let findings = findings.unwrap_or_default();
        let request =
            encode(&(Request::Position { archived }, &findings, ticket, standing, findings.drill_differences));
        match self.exchange(catalog, to, &request).await? {
            (Response::Position(position), details, checks) => Ok((position, details, checks)),
            _ => bail!("an unexpected response"),
        }
    }

    /// The archivers that a replica hears from. With `check`, it asks them to check their access again.
    pub async fn archivers(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        check: bool,
    ) -> anyhow::Result<Vec<(IpAddr, Standing)>> {
        match self.ask(catalog, to, Request::Archivers { check }).await? {
            Response::Archivers(archivers) => Ok(archivers),
            _ => bail!("an unexpected response"),
        }
    }

    pub async fn read_index(&mut self, catalog: &CatalogClient, to: &ReplicaAddress) -> anyhow::Result<Revision> {
        match self.ask(catalog, to, Request::ReadIndex).await? {
            Response::ReadIndex(revision) => Ok(revision),
            _ => bail!("an unexpected response"),
        }
    }

    async fn exchange(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        request: &[u8],
    ) -> anyhow::Result<(Response, Option<Details>, u64)> {
        let mut connected = match self.0.take().filter(|connected| connected.id == to.id) {
            Some(connected) => connected,
            None => connect(catalog, to).await?,
        };
        timeout(TIMEOUT, write_frame(&mut connected.writer, REQUEST, request)).await.context("no response")??;
        let frame = match connected.reader.next_unless_silent(TIMEOUT).await {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => None,
            Err(error) if error.kind() == ErrorKind::TimedOut => bail!("no response"),
            frame => frame?.filter(|frame| frame.kind == RESPONSE),
        };
        let frame = frame.context("it closed the connection: it has stopped, or runs a release without an archive")?;
        let (response, rest) = decode_first(&frame.payload)?;
        if let Response::Refused(why) = response {
            bail!(why);
        }
        let (details, rest) =
            if rest.is_empty() { (None, rest) } else { decode_first(rest).map(|(it, rest)| (Some(it), rest))? };
        let checks = if rest.is_empty() { 0 } else { decode_first(rest)?.0 };
        self.0 = Some(connected);
        Ok((response, details, checks))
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
        program: None,
    };
    connect_over(catalog.transport(), &to.address, &hello, CONNECT_TIMEOUT).await
}
