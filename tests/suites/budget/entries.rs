//! What each replica does for a log entry: it stores it, syncs it and applies it.

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, NewItem},
};
use catalog_raft::{
    disk::Db,
    log::LogStore,
    raft::{Batch, Commands, Entry, LogId},
    state::StateMachine,
};
use catalog_rules::Level;
use futures::stream;
use openraft::{
    EntryPayload,
    entry::RaftEntry,
    storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine},
};

use crate::{ORDER, is_within};

#[test]
fn an_entry_stays_within_its_rows_syncs_and_allocations() {
    let (dir, runtime) = (tempfile::tempdir().unwrap(), tokio::runtime::Runtime::new().unwrap());
    let db = Db::open(dir.path()).unwrap();
    let (mut log, mut machine) =
        (LogStore::open(db.clone(), 1 << 20).unwrap(), StateMachine::open(db.clone()).unwrap());
    let (state, flushes) = (machine.state(), log.flush_stats());
    let written = || (db.raw().latest_sequence_number(), flushes.times().count());
    let mut cost_of = |actions: Vec<Action>| {
        let index = state.applied() + 1;
        let command = |action| Command::new(CommandId::new(), KeyOrigin::Client, index - 1, action);
        let batch = Batch::encode(Level::NEWEST, &Commands::new(index, actions.into_iter().map(command).collect()));
        let (entry, before) = (Entry::new(LogId::new_term_index(1, index), EntryPayload::Normal(batch)), written());
        let allocated = allocation_counter::measure(|| {
            runtime.block_on(async {
                log.blocking_append([entry.clone()]).await.unwrap();
                log.save_committed(Some(entry.log_id)).await.unwrap();
                machine.apply(stream::iter([Ok((entry, None))])).await.unwrap();
            });
        });
        (written().0 - before.0, written().1 - before.1, allocated.count_total)
    };
    cost_of(vec![Action::LoadItems { items: vec![NewItem::new(Some(1), "Book".into(), "Books".into(), 5, 1_000)] }]);
    let order = http_api::selling::parse_purchase(Some("application/json"), ORDER.as_bytes()).unwrap();
    // The least of several, because collections grow now and then.
    let [one, many] = [1, 64].map(|orders| (0..8).map(|_| cost_of(vec![order.clone(); orders])).min().unwrap());
    assert_eq!(state.orders_placed(), 8 * 65);
    assert_eq!([(one.0, one.1), (many.0, many.1)], [(4 + 2, 1), (4 + 2 * 64, 1)], "rows and syncs");
    assert!(is_within(one.2, 36) && is_within(many.2, 640), "{} and {} allocations", one.2, many.2);
}
