//! `replace`, `add` and `remove`: change the replicas of the Raft group. Each command first compares the layout with
//! the group, so it can be interrupted at any point and run again.

use std::collections::BTreeSet;

use anyhow::{Context, bail, ensure};
use catalog_model::{NodeId, protocol::Members};
use cluster_config::launch::{Cluster, free_addresses};
use cluster_layout::{
    CatalogNode, Layout,
    hint::{ADDRESSES, NODE, TOOL},
    layout::{edit, is_loopback},
};
use installer::bundle;
use server_kit::say;

use super::{
    membership::{MembershipChange, START_TIMEOUT},
    services,
    signals::STOP_TIMEOUT,
    status,
};

/// The addresses of a new replica.
#[derive(Debug, clap::Args)]
pub struct NewAddress {
    /// `host:port` of the new replica's client port. Default: the replaced replica's address, or a free port on this
    /// machine.
    #[arg(long, requires = "peer")]
    client: Option<String>,
    /// `host:port` at which the other replicas reach the new replica, such as 10.1.0.14:51001. Requires --client.
    #[arg(long, requires = "client")]
    peer: Option<String>,
}

impl NewAddress {
    fn node(&self, id: NodeId) -> Option<CatalogNode> {
        let client = self.client.clone()?;
        let peer = self.peer.clone()?;
        let listen = |address: &String| {
            let (host, port) = address.rsplit_once(':')?;
            Some(format!("{}:{port}", edit::listen_host(host.trim_matches(['[', ']']), false)?))
        };
        let listen_client = listen(&client).unwrap_or_else(|| client.clone());
        let listen_peer = listen(&peer).unwrap_or_else(|| peer.clone());
        Some(CatalogNode { id, name: name(id), client, peer, listen_client, listen_peer, replaces: None })
    }
}

/// Replaces the permanently lost replica `node` with a replica that has a new id.
pub async fn replace(cluster: Cluster, node: &str, at: &NewAddress, host: Option<&str>) -> anyhow::Result<()> {
    let old = id_of(node)?;
    let mut change = MembershipChange::begin(cluster)?;
    let members = change.members().await?;
    let begun = change.cluster.layout.catalogs.iter().find(|known| known.replaces == Some(old)).cloned();
    let successor = match (begun, layout_node(&change, old)) {
        (Some(successor), _) => {
            let current = bundle::host_of(&change.cluster.layout, &successor.name);
            ensure!(
                host.is_none_or(|host| host == current),
                "{node} has a successor at {current} already: correct that address in the layout, and run this again"
            );
            change.say(format_args!("{} replaces {node}", successor.name));
            successor
        }
        (None, Some(lost)) => begin_replacement(&mut change, &members, &lost, at, host).await?,
        (None, None) if change.cluster.layout.retired.contains(&old) => {
            if let Some((successor, lost)) = unfinished(&change.cluster, &members) {
                bail!("{successor} is replacing {lost}: run {TOOL} replace {NODE}{lost}");
            }
            bail!("{node} was removed for good and has no successor: run {TOOL} add to add a replica")
        }
        (None, None) => bail!("there is no catalog `{node}`: name one of {}", catalogs(&change.cluster)),
    };
    // If a replacement was itself lost before it could vote, its successor replaces the original replica.
    let old = successor.replaces.unwrap_or(old);
    let was_replaced = members.get(old).is_none() && members.votes(successor.id);
    change.join(&successor).await?;
    change.set_voters(|members| voters(members, Some(successor.id), Some(old))).await?;
    change.drop_retired_learners().await?;
    change.wait_for_front_ends().await?;
    let name = &successor.name;
    if was_replaced {
        say!("{name} has replaced {node} before; nothing was changed");
    } else {
        say!("{name} has replaced {node}; the old disk will be refused");
    }
    remind_of_layout(&change.cluster);
    status::status(&change.cluster, false).await
}

