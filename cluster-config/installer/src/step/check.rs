//! The first step of `apply`: reports what a bundle would change on this machine, and whether it would work.

use std::path::Path;

use anyhow::ensure;
use cluster_layout::Layout;
use server_kit::security::{inspect, report::local_authorities, transport};
use tool_kit::probe;

use super::messages::Report;
use crate::{
    bundle::FIREWALL,
    machine::{
        Machine, aside, checks, data, differences, firewall, health,
        package::Package,
        plan::Contents,
        previous,
        system::DATA,
        tokens,
        units::{self, ARCHIVER},
    },
};

pub(super) async fn report(
    machine: &Machine,
    package: Option<Package>,
    may_set_aside: bool,
    put_back: Option<&str>,
) -> anyhow::Result<Report> {
    let text = |error: anyhow::Error| format!("{error:#}");
    let token_change = machine.token_change()?;
    let mut report = Report {
        stale: machine.ensure_current().err().map(text),
        removed_tokens: token_change.revoked_names(),
        removals: tokens::with_those_of_data(token_change.removals(), machine.before.as_ref()).await,
        changes_firewall: machine.changes(FIREWALL),
        was_installed: machine.installed.is_some(),
        aside: aside::Folders::read(),
        ..Report::default()
    };
    let checked = async {
        machine.ensure_same_store(may_set_aside)?;
        token_change.ensure_none_is_lost()?;
        describe(machine, package, &mut report)?;
        ensure_common_authority(machine)?;
        let waits =
            put_back.zip(machine.replica()).map(|(name, replica)| aside::waits(name, &replica.name)).transpose()?;
        report.archive_problem = checks::all(machine).await?;
        look_at_replica(machine, &mut report).await?;
        if waits == Some(true) {
            // With `--put-back` the replica will have data, even if a failed restore has left its folder empty.
            report.contents = Some(Contents::Data);
        }
        anyhow::Ok(())
    };
    report.problem = checked.await.err().map(text);
    Ok(report)
}

fn describe(machine: &Machine, package: Option<Package>, report: &mut Report) -> anyhow::Result<()> {
    let version = package.map(Package::pending).transpose()?.flatten();
    let restarts = restarts(machine, version.is_some())?;
    let starts =
        Vec::from_iter(units::of_host(&machine.layout, machine.host()).into_iter().filter(|unit| !units::runs(unit)));
    if version.is_some() || !restarts.is_empty() || !starts.is_empty() {
        checks::temporary_folders()?;
    }
    report.changes.extend(version.map(|version| format!("gets version {version}")));
    report.changes.extend(differences::describe(machine)?);
    if machine.bundle.files.contains_key(Path::new(FIREWALL)) && !report.changes_firewall && firewall::needs_loading() {
        report.changes.push(format!("loads {FIREWALL} again"));
    }
    for (verb, units) in [("restarts", &restarts), ("starts", &starts)] {
        report.changes.extend((!units.is_empty()).then(|| format!("{verb} {}", units::shown(units))));
    }
    report.restarts_replica = restarts.iter().any(|unit| units::is_replica(unit));
    let is_recorded = machine.installed.as_ref().is_some_and(|it| machine.bundle.lineage().last() == Some(&it.id()));
    report.is_current = report.changes.is_empty() && is_recorded && !previous::exists();
    Ok(())
}

/// The running units that must be restarted after the bundle, and possibly a package, is installed.
pub(super) fn restarts(machine: &Machine, has_new_programs: bool) -> anyhow::Result<Vec<String>> {
    let layout = &machine.layout;
    let host = machine.host();
    let outdated = units::outdated(layout, host)?;
    let has_new_files = units::archivers_files(layout, host).iter().any(|name| machine.changes(name));
    let restarts = |unit: &String| {
        let is_due = has_new_programs || outdated.contains(unit) || (unit == ARCHIVER && has_new_files);
        is_due && unit.ends_with(".service") && units::runs(unit)
    };
    Ok(units::of_host(layout, host).into_iter().filter(restarts).collect())
}

/// Refuses a bundle that shares no certificate authority with the running servers. They would reload the new
/// certificates at once, and lose their connections to the other machines.
fn ensure_common_authority(machine: &Machine) -> anyhow::Result<()> {
    let Some((_, old)) = machine.before.as_ref().and_then(local_authorities) else { return Ok(()) };
    let Some((_, new)) = local_authorities(&machine.layout) else { return Ok(()) };
    ensure!(
        old.iter().any(|authority| new.contains(authority)) || !units::servers_run()?,
        "the folder has another certificate authority than this machine. If the old one is lost, stop all machines first: sudo \
         systemctl stop catalog-store"
    );
    Ok(())
}

async fn look_at_replica(machine: &Machine, report: &mut Report) -> anyhow::Result<()> {
    report.has_any_data = !data::folders()?.is_empty();
    let Some(replica) = machine.replica() else { return Ok(()) };
    report.contents = Some(data::contents(&Path::new(DATA).join(&replica.name))?);
    if report.contents == Some(Contents::Empty) && !report.was_installed {
        report.not_new = checks::ensure_archive_is_empty(machine).await.err().map(|error| format!("{error:#}"));
    }
    report.is_ready = health::replica_is_ready(machine).await;
    let Some(before) = &machine.before else { return Ok(()) };
    if !units::runs(&units::of_node(&replica.name)) {
        return Ok(());
    }
    // Try three times, because a busy machine can miss the short timeout of a status request.
    for _ in 0..3 {
        if let Some(status) = probe::status(before, &replica.name).await {
            report.is_leader = status.role == "leader";
            report.voters = status.raft.voters;
            let own =
                Layout { catalogs: vec![replica.clone()], orders: Vec::new(), frontends: Vec::new(), ..before.clone() };
            let reports = inspect::reports(&own, &transport::of_tool(before)?, None).await;
            report.group = reports.into_iter().find_map(|(_, report)| report.ok()?.group);
            break;
        }
    }
    Ok(())
}
