//! `token remove`: removes a token from the token file, and reports which servers have loaded the changed file.

use std::{collections::BTreeMap, io, path::Path, time::Duration};

use cluster_layout::{Layout, layout::is_loopback};
use installer::bundle;
use serde_json::json;
use server_kit::security::{inspect, token_file, transport};
use tokio::time::{Instant, sleep};

use crate::{failure::Failure, output::Output};

/// The interval for polling which servers have loaded the changed token file.
const POLL: Duration = Duration::from_millis(200);
/// How long to wait for a server on another machine to load the token file. The wait is short because that machine may
/// not share the file, and then needs a copy first.
const REMOTE_WAIT: Duration = Duration::from_millis(1500);

/// How long to wait for the removal to be recorded in the replicated data. That cannot happen without a quorum, or
/// before an upgrade is finished.
const RECORD_WAIT: Duration = Duration::from_secs(5);

/// Which servers have loaded the current token file, which have not, and which could not be checked.
#[derive(Default)]
struct Rollout<'a> {
    current: Vec<&'a str>,
    outdated: Vec<&'a str>,
    unknown: BTreeMap<&'a str, String>,
    /// The servers in `unknown` that may be running. Unlike a stopped server, a busy server may still accept the old
    /// tokens.
    unresponsive: Vec<&'a str>,
    /// Whether any server reports that the removal is recorded in the replicated data.
    is_recorded: bool,
}

pub(super) async fn remove(
    mut out: Output,
    layout: &Layout,
    file: &Path,
    name: &str,
    own_token: Option<&str>,
    timeout: Duration,
) -> Result<(), Failure> {
    let removed = token_file::remove(file, name)?;
    if !out.is_json() {
        removed.iter().try_for_each(|name| out.line(format_args!("{name} is removed from {}", file.display())))?;
        out.line("its holds stay: catalogctl release --by NAME ends them")?;
        out.flush()?;
    }
    let directions = bundle::refresh(layout)?;
    let is_local = |node: &&str| directions.is_none() && layout.hosts_of(node).all(is_loopback);
    let began = Instant::now();
    let Rollout { current, outdated, unknown, unresponsive, is_recorded } = loop {
        // Reread the token file in every round, because another command may change it in the meantime.
        let rollout = ask(layout, &token_file::digest(&token_file::read(file)?), own_token).await;
        let limit = if rollout.outdated.iter().chain(&rollout.unresponsive).any(is_local) {
            timeout
        } else if !rollout.is_recorded && !rollout.current.is_empty() {
            RECORD_WAIT.min(timeout)
        } else if !rollout.outdated.is_empty() {
            REMOTE_WAIT
        } else {
            Duration::ZERO
        };
        if began.elapsed() >= limit {
            break rollout;
        }
        sleep(POLL).await;
    };
    if out.is_json() {
        out.json(&json!({"removed": name, "current": current, "outdated": outdated, "unknown": unknown, "recorded": is_recorded}))?;
    } else {
        for (nodes, state) in [(&current, "it is refused by"), (&outdated, "it may STILL BE ACCEPTED by")] {
            if !nodes.is_empty() {
                out.line(format_args!("{state} {}", nodes.join(", ")))?;
            }
        }
        unknown.iter().try_for_each(|(node, why)| out.line(format_args!("{node} could not be checked: {why}")))?;
        if !is_recorded && !current.is_empty() {
            out.line("the removal is not in the replicated data or its backups yet: that needs a quorum and a finished upgrade")?;
        }
        if !outdated.iter().chain(unknown.keys()).all(is_local) {
            out.line(
                directions
                    .as_deref()
                    .unwrap_or("copy the file to the other machines, and check with catalogctl status"),
            )?;
        }
    }
    out.flush()?;
    if outdated.iter().any(is_local) {
        return Err(Failure::unknown(format_args!(
            "{name} may still work, because servers on this machine have not read the file: see catalogctl status and their logs"
        )));
    }
    if unresponsive.iter().any(is_local) {
        return Err(Failure::unknown(format_args!(
            "{name} may still work, because servers on this machine could not be checked: see catalogctl status"
        )));
    }
    Ok(())
}

/// Whether the connection was refused, which means that the server is stopped. It will read the token file when it
/// starts.
fn is_stopped(error: &anyhow::Error) -> bool {
    error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

async fn ask<'a>(layout: &'a Layout, digest: &str, own_token: Option<&str>) -> Rollout<'a> {
    let mut rollout = Rollout::default();
    let reports = match transport::of_tool(layout) {
        Ok(transport) => inspect::reports(layout, &transport, own_token).await,
        Err(error) => {
            rollout.unknown = layout.http_addresses().map(|(node, _)| (node, error.to_string())).collect();
            return rollout;
        }
    };
    for (node, report) in reports {
        match &report {
            Ok(report) => {
                rollout.is_recorded |= report.tokens.as_deref() == Some(digest) && report.has_recorded_removals
            }
            Err(error) if is_stopped(error) => {}
            Err(_) => rollout.unresponsive.push(node),
        }
        match report.map(|report| report.tokens) {
            Ok(Some(tokens)) if tokens == digest => rollout.current.push(node),
            Ok(Some(_)) => rollout.outdated.push(node),
            Ok(None) => _ = rollout.unknown.insert(node, "it runs without [roles]".to_owned()),
            Err(error) => _ = rollout.unknown.insert(node, error.to_string()),
        }
    }
    rollout
}
