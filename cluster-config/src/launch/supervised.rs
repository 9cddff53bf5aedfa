//! Tracks which servers are restarted after a crash. A marker word in a server's pid file tells the supervisor in
//! `commands/supervisor.rs` to restart that server.

use std::{path::Path, time::Duration};

use super::{Cluster, Overrides, Process, lock_within};

/// The suffix in a pid file that marks the server as supervised.
pub(super) const MARK: &str = " kept";

impl Cluster {
    /// Marks the running `node` to be restarted if it crashes. Killing, stopping or starting the node removes the mark.
    pub fn supervise(&self, node: &str) -> anyhow::Result<()> {
        if self.process(node).is_none() {
            return Ok(());
        }
        let _lock = self.lock(node)?;
        self.process(node).map_or(Ok(()), |process| self.write_pid(node, process, true))
    }

    /// Stops supervising `node`, so that it is not restarted. Returns whether it had crashed and was waiting for a
    /// restart.
    pub fn unsupervise(&self, node: &str) -> anyhow::Result<bool> {
        if self.supervised(node).is_none() {
            return Ok(false);
        }
        // Taking the lock waits for any restart in progress, which writes a new process to the pid file.
        let _lock = self.lock(node)?;
        let Some(process) = self.supervised(node) else { return Ok(false) };
        self.write_pid(node, process, false)?;
        Ok(!process.is_alive())
    }

    /// Restarts the supervised `node` after a crash. Returns `None` if it is no longer supervised, or another program
    /// is about to start it.
    ///
    /// Does not wait for the node's ports: the server waits for them itself, and logs what occupies them.
    pub fn restart_supervised(&self, node: &str) -> anyhow::Result<Option<Process>> {
        let lock = lock_within(&self.run_dir.join(format!("{node}.lock")), Duration::ZERO)?;
        if lock.is_none() || self.supervised(node).is_none() {
            return Ok(None);
        }
        // The node may already be running: a supervisor that was killed may have started it without writing the pid
        // file.
        let process = self.process(node).map_or_else(|| self.run(node, &Overrides::default()), Ok)?;
        self.write_pid(node, process, true)?;
        Ok(Some(process))
    }

    /// The process in the pid file of `node`, running or not. `None` if the node is not supervised.
    fn supervised(&self, node: &str) -> Option<Process> {
        supervised(&self.pid_path(node))
    }
}

/// The name and latest process of each supervised node in a run folder, whichever layout it is from.
pub fn supervised_in(run_dir: &Path) -> Vec<(String, Process)> {
    let files = std::fs::read_dir(run_dir).into_iter().flatten().flatten().map(|file| file.path());
    let files = files.filter(|path| path.extension().is_some_and(|extension| extension == "pid"));
    files.filter_map(|path| Some((path.file_stem()?.to_str()?.to_owned(), supervised(&path)?))).collect()
}

fn supervised(path: &Path) -> Option<Process> {
    let text = std::fs::read_to_string(path).ok()?;
    Process::parse(text.trim_end().strip_suffix(MARK)?)
}
