//! The supervisor, which restarts servers that crash. One background process supervises all servers of a run folder,
//! and exits when none is left to supervise. The servers keep running without it.

use std::{
    collections::BTreeMap,
    fs::{File, OpenOptions},
    io::Write,
    os::unix::{fs::MetadataExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant, SystemTime},
};

use anyhow::Context;
use cluster_config::{
    clusters,
    launch::{Cluster, Process, lock_within, supervised_in},
};
use cluster_layout::LogFormat;
use plain_text::shown;
use rustix::fs::{FlockOperation, flock};
use serde_json::{Value, json};
use server_kit::output::note;

use super::serving::{last_lines, read_end};

/// Pause between two checks of the servers.
const POLL: Duration = Duration::from_millis(200);
/// A server that ran at least this long before crashing is restarted immediately.
const STEADY: Duration = Duration::from_secs(30);
/// The pause before restarting a server after its second crash in a row. It doubles up to `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(15);
/// The lock file that the supervisor holds. Other programs test the lock to find out whether a supervisor is running.
const LOCK: &str = "keeper.lock";
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);
/// The text that identifies the supervisor's lines in a server's log.
const MARK: &str = " WARN keeper ";
/// How many of a crashed server's last output lines are copied to its log.
const PRINTED_LINES: usize = 3;
const PRINTED_BYTES: u64 = 2 << 10;
/// The size in bytes above which a crashed server's output file is emptied. A server that never starts prints the same
/// error on every attempt.
const MOST_PRINTED: u64 = 1 << 20;

/// Registers those of `nodes` that are running for a restart after a crash, and starts the supervisor if necessary.
pub fn supervise<'a>(cluster: &Cluster, nodes: impl IntoIterator<Item = &'a String>) -> anyhow::Result<()> {
    nodes.into_iter().try_for_each(|node| cluster.supervise(node))?;
    if supervised_in(&cluster.run_dir).is_empty() || is_running(&cluster.run_dir) { Ok(()) } else { begin(cluster) }
}

/// Whether a supervisor runs for this run folder.
pub fn is_running(run_dir: &Path) -> bool {
    let lock = File::open(run_dir.join(LOCK));
    lock.is_ok_and(|lock| flock(&lock, FlockOperation::NonBlockingLockShared).is_err())
}

/// Waits briefly for the supervisor to exit after the last server has been stopped.
pub async fn wait_for_end(run_dir: &Path) {
    let began = Instant::now();
    while is_running(run_dir) && began.elapsed() < LOCK_TIMEOUT {
        tokio::time::sleep(POLL / 10).await;
    }
}

/// The supervisor's last message about a node, if it is among the newest lines of the node's log.
pub fn last_message(run_dir: &Path, node: &str) -> Option<String> {
    let lines = last_lines(&run_dir.join(format!("{node}.log")));
    lines.iter().rev().find_map(|line| match serde_json::from_str::<Value>(line) {
        Ok(entry) if entry["thread"] == "keeper" => entry["message"].as_str().map(str::to_owned),
        Ok(_) => None,
        Err(_) => Some(line.split_once(MARK)?.1.to_owned()),
    })
}

fn begin(cluster: &Cluster) -> anyhow::Result<()> {
    let program = std::env::current_exe().context("cannot find this program's own file")?;
    let path = cluster.run_dir.join("keeper.out");
    let output = OpenOptions::new().create(true).append(true).open(&path);
    let output = output.with_context(|| format!("cannot write {}", path.display()))?;
    let mut child = Command::new(&program)
        .args(["-c", &cluster.selector, "--run-dir"])
        .arg(&cluster.run_dir)
        .arg("keep")
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output)
        // A separate process group, so that Ctrl-C and a closed terminal do not reach the supervisor.
        .process_group(0)
        .spawn()
        .with_context(|| format!("cannot run {}: a server that crashes stays down", program.display()))?;
    // Wait until the supervisor holds the lock, so that `is_running` is true from now on. The child exits instead if
    // another supervisor has the lock.
    let began = Instant::now();
    while child.try_wait()?.is_none() && !is_running(&cluster.run_dir) && began.elapsed() < LOCK_TIMEOUT {
        sleep(POLL / 20);
    }
    Ok(())
}

/// Restarts crashed servers until none is supervised. Returns at once if another supervisor runs.
pub fn run(config: Option<&str>, run_dir: &Path) -> anyhow::Result<()> {
    let run_dir = std::path::absolute(run_dir)?;
    let mut servers = BTreeMap::new();
    while let Some(lock) = lock_within(&run_dir.join(LOCK), LOCK_TIMEOUT)? {
        loop {
            let supervised = supervised_in(&run_dir);
            // Also stop if the lock file was deleted: in a recreated run folder, a new supervisor locks a new file.
            if supervised.is_empty() || lock.metadata()?.nlink() == 0 {
                break;
            }
            servers.retain(|node, _| supervised.iter().any(|(known, _)| known == node));
            for (node, process) in supervised {
                let one = servers.entry(node.clone()).or_insert_with(|| {
                    let format = clusters::open(config, &run_dir).map(|cluster| cluster.layout.log_format);
                    Supervised::new(&run_dir, &node, process, format.unwrap_or_default())
                });
                one.look(process, || clusters::open_or_named(config, &run_dir)?.restart_supervised(&node));
            }
            sleep(POLL);
        }
        drop(lock);
        // Check again after unlocking: a command may have added a server, seen the lock held, and started no
        // supervisor.
        if supervised_in(&run_dir).is_empty() {
            break;
        }
    }
    Ok(())
}

