//! The steps of `apply` that change a machine. If the machine does not serve afterwards, they restore its old files.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use anyhow::{Context, anyhow, bail};
use cluster_layout::Layout;
use server_kit::{say, security::transport};
use tokio::time::{Instant, sleep};

use super::check::restarts;
use crate::{
    bundle::{self, FIREWALL, INSTALLED_LAYOUT},
    machine::{
        Machine, aside, checks,
        files::{self, Edits},
        firewall, health,
        package::Package,
        plan::Start,
        previous::{self, Previous},
        record::Installed,
        recovery,
        system::{self, ETC},
        units,
    },
};

/// How long running servers take to reload their certificates. An earlier health check would not test the new ones.
const RELOAD: Duration = Duration::from_secs(1);
/// How long the other machines may take to connect through a new firewall.
const FIREWALL_TIMEOUT: Duration = Duration::from_secs(10);
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(15);

/// Installs the bundle and `package`, and waits up to `timeout` for the machine to serve, or else rolls back. Without a
/// `timeout`, neither waits nor rolls back, because the machine cannot serve until others are installed too.
pub(super) async fn install(
    machine: &Machine,
    package: Option<Package>,
    start: Start,
    aside: &aside::Target,
    timeout: Option<Duration>,
) -> anyhow::Result<()> {
    let host = machine.host();
    let pending = package.map(Package::pending).transpose()?.flatten();
    let package = if pending.is_some() { package } else { None };
    let restarts = restarts(machine, pending.is_some())?;
    if let Some(package) = package {
        package.wait_for_dpkg().await?;
    }
    if restarts.iter().any(|unit| units::is_replica(unit)) {
        health::ensure_majority_without(machine).await?;
    }
    let is_founder = bundle::host_of(&machine.layout, &machine.layout.catalogs[0].name) == host;
    let backup = (start == Start::Restore && is_founder).then(recovery::take).transpose()?;
    let can_undo = timeout.is_some() && machine.before.is_some();
    let previous = can_undo.then(|| Previous::save(machine, package)).transpose()?;
    let changed = async {
        if let Some((package, version)) = package.zip(pending) {
            say!("installing version {version}");
            package.install()?;
        }
        let user = system::prepare()?;
        // Only warn: a broken mount of the archive must not block this change. The last step of `apply` reports it.
        checks::prepare_folder(machine, user).unwrap_or_else(|error| say!("WARNING: {error:#}"));
        let layout = &machine.install(user, start, backup, aside)?;
        if !restarts.is_empty() {
            say!("restarting {}", units::shown(&restarts));
        }
        units::start(layout, host, &restarts)?;
        let Some(timeout) = timeout else { return Ok(()) };
        sleep(RELOAD).await;
        health::wait(timeout, async || health::serves(layout, host).await).await?;
        if previous.as_ref().is_some_and(|previous| previous.has(FIREWALL) || previous.lacked_firewall) {
            health::wait(FIREWALL_TIMEOUT, async || Ok(health::is_reached(layout, host).await)).await?;
        }
        anyhow::Ok(())
    };
    let changed = changed.await;
    conclude(machine, changed, previous.zip(timeout)).await
}

pub(super) async fn open_firewall(machine: &Machine) -> anyhow::Result<()> {
    let before = machine.before.as_ref().context("no layout is installed: run cluster-config apply")?;
    let user = system::prepare()?;
    let rules = machine.bundle.files.get(&PathBuf::from(FIREWALL));
    let file = BTreeMap::from_iter(rules.map(|text| (PathBuf::from(FIREWALL), text.clone())));
    take_over_from_leaving_leader(&machine.layout, before).await?;
    let previous = Previous::save(machine, None)?;
    let changed = async {
        files::place(&file, machine.installed.as_ref(), Edits::Replace, ETC.as_ref(), user.gid)?;
        if let Some(mut record) = Installed::read(ETC.as_ref())? {
            record.hashes.extend(machine.bundle.hashes().into_iter().filter(|(name, _)| file.contains_key(name)));
            record.write(ETC.as_ref())?;
        }
        firewall::load()?;
        // Only the machines that stay in the layout need to connect through the new firewall.
        let mut staying = before.clone();
        let stays = |name: &str| machine.layout.hosts_of(name).eq(before.hosts_of(name));
        staying.catalogs.retain(|node| stays(&node.name));
        [&mut staying.orders, &mut staying.frontends].into_iter().for_each(|all| all.retain(|node| stays(&node.name)));
        health::wait(FIREWALL_TIMEOUT, async || Ok(health::is_reached(&staying, machine.host()).await)).await
    };
    let changed = changed.await;
    conclude(machine, changed, Some((previous, FIREWALL_TIMEOUT))).await
}

/// If the leader's machine is leaving the layout, transfers leadership to a replica that stays. The new firewall rules
/// may block the leaving machine, which then could not send its data to its replacement.
async fn take_over_from_leaving_leader(layout: &Layout, before: &Layout) -> anyhow::Result<()> {
    let stays = |id| layout.catalogs.iter().any(|node| node.id == id);
    let catalog = transport::catalog_client(before, "cluster-config", &transport::of_tool(before)?);
    let members = catalog
        .members(Instant::now() + HANDOVER_TIMEOUT)
        .await
        .context("the group has no leader: see catalogctl status")?;
    if catalog.leader().is_none_or(stays) {
        return Ok(());
    }
    let mut why = "none of them stays".to_owned();
    for successor in members.voters.iter().copied().filter(|id| stays(*id)) {
        why = match catalog.transfer_leader(Some(successor), Instant::now() + HANDOVER_TIMEOUT).await {
            Ok(Ok(leader)) => {
                say!("catalog-{leader} leads now, because the leader's machine leaves");
                return Ok(());
            }
            Ok(Err(why)) => why,
            Err(error) => error.to_string(),
        };
    }
    bail!("the leader's machine leaves, and no other voter takes over: {why}; see catalogctl status")
}

async fn conclude(
    machine: &Machine,
    changed: anyhow::Result<()>,
    undo: Option<(Previous, Duration)>,
) -> anyhow::Result<()> {
    let (Err(error), Some((previous, timeout))) = (&changed, undo) else {
        return changed.inspect(|()| previous::forget());
    };
    say!("the machine has not recovered: putting its old files back");
    let outcome = match put_back(machine.host(), &previous, timeout).await {
        Ok(()) if previous.package.is_some() => {
            "Its old files and programs are back, and it serves. Its package manager still names the new version"
                .to_owned()
        }
        Ok(()) => "Its old files are back, and it serves".to_owned(),
        Err(other) => format!("It does not serve with its old files either: {other:#}"),
    };
    Err(anyhow!("{error:#}\n{outcome}"))
}

async fn put_back(host: &str, previous: &Previous, timeout: Duration) -> anyhow::Result<()> {
    previous.put_back(system::prepare()?)?;
    if previous.lacked_firewall {
        firewall::unload();
    } else if previous.has(FIREWALL) {
        firewall::load()?;
    }
    let layout = &Layout::load(INSTALLED_LAYOUT)?;
    // Also restart units that are down: a unit that keeps crashing would otherwise wait for systemd's restart delay.
    let mut restarts = units::outdated(layout, host)?;
    restarts.extend(units::of_host(layout, host).into_iter().filter(|unit| !units::runs(unit)));
    units::start(layout, host, &restarts)?;
    health::wait(timeout, async || health::serves(layout, host).await).await
}
