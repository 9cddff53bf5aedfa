//! Monitors the free disk space, and keeps a reserve file that is released for Raft's writes when the disk fills up.
//!
//! As space runs out, the replica degrades in steps. First it starts no snapshot, proposes no command and hands the
//! leadership to a replica with space ([`Space::is_low`]). Then it accepts no more entries from the leader
//! ([`Space::is_out`]). Finally, writes block instead of failing. Votes, heartbeats and reads continue, and everything
//! resumes once there is space. A write that still hits the full disk ends the process (`db.rs`).
//!
//! A lack of inodes takes the first two steps too. It never blocks a write, because only a new file needs an inode.

use std::{
    fmt, fs, io,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, PoisonError, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    thread,
    time::Duration,
};

use rustix::fs::{FallocateFlags, fallocate, statvfs};

use super::mutex::{block, is_crowded};
use crate::threads;

const MIB: u64 = 1 << 20;
/// The size of the reserve file: enough for flushing the write buffers, for elections, and for work that was in
/// progress when space ran out.
const RESERVE: u64 = 64 * MIB;
/// Below this much free space, not counting the reserve file, the replica proposes no commands.
const LOW: u64 = 64 * MIB;
/// The free space at which proposals resume. Higher than [`LOW`], so that a compaction does not switch them on and off.
const RESUME: u64 = 96 * MIB;
/// Below this much free space, the reserve file is released. If that has already happened, the replica accepts no more
/// log entries.
const OUT: u64 = 24 * MIB;
/// Below this much free space, writes block, because RocksDB could run out of space in the middle of a write.
const LAST: u64 = 4 * MIB;
/// Above this much free space, a write skips its own measurement: no disk fills this much between two periodic checks.
const PLENTY: u64 = 4096 * MIB;
/// The free space that one free inode counts as. RocksDB needs a few dozen new files to flush all write buffers.
const INODE_BYTES: u64 = MIB / 4;
/// How often the free space is measured.
const CHECK: Duration = Duration::from_millis(100);
/// The name of the reserve file in the replica's data folder.
pub const FILE: &str = "reserve";

/// Tracks the free space on the disk of a replica's data folder. Shared by all code that writes to the folder.
#[derive(Debug)]
pub struct Space {
    dir: PathBuf,
    free: AtomicU64,
    /// `u64::MAX` if the file system has no fixed number of inodes.
    free_inodes: AtomicU64,
    low: AtomicBool,
    out: AtomicBool,
    may_wait: AtomicBool,
    reserve: Mutex<Reserve>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reserve {
    /// The disk is not monitored: tools and tests need no reserve.
    Unused,
    Held,
    Released,
    /// The file system cannot reserve space.
    Impossible,
}

impl Space {
    /// Creates the tracker for the folder `dir`. It assumes plenty of space until the first measurement.
    pub(super) fn new(dir: &Path) -> Arc<Self> {
        Arc::new(Self {
            dir: dir.to_owned(),
            free: AtomicU64::new(u64::MAX),
            free_inodes: AtomicU64::new(u64::MAX),
            low: AtomicBool::new(false),
            out: AtomicBool::new(false),
            may_wait: AtomicBool::new(true),
            reserve: Mutex::new(Reserve::Unused),
        })
    }

    /// Allocates the reserve file, and starts a thread that measures the free space every 100 ms until `self` is
    /// dropped.
    pub fn watch(self: &Arc<Self>) -> io::Result<()> {
        // A simulation does not use the machine's disk.
        if threads::IS_SIMULATED {
            return Ok(());
        }
        *self.reserve.lock().unwrap_or_else(PoisonError::into_inner) = Reserve::Released;
        Self::release_reserve(&self.dir);
        self.low.store(true, Relaxed);
        self.check(true);
        if self.is_low() {
            tracing::warn!("{self}: writes are refused until there is enough space");
        }
        let watched = Arc::downgrade(self);
        threads::spawn("space", move || keep_checking(&watched))
    }

    /// Deletes the reserve file that an earlier process has left in `dir`.
    pub fn release_reserve(dir: &Path) {
        let _ = fs::remove_file(dir.join(FILE));
    }

    /// Whether free space is so low that no new work should start: the rest is needed for work in progress.
    pub fn is_low(&self) -> bool {
        self.low.load(Relaxed)
    }

