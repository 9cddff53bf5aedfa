//! Support for a replica that is identified by its host name (`--host`), like the pod of a StatefulSet.
//!
//! A host keeps its name when its disk is lost, but a replica id belongs to one disk. So the host waits until an
//! operator gives it a new id in the layout, and then replaces the member that had its address. This needs an
//! operator's decision, because a volume that is merely not mounted looks just like a lost volume.

use std::{path::Path, time::Duration};

use anyhow::{Context, bail, ensure};
use catalog_model::{
    NodeId,
    protocol::{Member, MemberChange, Members},
};
use catalog_net::client::{CatalogClient, incarnation_of};
use cluster_layout::{CatalogNode, Layout};
use server_kit::{
    output::note,
    security::transport::{self, catalog_client},
    server,
};
use tokio::time::{Instant, sleep};

use crate::{disk::Db, restore::has_data};

/// The interval at which the layout or the group's members are polled.
const PAUSE: Duration = Duration::from_secs(1);
/// The timeouts for reading the members from the leader, and for changing them.
const MEMBERS_TIMEOUT: Duration = Duration::from_secs(2);
const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);

/// The replica whose peer address has the host `host`, or `host` followed by a domain.
pub fn find(layout: &Layout, host: &str) -> anyhow::Result<CatalogNode> {
    let is_at_host =
        |node: &&CatalogNode| node.peer.strip_prefix(host).is_some_and(|rest| rest.starts_with(['.', ':']));
    match layout.catalogs.iter().filter(is_at_host).collect::<Vec<_>>()[..] {
        [node] => Ok(node.clone()),
        [] => bail!("no [[catalog]] of the layout has a `peer` at the host {host}: correct the layout or --host"),
        _ => bail!("several [[catalog]] of the layout have a `peer` at the host {host}: choose one with -i instead"),
    }
}

/// Waits until the layout file `config` gives `host` an id that is usable with its data folder, and returns the layout.
/// Returns `None` if a signal ends the wait.
pub async fn wait_for_usable_id(config: &str, host: &str, run_dir: &Path) -> anyhow::Result<Option<Layout>> {
    let waiting = async {
        let mut said = String::new();
        loop {
            let layout = Layout::load(config)?;
            let Some(why) = why_unusable(&layout, host, run_dir).await? else { return Ok(Some(layout)) };
            if why != said {
                note(&why);
                said = why;
            }
            while Layout::load(config)? == layout {
                sleep(PAUSE).await;
            }
        }
    };
    tokio::select! {
        layout = waiting => layout,
        () = server::terminated() => Ok(None),
    }
}

async fn why_unusable(layout: &Layout, host: &str, run_dir: &Path) -> anyhow::Result<Option<String>> {
    let node = find(layout, host)?;
    let name = &node.name;
    let data = run_dir.join(&node.name);
    if has_data(&data) {
        return Ok(None);
    }
    // If no leader answers, there may be no group yet. If a group does exist, the replica's own checks refuse a lost
    // disk.
    let Ok(members) = client(layout, &node)?.members(Instant::now() + MEMBERS_TIMEOUT).await else { return Ok(None) };
    let is_usable = match members.get(node.id) {
        Some(member) => member.incarnation == Db::open(&data)?.incarnation(),
        None => members.all.iter().all(|member| member.id < node.id),
    };
    if is_usable {
        return Ok(None);
    }
    let present =
        members.all.iter().find(|member| member.address == node.peer && has_data(&run_dir.join(&member.name)));
    let ids = members.all.iter().map(|member| member.id).chain(layout.catalogs.iter().map(|node| node.id));
    let next = ids.chain(layout.retired.iter().copied()).max().unwrap_or(0) + 1;
    let (cause, id) = match present {
        Some(member) => (format!("The data here is that of {}, so", member.name), member.id),
        None => ("Mount its volume. Or, if that is lost for good,".to_owned(), next),
    };
    let pod = host.rsplit('-').next().unwrap_or(host);
    Ok(Some(format!(
        "{host} waits: {} has no data of {name}, and the group cannot take an empty disk under that id. {cause} give this host \
         the id {id} in the layout. With the Helm chart: helm upgrade RELEASE CHART --reuse-values --set catalog.ids.{pod}={id}",
        run_dir.display()
    )))
}

/// Makes `node`, which is starting in this process, a voter in place of earlier members with the same address. Returns
/// when none of those is left. Each step depends only on the current members, so the work resumes after a restart.
pub async fn take_place(layout: Layout, node: CatalogNode) -> anyhow::Result<()> {
    let catalog = client(&layout, &node)?;
    let mut said = String::new();
    loop {
        // Errors need no log line: until there is a group with a leader, the replica itself logs what is missing.
        if let Ok(members) = catalog.members(Instant::now() + MEMBERS_TIMEOUT).await {
            if predecessors(&members, &node).is_empty() {
                return Ok(());
            }
            match take_step(&catalog, &members, &node).await.map_err(|error| format!("{error:#}")) {
                Ok(()) => continue,
                Err(why) if why != said => {
                    tracing::info!("{} has not replaced its predecessor yet: {why}", node.name);
                    said = why;
                }
                Err(_) => {}
            }
        }
        sleep(PAUSE).await;
    }
}

