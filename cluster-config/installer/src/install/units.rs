//! Makes `catalog-store.service` cover the units that the layout gives a host.

use std::{fs, path::Path, process::Command};

use anyhow::{Context, bail, ensure};
use cluster_config::{ArchiveUrl, Layout, file::replace};
use http_api::hint::unit;
use server_kit::say;

use super::system::{BACKUPS, output};
use crate::bundle;

const ALL: &str = "catalog-store.service";
const ARCHIVER: &str = "catalog-store-archive.service";
const TIMER: &str = "catalog-store-backup.timer";
const SERVERS: [&str; 3] = ["catalog-raft@*.service", "order@*.service", "frontend@*.service"];

fn systemctl<'a>(arguments: impl IntoIterator<Item = &'a str>) -> anyhow::Result<String> {
    output(Command::new("systemctl").args(arguments))
}

pub fn servers_run() -> anyhow::Result<bool> {
    Ok(!systemctl(["list-units", "--no-legend", "--state=active,activating"].into_iter().chain(SERVERS))?.is_empty())
}

pub fn stop_all() -> anyhow::Result<()> {
    systemctl(["stop", ALL].into_iter().chain(SERVERS)).map(drop)
}

/// Refuses a folder that the archiver's unit cannot use.
pub fn check_archive_path(path: &Path) -> anyhow::Result<()> {
    let is_hidden = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"].iter().any(|top| path.starts_with(top));
    ensure!(
        !is_hidden,
        "services cannot see temporary and home folders: put the archive elsewhere, as in file:///mnt/backups"
    );
    let is_special = |c: char| c.is_control() || "\"\\%".contains(c);
    ensure!(
        !path.to_string_lossy().contains(is_special),
        "name the archive's folder without quotes, backslashes and %"
    );
    Ok(())
}

/// Starts what does not run, and stops what the layout no longer has. Returns the units.
pub fn start(layout: &Layout, host: &str, files_have_changed: bool) -> anyhow::Result<Vec<String>> {
    let mut units = Vec::from_iter(bundle::nodes_on(layout, host).iter().map(|node| unit(node) + ".service"));
    // Backups use the replica's certificate.
    if let Some((replica, others)) = units.split_first().filter(|(first, _)| first.starts_with("catalog-raft@")) {
        // Units stop in reverse order, so the last orders are archived.
        let order = format!("[Unit]\nAfter={replica}\nBefore={}\n", others.join(" "));
        let folder = match layout.archive.as_ref().map(|archive| &archive.url) {
            Some(ArchiveUrl::Folder(path)) if !path.starts_with(BACKUPS) => {
                format!("[Unit]\nRequiresMountsFor=\"{0}\"\n[Service]\nReadWritePaths=\"{0}\"\n", path.display())
            }
            _ => String::new(),
        };
        // Sales must not wait for a mount.
        let first = if folder.is_empty() { &order } else { &format!("[Unit]\nAfter={replica}\n{folder}") };
        configure(ARCHIVER, &format!("{first}[Service]\nEnvironment=CATALOG_STORE_TAKE_TURNS=true\n"))?;
        configure("catalog-store-verify.service", &folder)?;
        units.push(if layout.archive.is_some() { ARCHIVER } else { TIMER }.to_owned());
    }
    for old in systemctl(["show", "--value", "--property=Wants", ALL])?.split_whitespace() {
        let is_ours = ["catalog-", "order@", "frontend@"].iter().any(|prefix| old.starts_with(prefix));
        if is_ours && !units.iter().any(|unit| unit == old) {
            systemctl(["disable", "--now", old])?;
            let _ = systemctl(["reset-failed", old]);
            say!("stopped {old}, which the layout no longer has");
        }
    }
    configure(ALL, &format!("[Unit]\nWants={}\n", units.join(" ")))?;
    systemctl(["daemon-reload"])?;
    systemctl(["enable", ALL])?;
    if files_have_changed {
        // Unlike the servers, it reloads nothing.
        systemctl(["try-restart", ARCHIVER])?;
    }
    let started = systemctl(["start", ALL].into_iter().chain(units.iter().map(String::as_str)));
    ensure_running(&units)?;
    started?;
    say!("{ALL} runs {}", units.join(", ").replace(".service", ""));
    Ok(units)
}

fn configure(unit: &str, settings: &str) -> anyhow::Result<()> {
    let folder = Path::new("/etc/systemd/system").join(format!("{unit}.d"));
    let text =
        format!("# cluster-config install rewrites this file. For your own settings, use systemctl edit.\n{settings}");
    fs::create_dir_all(&folder)
        .and_then(|()| replace(&folder.join("bundle.conf"), text, 0o644))
        .with_context(|| format!("cannot write to {}", folder.display()))
}

/// Fails with the log of a unit that has ended.
pub fn ensure_running(units: &[String]) -> anyhow::Result<()> {
    for unit in units {
        if systemctl(["is-active", unit]).is_err() {
            let log = output(Command::new("journalctl").args(["--output=cat", "--lines=8", "--unit", unit]))?;
            bail!("{unit} does not run. Correct the cause, and run this again. Its log ends:\n{log}");
        }
    }
    Ok(())
}
