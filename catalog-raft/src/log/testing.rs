//! Helpers for the tests of the log store.

use std::{fs, ops::Range, path::Path};

use bytes::Bytes;
use openraft::{
    EntryPayload, RaftLogReader,
    entry::RaftEntry,
    storage::{IOFlushed, RaftLogStorage},
    type_config::TypeConfigExt,
};

use super::LogStore;
use crate::raft::{Batch, Entry, LogId, TypeConfig};

/// Bytes of commands in an entry, where a test does not care.
pub const PAYLOAD: usize = 100;

pub fn id(term: u64, index: u64) -> LogId {
    LogId::new_term_index(term, index)
}

/// An entry with that many bytes of commands.
pub fn entry(term: u64, index: u64, bytes: usize) -> Entry {
    let commands = Batch(Bytes::from(vec![b'x'; bytes]));
    Entry::new(id(term, index), EntryPayload::Normal(commands))
}

/// Appends, and returns a future that waits for the sync.
pub async fn start_append(store: &mut LogStore, entries: Vec<Entry>) -> impl Future<Output = ()> + use<> {
    let (callback, done) = TypeConfig::oneshot();
    store.append(entries, IOFlushed::signal(callback)).await.unwrap();
    async { done.await.unwrap().unwrap() }
}

/// Appends and waits for the sync.
pub async fn append(store: &mut LogStore, term: u64, indexes: Range<u64>) {
    let entries = indexes.map(|index| entry(term, index, PAYLOAD)).collect();
    start_append(store, entries).await.await;
}

/// The log ids of the existing entries of a range.
pub async fn ids(store: &mut LogStore, range: Range<u64>) -> Vec<LogId> {
    store.try_get_log_entries(range).await.unwrap().into_iter().map(|entry| entry.log_id).collect()
}

/// Copies the folder of a replica, or of its database.
pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in fs::read_dir(from).unwrap() {
        let file = file.unwrap();
        if file.file_name() == "archive" {
            // The database may still be removing these files.
            continue;
        }
        if file.file_type().unwrap().is_dir() {
            copy(&file.path(), &to.join(file.file_name()));
        } else {
            fs::copy(file.path(), to.join(file.file_name())).unwrap();
        }
    }
}
