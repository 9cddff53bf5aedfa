//! The state machine on a real disk: applying, snapshots and their installation, and restarts.

use std::{fs::File, path::Path, time::Duration};

use catalog_model::{
    Action, Command, CommandId, KeyOrigin, Line, NewItem, Version,
    v2::{Data, OrderDetails, OrderQuery, ReadScope},
};
use catalog_rules::{
    self, Level, Row,
    rows::{Table, item_key, put_item, read_item},
};
use futures::stream;
use openraft::{EntryPayload, RaftSnapshotBuilder, entry::RaftEntry, storage::RaftStateMachine};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use rocksdb::WriteBatch;

use super::{
    SNAPSHOTS, StateMachine,
    snapshot::{SnapshotFile, SnapshotWriter},
};
use crate::{
    disk::{
        db::Db,
        keys::{CF_STATE, STATE_INSTALLING},
    },
    raft::{Batch, Commands, Entry, LogId},
    state::{Snapshot, items, read_applied, restore},
};

fn open(dir: &Path) -> StateMachine {
    StateMachine::open(Db::open(dir).unwrap()).unwrap()
}

fn command(born: u64, action: Action) -> Command {
    Command { id: CommandId::new(), origin: KeyOrigin::Made, born, action }
}

async fn apply(machine: &mut StateMachine, index: u64, commands: Vec<Command>) {
    let batch = Batch::encode(Level::NEWEST, &Commands::new(index, commands.into_iter().map(Into::into).collect()));
    let entry = Entry::new(LogId::new_term_index(1, index), EntryPayload::Normal(batch));
    machine.apply(stream::iter([Ok((entry, None))])).await.unwrap();
}

/// 100 items with long titles at entry 1.
async fn stocked(dir: &Path) -> StateMachine {
    let mut machine = open(dir);
    let item = |item_number| NewItem {
        item_number,
        title: "t".repeat(1000).into(),
        topic: "topic".into(),
        cost: 1,
        quantity: 1_000_000,
    };
    apply(&mut machine, 1, vec![command(0, Action::LoadItems { items: (1..=100).map(item).collect() })]).await;
    machine
}

/// A start reads the items in ranges, on all processors.
#[tokio::test]
async fn any_number_of_threads_restores_the_same_items() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = open(dir.path());
    // Some numbers lie far from the others. The ranges must divide the bytes, not the numbers.
    let numbers = (1..=30_000).chain([1 << 40, 1 << 53]);
    let item = |item_number: u64| {
        let title = format!("Book {item_number}, {}", item_number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        NewItem { item_number, title: title.into(), topic: "topic".into(), cost: 1, quantity: 9 }
    };
    apply(&mut machine, 1, vec![command(0, Action::LoadItems { items: numbers.map(item).collect() })]).await;
    drop(machine);
    // The rows are in files now.
    let db = Db::open(dir.path()).unwrap();
    let applied = read_applied(&db).unwrap();
    for threads in [1, 2, 7] {
        assert_eq!(items::read(&db, threads).unwrap().len(), threads);
        // This fails unless the rows match their hash.
        let catalog = restore(&db, &applied, threads).unwrap();
        assert_eq!(catalog.items().len(), 30_002, "by {threads} threads");
    }
}

/// A change of the stock of item 7 by 5, under a client's `n`-th key.
fn change(n: u128, born: u64) -> Command {
    let (title, topic, cost, if_match) = Default::default();
    let action = Action::ChangeItem { item_number: 7, title, topic, cost, add_quantity: Some(5), if_match };
    Command { id: CommandId(n), origin: KeyOrigin::Client, born, action }
}

fn stock(machine: &StateMachine) -> u64 {
    machine.state().item(7).unwrap().1.unwrap().item.quantity
}

