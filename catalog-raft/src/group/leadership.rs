//! Confirms that this replica still leads by asking the voters: the confirmation round of ReadIndex (Raft dissertation,
//! section 6.4).
//!
//! After a read has begun, each voter is asked for the last term in which it has voted. If a majority has voted in no
//! later term than this leader's, then no later leader was elected before the read, so nothing has been committed that
//! this leader lacks. No clock is involved.
//!
//! openraft's own confirmation round uses heartbeats, which pass through each follower's Raft task. A voter answers our
//! requests from memory instead, and the requests are pipelined. `shortcut.rs` applies the same rule to a follower that
//! sends its term with its own request.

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

/// The timeout for a voter to report its term, which it reads from memory.
const TIMEOUT: Duration = Duration::from_millis(300);
/// The pause before retrying a voter that did not respond.
const PAUSE: Duration = Duration::from_millis(30);

/// Confirms this replica's leadership. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Leadership(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    raft: Raft,
    network: Network,
    log: LogStore,
    /// Counts the reads that have requested a confirmation. Concurrent reads share one request to each voter.
    reads: watch::Sender<u64>,
    terms: Arc<watch::Sender<VotedTerms>>,
    questioners: Mutex<BTreeMap<NodeId, Questioner>>,
}

/// The latest term that each voter has reported.
type VotedTerms = BTreeMap<NodeId, VotedTerm>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct VotedTerm {
    /// The value of the counter `Inner::reads` when the request was sent. The response confirms reads up to that
    /// number.
    reads: u64,
    term: u64,
}

/// The task that requests the term from one voter.
#[derive(Debug)]
struct Questioner {
    peer: Peer,
    _task: AbortOnDropHandle<()>,
}

/// Why the leadership is not confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unconfirmed {
    /// So many voters have voted in a later term that the remaining voters are not a majority.
    Superseded,
    /// Too few voters responded by the deadline.
    NoQuorum,
}

impl Leadership {
    pub fn new(raft: Raft, network: Network, log: LogStore) -> Self {
        let reads = watch::Sender::new(0);
        let terms = Arc::new(watch::Sender::default());
        Self(Arc::new(Inner { raft, network, log, reads, terms, questioners: Mutex::default() }))
    }

    /// The term of this replica's last saved vote.
    pub fn term_voted(&self) -> u64 {
        self.0.log.term_voted()
    }

    /// Returns the read index if this replica leads and, together with the follower `witness`, forms a majority in its
    /// term.
    pub async fn confirmed_by(&self, witness: Witness) -> Option<Revision> {
        let id = *self.0.raft.node_id();
        // Read Raft's state, not its metrics, which may lack a commit that was already acknowledged to a client.
        let index = self.0.raft.with_raft_state(move |state| {
            let committed = if state.server_state.is_leader() { state.local_committed()? } else { return None };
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

    /// Returns once a majority has confirmed, in response to requests sent after this call, that it has voted in no
    /// later term than `term`.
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

/// Whether a majority of each voter set has voted in no later term than `term`. `None` if more responses are needed.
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
    /// Makes sure that a task requests terms from each of `voters`, and stops the tasks for all other replicas.
    fn question_only<'a>(&self, voters: impl Iterator<Item = (NodeId, &'a Peer)>) {
        let mut questioners = self.questioners.lock().unwrap_or_else(PoisonError::into_inner);
        let mut wanted = BTreeSet::new();
        for (id, peer) in voters {
            wanted.insert(id);
            if questioners.get(&id).is_none_or(|questioner| questioner.peer != *peer) {
                let client = self.network.to_voter(id, peer);
                // The calling read increments the counter only after this, so the new task sends a request for that
                // read.
                let reads = self.reads.subscribe();
                let answered = *self.reads.borrow();
                let task = tokio::spawn(question(id, client, reads, answered, self.terms.clone()));
                questioners.insert(id, Questioner { peer: peer.clone(), _task: AbortOnDropHandle::new(task) });
            }
        }
        questioners.retain(|id, _| wanted.contains(id));
    }
}

/// Requests one voter's term whenever new reads have arrived since the last request.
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
            // Read the counter before counting the receivers, because a read subscribes before it increments the
            // counter.
            let now = *reads.borrow();
            match terms.receiver_count() {
                // No read is still waiting: the other voters formed a majority.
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