/// Checks that the replica `lost` can be replaced, and writes its successor into the layout.
async fn begin_replacement(
    change: &mut MembershipChange,
    members: &Members,
    lost: &CatalogNode,
    at: &NewAddress,
    host: Option<&str>,
) -> anyhow::Result<CatalogNode> {
    let name = &lost.name;
    let not_joined = || format!("{name} is in the layout but has not joined the group: run {TOOL} add to resume");
    let member = members.get(lost.id).with_context(not_joined)?;
    ensure!(
        change.cluster.process(name).is_none(),
        "{name} runs: run {TOOL} stop {NODE}{name} first if its disk is lost; to have another replica instead of a healthy \
         one, run {TOOL} add and then {TOOL} remove {NODE}{name}, which keep every voter meanwhile"
    );
    // The lost replica may only have crashed. The supervisor must not restart it, because its successor may take its
    // ports.
    change.cluster.unsupervise(name)?;
    change.ensure_silent(member).await?;
    change.ensure_quorum().await?;
    let unfinished = lost.replaces.filter(|old| members.get(*old).is_some());
    let id = next_id(&change.cluster, members);
    let place = at.node(id).unwrap_or_else(|| CatalogNode { id, name: self::name(id), ..lost.clone() });
    let successor = CatalogNode { replaces: Some(unfinished.unwrap_or(lost.id)), ..place };
    let address = host.unwrap_or(&successor.peer);
    change.say(format_args!("{name} does not answer; {} will replace it at {address}", successor.name));
    let what = format!("{} replaces {name}", successor.name);
    let layout = &change.cluster.layout;
    let old_host = bundle::host_of(layout, name).to_owned();
    ensure!(
        host.is_none()
            || layout.catalogs.iter().all(|it| it.id == lost.id || bundle::host_of(layout, &it.name) != old_host),
        "{old_host} has other replicas, which cannot move: use --client and --peer instead of --host"
    );
    change.rewrite(&what, |text| {
        let text = edit::replace(text, lost.id, &successor)?;
        host.map_or(Ok(text.clone()), |host| edit::move_host(&text, &old_host, host))
    })?;
    layout_node(change, id).context("the successor is in the layout")
}

/// Adds a voting replica: `node` from the layout if given, or else the replica of an unfinished `add`, or else a new
/// one.
pub async fn add(cluster: Cluster, node: Option<&str>, at: &NewAddress) -> anyhow::Result<()> {
    let mut change = MembershipChange::begin(cluster)?;
    let members = change.members().await?;
    let newcomer = match node {
        Some(node) => layout_node(&change, id_of(node)?).with_context(|| {
            format!("{node} is not in the layout: add it there, or name none and give its addresses")
        })?,
        None => match pending(&change.cluster, &members)? {
            Some(pending) => {
                change.say(format_args!("{} is in the layout and has no vote yet", pending.name));
                pending
            }
            None => begin_addition(&mut change, &members, at).await?,
        },
    };
    change.join(&newcomer).await?;
    change.set_voters(|members| voters(members, Some(newcomer.id), None)).await?;
    change.wait_for_front_ends().await?;
    let count = change.members().await?.voters.len();
    if count % 2 == 0 {
        say!("{count} voters survive no more failures than {}: add one more", count - 1);
    }
    remind_of_layout(&change.cluster);
    status::status(&change.cluster, false).await
}

/// Makes the replicas of `layout`, which must already be running, the voters of the Raft group. Used by `apply`.
pub async fn match_layout(layout: Layout) -> anyhow::Result<()> {
    let selector = layout.file.clone().unwrap_or_default().display().to_string();
    let replicas = layout.catalogs.clone();
    let mut change =
        MembershipChange::begin(Cluster { layout, selector, run_dir: Default::default(), is_installed: true })?;
    for replica in &replicas {
        if !change.members().await?.votes(replica.id) {
            change.admit(replica, START_TIMEOUT).await?;
        }
    }
    change.set_voters(|_| replicas.iter().map(|replica| replica.id).collect()).await?;
    change.drop_retired_learners().await
}

/// The replica that is in the layout but is not a voter yet, if any. Fails if a replacement is in progress.
fn pending(cluster: &Cluster, members: &Members) -> anyhow::Result<Option<CatalogNode>> {
    if let Some((successor, lost)) = unfinished(cluster, members) {
        bail!("{successor} is replacing {lost}: let {TOOL} replace {NODE}{lost} finish first");
    }
    Ok(cluster.layout.catalogs.iter().find(|node| !members.votes(node.id)).cloned())
}

/// If a replacement is in progress, returns the names of the new and the old replica.
fn unfinished(cluster: &Cluster, members: &Members) -> Option<(String, String)> {
    let of = |node: &CatalogNode| node.replaces.filter(|old| members.get(*old).is_some());
    cluster.layout.catalogs.iter().find_map(|node| Some((node.name.clone(), name(of(node)?))))
}

async fn begin_addition(
    change: &mut MembershipChange,
    members: &Members,
    at: &NewAddress,
) -> anyhow::Result<CatalogNode> {
    change.ensure_quorum().await?;
    let id = next_id(&change.cluster, members);
    let newcomer = match at.node(id) {
        Some(newcomer) => newcomer,
        None => {
            let is_here = change.cluster.layout.catalogs.iter().all(|node| change.cluster.is_local(&node.name));
            ensure!(
                is_here && !change.cluster.layout.insecure && change.cluster.layout.hosts().all(is_loopback),
                "give the addresses of the new replica: {TOOL} add {ADDRESSES}"
            );
            let mut free = free_addresses(2)?.into_iter();
            let (client, peer) = free.next().zip(free.next()).context("two addresses were asked for")?;
            NewAddress { client: Some(client), peer: Some(peer) }.node(id).context("both addresses are there")?
        }
    };
    change.say(format_args!("{} will join at {}", newcomer.name, newcomer.peer));
    change.rewrite(&format!("{} is added", newcomer.name), |text| edit::add(text, &newcomer))?;
    Ok(newcomer)
}