    pub(super) fn is_low_now(&self) -> bool {
        if *self.reserve.lock().unwrap_or_else(PoisonError::into_inner) != Reserve::Unused {
            self.check(false);
        }
        self.is_low()
    }

    /// Makes an unmonitored disk count as almost full.
    #[cfg(test)]
    pub(super) fn pretend_low(&self) {
        self.low.store(true, Relaxed);
    }

    /// A disk that always counts as full: measuring a folder that does not exist keeps the last value, here 0.
    #[cfg(test)]
    fn full() -> Arc<Self> {
        let space = Self::new(Path::new(""));
        space.free.store(0, Relaxed);
        *space.reserve.lock().unwrap() = Reserve::Released;
        space
    }

    /// Whether the disk is too full even to accept log entries from the leader.
    pub fn is_out(&self) -> bool {
        self.out.load(Relaxed)
    }

    /// Whether a file of `bytes` bytes fits on the disk and leaves enough space for normal operation.
    pub fn has_room_for(&self, bytes: u64) -> bool {
        !self.is_low() && self.free.load(Relaxed) >= LOW.saturating_add(bytes)
    }

    /// The free bytes at the last measurement, not counting the reserve file.
    pub fn free(&self) -> u64 {
        self.free.load(Relaxed)
    }

    /// The free inodes at the last measurement. `None` if the file system has no fixed number of them.
    pub fn free_inodes(&self) -> Option<u64> {
        Some(self.free_inodes.load(Relaxed)).filter(|inodes| *inodes != u64::MAX)
    }

    /// Measures the disk of `dir`, and says what it lacks after an operation has failed with "no space left".
    pub fn lack_of(dir: &Path) -> &'static str {
        // The folder itself is missing if there was no inode for it.
        let space = Self::new(dir.ancestors().find(|folder| folder.exists()).unwrap_or(Path::new(".")));
        space.free.store(space.measure(), Relaxed);
        if space.lacks_inodes() { "the disk has no free inodes" } else { "the disk is full" }
    }

    /// Whether the disk is short of inodes and not of bytes. Some file systems make inodes from free bytes.
    fn lacks_inodes(&self) -> bool {
        self.inode_bytes() < RESUME && self.free() >= RESUME
    }

    fn inode_bytes(&self) -> u64 {
        self.free_inodes.load(Relaxed).saturating_mul(INODE_BYTES)
    }

    /// Stops writes from waiting for disk space: each write then succeeds or ends the process. A waiting write could
    /// otherwise keep a shutdown from starting.
    pub fn stop_waiting(&self) {
        self.may_wait.store(false, Relaxed);
    }

    /// Blocks while the disk is almost full, which happens only after the reserve is used up too. Until then, votes and
    /// heartbeats are not delayed.
    pub(super) fn wait_for_some(&self) {
        if self.free() > PLENTY || *self.reserve.lock().unwrap_or_else(PoisonError::into_inner) == Reserve::Unused {
            return;
        }
        let mut is_logged = false;
        while self.check(false) < LAST && self.may_wait.load(Relaxed) && !is_crowded() {
            if !is_logged {
                tracing::error!("{self}: a write waits until there is space again");
                is_logged = true;
            }
            block(|| thread::sleep(CHECK));
        }
        if is_logged {
            tracing::info!("{self}: the write continues");
        }
    }

    /// Measures and returns the free space. Releases the reserve file if space is short, and allocates it again if
    /// there is enough space and `may_take` is true.
    fn check(&self, may_take: bool) -> u64 {
        let mut reserve = self.reserve.lock().unwrap_or_else(PoisonError::into_inner);
        let mut free = self.measure();
        if *reserve == Reserve::Held && free < OUT {
            match fs::remove_file(self.dir.join(FILE)) {
                Ok(()) => *reserve = Reserve::Released,
                Err(error) => tracing::error!("cannot delete the disk space reserve `{FILE}`: {error}: check the disk"),
            }
            free = self.measure();
        } else if *reserve == Reserve::Released && may_take && free >= RESERVE + RESUME && self.inode_bytes() >= RESUME
        {
            *reserve = take_reserve(&self.dir.join(FILE));
            free = self.measure();
        }
        self.free.store(free, Relaxed);
        let room = free.min(self.inode_bytes());
        self.out.store(room < OUT, Relaxed);
        let enough = if self.is_low() { RESUME } else { LOW };
        let low = room < enough || *reserve == Reserve::Released;
        drop(reserve);
        if self.low.swap(low, Relaxed) != low {
            if low {
                tracing::warn!("{self}: writes are refused");
            } else {
                tracing::info!("{self}: there is enough space");
            }
        }
        free
    }

