//! A Debian package or tarball that `apply` has uploaded and unpacked, so that its programs can check a bundle before
//! the package is installed.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, ensure};
use rustix::process::{FlockType, fcntl_getlk};
use serde::{Deserialize, Serialize};

use super::{health, system::output};

/// The folder into which the scripts of `ssh.rs` upload and unpack the package.
const FOLDER: &str = "/var/cache/catalog-store/package";
const DPKG_LOCKS: [&str; 2] = ["/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock"];
const DPKG_TIMEOUT: Duration = Duration::from_secs(300);
pub const PROGRAMS: [&str; 5] = ["catalog-raft", "order", "frontend", "cluster-config", "catalogctl"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Package {
    Debian,
    Tarball,
}

impl Package {
    /// The folder of the unpacked programs.
    pub fn unpacked(self) -> PathBuf {
        Path::new(FOLDER).join(if self == Self::Debian { "root/usr/bin" } else { "root/bin" })
    }

    pub fn destination(self) -> &'static Path {
        Path::new(if self == Self::Debian { "/usr/bin" } else { "/usr/local/bin" })
    }

    /// The package's version, or `None` if its programs are already installed. Compares the programs' bytes, because
    /// after a failed upgrade the package manager reports the new version although the old programs are back.
    pub fn pending(self) -> anyhow::Result<Option<String>> {
        let other = if self == Self::Debian { Self::Tarball } else { Self::Debian };
        ensure!(
            self == Self::Tarball || !other.destination().join(PROGRAMS[0]).exists(),
            "this machine was installed from the tarball, whose programs would hide the package's: give --package a tarball"
        );
        let is_installed = |name: &&str| {
            let [new, old] = [&self.unpacked(), self.destination()].map(|folder| fs::read(folder.join(name)).ok());
            new.is_some() && new == old
        };
        if PROGRAMS.iter().all(is_installed) {
            return Ok(None);
        }
        let version = output(Command::new(self.unpacked().join(PROGRAMS[0])).arg("--version"));
        Ok(version.context("the package's programs do not run on this machine")?.rsplit(' ').next().map(str::to_owned))
    }

    /// Waits until dpkg's locks are free, and prints which process holds them. apt would wait too, but its output is
    /// hidden.
    pub async fn wait_for_dpkg(self) -> anyhow::Result<()> {
        let check = async || {
            let holder = if self == Self::Debian { DPKG_LOCKS.into_iter().find_map(holder_of) } else { None };
            Ok(holder.map_or(Ok(()), |holder| Err(format!("dpkg's lock, which {holder} holds"))))
        };
        health::wait(DPKG_TIMEOUT, check).await
    }

    /// Installs the package, without restarting any server.
    pub fn install(self) -> anyhow::Result<()> {
        let program = if self == Self::Debian { "apt-get".into() } else { Path::new(FOLDER).join("root/install") };
        let mut command = Command::new(program);
        if self == Self::Debian {
            command.args(["install", "--yes", "--reinstall", "--allow-downgrades", "-o", "DPkg::Lock::Timeout=300"]);
            command.arg(Path::new(FOLDER).join("package.deb")).env("DEBIAN_FRONTEND", "noninteractive");
        }
        output(command.stdin(Stdio::null()))?;
        let folder = self.destination().display();
        ensure!(
            self.pending()?.is_none(),
            "{folder} does not have the package's programs after its installation: install it by hand to see why"
        );
        Ok(())
    }
}

fn holder_of(lock: &str) -> Option<String> {
    let held = fcntl_getlk(fs::File::open(lock).ok()?, &FlockType::WriteLock.into()).ok()??;
    let named = held.pid.map(|pid| pid.as_raw_nonzero()).and_then(|pid| {
        Some(format!("{} (process {pid})", fs::read_to_string(format!("/proc/{pid}/comm")).ok()?.trim()))
    });
    Some(named.unwrap_or_else(|| "another process".to_owned()))
}