/// Also when the window of remembered commands has moved on.
#[tokio::test]
async fn a_change_repeated_under_its_key_takes_effect_once() {
    let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut machine = stocked(near.path()).await;
    apply(&mut machine, 2, vec![change(1, 1), change(2, 1)]).await;
    // Raft's own entries move the window as well.
    let later = 2 + catalog_rules::WINDOW + 1;
    apply(&mut machine, later, vec![command(later - 1, Action::PlaceOrder { lines: vec![] })]).await;
    assert_eq!((machine.state().sizes().2, stock(&machine)), (1, 1_000_010));
    let taken = snapshot(&mut machine).await;
    let mut other = open(far.path());
    other.install_snapshot(&taken.meta, taken.snapshot).await.unwrap();
    drop(machine);
    for mut machine in [open(near.path()), other] {
        apply(&mut machine, later + 1, vec![change(1, later), change(3, later), change(2, later)]).await;
        assert_eq!(stock(&machine), 1_000_015, "only the third is new");
        assert_eq!(machine.state().sizes().3.keys, 3);
    }
    let summaries = [near, far].map(|dir| open(dir.path()).state().summary());
    assert_eq!(summaries[0], summaries[1]);
}

async fn order_everything(machine: &mut StateMachine, index: u64) {
    let lines = (1..=100).map(|item_number| Line { item_number, quantity: 1 }).collect();
    apply(machine, index, vec![command(index - 1, Action::PlaceOrder { lines })]).await;
}

async fn snapshot(machine: &mut StateMachine) -> Snapshot {
    machine.get_snapshot_builder().await.build_snapshot().await.unwrap()
}

/// Copies a snapshot file to where a receiver would have put it.
fn received(snapshot: &Snapshot, dir: &Path) {
    let folder = dir.join(SNAPSHOTS);
    std::fs::create_dir_all(&folder).unwrap();
    let path = snapshot.snapshot.path();
    std::fs::copy(path, folder.join(path.file_name().unwrap())).unwrap();
}

/// Writes a snapshot file with other values, as `change` returns them, to where a receiver would have put it.
fn rewritten(snapshot: &Snapshot, dir: &Path, change: impl Fn(Table, &[u8], &[u8]) -> Vec<u8>) -> SnapshotFile {
    let mut rows = snapshot.snapshot.read().unwrap();
    let mut writer = SnapshotWriter::begin(&dir.join(SNAPSHOTS), rows.header.clone()).unwrap();
    while let Some(of_table) = rows.next_rows().unwrap() {
        let table = of_table.table;
        for row in of_table {
            let (key, value) = row.unwrap();
            writer.row(table, &key, &change(table, &key, &value)).unwrap();
        }
    }
    writer.finish().unwrap()
}

#[tokio::test]
async fn an_installed_state_equals_the_original() {
    let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut machine = stocked(near.path()).await;
    order_everything(&mut machine, 2).await;
    let (snapshot, taken) = (snapshot(&mut machine).await, machine.state().summary());
    // Applied later, so it is not in the snapshot.
    order_everything(&mut machine, 3).await;

    let mut other = open(far.path());
    apply(&mut other, 1, vec![command(0, Action::LoadItems { items: vec![] })]).await;
    other.install_snapshot(&snapshot.meta, snapshot.snapshot).await.unwrap();
    assert_eq!(other.state().summary(), taken);
    order_everything(&mut other, 3).await;
    let (orders, _) = order_page(&other.state(), None);
    assert_eq!(orders.len(), 2);
    assert_eq!(machine.state().summary().2, other.state().summary().2);
    drop((machine, other));
    for dir in [near, far] {
        let again = open(dir.path()).state();
        assert_eq!(
            (again.summary().3, again.item(7).unwrap().1.unwrap().item.quantity),
            (2, 999_998),
            "after a restart"
        );
    }
}

fn order_page(state: &super::State, after: Option<Version>) -> (Vec<OrderDetails>, bool) {
    let scope = ReadScope::Orders(OrderQuery::new(after, 1000, false));
    match state.read_reports(&scope, state.written_revision().unwrap(), None, Default::default()).unwrap().1 {
        Data::Orders { orders, more, resume: None } => (orders, more),
        other => panic!("{other:?}"),
    }
}

