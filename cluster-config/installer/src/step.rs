//! `cluster-config machine`: runs one step of `apply` or `pull` on this machine.
//!
//! A step always runs to its end, even if the ssh connection is lost: without a terminal it gets no signal, and its
//! output is dropped. So an interrupted `apply` leaves each machine either changed and healthy, or unchanged. The next
//! `apply` waits for the installation lock.

mod change;
mod check;
pub(crate) mod messages;
mod recover;
mod rescue;

use std::{
    fs,
    io::{BufRead, stdin},
    path::Path,
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_layout::Layout;
use plain_text::shown_json;
use serde_json::{Value, json};
use server_kit::{say, security::token_file};

use self::messages::{Export, RESPONSE, Request, Step};
use crate::{
    bundle::{self, Bundle, INSTALLED_LAYOUT},
    closed, host,
    machine::{
        Machine, aside,
        files::Edits,
        health,
        package::Package,
        record::Installed,
        recovery,
        system::{self, ETC},
        tokens, units,
    },
};

/// How long to wait for the servers to reload their tokens.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(15);

/// Reads one request from standard input, runs it, and prints the response. `set_members` makes a layout's replicas the
/// voters of the Raft group.
pub async fn serve(set_members: impl AsyncFnOnce(Layout) -> anyhow::Result<()>) {
    let response = respond(set_members).await.map_err(|error| format!("{error:#}"));
    // Start with a newline, because a login script may have printed an unfinished line.
    say!("\n{RESPONSE}{}", shown_json(&json!(response).to_string()));
}

async fn respond(set_members: impl AsyncFnOnce(Layout) -> anyhow::Result<()>) -> anyhow::Result<Value> {
    let mut line = String::new();
    stdin().lock().read_line(&mut line)?;
    // Discard the parser's error, because its message could quote a private key.
    let unknown = "this machine's release does not understand the request: upgrade it with --package";
    let request = serde_json::from_str(&line).ok().context(unknown)?;
    let _lock = system::lock()?;
    match request {
        Request::Export => Ok(json!(export().await?)),
        Request::Retire { cluster, hosts } => Ok(json!(retire(&cluster, &hosts)?)),
        Request::Step { bundle, package, step } => {
            ensure!(bundle.is_whole(), "the bundle is incomplete: run cluster-config bundle, and try again");
            if let Some(package) = package {
                system::PROGRAMS.get_or_init(|| package.unpacked());
            }
            run(&Machine::open(bundle, Edits::Replace)?, package, step, set_members).await
        }
    }
}

async fn run(
    machine: &Machine,
    package: Option<Package>,
    step: Step,
    set_members: impl AsyncFnOnce(Layout) -> anyhow::Result<()>,
) -> anyhow::Result<Value> {
    if !matches!(step, Step::Check { .. }) {
        // Check again: another operator may have installed a newer bundle since this run's first step.
        machine.ensure_current()?;
    }
    let host = machine.host();
    match step {
        Step::Check { is_dry_run, may_set_aside, put_back } => {
            if !is_dry_run {
                recovery::clear()?;
            }
            return Ok(json!(check::report(machine, package, may_set_aside, put_back.as_deref()).await?));
        }
        Step::Recover(request) => return Ok(json!(recover::run(machine, *request).await?)),
        Step::Rescue(step) => return rescue::run(machine, step).await,
        Step::RevokeTokens => {
            machine.revoke_tokens()?;
            let layout = machine.before.as_ref().context("no layout is installed: run cluster-config apply")?;
            health::wait(RELOAD_TIMEOUT, async || Ok(health::has_reloaded(layout, host).await)).await?;
        }
        Step::OpenFirewall => change::open_firewall(machine).await?,
        Step::Install { start, aside, timeout_seconds } => {
            change::install(machine, package, start, &aside, timeout_seconds.map(Duration::from_secs)).await?;
        }
        Step::Members => set_members(machine.layout.clone()).await?,
        Step::StopSelling if machine.before.is_some() => units::stop_selling()?,
        Step::Stop if machine.before.is_some() => units::stop_all()?,
        Step::StopSelling | Step::Stop => {}
        Step::PutBack { name, aside } => {
            if machine.replica().map(|replica| aside::waits(&name, &replica.name)).transpose()? == Some(true) {
                aside::set_aside(&aside.folder)?;
                aside::note_unfinished(&aside)?;
                aside::move_back(&name)?;
            }
        }
        Step::Confirm { timeout_seconds, is_archived, reports_closed } => {
            let layout = &Layout::load(INSTALLED_LAYOUT)?;
            let check = async || {
                if is_archived {
                    Ok(health::is_archived(layout, host).await)
                } else {
                    health::serves(layout, host).await
                }
            };
            health::wait(Duration::from_secs(timeout_seconds), check).await?;
            if reports_closed {
                return Ok(json!(closed::is_closed(layout).await?));
            }
        }
        Step::Finish => aside::finish()?,
    }
    Ok(Value::Null)
}

async fn export() -> anyhow::Result<Option<Export>> {
    let Some(installed) = Installed::read(ETC.as_ref())? else { return Ok(None) };
    let layout = Layout::load(INSTALLED_LAYOUT)?;
    let host = bundle::hosts(&layout).into_iter().find(|host| host::is_this_machine(host).unwrap_or(false));
    let host = host.context("this machine has none of its layout's addresses: check its network settings")?;
    // Also export a `firewall.nft` that was created on the machine, so that it reaches the operator's folder.
    let names = installed.hashes.keys().cloned().chain([bundle::FIREWALL.into()]);
    let files =
        names.filter_map(|name| Some((name.clone(), fs::read_to_string(Path::new(ETC).join(name)).ok()?))).collect();
    let removals = tokens::with_those_of_data(installed.removed_tokens.clone(), Some(&layout)).await;
    let tokens = layout.roles.map(|roles| {
        let hashes = token_file::read(&roles.tokens)?.into_iter().map(|token| token.sha256).collect();
        anyhow::Ok((roles.tokens.strip_prefix(ETC)?.to_owned(), hashes))
    });
    let bundle =
        Bundle { host, serial: installed.serial, ancestors: Some(vec![installed.id()]), files, records_removals: true };
    Ok(Some(Export { bundle, tokens: tokens.transpose()?, removals }))
}

fn retire(cluster: &str, hosts: &[String]) -> anyhow::Result<bool> {
    let is_needed = hosts.iter().any(|host| host::is_this_machine(host).unwrap_or(false));
    let retires = !is_needed && Installed::read(ETC.as_ref())?.is_some_and(|installed| installed.cluster == cluster);
    if retires {
        units::disable_all()?;
    }
    Ok(retires)
}
