//! Locks a mutex whose holder may be blocked in a write to a full disk, without stalling the runtime's only worker.

use std::sync::{
    LockResult, Mutex, MutexGuard, TryLockError,
    atomic::{AtomicUsize, Ordering::Relaxed},
};

use tokio::runtime::{Handle, RuntimeFlavor};

/// The limit on threads that wait for a mutex held by a blocked write. Each occupies one of the runtime's 512 blocking
/// threads, and the runtime's tasks stop when none is left.
pub(super) const MAX_WAITERS: usize = 256;

static WAITERS: AtomicUsize = AtomicUsize::new(0);

/// Whether [`MAX_WAITERS`] threads are waiting for mutexes, in which case a write must stop waiting for disk space.
pub(super) fn is_crowded() -> bool {
    WAITERS.load(Relaxed) >= MAX_WAITERS
}

/// Like [`Mutex::lock`], but the runtime's other tasks (timers, heartbeats, shutdown) keep running during the wait.
pub fn lock_beside_writes<T>(mutex: &Mutex<T>) -> LockResult<MutexGuard<'_, T>> {
    match mutex.try_lock() {
        Ok(guard) => Ok(guard),
        Err(TryLockError::Poisoned(error)) => Err(error),
        Err(TryLockError::WouldBlock) => {
            WAITERS.fetch_add(1, Relaxed);
            let locked = block(|| mutex.lock());
            WAITERS.fetch_sub(1, Relaxed);
            locked
        }
    }
}

/// Runs the blocking call `wait` without blocking the other tasks of a multi-threaded runtime.
pub(super) fn block<T>(wait: impl FnOnce() -> T) -> T {
    let can_hand_over = Handle::try_current().is_ok_and(|it| it.runtime_flavor() == RuntimeFlavor::MultiThread);
    if can_hand_over { tokio::task::block_in_place(wait) } else { wait() }
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, time::Duration};

    use super::*;

    #[test]
    fn other_tasks_run_while_the_only_worker_waits() {
        static MUTEX: Mutex<()> = Mutex::new(());
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().unwrap();
        let (_writing, (ran, has_run)) = (MUTEX.lock().unwrap(), mpsc::channel());
        runtime.spawn(async move {
            tokio::spawn(async move { ran.send(()) });
            drop(lock_beside_writes(&MUTEX));
        });
        assert_eq!(has_run.recv_timeout(Duration::from_secs(30)), Ok(()));
    }
}
