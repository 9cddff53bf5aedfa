//! Repairs the end of RocksDB's manifest after a power failure.
//!
//! RocksDB appends a record to its manifest, syncs it, and only then acts on it. If power fails before the sync, the
//! file may have its new length while the new bytes read as zeros (a hole). RocksDB treats a record that ends in a hole
//! as corruption and refuses to open. But it has not acted on that record yet, so the database is intact without it.
//! Any other corrupt record may have been synced and acted on, and remains an error.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use super::fragments::{BLOCK, FULL, Fragment, HEADER, LAST, length};
use crate::disk::OpenError;

/// The minimum number of trailing zeros that count as unwritten data. No valid manifest record ends in that many,
/// because its fields are short and each has a tag.
const HOLE: usize = 8;

#[derive(Debug, PartialEq, Eq)]
enum End {
    /// The manifest ends with a complete record, or with a truncated record, which RocksDB ignores.
    Sound,
    /// The manifest's last record ends in unwritten zeros. The complete records end at this offset.
    Hole(usize),
    /// The record at this offset was written but is corrupt.
    Damaged(usize),
}

/// Removes the last record of the manifest in the database `folder` if a power failure left that record unwritten.
pub fn cut_hole(folder: &Path) -> Result<(), OpenError> {
    let Some(path) = current(folder)? else { return Ok(()) };
    let bytes = fs::read(&path).map_err(OpenError::io(&path))?;
    let end = match end(&bytes) {
        End::Sound => return Ok(()),
        End::Damaged(at) => return Err(OpenError::damaged(&path, format!("its record at byte {at} is damaged"))),
        End::Hole(end) => end,
    };
    let cut = || -> io::Result<()> {
        let file = File::options().write(true).open(&path)?;
        file.set_len(end as u64)?;
        file.sync_all()
    };
    cut().map_err(OpenError::io(&path))?;
    tracing::warn!(
        file = %path.display(),
        bytes = bytes.len() - end,
        "power failed before the end of the manifest was written: removed it, nothing depends on it"
    );
    Ok(())
}

/// The current manifest, if the database has one.
fn current(folder: &Path) -> Result<Option<PathBuf>, OpenError> {
    let pointer = folder.join("CURRENT");
    let name = match fs::read_to_string(&pointer) {
        Ok(name) => name,
        // If the name in `CURRENT` is not UTF-8, leave the error to RocksDB.
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => return Ok(None),
        Err(error) => return Err(OpenError::io(&pointer)(error)),
    };
    let path = folder.join(name.trim_end());
    Ok((name.starts_with("MANIFEST-") && path.is_file()).then_some(path))
}

fn end(bytes: &[u8]) -> End {
    // `end` is the offset after the last complete record, and `at` the offset after the last complete fragment.
    let mut end = 0;
    let mut at = 0;
    loop {
        // The rest of a block that is too short for a header is filled with zeros.
        let left = BLOCK - at % BLOCK;
        if left < HEADER {
            at += left;
        }
        let Some(fragment) = Fragment::read(bytes, at) else { break };
        at = fragment.end;
        if matches!(fragment.kind, FULL | LAST) {
            end = at;
        }
    }
    let Some(header) = bytes.get(at..at + HEADER) else { return End::Sound };
    let declared_end = at + HEADER + length(header);
    // The zeros explain the corrupt fragment only if they begin inside it. Earlier corruption has another cause.
    let hole = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    if bytes.len() - hole >= HOLE && hole < declared_end {
        End::Hole(end)
    } else if declared_end > bytes.len() {
        End::Sound
    } else {
        End::Damaged(at)
    }
}

#[cfg(test)]
#[path = "manifest_tests.rs"]
mod tests;
