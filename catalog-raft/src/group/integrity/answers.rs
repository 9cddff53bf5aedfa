//! Answers another replica's report, and refuses that replica if its disk, its program or its address is wrong.

use std::io;

use catalog_model::{
    encoding::{decode_first, encode, encode_onto},
    levels::{Gate, OLDEST_LIVE_LEVEL},
};
use catalog_net::frame::ReplicaProgram;
use cluster_layout::hint::{self, TOOL};
use openraft::async_runtime::watch::WatchReceiver;

use super::{
    IntegrityMonitor, TIMEOUT, TIMEOUT_AT_START,
    connection::ReportConnection,
    lock, name_of,
    reports::{self, ReplicaReport, ReportAnswer},
};
use crate::{
    group::{clocks::now_ms, notes::Notes, programs},
    raft::Peer,
    state::Raft,
};

/// A replica that passes this gate ends its report with the names of its clients of the previous release.
const REPORTS_OLD_CLIENTS: Gate = Gate::since(12);

/// A replica that reports a different address is refused after this many consecutive failures to reach it at the
/// address in the group's membership.
const MAX_MISSES: u32 = 5;

impl IntegrityMonitor {
    /// Returns why the replica `name` must be refused, if its program is too old or its data belongs to another group.
    pub fn refuse_program(&self, name: &str, program: &ReplicaProgram) -> Option<String> {
        programs::refusal(name, program, self.state.level(), self.own_group())
    }

    /// The group's id, or 0 if the group has no id yet.
    fn own_group(&self) -> u128 {
        if let Some(group) = self.identity.group.get() {
            return *group;
        }
        match self.state.group() {
            0 => 0,
            group => *self.identity.group.get_or_init(|| group),
        }
    }

    /// Checks the report of another replica, which runs `program`. Returns the encoded response, followed by this
    /// replica's time.
    pub async fn answer(&self, raft: &Raft, program: Option<&ReplicaProgram>, payload: &[u8]) -> io::Result<Vec<u8>> {
        let (report, rest): (ReplicaReport, _) = decode_first(payload)?;
        let (notes, rest) = decode_first::<Notes>(rest)?;
        self.notes.add(notes);
        let is_of_previous_release = rest.is_empty() && !REPORTS_OLD_CLIENTS.is_open_at(OLDEST_LIVE_LEVEL);
        let old_clients = if is_of_previous_release { Vec::new() } else { decode_first::<Vec<String>>(rest)?.0 };
        let membership = raft.metrics().borrow_watched().membership_config.membership().clone();
        let name = name_of(&membership, report.id);
        let known = lock(&self.known).get(&report.id).copied();
        let refusal = reports::refuse_wrong_disk(&membership, &name, &report)
            .or_else(|| known.and_then(|known| reports::refuse_older_copy(&known, &name, &report)))
            .or_else(|| program.and_then(|program| self.refuse_program(&name, program)));
        let mut is_missed = false;
        let refusal = match (refusal, membership.get_node(&report.id)) {
            (None, Some(member)) if member.address != report.address => {
                is_missed = !self.is_found_at(member, &report).await;
                self.refuse_moved(member, &report, is_missed)
            }
            (None, Some(member)) if known.is_some_and(|known| known.is_other_start(&report)) => {
                self.refuse_clone(member, &report).await
            }
            (refusal, _) => refusal,
        };
        match &refusal {
            Some(reason) => tracing::warn!("refuses {name}: {reason}"),
            None => {
                self.remember(&report);
                if let Some(program) = program {
                    self.programs.heard(report.id, program, old_clients);
                }
            }
        }
        let mut answer = encode(&ReportAnswer { report: self.report().await, refusal, is_undecided: is_missed });
        encode_onto(&mut answer, &now_ms());
        Ok(answer)
    }

    /// Refuses a newly started replica if another process with the same identity still runs at the member's address.
    /// Otherwise that original would be refused as an outdated copy.
    async fn refuse_clone(&self, Peer { name, address, .. }: &Peer, report: &ReplicaReport) -> Option<String> {
        // Check only if the link to the member is healthy. After a real restart the link is broken, and the replica,
        // which does not respond yet, must not be kept waiting.
        let link = self.identity.links.get(report.id);
        if link.best.is_none() || link.failure.is_some() {
            return None;
        }
        let _checking = self.clone_check.try_lock().ok()?;
        let own = self.with_notes(&self.report().await);
        let (_, original) =
            ReportConnection::new(report.id, name, address).exchange(&self.identity, &own, TIMEOUT).await?;
        (original.report.start != report.start).then(|| {
            format!(
                "{name} already runs at {address}, and this is a copy of its folder: to add a replica, see {TOOL} add"
            )
        })
    }

    /// Whether a replica that reports a different address is also reachable at the member's address: a host may have
    /// two names.
    async fn is_found_at(&self, member: &Peer, report: &ReplicaReport) -> bool {
        let connection = ReportConnection::new(report.id, &member.name, &member.address);
        let found = connection.connect(&self.identity, TIMEOUT_AT_START).await;
        found.is_ok_and(|connected| connected.incarnation == report.incarnation)
    }

    /// Refuses a replica that was unreachable at the member's address in [`MAX_MISSES`] consecutive checks.
    fn refuse_moved(&self, member: &Peer, report: &ReplicaReport, is_missed: bool) -> Option<String> {
        let mut misses = lock(&self.misses);
        let count = misses.entry(report.id).or_default();
        *count = if is_missed { *count + 1 } else { 0 };
        let Peer { name, address, .. } = member;
        (*count >= MAX_MISSES).then(|| {
            format!(
                "the group reaches {name} at {address}, and its layout says {}: restore the old address in the layout, or \
                 replace it by a replica with a new id: {}", report.address, hint::replace(name)
            )
        })
    }
}
