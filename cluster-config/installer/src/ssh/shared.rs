//! Shares one ssh connection per machine between all steps, because firewalls limit the rate of new connections.
//!
//! The master ssh is a child process that runs until its standard input closes. So it exits with this program, even if
//! this program is killed, whereas `ControlPersist` would leave an authenticated connection open.

use std::{
    collections::BTreeMap,
    fs::Permissions,
    io::{BufRead, BufReader},
    os::unix::fs::PermissionsExt,
    path::PathBuf,
    process::{Child, Stdio},
    sync::{Mutex, MutexGuard, PoisonError},
    thread,
};

use anyhow::Context;
use server_kit::say;
use tempfile::TempDir;

use super::{Failure, command, read_all, spawn};

const CONNECTED: &str = "cluster-config-connected";
/// The longest usable path of the temporary folder. A Unix socket's path is limited to about 100 bytes, of which the
/// subfolder and ssh's socket names need 45.
const MAX_PARENT_BYTES: usize = 55;

static POOL: Mutex<Option<Pool>> = Mutex::new(None);

struct Pool {
    masters: BTreeMap<String, Master>,
    sockets: TempDir,
}

struct Master {
    ssh: Child,
    socket: String,
}

/// A guard: ssh connections are shared until it is dropped.
pub struct Sharing(());

impl Sharing {
    pub fn begin() -> Self {
        // Allow only plain characters in the socket's path, because ssh expands some others, such as `%`.
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/._-".contains(c);
        let fits =
            |path: &PathBuf| path.to_str().is_some_and(|it| it.len() <= MAX_PARENT_BYTES && it.chars().all(is_plain));
        let parent = Some(std::env::temp_dir()).filter(fits).unwrap_or_else(|| "/tmp".into());
        match tempfile::Builder::new().prefix("apply.").permissions(Permissions::from_mode(0o700)).tempdir_in(parent) {
            Ok(sockets) => *pool() = Some(Pool { masters: BTreeMap::new(), sockets }),
            Err(error) => {
                say!("WARNING: each step opens its own ssh connection, for lack of a temporary folder: {error}")
            }
        }
        Self(())
    }
}

impl Drop for Sharing {
    fn drop(&mut self) {
        *pool() = None;
    }
}

fn pool() -> MutexGuard<'static, Option<Pool>> {
    POOL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The ssh options for using the shared connection to `host`. Opens that connection if it does not exist or was lost.
pub(super) fn options(host: &str) -> anyhow::Result<Vec<String>> {
    let mut pool = pool();
    let Some(Pool { masters, sockets }) = pool.as_mut() else { return Ok(Vec::new()) };
    masters.retain(|_, master| matches!(master.ssh.try_wait(), Ok(None)));
    if !masters.contains_key(host) {
        if operator_has_master(host) {
            return Ok(Vec::new());
        }
        let socket = format!("{}/{:08x}", sockets.path().display(), rand::random::<u32>());
        masters.insert(host.to_owned(), Master::open(host, socket)?);
    }
    Ok(["-o", "ControlMaster=no", "-S", &masters[host].socket].map(str::to_owned).into())
}

/// Whether the operator already has a master connection to `host`, for example to enter a second factor only once.
fn operator_has_master(host: &str) -> bool {
    command(host, &["-O", "check"]).stdin(Stdio::null()).output().is_ok_and(|output| output.status.success())
}

impl Master {
    fn open(host: &str, socket: String) -> anyhow::Result<Self> {
        let mut ssh = command(host, &["-o", "ControlMaster=yes", "-o", "ControlPersist=no", "-S", &socket]);
        let mut master = Self { ssh: spawn(ssh.arg(format!("echo {CONNECTED}; exec cat")))?, socket };
        let errors = master.ssh.stderr.take().context("it is a pipe")?;
        let errors = thread::spawn(move || read_all(errors));
        let mut said = String::new();
        for line in BufReader::new(master.ssh.stdout.as_mut().context("it is a pipe")?).split(b'\n') {
            // Keep the last line for the error: an account without a shell prints its refusal on standard output.
            said = String::from_utf8_lossy(&line?).trim_end().to_owned();
            if said.ends_with(CONNECTED) {
                return Ok(master);
            }
        }
        Err(Failure::new(&(errors.join().unwrap_or_default() + &said)).into())
    }
}

impl Drop for Master {
    fn drop(&mut self) {
        // Kill ssh, because a clean shutdown would hang on a machine that no longer responds.
        let _ = self.ssh.kill();
        let _ = self.ssh.wait();
    }
}
