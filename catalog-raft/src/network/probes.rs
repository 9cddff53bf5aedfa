//! Probes each other replica twice a second, and records the result in `links.rs`.
//!
//! A probe and its response each fill a packet, and are handled by the threads that serve Raft. So whatever would delay
//! an entry delays a probe too. Probes use a frame kind that every release answers.

use std::{io, sync::Arc, time::Duration};

use catalog_net::{
    backoff::Backoff,
    frame::{Purpose, is_stalled_handshake, write_frame},
    next_tick,
};
use tokio::{
    sync::Notify,
    task::JoinSet,
    time::{Instant, sleep, timeout},
};

use super::{
    channel::{Channel, Destination, closed},
    frame_kind::expected,
    identity::Identity,
    roles::Roles,
    wire::{Condition, PROBE_BYTES, kind},
};

const INTERVAL: Duration = Duration::from_millis(500);
/// After this time without a response, the connection is replaced.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The connect timeout for probes. Longer than that of other channels, which add the round-trip time that a probe has
/// measured.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_200);
/// The initial pause before reconnecting after a probe failed. It doubles up to [`INTERVAL`].
const FIRST_PAUSE: Duration = Duration::from_millis(5);

/// Probes the members of the group until Raft ends. Notifies `failed` of each failure.
pub(super) async fn run(own: Arc<Identity>, mut roles: Roles, failed: Arc<Notify>) {
    loop {
        let members = roles.borrow_and_update().membership_config.clone();
        own.links.retain(|id| members.membership().get_node(id).is_some());
        let mut tasks = JoinSet::new();
        for (id, peer) in members.nodes().filter(|(id, _)| **id != own.id) {
            let to = Destination { own: own.clone(), target: *id, peer: peer.clone(), purpose: Purpose::RaftVote };
            tasks.spawn(keep_probing(to, failed.clone()));
        }
        if roles.wait_for(|now| now.membership_config != members).await.is_err() {
            return;
        }
    }
}

async fn keep_probing(to: Destination, failed: Arc<Notify>) {
    let mut channel = Channel::new(to.clone());
    let mut backoff = Backoff::new(FIRST_PAUSE, INTERVAL);
    channel.connect_timeout = CONNECT_TIMEOUT;
    loop {
        let Err(error) = probe(&to, &mut channel).await;
        backoff.record(to.own.links.get(to.target).failure.is_some());
        to.own.links.failed(to.target, error.kind());
        if is_stalled_handshake(&error) {
            to.own.links.stalled(to.target);
        }
        failed.notify_one();
        sleep(backoff.pause()).await;
    }
}

/// Sends probes over one connection until the connection fails.
async fn probe(to: &Destination, channel: &mut Channel) -> io::Result<std::convert::Infallible> {
    let links = &to.own.links;
    links.sent(to.target);
    let mut connected = channel.connect().await?;
    loop {
        let sent = Instant::now();
        let next = next_tick(INTERVAL);
        links.sent(to.target);
        let exchange = async {
            write_frame(&mut connected.writer, kind::SPACE, &[0; PROBE_BYTES]).await?;
            expected(connected.reader.next().await?.ok_or_else(closed)?, kind::SPACE_ANSWER)
        };
        let response = timeout(PROBE_TIMEOUT, exchange).await??;
        links.received(to.target, sent.elapsed(), Condition::decode(&response.payload)?);
        tokio::select! {
            () = next => {}
            // The peer never sends unprompted, so a completed read means that its process or the connection has ended.
            _ = connected.reader.next() => return Err(closed()),
        }
    }
}
