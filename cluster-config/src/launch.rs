//! Starts and signals the processes of a cluster on this machine, for the Make targets and the tests. This module sends
//! no requests to the servers.

use std::{
    ffi::OsString,
    fs::{File, OpenOptions},
    io::{ErrorKind, Write},
    net::{TcpListener, ToSocketAddrs},
    os::unix::{fs::OpenOptionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use installer::rescue;
use rustix::{
    fs::{FlockOperation, flock},
    process::Signal,
};

mod ports;
mod process;
mod supervised;

pub use ports::free_addresses;
pub use process::{Process, State};
pub use supervised::supervised_in;

use cluster_layout::{
    hint::{NODE, TOOL},
    layout::{self, Layout},
};

use crate::run_files;
pub use crate::run_files::ARCHIVER;

pub const BINARIES: [&str; 3] = ["catalog-raft", "order", "frontend"];
/// Pause between two checks of a process, a lock or a port.
const POLL: Duration = Duration::from_millis(5);
/// How long to wait for another program that is starting the same node.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);
/// How long to retry starting a program whose file is still open for writing.
const BUSY_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a process may take to exit after SIGKILL. It is slow if it is stuck in uninterruptible I/O, or if its
/// low-priority threads get no processor and [`Process::hurry`] lacks the privilege to help.
const KILL_TIMEOUT: Duration = Duration::from_secs(60);

/// A cluster whose servers run as processes that share one run folder.
#[derive(Debug, Clone)]
pub struct Cluster {
    pub layout: Layout,
    /// The layout as passed to `-c`: an absolute path, or the number of an included layout.
    pub selector: String,
    /// Folder of the data, logs, pid files, and the installed programs in `bin/`.
    pub run_dir: PathBuf,
    /// Whether something else, such as systemd, starts the servers. If so, `run_dir` has no information about them.
    pub is_installed: bool,
}

/// Extra settings for starting one particular node.
#[derive(Debug, Clone, Default)]
pub struct Overrides {
    /// A layout to pass to `-c` instead of the cluster's, for example to reach the other nodes at different addresses.
    pub selector: Option<String>,
    pub environment: Vec<(OsString, OsString)>,
    pub arguments: Vec<OsString>,
}

/// A node's program and id, the addresses that it listens on, and its HTTP address.
struct Node<'a> {
    binary: &'static str,
    /// The node's id in the layout; `None` for the archiver.
    id: Option<u64>,
    addresses: Vec<&'a str>,
    answers: &'a str,
}

impl Cluster {
    /// The names of all nodes: replicas, order servers and front ends.
    pub fn nodes(&self) -> Vec<String> {
        self.layout.names()
    }

    /// The `host:port` of the HTTP port of `node`. `None` for the archiver or an unknown node.
    pub fn address(&self, node: &str) -> Option<&str> {
        self.find(node).ok().map(|node| node.answers).filter(|address| !address.is_empty())
    }

    /// Whether a node's address belongs to this machine, so that the node can be started here.
    pub fn is_local(&self, node: &str) -> bool {
        if self.is_installed {
            return false;
        }
        let resolved = self.address(node).and_then(|address| address.to_socket_addrs().ok()).into_iter().flatten();
        // Binding port 0 tests only whether this machine has the IP address.
        resolved.into_iter().any(|at| at.ip().is_loopback() || TcpListener::bind((at.ip(), 0)).is_ok())
    }

    /// Whether `node` might respond to a request: it is running here and not paused, or it is on another machine.
    pub fn may_answer(&self, node: &str) -> bool {
        match self.process(node).and_then(Process::state) {
            Some(state) => state == State::Running,
            None => !self.is_local(node),
        }
    }

    /// Starts `node` unless it is already running. Returns whether it was started.
    pub fn start(&self, node: &str) -> anyhow::Result<bool> {
        self.start_with(node, &Overrides::default())
    }

    /// Starts `node` with `overrides`, unless it is already running. Returns whether it was started.
    pub fn start_with(&self, node: &str, overrides: &Overrides) -> anyhow::Result<bool> {
        let Node { binary, .. } = self.find(node)?;
        run_files::create(&self.run_dir)?;
        // Hold the lock until the pid file is written, so that concurrent starts create only one process.
        let _lock = self.lock(node)?;
        if self.process(node).is_some() {
            return Ok(false);
        }
        // An interrupted rescue may have moved data folders aside, so the replicas could start a new, empty store.
        ensure!(
            !self.run_dir.join(rescue::FOLDER).join(rescue::PLAN).exists(),
            "cannot start {node}, because a rescue was interrupted: run {TOOL} rescue again"
        );
        let program = self.program(binary);
        ensure!(program.is_file(), "cannot start {node}: {} is missing; run {TOOL} up", program.display());
        self.wait_for_ports(node)?;
        let process = self.run(node, overrides)?;
        self.write_pid(node, process, false)?;
        Ok(true)
    }

    /// Runs the program of a node.
    fn run(&self, node: &str, overrides: &Overrides) -> anyhow::Result<Process> {
        let Node { binary, id, .. } = self.find(node)?;
        let program = self.program(binary);
        // The archiver writes no log file itself, so its output becomes its log.
        let file = format!("{node}.{}", if node == ARCHIVER { "log" } else { "out" });
        let output = OpenOptions::new().create(true).append(true).mode(0o600).open(self.run_dir.join(&file));
        let output = output.with_context(|| format!("cannot write {file} in {}", self.run_dir.display()))?;
        let mut command = Command::new(&program);
        command
            .args(self.arguments(overrides.selector.as_ref().unwrap_or(&self.selector), id))
            .args(&overrides.arguments)
            // A variable, not an option, because the command line identifies a running server of any release.
            .env("CATALOG_STORE_NEW_STORE_UNLESS", self.run_dir.join(run_files::FOUNDED))
            .envs(overrides.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output)
            // A separate process group, so that Ctrl-C and a closed terminal do not reach the server.
            .process_group(0);
        let mut child = spawn(&mut command).with_context(|| format!("cannot run {}", program.display()))?;
        let base = self.run_dir.join(node);
        let ended = || format!("{node} ended at once; {0}.log and {0}.out say why", base.display());
        let process = Process::of(child.id()).with_context(ended)?;
        // Reap the server if it exits before this program does. Afterwards, init reaps it.
        std::thread::spawn(move || child.wait());
        Ok(process)
    }

    /// Runs `--check-config` for `node`, using the program in the folder `from` or else the installed program.
    pub fn check_config(&self, node: &str, from: Option<&Path>) -> anyhow::Result<()> {
        let Node { binary, id, .. } = self.find(node)?;
        let program = from.map_or_else(|| self.program(binary), |from| from.join(binary));
        let mut command = Command::new(&program);
        command.args(self.arguments(&self.selector, id)).arg("--check-config");
        let output = spawn(command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()))
            .and_then(Child::wait_with_output)
            .with_context(|| {
                format!("cannot run {}; name the folder of the programs with --from", program.display())
            })?;
        let why = String::from_utf8_lossy(&output.stderr);
        ensure!(
            output.status.success(),
            "{node} would not start ({}): {}\ncorrect that, and run this again",
            output.status,
            why.trim()
        );
        Ok(())
    }

    /// Waits until the ports of a node are free.
    pub fn wait_for_ports(&self, node: &str) -> anyhow::Result<()> {
        self.find(node)?.addresses.into_iter().try_for_each(|address| ports::wait_until_free(node, address))
    }

    /// The process id of `node`, if it is running or paused.
    pub fn pid(&self, node: &str) -> Option<i32> {
        self.process(node).map(|process| process.pid())
    }

    /// The process of `node`, if it is running or paused.
    pub fn process(&self, node: &str) -> Option<Process> {
        let from_file = std::fs::read_to_string(self.pid_path(node)).ok().and_then(|text| Process::parse(&text));
        from_file.filter(Process::is_alive).or_else(|| self.find_without_pid_file(node))
    }

    /// Finds the process of `node` by its command line, in case the program that started it was killed before writing
    /// the pid file.
    fn find_without_pid_file(&self, node: &str) -> Option<Process> {
        let Node { binary, id, .. } = self.find(node).ok()?;
        let program = self.program(binary).into_os_string();
        Process::of_command(&[&[program], self.arguments(&self.selector, id).as_slice()].concat())
    }

    fn program(&self, binary: &str) -> PathBuf {
        self.run_dir.join("bin").join(binary)
    }

    fn arguments(&self, selector: &str, id: Option<u64>) -> [OsString; 6] {
        let run_dir = self.run_dir.as_os_str().to_owned();
        let (one, two) = id.map_or(("archive", "run".to_owned()), |id| ("-i", id.to_string()));
        ["-c".into(), selector.into(), one.into(), two.into(), "--run-dir".into(), run_dir]
    }

    /// Sends SIGKILL to `node`, and waits until it exits. The supervisor does not restart it.
    pub fn kill(&self, node: &str) -> anyhow::Result<()> {
        self.unsupervise(node)?;
        let process = self.running(node)?;
        process.signal(Signal::KILL).with_context(|| format!("cannot kill {node}"))?;
        process.hurry();
        let pid = process.pid();
        let has_ended = ends_within(process, KILL_TIMEOUT);
        ensure!(has_ended, "{node} (pid {pid}) was killed but has not ended: check for a hung disk, and try again");
        Ok(())
    }

    /// Sends SIGTERM to `node`, and waits up to `timeout` until it exits. The supervisor does not restart it.
    pub fn stop(&self, node: &str, timeout: Duration) -> anyhow::Result<()> {
        self.unsupervise(node)?;
        let process = self.running(node)?;
        process.signal(Signal::TERM).with_context(|| format!("cannot stop {node}"))?;
        // A paused process gets the SIGTERM only after it is resumed.
        process.signal(Signal::CONT).with_context(|| format!("cannot resume {node}"))?;
        ensure!(
            ends_within(process, timeout),
            "{node} (pid {}) did not end within {} s of SIGTERM; run {TOOL} kill {NODE}{node} to end it at once",
            process.pid(),
            timeout.as_secs()
        );
        Ok(())
    }

    /// Freezes `node` with SIGSTOP.
    pub fn pause(&self, node: &str) -> anyhow::Result<()> {
        self.running(node)?.signal(Signal::STOP).with_context(|| format!("cannot pause {node}"))
    }

    /// Resumes the paused `node` with SIGCONT.
    pub fn resume(&self, node: &str) -> anyhow::Result<()> {
        self.running(node)?.signal(Signal::CONT).with_context(|| format!("cannot resume {node}"))
    }

    /// Copies the servers' programs from `from` to `run_dir/bin`.
    pub fn install_binaries(&self, from: &Path) -> anyhow::Result<()> {
        BINARIES.iter().try_for_each(|name| self.install(&from.join(name)))
    }

    /// Copies `program` to `run_dir/bin`, atomically replacing an older copy. Running processes keep using the older
    /// copy.
    pub fn install(&self, program: &Path) -> anyhow::Result<()> {
        let name = program.file_name().with_context(|| format!("{} names no program", program.display()))?;
        let bin = self.run_dir.join("bin");
        let staged = bin.join(format!(".{}.{}", name.to_string_lossy(), std::process::id()));
        let advice = "check that it exists, and that the folder is writable";
        run_files::create(&self.run_dir)?;
        std::fs::create_dir_all(&bin)
            .and_then(|()| std::fs::copy(program, &staged))
            .and_then(|_| std::fs::rename(&staged, bin.join(name)))
            .with_context(|| format!("cannot copy {} to {}; {advice}", program.display(), bin.display()))
    }

    fn find(&self, node: &str) -> anyhow::Result<Node<'_>> {
        let layout = &self.layout;
        // Find the archiver even without `[archive]`: it may have been started before the layout changed, and must be
        // stopped.
        if node == ARCHIVER {
            return Ok(Node { binary: "catalogctl", id: None, addresses: Vec::new(), answers: "" });
        }
        if let Some(found) = layout.catalogs.iter().find(|known| known.name == node) {
            return Ok(Node {
                binary: BINARIES[0],
                id: Some(found.id),
                addresses: vec![&found.listen_client, &found.listen_peer],
                answers: layout::reachable(&found.listen_client, &found.client),
            });
        }
        for (binary, nodes) in [(BINARIES[1], &layout.orders), (BINARIES[2], &layout.frontends)] {
            if let Some(found) = nodes.iter().find(|known| known.name == node) {
                let answers = layout::reachable(&found.listen, &found.address);
                return Ok(Node { binary, id: Some(found.id), addresses: vec![&found.listen], answers });
            }
        }
        bail!("there is no node {node}; the nodes are {}", self.nodes().join(", "))
    }

    fn running(&self, node: &str) -> anyhow::Result<Process> {
        self.find(node)?;
        self.process(node).with_context(|| format!("{node} is not running"))
    }

    fn lock(&self, node: &str) -> anyhow::Result<File> {
        let locked = lock_within(&self.run_dir.join(format!("{node}.lock")), LOCK_TIMEOUT)?;
        locked.with_context(|| {
            format!("another program has been starting {node} for {} s; end it first", LOCK_TIMEOUT.as_secs())
        })
    }

    fn pid_path(&self, node: &str) -> PathBuf {
        self.run_dir.join(format!("{node}.pid"))
    }

    fn write_pid(&self, node: &str, process: Process, is_supervised: bool) -> anyhow::Result<()> {
        let staged = self.run_dir.join(format!("{node}.pid.new"));
        let mark = if is_supervised { supervised::MARK } else { "" };
        File::create(&staged)
            .and_then(|mut file| writeln!(file, "{process}{mark}"))
            .and_then(|()| std::fs::rename(&staged, self.pid_path(node)))
            .with_context(|| format!("cannot write the pid file of {node}"))
    }
}

