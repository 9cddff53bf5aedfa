//! Manages a machine's systemd units: makes `catalog-store.service` start the units that the layout assigns to the
//! machine, and finds the units that need a restart.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, SystemTime},
};

use anyhow::{Context, bail, ensure};
use cluster_layout::{ArchiveUrl, Layout, file::replace, hint::unit};
use rustix::time::{ClockId, clock_gettime};
use server_kit::{say, server::status_text};

use super::system::{BACKUPS, ETC, output};
use crate::bundle::{self, ARCHIVE_CA, ARCHIVE_ENV};

const ALL: &str = "catalog-store.service";
pub const ARCHIVER: &str = "catalog-store-archive.service";
const TIMER: &str = "catalog-store-backup.timer";
const DRILL_TIMER: &str = "catalog-store-verify.timer";
const SERVERS: [&str; 3] = ["catalog-raft@*.service", "order@*.service", "frontend@*.service"];

pub(super) fn systemctl<'a>(arguments: impl IntoIterator<Item = &'a str>) -> anyhow::Result<String> {
    output(Command::new("systemctl").args(arguments))
}

pub fn servers_run() -> anyhow::Result<bool> {
    Ok(!systemctl(["list-units", "--no-legend", "--state=active,activating"].into_iter().chain(SERVERS))?.is_empty())
}

pub fn stop_all() -> anyhow::Result<()> {
    systemctl(["stop", ALL].into_iter().chain(SERVERS)).map(drop)
}

/// Stops the order servers and front ends only, so that the archiver has time to archive the last orders.
pub fn stop_selling() -> anyhow::Result<()> {
    systemctl(["stop"].into_iter().chain(SERVERS.into_iter().skip(1))).map(drop)
}

pub fn disable_all() -> anyhow::Result<()> {
    stop_all().and_then(|()| systemctl(["disable", ALL]).map(drop))
}

pub fn runs(unit: &str) -> bool {
    systemctl(["is-active", unit]).is_ok()
}

pub fn of_node(node: &str) -> String {
    unit(node) + ".service"
}

/// The systemd units that `host` should run. The replica's unit, if any, comes first.
pub fn of_host(layout: &Layout, host: &str) -> Vec<String> {
    let mut units = Vec::from_iter(bundle::nodes_on(layout, host).iter().map(|node| of_node(node)));
    // Only a machine with a replica archives or makes backups, because both use the replica's certificate.
    if units.first().is_some_and(|first| is_replica(first)) {
        units.push(if layout.archive.is_some() { ARCHIVER } else { TIMER }.to_owned());
    }
    units.extend((bundle::drill_host(layout) == Some(host)).then(|| DRILL_TIMER.to_owned()));
    units
}

pub fn is_replica(unit: &str) -> bool {
    unit.starts_with("catalog-raft@")
}

pub fn shown(units: &[String]) -> String {
    units.join(", ").replace(".service", "")
}

/// The names in the bundle of the files, other than the layout, that the archiver reads at startup. Unlike the servers,
/// the archiver does not reload them.
pub fn archivers_files(layout: &Layout, host: &str) -> Vec<PathBuf> {
    let top = layout.file.as_deref().and_then(Path::parent).unwrap_or(Path::new(""));
    let folder = layout.tls.as_ref().and_then(|tls| tls.folder.strip_prefix(top).ok()).unwrap_or(Path::new(""));
    let own = bundle::nodes_on(layout, host).into_iter().next().unwrap_or_default();
    let certificates = [cluster_tls::AUTHORITIES.to_owned(), format!("{own}.crt")].map(|name| folder.join(name));
    certificates.into_iter().chain([ARCHIVE_ENV, ARCHIVE_CA].map(PathBuf::from)).collect()
}

