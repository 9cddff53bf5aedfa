//! Checks that the backup from before a rise of the level has exactly the entries before that rise.

use std::{fs, path::Path, time::Duration};

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, NewItem},
};
use catalog_rules::Level;
use futures::stream;
use openraft::{EntryPayload, entry::RaftEntry, storage::RaftStateMachine};

use crate::{
    disk::Db,
    raft::{Batch, Commands, Entry, LogId},
    state::{StateMachine, snapshot},
};

fn open(dir: &Path) -> StateMachine {
    let mut machine = StateMachine::open(Db::open(dir).unwrap()).unwrap();
    machine.keeps_way_back = true;
    machine
}

/// Applies one entry for each level, all in one batch. Each entry adds an item.
async fn apply(machine: &mut StateMachine, levels: &[Level]) {
    let entries = (machine.state().applied() + 1..).zip(levels).map(|(index, level)| {
        let items = vec![NewItem::new(Some(index), "Title".into(), "topic".into(), 1, 1)];
        let import = Action::ImportItems { items, existing: catalog_model::Existing::Keep };
        let commands = Commands::new(index, vec![Command::new(CommandId(index.into()), KeyOrigin::Made, 0, import)]);
        Ok((Entry::new(LogId::new_term_index(1, index), EntryPayload::Normal(Batch::encode(*level, &commands))), None))
    });
    machine.apply(stream::iter(Vec::from_iter(entries))).await.unwrap();
}

fn backups(dir: &Path) -> Vec<String> {
    let paths = crate::disk::files_with_extension(dir, "backup").unwrap();
    paths.iter().map(|path| path.file_name().unwrap().to_str().unwrap().to_owned()).collect()
}

/// The revision, level and state hash of a backup.
fn contents(path: &Path) -> (u64, Level, u128) {
    let header = snapshot::verify(path).unwrap();
    (header.last_log_id.unwrap().index, header.state.level, header.state.hashes.sum())
}

#[tokio::test]
async fn the_file_has_all_entries_before_the_rise_although_no_snapshot_was_taken() {
    let dir = tempfile::tempdir().unwrap();
    let other = tempfile::tempdir().unwrap();
    let live = Level::OLDEST_LIVE;
    let newest = Level::NEWEST;
    let mut without_rise = open(other.path());
    apply(&mut without_rise, &[live; 3]).await;
    assert!(backups(other.path()).is_empty(), "a new store has nothing to go back to");

    fs::write(dir.path().join("mine.backup"), "").unwrap();
    fs::write(dir.path().join("before-level-9.backup"), "").unwrap();
    let mut machine = open(dir.path());
    apply(&mut machine, &[live]).await;
    apply(&mut machine, &[live, live, newest, live, newest]).await;
    assert_eq!(machine.state().summary().2, 6);
    let name = format!("before-level-{}.backup", newest as u8);
    let is_replaced = async {
        while backups(dir.path()) != [&name, "mine.backup"] {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), is_replaced).await.unwrap();
    assert_eq!(contents(&dir.path().join(name)), (3, live, without_rise.state().hash().1));
}

#[tokio::test]
async fn a_store_that_does_not_serve_rises_only_after_the_file_is_complete() {
    let dir = tempfile::tempdir().unwrap();
    let mut machine = open(dir.path());
    apply(&mut machine, &[Level::Eight; 2]).await;
    let (_, hash) = machine.state().hash();
    apply(&mut machine, &[Level::OLDEST_LIVE]).await;
    let path = dir.path().join(format!("before-level-{}.backup", Level::OLDEST_LIVE as u8));
    assert_eq!(contents(&path), (2, Level::Eight, hash));
}
