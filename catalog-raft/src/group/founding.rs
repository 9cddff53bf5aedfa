//! The first start of a replica. The group is founded once, when all configured replicas are up and empty. A replica
//! that has lost its disk refuses to start as a new one under its old id.

use std::{collections::BTreeMap, io, sync::Arc, time::Duration};

use catalog_model::{
    NodeId,
    encoding::{decode, encode},
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{Connected, FrameReader, Purpose, ReplicaProgram, write_frame},
};
use cluster_layout::{
    Layout,
    hint::{self, TOOL},
};
use openraft::async_runtime::watch::WatchReceiver;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use crate::{
    group::integrity::{self, IntegrityMonitor},
    network::{Identity, unexpected_frame},
    raft::Peer,
    state::Raft,
};

/// The frame kind of the request that asks a replica whether it is empty, and of the response.
const PROBE: u8 = 30;
/// The pause between two rounds of probing all replicas.
const PAUSE: Duration = Duration::from_millis(100);
/// The timeout for probing one replica.
const TIMEOUT: Duration = Duration::from_secs(1);
/// While the replica waits for a group, it logs the reason once in this many rounds of probes.
const ROUNDS_PER_LOG_LINE: u32 = 50;

/// The response to a probe. This is a wire format: add new fields only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct ProbeAnswer {
    /// Whether the replica has neither voted nor logged anything.
    is_empty: bool,
    /// The group's members as the probed replica knows them, with the incarnations (random ids) of their disks.
    members: BTreeMap<NodeId, u128>,
}

/// This replica was a member of the group with another disk.
#[derive(Debug, thiserror::Error)]
#[error(
    "this disk is empty, but {name} has already been a member of the group with another disk, whose votes and entries \
     are missing here. \
     If you are restoring a backup, {witness} still has its old folder: move that aside, and restore again. \
     Otherwise restore the old disk, or replace it by a replica with a new id: {}",
    hint::replace(.name)
)]
pub struct DiskLost {
    name: String,
    /// The name of the replica that reported the existing group.
    witness: String,
}

/// This replica is not a member, and its id cannot join because the group already has higher ids.
#[derive(Debug, thiserror::Error)]
#[error(
    "{name} has been a member of the group before, or its id was skipped: the group has greater ids, and an id is never used \
     again. \
     If you are restoring a backup, {witness} still has its old folder: move that aside, and restore again. \
     Otherwise add a replica with a new id: {TOOL} add"
)]
pub struct IdUsed {
    name: String,
    /// The name of the replica that reported the existing group.
    witness: String,
}

/// All data folders are empty, but this replica has no permission to found a store.
#[derive(Debug, thiserror::Error)]
#[error(
    "the data folders of all replicas are empty, and no new store is founded without permission. \
     If this store has had data, check that its disks are mounted and that --run-dir is right, or restore a backup with \
     cluster-config install --restore or catalog-raft --restore. To start a new store, run this replica once with --new-store \
     (docs/operator/configuration.md#founding-a-store)"
)]
pub struct NewStoreForbidden;

/// Answers probes and integrity reports on one connection.
pub async fn answer_probe(
    raft: &Raft,
    integrity: &IntegrityMonitor,
    program: Option<&ReplicaProgram>,
    mut reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    while let Some(frame) = reader.next().await? {
        let answer = match frame.kind {
            PROBE => encode(&timeout(TIMEOUT, probe_self(raft)).await?.map_err(io::Error::other)?),
            integrity::REPORT => integrity.answer(raft, program, &frame.payload).await?,
            other => return Err(unexpected_frame(other)),
        };
        write_frame(&mut writer, frame.kind, &answer).await?;
    }
    Ok(())
}

