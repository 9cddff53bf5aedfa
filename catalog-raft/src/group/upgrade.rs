//! Raises the group's feature level once all members run a program that supports a newer level. Until then, a member
//! can be rolled back to its previous program. While a client of the previous release is connected to any member, only
//! an operator raises the level.

use std::{sync::Arc, time::Duration};

use catalog_model::protocol::{Refusal, Release, Response, Rise, Upgrade, UpgradeStep};
use catalog_net::{frame::ReplicaProgram, next_tick};
use catalog_rules::Level;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use super::{
    clocks::now_ms,
    notes::{NoteBook, Notes},
    programs::Programs,
    proposals::Proposals,
};
use crate::{
    network::Identity,
    state::{Raft, State},
};

/// How often the leader checks whether the feature level can be raised.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long all members must have run the new program before the feature level is raised automatically.
const TRIAL_MS: u64 = 24 * 60 * 60 * 1000;
/// How long nothing must have stood in the way of an automatic rise. An old client that is restarting, or that starts
/// after the replicas, connects within this time.
const CLEAR_FOR: Duration = Duration::from_secs(15);

#[derive(Debug)]
pub struct Upgrades {
    pub identity: Arc<Identity>,
    pub raft: Raft,
    /// The replicated state, which contains the current feature level.
    pub state: Arc<State>,
    /// Proposes the entry that raises the feature level.
    pub proposals: Proposals,
    pub programs: Arc<Programs>,
    /// The operators' notes, which record whether the upgrade is on hold.
    pub notes: Arc<NoteBook>,
    /// Whether the layout disables automatic upgrades.
    pub is_held: bool,
}

impl Upgrades {
    /// Raises the feature level when that is due and this replica leads. Never returns.
    pub async fn run(&self) {
        let mut clear_since = Instant::now();
        loop {
            next_tick(POLL_INTERVAL).await;
            let rise = (self.raft.is_leader() && self.state.is_live()).then(|| self.look().rise);
            let Some(Rise::In { level, ms }) = rise else {
                clear_since = Instant::now();
                continue;
            };
            // A replica that has never run another program has had no old clients to wait for.
            let is_clear = self.identity.since_ms == 0 || clear_since.elapsed() >= CLEAR_FOR;
            if ms == 0
                && is_clear
                && let Err(refusal) = self.raise(level).await
            {
                tracing::debug!(%refusal, "the group has not risen to level {level}");
            }
        }
    }

    /// Handles an operator's request to show, hold or finish the upgrade.
    pub async fn answer(&self, step: UpgradeStep) -> Response {
        if !self.raft.is_leader() {
            let leader = self.raft.metrics().borrow_watched().current_leader;
            let leader = leader.filter(|leader| *leader != self.identity.id);
            return Response::Refused(Refusal::NotLeader { leader });
        }
        let membership = self.raft.metrics().borrow_watched().membership_config.membership().clone();
        let others: Vec<_> = membership.nodes().map(|(id, _)| *id).filter(|id| *id != self.identity.id).collect();
        self.programs.wait_for_first_reports(&others).await;
        let upgrade = self.look_at_members();
        let done = match (step, &upgrade.rise) {
            (UpgradeStep::Look, _) | (UpgradeStep::Finish, Rise::Done) => Ok(()),
            (UpgradeStep::Hold, _) => {
                self.notes.add(Notes { held_at: upgrade.level, backup: None });
                Ok(())
            }
            (UpgradeStep::Finish, Rise::Waits(names)) => {
                let names = names.join(" and ");
                return Response::NotUpgraded(format!(
                    "{names} must first run the new version: install and start it there, and look again with catalogctl upgrade"
                ));
            }
            (UpgradeStep::Finish, Rise::Held(level) | Rise::In { level, .. }) => self.raise(*level).await,
        };
        done.map_or_else(Response::Refused, |()| Response::Upgrade(Box::new(self.look())))
    }

    async fn raise(&self, level: u8) -> Result<(), Refusal> {
        let level = Level::of(level).ok_or_else(|| Refusal::Invalid(format!("there is no level {level}")))?;
        if !self.state.has_room_for_snapshot() {
            let space = self.state.db().space();
            return Err(Refusal::Unavailable(format!("the leader has no room for the backup of a rollback: {space}")));
        }
        self.proposals.raise(level).await?;
        tracing::info!("the group has risen to level {}", level as u8);
        for name in self.programs.old_clients_anywhere() {
            tracing::warn!("{name:?} still runs the previous release, and cannot pass on all answers: upgrade it");
        }
        Ok(())
    }

