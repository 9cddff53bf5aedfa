//! The indexer beside erasures, installations and restarts.

use catalog_model::{
    Buyer, CommandId, GuardedLine, KeyOrigin,
    v2::{Action, Command, Erasure, NewItem, OrderQuery, Purchase, SALES_STEP_MS, SalesQuery},
};
use catalog_rules::Level;
use futures::stream;
use openraft::{EntryPayload, RaftSnapshotBuilder, entry::RaftEntry, storage::RaftStateMachine};

use super::*;
use crate::{
    raft::{Batch, Commands, Entry, LogId},
    state::StateMachine,
};

fn open(dir: &tempfile::TempDir) -> StateMachine {
    StateMachine::open(Db::open(dir.path()).unwrap()).unwrap()
}

/// Applies an action whose id is its revision.
async fn act(machine: &mut StateMachine, action: Action) -> CommandId {
    let index = machine.state().applied() + 1;
    let id = CommandId(index.into());
    let batch = Batch::encode(Level::NEWEST, &Commands::new(index, vec![Command::new(id, KeyOrigin::Made, 0, action)]));
    let entry = Entry::new(LogId::new_term_index(1, index), EntryPayload::Normal(batch));
    machine.apply(stream::iter([Ok((entry, None))])).await.unwrap();
    id
}

async fn stocked(dir: &tempfile::TempDir) -> StateMachine {
    let mut machine = open(dir);
    act(&mut machine, Action::AddItem(NewItem::new(Some(1), "t".repeat(1000).into(), "t".into(), 5, 10_000))).await;
    machine
}

async fn buy(machine: &mut StateMachine) -> CommandId {
    let lines = vec![GuardedLine { item_number: 1, quantity: 1, max_unit_cost: None }];
    act(machine, Action::Buy(Purchase::new(lines, Buyer { customer: Some("ada".into()), note: None }))).await
}

/// `None` while the index is not ready.
fn units_sold(state: &State) -> Option<u128> {
    let scope = ReadScope::Sales(SalesQuery::new(vec![0, SALES_STEP_MS]));
    match state.read_reports(&scope, state.applied(), None, Default::default()).unwrap().1 {
        Data::Sales(sales) => Some(sales.periods[0].sold.units),
        Data::IndexNotReady { .. } => None,
        other => panic!("{other:?}"),
    }
}

fn customer_rows(state: &State) -> usize {
    state.tables().unwrap().scan(Table::CustomerOrders, &[], false).count()
}

#[tokio::test]
async fn an_erasure_removes_index_rows_and_a_batch_under_way_does_not_restore_them() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = stocked(&dir).await;
    let state = machine.state();
    let indexed = buy(&mut machine).await;
    state.index_step(true, true).unwrap();
    let under_way = buy(&mut machine).await;
    buy(&mut machine).await;
    let source = state.tables().unwrap();
    let batch = source.reports().next_batch().unwrap().unwrap();
    assert_eq!(customer_rows(&state), 1);
    act(&mut machine, Action::Erase(Erasure::new(vec![indexed, under_way]))).await;
    assert_eq!(customer_rows(&state), 0);
    state.write_index(&source, &batch).unwrap();
    assert_eq!((customer_rows(&state), units_sold(&state)), (1, Some(3)));
}

#[tokio::test]
async fn an_installation_drops_the_indexes_and_a_batch_under_way_but_a_restart_keeps_them() {
    let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut leader, mut follower) = (stocked(&near).await, stocked(&far).await);
    for _ in 0..3 {
        buy(&mut leader).await;
    }
    let snapshot = leader.get_snapshot_builder().await.build_snapshot().await.unwrap();
    let state = follower.state();
    buy(&mut follower).await;
    state.index_step(true, true).unwrap();
    buy(&mut follower).await;
    let source = state.tables().unwrap();
    let batch = source.reports().next_batch().unwrap().unwrap();
    follower.install_snapshot(&snapshot.meta, snapshot.snapshot).await.unwrap();
    assert_eq!(state.write_index(&source, &batch), None);
    assert_eq!((customer_rows(&state), units_sold(&state)), (0, Some(3)));
    assert_eq!(state.index_step(false, true), Some(4));
    drop(source);
    drop((state, follower));

    let state = open(&far).state();
    assert_eq!((state.index_step(false, true), customer_rows(&state), units_sold(&state)), (None, 3, Some(3)));
}

#[tokio::test]
async fn a_long_tail_is_not_ready_until_the_indexer_has_caught_up() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = stocked(&dir).await;
    for _ in 0..600 {
        buy(&mut machine).await;
    }
    let state = machine.state();
    assert_eq!(units_sold(&state), None);
    Indexer::start(&state).hurry().await;
    assert_eq!(units_sold(&state), Some(600));
}

#[test]
fn a_read_needs_no_lock_and_is_refused_during_an_installation() {
    let dir = tempfile::tempdir().unwrap();
    let state = open(&dir).state();
    let read = || {
        state.read_reports(&ReadScope::Orders(OrderQuery::new(None, 1, false)), 0, None, Default::default()).map(drop)
    };
    let _applying = state.write_lock();
    assert_eq!(read(), Ok(()));
    state.set_installing(true);
    assert_eq!(read(), Err(Installing));
}
