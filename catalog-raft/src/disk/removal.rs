//! Removes large files that nothing needs any more: replaced snapshots and WAL files.
//!
//! Some file systems free a gigabyte at once, and syncs of other files wait for it: beside 800 MB four syncs in a row took 42 to 87 ms
//! each, and beside the WAL files of three replicas eight writes took 14 to 74 ms. So files are freed in pieces. A reader of a snapshot
//! holds a shared lock on it; such a file is freed at once, when its last reader closes it.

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

/// Bytes that are freed at once. A sync of another file may wait for them.
const PIECE: u64 = 2 << 20;
/// Between two pieces, so that other syncs can run.
const PAUSE: Duration = Duration::from_millis(2);

/// Opens a file for reading.
///
/// # Errors
/// `NotFound` also when it is being removed.
pub fn open(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    let locked = flock(&file, FlockOperation::NonBlockingLockShared);
    // On a file system without locks, files are not freed in pieces either.
    if locked == Err(Errno::WOULDBLOCK) || file.metadata()?.nlink() == 0 {
        let message = format!("{} has been replaced by a newer snapshot", path.display());
        return Err(io::Error::new(io::ErrorKind::NotFound, message));
    }
    Ok(file)
}

/// Removes a file, if it still exists: a snapshot may be built while another is installed, and both remove older ones. Takes longer the
/// larger the file is.
pub fn remove(path: &Path) -> io::Result<()> {
    let opened = File::options().write(true).open(path);
    // Without its name nobody else can open the file. Present readers hold the lock, and later ones will not get it.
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
        // It is kept under another name.
        return Ok(());
    }
    let mut length = metadata.len();
    while length > PIECE {
        length -= PIECE;
        if file.set_len(length).is_err() {
            // The rest is freed when this handle is closed.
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
