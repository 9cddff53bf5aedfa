//! The destination of a backup. A file is first written as a temporary file (a draft) and then renamed. It may replace
//! only an earlier backup or an empty file.

use std::{
    fs::{self, DirBuilder, File, Metadata, Permissions},
    io::{self, IsTerminal},
    os::{
        fd::AsFd,
        unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt, PermissionsExt, fchown},
    },
    path::{Path, PathBuf},
    time::Duration,
};

use rustix::fs::{FlockOperation, flock};
use tempfile::NamedTempFile;

use super::unwritable;
use crate::{failure::Failure, output::note, privacy};

/// The prefix of a temporary backup file's name. [`DRAFT_RANDOM`] random characters follow it.
const DRAFT: &str = ".backup-";
const DRAFT_RANDOM: usize = 6;
/// An unlocked temporary file counts as abandoned once it has not changed for this long. The age is needed because
/// a file is unlocked for a moment after its creation.
const ABANDONED_AFTER: Duration = Duration::from_secs(10 * 60);
/// The most symbolic links to follow in a row. Linux has the same limit.
const MAX_LINKS: usize = 40;

pub(super) enum Target {
    StandardOutput(File),
    /// A pipe or a character device.
    Pipe(File),
    /// A regular file at this path. Symbolic links have already been resolved.
    File(PathBuf),
    /// A folder, in which the backup is named after its time and revision.
    Folder(PathBuf),
}

impl Target {
    /// Determines whether `path` is a file, a folder or a stream. If `keeps` is set (a `--keep` option was given),
    /// `path` must be a folder.
    pub fn of(path: &Path, keeps: bool) -> Result<Self, Failure> {
        let is_dash = path.as_os_str() == "-";
        if keeps && (is_dash || (path.exists() && !path.is_dir())) {
            let shown = path.display();
            return Err(Failure::usage(format_args!("--keep needs a folder, and {shown} is not one: name a folder")));
        }
        if !is_dash && (keeps || path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/")) {
            return Ok(Self::Folder(path.to_owned()));
        }
        match Self::file_or_stream(path).map_err(|error| unwritable(path, &error))? {
            Self::StandardOutput(file) | Self::Pipe(file) if file.is_terminal() => {
                Err(Failure::usage("a backup is binary: send it through a pipe, or name a folder"))
            }
            target => Ok(target),
        }
    }

    fn file_or_stream(path: &Path) -> io::Result<Self> {
        let stdout = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        let own = stdout.metadata()?;
        let found = path.metadata().ok();
        // Treat a path such as /dev/stdout like `-`, so that the summary is not appended to the backup.
        if path.as_os_str() == "-" || found.as_ref().is_some_and(|it| (it.dev(), it.ino()) == (own.dev(), own.ino())) {
            return Ok(Self::StandardOutput(stdout));
        }
        if found.is_some_and(|it| it.file_type().is_fifo() || it.file_type().is_char_device()) {
            return File::options().write(true).open(path).map(Self::Pipe);
        }
        replaceable(path)?;
        // Resolve symbolic links by hand: `canonicalize` fails on a link to a file that does not exist yet.
        let mut path = path.to_owned();
        for _ in 0..MAX_LINKS {
            let Ok(next) = path.read_link() else { break };
            path = parent(&path).join(next);
        }
        Ok(Self::File(path))
    }

    /// Whether the target is a pipe, a device or standard output, where written bytes cannot be discarded.
    pub fn is_stream(&self) -> bool {
        matches!(self, Self::StandardOutput(_) | Self::Pipe(_))
    }

    /// Opens the target. Returns the handle to write to and, unless the target is a stream, the temporary file behind
    /// it. Only its owner can read that file, because it contains all customers' data.
    pub fn open(&self) -> io::Result<(File, Option<NamedTempFile>)> {
        let folder = match self {
            Self::StandardOutput(file) | Self::Pipe(file) => {
                privacy::protect(file);
                return Ok((file.try_clone()?, None));
            }
            Self::File(file) => parent(file),
            Self::Folder(folder) => folder,
        };
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        for path in fs::read_dir(folder)?.flatten().map(|entry| entry.path()) {
            if is_abandoned_draft(&path) && fs::remove_file(&path).is_ok() {
                note(format_args!("removed {}, left by a backup that was killed", path.display()));
            }
        }
        let draft = tempfile::Builder::new().prefix(DRAFT).rand_bytes(DRAFT_RANDOM).tempfile_in(folder)?;
        // Ignore a failure to lock: on a file system without locks, no temporary file is ever treated as abandoned.
        let _ = flock(&draft, FlockOperation::NonBlockingLockExclusive);
        Ok((draft.as_file().try_clone()?, Some(draft)))
    }
}

