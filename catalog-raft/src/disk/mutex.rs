//! Locks a mutex whose holder may be writing. On a full disk a write waits without end, and so would a runtime's only worker.

use std::sync::{LockResult, Mutex, MutexGuard, TryLockError};

use tokio::runtime::{Handle, RuntimeFlavor};

/// As [`Mutex::lock`], but timers, heartbeats and a shutdown go on while this waits.
pub fn lock_beside_writes<T>(mutex: &Mutex<T>) -> LockResult<MutexGuard<'_, T>> {
    let can_hand_over =
        || Handle::try_current().is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::MultiThread);
    match mutex.try_lock() {
        Ok(guard) => Ok(guard),
        Err(TryLockError::Poisoned(error)) => Err(error),
        Err(TryLockError::WouldBlock) if can_hand_over() => tokio::task::block_in_place(|| mutex.lock()),
        Err(TryLockError::WouldBlock) => mutex.lock(),
    }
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
