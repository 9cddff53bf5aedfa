//! Removes large obsolete files, namely old snapshots and WAL files, without delaying other writes.
//!
//! Some file systems free a gigabyte at once and make syncs of other files wait. While 800 MB were freed, four syncs in
//! a row took 42 to 87 ms each; while the WAL files of three replicas were freed, eight writes took 14 to 74 ms. So
//! files are truncated in pieces. A snapshot's reader holds a shared lock on the file. A locked file is not truncated,
//! and is freed when its last reader closes it.

use std::{
    fs::{self, File},
    io,
    os::unix::fs::MetadataExt,
    path::Path,
    thread,
    time::Duration,
};

use rustix::{
    fs::{FlockOperation, flock},
    io::Errno,
};

/// How many bytes of a file are freed in one step. A sync of another file may have to wait for one step.
const PIECE: u64 = 2 << 20;
/// The pause between two steps of freeing a file, so that other syncs can run.
const PAUSE: Duration = Duration::from_millis(2);

/// Opens a file for reading, with a shared lock that keeps [`remove`] from truncating the file.
///
/// # Errors
/// Returns `NotFound` if the file is missing or is being removed.
pub fn open(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    let locked = flock(&file, FlockOperation::NonBlockingLockShared);
    // Other locking errors are harmless: on a file system without locks, `remove` does not truncate files either.
    if locked == Err(Errno::WOULDBLOCK) || file.metadata()?.nlink() == 0 {
        let message = format!("{} has been replaced by a newer snapshot", path.display());
        return Err(io::Error::new(io::ErrorKind::NotFound, message));
    }
    Ok(file)
}

/// Removes a file, freeing its space in pieces, so the time grows with the file's size. A missing file is not an error:
/// building and installing a snapshot may overlap, and both remove older snapshots.
pub fn remove(path: &Path) -> io::Result<()> {
    let opened = File::options().write(true).open(path);
    // Unlink first, so that nobody else can open the file. Current readers hold its lock, and later readers fail to get
    // the lock.
    let file = match opened.and_then(|file| fs::remove_file(path).map(|()| file)) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    if flock(&file, FlockOperation::NonBlockingLockExclusive).is_err() {
        return Ok(());
    }
    let metadata = file.metadata()?;
    if metadata.nlink() > 0 {
        // The file has another hard link, so its contents must be kept.
        return Ok(());
    }
    let mut length = metadata.len();
    while length > PIECE {
        length -= PIECE;
        if file.set_len(length).is_err() {
            // The rest of the file is freed when the handle is closed.
            break;
        }
        thread::sleep(PAUSE);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A file of several pieces, and a handle without a lock that shows what happens to it.
    fn some_pieces(folder: &Path) -> (std::path::PathBuf, File) {
        let path = folder.join("1.snap");
        let file = File::create_new(&path).unwrap();
        file.set_len(3 * PIECE + 1).unwrap();
        (path, file)
    }

    #[test]
    fn an_unread_file_is_freed_in_pieces() {
        let folder = tempfile::tempdir().unwrap();
        let (path, seen) = some_pieces(folder.path());
        remove(&path).unwrap();
        assert!(!path.exists());
        assert_eq!(seen.metadata().unwrap().len(), 1, "the last piece is freed with the file");
    }

    #[test]
    fn a_file_with_another_name_stays_complete() {
        let folder = tempfile::tempdir().unwrap();
        let (path, seen) = some_pieces(folder.path());
        fs::hard_link(&path, folder.path().join("kept")).unwrap();
        remove(&path).unwrap();
        assert!(!path.exists());
        assert_eq!(seen.metadata().unwrap().len(), 3 * PIECE + 1);
    }

    #[test]
    fn a_file_that_is_being_read_stays_complete() {
        let folder = tempfile::tempdir().unwrap();
        let (path, seen) = some_pieces(folder.path());
        let _read = open(&path).unwrap();
        remove(&path).unwrap();
        assert!(!path.exists());
        assert_eq!(seen.metadata().unwrap().len(), 3 * PIECE + 1);
    }

    #[test]
    fn removing_a_missing_file_succeeds() {
        let folder = tempfile::tempdir().unwrap();
        remove(&folder.path().join("1.snap")).unwrap();
    }

    #[test]
    fn a_file_that_is_being_removed_cannot_be_opened() {
        let folder = tempfile::tempdir().unwrap();
        let (path, removes) = some_pieces(folder.path());
        flock(&removes, FlockOperation::NonBlockingLockExclusive).unwrap();
        assert_eq!(open(&path).unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
