//! `compose up` and `compose down`: runs the servers in containers.

use std::{path::Path, time::Duration};

use anyhow::{Context, bail};
use cluster_config::{
    containers::{Compose, free_address},
    launch::Cluster,
    secure,
};
use futures::future::join_all;
use server_kit::{say, table::table};

use super::{
    serving::{Progress, TIMEOUT},
    status,
};
use crate::probe;

const POLL: Duration = Duration::from_millis(100);
/// How many lines of a server's log are shown when the server does not become ready.
const LOG_LINES: usize = 15;

/// Starts the containers, waits until all servers are ready, and prints their addresses.
pub async fn up(compose: &Compose) -> anyhow::Result<()> {
    let mut cluster = in_containers(compose)?;
    compose.up(&[])?;
    wait(compose, &mut cluster).await?;
    say!("the containers of {} are up", compose.project);
    let row = |node: &String| [node.clone(), cluster.address(node).unwrap_or("-").to_owned()];
    let rows = Vec::from_iter(cluster.nodes().iter().map(row));
    say!("{}", table(["NODE", "ADDRESS"], &rows));
    for front_end in &cluster.layout.frontends {
        say!("open {}://{}/", cluster.layout.scheme(), front_end.address);
    }
    status::print_if_closed(&cluster).await;
    Ok(())
}

/// Starts the containers with TLS and tokens, whose files are written to `folder`, and prints how to connect.
pub async fn up_secure(compose: &mut Compose, folder: &Path) -> anyhow::Result<()> {
    let token = compose.secure(folder)?;
    let brought_up = up(compose).await;
    let mut layout = compose.layout()?;
    layout.frontends.iter_mut().for_each(|front| front.address = compose.publish.replace("0.0.0.0:", "127.0.0.1:"));
    let catalogctl = format!("catalogctl -c {}", folder.join(secure::CONTAINERS_LAYOUT).display());
    // Print the token even after a failure, because it cannot be shown again later.
    say!("{}", secure::directions(&layout, token.as_deref(), &catalogctl));
    brought_up
}

/// Removes the containers and networks, and with `volumes` the data too.
pub fn down(compose: &Compose, volumes: bool) -> anyhow::Result<()> {
    compose.down(volumes)?;
    let data = if volumes { "their data is removed" } else { "their data is kept in its volumes" };
    say!("the containers of {} are down; {data}", compose.project);
    Ok(())
}

/// The cluster of a Compose project. Docker runs its servers, not this program.
pub fn in_containers(compose: &Compose) -> anyhow::Result<Cluster> {
    Ok(Cluster { layout: compose.layout()?, selector: String::new(), run_dir: "run".into(), is_installed: false })
}

/// Waits until every server is ready, and updates the addresses in `cluster`.
pub async fn wait(compose: &Compose, cluster: &mut Cluster) -> anyhow::Result<()> {
    let mut progress = Progress::begin();
    loop {
        cluster.layout = compose.reachable_layout(compose.layout()?)?;
        let current = &*cluster;
        let checks = current.nodes().into_iter().map(|node| async move {
            let why = probe::ready(&current.layout, &node).await.err()?;
            Some((node, why))
        });
        let missing: Vec<_> = join_all(checks).await.into_iter().flatten().collect();
        let Some((node, why)) = missing.first() else { return Ok(()) };
        if progress.elapsed() >= TIMEOUT {
            let log = compose.log_end(node, LOG_LINES).unwrap_or_default();
            bail!(
                "{node} does not serve after {} s: {why}; see its log for the cause\n--- the end of its log ---\n{log}",
                TIMEOUT.as_secs()
            );
        }
        progress.say(missing);
        tokio::time::sleep(POLL).await;
    }
}

/// Creates a Compose project whose name includes this process's id, so that no other run uses it.
pub fn own_project(file: &Path, name: &str, tag: &str) -> anyhow::Result<Compose> {
    let file = std::fs::canonicalize(file).with_context(|| format!("cannot find {}", file.display()))?;
    let project = format!("catalog-store-{name}-{}", std::process::id());
    Ok(Compose::new(&file, &project, tag, &free_address()?))
}
