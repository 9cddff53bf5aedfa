//! Rebuilds a released replica's folder as it was at an earlier moment. The samples were stopped in good order, so they
//! have hardly any unapplied entry, whereas a killed replica has many.

use std::{collections::BTreeMap, fs, io::Read, path::Path};

use archive::{History, Identities, Listed, Segment, Store};
use catalog_raft::{
    disk::{
        Db,
        codec::{StoredLogId, decode_entry, to_bytes},
        files_with_extension, is_in_use,
        keys::{
            CF_LOG, CF_META, CF_STATE, META_COMMITTED, META_KNOWN_REPLICAS, META_PURGED, STATE_INSTALLING, log_key,
        },
    },
    log::LogStore,
    state::{SNAPSHOTS, StateMachine, read_applied},
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use tests::archive::TestArchive;

/// An early snapshot of a released store, and the log entries after it in their stored form.
pub(super) struct Past {
    snapshot: Vec<u8>,
    entries: BTreeMap<u64, Vec<u8>>,
}

impl Past {
    /// Reads the only snapshot of a replica that has not purged the log after it.
    pub fn in_folder(folder: &Path) -> Self {
        let oldest = files_with_extension(&folder.join(SNAPSHOTS), "snap").unwrap().pop_first().unwrap();
        let db = Db::open(folder).unwrap();
        let entry = |index| Some((index, db.raw().get_cf(db.cf(CF_LOG), log_key(index)).unwrap()?));
        let snapshot = fs::read(oldest).unwrap();
        let first = snapshot_file::peek_state(&snapshot[..]).unwrap().0 + 1;
        Self { snapshot, entries: (first..).map_while(entry).collect() }
    }

    /// Reads the only base and all segments of an archive.
    pub async fn in_archive(archive: &TestArchive) -> Self {
        let store = Store::open(&archive.url.parse().unwrap()).unwrap();
        let mut history = History::all(&store).await.unwrap().pop().unwrap();
        history.list_segments(&store, 0, None).await.unwrap();
        let object = |key| fs::read(archive.objects().join::<String>(key)).unwrap();
        let mut past = Self { snapshot: Vec::new(), entries: BTreeMap::new() };
        let base = object(history.bases[0].name.key());
        snapshot_file::decompressor(&base[..]).unwrap().read_to_end(&mut past.snapshot).unwrap();
        for Listed { name, .. } in &history.segments {
            let segment = Segment::unpack(name, &object(name.key()), &Identities::default()).unwrap();
            past.entries.extend((segment.first..).zip(segment.entries.iter().map(|entry| entry.to_vec())));
        }
        past
    }

    /// Makes the replica in `folder` have applied the log up to `applied`, and drops its entries after `last`. It keeps
    /// its identity and its vote.
    pub async fn rewind(&self, folder: &Path, applied: u64, last: Option<u64>) {
        let db = Db::open(folder).unwrap();
        let mut machine = self.install(&db);
        let base = read_applied(&db).unwrap().last_log_id.unwrap();
        self.complete_log(&db, base);
        let entry = |index| decode_entry(&db.raw().get_cf(db.cf(CF_LOG), log_key(index)).unwrap().unwrap()).unwrap();
        let entries = Vec::from_iter((base.index + 1..=applied).map(|index| Ok((entry(index), None))));
        machine.apply(futures::stream::iter(entries)).await.unwrap();
        assert_eq!(machine.state().applied(), applied);
        if let Some(last) = last {
            LogStore::open(db.clone(), 0).unwrap().truncate_after(Some(entry(last).log_id)).await.unwrap();
        }
        db.sync();
        drop((machine, db));
        wait_until_closed(folder);
    }

    fn install(&self, db: &Db) -> StateMachine {
        let snapshots = db.dir().join(SNAPSHOTS);
        fs::remove_dir_all(&snapshots).unwrap();
        fs::create_dir(&snapshots).unwrap();
        let name = format!("{:020}.snap", snapshot_file::peek_state(&self.snapshot[..]).unwrap().0);
        fs::write(snapshots.join(&name), &self.snapshot).unwrap();
        db.raw().put_cf(db.cf(CF_STATE), STATE_INSTALLING, name).unwrap();
        StateMachine::open(db.clone()).unwrap()
    }

    /// Makes the log begin right after `base`, with no entry known to be committed.
    fn complete_log(&self, db: &Db, base: StoredLogId) {
        for (index, entry) in &self.entries {
            db.raw().put_cf(db.cf(CF_LOG), log_key(*index), entry).unwrap();
        }
        db.raw().delete_range_cf(db.cf(CF_LOG), log_key(0), log_key(base.index + 1)).unwrap();
        db.raw().put_cf(db.cf(CF_META), META_PURGED, to_bytes(&base)).unwrap();
        db.raw().delete_cf(db.cf(CF_META), META_COMMITTED).unwrap();
    }
}

/// Makes the replica in `folder` forget how far the others have come, or it would refuse a rewound one as an outdated
/// copy.
pub(super) fn forget_other_replicas(folder: &Path) {
    let db = Db::open(folder).unwrap();
    db.raw().delete_cf(db.cf(CF_META), META_KNOWN_REPLICAS).unwrap();
    db.sync();
}

/// The thread that builds the search index keeps the database open for a moment.
fn wait_until_closed(folder: &Path) {
    assert!((0..30).any(|_| !is_in_use(folder).unwrap()), "{} stays open", folder.display());
}