/// Syncs a complete temporary file (`draft`), and renames it to `path`.
pub(super) fn publish(draft: NamedTempFile, path: &Path) -> io::Result<()> {
    let old = replaceable(path)?;
    if let Some(old) = &old {
        // Keep the replaced file's owner and mode, so that whoever collects the backup can still read it. But never
        // grant access to all users, or to the group of a file that was empty.
        let mode = if old.len() == 0 { 0o600 } else { old.mode() & 0o660 };
        let kept = fchown(&draft, Some(old.uid()), Some(old.gid()))
            .and_then(|()| draft.as_file().set_permissions(Permissions::from_mode(mode)));
        if let Err(error) = kept {
            note(format_args!("check the owner and mode of {}, which could not be kept: {error}", path.display()));
        }
    }
    draft.as_file().sync_all()?;
    draft.persist(path)?;
    File::open(parent(path))?.sync_all()?;
    if let Some(old) = old {
        let what = if old.len() == 0 { "empty file" } else { "earlier backup" };
        note(format_args!("replaced the {what} {}", path.display()));
    }
    Ok(())
}

/// Locks `folder` against concurrent backups until the returned file is dropped. Does nothing on a file system without
/// locks.
pub(super) fn lock(folder: &Path) -> io::Result<File> {
    let folder = File::open(folder)?;
    let _ = flock(&folder, FlockOperation::LockExclusive);
    Ok(folder)
}

/// Returns the metadata of the backup or empty file at `path`, or `None` if nothing is there. Anything else at `path`
/// must not be replaced, and is an error.
fn replaceable(path: &Path) -> io::Result<Option<Metadata>> {
    match path.metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
        Ok(old) if old.is_file() && (old.len() == 0 || snapshot_file::Reader::new(File::open(path)?).is_ok()) => {
            Ok(Some(old))
        }
        Ok(_) => Err(io::Error::new(io::ErrorKind::AlreadyExists, "it exists, and is not a backup")),
    }
}

fn is_abandoned_draft(path: &Path) -> bool {
    let random = path.file_name().and_then(|name| name.to_str()?.strip_prefix(DRAFT));
    let age = || replaceable(path).ok()??.modified().ok()?.elapsed().ok();
    random.is_some_and(|random| random.len() == DRAFT_RANDOM)
        && age().is_some_and(|age| age > ABANDONED_AFTER)
        && File::open(path).is_ok_and(|file| flock(file, FlockOperation::NonBlockingLockShared).is_ok())
}

fn parent(file: &Path) -> &Path {
    file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn a_redirected_backup_and_a_new_folder_are_private() {
        let folder = tempfile::tempdir().unwrap();
        let mode = |name: &str| folder.path().join(name).metadata().unwrap().mode() & 0o777;
        let redirected = File::create(folder.path().join("file")).unwrap();
        redirected.set_permissions(Permissions::from_mode(0o644)).unwrap();
        Target::StandardOutput(redirected).open().unwrap();
        Target::Folder(folder.path().join("new")).open().unwrap();
        assert_eq!([mode("file"), mode("new")], [0o600, 0o700]);
    }

    #[test]
    fn only_abandoned_drafts_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let target = Target::Folder(folder.path().to_owned());
        let in_use = target.open().unwrap().1.unwrap();
        let [abandoned, foreign, recent] = [(".backup-a1B2c3", ""), (".backup-config", "mine"), (".backup-d4E5f6", "")]
            .map(|(name, text)| {
                fs::write(folder.path().join(name), text).unwrap();
                folder.path().join(name)
            });
        for old in [in_use.path(), &abandoned, &foreign] {
            File::open(old).unwrap().set_modified(SystemTime::now() - Duration::from_secs(3600)).unwrap();
        }
        target.open().unwrap();
        assert_eq!([in_use.path(), &abandoned, &foreign, &recent].map(Path::exists), [true, false, true, true]);
    }
}
