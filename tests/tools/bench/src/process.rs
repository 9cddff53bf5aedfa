//! Starts and supervises the processes of peers and load generators, and makes sure that none outlives the run.

use std::{
    fs::{self, File, Permissions},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use cluster_config::launch::Process;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    process::{Child, Command},
    time::{sleep, timeout},
};

const STOP_TIMEOUT: Duration = Duration::from_secs(15);
const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Where Debian installs servers. A user's PATH often lacks these.
const EXTRA_PATH: [&str; 2] = ["/usr/sbin", "/sbin"];
/// The `statfs` type of tmpfs, on which syncing costs nothing.
const TMPFS: rustix::fs::FsWord = 0x0102_1994;
/// Subfolder for the data of the system that is being measured.
const TURN: &str = "turn";
/// How much of a server's log an error message includes.
const LOG_TAIL_BYTES: usize = 1_000;

/// The data folder of a run. It is removed when this is dropped. If the program dies, a guard process removes it and
/// kills the servers.
#[derive(Debug)]
pub struct Folder {
    dir: tempfile::TempDir,
    guard: std::process::Child,
}

impl Folder {
    /// Creates it in the temporary directory.
    pub fn new() -> anyhow::Result<Self> {
        let dir =
            tempfile::Builder::new().prefix("catalog-bench-").tempdir().context("cannot create the data folder")?;
        // PostgreSQL runs as another user if we are root, and must be able to reach its subfolder.
        fs::set_permissions(dir.path(), Permissions::from_mode(0o711))?;
        let guard = guard(dir.path())?;
        Ok(Self { dir, guard })
    }

    /// Whether it is on tmpfs, where sync times are meaningless.
    pub fn is_in_memory(&self) -> anyhow::Result<bool> {
        Ok(rustix::fs::statfs(self.dir.path())?.f_type == TMPFS)
    }

    /// Creates a subfolder for one turn of a system. [`Folder::clear`] removes it.
    pub fn turn(&self, name: &str) -> anyhow::Result<PathBuf> {
        let path = self.dir.path().join(TURN).join(name);
        fs::create_dir_all(&path).with_context(|| format!("cannot create {}", path.display()))?;
        Ok(path)
    }

    pub fn clear(&self) -> anyhow::Result<()> {
        let path = self.dir.path().join(TURN);
        if !path.exists() {
            return Ok(());
        }
        fs::remove_dir_all(&path).with_context(|| format!("cannot remove {}", path.display()))
    }

