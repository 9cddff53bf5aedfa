//! Runs work in a simulation: inline on the only thread, with a random simulated delay for the disk. Compiled only with
//! the feature `simulation`, which no released program has.

use std::{
    cell::RefCell,
    collections::{BTreeMap, HashMap},
    io,
    ops::Range,
    path::{Path, PathBuf},
    time::Duration,
};

use rand::RngExt;
use tokio::{
    runtime::{self, Handle},
    sync::oneshot,
};

/// Whether this is a simulation, which does not use the machine's disk.
pub const IS_SIMULATED: bool = true;
/// How long a sync takes by default, in microseconds.
const SYNC_US: Range<u64> = 100..3_000;
/// How long file operations other than syncs take, in microseconds.
const WORK_US: Range<u64> = 20..2_000;

thread_local! {
    static SLOW: RefCell<BTreeMap<PathBuf, Duration>> = const { RefCell::new(BTreeMap::new()) };
    /// The data folder of each simulated host that has synced, keyed by the host's runtime.
    static FOLDERS: RefCell<HashMap<runtime::Id, PathBuf>> = RefCell::default();
}

/// Delays every later sync and other file operation of the replica with the data folder `dir` by `by`.
pub fn slow_syncs(dir: &Path, by: Duration) {
    SLOW.with_borrow_mut(|slow| slow.insert(dir.to_owned(), by));
}

/// Waits for the simulated duration of a sync.
pub(crate) async fn sync_time(dir: &Path) {
    FOLDERS.with_borrow_mut(|folders| _ = folders.entry(Handle::current().id()).or_insert_with(|| dir.to_owned()));
    disk_time(SYNC_US).await;
}

async fn disk_time(micros: Range<u64>) {
    let slow = FOLDERS
        .with_borrow(|folders| SLOW.with_borrow(|slow| slow.get(folders.get(&Handle::current().id())?).copied()));
    let micros = rand::rng().random_range(micros);
    tokio::time::sleep(slow.unwrap_or_default() + Duration::from_micros(micros)).await;
}

/// True half of the time.
pub(crate) fn coin_toss() -> bool {
    rand::random()
}

/// Runs `work` after a simulated disk delay.
pub async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    disk_time(WORK_US).await;
    Ok(work())
}

/// Always 1, because a simulation has a single thread.
pub fn parallelism() -> usize {
    1
}

/// Does nothing: the threads that are started this way maintain the machine's disk, which a simulation does not use.
pub fn spawn(_name: &str, _work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    Ok(())
}

/// Runs `task` on the simulation's runtime, like any other task.
pub fn spawn_apart(_name: &str, task: impl Future<Output = ()> + Send + 'static) -> io::Result<()> {
    tokio::spawn(task);
    Ok(())
}

pub fn spawn_low_priority(_name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    work();
    Ok(())
}

pub fn spawn_and_wait(_name: &str, _timeout: Duration, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    work();
    Ok(())
}

/// Runs `work` at once, and delivers its result after a simulated disk delay.
pub async fn spawn_until_ready<T: Send + 'static>(
    _name: &str,
    work: impl FnOnce(&dyn Fn()) -> T + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    let (done, result) = oneshot::channel();
    let made = work(&|| ());
    tokio::spawn(async move {
        disk_time(WORK_US).await;
        let _ = done.send(made);
    });
    Ok(result)
}

pub fn at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    work()
}
