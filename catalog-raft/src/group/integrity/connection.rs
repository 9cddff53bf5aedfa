//! The connection over which this replica exchanges reports with one other replica.

use std::{io, time::Duration};

use catalog_model::{NodeId, encoding::decode_first};
use catalog_net::frame::{Connected, Purpose, write_frame};
use tokio::time::timeout;

use super::reports::ReportAnswer;
use crate::network::Identity;

/// The kind of the frame that carries a `ReplicaReport`, and of its answer.
pub const REPORT: u8 = 31;

/// A connection that is made when first needed and kept while it works.
#[derive(Debug)]
pub(super) struct ReportConnection {
    id: NodeId,
    name: String,
    address: String,
    connected: Option<Connected>,
}

impl ReportConnection {
    pub fn new(id: NodeId, name: &str, address: &str) -> Self {
        Self { id, name: name.to_owned(), address: address.to_owned(), connected: None }
    }

    pub fn address(&self) -> &str {
        &self.address
    }

    pub async fn connect(&self, own: &Identity, within: Duration) -> io::Result<Connected> {
        own.connect(self.id, &self.address, Purpose::Probe, within).await
    }

    /// Sends an encoded report and returns the replica's name and answer; `None` when it does not answer.
    pub async fn exchange(
        &mut self,
        own: &Identity,
        report: &[u8],
        within: Duration,
    ) -> Option<(String, ReportAnswer)> {
        let exchange = timeout(within, async {
            let mut connected = match self.connected.take() {
                Some(connected) => connected,
                None => self.connect(own, within).await?,
            };
            write_frame(&mut connected.writer, REPORT, report).await?;
            let frame = connected.reader.next().await?.filter(|frame| frame.kind == REPORT);
            let (answer, _) = decode_first(&frame.ok_or(io::ErrorKind::UnexpectedEof)?.payload)?;
            self.connected = Some(connected);
            io::Result::Ok(answer)
        });
        let answer = exchange.await.ok()?.ok()?;
        Some((self.name.clone(), answer))
    }
}
