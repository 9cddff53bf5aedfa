//! Keeps new programs away from a running cluster whose feature level they cannot join.

use std::time::Duration;

use cluster_config::launch::Cluster;
use futures::future::join_all;
use installer::old_store;
use serde::Deserialize;
use server_kit::{http_client, security::transport};
use tokio::time::timeout;

use crate::probe;

/// How long a replica may take to report its level. A busy replica must not pass for a stopped one.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The only field of a replica's status that this check needs, so that no other field of an old release can defeat it.
#[derive(Deserialize)]
struct Status {
    level: u8,
}

/// Fails if the cluster serves at a level that this release cannot join. Asks over HTTP, which works with replicas of
/// every release.
pub async fn refuse_old_store(cluster: &Cluster) -> anyhow::Result<()> {
    let replicas = cluster.layout.catalogs.iter().filter(|node| cluster.may_answer(&node.name));
    // Only ready replicas count. A new replica reports a low level until it has the data, and an upgraded one until the
    // leader has raised the level.
    let levels = replicas.map(async |node| {
        probe::ready(&cluster.layout, &node.name).await.ok()?;
        timeout(TIMEOUT, level_of(cluster, &node.name, &node.client)).await.ok()?.ok()
    });
    let Some(level) = join_all(levels).await.into_iter().flatten().max() else { return Ok(()) };
    let finish = format!("{} upgrade finish", cluster.run_dir.join("bin/catalogctl").display());
    old_store::refuse(level, &finish, &["make backup", "make down", "make up"])
}

async fn level_of(cluster: &Cluster, node: &str, address: &str) -> anyhow::Result<u8> {
    let (stream, _) = transport::of_tool(&cluster.layout)?.connect(node, address).await?;
    let answer = http_client::get(stream, address, "/v1/status", None).await?;
    Ok(serde_json::from_str::<Status>(&answer.text)?.level)
}