    /// Records the free inodes, and returns the free bytes. If the file system does not report them, the last values
    /// stay; should those be too high, writes will fail.
    fn measure(&self) -> u64 {
        let Ok(found) = statvfs(&self.dir) else { return self.free() };
        self.free_inodes.store(if found.f_files == 0 { u64::MAX } else { found.f_favail }, Relaxed);
        found.f_bavail.saturating_mul(found.f_frsize)
    }
}

impl fmt::Display for Space {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dir = self.dir.display();
        if self.is_low() && self.lacks_inodes() {
            let left = self.free_inodes.load(Relaxed);
            write!(f, "the disk is out of inodes: delete files on that of {dir} (see df -i), {left} inodes are left")
        } else if self.is_low() {
            write!(f, "the disk is full: free space on that of {dir}, {} MiB are left", self.free() / MIB)
        } else {
            write!(f, "{} MiB are free on the disk of {dir}", self.free() / MIB)
        }
    }
}

impl Drop for Space {
    fn drop(&mut self) {
        if *self.reserve.get_mut().unwrap_or_else(PoisonError::into_inner) == Reserve::Held {
            // If the removal fails, the next start removes the reserve file.
            let _ = fs::remove_file(self.dir.join(FILE));
        }
    }
}

fn keep_checking(watched: &Weak<Space>) {
    while let Some(space) = watched.upgrade() {
        space.check(true);
        drop(space);
        thread::sleep(CHECK);
    }
}

fn take_reserve(path: &Path) -> Reserve {
    let file = fs::File::options().write(true).create(true).truncate(false).open(path);
    let taken = file.and_then(|file| Ok(fallocate(&file, FallocateFlags::empty(), 0, RESERVE)?));
    match taken {
        Ok(()) => Reserve::Held,
        Err(error) => {
            let _ = fs::remove_file(path);
            match error.kind() {
                // Other processes have used the space since it was measured, or a quota is lower. The next check
                // retries.
                io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Reserve::Released,
                _ => {
                    tracing::warn!(
                        "no space can be reserved at {}: {error}: running without a reserve",
                        path.display()
                    );
                    Reserve::Impossible
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::mutex::{MAX_WAITERS, lock_beside_writes};

    #[test]
    fn a_write_stops_waiting_at_a_shutdown_or_when_threads_pile_up() {
        static HELD: Mutex<()> = Mutex::new(());
        let _writing = HELD.lock().unwrap();
        let pile_up =
            |_: &Space| (0..MAX_WAITERS).for_each(|_| drop(thread::spawn(|| drop(lock_beside_writes(&HELD)))));
        for end in [Space::stop_waiting as fn(&Space), pile_up] {
            let space = Space::full();
            thread::scope(|scope| {
                let write = scope.spawn(|| space.wait_for_some());
                thread::sleep(CHECK * 2);
                assert!(!write.is_finished());
                end(&space);
            });
        }
    }

    #[test]
    fn an_unwatched_disk_has_plenty_and_no_reserve() {
        let dir = tempfile::tempdir().unwrap();
        let space = Space::new(dir.path());
        space.wait_for_some();
        assert!(!space.is_low() && !space.is_out() && space.has_room_for(1 << 40));
        assert!(!dir.path().join(FILE).exists());
    }

    #[test]
    fn the_reserve_is_taken_and_released() {
        let dir = tempfile::tempdir().unwrap();
        let space = Space::new(dir.path());
        space.watch().unwrap();
        assert!(!space.is_low(), "the disk of this machine is nearly full: {space}");
        assert_eq!(fs::metadata(dir.path().join(FILE)).unwrap().len(), RESERVE);
        assert!(!space.has_room_for(u64::MAX));
        drop(space);
        // The checking thread may hold the space a moment longer.
        let gone = (0..100).any(|_| {
            thread::sleep(CHECK);
            !dir.path().join(FILE).exists()
        });
        assert!(gone, "the reserve outlives its owner");
    }
}
