//! The text of `/metrics`: counters, and what Raft, the state and the disk report when it is requested.
//! docs/operator/metrics.md explains each metric.

use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use catalog_model::v2::{PausedBy, Webhook};
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use server_kit::{
    metrics::{self, Exposition},
    security::Security,
};
use webhooks::Counters;

use crate::{
    disk::scrub,
    group::{
        archive_progress::ArchiveProgress, clocks::now_ms, integrity::IntegrityMonitor, proposals::Proposals,
        symptoms::Symptoms,
    },
    log::LogStore,
    metrics::Metrics,
    network::Identity,
    state::{Raft, State},
};

/// The components from which `/metrics` is collected.
#[derive(Debug)]
pub struct MetricsPage {
    pub identity: Arc<Identity>,
    pub symptoms: Arc<Symptoms>,
    pub raft: Raft,
    pub state: Arc<State>,
    pub log: LogStore,
    pub integrity: Arc<IntegrityMonitor>,
    pub proposals: Proposals,
    /// Supplies the metrics of the certificates and the audit log.
    pub security: Arc<Security>,
    /// The archive's progress, if the layout has an archive.
    pub archive: Option<Arc<ArchiveProgress>>,
}

/// Writes `catalog_halted_info`, which both running and halted replicas publish.
pub fn write_halted(page: &mut Exposition<'_>, entry: u64, next_step: &str) {
    let help = "The log entry at which this replica has halted, and the operator's next step; or 0 and none.";
    page.info("catalog_halted_info", help, [[("entry", entry.to_string().as_str()), ("next_step", next_step)]]);
}

impl MetricsPage {
    /// Renders the current value of all metrics.
    pub fn text(self: &Arc<Self>) -> String {
        let this = self.clone();
        metrics::text(move |page| {
            this.raft(page);
            write_halted(page, 0, "none");
            this.entries(page);
            this.disk(page);
            this.requests(page);
            this.state(page);
            this.held_stock(page);
            this.retention(page);
            this.webhooks(page);
            this.security.metrics("catalog", page);
        })
    }

    fn metrics(&self) -> &Metrics {
        self.state.db().metrics()
    }

    fn raft(&self, page: &mut Exposition<'_>) {
        let raft = self.raft.metrics().borrow_watched().clone();
        let applied = self.state.applied();
        let last_log = raft.last_log_index.unwrap_or(0).max(applied);
        let leads = raft.state == ServerState::Leader;
        let index = |id: Option<crate::raft::LogId>| id.map_or(0, |id| id.index);
        page.gauge("catalog_term", "Raft's term.", raft.current_term);
        page.gauge("catalog_is_leader", "Whether this replica leads.", u64::from(leads));
        let known = raft.current_leader.is_some();
        page.gauge("catalog_leader_known", "Whether this replica knows of a leader.", u64::from(known));
        page.gauge("catalog_last_log_index", "Index of the last log entry.", last_log);
        let committed = index(raft.local_committed).max(applied);
        page.gauge("catalog_committed_index", "Index of the last entry known to be committed.", committed);
        page.gauge("catalog_applied_index", "Index of the last entry applied: the revision.", applied);
        page.gauge("catalog_snapshot_index", "Last log index in the latest snapshot.", index(raft.snapshot));
        page.gauge("catalog_purged_index", "Index up to which the log is purged.", index(raft.purged));
        let membership = raft.membership_config.membership();
        let followers = raft.replication.iter().flatten().filter(|(id, _)| **id != raft.id);
        let lag = followers.filter_map(|(id, matched)| {
            let peer = membership.get_node(id)?;
            Some((peer.name.as_str(), last_log.saturating_sub(index(*matched))))
        });
        let help = "Entries of the leader's log that a follower is not known to have synced.";
        page.gauges("catalog_replication_lag_entries", help, "follower", lag);
        let help =
            "Replicas whose state differs from the majority's, as this one sees it: anything but 0 needs attention.";
        page.gauge("catalog_differing_replicas", help, self.integrity.diverging_replicas() as u64);
        // A sole voter is its own majority, and gets no heartbeat responses that would refresh `last_quorum_acked`.
        let is_alone = leads && membership.voter_ids().eq([raft.id]);
        let quorum = if is_alone { Some(Duration::ZERO) } else { raft.last_quorum_acked.map(|at| at.elapsed()) };
        let help = "Time since a majority was last known to follow this leader.";
        page.seconds("catalog_quorum_age_seconds", help, quorum);
        let help = "Round trip to the nearest majority of the replicas.";
        page.seconds("catalog_round_trip_seconds", help, self.identity.links.to_majority());
        let findings = self.symptoms.findings();
        let sick = findings.iter().map(|one| (one.replica.as_str(), one.symptom.label()));
        let healthy = findings.is_empty().then_some((self.identity.name.as_str(), "none"));
        let labels = sick.chain(healthy).map(|(replica, symptom)| [("replica", replica), ("symptom", symptom)]);
        page.info("catalog_symptom_info", "Each replica that appears unhealthy from here, and its symptom.", labels);
        let help = "How far this replica's clock is ahead of the median of all replicas.";
        page.number("catalog_clock_offset_seconds", help, self.integrity.clocks().offset_ms() as f64 / 1e3);
        let group = Some(self.state.group()).filter(|group| *group != 0).map(|group| format!("{group:032x}"));
        let help = "The id of the store's history. A new store and a restored one each get a new id.";
        page.info("catalog_group_info", help, group.as_deref().map(|group| [("group", group)]));
    }

