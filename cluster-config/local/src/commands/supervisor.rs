//! Restarts servers that crash. One background process supervises all servers of a run folder, and ends when there are
//! none left to supervise. Servers do not depend on it.

use std::{
    collections::BTreeMap,
    fs::{File, OpenOptions},
    io::{Read, Seek, SeekFrom, Write},
    os::unix::{fs::MetadataExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant, SystemTime},
};

use anyhow::Context;
use cluster_config::LogFormat;
use local_cluster::{
    launch::{Cluster, Process, lock_within, supervised_in},
    run_folder,
};
use rustix::fs::{FlockOperation, flock};
use serde_json::{Value, json};
use server_kit::{output::note, text::shown};

use super::serving::last_lines;

/// Pause between two checks of the servers.
const POLL: Duration = Duration::from_millis(200);
/// A server that ran for this long before it crashed is restarted at once.
const STEADY: Duration = Duration::from_secs(30);
/// Pause before the second restart in a row. It doubles with each further one, up to the longest.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(15);
/// The supervisor holds this lock. Other programs try it to learn whether a supervisor runs.
const LOCK: &str = "keeper.lock";
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);
/// Marks the supervisor's lines in a server's log.
const MARK: &str = " WARN keeper ";
/// How much of a crashed server's last output is copied to its log.
const PRINTED_LINES: usize = 3;
const PRINTED_BYTES: u64 = 2 << 10;
/// Longest output file in bytes. It is emptied beyond that, because a server that never comes up prints the same again
/// and again.
const MOST_PRINTED: u64 = 1 << 20;

/// Has the running ones of `nodes` restarted if they crash.
pub fn supervise<'a>(cluster: &Cluster, nodes: impl IntoIterator<Item = &'a String>) -> anyhow::Result<()> {
    nodes.into_iter().try_for_each(|node| cluster.supervise(node))?;
    if supervised_in(&cluster.run_dir).is_empty() || is_running(&cluster.run_dir) { Ok(()) } else { begin(cluster) }
}

/// Whether a supervisor runs for this run folder.
pub fn is_running(run_dir: &Path) -> bool {
    let lock = File::open(run_dir.join(LOCK));
    lock.is_ok_and(|lock| flock(&lock, FlockOperation::NonBlockingLockShared).is_err())
}

/// Waits until the supervisor has noticed that no server is left, and has ended.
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
        Ok(entry) => entry["message"].as_str().filter(|_| entry["thread"] == "keeper").map(str::to_owned),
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
        // As for servers: neither Ctrl-C nor the end of a terminal reaches it.
        .process_group(0)
        .spawn()
        .with_context(|| format!("cannot run {}: a server that crashes stays down", program.display()))?;
    // Waits until it holds the lock, so that `is_running` is true from now on. It ends at once if another one has the
    // lock.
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
            // If the run folder was removed and created again, its new supervisor locks another file.
            if supervised.is_empty() || lock.metadata()?.nlink() == 0 {
                break;
            }
            servers.retain(|node, _| supervised.iter().any(|(known, _)| known == node));
            for (node, process) in supervised {
                let one = servers.entry(node.clone()).or_insert_with(|| {
                    let format = run_folder::open(config, &run_dir).map(|cluster| cluster.layout.log_format);
                    Supervised::new(&run_dir, &node, process, format.unwrap_or_default())
                });
                one.look(process, || run_folder::open_or_named(config, &run_dir)?.restart_supervised(&node));
            }
            sleep(POLL);
        }
        drop(lock);
        // A command may have added a server while this process still held the lock, and then started no supervisor.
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
    /// When this process was first seen.
    since: Instant,
    /// Length of the output file when this process started.
    output_start: u64,
    /// How often in a row it has ended soon after its start.
    crashes: u32,
    /// When to restart it. `None` while it runs.
    restart_at: Option<Instant>,
}

impl Supervised {
    fn new(run_dir: &Path, node: &str, process: Process, format: LogFormat) -> Self {
        let path = |kind| run_dir.join(format!("{node}.{kind}"));
        let log = path("log");
        let output = path("out");
        let output_start = length(&output);
        Self {
            node: node.to_owned(),
            log,
            format,
            output,
            process,
            since: Instant::now(),
            output_start,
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
            // A command has stopped it or is starting it.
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
            // If the file cannot be emptied, it stays as it is.
            let _ = File::create(&self.output);
        }
        self.output_start = length(&self.output);
    }

    /// Counts a crash and returns the pause before the next start.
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

/// The last lines printed after position `begin`, joined into one.
fn last_output(path: &Path, begin: u64) -> String {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|mut file| {
        file.seek(SeekFrom::Start(begin.max(length(path).saturating_sub(PRINTED_BYTES))))?;
        file.take(PRINTED_BYTES).read_to_end(&mut bytes)
    });
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    let last = lines[lines.len().saturating_sub(PRINTED_LINES)..].join(" / ");
    if read.is_ok() && !last.is_empty() { format!("; it printed: {}", shown(&last)) } else { String::new() }
}

/// Writes a line into a server's log in the server's format. The server is down, so nothing else writes there.
fn say(server: &Supervised, what: &str) {
    let now = humantime::format_rfc3339_millis(SystemTime::now());
    let line = if server.format == LogFormat::Json {
        let time = now.to_string();
        let node = &server.node;
        json!({"time": time, "level": "WARN", "server": node, "thread": "keeper", "message": what}).to_string()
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
