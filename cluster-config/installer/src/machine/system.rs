//! The system user, folders and programs that the package installs on a machine.

use std::{
    ffi::OsStr,
    fs::{DirBuilder, File, Permissions},
    os::unix::{
        fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt, chown},
        process::CommandExt,
    },
    path::{Path, PathBuf},
    process::Command,
    sync::OnceLock,
};

use anyhow::{Context, ensure};
use rustix::{
    fs::{FlockOperation, Mode, flock},
    process,
};
use server_kit::say;

pub const ETC: &str = "/etc/catalog-store";
pub const DATA: &str = "/var/lib/catalog-store";
pub const BACKUPS: &str = "/var/backups/catalog-store";
/// The lock file that serializes installations on a machine. The scripts of `ssh.rs` lock it too.
const LOCK: &str = "/run/catalog-store.lock";

/// The folder from which the store's other programs are run, if not the folder of this executable.
pub static PROGRAMS: OnceLock<PathBuf> = OnceLock::new();

/// The system user that the servers run as.
#[derive(Debug, Clone, Copy)]
pub struct User {
    pub uid: u32,
    pub gid: u32,
}

impl User {
    /// Looks up the user `catalog-store`. Returns `None` before the package is installed.
    pub fn find() -> Option<Self> {
        let id = |kind| output(Command::new("id").args([kind, "catalog-store"])).ok()?.parse().ok();
        Some(Self { uid: id("-u")?, gid: id("-g")? })
    }

    pub fn command(self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.uid(self.uid).gid(self.gid).current_dir("/");
        command
    }
}

/// Checks that this process runs as root on a machine with systemd, and takes the installation lock, waiting if
/// necessary.
pub fn lock() -> anyhow::Result<File> {
    ensure!(process::geteuid().is_root(), "this needs root: run it with sudo");
    ensure!(Path::new("/run/systemd/system").exists(), "this needs systemd; without it, use cluster-config up");
    process::umask(Mode::from(0o022));
    let opened = File::options().create(true).append(true).mode(0o600).open(LOCK);
    let lock = opened.with_context(|| format!("cannot write {LOCK}"))?;
    if flock(&lock, FlockOperation::NonBlockingLockExclusive).is_err() {
        say!("waiting for another installation on this machine");
        flock(&lock, FlockOperation::LockExclusive)?;
    }
    Ok(lock)
}

/// Checks that the package is installed, and creates the folders that are missing.
pub fn prepare() -> anyhow::Result<User> {
    let missing = "install the Debian package or the tarball of this version first";
    output(Command::new("systemctl").args(["cat", "catalog-store.service"])).context(missing)?;
    let user = User::find().context(missing)?;
    std::fs::create_dir_all(ETC)?;
    for folder in [DATA, BACKUPS] {
        let created = DirBuilder::new().recursive(true).mode(0o700).create(folder);
        created.with_context(|| format!("cannot create {folder}"))?;
        // A newly mounted disk belongs to root, and is open to all users. Ignore errors: a file server may refuse both
        // changes, and the systemd units then report any missing access.
        let _ = std::fs::set_permissions(folder, Permissions::from_mode(0o700));
        let _ = chown(folder, Some(user.uid), Some(user.gid));
    }
    Ok(user)
}

/// The path of the package's program `name`.
pub fn program(name: &str) -> anyhow::Result<PathBuf> {
    Ok(match PROGRAMS.get() {
        Some(folder) => folder.join(name),
        None => std::env::current_exe()?.with_file_name(name),
    })
}

/// Runs `command`, and returns its trimmed standard output. If it fails, the error contains its standard error.
pub fn output(command: &mut Command) -> anyhow::Result<String> {
    let name = command.get_program().display().to_string();
    let output = command.output().with_context(|| format!("cannot run {name}"))?;
    ensure!(output.status.success(), "{name} has failed: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
