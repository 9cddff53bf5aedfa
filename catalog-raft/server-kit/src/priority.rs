//! Lowers the priority of threads for expensive reads, snapshots and indexes, so that orders come first when cores are few.

use std::sync::Once;

use rustix::{
    process::{getpriority_process, setpriority_process},
    thread::gettid,
};

/// The `nice` value of such threads.
const LOW_PRIORITY: i32 = 10;

/// Gives this thread a low priority. It must not hold anything that others wait for. The first failure is logged.
pub fn lower() {
    static WARNING: Once = Once::new();
    // On Linux each thread has a priority of its own. One that is lower already stays: raising it needs a privilege.
    let thread = Some(gettid());
    if getpriority_process(thread).is_ok_and(|nice| nice >= LOW_PRIORITY) {
        return;
    }
    if let Err(error) = setpriority_process(thread, LOW_PRIORITY) {
        WARNING.call_once(|| {
            tracing::warn!(
                "searches and background work run at the priority of orders, because setpriority failed: {error}; allow that \
                 system call (with systemd, do not filter @resources)"
            );
        });
    }
}