/// A client has its answer before the order is written, and may read the order at once.
#[tokio::test]
async fn an_order_can_be_read_before_it_is_written() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = stocked(dir.path()).await;
    let state = machine.state();
    let buy = command(1, Action::PlaceOrder { lines: vec![Line { item_number: 7, quantity: 1 }] });
    let id = buy.id;
    {
        // Retries make the entry long, so that it takes a leader's path although nobody waits for it.
        let mut applying = std::pin::pin!(apply(&mut machine, 2, vec![buy; 32]));
        assert!(futures::poll!(&mut applying).is_pending());
        let on_disk = || read_applied(state.db()).unwrap().revision();
        assert_eq!((state.applied(), on_disk()), (2, 1));
        assert_eq!(state.order(id).unwrap().1.unwrap().order.id, id);
        assert_eq!((on_disk(), order_page(&state, None).0.len()), (2, 1));
        applying.await;
    }
    order_everything(&mut machine, 3).await;
    drop((machine, state));
    assert_eq!(open(dir.path()).state().summary().3, 2, "after a restart");
}

/// If the state machine kept the file open, it would be freed at once, and syncs of other files would wait for that.
#[tokio::test]
async fn a_snapshot_replaced_by_an_installation_is_freed_in_pieces() {
    let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut machine = stocked(near.path()).await;
    order_everything(&mut machine, 2).await;
    let newer = snapshot(&mut machine).await;
    let mut other = open(far.path());
    apply(&mut other, 1, vec![command(0, Action::LoadItems { items: vec![] })]).await;
    let older = snapshot(&mut other).await.snapshot.path().to_owned();
    // As long as a large one. This handle has no lock, so it does not prevent the removal.
    let seen = File::options().write(true).open(&older).unwrap();
    seen.set_len(64 << 20).unwrap();
    let received = rewritten(&newer, far.path(), |_, _, value| value.to_vec());
    other.install_snapshot(&newer.meta, received).await.unwrap();
    let is_freed = async {
        while older.exists() || seen.metadata().unwrap().len() > 8 << 20 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), is_freed).await.expect("it goes, piece by piece");
}

/// The row of item 7 after one more is sold.
fn one_more_sold(row: &[u8]) -> Vec<u8> {
    let Row::Live(mut item) = read_item(row).unwrap() else { unreachable!("nothing was withdrawn") };
    item.quantity -= 1;
    put_item(7, &Row::Live(item)).value().unwrap().to_vec()
}

/// The rows must be verified before they replace others.
#[tokio::test]
async fn a_snapshot_with_wrong_hashes_replaces_nothing() {
    let (near, far) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut machine = stocked(near.path()).await;
    order_everything(&mut machine, 2).await;
    let good = snapshot(&mut machine).await;
    let mut other = stocked(far.path()).await;
    let before = other.state().summary();
    // One more of one item is sold than in the original. All checksums are right.
    let spoilt = rewritten(&good, far.path(), |table, key, value| {
        let is_spoilt = table == Table::Items && key == item_key(7);
        if is_spoilt { one_more_sold(value) } else { value.to_vec() }
    });
    let error = other.install_snapshot(&good.meta, spoilt).await.unwrap_err();
    assert!(error.to_string().contains("hash"), "{error}");
    drop(other);
    assert_eq!(open(far.path()).state().summary(), before);
}

/// A newer snapshot may have been received during the installation. It has then replaced the file that the record on
/// disk names.
#[tokio::test]
async fn an_interrupted_installation_is_repeated_from_its_file_or_a_newer_one() {
    let near = tempfile::tempdir().unwrap();
    let mut machine = stocked(near.path()).await;
    order_everything(&mut machine, 2).await;
    let older = snapshot(&mut machine).await;
    for newer_came in [false, true] {
        let far = tempfile::tempdir().unwrap();
        received(&older, far.path());
        if newer_came {
            order_everything(&mut machine, 3).await;
            received(&snapshot(&mut machine).await, far.path());
        }
        {
            // As after a crash during the installation: the record is there, and the tables are incomplete.
            let db = Db::open(far.path()).unwrap();
            let mut batch = WriteBatch::default();
            let name = older.snapshot.path().file_name().unwrap().as_encoded_bytes();
            batch.put_cf(db.cf(CF_STATE), STATE_INSTALLING, name);
            batch.put_cf(db.cf(Table::Items.spec().name), 7u64.to_be_bytes(), b"half");
            db.write(batch);
            db.sync();
        }
        let resumed = open(far.path()).state().summary();
        assert_eq!(resumed.0, if newer_came { 3 } else { 2 });
        assert_eq!((resumed.2, resumed.3), (100, resumed.0 - 1), "100 items, an order for each entry after the first");
    }
}

