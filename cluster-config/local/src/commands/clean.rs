//! `clean`: removes what a cluster has made in its run folder, and nothing else.

use std::{fs, io, path::Path};

use anyhow::{Context, bail, ensure};
use cluster_config::hint::TOOL;
use local_cluster::{launch::ARCHIVER, run_folder};
use server_kit::say;

use super::down::running_in;

/// Made by the launcher and the demo.
const LAUNCHER_FILES: [&str; 8] =
    ["cluster.json", "group.lock", "keeper.lock", "keeper.out", "rescue", "rescue.lock", "demo", "demo.txt"];
/// The cluster's copy of a shipped layout, and what it refers to. Beside a user's layout, these are the user's.
const LAYOUT_FILES: [&str; 5] = ["layout.toml", "no-items.csv", "tokens.toml", "tls", "tls-authority"];
/// What follows a server's name and a dot. A rotated log has a number after that.
const SERVER_FILES: [&str; 7] = ["log", "out", "pid", "pid.new", "lock", "audit.jsonl", "audit-refused.jsonl"];

/// Lists what it keeps, except for the programs.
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
    ensure!(
        is_run_folder(run_dir),
        "{} does not look like the run folder of a cluster; nothing was removed",
        run_dir.display()
    );
    let has_own_layout = run_folder::has_layout_copy(run_dir);
    let names: io::Result<Vec<_>> =
        fs::read_dir(run_dir).and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect());
    let mut names = names.with_context(|| format!("cannot read {}", run_dir.display()))?;
    // Last, so that an interrupted run can be repeated.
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
        fs::remove_dir(run_dir).with_context(|| format!("cannot remove {}", run_dir.display()))?;
        say!("removed {}", run_dir.display());
    } else {
        say!("removed the data in {}", run_dir.display());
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
