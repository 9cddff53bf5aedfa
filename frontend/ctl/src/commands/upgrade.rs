//! `upgrade`: shows which release each replica runs, and finishes or holds an upgrade.

use std::time::Duration;

use catalog_model::protocol::{Release, Rise, Upgrade, UpgradeStep};
use catalog_net::client::Error;
use serde::Serialize;
use server_kit::table::table;
use tokio::time::Instant;

use super::{Tools, operate};
use crate::{cli::UpgradeAction, failure::Failure};

#[derive(Debug, Serialize)]
struct Shown<'a> {
    /// The cluster's feature level: the version of the rules by which the replicas apply log entries.
    level: u8,
    replicas: Vec<Replica<'a>>,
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
    let step = match action {
        None => UpgradeStep::Look,
        Some(UpgradeAction::Finish) => UpgradeStep::Finish,
        Some(UpgradeAction::Hold) => UpgradeStep::Hold,
    };
    let upgrade = match catalog.upgrade(step, Instant::now() + tools.store.timeout()).await {
        Ok(Ok(upgrade)) => upgrade,
        Ok(Err(why)) => return Err(Failure::refused(why)),
        Err(error @ Error::Refused(_)) => return Err(operate::unreachable_error(&error)),
        Err(Error::Unknown) => {
            return Err(Failure::unknown("timed out waiting for a response: see catalogctl upgrade, and run it again"));
        }
    };
    let Upgrade { level, releases, rise } = &upgrade;
    let next = next(*level, rise);
    if tools.out.is_json() {
        let replicas = releases.iter().map(|release| Replica {
            node: &release.node,
            version: release.program.as_ref().map(|(version, _)| split_version(version).0),
            commit: release.program.as_ref().and_then(|(version, _)| split_version(version).1),
            newest_level: release.program.as_ref().map(|(_, newest)| *newest),
        });
        return tools.out.json(&Shown { level: *level, replicas: replicas.collect(), next });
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

/// Splits a version such as `0.1.0+8f07379abc` into the release and the commit.
fn split_version(version: &str) -> (&str, Option<&str>) {
    version.split_once('+').map_or((version, None), |(release, commit)| (release, Some(commit)))
}

/// Describes what happens next in the upgrade of a cluster at feature level `level`.
fn next(level: u8, rise: &Rise) -> String {
    match rise {
        Rise::Done => format!("the group is at level {level}: no upgrade is under way"),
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
