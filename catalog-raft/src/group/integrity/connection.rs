//! The connection over which this replica exchanges reports with one other replica.

use std::{io, time::Duration};

use catalog_model::{NodeId, encoding::decode_first};
use catalog_net::frame::{Connected, Purpose, write_frame};
use tokio::time::{Instant, timeout};

use super::reports::ReportAnswer;
use crate::{group::agreed_time::Reading, network::Identity};

/// The frame kind of a `ReplicaReport`, and of the response to it.
pub const REPORT: u8 = 31;

/// A connection for integrity reports to one replica. Opened on first use, and reopened after a failure.
#[derive(Debug)]
pub(super) struct ReportConnection {
    id: NodeId,
    name: String,
    pub address: String,
    connected: Option<Connected>,
    /// The other replica's wall clock, if the last exchange returned a usable time.
    pub clock: Option<Reading>,
}

impl ReportConnection {
    pub fn new(id: NodeId, name: &str, address: &str) -> Self {
        Self { id, name: name.to_owned(), address: address.to_owned(), connected: None, clock: None }
    }

    /// Like [`ReportConnection::exchange`], for use before the link has been probed: estimates the round-trip time from
    /// a TCP handshake first.
    pub async fn first_exchange(
        &mut self,
        own: &Identity,
        report: &[u8],
        within: Duration,
    ) -> Option<(String, ReportAnswer)> {
        let began = Instant::now();
        timeout(within, catalog_net::connect(&self.address)).await.ok()?.ok()?;
        own.links.estimate(self.id, began.elapsed());
        self.exchange(own, report, within).await
    }

    pub async fn connect(&self, own: &Identity, within: Duration) -> io::Result<Connected> {
        own.connect(self.id, &self.address, Purpose::Probe, own.links.timeout(self.id, within)).await
    }

    /// Sends an encoded report, and returns the other replica's name and response, or `None` if it does not respond.
    pub async fn exchange(
        &mut self,
        own: &Identity,
        report: &[u8],
        within: Duration,
    ) -> Option<(String, ReportAnswer)> {
        self.clock = None;
        let exchange = timeout(own.links.timeout(self.id, within), async {
            let mut connected = match self.connected.take() {
                Some(connected) => connected,
                None => self.connect(own, within).await?,
            };
            let sent = Instant::now();
            write_frame(&mut connected.writer, REPORT, report).await?;
            let frame = connected.reader.next().await?.filter(|frame| frame.kind == REPORT);
            let payload = frame.ok_or(io::ErrorKind::UnexpectedEof)?.payload;
            let ((answer, its_ms), _) = decode_first(&payload)?;
            // Ignore the time of a late response: this replica may have been paused, so the time would be stale.
            if sent.elapsed() <= within + own.links.round_trip(self.id) {
                self.clock = Some(Reading::new(its_ms));
            }
            self.connected = Some(connected);
            io::Result::Ok(answer)
        });
        let answer = exchange.await.ok()?.ok()?;
        Some((self.name.clone(), answer))
    }
}
