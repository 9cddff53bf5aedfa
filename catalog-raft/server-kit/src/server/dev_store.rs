//! A server of a dev store: it runs only in the throw-away folder of `cluster-config dev`, and ends with that launcher.
//!
//! The launcher holds the other end of each server's standard input. The kernel closes that pipe however the launcher
//! ends, so the servers can clean up even after a SIGKILL.

use std::{
    fs,
    io::{self, ErrorKind},
    path::Path,
    thread,
    time::Duration,
};

use anyhow::ensure;
use cluster_config::{Layout, layout::is_loopback};
use rustix::process::{Signal, getpid, kill_process};

use super::Args;

/// How the name of a dev store's folder begins.
pub const FOLDER_PREFIX: &str = "catalog-store-dev-";
/// The layout in that folder.
pub const LAYOUT_FILE: &str = "dev-store.toml";

/// Other servers may still add files, so a removal can need several attempts.
const REMOVAL_ATTEMPTS: u32 = 100;
const REMOVAL_PAUSE: Duration = Duration::from_millis(10);

/// Refuses all but the launcher's own folder and kind of layout, so that no real store gets a test clock or is removed.
pub(super) fn check(layout: &Layout, run_dir: &Path) -> anyhow::Result<()> {
    let has_prefix = run_dir.file_name().is_some_and(|name| name.to_string_lossy().starts_with(FOLDER_PREFIX));
    let is_own_layout = layout.file == Some(run_dir.join(LAYOUT_FILE));
    let is_alone = layout.catalogs.len() == 1 && layout.archive.is_none() && !layout.insecure && layout.tls.is_none();
    let is_local = layout.hosts().all(is_loopback);
    ensure!(
        has_prefix && is_own_layout && is_alone && is_local,
        "--dev-store works only in a folder that cluster-config dev has made: run that command instead"
    );
    Ok(())
}

/// In a dev store, removes the run folder and ends this process as soon as the launcher has ended.
pub fn end_with_launcher(args: &Args) -> io::Result<()> {
    if !args.dev_store {
        return Ok(());
    }
    let folder = args.run_dir.clone();
    let watch = move || {
        let _ended = io::copy(&mut io::stdin(), &mut io::sink());
        remove(&folder);
        // Nothing is worth saving, and `exit` would run RocksDB's destructors beside its threads.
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