/// 1,000 orders of 100 lines each are longer than a frame.
#[tokio::test]
async fn a_page_of_long_orders_ends_early() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = stocked(dir.path()).await;
    for index in 2..202 {
        order_everything(&mut machine, index).await;
    }
    let (mut after, mut seen, mut pages) = (None, 0, 0);
    loop {
        let (orders, more) = order_page(&machine.state(), after);
        let bytes = catalog_model::encoding::encode(&orders).len();
        assert!(bytes < catalog_model::frame::MAX_PAYLOAD / 4, "{bytes} bytes in one page");
        seen += orders.len();
        pages += 1;
        after = orders.last().map(|details| details.order.version);
        if !more {
            break;
        }
    }
    assert_eq!(seen, 200);
    assert!(pages > 1);
}

/// Operators size their disks by these figures in docs/operator/planning.md. `--nocapture` shows the exact ones.
#[tokio::test]
async fn a_remembered_key_takes_the_documented_disk_space() {
    const ENTRIES: u64 = 200;
    const EACH: u64 = 1_000;
    let mut random = StdRng::seed_from_u64(1);
    let refused = || Action::PlaceOrder { lines: vec![Line { item_number: 7, quantity: 1 << 50 }] };
    for (what, is_change, documented) in [("a change of stock", true, 129.0), ("a refused order", false, 75.0)] {
        let dir = tempfile::tempdir().unwrap();
        let mut machine = open(dir.path());
        let title = "Distributed Systems for Dummies".into();
        let item = NewItem { item_number: 7, title, topic: "distributed systems".into(), cost: 4_500, quantity: 1_000 };
        apply(&mut machine, 1, vec![command(0, Action::LoadItems { items: vec![item] })]).await;
        for index in 2..2 + ENTRIES {
            let sent = (0..EACH).map(|_| {
                let change = change(random.random(), index - 1);
                if is_change { change } else { Command { action: refused(), ..change } }
            });
            apply(&mut machine, index, sent.collect()).await;
        }
        assert_eq!(machine.state().sizes().3.keys, ENTRIES * EACH);
        let state = machine.state();
        let bytes_of = |name| {
            let (db, family) = (state.db().raw(), state.db().cf(name));
            db.flush_cf(family).unwrap();
            db.compact_range_cf(family, None::<&[u8]>, None::<&[u8]>);
            db.property_int_value_cf(family, "rocksdb.live-sst-files-size").unwrap().unwrap()
        };
        let (records, ids) =
            (bytes_of(Table::IdempotencyKeys.spec().name), bytes_of(Table::IdempotencyKeyIds.spec().name));
        let of_a_key = |bytes: u64| bytes as f64 / (ENTRIES * EACH) as f64;
        println!("{what}: {:.1} bytes a key, and {:.1} to find it", of_a_key(records), of_a_key(ids));
        assert!(of_a_key(records + ids) < documented * 1.05, "{what} takes more than {documented} bytes");
    }
}

#[tokio::test]
async fn no_snapshot_is_made_of_a_changed_or_missing_row() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = stocked(dir.path()).await;
    let (state, mut tried) = (machine.state(), Vec::new());
    // After the order, the rows of the items lack a sale.
    for index in [2, 3] {
        for table in Table::in_snapshots() {
            let (db, family) = (state.db().raw(), state.db().cf(super::column_family(table)));
            let Some(Ok((key, value))) = db.iterator_cf(family, rocksdb::IteratorMode::Start).next() else { continue };
            let mut flipped = value.to_vec();
            flipped[value.len() / 2] ^= 1;
            for damaged in [Some(flipped), None] {
                damaged.map_or_else(|| db.delete_cf(family, &key), |value| db.put_cf(family, &key, value)).unwrap();
                let error = machine.get_snapshot_builder().await.build_snapshot().await.unwrap_err();
                assert!(error.to_string().contains("do not match their hash"), "{table:?}: {error}");
            }
            db.put_cf(family, &key, &value).unwrap();
            snapshot(&mut machine).await;
            tried.push(table);
        }
        order_everything(&mut machine, index).await;
    }
    assert!(tried.contains(&Table::Items) && tried.contains(&Table::Orders), "{tried:?}");
}
