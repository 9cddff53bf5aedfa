//! The settings of openraft for a layout.

use std::time::Duration;

use anyhow::Context;
use cluster_layout::Layout;
use openraft::{Config, SnapshotPolicy};

use crate::group::archive_progress::MAX_KEPT_ENTRIES;

/// The number of log entries that are purged at once. Each purge leaves a tombstone in RocksDB that reads must skip.
const PURGE_BATCH: u64 = 4096;
/// The maximum number of entries in one message to a follower. The log store limits their size in bytes.
const MAX_ENTRIES_PER_MESSAGE: u64 = 1024;

pub(super) fn purge_batch(kept_entries: u64) -> u64 {
    PURGE_BATCH.min(kept_entries / 4).max(1)
}

pub(super) fn config(layout: &Layout) -> anyhow::Result<Config> {
    let ms = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let raft = &layout.raft;
    let config = Config {
        cluster_name: layout.cluster.clone(),
        heartbeat_interval: ms(raft.heartbeat),
        election_timeout_min: ms(raft.election_min),
        election_timeout_max: ms(raft.election_max),
        enable_pre_vote: Some(true),
        // With this option, a restarted leader would start an election at once, without a pre-vote, and could depose
        // its successor.
        enable_leader_restore: Some(false),
        // Leases are unsafe here: `network::Failover` elects a successor before the old leader's lease has expired.
        enable_local_lease_read: Some(false),
        // `group::snapshots` decides when to take a snapshot, because openraft does not know how many bytes were
        // appended.
        snapshot_policy: SnapshotPolicy::Never,
        // With an archive this is only an upper limit, and `ArchiveProgress` purges the log earlier.
        max_in_snapshot_log_to_keep: raft.log_kept_entries.max(layout.archive.as_ref().map_or(0, |_| MAX_KEPT_ENTRIES)),
        purge_batch_size: purge_batch(raft.log_kept_entries),
        max_payload_entries: MAX_ENTRIES_PER_MESSAGE,
        // The retry interval, which determines how soon a restarted replica is noticed. openraft would double a single
        // delay up to a second, but leaves three equal delays unchanged.
        backoff: Some("100ms 100ms 100ms".to_owned()),
        ..Config::default()
    };
    config.validate().context("the layout's Raft timeouts are inconsistent")
}
