//! Support for the servers of a dev store, which run only in the temporary folder of `cluster-config dev` and exit with
//! that launcher.
//!
//! The launcher holds the other end of each server's standard input. The kernel closes that pipe however the launcher
//! exits, so the servers can clean up even after the launcher gets a SIGKILL.

use std::{
    fs,
    io::{self, ErrorKind},
    net::SocketAddr,
    path::Path,
    thread,
    time::Duration,
};

use anyhow::ensure;
use cluster_layout::Layout;
use rustix::process::{Signal, getpid, kill_process};

use super::Args;

/// The prefix of the name of a dev store's temporary folder.
pub const FOLDER_PREFIX: &str = "catalog-store-dev-";
/// The name of the layout file in a dev store's folder.
pub const LAYOUT_FILE: &str = "dev-store.toml";

/// How often to try removing a dev store's folder. Other servers may still be adding files to it.
const REMOVAL_ATTEMPTS: u32 = 100;
const REMOVAL_PAUSE: Duration = Duration::from_millis(10);

/// Checks that the folder and layout are those that `cluster-config dev` creates, so that `--dev-store` can never give
/// a real store a test clock or delete its data.
pub(super) fn check(layout: &Layout, run_dir: &Path) -> anyhow::Result<()> {
    let has_prefix = run_dir.file_name().is_some_and(|name| name.to_string_lossy().starts_with(FOLDER_PREFIX));
    let is_own_layout = layout.file == Some(run_dir.join(LAYOUT_FILE));
    let is_alone = layout.catalogs.len() == 1 && layout.archive.is_none() && layout.tls.is_none();
    // Only the front end may be open to other machines, for `dev --listen`.
    let replicas = layout.catalogs.iter().flat_map(|it| [&it.client, &it.peer, &it.listen_client, &it.listen_peer]);
    let mut inner = replicas.chain(layout.orders.iter().flat_map(|it| [&it.address, &it.listen]));
    let is_local = inner.all(|address| address.parse::<SocketAddr>().is_ok_and(|at| at.ip().is_loopback()));
    ensure!(
        has_prefix && is_own_layout && is_alone && is_local,
        "--dev-store works only in a folder that cluster-config dev has made: run that command instead"
    );
    Ok(())
}

/// In a dev store, starts a thread that removes the run folder and kills this process when the launcher exits.
pub fn end_with_launcher(args: &Args) -> io::Result<()> {
    if !args.dev_store {
        return Ok(());
    }
    let folder = args.run_dir.clone();
    let watch = move || {
        let _ended = io::copy(&mut io::stdin(), &mut io::sink());
        remove(&folder);
        // Use SIGKILL: nothing needs saving, and `exit` would run RocksDB's destructors while its threads still run.
        let _killed = kill_process(getpid(), Signal::KILL);
    };
    thread::Builder::new().name("launcher".to_owned()).spawn(watch).map(drop)
}

fn remove(folder: &Path) {
    for _ in 0..REMOVAL_ATTEMPTS {
        let is_gone = fs::remove_dir_all(folder).is_err_and(|error| error.kind() == ErrorKind::NotFound);
        if is_gone && !folder.exists() {
            return;
        }
        thread::sleep(REMOVAL_PAUSE);
    }
}
