//! Which files in a run folder are a cluster's own, and who may read them. The folder may also hold the user's files.

use std::{fs, io, path::Path};

use anyhow::Context;
use cluster_layout::{file::unless_missing, folder};

/// The node name of the archiver, `catalogctl archive run`. It is started and stopped like a server, but has no port
/// and is not among the layout's nodes.
pub const ARCHIVER: &str = "archiver";
/// The note that the replicas write once they have a store. While it exists, they found no other one.
pub const FOUNDED: &str = "founded";
/// The extensions of a server's files, as in `catalog-1.log`. A rotated log has a number after the extension.
const SERVER_FILES: [&str; 7] = ["log", "out", "pid", "pid.new", "lock", "audit.jsonl", "audit-refused.jsonl"];

/// Creates the run folder, if it is missing.
pub fn create(run_dir: &Path) -> anyhow::Result<()> {
    folder::create_private(run_dir).with_context(|| format!("cannot make {}", run_dir.display()))
}

/// Closes all data and logs in `run_dir` to other users, including those that no server opens any more.
pub fn make_private(run_dir: &Path) -> anyhow::Result<()> {
    for name in names(run_dir)?.iter().filter(|name| is_replica_folder(name) || is_server_file(name)) {
        let path = run_dir.join(name);
        // A running server may rotate a log away meanwhile.
        unless_missing(folder::restrict_to_owner(&path))
            .with_context(|| format!("cannot close {} to other users: run this as its owner", path.display()))?;
    }
    Ok(())
}

/// The sorted names of everything in `run_dir`.
pub fn names(run_dir: &Path) -> anyhow::Result<Vec<String>> {
    let name = |entry: io::Result<fs::DirEntry>| Ok(entry?.file_name().to_string_lossy().into_owned());
    let names = unless_missing(fs::read_dir(run_dir).and_then(|entries| entries.map(name).collect()));
    let mut names: Vec<String> =
        names.with_context(|| format!("cannot read {}", run_dir.display()))?.unwrap_or_default();
    names.sort();
    Ok(names)
}

pub fn is_replica_folder(name: &str) -> bool {
    is_numbered(name, "catalog-")
}

/// Whether `name` is a log, a pid file or a lock of a server or of the archiver.
pub fn is_server_file(name: &str) -> bool {
    name.split_once('.').is_some_and(|(server, kind)| {
        let kind =
            kind.rsplit_once('.').filter(|(_, rotation)| is_numbered(rotation, "")).map_or(kind, |(kind, _)| kind);
        let is_node = ["catalog-", "order-", "frontend-"].iter().any(|prefix| is_numbered(server, prefix));
        (is_node || server == ARCHIVER) && SERVER_FILES.contains(&kind)
    })
}

fn is_numbered(name: &str, prefix: &str) -> bool {
    name.strip_prefix(prefix).is_some_and(|number| number.parse::<u64>().is_ok())
}