/// Takes an exclusive lock on the file at `path`. Returns `None` if another program still holds the lock after
/// `timeout`.
pub fn lock_within(path: &Path, timeout: Duration) -> anyhow::Result<Option<File>> {
    let shown = path.display();
    let file = File::create(path).with_context(|| format!("cannot write {shown}"))?;
    let give_up = Instant::now() + timeout;
    while let Err(error) = flock(&file, FlockOperation::NonBlockingLockExclusive) {
        ensure!(
            error == rustix::io::Errno::WOULDBLOCK,
            "cannot lock {shown}: {error}; put the run folder on a local disk"
        );
        if Instant::now() >= give_up {
            return Ok(None);
        }
        sleep(POLL);
    }
    Ok(Some(file))
}

/// Spawns `command`, and retries while its program file is open for writing (`ETXTBSY`). That can happen just after the
/// file was copied, because a child that another thread forked meanwhile keeps the file open until its `exec`.
fn spawn(command: &mut Command) -> std::io::Result<Child> {
    let give_up = Instant::now() + BUSY_TIMEOUT;
    loop {
        match command.spawn() {
            Err(error) if error.kind() == ErrorKind::ExecutableFileBusy && Instant::now() < give_up => sleep(POLL),
            result => return result,
        }
    }
}

fn ends_within(process: Process, timeout: Duration) -> bool {
    let give_up = Instant::now() + timeout;
    while process.is_alive() && Instant::now() < give_up {
        sleep(POLL);
    }
    !process.is_alive()
}