/// Returns once this replica belongs to a group: at once after a restart, otherwise when the group is founded or lets
/// the replica join. `check_items` validates the initial items before a group is founded.
///
/// # Errors
/// [`DiskLost`], [`IdUsed`], [`NewStoreForbidden`], an error in the initial items, or that Raft has stopped.
pub async fn join_or_found(
    raft: &Raft,
    identity: &Arc<Identity>,
    layout: &Layout,
    may_found: bool,
    check_items: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    let mut rounds = 0;
    let mut check_items = Some(check_items);
    loop {
        if !probe_self(raft).await?.is_empty {
            return Ok(());
        }
        let Others { missing, members, .. } = ask_all(identity, layout).await?;
        let founder = layout.catalogs.iter().map(|node| node.id).min();
        if missing.is_empty() && founder == Some(identity.id) {
            if !may_found {
                return Err(NewStoreForbidden.into());
            }
            if let Some(check_items) = check_items.take() {
                // Checking the items may take a while, so probe the other replicas again afterwards.
                check_items.await?;
                continue;
            }
            tracing::info!("all {} replicas are up and empty: founding the group", members.len());
            raft.initialize(members).await?;
            return Ok(());
        }
        if rounds % ROUNDS_PER_LOG_LINE == 0 {
            let reason = if missing.is_empty() { "the first replica".to_owned() } else { missing.join(", ") };
            tracing::info!("waiting for a group to be founded or to join: {reason}");
        }
        rounds += 1;
        tokio::time::sleep(PAUSE).await;
    }
}

/// The result of probing all configured replicas before founding a group.
#[derive(Debug)]
pub struct Others {
    /// The replicas that prevent founding the group, each with the reason.
    pub missing: Vec<String>,
    /// Replicas that belong to a group already.
    pub grouped: Vec<String>,
    /// The members that the new group would have.
    pub members: BTreeMap<NodeId, Peer>,
}

/// Probes every other replica of the layout.
///
/// # Errors
/// [`DiskLost`] or [`IdUsed`] if an existing group rules out this replica.
pub async fn ask_all(identity: &Arc<Identity>, layout: &Layout) -> anyhow::Result<Others> {
    let mut missing = Vec::new();
    let mut grouped = Vec::new();
    let mut members = BTreeMap::new();
    for node in &layout.catalogs {
        let mut incarnation = identity.incarnation;
        if node.id != identity.id {
            match timeout(TIMEOUT, ask(identity, node.id, &node.peer)).await {
                Ok(Ok((answer, its_incarnation))) => {
                    let own = answer.members.get(&identity.id);
                    if own.is_some_and(|own| *own != identity.incarnation) {
                        return Err(DiskLost { name: identity.name.clone(), witness: node.name.clone() }.into());
                    }
                    // A new member must have a higher id than all earlier members.
                    if own.is_none() && answer.members.keys().any(|member| *member > identity.id) {
                        return Err(IdUsed { name: identity.name.clone(), witness: node.name.clone() }.into());
                    }
                    if !answer.is_empty {
                        missing.push(format!("{} (already in a group)", node.name));
                        grouped.push(node.name.clone());
                    }
                    incarnation = its_incarnation;
                }
                Ok(Err(error)) => missing.push(format!("{} ({error})", node.name)),
                Err(_) => missing.push(format!("{} (no answer)", node.name)),
            }
        }
        members.insert(node.id, Peer { name: node.name.clone(), address: node.peer.clone(), incarnation });
    }
    Ok(Others { missing, grouped, members })
}

async fn ask(identity: &Arc<Identity>, id: NodeId, address: &str) -> io::Result<(ProbeAnswer, u128)> {
    let Connected { incarnation, mut reader, mut writer, .. } =
        identity.connect(id, address, Purpose::Probe, TIMEOUT).await?;
    write_frame(&mut writer, PROBE, &[]).await?;
    match reader.next().await? {
        Some(frame) if frame.kind == PROBE => Ok((decode(&frame.payload)?, incarnation)),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

async fn probe_self(raft: &Raft) -> anyhow::Result<ProbeAnswer> {
    let is_empty = !raft.is_initialized().await?;
    let metrics = raft.metrics().borrow_watched().clone();
    let members = metrics.membership_config.nodes().map(|(id, peer)| (*id, peer.incarnation)).collect();
    Ok(ProbeAnswer { is_empty, members })
}

#[cfg(test)]
mod tests {
    #[test]
    fn fuzz_probes() {
        fuzzing::fuzz_encoded::<super::ProbeAnswer>("probes");
    }

    #[test]
    fn sent_bytes_stay_the_same() {
        crate::golden::keeps(
            &super::ProbeAnswer { is_empty: true, members: [(1, 1 << 100)].into() },
            "010101fe00000000000000000000000010000000",
        );
        assert_eq!(super::PROBE, 30);
    }
}