    /// Writes a file into the folder, and returns its path.
    pub fn file(&self, name: &str, text: &str) -> anyhow::Result<PathBuf> {
        let path = self.dir.path().join(name);
        fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
        Ok(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        // After a normal drop, the guard has nothing to clean up.
        let _ = self.guard.kill().and_then(|()| self.guard.wait());
    }
}

/// Starts a process that waits for its stdin to close, which happens when this program dies. It then kills each
/// server's process group and removes the folder. It compares start times, so that it never kills a process that reuses
/// a pid.
fn guard(folder: &Path) -> anyhow::Result<std::process::Child> {
    let script = r#"cat >/dev/null
for file in "$0"/*.pid; do
    read -r pid started <"$file" || continue
    [ "$(cut -d' ' -f22 "/proc/$pid/stat" 2>/dev/null)" = "$started" ] && kill -9 "-$pid"
done
sleep 1
rm -rf "$0""#;
    use std::os::unix::process::CommandExt;
    std::process::Command::new("sh")
        .args(["-c", script])
        .arg(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .context("cannot start the cleanup process")
}

/// Dropping a server kills its whole process group.
#[derive(Debug)]
pub struct Server {
    name: String,
    child: Child,
    pid: Pid,
    pid_file: PathBuf,
    log: PathBuf,
}

impl Server {
    /// The server must stay in the foreground. Its output goes to `NAME.out` in the folder.
    pub fn start(folder: &Folder, name: &str, mut command: Command) -> anyhow::Result<Self> {
        let log = folder.dir.path().join(format!("{name}.out"));
        let output = File::options().create(true).append(true).open(&log)?;
        let child = command
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output)
            // In its own group, the server does not get Ctrl-C. This program gets it and stops the servers.
            .process_group(0)
            .spawn()
            .with_context(|| format!("cannot run {name}"))?;
        let id = child.id().with_context(|| format!("{name} exited immediately"))?;
        let pid = Pid::from_raw(id.try_into()?).with_context(|| format!("{name} has no process id"))?;
        let pid_file = folder.dir.path().join(format!("{name}.pid"));
        let server = Self { name: name.to_owned(), child, pid, pid_file, log };
        let process = Process::of(id).with_context(|| format!("{name} has exited: {}", server.log_tail()))?;
        // The guard's `read` fails without the trailing newline.
        fs::write(&server.pid_file, format!("{process}\n"))?;
        Ok(server)
    }

    pub fn pid(&self) -> i32 {
        self.pid.as_raw_nonzero().get()
    }

    pub fn check(&mut self) -> anyhow::Result<()> {
        if let Some(status) = self.child.try_wait()? {
            bail!("{} has exited ({status}): {}", self.name, self.log_tail());
        }
        Ok(())
    }

    /// Polls until `probe` succeeds. Fails if the server exits or the start timeout passes.
    pub async fn until<T, F, Fut>(&mut self, mut probe: F) -> anyhow::Result<T>
    where
        F: FnMut() -> Fut,
        Fut: Future<Output = anyhow::Result<T>>,
    {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            let result = probe().await;
            self.check()?;
            match result {
                Err(error) if Instant::now() >= deadline => {
                    return Err(error.context(format!("{} did not become ready", self.name)));
                }
                Err(_) => sleep(POLL_INTERVAL).await,
                result => return result,
            }
        }
    }

    /// Sends a signal and waits for the server to exit.
    pub async fn stop(mut self, signal: Signal) -> anyhow::Result<()> {
        self.check()?;
        rustix::process::kill_process(self.pid, signal)?;
        let exited = timeout(STOP_TIMEOUT, self.child.wait()).await;
        exited.with_context(|| format!("{} did not exit", self.name))??;
        Ok(())
    }

    fn log_tail(&self) -> String {
        let log = fs::read(&self.log).unwrap_or_default();
        String::from_utf8_lossy(&log[log.len().saturating_sub(LOG_TAIL_BYTES)..]).trim().to_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Workers may outlive the server in its group. An empty group is not an error.
        let _ = kill_process_group(self.pid, Signal::KILL);
        let _ = fs::remove_file(&self.pid_file);
    }
}

/// Searches PATH and [`EXTRA_PATH`] for a program.
pub fn find(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).chain(EXTRA_PATH.iter().map(PathBuf::from));
    folders.map(|folder| folder.join(program)).find(|file| file.is_file())
}

/// Runs a program and returns its stdout followed by its stderr. Dropping the future kills it.
pub async fn output(command: &mut Command) -> anyhow::Result<String> {
    command.stdin(Stdio::null()).kill_on_drop(true);
    let name = command.as_std().get_program().to_string_lossy().into_owned();
    let done = command.output().await.with_context(|| format!("cannot run {name}"))?;
    let errors = String::from_utf8_lossy(&done.stderr).into_owned();
    ensure!(done.status.success(), "{name} failed ({}): {}", done.status, errors.trim());
    Ok(String::from_utf8_lossy(&done.stdout).into_owned() + &errors)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server_with_worker() -> Command {
        let mut command = Command::new("sh");
        // The background worker would outlive its parent.
        command.args(["-c", "sleep 100 & echo $! && wait"]);
        command
    }

    /// Waits for the worker's pid to appear in the server's output.
    async fn worker(folder: &Folder) -> u32 {
        let out = folder.dir.path().join("long.out");
        for _ in 0..500 {
            if let Some(id) = fs::read_to_string(&out).ok().and_then(|text| text.trim().parse().ok()) {
                return id;
            }
            sleep(POLL_INTERVAL).await;
        }
        panic!("the worker did not print its pid")
    }

    async fn exits(id: u32) -> bool {
        for _ in 0..500 {
            if Process::of(id).is_none_or(|process| !process.is_alive()) {
                return true;
            }
            sleep(POLL_INTERVAL).await;
        }
        false
    }

    #[tokio::test]
    async fn dropping_a_server_kills_its_workers() {
        let folder = Folder::new().unwrap();
        let server = Server::start(&folder, "long", server_with_worker()).unwrap();
        let worker = worker(&folder).await;
        drop(server);
        assert!(exits(worker).await);
    }

    #[tokio::test]
    async fn guard_removes_servers_and_data_when_the_program_dies() {
        let mut folder = Folder::new().unwrap();
        let mut server = Server::start(&folder, "long", server_with_worker()).unwrap();
        let (worker, path) = (worker(&folder).await, folder.dir.path().to_owned());
        // The kernel closes this pipe when the program is killed.
        drop(folder.guard.stdin.take());
        assert!(exits(worker).await);
        // The server and its worker die one after the other.
        for _ in 0..500 {
            if server.check().is_err() && !path.exists() {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
        panic!("the server or {} is still there", path.display());
    }
}
