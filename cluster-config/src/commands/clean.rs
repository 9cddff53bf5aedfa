//! `clean`: clears a run folder for a new store. It takes only the files that a cluster has created, and sets a store
//! aside instead of deleting it.

use std::{
    fs,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use cluster_config::run_files::{self, FOUNDED, is_replica_folder, is_server_file};
use cluster_layout::{
    folder::{self, GIT_IGNORE},
    hint::TOOL,
};
use installer::rescue::new_aside_name;
use plain_text::shell_word;
use server_kit::say;

use super::down::running_in;

/// The files and folders that the launcher creates in the run folder.
const LAUNCHER_FILES: [&str; 7] =
    ["cluster.json", FOUNDED, "group.lock", "keeper.lock", "keeper.out", "rescue", "rescue.lock"];
/// What the demo leaves. Its orders are made up, so it is always deleted.
const DEMO_FILES: [&str; 2] = ["demo", "demo.txt"];
/// The cluster's copy of an included layout, and the files that it refers to. If the layout is the user's own, files
/// with these names belong to the user and are kept.
const LAYOUT_FILES: [&str; 5] = ["layout.toml", "no-items.csv", "tokens.toml", "tls", "tls-authority"];
/// The pause before another name is tried for the folder of old data. The name has the time in seconds.
const NAME_PAUSE: Duration = Duration::from_millis(100);

/// Takes the cluster's files out of `run_dir`, and prints the other files that it keeps, except for the built programs.
pub fn clean(run_dir: &Path) -> anyhow::Result<()> {
    if !run_dir.exists() {
        say!("nothing to clean");
        return Ok(());
    }
    if let Some(node) = running_in(run_dir) {
        bail!("{node} is running: run {TOOL} down first; nothing was removed");
    }
    if let Some(node) = running_in(&run_dir.join("demo")) {
        bail!(
            "{node} of a demo is running: let it end, or run {TOOL} demo, which ends what an earlier one left; nothing was removed"
        );
    }
    let shown = run_dir.display();
    ensure!(
        is_run_folder(run_dir),
        "{shown} does not look like the run folder of a cluster; nothing was removed. Name the right one with --run-dir"
    );
    let has_own_layout = cluster_layout::run_folder::has_layout_copy(run_dir);
    let mut names = run_files::names(run_dir)?;
    // The order makes an interrupted `clean` safe to repeat. A replica's folder shows that the other files belong to a
    // store, and `cluster.json` marks the run folder.
    names.sort_by_key(|name| (name == "cluster.json", name == FOUNDED, is_replica_folder(name)));
    let (own, kept): (Vec<_>, Vec<_>) = names.into_iter().partition(|name| is_clusters(name, has_own_layout));
    for name in kept.iter().filter(|name| !["bin", GIT_IGNORE].contains(&name.as_str()) && !name.starts_with("built")) {
        say!("kept {}: it is not this cluster's data", run_dir.join(name).display());
    }
    if own.is_empty() {
        say!("nothing to clean");
        return Ok(());
    }
    // After `FOUNDED`, missing replicas are on a disk that is not mounted, and still need their certificates.
    let has_store = own.iter().any(|name| is_replica_folder(name) || name == FOUNDED);
    let (moved, removed): (Vec<_>, Vec<_>) =
        own.into_iter().partition(|name| has_store && !DEMO_FILES.contains(&name.as_str()));
    for path in removed.iter().map(|name| run_dir.join(name)) {
        let removed = if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    if has_store {
        return set_aside(run_dir, &moved);
    }
    if kept.is_empty() {
        fs::remove_dir(run_dir).with_context(|| format!("cannot remove {shown}"))?;
        say!("removed {shown}");
    } else {
        say!("removed the cluster's files in {shown}, which had no store");
    }
    Ok(())
}

/// Moves the files `names` of `run_dir` into a new subfolder, and prints the way back.
fn set_aside(run_dir: &Path, names: &[String]) -> anyhow::Result<()> {
    let target = unused_folder(run_dir);
    folder::create_private(&target).with_context(|| format!("cannot make {}", target.display()))?;
    for name in names {
        let path = run_dir.join(name);
        fs::rename(&path, target.join(name)).with_context(|| {
            format!("cannot move {} to {}: move it by hand, and run this again", path.display(), target.display())
        })?;
    }
    let [from, to] = [&target, run_dir].map(|path| shell_word(&path.to_string_lossy()).to_string());
    say!("the store is set aside in {from}, and the next {TOOL} up starts a new one");
    say!("to get it back, first {TOOL} clean any newer store, and run: mv {from}/* {to}/");
    say!("to delete it for good: rm -r {from}");
    Ok(())
}

fn unused_folder(run_dir: &Path) -> PathBuf {
    loop {
        let folder = run_dir.join(new_aside_name());
        if !folder.exists() {
            return folder;
        }
        thread::sleep(NAME_PAUSE);
    }
}

/// Whether a cluster or a build has used this folder.
pub fn is_run_folder(folder: &Path) -> bool {
    ["bin", "built", "demo", "cluster.json"].iter().any(|name| folder.join(name).exists())
}

fn is_clusters(name: &str, has_own_layout: bool) -> bool {
    is_server_file(name)
        || is_replica_folder(name)
        || LAUNCHER_FILES.contains(&name)
        || DEMO_FILES.contains(&name)
        || (has_own_layout && LAYOUT_FILES.contains(&name))
}
