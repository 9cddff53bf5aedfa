//! Provokes faults that earlier versions of openraft had, so that an update cannot bring one back.

use std::{collections::BTreeMap, path::Path, pin::pin, time::Duration};

use futures::{poll, stream};
use openraft::{RaftSnapshotBuilder, ServerState, storage::RaftStateMachine};
use tokio::time::timeout;

use super::{append, follower};
use crate::{
    disk::Db,
    group::handover,
    log::testing::id,
    raft::{LogId, Peer, Vote},
    state::{Snapshot, StateMachine},
};

const TIMEOUT: Option<Duration> = Some(Duration::from_secs(30));
/// Long enough to see that something does not happen.
const A_WHILE: Duration = Duration::from_millis(300);

fn entries_up_to(last: u64) -> Vec<LogId> {
    (0..=last).map(|index| id(1, index)).collect()
}

async fn snapshot_up_to(last: u64, dir: &Path) -> Snapshot {
    let mut machine = StateMachine::open(Db::open(&dir.join(format!("leader-{last}"))).unwrap()).unwrap();
    let entries = append(1, None, &entries_up_to(last), None).entries;
    machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await.unwrap();
    machine.get_snapshot_builder().await.build_snapshot().await.unwrap()
}

#[tokio::test]
async fn a_leader_whose_successor_is_gone_leads_again() {
    let dir = tempfile::tempdir().unwrap();
    let raft = follower(&Db::open(dir.path()).unwrap()).await;
    raft.runtime_config().elect(true);
    raft.initialize(BTreeMap::from([(2, Peer::default())])).await.unwrap();
    let term = raft.wait(TIMEOUT).state(ServerState::Leader, "the only voter").await.unwrap().current_term;
    let serves = async || raft.ensure_linearizable(openraft::ReadPolicy::ReadIndex).await.is_ok();
    assert!(serves().await);

    assert_eq!(handover::transfer(&raft, 3).await, None);
    raft.wait(TIMEOUT)
        .metrics(|now| now.current_term > term && now.state == ServerState::Leader, "elected")
        .await
        .unwrap();
    assert!(serves().await);
    raft.shutdown().await.unwrap();
}

#[tokio::test]
async fn a_snapshot_of_committed_entries_is_acknowledged_only_after_their_sync() {
    let dir = tempfile::tempdir().unwrap();
    let (db, vote) = (Db::open(dir.path()).unwrap(), Vote::new_committed(1, 1));
    let (raft, snapshot) = (follower(&db).await, snapshot_up_to(3, dir.path()).await);
    raft.append_entries(append(1, None, &[], None)).await.unwrap().unwrap();
    let hung = db.syncs().hang();
    let mut appended = pin!(raft.append_entries(append(1, None, &entries_up_to(3), Some(id(1, 3)))));
    assert!(poll!(&mut appended).is_pending());
    raft.wait(TIMEOUT).applied_index(Some(3), "committed by the others").await.unwrap();

    let mut installed = pin!(raft.install_full_snapshot(vote, snapshot));
    assert!(timeout(A_WHILE, &mut installed).await.is_err());
    drop(hung);
    assert_eq!(installed.await.unwrap().vote, vote);
    raft.shutdown().await.unwrap();
}

/// While a snapshot waits for the disk, a leader finds entries that the follower has, and then sends a newer snapshot.
async fn survives_two_snapshots() -> bool {
    let dir = tempfile::tempdir().unwrap();
    let (raft, vote) = (follower(&Db::open(dir.path()).unwrap()).await, Vote::new_committed(2, 1));
    let (older, newer) = (snapshot_up_to(3, dir.path()).await, snapshot_up_to(8, dir.path()).await);
    raft.append_entries(append(1, None, &entries_up_to(9), None)).await.unwrap().unwrap();
    let install = async |snapshot| raft.install_full_snapshot(vote, snapshot).await.is_ok();
    // The installation needs the runtime's only thread for blocking work.
    let (resume, stalled) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || stalled.recv());
    let later = async {
        while raft.with_raft_state(|state| state.snapshot_meta.last_log_id.is_none()).await.unwrap() {}
        for prev in [5, 6] {
            assert!(timeout(A_WHILE, raft.append_entries(append(2, Some(id(1, prev)), &[], None))).await.is_err());
        }
        let mut second = pin!(install(newer));
        assert!(timeout(A_WHILE, &mut second).await.is_err());
        drop(resume);
        second.await
    };
    let installed = tokio::join!(install(older), later) == (true, true);
    installed && raft.wait(TIMEOUT).applied_index(Some(8), "the newer snapshot").await.is_ok()
}

#[test]
fn no_entry_is_applied_ahead_of_a_queued_snapshot() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(1).build().unwrap();
    assert!(runtime.block_on(survives_two_snapshots()));
}

#[tokio::test]
async fn a_heartbeat_does_not_wait_for_the_sync_of_later_entries() {
    let dir = tempfile::tempdir().unwrap();
    let db = Db::open(dir.path()).unwrap();
    let raft = follower(&db).await;
    raft.append_entries(append(1, None, &entries_up_to(1), None)).await.unwrap().unwrap();
    let hung = db.syncs().hang();
    let mut appended = pin!(raft.append_entries(append(1, Some(id(1, 1)), &[id(1, 2)], None)));
    assert!(poll!(&mut appended).is_pending());
    let heartbeat = raft.append_entries(append(1, Some(id(1, 1)), &[], None));
    assert_eq!(timeout(TIMEOUT.unwrap(), heartbeat).await.unwrap().unwrap(), Ok(Some(id(1, 1))));
    assert!(poll!(&mut appended).is_pending());
    drop(hung);
    raft.shutdown().await.unwrap();
}
