//! `cert`: creates, renews and replaces the TLS certificates of a layout.

mod show;

use std::{io, time::Duration};

use catalog_net::Transport;
use cluster_authority::{Authority, Exchange, Host};
use cluster_layout::Layout;
use installer::bundle;
use plain_text::shell_word;
use serde_json::json;
use server_kit::security::inspect;
use tokio::time::{Instant, sleep};

use crate::{
    cli::{CertAction, CertOptions},
    failure::Failure,
    output::{Output, note},
};

/// The interval for polling whether the servers have loaded their new certificate files.
const POLL: Duration = Duration::from_millis(200);
/// The folder in which the installed systemd units look for the layout.
const INSTALLED: &str = "/etc/catalog-store";

/// Runs a `cert` subcommand. `timeout` is how long to wait for the servers to load new certificate files.
pub async fn cert(mut out: Output, layout: &Layout, action: CertAction, timeout: Duration) -> Result<(), Failure> {
    match action {
        CertAction::Show => show::show(&mut out, layout).await?,
        CertAction::Make(CertOptions { days, names }) => {
            let authority = Authority::open_or_make(layout)?;
            authority.add_names(&names)?;
            let home = authority.home().display();
            let done = format!(
                "{}\nthe authority's key is in {home}: keep it secret, and keep a copy",
                issued(&authority.complete(days)?)
            );
            report(&mut out, layout, &authority, &done)?;
        }
        CertAction::Renew(CertOptions { days, names }) => {
            let authority = Authority::open(layout)?;
            authority.add_names(&names)?;
            report(&mut out, layout, &authority, &issued(&authority.renew(days)?))?;
        }
        CertAction::NewAuthority { options: CertOptions { days, names }, force } => {
            let authority = Authority::open(layout)?;
            authority.add_names(&names)?;
            // Issue any missing certificates first, because the previous run may have been interrupted in the middle of
            // a step.
            authority.complete(days)?;
            let needs_copies = bundle::folder(layout).is_some() || !copies(&authority).is_empty();
            loop {
                if !force && authority.exchange() != Exchange::Done {
                    wait_for_servers(layout, &authority, timeout).await?;
                }
                let reached = authority.advance(days)?;
                report(&mut out, layout, &authority, step(reached))?;
                if reached == Exchange::Done {
                    if !force && !needs_copies {
                        wait_for_servers(layout, &authority, timeout).await?;
                    } else {
                        note("a server accepts the old keys until it has these files: check with catalogctl cert show");
                    }
                    break;
                }
                if force || needs_copies {
                    note("when all servers have these files, run catalogctl cert new-authority again");
                    break;
                }
            }
        }
    }
    out.flush()
}

fn issued(holders: &[String]) -> String {
    match holders {
        [] => "all certificates are there already".to_owned(),
        _ => format!("made certificates for {}", holders.join(", ")),
    }
}

fn step(reached: Exchange) -> &'static str {
    match reached {
        Exchange::BothTrusted => {
            "step 1 of 3: ca.crt has the new authority beside the old one; clients that use a copy of it need this one"
        }
        Exchange::Reissued => "step 2 of 3: the new authority has signed all certificates",
        Exchange::Done => "step 3 of 3: ca.crt has the new authority alone",
    }
}

fn report(out: &mut Output, layout: &Layout, authority: &Authority<'_>, done: &str) -> Result<(), Failure> {
    let (done, copies) = match bundle::folder(layout) {
        Some(_) => (format!("{done}\n{}", bundle::directions(&bundle::write_all(layout, authority)?)), Vec::new()),
        None => (done.to_owned(), copies(authority)),
    };
    if out.is_json() {
        out.json(&json!({"done": done, "copy": copies, "exchanging": authority.exchange() != Exchange::Done}))?;
    } else if copies.is_empty() {
        out.line(done)?;
    } else {
        out.line(format_args!("{done}\ncopy to each machine what it needs:\n    {}", copies.join("\n    ")))?;
    }
    out.flush()
}

/// Returns the rsync commands that copy each machine's certificate folder to that machine.
fn copies(authority: &Authority<'_>) -> Vec<String> {
    let hosts = authority.hosts();
    let last = hosts[0].folder.file_name().unwrap_or_default().to_string_lossy();
    let command = |Host { name, folder, .. }: &Host| {
        let host = name.as_ref().map(|name| if name.contains(':') { format!("[{name}]") } else { name.clone() })?;
        let from = format!("{}/", folder.display());
        let to = format!("root@{host}:{INSTALLED}/{last}/");
        Some(format!("rsync -ac --chown=catalog-store:catalog-store {} {}", shell_word(&from), shell_word(&to)))
    };
    hosts.iter().filter_map(command).collect()
}

/// Waits until all servers have loaded the files of the latest step of replacing the certificate authority. The next
/// step would disconnect a server that lacks them.
async fn wait_for_servers(layout: &Layout, authority: &Authority<'_>, timeout: Duration) -> Result<(), Failure> {
    let transport = Transport::tls(authority.probe()?, false);
    let deadline = Instant::now() + timeout;
    let here = authority.hosts().swap_remove(0).holders;
    let is_done = authority.exchange() == Exchange::Done;
    loop {
        let behind = inspect::presented(layout, &transport).await.into_iter().filter_map(|(node, presented)| {
            if is_done && presented.as_ref().is_ok_and(|server| server.report.authorities.len() > 1) {
                return Some(format!("{node} (it still trusts the old authority)"));
            }
            let error = presented.err()?;
            // A stopped server on this machine is not behind: it reads the new files when it starts.
            let is_down =
                error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == io::ErrorKind::ConnectionRefused);
            (!is_down || !here.iter().any(|holder| holder == node)).then(|| format!("{node} ({error})"))
        });
        let behind: Vec<_> = behind.collect();
        if behind.is_empty() {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let next = if is_done {
                "check with catalogctl cert show"
            } else {
                "run this again; --force continues without these servers"
            };
            return Err(Failure::unavailable(format_args!(
                "not all servers are known to have the files of the last step: {}. Copy them as catalogctl cert make says, and {next}",
                behind.join(", ")
            )));
        }
        sleep(POLL).await;
    }
}