async fn take_step(catalog: &CatalogClient, members: &Members, node: &CatalogNode) -> anyhow::Result<()> {
    // This request also proves that the address reaches this replica, and not a predecessor that is still running.
    let incarnation = incarnation_of(catalog.options(), catalog.transport(), node.id, &node.peer).await;
    let incarnation = incarnation.with_context(|| format!("it is not reached at {}", node.peer))?;
    let known = members.get(node.id).map(|member| member.incarnation);
    ensure!(
        known.is_none_or(|known| known == incarnation),
        "its id has joined with another disk: mount that disk, or give this host a new id in the layout"
    );
    let change = next_change(members, node, incarnation);
    let changed = catalog.change_members(members.index, change.clone(), Instant::now() + CHANGE_TIMEOUT).await?;
    changed.map_err(anyhow::Error::msg)?;
    tracing::info!("{} is taking the place of its predecessor: {change:?}", node.name);
    Ok(())
}

fn predecessors(members: &Members, node: &CatalogNode) -> Vec<NodeId> {
    let earlier = members.all.iter().filter(|member| member.address == node.peer && member.id < node.id);
    earlier.map(|member| member.id).collect()
}

/// The next membership change towards replacing the predecessors of `node`. It may be premature: the leader refuses a
/// voter that has not caught up, and any change that would lose the quorum.
fn next_change(members: &Members, node: &CatalogNode, incarnation: u128) -> MemberChange {
    let old = predecessors(members, node);
    if members.get(node.id).is_none() {
        let member = Member { id: node.id, name: node.name.clone(), address: node.peer.clone(), incarnation };
        return MemberChange::AddLearner(member);
    }
    match old.first() {
        // Remove a predecessor that was itself lost before it became a voter.
        Some(learner) if members.votes(node.id) && !old.iter().any(|id| members.votes(*id)) => {
            MemberChange::RemoveLearner(*learner)
        }
        _ => {
            let others = members.voters.iter().copied().filter(|id| !old.contains(id) && *id != node.id);
            MemberChange::Voters(others.chain([node.id]).collect())
        }
    }
}

fn client(layout: &Layout, node: &CatalogNode) -> anyhow::Result<CatalogClient> {
    Ok(catalog_client(layout, &node.name, &transport::of(layout, &node.name)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout(hosts: &[(NodeId, &str)]) -> Layout {
        let table = |(id, host): &(NodeId, &str)| {
            format!("[[catalog]]\nid = {id}\nclient = \"{host}:1{id}\"\npeer = \"{host}:{id}\"\n")
        };
        let text = format!("insecure = true\n{}", hosts.iter().map(table).collect::<String>());
        Layout::parse(&text, Path::new("layout.toml")).unwrap()
    }

    #[test]
    fn a_host_has_exactly_one_replica() {
        let layout = layout(&[(1, "pod-10.shop"), (7, "pod-1.shop"), (3, "other"), (4, "twice"), (5, "twice")]);
        let id = |host| find(&layout, host).ok().map(|node| node.id);
        assert_eq!(["pod-1", "pod-1.shop", "other", "pod", "twice"].map(id), [Some(7), Some(7), Some(3), None, None]);
    }

    #[test]
    fn a_successor_replaces_all_earlier_members_at_its_address_and_no_other() {
        let node = layout(&[(5, "b")]).catalogs.remove(0);
        let next = |voters: &[NodeId], learners: &[NodeId]| {
            let address = |id| if [2, 4, 5].contains(&id) { node.peer.clone() } else { format!("other:{id}") };
            let member = |id: &NodeId| Member { id: *id, name: String::new(), address: address(*id), incarnation: 0 };
            let all = voters.iter().chain(learners).map(member).collect();
            next_change(&Members { voters: voters.to_vec(), all, ..Members::default() }, &node, 0)
        };
        assert!(matches!(next(&[1, 2, 3], &[4]), MemberChange::AddLearner(Member { id: 5, .. })));
        assert_eq!(next(&[1, 2, 3], &[4, 5]), MemberChange::Voters(vec![1, 3, 5]));
        assert_eq!(next(&[1, 2, 3, 5], &[4]), MemberChange::Voters(vec![1, 3, 5]), "a change that is half done");
        assert_eq!(next(&[1, 3, 5], &[4]), MemberChange::RemoveLearner(4));
    }
}