struct Supervised {
    node: String,
    log: PathBuf,
    format: LogFormat,
    output: PathBuf,
    process: Process,
    /// When the supervisor first saw the server's current process.
    since: Instant,
    /// The length of the server's output file when its current process started.
    output_start: u64,
    /// How many times in a row the server has crashed soon after starting.
    crashes: u32,
    /// When to restart the crashed server. `None` while it is running.
    restart_at: Option<Instant>,
}

impl Supervised {
    fn new(run_dir: &Path, node: &str, process: Process, format: LogFormat) -> Self {
        let output = run_dir.join(format!("{node}.out"));
        Self {
            node: node.to_owned(),
            log: run_dir.join(format!("{node}.log")),
            format,
            output_start: length(&output),
            output,
            process,
            since: Instant::now(),
            crashes: 0,
            restart_at: None,
        }
    }

    fn look(&mut self, process: Process, restart: impl FnOnce() -> anyhow::Result<Option<Process>>) {
        if process.is_alive() {
            if process != self.process {
                self.runs(process);
            }
            return;
        }
        if self.restart_at.is_none() {
            self.crashed(process);
        }
        if self.restart_at.is_some_and(|restart_at| Instant::now() < restart_at) {
            return;
        }
        match restart() {
            Ok(Some(process)) => self.runs(process),
            // Another command has stopped the server or is starting it.
            Ok(None) => {}
            Err(error) => {
                let pause = self.count_crash();
                say(self, &format!("{error:#}; it is tried again in {} s", pause.as_secs()));
            }
        }
    }

    fn crashed(&mut self, process: Process) {
        if self.since.elapsed() >= STEADY {
            self.crashes = 0;
        }
        let pause = self.count_crash();
        let when = match self.crashes {
            1 => ", and is started again".to_owned(),
            crashes => format!(" {crashes} times in a row, and is started again in {} s", pause.as_secs()),
        };
        let last_output = last_output(&self.output, self.output_start);
        say(self, &format!("{} (pid {}) exited unexpectedly{when}{last_output}", self.node, process.pid()));
        if length(&self.output) > MOST_PRINTED {
            // Ignore errors: the output file then just keeps its contents.
            let _ = File::create(&self.output);
        }
        self.output_start = length(&self.output);
    }

    /// Counts a crash, schedules the restart, and returns the pause until then.
    fn count_crash(&mut self) -> Duration {
        let pause = match self.crashes {
            0 => Duration::ZERO,
            crashes => FIRST_PAUSE.saturating_mul(1 << (crashes - 1).min(8)).min(LONGEST_PAUSE),
        };
        self.crashes += 1;
        self.restart_at = Some(Instant::now() + pause);
        pause
    }

    fn runs(&mut self, process: Process) {
        self.process = process;
        self.since = Instant::now();
        self.restart_at = None;
    }
}

fn length(path: &Path) -> u64 {
    path.metadata().map_or(0, |file| file.len())
}

/// The last lines of the output file after the offset `begin`, formatted as the end of a one-line log message.
fn last_output(path: &Path, begin: u64) -> String {
    let text = read_end(path, begin, PRINTED_BYTES).unwrap_or_default();
    let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    let last = lines[lines.len().saturating_sub(PRINTED_LINES)..].join(" / ");
    if last.is_empty() { last } else { format!("; it printed: {}", shown(&last)) }
}

/// Appends a line to a server's log, in the server's log format. The server is down, so there is no concurrent writer.
fn say(server: &Supervised, what: &str) {
    let now = plain_text::utc::millis(SystemTime::now());
    let line = if server.format == LogFormat::Json {
        let time = &now;
        json!({"time": time, "level": "WARN", "server": server.node, "thread": "keeper", "message": what}).to_string()
    } else {
        format!("{now} {MARK}{what}")
    };
    let written = OpenOptions::new().create(true).append(true).open(&server.log);
    if let Err(error) = written.and_then(|mut file| writeln!(file, "{line}")) {
        note(format_args!("{what} (the log cannot be written: {error})"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_json_log_stays_json_after_a_crash() {
        let (folder, process) = (tempfile::tempdir().unwrap(), Process::of(std::process::id()).unwrap());
        let server = Supervised::new(folder.path(), "order-1", process, LogFormat::Json);
        say(&server, "it printed \"no\"");
        let entry: Value = serde_json::from_slice(&std::fs::read(&server.log).unwrap()).unwrap();
        assert_eq!(entry["server"], "order-1");
        assert_eq!(last_message(folder.path(), "order-1").as_deref(), Some("it printed \"no\""));
    }
}
