//! The framing of RocksDB's WAL files and manifests (its `db/log_format.h`), and a guard against a kind of corruption
//! that sends RocksDB into an endless loop.
//!
//! RocksDB checks the kind of a fragment before its checksum. If corruption has changed the kind to one that only
//! recycled files use, the reader neither advances nor fails, and the replica would hang silently at startup.

use std::{
    fs::{self, File},
    io::{self, Read},
    os::unix::fs::FileExt,
    path::Path,
};

use super::open_error::OpenError;

/// The block size of RocksDB's log files. Records are split into fragments that do not cross blocks.
pub(super) const BLOCK: usize = 32 << 10;
/// The size of a fragment's header: 4 bytes of CRC, 2 of length and 1 of kind. Integers are little-endian.
pub(super) const HEADER: usize = 7;
/// The offset of the kind byte in a fragment's header.
const KIND: usize = 6;
/// The kinds of fragments that end a record: `FULL` is an entire record, and `LAST` the last part of a split record.
pub(super) const FULL: u8 = 1;
pub(super) const LAST: u8 = 4;
/// The fragment kinds that RocksDB writes only to recycled WAL files. This program never recycles WAL files.
const RECYCLED: [u8; 6] = [5, 6, 7, 8, 11, 131];
/// A fragment kind that RocksDB does not define.
const UNKNOWN: u8 = 127;

/// A fragment with a correct checksum.
pub(super) struct Fragment {
    pub kind: u8,
    pub end: usize,
}

impl Fragment {
    pub fn read(bytes: &[u8], at: usize) -> Option<Self> {
        let header = bytes.get(at..at + HEADER)?;
        let end = at + HEADER + length(header);
        let summed = bytes.get(at + KIND..end)?;
        let stored = u32::from_le_bytes([header[0], header[1], header[2], header[3]]);
        (stored == masked(crc32c::crc32c(summed))).then_some(Self { kind: header[KIND], end })
    }
}

/// Reads the length of a fragment's data from its header.
pub(super) fn length(header: &[u8]) -> usize {
    usize::from(u16::from_le_bytes([header[4], header[5]]))
}

/// RocksDB's stored form of a CRC (`util/crc32c.h`). It avoids weak CRCs over bytes that contain CRCs.
pub(super) fn masked(crc: u32) -> u32 {
    crc.rotate_right(15).wrapping_add(0xa282_ead8)
}

/// Changes the kind of each corrupt fragment that looks like part of a recycled file to an undefined kind, in all WAL
/// files and manifests in `folder`. RocksDB then stops there as at any other corruption instead of hanging, and the
/// mark file (`log/mark.rs`) shows whether synced data was lost.
pub(super) fn expose_damage(folder: &Path) -> Result<(), OpenError> {
    if !folder.is_dir() {
        return Ok(());
    }
    for entry in fs::read_dir(folder).map_err(OpenError::io(folder))? {
        let path = entry.map_err(OpenError::io(folder))?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.ends_with(".log") || name.starts_with("MANIFEST-") {
            expose_in(&path).map_err(OpenError::io(&path))?;
        }
    }
    Ok(())
}

fn expose_in(path: &Path) -> io::Result<()> {
    let file = File::open(path)?;
    let mut block = Vec::with_capacity(BLOCK);
    // After a corrupt fragment RocksDB resumes at the next block, so every block must be checked.
    for start in (0..file.metadata()?.len()).step_by(BLOCK) {
        block.clear();
        (&file).take(BLOCK as u64).read_to_end(&mut block)?;
        let mut at = 0;
        while let Some(fragment) = Fragment::read(&block, at) {
            at = fragment.end;
        }
        if block.get(at + KIND).is_some_and(|kind| RECYCLED.contains(kind)) {
            tracing::warn!("{} is damaged at byte {}: check the disk", path.display(), start + at as u64);
            File::options().write(true).open(path)?.write_all_at(&[UNKNOWN], start + (at + KIND) as u64)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, thread, time::Duration};

    use super::*;
    use crate::disk::{Db, keys::CF_LOG};

    #[test]
    fn a_start_ends_whatever_kind_a_damaged_fragment_has() {
        for kind in (0..=12).chain(128..=132).filter(|kind| *kind != FULL) {
            let dir = tempfile::tempdir().unwrap();
            let db = Db::open(dir.path()).unwrap();
            let files = fs::read_dir(dir.path().join("db")).unwrap().map(|entry| entry.unwrap().path());
            let wal = files.filter(|path| path.extension().is_some_and(|end| end == "log")).max().unwrap();
            db.raw().put_cf(db.cf(CF_LOG), "before", vec![1; BLOCK]).unwrap();
            db.sync();
            let at = wal.metadata().unwrap().len() + KIND as u64;
            db.raw().put_cf(db.cf(CF_LOG), "damaged", "value").unwrap();
            db.raw().put_cf(db.cf(CF_LOG), "after", "value").unwrap();
            drop(db);
            File::options().write(true).open(&wal).unwrap().write_all_at(&[kind], at).unwrap();

            let ((sender, opened), path) = (mpsc::channel(), dir.path().to_owned());
            thread::spawn(move || sender.send(Db::open(&path).unwrap()));
            let db =
                opened.recv_timeout(Duration::from_secs(60)).unwrap_or_else(|error| panic!("kind {kind}: {error}"));
            let kept = ["before", "damaged", "after"].map(|key| db.raw().get_cf(db.cf(CF_LOG), key).unwrap().is_some());
            assert_eq!(kept, [true, false, false], "kind {kind}");
        }
    }
}
