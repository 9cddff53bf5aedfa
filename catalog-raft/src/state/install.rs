//! Replaces the state with a snapshot.
//!
//! A snapshot is too large for one write. So the first write records which file is being installed, the last write
//! removes that record, and a start that finds the record installs the file again. The file is verified first, so that
//! a corrupt file replaces nothing.

use std::io;

use catalog_rules::{
    Catalogue, IndexBuilder, Restore,
    rows::{Table, derived_rows},
};
use rocksdb::WriteBatch;

use super::snapshot::{Header, SnapshotFile};
use crate::{
    disk::{
        db::Db,
        keys::{CF_STATE, STATE_APPLIED, STATE_INSTALLING},
    },
    state::{State, column_family, encode_applied, put_rows},
};

/// The approximate size of each write to the database while a snapshot is installed.
const WRITE_BYTES: usize = 4 << 20;
/// Greater than every key of every table.
const LAST_KEY: [u8; 32] = [0xff; 32];

/// Replaces the state with the snapshot `file`, which must be complete and synced.
///
/// # Errors
/// The file is unreadable or corrupt. The snapshot must then be installed again.
pub(super) fn install(state: &State, file: &SnapshotFile) -> io::Result<Header> {
    state.set_installing(true);

    // Wait for current readers. Later readers are refused.
    drop(state.write_lock());
    // Wait for the indexer too, which writes under the lock that `write_deferred` takes.
    state.write_deferred();
    let (header, installed) = replace(state.db(), file)?;
    let revision = installed.applied();
    let replaced = std::mem::replace(&mut *state.write_lock(), installed);
    // Drop the old catalogue outside the lock, because that takes a while for a large catalogue.
    drop(replaced);
    state.watch_buffer().restart(revision);
    state.set_installing(false);
    Ok(header)
}

/// Repeats a snapshot installation that was interrupted by the end of the process, if there is one.
pub(super) fn resume(db: &Db, newest: Option<&SnapshotFile>) -> io::Result<()> {
    let Some(name) = db.raw().get_cf(db.cf(CF_STATE), STATE_INSTALLING).map_err(io::Error::other)? else {
        return Ok(());
    };
    // A newer snapshot may have arrived during the installation. File names sort by index.
    match newest.filter(|file| file_name(file) >= &name[..]) {
        Some(file) => {
            tracing::info!("installing {} again: the process ended during the installation", file.path().display());
            replace(db, file).map(drop)
        }
        None => Err(io::Error::new(
            io::ErrorKind::InvalidData,
            format!("the snapshot {} that was being installed is gone", String::from_utf8_lossy(&name)),
        )),
    }
}

fn replace(db: &Db, file: &SnapshotFile) -> io::Result<(Header, Catalogue)> {
    let catalog = verified_catalog(file)?;
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_STATE), STATE_INSTALLING, file_name(file));
    for &table in Table::ALL {
        batch.delete_range_cf(db.cf(column_family(table)), &[][..], &LAST_KEY[..]);
    }
    db.write(batch);

    let mut reader = file.read()?;
    let mut batch = WriteBatch::default();
    while let Some(rows) = reader.next_rows()? {
        let table = rows.table;
        for row in rows {
            let (key, value) = row?;
            put_rows(db, &mut batch, &derived_rows(table, &key, &value)?);
            batch.put_cf(db.cf(column_family(table)), &key, &value);
            if batch.size_in_bytes() >= WRITE_BYTES {
                db.write(std::mem::take(&mut batch));
            }
        }
    }
    let header = reader.header;
    let applied = super::snapshot::applied_of(&header);
    batch.put_cf(db.cf(CF_STATE), STATE_APPLIED, encode_applied(&applied));
    db.put_format(&mut batch, applied.state.level.format());
    batch.delete_cf(db.cf(CF_STATE), STATE_INSTALLING);
    db.write(batch);
    // openraft purges the log that an installed snapshot replaces, so the state must be durable first.
    db.sync();
    Ok((header, catalog))
}

/// Builds the catalogue from the rows of a snapshot file, and verifies it against the hashes in the file's header.
fn verified_catalog(file: &SnapshotFile) -> io::Result<Catalogue> {
    let mut reader = file.read()?;
    let mut restore = Restore::new(reader.header.state.horizon);
    while let Some(rows) = reader.next_rows()? {
        let table = rows.table;
        for row in rows {
            let (key, value) = row?;
            restore.row(table, &key, &value)?;
        }
    }
    let Header { last_log_id, state, .. } = &reader.header;
    let mut catalog = restore.verified(last_log_id.map_or(0, |id| id.index), state)?;
    // Build the search index now, because no client can read until the installation ends anyway.
    if let Some(mut index) = IndexBuilder::of(catalog.view()) {
        catalog.set_index(&mut index);
    }
    Ok(catalog)
}

fn file_name(file: &SnapshotFile) -> &[u8] {
    file.path().file_name().map_or(&[], |name| name.as_encoded_bytes())
}
