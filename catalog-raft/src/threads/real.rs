//! Runs work on operating system threads.

use std::{io, num::NonZero, sync::mpsc, thread, time::Duration};

use server_kit::priority;
use tokio::{sync::oneshot, task::spawn_blocking, time::timeout};

/// Whether this is a simulation.
pub const IS_SIMULATED: bool = false;

/// How often unfinished blocking work makes sure that a thread has been started for it.
const RETRY_START: Duration = Duration::from_secs(1);

/// Runs `work` on tokio's pool for blocking tasks. If no thread can be started, the work waits until one can.
pub async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let mut task = spawn_blocking(work);
    loop {
        match timeout(RETRY_START, &mut task).await {
            Ok(result) => return Ok(result?),
            // tokio tries again to start a thread only when it gets another task.
            Err(_) => drop(spawn_blocking(|| ())),
        }
    }
}

/// How many threads can run at once.
pub fn parallelism() -> usize {
    thread::available_parallelism().map_or(1, NonZero::get)
}

/// Starts a thread for `work`.
pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    thread::Builder::new().name(name.to_owned()).spawn(work).map(drop)
}

/// Runs `task` on a dedicated thread and runtime, where no other task can delay it.
pub fn spawn_apart(name: &str, task: impl Future<Output = ()> + Send + 'static) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    spawn(name, move || runtime.block_on(task))
}

/// Starts a thread of low priority for `work`.
pub fn spawn_low_priority(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    spawn(name, || {
        priority::lower();
        work();
    })
}

/// Starts a thread for `work`, and returns when it is done, or after `timeout`.
pub fn spawn_and_wait(name: &str, timeout: Duration, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let (done, is_done) = mpsc::channel::<()>();
    spawn(name, move || {
        work();
        drop(done);
    })?;
    // Nothing is ever sent: this returns when the sender is dropped, or at the timeout.
    let _ = is_done.recv_timeout(timeout);
    Ok(())
}

/// Starts a thread for `work`, and waits until `work` calls the function that it is given. Returns a receiver for the
/// result. After that call, the thread runs at low priority.
pub async fn spawn_until_ready<T: Send + 'static>(
    name: &str,
    work: impl FnOnce(&dyn Fn()) -> T + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    let (ready, mut is_ready) = tokio::sync::mpsc::channel(1);
    let (done, result) = oneshot::channel();
    spawn(name, move || {
        // Both receivers may be gone when Raft shuts down.
        let ready = || {
            let _ = ready.try_send(());
            priority::lower();
        };
        let _ = done.send(work(&ready));
    })?;
    // If the thread panics before it is ready, this channel closes, and the result's receiver reports the failure.
    is_ready.recv().await;
    Ok(result)
}

/// Runs `work` on a thread of low priority and waits for its result. If no thread can be started, runs it on this one.
pub fn at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let mut work = Some(work);
    let mut run = || work.take().expect("the work runs once")();
    let lowered = || {
        priority::lower();
        run()
    };
    let joined = thread::scope(|scope| thread::Builder::new().spawn_scoped(scope, lowered).map(|it| it.join()));
    joined.map_or_else(|_| run(), |result| result.expect("the work does not panic"))
}