    fn entries(&self, page: &mut Exposition<'_>) {
        let metrics = self.metrics();
        let help = "Commands in each entry that this replica proposed.";
        page.histogram("catalog_commands_per_entry", help, &metrics.commands);
        let help = "Time that entries proposed here spent in each stage.";
        page.histograms("catalog_stage_seconds", help, "stage", metrics.stages.all());
        let waiting = self.proposals.waiting() as u64;
        page.gauge("catalog_submissions_waiting", "Write requests queued for the Raft log.", waiting);
    }

    fn disk(&self, page: &mut Exposition<'_>) {
        let flushes = self.log.flush_stats();
        page.histogram("catalog_fdatasync_seconds", "Time that each fdatasync took.", flushes.times());
        let help = "Writes of log entries and votes that one fdatasync made durable.";
        page.histogram("catalog_writes_per_fdatasync", help, flushes.sizes());
        let help = "Bytes of commands appended to the log.";
        page.counter("catalog_log_appended_bytes_total", help, self.log.bytes_appended());
        let db = self.state.db();
        let help = "Age of the oldest sync that has not returned; 0 if there is none.";
        page.seconds("catalog_oldest_sync_seconds", help, db.syncs().oldest().unwrap_or_default());
        let help = "Snapshots that could not be written.";
        page.counter("catalog_snapshot_failures_total", help, self.state.snapshot_failures().count());
        let help = "Snapshot files that were found damaged and set aside.";
        page.counter("catalog_damaged_snapshots_total", help, self.state.current_snapshot().damaged());
        page.gauge("catalog_database_bytes", "Bytes of the database's table files.", db.table_bytes());
        let help = "Free bytes on the disk, not counting the replica's reserve file.";
        page.gauge("catalog_disk_free_bytes", help, db.space().free());
        let help = "Free inodes on the disk. It is infinite if the file system has no fixed number of them.";
        page.number("catalog_disk_free_inodes", help, db.space().free_inodes().map_or(f64::INFINITY, |it| it as f64));
        let scrubbed = scrub::scrubbed(db);
        page.gauge("catalog_scrubbed_index", "Revision of the last erasure removed from the disk's files.", scrubbed);
        let is_pending = self.state.erased_at() > scrubbed;
        page.gauge("catalog_erasure_pending", "Whether the files may still hold erased data.", u64::from(is_pending));
    }

    fn requests(&self, page: &mut Exposition<'_>) {
        let metrics = self.metrics();
        let help = "Requests from other servers that this replica refused, by reason.";
        page.counters("catalog_refusals_total", help, "reason", metrics.refusals());
        page.gauge("catalog_watchers", "Connections that watch for changes.", metrics.watchers.get() as u64);
        let help = "Connections of servers, watchers included.";
        page.gauge("catalog_peer_connections", help, metrics.peers.get() as u64);
        page.gauge("catalog_client_connections", "Connections of HTTP clients.", metrics.clients.get() as u64);
    }

    fn held_stock(&self, page: &mut Exposition<'_>) {
        let held = *self.metrics().held.borrow();
        page.gauge("catalog_units_held", "Units of tracked items in holds.", held.units);
        page.gauge("catalog_items_mostly_held", "Items with more units held than available.", held.items);
        page.number("catalog_items_mostly_held_ratio", "Their share of the items that are in stock.", held.ratio);
    }

    fn retention(&self, page: &mut Exposition<'_>) {
        let status = self.state.retention().map(|(_, status)| status).unwrap_or_default();
        let running = status.run.filter(|run| run.finished_ms.is_none());
        let left = running.map_or(0, |run| run.due.saturating_sub(run.orders));
        page.gauge("catalog_retention_orders_due", "Orders that the current erasure by age has yet to erase.", left);
        let help = "Old orders that are not erased because they have units left to ship.";
        page.gauge("catalog_retention_orders_waiting", help, status.run.map_or(0, |run| run.waiting));
        let due_since_ms = running.map(|run| run.started_ms).or(status.next_run_ms);
        let overdue_ms = due_since_ms.map_or(0, |since_ms| now_ms().saturating_sub(since_ms));
        let lag = Duration::from_millis(status.behind_ms.saturating_add(overdue_ms));
        page.seconds("catalog_retention_lag_seconds", "How far erasure by age is behind its schedule.", lag);
    }

