//! Confirms that this replica still leads by asking the voters: the confirmation round of ReadIndex (Raft dissertation, section
//! 6.4).
//!
//! Each voter is asked, after the read has begun, for the last term that it has voted in. If a majority has voted in no later term
//! than ours, no later leader was elected before, so none has committed anything that this one lacks. No clock is involved.
//!
//! openraft has such a round too, made of heartbeats, which pass through each follower's Raft task. A voter answers
//! these questions from its memory instead, and none waits for the one before it. `shortcut.rs` applies the same rule
//! to a follower that sends its term unasked.

mod shortcut;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use catalog_model::{NodeId, Revision};
use catalog_net::route::Witness;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout_at},
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    disk::codec::StoredVote,
    log::LogStore,
    network::{Network, PeerClient},
    raft::Peer,
    state::Raft,
};

/// How long a voter may take to answer. It only reads its memory.
const TIMEOUT: Duration = Duration::from_millis(300);
/// Before a voter that did not answer is asked again.
const PAUSE: Duration = Duration::from_millis(30);

/// Confirms this replica's leadership. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Leadership(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    raft: Raft,
    network: Network,
    log: LogStore,
    /// How many reads have asked for a confirmation. Reads that ask at the same time share one question to each voter.
    reads: watch::Sender<u64>,
    terms: Arc<watch::Sender<VotedTerms>>,
    questioners: Mutex<BTreeMap<NodeId, Questioner>>,
}

/// The last answer of each voter.
type VotedTerms = BTreeMap<NodeId, VotedTerm>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct VotedTerm {
    /// The value of `reads` when the question was sent.
    reads: u64,
    term: u64,
}

/// The task that asks one voter.
#[derive(Debug)]
struct Questioner {
    peer: Peer,
    _task: AbortOnDropHandle<()>,
}

/// Why the leadership is not confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unconfirmed {
    /// So many voters have voted in a later term that the rest is no majority.
    Superseded,
    /// Too few answered by the deadline.
    NoQuorum,
}

impl Leadership {
    /// For the replica with this `raft` and `log`.
    pub fn new(raft: Raft, network: Network, log: LogStore) -> Self {
        let reads = watch::Sender::new(0);
        let terms = Arc::new(watch::Sender::default());
        Self(Arc::new(Inner { raft, network, log, reads, terms, questioners: Mutex::default() }))
    }

    /// The term of this replica's last saved vote.
    pub fn term_voted(&self) -> u64 {
        self.0.log.term_voted()
    }

    /// The read index, if this replica leads and `witness` is all the confirmation that it needs.
    pub async fn confirmed_by(&self, witness: Witness) -> Option<Revision> {
        let id = *self.0.raft.node_id();
        // Raft's metrics would not do: they may lack a commit that a client has already heard of.
        let index = self.0.raft.with_raft_state(move |state| {
            let committed = state.local_committed().filter(|_| state.server_state.is_leader())?;
            let members = &state.membership_state;
            let leader = shortcut::Leader {
                id,
                term: StoredVote::from(*state.vote_ref()).term,
                committed: committed.index,
                committed_term: committed.committed_leader_id().term,
                membership: members.effective().membership(),
                is_membership_committed: members.effective().log_id() == members.committed().log_id(),
            };
            leader.read_index(witness)
        });
        index.await.ok().flatten()
    }

    /// Returns once a majority has answered, to questions sent after the call, that it has voted in no later term than `term`.
    pub async fn confirm(&self, term: u64, deadline: Instant) -> Result<(), Unconfirmed> {
        let inner = &*self.0;
        let membership = inner.raft.metrics().borrow_watched().membership_config.membership().clone();
        let own = *inner.raft.node_id();
        let others = membership.voter_ids().filter(|id| *id != own);
        inner.question_only(others.filter_map(|id| Some((id, membership.get_node(&id)?))));
        let mut terms = inner.terms.subscribe();
        let mut reads = 0;
        inner.reads.send_modify(|count| {
            *count += 1;
            reads = *count;
        });
        let own_term = inner.log.term_voted();
        let voted = |terms: &VotedTerms, id: &NodeId| match *id == own {
            true => Some(own_term),
            false => terms.get(id).filter(|answer| answer.reads >= reads).map(|answer| answer.term),
        };
        let configs = membership.get_joint_config();
        let mut leads = None;
        let decided = terms.wait_for(|terms| {
            leads = has_majorities(configs, term, |id| voted(terms, id));
            leads.is_some()
        });
        drop(timeout_at(deadline, decided).await);
        match leads {
            Some(true) => Ok(()),
            Some(false) => Err(Unconfirmed::Superseded),
            None => Err(Unconfirmed::NoQuorum),
        }
    }
}

