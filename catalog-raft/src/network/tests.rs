//! A real Raft as a follower, and what it makes of a leader's messages.

mod guards;

use std::{sync::Arc, time::Duration};

use catalog_model::encoding::{decode, encode};
use openraft::{Config, EntryPayload, entry::RaftEntry};

use super::{
    Elections, Failover, Identity, Network, heartbeats, server, watch_roles,
    wire::{AppendAnswer, AppendFrame, AppendRequest},
};
use crate::{
    disk::{
        Db,
        codec::{StoredLogId, StoredVote},
    },
    log::{LogStore, testing::id},
    raft::{Entry, LogId, Vote},
    state::{Raft, StateMachine},
};

/// Replica 2, which never stands for election, and so connects to nobody.
async fn follower(db: &Db) -> Raft {
    follower_with(db, Config::default()).await
}

pub(super) fn elections(db: &Db) -> Elections {
    let identity = Identity {
        cluster: "shop".into(),
        name: "catalog-2".into(),
        id: 2,
        incarnation: db.incarnation(),
        since_ms: 0,
        group: Default::default(),
        transport: Default::default(),
        links: Default::default(),
        transfers: Default::default(),
    };
    let log = LogStore::open(db.clone(), 1 << 20).unwrap();
    Elections { own: Arc::new(identity), db: db.clone(), log, election_min: Duration::from_millis(200) }
}

async fn follower_with(db: &Db, config: Config) -> Raft {
    follower_of(elections(db), config).await
}

async fn follower_of(elections: Elections, config: Config) -> Raft {
    let config = Arc::new(Config { enable_elect: false, ..config }.validate().unwrap());
    let machine = StateMachine::open(elections.db.clone()).unwrap();
    Raft::new(2, config, Network::new(elections.clone()), elections.log, machine).await.unwrap()
}

fn append(term: u64, prev: Option<LogId>, entries: &[LogId], commit: Option<LogId>) -> AppendRequest {
    let entries = entries.iter().map(|id| Entry::new(*id, EntryPayload::Blank)).collect();
    AppendRequest { vote: Vote::new_committed(term, 1), prev_log_id: prev, entries, leader_commit: commit }
}

/// The index that a new follower takes for committed after `request`.
async fn committed_after(request: AppendRequest) -> Option<u64> {
    let dir = tempfile::tempdir().unwrap();
    let raft = follower(&Db::open(dir.path()).unwrap()).await;
    assert!(raft.append_entries(request).await.unwrap().is_ok());
    let committed = raft.with_raft_state(|state| state.local_committed().map(|id| id.index)).await.unwrap();
    raft.shutdown().await.unwrap();
    committed
}

/// Replica 1 wrote entries in term 1, had them replaced in term 2, and leads again in term 3. Its task of term 1 is
/// still sending.
#[tokio::test]
async fn a_later_terms_commit_index_commits_no_entry_of_an_earlier_leader() {
    let entries = [id(1, 0), id(1, 1), id(1, 2)];
    let raced = append(1, None, &entries, Some(id(3, 5)));
    assert_eq!(committed_after(AppendFrame::decode(&AppendFrame::encode(&raced)).unwrap()).await, None);
    let regular = append(1, None, &entries, Some(id(1, 1)));
    assert_eq!(committed_after(AppendFrame::decode(&AppendFrame::encode(&regular)).unwrap()).await, Some(1));
}

#[tokio::test]
async fn heartbeats_report_a_lost_entry_a_later_vote_and_a_stalled_disk() {
    let dir = tempfile::tempdir().unwrap();
    let db = Db::open(dir.path()).unwrap();
    let raft = follower(&db).await;
    raft.append_entries(append(2, None, &[id(2, 0), id(2, 1)], None)).await.unwrap().unwrap();
    let answer = async |term, prev| heartbeats::answer(&raft, &db, append(term, Some(prev), &[], None)).await;
    assert_eq!(answer(2, id(2, 1)).await.unwrap(), AppendAnswer::Matching(Some(id(2, 1).into())));
    assert_eq!(answer(2, id(2, 2)).await.unwrap(), AppendAnswer::Conflict(id(2, 2).into()));
    assert_eq!(answer(1, id(1, 0)).await.unwrap(), AppendAnswer::HigherVote(Vote::new_committed(2, 1).into()));
    let hung = db.syncs().begin();
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(3)).await;
    assert!(answer(2, id(2, 1)).await.unwrap_err().to_string().contains("has not finished a sync"));
    drop(hung);
    raft.shutdown().await.unwrap();
}

/// The frames do not say who has handed over.
#[tokio::test]
async fn only_a_handover_by_the_present_leader_overrides_its_lease() {
    for (term, is_handover, is_granted) in [(6, true, true), (6, false, false), (7, true, false), (5, true, false)] {
        let dir = tempfile::tempdir().unwrap();
        let long_lease = Config { election_timeout_max: 3_600_000, ..Config::default() };
        let raft = follower_with(&Db::open(dir.path()).unwrap(), long_lease).await;
        raft.append_entries(append(5, None, &[id(5, 0)], None)).await.unwrap().unwrap();
        let frame = encode(&(StoredVote::from(Vote::new(term, 3)), Some(StoredLogId::from(id(5, 0))), is_handover));
        let response = server::vote(&raft, decode(&frame).unwrap()).await.unwrap();
        assert_eq!(response.vote_granted, is_granted, "term {term}, handover: {is_handover}");
        raft.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn entries_wake_nobody_who_watches_roles() {
    let dir = tempfile::tempdir().unwrap();
    let raft = follower(&Db::open(dir.path()).unwrap()).await;
    let mut roles = watch_roles(&raft);
    raft.append_entries(append(1, None, &[id(1, 0)], None)).await.unwrap().unwrap();
    roles.wait_for(|now| now.vote == Vote::new_committed(1, 1)).await.unwrap();
    for index in 1..5 {
        raft.append_entries(append(1, Some(id(1, index - 1)), &[id(1, index)], None)).await.unwrap().unwrap();
    }
    assert!(!roles.has_changed().unwrap());
    raft.shutdown().await.unwrap();
    while roles.changed().await.is_ok() {}
}

#[tokio::test]
async fn a_damaged_replica_does_not_offer_itself_as_a_successor() {
    let dir = tempfile::tempdir().unwrap();
    let db = Db::open(dir.path()).unwrap();
    let elections = elections(&db);
    // The poll's timeout follows from these.
    let patient = Config { election_timeout_min: 60_000, election_timeout_max: 120_000, ..Config::default() };
    let raft = follower_of(elections.clone(), patient).await;
    raft.append_entries(append(1, None, &[id(1, 0)], None)).await.unwrap().unwrap();
    let damage = Arc::new(tokio::sync::SetOnce::new());
    let failover = Failover::new(raft.clone(), elections, damage.clone());
    let offered = async || failover.respond_to_poll(3, Vote::new_committed(1, 1)).await.unwrap().last_log_id;
    assert_eq!(offered().await, Some(id(1, 0).into()));
    damage.set("its state differs".to_owned()).unwrap();
    assert_eq!(offered().await, None);
    assert!(!failover.condition().is_fit);
    raft.shutdown().await.unwrap();
}
