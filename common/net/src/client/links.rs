//! The links to all replicas that a client knows, and which of those replicas are voters.
//!
//! Slots are never removed, and the set of voters is a bit mask of slots, so readers need no lock.

use std::sync::{
    Arc, Mutex, OnceLock, PoisonError,
    atomic::{AtomicU64, AtomicUsize, Ordering},
};

use catalog_model::{NodeId, protocol::Members};
use tokio::sync::Notify;

use super::{
    group::Group,
    link::ReplicaLink,
    options::{MAX_REPLICAS, Options, ReplicaAddress},
};
use crate::{Transport, frame::Purpose};

/// The links to all known replicas, at most [`MAX_REPLICAS`] during the life of a client.
#[derive(Debug)]
pub(super) struct ReplicaLinks {
    slots: [OnceLock<Arc<ReplicaLink>>; MAX_REPLICAS],
    len: AtomicUsize,
    /// A bit mask of the slots whose replicas are voters, as last learned. At least one bit is always set.
    voters: AtomicU64,
    pub(super) group: Arc<Group>,
    /// The version of the known membership: the number of its Raft group, and its log index in that group. Hold this
    /// lock while adding slots.
    known: Mutex<(u64, u64)>,
    changed: Notify,
    transport: Transport,
}

impl ReplicaLinks {
    pub(super) fn new(options: &Options, transport: Transport) -> Self {
        let links = Self {
            slots: [const { OnceLock::new() }; MAX_REPLICAS],
            len: AtomicUsize::new(0),
            voters: AtomicU64::new(0),
            group: Arc::default(),
            known: Mutex::default(),
            changed: Notify::new(),
            transport,
        };
        let given = options.replicas.iter().filter_map(|replica| links.add(options, replica.clone()));
        let voters = given.fold(0, |voters, index| voters | bit(index));
        links.voters.store(voters, Ordering::Release);
        links
    }

    fn add(&self, options: &Options, replica: ReplicaAddress) -> Option<usize> {
        let index = self.len.load(Ordering::Acquire);
        let hello = options.hello(replica.id, Purpose::Client);
        self.slots
            .get(index)?
            .set(Arc::new(ReplicaLink::new(replica, hello, self.transport.clone(), self.group.clone())))
            .ok()?;
        self.len.store(index + 1, Ordering::Release);
        Some(index)
    }

    /// The link to the replica in slot `index`.
    pub(super) fn at(&self, index: usize) -> &Arc<ReplicaLink> {
        self.slots[index].get().expect("an index is returned only after its slot is filled")
    }

    pub(super) fn index_of(&self, id: NodeId) -> Option<usize> {
        (0..self.len.load(Ordering::Acquire)).find(|index| self.at(*index).replica.id == id)
    }

    /// Bit mask of the voters' slots.
    pub(super) fn voters(&self) -> u64 {
        self.voters.load(Ordering::Acquire)
    }

    /// Number of voters, at least 1.
    pub(super) fn count(&self) -> usize {
        self.voters().count_ones() as usize
    }

    /// The slots of all voters, rotated by the round-robin counter `turn`.
    pub(super) fn in_turn(&self, turn: usize) -> impl Iterator<Item = usize> + Clone + use<> {
        let voters = self.voters();
        let all = (0..MAX_REPLICAS).filter(move |index| voters & bit(*index) != 0);
        let count = voters.count_ones() as usize;
        all.clone().chain(all).skip(turn % count.max(1)).take(count)
    }

    /// The next voter after `index`, preferably a responsive one.
    pub(super) fn next_after(&self, index: usize) -> usize {
        let all = self.in_turn(0);
        let mut others = all.clone().filter(|next| *next > index).chain(all.filter(|next| *next < index));
        let heard = others.clone().find(|next| self.at(*next).is_responsive());
        heard.or_else(|| others.next()).unwrap_or(index)
    }

    /// Whether `voters` differs from the known set of voters. An empty list counts as no difference, because a replica
    /// reports no voters until its group is founded.
    pub(super) fn voters_differ(&self, voters: &[NodeId]) -> bool {
        let bits = voters.iter().try_fold(0, |bits, id| Some(bits | bit(self.index_of(*id)?)));
        !voters.is_empty() && bits != Some(self.voters())
    }

