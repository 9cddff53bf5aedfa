//! `dev`: runs the real servers as a temporary store, until a signal arrives or the parent process exits.
//!
//! If this program is killed, the servers remove the folder and exit by themselves: see `dev_store.rs` in server-kit.

mod files;
mod listen;
mod servers;

use std::{
    fs::Permissions,
    io::{self, IsTerminal, Write},
    os::unix::fs::PermissionsExt,
    path::PathBuf,
    time::Duration,
};

use anyhow::Context;
use cluster_layout::Right;
use rustix::process::{Pid, getppid};
use server_kit::{output::note, server::dev_store::FOLDER_PREFIX};
use tokio::signal::unix::{SignalKind, signal};

use self::{files::Files, listen::Listen, servers::Servers};
use crate::programs;

/// How often to check that the parent process is alive. `PR_SET_PDEATHSIG` is not used, because it also fires when only
/// the thread that started this program exits, which is common in test runners.
const PARENT_POLL: Duration = Duration::from_millis(50);

#[derive(Debug, clap::Args)]
pub struct Options {
    /// An item file with the store's initial items, in the format of `catalogctl import`.
    #[arg(long, value_name = "FILE")]
    items: Option<PathBuf>,
    /// The shop's currency, such as EUR. Required if the prices in --items have decimals.
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Creates a token with these rights, such as shop=read,buy, and prints NAME=TOKEN after the URL. Requests then
    /// need a token. Can be repeated.
    #[arg(long = "token", value_name = "NAME=RIGHTS", value_parser = parse_token)]
    tokens: Vec<(String, Vec<Right>)>,
    /// Lets webhooks call this receiver, such as 127.0.0.1:8000. Can be repeated.
    #[arg(long = "allow-webhook", value_name = "HOST:PORT")]
    webhook_receivers: Vec<String>,
    /// Lets web pages of this origin use the store (CORS), such as http://localhost:3000. Can be repeated.
    #[arg(long = "allow-origin", value_name = "ORIGIN")]
    origins: Vec<String>,
    /// The front end's address, such as 127.0.0.1:35303. Default: a free port on loopback. Beyond loopback, anyone who
    /// reaches the store can use its test routes.
    #[arg(long, value_name = "IP:PORT", overrides_with = "listen")]
    listen: Option<Listen>,
    /// The folder with the server programs. Default: the folder of this program.
    #[arg(long)]
    from: Option<PathBuf>,
}

fn parse_token(text: &str) -> Result<(String, Vec<Right>), &'static str> {
    let (name, rights) = text.split_once('=').ok_or("write a name and its rights, such as shop=read,buy")?;
    Ok((name.to_owned(), rights.split(',').map(str::parse).collect::<Result<_, _>>()?))
}

pub async fn run(options: &Options) -> anyhow::Result<()> {
    let parent = getppid();
    // Install the signal handlers before creating anything that must be cleaned up.
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let programs = options.from.clone().map_or_else(programs::beside_this_program, Ok)?;
    let _reservation = options.listen.map(Listen::reserve).transpose()?;
    if let Some(listen) = options.listen.filter(|listen| listen.is_beyond_loopback()) {
        note(listen.warning());
    }
    let folder = tempfile::Builder::new().prefix(FOLDER_PREFIX).permissions(Permissions::from_mode(0o700)).tempdir();
    let folder = folder.context("cannot make a temporary folder: set TMPDIR to one that is writable")?;
    let files = Files::write(folder.path(), options)?;
    let mut servers = Servers::new(programs, &files, options.listen);
    let result = tokio::select! {
        failed = serve(&mut servers, &files) => failed,
        _ = terminate.recv() => Ok(()),
        _ = interrupt.recv() => Ok(()),
        _ = hangup.recv() => Ok(()),
        () = until_orphaned(parent) => Ok(()),
    };
    drop(servers);
    let removed = folder.close();
    result?;
    removed.with_context(|| format!("cannot remove {}", files.folder.display()))
}

/// Starts the servers, prints the store's URL, and waits. Returns only on an error, such as a server's exit.
async fn serve(servers: &mut Servers<'_>, files: &Files) -> anyhow::Result<()> {
    servers.start().await?;
    announce(files).context("cannot print the store's URL")?;
    servers.until_one_ends().await
}

/// Prints the store's URL and tokens in a single write, because a reader may close the pipe after the first line.
fn announce(files: &Files) -> io::Result<()> {
    let mut lines = vec![format!("http://{}\n", files.layout.frontends[0].address)];
    lines.extend(files.tokens.iter().map(|(name, token)| format!("{name}={token}\n")));
    io::stdout().write_all(lines.concat().as_bytes())?;
    if io::stdout().is_terminal() {
        note("Ctrl-C ends the store, and deletes its data");
    }
    Ok(())
}

async fn until_orphaned(parent: Option<Pid>) {
    while getppid() == parent {
        tokio::time::sleep(PARENT_POLL).await;
    }
}
