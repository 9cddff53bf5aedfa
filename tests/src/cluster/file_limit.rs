//! Lowers the limit of open files of a running server, as `prlimit` does.

use std::io;

use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};

use super::TestCluster;

/// A limit below the descriptors that any server has open, so that it can open nothing more.
pub const NO_FILES: u64 = 8;

/// The server gets its usual limit back when this value is dropped.
#[derive(Debug)]
pub struct FileLimit(Pid);

impl TestCluster {
    /// Returns `None` if the server does not run.
    pub fn limit_files(&self, node: &str, files: u64) -> Option<FileLimit> {
        let pid = Pid::from_raw(self.cluster.process(node)?.pid())?;
        set(pid, Some(files)).ok().map(|()| FileLimit(pid))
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
