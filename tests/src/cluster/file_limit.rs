//! Lowers the limit of open files of a running server, as `prlimit` does.

use std::{
    fs, io, thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

use super::TestCluster;

/// A limit below the descriptors that any server has open, so that it can open nothing more.
pub const NO_FILES: u64 = 8;
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// The server gets its usual limit back when this value is dropped.
#[derive(Debug)]
pub struct FileLimit(Pid);

impl TestCluster {
    /// Returns `None` if the server does not run.
    pub fn limit_files(&self, node: &str, files: u64) -> Option<FileLimit> {
        let pid = Pid::from_raw(self.cluster.process(node)?.pid())?;
        if self.catalogs().iter().any(|catalog| catalog == node) {
            self.wait_until_folder_is_open(node, pid);
        }
        set(pid, Some(files)).ok().map(|()| FileLimit(pid))
    }

    /// Before that, the loader or the runtime would fail, and only standard error would name the cause. That output has
    /// no times, so `has_exited_exhausted` could not tell which start it belongs to.
    fn wait_until_folder_is_open(&self, node: &str, pid: Pid) {
        let Ok(folder) = self.data(node).canonicalize() else { return };
        let is_open = || {
            let descriptors = fs::read_dir(format!("/proc/{}/fd", pid.as_raw_nonzero())).into_iter().flatten();
            descriptors.flatten().any(|it| fs::read_link(it.path()).is_ok_and(|file| file.starts_with(&folder)))
        };
        let deadline = Instant::now() + START_TIMEOUT;
        while !is_open() && self.cluster.process(node).is_some() && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Drop for FileLimit {
    fn drop(&mut self) {
        // The server may have ended.
        let _ = set(self.0, getrlimit(Resource::Nofile).maximum);
    }
}

/// Sets the soft limit. The hard limit stays that of this process, from which the server has inherited it.
fn set(pid: Pid, current: Option<u64>) -> io::Result<()> {
    prlimit(Some(pid), Resource::Nofile, Rlimit { current, ..getrlimit(Resource::Nofile) })?;
    Ok(())
}
