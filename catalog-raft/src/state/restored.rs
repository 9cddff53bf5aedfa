//! Makes a backup the initial state of a new group.
//!
//! The new group's revisions and terms are far higher than the old group's. So clients that have seen revisions after
//! the backup learn that those are gone, and commands that were in flight are refused as expired.
//!
//! A fixed jump from the backup's revision would not do: a backup does not record that it was restored before, so two
//! restores would use the same revisions. The first revision comes from the clock instead: microseconds since 2025. No
//! group appends a million entries a second, so each restore starts above all earlier groups. If the clock is
//! implausible, the jump is random.
//!
//! # Invariants
//!
//! - With a correct clock, no revision is used twice, however often a backup is restored.
//! - Each restore begins a new history, with a new group id.

use std::{
    fs, io,
    ops::Range,
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use catalog_model::{NodeId, Revision};
use catalog_rules::Level;
use rocksdb::WriteBatch;
use serde::{Deserialize, Serialize};

use super::{
    SNAPSHOTS,
    snapshot::{Header, SnapshotReader, SnapshotWriter},
};
use crate::disk::{
    Db,
    codec::{StoredLogId, StoredMembership, StoredVote, to_bytes},
    keys::{CF_META, CF_STATE, META_PURGED, META_RESTORED, META_VOTE, STATE_INSTALLING},
};

/// 2025-01-01, as the time since the Unix epoch. Revisions counted from this date fit a spreadsheet's 15 digits for 31
/// years.
const EPOCH: Duration = archive::REVISION_EPOCH;
/// The microseconds since [`EPOCH`] that a correct clock can show. The upper end leaves ample room below 2^53, up to
/// which JavaScript's numbers are exact.
const PLAUSIBLE: Range<u64> = 10_000_000_000_000..1 << 52;
/// If the clock is wrong, a restore raises the revision by a random number in this range, which is more than the old
/// group can have used since the backup.
const JUMPS: Range<u64> = 10_000_000_000..1_000_000_000_000;
/// A restored group's first term is its first revision divided by this. That is one term per 10 ms, faster than any
/// election.
const REVISIONS_PER_TERM: u64 = 10_000;

/// Identifies the backup that a group was restored from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restored {
    pub revision: Revision,
    /// The backup's state hash.
    pub hash: u128,
}

impl Restored {
    /// Identifies the file `backup`. Only its header is read.
    pub fn of(backup: &Path) -> io::Result<Self> {
        let Header { last_log_id, state, .. } = SnapshotReader::open(backup)?.header;
        Ok(Self { revision: last_log_id.map_or(0, |id| id.index), hash: state.hashes.sum() })
    }

    /// The backup that the group of `db` was restored from, if any.
    pub fn on(db: &Db) -> io::Result<Option<Self>> {
        crate::disk::start::read(db, META_RESTORED)
    }
}

/// Writes the state of `backup` to the empty disk of the replica `founder`, as the state of a new group with `members`,
/// which all support the feature level `level`. The next [`StateMachine::open`](super::StateMachine::open) installs the
/// state. If this is interrupted, the disk is still empty.
pub fn bootstrap_from_backup(
    db: &Db,
    backup: &Path,
    founder: NodeId,
    members: StoredMembership,
    level: Level,
) -> io::Result<()> {
    let restored = Restored::of(backup)?;
    let mut reader = SnapshotReader::open(backup)?;
    if reader.header.state.level > level {
        let why = format!(
            "it is of level {}, which this version does not know: install a newer version on all replicas",
            reader.header.state.level as u8
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, why));
    }
    let before = reader.header.last_log_id.unwrap_or(StoredLogId { term: 0, index: 0 });
    let id = first_log_id(before, SystemTime::now());
    let header = Header {
        format: level.format(),
        last_log_id: Some(id),
        membership_log_id: Some(id),
        membership: members,
        state: reader.header.state.restored(level, rand::random::<u128>().max(1)),
    };
    let folder = db.dir().join(SNAPSHOTS);
    fs::create_dir_all(&folder)?;
    let mut writer = SnapshotWriter::begin(&folder, header)?;
    while let Some(rows) = reader.next_rows()? {
        let table = rows.table;
        for row in rows {
            let (key, value) = row?;
            writer.row(table, &key, &value)?;
        }
    }
    let file = writer.finish()?;
    let name = file.path().file_name().map_or(&[][..], |name| name.as_encoded_bytes());
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_STATE), STATE_INSTALLING, name);
    batch.put_cf(db.cf(CF_META), META_VOTE, to_bytes(&StoredVote { term: id.term, node: founder, committed: false }));
    batch.put_cf(db.cf(CF_META), META_PURGED, to_bytes(&id));
    batch.put_cf(db.cf(CF_META), META_RESTORED, to_bytes(&restored));
    db.write(batch);
    db.sync();
    Ok(())
}

/// The first log id of a group that is restored at the time `now` from a backup that ends at `before`.
fn first_log_id(before: StoredLogId, now: SystemTime) -> StoredLogId {
    let micros = now.duration_since(UNIX_EPOCH + EPOCH).ok().and_then(|time| u64::try_from(time.as_micros()).ok());
    let index = micros.filter(|micros| PLAUSIBLE.contains(micros) && *micros > before.index).unwrap_or_else(|| {
        tracing::warn!("the clock is wrong, or was at an earlier restore: restart order servers and front ends");
        before.index + rand::random_range(JUMPS)
    });
    StoredLogId { term: (index / REVISIONS_PER_TERM).max(before.term + 1), index }
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR: Duration = Duration::from_secs(365 * 86_400);
    const BACKUP: StoredLogId = StoredLogId { term: 7, index: 812_334 };

    #[test]
    fn each_restore_starts_beyond_all_earlier_groups() {
        let (mut now, mut backups) = (UNIX_EPOCH + EPOCH + YEAR, vec![BACKUP]);
        for round in 0..1000 {
            // Each backup is restored twice, also those of restored groups.
            let (first, used) = (first_log_id(backups[round / 2], now), backups[round]);
            assert!(first.index > used.index + 50_000 && first.term > used.term, "{first:?} after {used:?}");
            assert!(first.index < 1 << 53);
            now += Duration::from_secs(1);
            backups.push(StoredLogId { term: first.term + 10, index: first.index + 100_000 });
        }
    }

    #[test]
    fn a_wrong_clock_still_gives_new_revisions_that_javascript_can_read() {
        let ahead = first_log_id(BACKUP, UNIX_EPOCH + YEAR * 150);
        for (before, years) in [(BACKUP, 0), (BACKUP, 400), (ahead, 57)] {
            let [one, other] = [(); 2].map(|()| first_log_id(before, UNIX_EPOCH + YEAR * years));
            assert_ne!(one.index, other.index);
            assert!((before.index + 10_000_000_000..1 << 53).contains(&one.index), "{one:?}");
            assert!(one.term > before.term + 900_000, "{one:?}");
        }
    }
}