/// Removes the replica `node` from the Raft group, stops it, and deletes it from the layout.
pub async fn remove(cluster: Cluster, node: &str) -> anyhow::Result<()> {
    let mut change = MembershipChange::begin(cluster)?;
    let members = change.members().await?;
    let leader = change.leader().map(name);
    let node = match node {
        "leader" => leader.clone().with_context(|| format!("there is no leader; see {TOOL} status"))?,
        node => node.to_owned(),
    };
    let old = id_of(&node)?;
    let known = layout_node(&change, old);
    let is_being_replaced = known.is_none() && members.get(old).is_some();
    ensure!(!is_being_replaced, "another replica is replacing {node}: run {TOOL} replace {NODE}{node}");
    if known.is_none() && change.cluster.layout.retired.contains(&old) {
        say!("{node} was removed before; nothing was changed");
        return Ok(());
    }
    ensure!(known.is_some(), "there is no catalog `{node}`: name one of {}", catalogs(&change.cluster));
    ensure!(change.cluster.layout.catalogs.len() > 1, "{node} is the last replica: {TOOL} down ends the cluster");
    if members.votes(old) {
        if leader.as_ref() == Some(&node) {
            change.say(format_args!("{node} leads and hands over first"));
        }
        change.set_voters(|members| voters(members, None, Some(old))).await?;
    }
    if members.learners().any(|id| id == old) {
        change.drop_learner(old).await?;
    }
    // A removed replica exits by itself, and the supervisor must not restart it.
    change.cluster.unsupervise(&node)?;
    if change.cluster.process(&node).is_some() {
        match change.cluster.stop(&node, STOP_TIMEOUT) {
            Err(error) if change.cluster.process(&node).is_some() => return Err(error),
            _ => {
                let kept = change.cluster.run_dir.join(&node);
                change.say(format_args!("{node} stopped; its data is kept in {}", kept.display()));
            }
        }
    }
    change.rewrite(&format!("{node} is retired"), |text| edit::remove(text, old))?;
    change.wait_for_front_ends().await?;
    if bundle::folder(&change.cluster.layout).is_some() {
        say!("if the machine of {node} has no other server, run there: sudo systemctl disable --now catalog-store");
    } else if change.cluster.is_installed {
        say!("on the machine of {node}, whose data is kept, run: {}", services::disable(&node));
    }
    remind_of_layout(&change.cluster);
    status::status(&change.cluster, false).await
}

fn remind_of_layout(cluster: &Cluster) {
    if let Some(folder) = bundle::folder(&cluster.layout) {
        say!("the other machines have the old layout: {}", bundle::directions(&folder));
    } else if cluster.is_installed && !cluster.layout.hosts().all(is_loopback) {
        say!("copy {} to all other machines; their servers need no restart", cluster.selector);
    }
}

/// The ids of the current voters, plus `new` and minus `old`.
fn voters(members: &Members, new: Option<NodeId>, old: Option<NodeId>) -> BTreeSet<NodeId> {
    members.voters.iter().copied().chain(new).filter(|id| Some(*id) != old).collect()
}

/// The id for a new replica: greater than every id that has ever been used.
fn next_id(cluster: &Cluster, members: &Members) -> NodeId {
    let layout = &cluster.layout;
    let known = layout.catalogs.iter().map(|node| node.id).chain(layout.retired.iter().copied());
    known.chain(members.all.iter().map(|member| member.id)).max().unwrap_or(0) + 1
}

fn layout_node(change: &MembershipChange, id: NodeId) -> Option<CatalogNode> {
    change.cluster.layout.catalogs.iter().find(|node| node.id == id).cloned()
}

fn name(id: NodeId) -> String {
    format!("catalog-{id}")
}

fn id_of(node: &str) -> anyhow::Result<NodeId> {
    let id = node.strip_prefix("catalog-").and_then(|id| id.parse().ok());
    id.with_context(|| format!("`{node}` is not a replica: name a catalog, as catalog-2"))
}

fn catalogs(cluster: &Cluster) -> String {
    cluster.layout.catalogs.iter().map(|node| node.name.as_str()).collect::<Vec<_>>().join(", ")
}