    fn webhooks(&self, page: &mut Exposition<'_>) {
        let webhooks = self.state.webhooks().map(|(_, all)| all).unwrap_or_default();
        let now_ms = now_ms();
        let state_of = |webhook: &Webhook| match webhook.paused_by {
            Some(PausedBy::Receiver | PausedBy::Restore) => "stopped",
            Some(PausedBy::Operator) | None => webhook.state(now_ms),
        };
        let count = |state| (state, webhooks.iter().filter(|webhook| state_of(webhook) == state).count() as u64);
        let help = "Subscriptions, by state. Stopped ones were paused by their receiver or by a restore.";
        page.gauges("catalog_webhooks", help, "state", ["active", "failing", "paused", "stopped"].map(count));
        let lags: Vec<_> =
            webhooks.iter().map(|webhook| (webhook.id.to_string(), webhook.lag_ms(now_ms) / 1000)).collect();
        let help = "Age of the oldest event that a subscription has not delivered.";
        page.gauges("catalog_webhook_lag_seconds", help, "webhook", lags.iter().map(|(id, lag)| (id.as_str(), *lag)));
        let Counters { delivered, failed, events } = &self.metrics().webhooks;
        let results = [("delivered", delivered.load(Relaxed)), ("failed", failed.load(Relaxed))];
        let help = "Webhook requests that this replica sent as the leader, by result.";
        page.counters("catalog_webhook_requests_total", help, "result", results);
        page.counter("catalog_webhook_events_total", "Events delivered by webhooks.", events.load(Relaxed));
    }

    fn state(&self, page: &mut Exposition<'_>) {
        let (items, orders, remembered, idempotency_keys) = self.state.sizes();
        let help = "Whether the store is closed after a restore, and waits to be reopened.";
        page.gauge("catalog_store_closed", help, u64::from(self.state.is_closed()));
        page.gauge("catalog_items", "Items in the catalogue.", items);
        page.gauge("catalog_orders", "Orders in the ledger.", orders);
        let help = "Commands whose result is kept to detect retries.";
        page.gauge("catalog_remembered_commands", help, remembered as u64);
        let help = "Writes with a client's idempotency key, except orders, whose result is kept for a day.";
        page.gauge("catalog_remembered_keys", help, idempotency_keys.keys);
        let help = "How far back the stored idempotency keys reach, counting only time in which the store had writes.";
        page.seconds("catalog_remembered_keys_seconds", help, Duration::from_millis(idempotency_keys.reach_ms()));
        let holds = self.state.next_end().1.map_or(0, |(holds, _)| holds as u64);
        page.gauge("catalog_holds", "Holds that have not ended.", holds);
        let help = "Holds that ended because their time was over, since this replica started.";
        page.counter("catalog_holds_ended_total", help, self.metrics().ended_holds.get());
        page.gauge("catalog_places_waiting", "Entries in all waiting lists.", self.state.waiting_places());
        self.metrics().waiting.publish(page);
        let [owed, promised] = self.state.absent_units();
        page.gauge("catalog_units_owed", "Units that are sold but missing, over all items.", owed);
        page.gauge("catalog_units_promised", "Units promised but not yet arrived, over all items.", promised);
        let help = "The group's feature level: the version of the rules by which it applies entries.";
        page.gauge("catalog_level", help, self.state.level() as u64);
        let help = "Time since the last backup that was complete. It is infinite if there never was one.";
        let age = self.integrity.notes().get().backup.map_or(f64::INFINITY, |backup| backup.age().as_secs_f64());
        page.number("catalog_last_backup_age_seconds", help, age);
        let help = "Age of the oldest write that the archive lacks. Only with [archive] in the layout.";
        let lag = self.archive.as_ref().map(|archive| archive.lag());
        page.seconds("catalog_archive_lag_seconds", help, lag);
        let found = self.archive.as_ref().map(|archive| archive.findings());
        let help = "When the last successful drill (trial recovery from the archive) ended.";
        let drill = found.as_ref().and_then(|found| found.drill_ms);
        page.seconds("catalog_archive_last_drill_timestamp_seconds", help, drill.map(Duration::from_millis));
        let help = "Whether the last drill (trial recovery from the archive) failed.";
        page.flag("catalog_archive_drill_failed", help, found.as_ref().map(|found| found.has_drill_failed));
        let help = "Discrepancies in the store's records that the last successful drill (trial recovery) found.";
        let differences = found.as_ref().map_or(0, |found| found.drill_differences);
        page.gauge("catalog_archive_drill_differences", help, differences);
        let help = "Whether a standby archiver would be unable to take over.";
        let is_failing = self.archive.as_ref().map(|archive| !archive.archivers.problems().is_empty());
        page.flag("catalog_archive_standby_failing", help, is_failing);
        let help = "Whether the archiver has found in the last day that all disks were rolled back.";
        page.flag("catalog_archive_forked", help, found.map(|found| found.is_forked));
        page.gauge("catalog_snapshot_bytes", "Bytes of the last snapshot.", self.state.snapshot_bytes());
    }
}