/// Whether a majority of each configuration has voted in no later term than `term`; `None` while answers are missing.
fn has_majorities(configs: &[BTreeSet<NodeId>], term: u64, voted: impl Fn(&NodeId) -> Option<u64>) -> Option<bool> {
    let mut all = true;
    for config in configs {
        let majority = config.len() / 2 + 1;
        let following = config.iter().filter(|id| voted(id).is_some_and(|voted| voted <= term)).count();
        let gone = config.iter().filter(|id| voted(id).is_some_and(|voted| voted > term)).count();
        if config.len() - gone < majority {
            return Some(false);
        }
        all &= following >= majority;
    }
    all.then_some(true)
}

impl Inner {
    /// Runs one task for each of these voters, and ends those for others.
    fn question_only<'a>(&self, voters: impl Iterator<Item = (NodeId, &'a Peer)>) {
        let mut questioners = self.questioners.lock().unwrap_or_else(PoisonError::into_inner);
        let mut wanted = BTreeSet::new();
        for (id, peer) in voters {
            wanted.insert(id);
            if questioners.get(&id).is_none_or(|questioner| questioner.peer != *peer) {
                let client = self.network.to_voter(id, peer);
                // The read that starts the task is counted after this, so the task asks for it.
                let (reads, answered) = (self.reads.subscribe(), *self.reads.borrow());
                let task = tokio::spawn(question(id, client, reads, answered, self.terms.clone()));
                questioners.insert(id, Questioner { peer: peer.clone(), _task: AbortOnDropHandle::new(task) });
            }
        }
        questioners.retain(|id, _| wanted.contains(id));
    }
}

/// Asks one voter whenever reads have come since the last question.
async fn question(
    id: NodeId,
    client: PeerClient,
    mut reads: watch::Receiver<u64>,
    mut answered: u64,
    terms: Arc<watch::Sender<VotedTerms>>,
) {
    while reads.wait_for(|count| *count > answered).await.is_ok() {
        let record = |reads, term| {
            answered = reads;
            terms.send_modify(|terms| _ = terms.insert(id, VotedTerm { reads, term }));
        };
        if client.ask_terms(&mut reads, TIMEOUT, record).await.is_err() {
            // In this order: a read subscribes before it is counted.
            let now = *reads.borrow();
            match terms.receiver_count() {
                // No read waits any longer: the other voters were enough.
                0 => answered = now,
                _ => sleep(PAUSE).await,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_of_each_configuration_decides() {
        let three = [BTreeSet::from([1, 2, 3])];
        let voted = |terms: &'static [(NodeId, u64)]| {
            move |id: &NodeId| terms.iter().find(|(voter, _)| voter == id).map(|(_, term)| *term)
        };
        assert_eq!(has_majorities(&three, 5, voted(&[(1, 5)])), None, "one of three");
        assert_eq!(has_majorities(&three, 5, voted(&[(1, 5), (2, 4)])), Some(true));
        assert_eq!(has_majorities(&three, 5, voted(&[(1, 5), (2, 6)])), None, "the third may still follow");
        assert_eq!(has_majorities(&three, 5, voted(&[(1, 5), (2, 6), (3, 5)])), Some(true));
        assert_eq!(has_majorities(&three, 5, voted(&[(1, 5), (2, 6), (3, 7)])), Some(false));
        let joint = [BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 4, 5])];
        assert_eq!(has_majorities(&joint, 5, voted(&[(1, 5), (2, 5), (3, 5)])), None);
        assert_eq!(has_majorities(&joint, 5, voted(&[(1, 5), (2, 5), (4, 5)])), Some(true));
        assert_eq!(has_majorities(&joint, 5, voted(&[(1, 5), (2, 5), (4, 6), (5, 6)])), Some(false));
        assert_eq!(has_majorities(&[BTreeSet::from([1])], 5, voted(&[(1, 5)])), Some(true), "a single replica");
    }
}
