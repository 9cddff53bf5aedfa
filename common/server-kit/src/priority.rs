//! Lowers the priority of the threads for expensive reads, snapshots and indexes, so that orders come first when the
//! processors are busy.

use std::sync::Once;

use rustix::{
    process::{getpriority_process, setpriority_process},
    thread::gettid,
};

/// The `nice` value of background threads.
const LOW_PRIORITY: i32 = 10;

/// Lowers the calling thread's priority. The thread must not hold locks that other threads wait for. Only the first
/// failure is logged.
pub fn lower() {
    static WARNING: Once = Once::new();
    // On Linux each thread has its own priority. An already lower priority is kept, because raising it needs a
    // privilege.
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
