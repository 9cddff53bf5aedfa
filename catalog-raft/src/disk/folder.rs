//! Lists a replica's files, and checks that its data folder is writable and is not deleted, moved or replaced.

use std::{
    collections::BTreeSet,
    fs, io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use rustix::{
    fs::{Access, AtFlags, CWD, accessat},
    io::Errno,
    process::{getegid, geteuid},
};

use super::{
    OpenError,
    lock::{DATABASE_FILE, DATABASE_FOLDER},
};

/// The files directly in `folder` that have this extension.
pub fn files_with_extension(folder: &Path, extension: &str) -> io::Result<BTreeSet<PathBuf>> {
    let mut paths = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<BTreeSet<_>>>()?;
    paths.retain(|path| path.extension().is_some_and(|found| found == extension));
    Ok(paths)
}

/// Fails if the current user cannot write `dir`, or anything at or below the entries `names` in `dir`. A replica that
/// once ran as root leaves unwritable files, and most of them would cause an error only much later.
pub fn check_writable(dir: &Path, names: &[&str]) -> Result<(), OpenError> {
    let found = is_denied(dir).then(|| dir.to_owned());
    match found.or_else(|| names.iter().find_map(|name| first_denied(&dir.join(name)))) {
        None => Ok(()),
        Some(path) => Err(OpenError::NotWritable {
            path,
            dir: dir.to_owned(),
            user: geteuid().as_raw(),
            group: getegid().as_raw(),
        }),
    }
}

fn first_denied(path: &Path) -> Option<PathBuf> {
    if is_denied(path) {
        return Some(path.to_owned());
    }
    fs::read_dir(path).ok()?.flatten().find_map(|entry| first_denied(&entry.path()))
}

/// Whether read or write access to `path` is denied. Other errors are left to the code that opens the file.
fn is_denied(path: &Path) -> bool {
    accessat(CWD, path, Access::READ_OK | Access::WRITE_OK, AtFlags::EACCESS) == Err(Errno::ACCESS)
}

/// Detects that the folder of an open database was deleted, moved or replaced. Open files outlive their names, so
/// writes and syncs would keep succeeding, but the data would be missing at the next start.
#[derive(Debug)]
pub(super) struct Anchor {
    /// A file that RocksDB keeps open, so that no other file gets its inode.
    path: PathBuf,
    inode: u64,
}

impl Anchor {
    pub(super) fn of(dir: &Path) -> io::Result<Self> {
        let path = dir.join(DATABASE_FOLDER).join(DATABASE_FILE);
        Ok(Self { inode: fs::metadata(&path)?.ino(), path })
    }

    pub(super) fn is_lost(&self) -> bool {
        use io::ErrorKind::{NotADirectory, NotFound, StaleNetworkFileHandle};
        match fs::metadata(&self.path) {
            Ok(found) => found.ino() != self.inode,
            Err(error) => matches!(error.kind(), NotFound | NotADirectory | StaleNetworkFileHandle),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Db;

    #[test]
    fn a_folder_that_is_moved_or_replaced_is_lost() {
        let root = tempfile::tempdir().unwrap();
        let [dir, aside] = ["replica", "aside"].map(|name| root.path().join(name));
        let _db = Db::open(&dir).unwrap();
        let anchor = Anchor::of(&dir).unwrap();
        assert!(!anchor.is_lost());
        fs::rename(&dir, &aside).unwrap();
        assert!(anchor.is_lost());
        fs::create_dir_all(dir.join(DATABASE_FOLDER)).unwrap();
        fs::write(&anchor.path, "").unwrap();
        assert!(anchor.is_lost(), "the open files do not write to the new folder");
    }
}
