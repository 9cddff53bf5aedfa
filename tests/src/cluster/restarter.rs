//! Starts replicas again that a full disk or a lack of file descriptors has ended, as systemd would. Any other exit
//! stays visible.

use std::{
    sync::{
        PoisonError,
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::Duration,
};

use cluster_config::launch::Cluster;

use super::TestCluster;

const POLL: Duration = Duration::from_millis(100);
const LAST_WORDS: [&str; 2] = ["the next start waits until there is enough", "Too many open files"];
/// Each start logs one of these.
const FIRST_WORDS: [&str; 2] = [", incarnation ", "starts once there is space"];

/// Works until it is dropped.
#[derive(Debug)]
pub struct Restarter {
    stop: mpsc::Sender<()>,
    thread: Option<thread::JoinHandle<()>>,
}

impl Drop for Restarter {
    /// Waits for the thread, because a replica that it started after the end of the test would run for ever.
    fn drop(&mut self) {
        let _ = self.stop.send(());
        let _ = self.thread.take().map(thread::JoinHandle::join);
    }
}

impl TestCluster {
    pub fn has_exited_exhausted(&self, node: &str) -> bool {
        has_exited_exhausted(&self.cluster, node)
    }

    /// A replica may also exit just after space has returned, at its first write after a failed flush.
    pub fn restart_exhausted(&self) -> Restarter {
        let cluster = self.cluster.clone();
        let catalogs = self.catalogs();
        let overrides = self.overrides.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let (stop, stopped) = mpsc::channel();
        let thread = thread::spawn(move || {
            while stopped.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                for node in catalogs.iter().filter(|node| has_exited_exhausted(&cluster, node)) {
                    let started = cluster.start_with(node, &overrides.get(node).cloned().unwrap_or_default());
                    println!("{node} has exited for lack of space or files, and is started again: {started:?}");
                }
            }
        });
        Restarter { stop, thread: Some(thread) }
    }
}

fn has_exited_exhausted(cluster: &Cluster, node: &str) -> bool {
    let says_so = |log: String| {
        let last_of = |words: [&str; 2]| words.iter().filter_map(|one| log.rfind(one)).max();
        last_of(LAST_WORDS) > last_of(FIRST_WORDS)
    };
    cluster.process(node).is_none()
        && std::fs::read_to_string(cluster.run_dir.join(format!("{node}.log"))).is_ok_and(says_so)
}
