//! Locks a replica's data folder for one process, before anything in the folder is changed.
//!
//! RocksDB's own lock comes too late, because we repair the manifest before RocksDB opens the database. Nor can we take
//! that lock early: it belongs to the process, and closing any handle of its file releases it.

use std::{
    fs::File,
    io,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use rustix::{
    fs::{FlockOperation, flock},
    io::Errno,
    process::{Flock, FlockType, fcntl_getlk},
};

use crate::disk::OpenError;

/// The name of the lock file in the replica's data folder.
pub const FILE: &str = "lock";
/// The name of RocksDB's subfolder in the replica's data folder.
pub const DATABASE_FOLDER: &str = "db";
/// The name of RocksDB's lock file in the folder of its database.
pub(super) const DATABASE_FILE: &str = "LOCK";
/// How long a killed process may take to close its files. The lock is polled every [`PAUSE`] during that time.
const CLOSES_WITHIN: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(50);

/// The exclusive lock on a data folder. Released on drop.
#[derive(Debug)]
pub(super) struct Lock(File);

impl Lock {
    /// Locks the data folder `dir`. Also fails if a process without this lock has `database` open, such as an old
    /// replica that was not stopped for its upgrade: the repair of the manifest would damage its data.
    pub(super) fn take(dir: &Path, database: &Path) -> Result<Self, OpenError> {
        let path = dir.join(FILE);
        let file =
            File::options().write(true).create(true).truncate(false).open(&path).map_err(OpenError::io(&path))?;
        match flock(&file, FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => {}
            Err(Errno::WOULDBLOCK) => return Err(OpenError::Locked(database.to_owned())),
            Err(error) => return Err(OpenError::io(&path)(error.into())),
        }
        let lock = Self(file);
        let path = database.join(DATABASE_FILE);
        // Closing RocksDB's lock file here is safe: if this process had the database open, `flock` would have failed.
        if is_held(&path).map_err(OpenError::io(&path))? {
            return Err(OpenError::Locked(database.to_owned()));
        }
        Ok(lock)
    }
}

impl Drop for Lock {
    /// Unlocks explicitly: a child process that is just being started may hold a copy of the file handle.
    fn drop(&mut self) {
        let _ = flock(&self.0, FlockOperation::Unlock);
    }
}

/// Whether a process has the data folder `dir` open. Waits up to `CLOSES_WITHIN` before returning true, because a
/// killed process may take a moment to close its files. Changes nothing in the folder.
pub fn is_in_use(dir: &Path) -> io::Result<bool> {
    let until = Instant::now() + CLOSES_WITHIN;
    while is_open(dir)? {
        if Instant::now() >= until {
            return Ok(true);
        }
        thread::sleep(PAUSE);
    }
    Ok(false)
}

fn is_open(dir: &Path) -> io::Result<bool> {
    let is_locked = match File::open(dir.join(FILE)) {
        // The shared lock is released when the file is closed.
        Ok(file) => flock(&file, FlockOperation::NonBlockingLockShared) == Err(Errno::WOULDBLOCK),
        Err(error) if error.kind() == io::ErrorKind::NotFound => false,
        Err(error) => return Err(error),
    };
    Ok(is_locked || is_held(&dir.join(DATABASE_FOLDER).join(DATABASE_FILE))?)
}

/// Whether another process holds RocksDB's lock.
fn is_held(path: &Path) -> io::Result<bool> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(error),
    };
    Ok(fcntl_getlk(&file, &Flock::from(FlockType::WriteLock))?.is_some())
}
