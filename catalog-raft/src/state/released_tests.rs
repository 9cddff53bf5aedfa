//! Data of released versions can be opened, and replicas that continue from it agree.

use std::{fs::File, io::Cursor, path::Path, process::Command as Program};

use catalog_model::{Action, Command, CommandId, KeyOrigin, Line, MAX_NUMBER};
use catalog_rules::Level;
use futures::stream;
use openraft::{EntryPayload, RaftSnapshotBuilder, entry::RaftEntry, storage::RaftStateMachine};
use rocksdb::{Direction, IteratorMode};

use super::StateMachine;
use crate::{
    disk::{
        Db,
        codec::decode_entry,
        keys::{CF_LOG, log_key},
    },
    raft::{Batch, Commands, Entry, LogId},
    state::{SNAPSHOTS, Snapshot, snapshot},
};

async fn apply(machine: &mut StateMachine, entry: Entry) {
    machine.apply(stream::iter([Ok((entry, None))])).await.unwrap();
}

/// Opens a replica's folder and applies the rest of its log, as a start does.
async fn started(dir: &Path) -> StateMachine {
    let db = Db::open(dir).unwrap();
    let mut machine = StateMachine::open(db.clone()).unwrap();
    let next = log_key(machine.state().applied() + 1);
    let rest: Vec<_> = db.raw().iterator_cf(db.cf(CF_LOG), IteratorMode::From(&next, Direction::Forward)).collect();
    for row in rest {
        apply(&mut machine, decode_entry(&row.unwrap().1).unwrap()).await;
    }
    machine
}

/// Unpacks the data of a version.
fn unpack(version: &str, dir: &Path) {
    unpack_file(&format!("src/state/released/{version}.tar.xz"), dir);
}

fn unpack_file(path: &str, dir: &Path) {
    let archive = format!("{}/{path}", env!("CARGO_MANIFEST_DIR"));
    let unpacked = Program::new("tar").args(["-xJf", &archive, "-C"]).arg(dir).status();
    assert!(unpacked.unwrap().success(), "tar and xz are needed");
}

#[tokio::test]
async fn data_of_45ca76a_opens_and_replicas_continue_alike() {
    let dir = tempfile::tempdir().unwrap();
    unpack("45ca76a", dir.path());
    let add = |item_number| {
        let (title, topic) = ("Café".into(), "New".into());
        Action::AddItem { item_number, title, topic, cost: 1, quantity: 9 }
    };
    let buy = Action::PlaceOrder { lines: vec![Line { item_number: MAX_NUMBER, quantity: 2 }] };
    let commands = (1..).zip([add(Some(MAX_NUMBER)), add(None), buy]).map(|(id, action)| Command {
        id: CommandId(id),
        origin: KeyOrigin::Made,
        born: 689,
        action,
    });
    let batch = Batch::encode(Level::NEWEST, &Commands::new(1_800_000_000_000, commands.map(Into::into).collect()));
    let mut after = Vec::new();
    for node in ["catalog-1", "catalog-2", "catalog-3"] {
        let mut machine = started(&dir.path().join(node)).await;
        let (revision, hash, items, orders) = machine.state().summary();
        assert_eq!((revision, &*hash, orders), (689, "cc0abe117cd4458764945cb0f0c1d0c6", 657), "{node}");
        let next = Entry::new(LogId::new_term_index(9, 690), EntryPayload::Normal(batch.clone()));
        apply(&mut machine, next).await;
        drop(machine);
        // Unchanged after another start.
        let summary = started(&dir.path().join(node)).await.state().summary();
        assert_eq!((summary.0, summary.2, summary.3), (690, items + 2, orders + 1), "{node}");
        after.push(summary);
    }
    assert!(after.windows(2).all(|two| two[0] == two[1]), "{after:?}");
}

