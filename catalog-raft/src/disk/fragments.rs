//! The framing of RocksDB's WAL files and manifests (its `db/log_format.h`), and a guard against damage that it reads for ever.
//!
//! RocksDB looks at the kind of a fragment before its checksum. If damage has turned the kind into one that only recycled files have,
//! its reader neither moves on nor gives up, and the replica would hang at its start without a word.

use std::{
    fs::{self, File},
    io::{self, Read},
    os::unix::fs::FileExt,
    path::Path,
};

use super::open_error::OpenError;

/// Bytes of a block. Records are split into fragments that do not cross blocks.
pub(super) const BLOCK: usize = 32 << 10;
/// Bytes before each fragment: a CRC of 4, the length of 2, the kind of 1. Integers are little-endian.
pub(super) const HEADER: usize = 7;
/// Where the kind stands in the header.
const KIND: usize = 6;
/// The kinds of fragments that end a record: a whole one, and its last part.
pub(super) const FULL: u8 = 1;
pub(super) const LAST: u8 = 4;
/// The kinds of recycled files. We never recycle any.
const RECYCLED: [u8; 6] = [5, 6, 7, 8, 11, 131];
/// A kind that does not exist.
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

/// The length in a fragment's header.
pub(super) fn length(header: &[u8]) -> usize {
    usize::from(u16::from_le_bytes([header[4], header[5]]))
}

/// RocksDB's stored form of a CRC (`util/crc32c.h`). It avoids weak CRCs over bytes that contain CRCs.
pub(super) fn masked(crc: u32) -> u32 {
    crc.rotate_right(15).wrapping_add(0xa282_ead8)
}

/// Gives each damaged fragment that looks recycled an unknown kind, in the database `folder`. RocksDB then stops there as at any other
/// damage, and the mark tells whether something synced is lost.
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
    // After damage RocksDB looks for a record in the next block, so every block counts.
    for start in (0..file.metadata()?.len()).step_by(BLOCK) {
        block.clear();
        (&file).take(BLOCK as u64).read_to_end(&mut block)?;
        let mut at = 0;
        while let Some(fragment) = Fragment::read(&block, at) {
            at = fragment.end;
        }
        if block.get(at + KIND).is_some_and(|kind| RECYCLED.contains(kind)) {
            tracing::warn!("{} is damaged at byte {}", path.display(), start + at as u64);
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