    /// The state of the upgrade. Once all members are ready, it waits for the clients of the previous release.
    fn look(&self) -> Upgrade {
        let mut upgrade = self.look_at_members();
        if let Rise::Held(_) | Rise::In { .. } = upgrade.rise {
            let mut clients = self.programs.old_clients_anywhere();
            // Replicas are each other's clients too, and a report may be older than a replica's restart.
            clients.retain(|name| upgrade.releases.iter().all(|release| release.node != *name));
            if !clients.is_empty() {
                upgrade.rise = Rise::Waits(clients.into_iter().collect());
            }
        }
        upgrade
    }

    fn look_at_members(&self) -> Upgrade {
        let membership = self.raft.metrics().borrow_watched().membership_config.membership().clone();
        let program = |id| if id == self.identity.id { Some(self.identity.program()) } else { self.programs.of(id) };
        let members: Vec<_> = membership.nodes().map(|(id, peer)| (*id, peer.name.clone(), program(*id))).collect();
        let level = self.state.level() as u8;
        let is_held = self.is_held || self.notes.get().held_at == level;
        let programs: Vec<_> = members.iter().map(|(_, name, program)| (name.as_str(), program.as_ref())).collect();
        let rise = next_rise(level, &programs, is_held, now_ms());
        let release = |(id, node, program): (_, _, Option<ReplicaProgram>)| Release {
            id,
            node,
            program: program.map(|program| (program.version, program.newest_level)),
        };
        Upgrade { level, releases: members.into_iter().map(release).collect(), rise }
    }
}

/// Decides the next upgrade step for a group at feature level `level`. `members` has each member's name and program, or
/// `None` if the member does not respond.
fn next_rise(level: u8, members: &[(&str, Option<&ReplicaProgram>)], is_held: bool, now_ms: u64) -> Rise {
    let newest = |program: Option<&ReplicaProgram>| program.map_or(0, |program| program.newest_level);
    if members.iter().all(|(_, program)| newest(*program) <= level) {
        return Rise::Done;
    }
    let behind = members.iter().filter(|(_, program)| newest(*program) <= level);
    let behind: Vec<_> = behind.map(|(name, _)| (*name).to_owned()).collect();
    if !behind.is_empty() {
        return Rise::Waits(behind);
    }
    let to = members.iter().map(|(_, program)| newest(*program)).min().unwrap_or(level);
    if is_held {
        return Rise::Held(to);
    }
    let since = members.iter().filter_map(|(_, program)| Some(program.as_ref()?.since_ms)).max();
    // A time of 0 means that no member has ever run another program. There is nothing to roll back to, so do not wait.
    let due = since.filter(|since| *since > 0).map_or(0, |since| since.saturating_add(TRIAL_MS));
    Rise::In { level: to, ms: due.saturating_sub(now_ms) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn program(newest_level: u8, since_ms: u64) -> ReplicaProgram {
        ReplicaProgram { version: "0.1.0".into(), newest_level, since_ms, group: 0 }
    }

    #[test]
    fn the_level_rises_a_day_after_the_last_member_is_new() {
        let (old, new, later) = (program(4, 0), program(5, 1_000), program(6, 2_000));
        let rise = |two: Option<&ReplicaProgram>, three, is_held, now_ms| {
            next_rise(4, &[("catalog-1", Some(&new)), ("catalog-2", two), ("catalog-3", three)], is_held, now_ms)
        };
        let names = |names: &[&str]| Rise::Waits(names.iter().map(|name| (*name).to_owned()).collect());
        assert_eq!(rise(Some(&old), None, false, u64::MAX), names(&["catalog-2", "catalog-3"]));
        assert_eq!(rise(Some(&new), Some(&later), true, u64::MAX), Rise::Held(5));
        assert_eq!(rise(Some(&new), Some(&later), false, 1_500), Rise::In { level: 5, ms: TRIAL_MS + 500 });
        assert_eq!(rise(Some(&new), Some(&later), false, TRIAL_MS + 2_000), Rise::In { level: 5, ms: 0 });
        let done = next_rise(5, &[("catalog-1", Some(&new)), ("catalog-2", None)], false, u64::MAX);
        assert_eq!(done, Rise::Done, "nobody knows a newer level");
    }

    #[test]
    fn a_new_group_has_the_newest_level_at_once() {
        let fresh = program(5, 0);
        assert_eq!(next_rise(4, &[("catalog-1", Some(&fresh))], false, 1), Rise::In { level: 5, ms: 0 });
    }
}
