//! `clean`: removes the files that a cluster has created in its run folder, and nothing else.

use std::{fs, io, path::Path};

use anyhow::{Context, bail, ensure};
use cluster_config::hint::TOOL;
use local_cluster::{launch::ARCHIVER, run_folder};
use server_kit::say;

use super::down::running_in;

/// The files and folders that the launcher and the demo create in the run folder.
const LAUNCHER_FILES: [&str; 8] =
    ["cluster.json", "group.lock", "keeper.lock", "keeper.out", "rescue", "rescue.lock", "demo", "demo.txt"];
/// The cluster's copy of an included layout, and the files that it refers to. If the layout is the user's own, files
/// with these names belong to the user and are kept.
const LAYOUT_FILES: [&str; 5] = ["layout.toml", "no-items.csv", "tokens.toml", "tls", "tls-authority"];
/// The extensions of a server's files, as in `catalog-1.log`. A rotated log has a number after the extension.
const SERVER_FILES: [&str; 7] = ["log", "out", "pid", "pid.new", "lock", "audit.jsonl", "audit-refused.jsonl"];

/// Removes the cluster's files from `run_dir`, and prints the other files that it keeps, except for the built programs.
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
    let has_own_layout = run_folder::has_layout_copy(run_dir);
    let names: io::Result<Vec<_>> =
        fs::read_dir(run_dir).and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect());
    let mut names = names.with_context(|| format!("cannot read {shown}"))?;
    // Remove `cluster.json` last: it marks the run folder, so an interrupted `clean` can be repeated.
    names.sort_by_key(|name| (name == "cluster.json", name.clone()));
    let (data, kept): (Vec<_>, Vec<_>) =
        names.iter().partition(|name| name.to_str().is_some_and(|name| is_clusters(name, has_own_layout)));
    for name in kept.iter().filter(|name| **name != "bin" && !name.to_string_lossy().starts_with("built")) {
        say!("kept {}: it is not this cluster's data", run_dir.join(name).display());
    }
    if data.is_empty() {
        say!("nothing to clean");
        return Ok(());
    }
    for path in data.into_iter().map(|name| run_dir.join(name)) {
        let removed = if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    if kept.is_empty() {
        fs::remove_dir(run_dir).with_context(|| format!("cannot remove {shown}"))?;
        say!("removed {shown}");
    } else {
        say!("removed the data in {shown}");
    }
    Ok(())
}

/// Whether a cluster or a build has used this folder.
pub fn is_run_folder(folder: &Path) -> bool {
    ["bin", "built", "demo", "cluster.json"].iter().any(|name| folder.join(name).exists())
}

fn is_clusters(name: &str, has_own_layout: bool) -> bool {
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    let is_numbered = |name: &str, kind: &str| name.strip_prefix(kind).is_some_and(is_number);
    let is_server_file = name.split_once('.').is_some_and(|(server, kind)| {
        let kind = kind.rsplit_once('.').filter(|(_, rotation)| is_number(rotation)).map_or(kind, |(kind, _)| kind);
        let is_node = ["catalog-", "order-", "frontend-"].iter().any(|prefix| is_numbered(server, prefix));
        (is_node || server == ARCHIVER) && SERVER_FILES.contains(&kind)
    });
    is_server_file
        || is_numbered(name, "catalog-")
        || LAUNCHER_FILES.contains(&name)
        || (has_own_layout && LAYOUT_FILES.contains(&name))
}
