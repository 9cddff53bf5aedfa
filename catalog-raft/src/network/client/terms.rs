//! Asks a voter for the last term in which it has voted. The requests are pipelined.

use std::{io, time::Duration};

use bytes::BytesMut;
use catalog_model::{
    encoding::{decode, encode},
    frame::put_frame,
};
use catalog_net::batch::MAX_IN_FLIGHT;
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use super::PeerClient;
use crate::network::{
    channel::{Channel, timed_out},
    wire::kind,
};

impl PeerClient {
    /// Requests the peer's term now, and again whenever `questions` changes, until all requests are answered. For each
    /// response, calls `answered` with the value that `questions` had when the request was sent, and with the term.
    /// `within` is the timeout on a local network.
    pub async fn ask_terms(
        &self,
        questions: &mut watch::Receiver<u64>,
        within: Duration,
        mut answered: impl FnMut(u64, u64),
    ) -> io::Result<()> {
        let mut channel = self.votes.lend(self.to.clone());
        // If an existing connection fails, retry on a new connection: the peer may have restarted since the last use.
        if channel.is_open() && exchange(&mut channel, questions, within, &mut answered).await.is_ok() {
            return Ok(());
        }
        exchange(&mut channel, questions, within, &mut answered).await
    }
}

/// Requests terms over one connection until all are answered. After a failure the connection has an unanswered request,
/// so it is not reused.
async fn exchange(
    channel: &mut Channel,
    questions: &mut watch::Receiver<u64>,
    within: Duration,
    answered: &mut impl FnMut(u64, u64),
) -> io::Result<()> {
    let within = channel.timeout(within);
    let late = |_| timed_out("a question for the term");
    let mut answer_by = Instant::now() + within;
    let connection = timeout_at(answer_by, channel.open()).await.map_err(late)??;
    loop {
        let mut request = BytesMut::new();
        put_frame(&mut request, kind::TERM, &encode(&*questions.borrow_and_update()));
        timeout_at(answer_by, connection.send(&request)).await.map_err(late)??;
        loop {
            let has_room = connection.in_flight() < MAX_IN_FLIGHT;
            let frame = tokio::select! {
                biased;
                frame = timeout_at(answer_by, connection.answer(kind::TERM_ANSWER)) => frame.map_err(late)??,
                Ok(()) = questions.changed(), if has_room => break,
            };
            let (question, term) = decode(&frame.payload)?;
            answered(question, term);
            if connection.in_flight() == 0 {
                return Ok(());
            }
            answer_by = Instant::now() + within;
        }
    }
}
