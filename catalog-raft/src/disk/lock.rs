//! Locks a replica's folder for one process, before anything in it is changed.
//!
//! RocksDB's own lock comes too late: we look at its manifest before it opens the database. And it cannot be taken early: it belongs to the
//! process, and closing any handle of its file releases it.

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

/// The file's name in the replica's folder.
pub const FILE: &str = "lock";
/// The folder of the database in the replica's folder.
pub const DATABASE_FOLDER: &str = "db";
/// The name of RocksDB's lock file in the folder of its database.
pub(super) const DATABASE_FILE: &str = "LOCK";
/// How long a process that was killed may take to close its files, and how often that is looked at.
const CLOSES_WITHIN: Duration = Duration::from_secs(2);
const PAUSE: Duration = Duration::from_millis(50);

/// The lock. Released when this is dropped.
#[derive(Debug)]
pub(super) struct Lock(File);

impl Lock {
    /// Locks the replica's folder `dir`. Also refuses when a process of an older release, which lacks this lock, has the `database` open.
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
        // No other part of this process has it open: it would hold the lock above.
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

/// Whether a process has the replica's folder `dir` open, and keeps it open for a while: one that was killed may take a moment until it
/// has closed all files. Changes nothing there.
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
        // Released again when the file is closed.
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