    /// Replaces the known voters with the voters of `members`, unless `members` is older than the known membership.
    /// Known replicas keep their addresses, because the configured address is the one that works from this machine.
    pub(super) fn update(&self, options: &Options, members: &Members) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let version = (self.group.count(), members.index);
        if version <= *known {
            return;
        }
        let mut voters = 0;
        for voter in &members.voters {
            let added = || {
                let member = members.get(*voter)?;
                let replica =
                    ReplicaAddress { id: member.id, name: member.name.clone(), address: member.address.clone() };
                tracing::info!("{} has joined the group, at {}", replica.name, replica.address);
                self.add(options, replica)
            };
            match self.index_of(*voter).or_else(added) {
                Some(index) => voters |= bit(index),
                None => tracing::warn!(
                    "replica {voter} is not used, because this server has known too many replicas: restart the server"
                ),
            }
        }
        if voters == 0 {
            return;
        }
        *known = version;
        let before = self.voters.swap(voters, Ordering::AcqRel);
        for index in (0..MAX_REPLICAS).filter(|index| before & !voters & bit(*index) != 0) {
            self.at(index).retire();
        }
        self.changed.notify_one();
    }

    /// Waits until the voters change.
    pub(super) async fn changed(&self) {
        self.changed.notified().await;
    }
}

/// The bit that represents slot `index` in a mask of replicas.
pub(super) fn bit(index: usize) -> u64 {
    1 << index
}

#[cfg(test)]
mod tests {
    use super::*;
    use catalog_model::protocol::Member;

    fn options(ids: &[NodeId]) -> Options {
        let replica =
            |id: &NodeId| ReplicaAddress { id: *id, name: format!("catalog-{id}"), address: format!("layout:{id}") };
        Options { cluster: "test".into(), sender: "tester".into(), replicas: ids.iter().map(replica).collect() }
    }

    fn members(index: u64, voters: &[NodeId]) -> Members {
        let member = |id: &NodeId| Member {
            id: *id,
            name: format!("catalog-{id}"),
            address: format!("learned:{id}"),
            incarnation: 0,
        };
        Members { index, voters: voters.to_vec(), all: voters.iter().map(member).collect(), ..Members::default() }
    }

    fn addresses(links: &ReplicaLinks) -> Vec<&str> {
        links.in_turn(0).map(|index| links.at(index).replica.address.as_str()).collect()
    }

    #[test]
    fn voters_replace_the_replicas_of_the_layout() {
        let options = options(&[1, 2, 3]);
        let links = ReplicaLinks::new(&options, Transport::default());
        assert!(
            links.voters_differ(&[1, 3, 4])
                && links.voters_differ(&[1, 2])
                && !links.voters_differ(&[3, 1, 2])
                && !links.voters_differ(&[])
        );
        links.update(&options, &members(7, &[1, 3, 4]));
        assert_eq!(addresses(&links), ["layout:1", "layout:3", "learned:4"]);
        assert!(!links.voters_differ(&[1, 3, 4]));
        assert_eq!(links.index_of(2), Some(1), "its index stays valid");
        assert_eq!((links.count(), links.next_after(0), links.next_after(1), links.next_after(3)), (3, 2, 2, 0));
        assert_eq!(links.in_turn(4).collect::<Vec<_>>(), [2, 3, 0]);
    }

    #[test]
    fn older_members_and_empty_groups_are_ignored() {
        let options = options(&[1, 2, 3]);
        let links = ReplicaLinks::new(&options, Transport::default());
        links.update(&options, &members(9, &[1, 3, 4]));
        for old in [members(8, &[1, 2, 3]), members(9, &[1]), members(10, &[])] {
            links.update(&options, &old);
            assert_eq!(addresses(&links), ["layout:1", "layout:3", "learned:4"]);
        }
    }

    #[test]
    fn a_replica_of_the_layout_is_used_once_it_votes() {
        let options = options(&[1, 2, 3, 4]);
        let links = ReplicaLinks::new(&options, Transport::default());
        links.update(&options, &members(2, &[1, 2, 3]));
        assert_eq!(links.count(), 3);
        links.update(&options, &members(3, &[1, 2, 3, 4]));
        assert_eq!(addresses(&links), ["layout:1", "layout:2", "layout:3", "layout:4"]);
    }

    #[test]
    fn replicas_beyond_the_maximum_are_not_used() {
        let options = options(&[1]);
        let links = ReplicaLinks::new(&options, Transport::default());
        for id in 2..=MAX_REPLICAS as u64 + 3 {
            links.update(&options, &members(id, &[1, id]));
        }
        assert_eq!(links.count(), 1);
        assert!(links.voters_differ(&[1, MAX_REPLICAS as u64 + 3]));
    }
}
