//! The commands of `cluster-config`, and the resolution of the node names in their arguments.

mod archiver;
pub mod clean;
pub mod compose;
pub mod down;
mod level;
pub mod logs;
pub mod machines;
mod majority;
mod membership;
pub mod replicas;
pub mod rescue;
pub mod restart;
pub mod restore;
mod services;
pub mod serving;
pub mod signals;
pub mod status;
pub mod supervisor;
pub mod up;

use anyhow::{Context, bail};
use cluster_config::launch::{ARCHIVER, Cluster};
use cluster_layout::hint::TOOL;

use crate::probe;

/// Resolves `name` to node names. It is a node's name, `archiver`, `all` or `leader`.
async fn resolve(cluster: &Cluster, name: &str) -> anyhow::Result<Vec<String>> {
    let nodes = cluster.nodes();
    match name {
        "all" => Ok(nodes),
        ARCHIVER if cluster.layout.archive.is_some() => Ok(vec![name.to_owned()]),
        "leader" => {
            let statuses = probe::statuses(cluster).await;
            let (leader, _) = probe::leader(&statuses).with_context(|| {
                format!("there is no leader: no catalog that answers claims to lead; see {TOOL} status")
            })?;
            Ok(vec![leader.to_owned()])
        }
        _ if nodes.iter().any(|node| node == name) => Ok(vec![name.to_owned()]),
        _ => bail!("there is no node `{name}`: name one of {}, leader or all", nodes.join(", ")),
    }
}
