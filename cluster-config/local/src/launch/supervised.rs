//! Which servers are restarted if they crash. A word in their pid files says so; the supervisor in
//! `commands/supervisor.rs` reads it.

use std::{path::Path, time::Duration};

use super::{Cluster, Overrides, Process, lock_within};

/// Stands in the pid file of a supervised server, after its process.
pub(super) const MARK: &str = " kept";

impl Cluster {
    /// Has a running node restarted if it crashes. This ends when a command kills, stops or starts the node.
    pub fn supervise(&self, node: &str) -> anyhow::Result<()> {
        if self.process(node).is_none() {
            return Ok(());
        }
        let _lock = self.lock(node)?;
        self.process(node).map_or(Ok(()), |process| self.write_pid(node, process, true))
    }

    /// Ends the supervision of a node, so that it stays down. Returns whether it had crashed and would have been
    /// restarted.
    pub fn unsupervise(&self, node: &str) -> anyhow::Result<bool> {
        if self.supervised(node).is_none() {
            return Ok(false);
        }
        // The lock waits for a restart in progress, which writes a new process into the file.
        let _lock = self.lock(node)?;
        let Some(process) = self.supervised(node) else { return Ok(false) };
        self.write_pid(node, process, false)?;
        Ok(!process.is_alive())
    }

    /// Restarts a supervised node that has crashed. Returns `None` if it is no longer supervised or another program is
    /// about to start it.
    ///
    /// Does not wait for its ports: the server does so itself and says who holds one.
    pub fn restart_supervised(&self, node: &str) -> anyhow::Result<Option<Process>> {
        let lock = lock_within(&self.run_dir.join(format!("{node}.lock")), Duration::ZERO)?;
        if lock.is_none() || self.supervised(node).is_none() {
            return Ok(None);
        }
        // A supervisor that was killed may have started it without writing the pid file.
        let process = self.process(node).map_or_else(|| self.run(node, &Overrides::default()), Ok)?;
        self.write_pid(node, process, true)?;
        Ok(Some(process))
    }

    /// The last process of a node, if the node is supervised.
    fn supervised(&self, node: &str) -> Option<Process> {
        supervised(&self.pid_path(node))
    }
}

/// The supervised nodes of a run folder, whatever layout they belong to, each with its last process.
pub fn supervised_in(run_dir: &Path) -> Vec<(String, Process)> {
    let files = std::fs::read_dir(run_dir).into_iter().flatten().flatten().map(|file| file.path());
    let files = files.filter(|path| path.extension().is_some_and(|extension| extension == "pid"));
    files.filter_map(|path| Some((path.file_stem()?.to_str()?.to_owned(), supervised(&path)?))).collect()
}

fn supervised(path: &Path) -> Option<Process> {
    let text = std::fs::read_to_string(path).ok()?;
    Process::parse(text.trim_end().strip_suffix(MARK)?)
}
