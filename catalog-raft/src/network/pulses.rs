//! While this replica leads, sends a pulse (a small liveness message) to every other voter several times per election
//! timeout. `silence.rs` counts the missing pulses.
//!
//! Pulses have their own thread, so a leader that is merely busy keeps sending them.

use std::{io, sync::Arc, time::Duration};

use catalog_model::encoding::encode;
use catalog_net::{
    frame::{Purpose, write_frame},
    next_tick,
};
use openraft::ServerState;
use tokio::{task::JoinSet, time::sleep};

use super::{channel::Destination, identity::Identity, roles::Roles, wire::kind};
use crate::{disk::codec::StoredVote, state::Raft, threads};

/// The number of liveness messages (pulses) that the leader sends within the minimum election timeout.
const PER_ELECTION_TIMEOUT: u32 = 6;
/// The pause after a connection has failed.
const RECONNECT_PAUSE: Duration = Duration::from_millis(250);

/// The interval between two liveness messages (pulses) from the leader.
pub(super) fn interval(raft: &Raft) -> Duration {
    Duration::from_millis(raft.config().election_timeout_min) / PER_ELECTION_TIMEOUT
}

/// Starts a thread that sends liveness messages (pulses) to the voters whenever this replica leads, until Raft stops.
pub fn start_pulses(own: Arc<Identity>, raft: &Raft, mut roles: Roles) -> io::Result<()> {
    let interval = interval(raft);
    threads::spawn_apart("pulses", async move {
        loop {
            let now = roles.borrow_and_update().clone();
            let membership = now.membership_config.membership();
            let mut senders = JoinSet::new();
            for target in membership.voter_ids().filter(|id| *id != own.id && now.state == ServerState::Leader) {
                let Some(peer) = membership.get_node(&target).cloned() else { continue };
                let to = Destination { own: own.clone(), target, peer, purpose: Purpose::RaftVote };
                senders.spawn(send(to, now.vote.into(), interval));
            }
            if roles.changed().await.is_err() {
                return;
            }
        }
    })
}

async fn send(to: Destination, vote: StoredVote, interval: Duration) {
    let pulse = encode(&vote);
    loop {
        if let Ok(mut connected) = to.clone().connect().await {
            while write_frame(&mut connected.writer, kind::PULSE, &pulse).await.is_ok() {
                next_tick(interval).await;
            }
        }
        sleep(RECONNECT_PAUSE).await;
    }
}