/// The running units whose settings differ from `layout`, or whose program was replaced. Inspects the running processes
/// instead of a record, so the result is also correct after an interrupted change.
pub fn outdated(layout: &Layout, host: &str) -> anyhow::Result<Vec<String>> {
    let servers = bundle::nodes_on(layout, host).into_iter().map(|node| (of_node(&node), node));
    let archiver = layout.archive.as_ref().map(|_| (ARCHIVER.to_owned(), "archiver".to_owned()));
    let mut found = Vec::new();
    for (unit, node) in servers.chain(archiver).filter(|(unit, _)| runs(unit)) {
        let property = |name| systemctl(["show", "--value", "--property", name, &unit]);
        let program = fs::read_link(format!("/proc/{}/exe", property("MainPID")?)).unwrap_or_default();
        let started = Duration::from_micros(property("ExecMainStartTimestampMonotonic")?.parse()?);
        let started =
            SystemTime::now() - Duration::try_from(clock_gettime(ClockId::Monotonic))?.saturating_sub(started);
        let is_newer = |name: &PathBuf| {
            fs::metadata(Path::new(ETC).join(name)).and_then(|it| it.modified()).is_ok_and(|at| at > started)
        };
        if property("StatusText")? != status_text(layout, &node)
            || program.to_string_lossy().ends_with(" (deleted)")
            || (unit == ARCHIVER && archivers_files(layout, host).iter().any(is_newer))
        {
            found.push(unit);
        }
    }
    Ok(found)
}

/// Refuses an archive folder that the archiver's systemd unit cannot access or name.
pub fn check_archive_path(path: &Path) -> anyhow::Result<()> {
    let is_hidden = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"].iter().any(|top| path.starts_with(top));
    ensure!(
        !is_hidden,
        "services cannot see temporary and home folders: put the archive elsewhere, as in file:///mnt/backups"
    );
    let has_special = path.to_string_lossy().contains(|c: char| c.is_control() || "\"\\%".contains(c));
    ensure!(!has_special, "name the archive's folder without quotes, backslashes and %");
    Ok(())
}

/// Starts the units of `host` that are not running, restarts those in `restarts`, and stops those that are no longer in
/// the layout. Returns the host's units.
pub fn start(layout: &Layout, host: &str, restarts: &[String]) -> anyhow::Result<Vec<String>> {
    let units = of_host(layout, host);
    let servers = Vec::from_iter(bundle::nodes_on(layout, host).iter().map(|node| of_node(node)));
    if let Some((replica, others)) = servers.split_first().filter(|(first, _)| is_replica(first)) {
        // systemd stops units in reverse order, so the archiver outlives the front ends and archives the last orders.
        let order = format!("[Unit]\nAfter={replica}\nBefore={}\n", others.join(" "));
        let folder = match layout.archive.as_ref().map(|archive| &archive.url) {
            Some(ArchiveUrl::Folder(path)) if !path.starts_with(BACKUPS) => {
                format!("[Unit]\nRequiresMountsFor=\"{0}\"\n[Service]\nReadWritePaths=\"{0}\"\n", path.display())
            }
            _ => String::new(),
        };
        // If the archiver needs a mount, do not order the other servers after it: sales must not wait for a mount.
        let first = if folder.is_empty() { &order } else { &format!("[Unit]\nAfter={replica}\n{folder}") };
        configure(ARCHIVER, &format!("{first}[Service]\nEnvironment=CATALOG_STORE_TAKE_TURNS=true\n"))?;
        configure("catalog-store-verify.service", &folder)?;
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
    let restarts = Vec::from_iter(restarts.iter().filter(|unit| units.contains(unit)).map(String::as_str));
    let restarted =
        if restarts.is_empty() { Ok(String::new()) } else { systemctl(["restart"].into_iter().chain(restarts)) };
    let started = restarted.and(systemctl(["start", ALL].into_iter().chain(units.iter().map(String::as_str))));
    ensure_running(&units)?;
    started?;
    say!("{ALL} runs {}", shown(&units));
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

/// Fails if any of `units` is not running. The error includes the end of that unit's log.
pub fn ensure_running(units: &[String]) -> anyhow::Result<()> {
    for unit in units {
        if !runs(unit) {
            let log = output(Command::new("journalctl").args(["--output=cat", "--lines=8", "--unit", unit]))?;
            bail!("{unit} does not run. Its log ends:\n{log}\nfor the whole log, run journalctl --unit {unit}");
        }
    }
    Ok(())
}
