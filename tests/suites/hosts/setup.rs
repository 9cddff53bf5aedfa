//! `.ci/setup/install` with the real apt-get, which gets an empty root of its own without any package sources.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
};

use rustix::fs::{FlockOperation, fcntl_lock};
use tempfile::TempDir;

const WAITING: &str = "another program is using apt";

/// Its only package is `present`.
fn apt_root() -> Option<TempDir> {
    // sudo would drop APT_CONFIG.
    if !rustix::process::geteuid().is_root() || Command::new("apt-get").arg("--version").output().is_err() {
        tests::skip("installing packages needs root and apt-get");
        return None;
    }
    let folder = TempDir::new().unwrap();
    let root = folder.path();
    for name in ["etc/apt", "var/lib/dpkg", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial"] {
        fs::create_dir_all(root.join(name)).unwrap();
    }
    let status = root.join("var/lib/dpkg/status");
    fs::write(&status, "Package: present\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n").unwrap();
    fs::write(root.join("apt.conf"), format!("Dir {root:?};\nDir::State::status {status:?};\n")).unwrap();
    Some(folder)
}

fn install(root: &Path, package: &str) -> Command {
    let mut command = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/setup/install"));
    command.args(["the test needs", package]).env("APT_CONFIG", root.join("apt.conf")).stdout(Stdio::piped());
    command
}

#[test]
fn an_installation_waits_for_each_lock_of_apt() {
    let Some(root) = apt_root() else { return };
    for name in ["var/lib/apt/lists/lock", "var/lib/dpkg/lock-frontend"] {
        let lock = File::create(root.path().join(name)).unwrap();
        fcntl_lock(&lock, FlockOperation::LockExclusive).unwrap();
        let mut child = install(root.path(), "present").spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
        let has_waited = lines.any(|line| line.contains(WAITING));
        drop(lock);
        let rest: Vec<_> = lines.collect();
        assert!(child.wait().unwrap().success() && has_waited, "{name}: {rest:?}");
    }
}

#[test]
fn another_failure_of_apt_is_reported_without_waiting() {
    let Some(root) = apt_root() else { return };
    let output = install(root.path(), "absent").output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(!output.status.success(), "{text}");
    assert!(text.contains("Unable to locate package absent") && !text.contains(WAITING), "{text}");
}
