//! Replaces a file's contents and keeps its owner, mode, ACL and links, so that everyone who could read it still can.

use std::{
    fs::{self, File, Metadata, Permissions},
    io::{self, ErrorKind, Seek, Write},
    os::unix::fs::{MetadataExt, PermissionsExt, fchown},
    path::{Path, PathBuf},
};

use rustix::fs::{XattrFlags, fremovexattr, fsetxattr, getxattr};
use tempfile::TempPath;

/// The maximum number of symbolic links to follow, as in Linux.
const MAX_LINKS: usize = 40;
/// The name of the extended attribute that holds a file's ACL, as written by `setfacl`.
const ACL: &str = "system.posix_acl_access";
/// The maximum size of an extended attribute in Linux.
const MAX_ACL_BYTES: usize = 64 << 10;

/// Replaces the contents of `path`: see [`Replacement`].
pub fn replace(path: &Path, contents: impl AsRef<[u8]>, mode_if_new: u32) -> io::Result<()> {
    let mut replacement = Replacement::begin(path, mode_if_new)?;
    replacement.write_all(contents.as_ref())?;
    replacement.commit()
}

/// Writes the new contents of a file to a temporary file, which is removed unless it is committed.
///
/// The commit is an atomic rename. Where a rename would lose something, the file is overwritten in place instead: if it
/// has hard links, is a mount point, or has an owner that this user cannot assign. Pipes and devices are written
/// directly.
#[derive(Debug)]
pub struct Replacement {
    file: File,
    target: PathBuf,
    draft: Option<TempPath>,
    in_place: bool,
}

impl Replacement {
    /// Starts replacing the file at `path`. If it does not exist yet, it gets `mode_if_new`, masked by the umask.
    pub fn begin(path: &Path, mode_if_new: u32) -> io::Result<Self> {
        let old = unless_missing(fs::metadata(path))?;
        if old.as_ref().is_some_and(|old| !old.is_file()) {
            let file = File::options().write(true).open(path)?;
            return Ok(Self { file, target: path.to_owned(), draft: None, in_place: true });
        }
        let target = follow_links(path)?;
        let mode = Permissions::from_mode(if old.is_some() { 0o600 } else { mode_if_new });
        let (file, draft) = tempfile::Builder::new().permissions(mode).tempfile_in(folder_of(&target))?.into_parts();
        let in_place = old.is_some_and(|old| old.nlink() > 1 || copy_access(&target, &old, &file).is_err());
        Ok(Self { file, target, draft: Some(draft), in_place })
    }

    /// The open file to which the new contents are written.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// Replaces the file's old contents with the new contents, and syncs them to disk.
    pub fn commit(mut self) -> io::Result<()> {
        let Some(mut draft) = self.draft.take() else { return Ok(()) };
        self.file.sync_all()?;
        if !self.in_place {
            match draft.persist(&self.target) {
                Ok(()) => return File::open(folder_of(&self.target))?.sync_all(),
                Err(failed) if failed.error.kind() == ErrorKind::ResourceBusy => draft = failed.path,
                Err(failed) => return Err(failed.error),
            }
        }
        // Overwrite without truncating first, so that no reader sees an empty file.
        let mut target = File::options().write(true).open(&self.target)?;
        self.file.rewind()?;
        let copied = io::copy(&mut self.file, &mut target).and_then(|length| target.set_len(length));
        copied.and_then(|()| target.sync_all()).map_err(|error| match draft.keep() {
            Ok(kept) => io::Error::new(error.kind(), format!("{error}; the new contents are in {}", kept.display())),
            Err(_) => error,
        })
    }
}

impl Write for Replacement {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Follows symbolic links from `path` to the final absolute path. Unlike [`fs::canonicalize`], the target need not
/// exist.
pub fn follow_links(path: &Path) -> io::Result<PathBuf> {
    let mut path = std::path::absolute(path)?;
    for _ in 0..=MAX_LINKS {
        let Ok(next) = fs::read_link(&path) else { return Ok(path) };
        path = folder_of(&path).join(next);
    }
    Err(rustix::io::Errno::LOOP.into())
}

/// Turns the "not found" error of a file operation into `None`, and keeps every other error.
pub fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Gives `new` the owner, ACL and mode of the file at `path`, whose metadata is `old`.
pub fn copy_access(path: &Path, old: &Metadata, new: &File) -> io::Result<()> {
    fchown(new, Some(old.uid()), Some(old.gid()))?;
    let mut acl = vec![0_u8; MAX_ACL_BYTES];
    if let Ok(length) = getxattr(path, ACL, &mut acl[..]) {
        fsetxattr(new, ACL, &acl[..length], XattrFlags::empty())?;
    } else {
        // The old file has no ACL, so remove any ACL that the new file inherited from its folder.
        let _ = fremovexattr(new, ACL);
    }
    new.set_permissions(old.permissions())
}

fn folder_of(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{chown, symlink};

    use rustix::{
        fs::{CWD, Mode, mkfifoat},
        process::{Gid, geteuid, getgroups},
    };

    use super::*;

    #[test]
    fn owner_mode_and_links_are_kept() {
        let folder = tempfile::tempdir().unwrap();
        let [real, soft, hard] = ["real", "soft", "hard"].map(|name| folder.path().join(name));
        let access = || real.metadata().map(|file| (file.uid(), file.gid(), file.mode() & 0o777)).unwrap();
        symlink("real", &soft).unwrap();
        replace(&soft, "first", 0o600).unwrap();
        assert_eq!(access().2, 0o600);

        let owner = geteuid().is_root().then_some(4711);
        chown(&real, owner, owner.or(getgroups().unwrap().pop().map(Gid::as_raw))).unwrap();
        fs::set_permissions(&real, Permissions::from_mode(0o640)).unwrap();
        let (before, reader) = (access(), File::open(&real).unwrap());
        replace(&soft, "second", 0o600).unwrap();
        assert_eq!((access(), fs::read_to_string(&real).unwrap()), (before, "second".into()));
        assert_eq!(io::read_to_string(reader).unwrap(), "first", "the replacement is atomic");

        fs::hard_link(&real, &hard).unwrap();
        replace(&soft, "3rd", 0o600).unwrap();
        Replacement::begin(&soft, 0o600).unwrap().write_all(b"abandoned").unwrap();
        assert_eq!((access(), fs::read_to_string(&hard).unwrap()), (before, "3rd".into()));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3, "no draft is left");
    }

    #[test]
    fn a_pipe_is_written_through() {
        let folder = tempfile::tempdir().unwrap();
        let pipe = folder.path().join("pipe");
        mkfifoat(CWD, &pipe, Mode::RWXU).unwrap();
        let path = pipe.clone();
        let reader = std::thread::spawn(|| fs::read_to_string(path));
        replace(&pipe, "text", 0o600).unwrap();
        assert!(!pipe.is_file());
        assert_eq!(reader.join().unwrap().unwrap(), "text");
    }
}