/// The hashes of later releases are checked by the recoveries from their archives, in `tests/suites/e2e/released`.
#[tokio::test]
async fn data_of_releases_without_an_archive_has_its_recorded_hash() {
    for (commit, revision, hash) in
        [("8f07379", 743, "cfb4c96f28c790fbdc48c47d90c92b32"), ("819eff5", 762, "ab96da77b3e5091f881bc7ff94519563")]
    {
        let dir = tempfile::tempdir().unwrap();
        unpack_file(&format!("../tests/suites/e2e/released/{commit}/run.tar.xz"), dir.path());
        let (applied, state_hash, ..) = started(&dir.path().join("catalog-1")).await.state().summary();
        assert_eq!((applied, &*state_hash), (revision, hash), "{commit}");
    }
}

#[tokio::test]
async fn the_folders_of_releases_reconcile_at_the_newest_level() {
    for commit in ["8f07379", "819eff5", "4d57d33", "04c470f", "9a52a89", "531399e", "d3a2940"] {
        let dir = tempfile::tempdir().unwrap();
        unpack_file(&format!("../tests/suites/e2e/released/{commit}/run.tar.xz"), dir.path());
        let mut machine = started(&dir.path().join("catalog-1")).await;
        let batch = Batch::encode(Level::NEWEST, &Commands::new(1_800_000_000_000, Vec::new()));
        let next = LogId::new_term_index(99, machine.state().applied() + 1);
        apply(&mut machine, Entry::new(next, EntryPayload::Normal(batch))).await;
        let snapshot = machine.get_snapshot_builder().await.build_snapshot().await.unwrap().snapshot;
        let mut file = File::open(snapshot.path()).unwrap();
        let (_, books) = snapshot_file::check_and_reconcile(&mut file, Box::new(Cursor::new(Vec::new()))).unwrap();
        assert!(books.items > 0 && books.difference_count == 0, "{commit}: {books:?}");
    }
}

/// 8588b63 was the last version to remember clients' keys for the window only. Each entry `n` here has the change 100
/// `n` of the stock of item 2, by 5, under a client's key. The state is at entry 10, the log at 12, the snapshot at 7.
#[tokio::test]
async fn data_of_8588b63_opens_and_later_keys_are_remembered_for_a_day() {
    let dir = tempfile::tempdir().unwrap();
    unpack("8588b63", dir.path());
    let (old, new) = (dir.path().join("catalog-1"), dir.path().join("catalog-2"));
    let mut machine = StateMachine::open(Db::open(&old).unwrap()).unwrap();
    assert_eq!(machine.state().summary(), (10, "77ec00f028996838fbdebd8c8ce2fb6c".to_owned(), 5, 18));
    // Its snapshot is sent to other replicas unchanged.
    let Snapshot { meta, snapshot: file } = machine.get_current_snapshot().await.unwrap().unwrap();
    let mut other = StateMachine::open(Db::open(&new).unwrap()).unwrap();
    std::fs::copy(file.path(), new.join(SNAPSHOTS).join(file.path().file_name().unwrap())).unwrap();
    let (_, received) = snapshot::newest(&new.join(SNAPSHOTS)).unwrap().unwrap();
    other.install_snapshot(&meta, received).await.unwrap();
    let (revision, _, items, orders) = other.state().summary();
    assert_eq!((revision, items, orders), (7, 5, 12));
    drop((machine, other));

    let mut machine = started(&old).await;
    let change = |id, born| {
        let add_quantity = Some(5);
        let (title, topic, cost, if_match) = Default::default();
        let action = Action::ChangeItem { item_number: 2, title, topic, cost, add_quantity, if_match };
        Command { id: CommandId(id), origin: KeyOrigin::Client, born, action }
    };
    let commands = vec![change(1200, 12), change(1300, 12)];
    let batch =
        Batch::encode(Level::NEWEST, &Commands::new(1_800_000_000_000, commands.into_iter().map(Into::into).collect()));
    for index in [13, 14] {
        apply(&mut machine, Entry::new(LogId::new_term_index(9, index), EntryPayload::Normal(batch.clone()))).await;
        let (_, item) = machine.state().item(2).unwrap();
        assert_eq!(item.unwrap().item.quantity, 100 + 12 * 5, "eleven changes of before, and one more");
        assert_eq!(machine.state().sizes().3.keys, 1);
        drop(machine);
        machine = started(&old).await;
    }
}
