//! `upgrade`: shows which release each replica runs, and finishes or holds an upgrade.

use std::time::Duration;

use catalog_model::protocol::{Release, Rise, Upgrade, UpgradeStep};
use catalog_net::client::Error;
use serde::Serialize;
use server_kit::table::table;
use tokio::time::Instant;

use super::{Tools, operate};
use crate::{cli::UpgradeAction, failure::Failure, output::warn};

#[derive(Debug, Serialize)]
struct Shown<'a> {
    /// The cluster's feature level: the version of the rules by which the replicas apply log entries.
    level: u8,
    replicas: Vec<Replica<'a>>,
    /// The connected programs of the previous release, other than replicas, that the upgrade waits for.
    old_clients: &'a [String],
    /// A sentence that says what happens next in the upgrade.
    next: String,
}

#[derive(Debug, Serialize)]
struct Replica<'a> {
    node: &'a str,
    version: Option<&'a str>,
    /// The Git commit that the replica's program was built from, if known.
    commit: Option<&'a str>,
    /// The highest feature level that the replica's program supports.
    newest_level: Option<u8>,
}

pub async fn upgrade(tools: &mut Tools, action: Option<UpgradeAction>) -> Result<(), Failure> {
    let catalog = operate::catalog(tools)?;
    let deadline = Instant::now() + tools.store.timeout();
    let step = match action {
        None => UpgradeStep::Look,
        Some(UpgradeAction::Finish) => UpgradeStep::Finish,
        Some(UpgradeAction::Hold) => UpgradeStep::Hold,
    };
    let before = match step {
        UpgradeStep::Finish => Some(answered(catalog.upgrade(UpgradeStep::Look, deadline).await)?),
        UpgradeStep::Look | UpgradeStep::Hold => None,
    };
    let upgrade = answered(catalog.upgrade(step, deadline).await)?;
    for name in before.iter().flat_map(old_clients) {
        warn(format_args!(
            "{name} still runs the previous release: upgrade it now, because the store refuses some counts and returns \
             that go through it"
        ));
    }
    let Upgrade { level, releases, .. } = &upgrade;
    let next = next(&upgrade);
    if tools.out.is_json() {
        let replicas = releases.iter().map(|release| Replica {
            node: &release.node,
            version: release.program.as_ref().map(|(version, _)| split_version(version).0),
            commit: release.program.as_ref().and_then(|(version, _)| split_version(version).1),
            newest_level: release.program.as_ref().map(|(_, newest)| *newest),
        });
        let old_clients = old_clients(&upgrade);
        return tools.out.json(&Shown { level: *level, replicas: replicas.collect(), old_clients, next });
    }
    let row = |release: &Release| {
        let ((version, commit), newest) = match &release.program {
            Some((version, newest)) => (split_version(version), newest.to_string()),
            None => (("no answer", None), "-".to_owned()),
        };
        [release.node.clone(), version.to_owned(), newest, commit.unwrap_or("-").to_owned()]
    };
    let rows: Vec<_> = releases.iter().map(row).collect();
    tools.out.line(table(["NODE", "VERSION", "KNOWS LEVEL", "COMMIT"], &rows))?;
    tools.out.line(next)
}

fn answered(response: Result<Result<Upgrade, String>, Error>) -> Result<Upgrade, Failure> {
    match response {
        Ok(upgrade) => upgrade.map_err(Failure::refused),
        Err(error @ Error::Refused(_)) => Err(operate::unreachable_error(&error)),
        Err(Error::Unknown) => {
            Err(Failure::unknown("timed out waiting for a response: see catalogctl upgrade, and run it again"))
        }
    }
}

/// The names that the upgrade waits for, unless they are those of replicas.
fn old_clients(upgrade: &Upgrade) -> &[String] {
    match &upgrade.rise {
        Rise::Waits(names) if upgrade.releases.iter().all(|release| !names.contains(&release.node)) => names,
        _ => &[],
    }
}

/// Splits a version such as `0.1.0+8f07379abc` into the release and the commit.
fn split_version(version: &str) -> (&str, Option<&str>) {
    version.split_once('+').map_or((version, None), |(release, commit)| (release, Some(commit)))
}

/// Describes what happens next in the upgrade.
fn next(upgrade: &Upgrade) -> String {
    let Upgrade { level, rise, .. } = upgrade;
    match rise {
        Rise::Done => format!("the group is at level {level}: no upgrade is under way"),
        Rise::Waits(names) if !old_clients(upgrade).is_empty() => format!(
            "the group stays at level {level} while programs of the previous release are connected: upgrade or stop {}",
            names.join(" and ")
        ),
        Rise::Waits(names) => {
            format!("the group stays at level {level} until {} runs the new version too", names.join(" and "))
        }
        Rise::Held(to) => format!("the group is held at level {level}: catalogctl upgrade finish raises it to {to}"),
        Rise::In { level: to, ms } => {
            let left = humantime::format_duration(Duration::from_secs(ms / 1000 / 60 * 60));
            format!(
                "the group rises from level {level} to {to} in {left}. Until then each replica can be rolled back; \
                 catalogctl upgrade finish raises it now, catalogctl upgrade hold postpones it"
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_may_lack_its_commit() {
        assert_eq!(split_version("0.1.0+8f07379abc"), ("0.1.0", Some("8f07379abc")));
        assert_eq!(split_version("0.1.0"), ("0.1.0", None));
    }
}
