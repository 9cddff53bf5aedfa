//! Decides from the machines' reports what `apply` does, and in which order.

use std::collections::BTreeSet;

use anyhow::{Context, bail, ensure};
use server_kit::say;

use super::fleet::{Fleet, Member};
use crate::machine::plan::{Contents, Facts, Start};

pub(super) struct Plan<'a> {
    /// The machines that are installed without waiting for each to serve, because they cannot serve until others are
    /// installed too.
    pub together: Vec<(&'a Member, Start)>,
    /// The machine on which the Raft group's voters are changed. `None` if the voters already match the layout.
    pub sets_members: Option<&'a Member>,
    /// The machines that are changed one at a time: those that are not serving first, and the leader last.
    pub rolling: Vec<&'a Member>,
}

impl<'a> Plan<'a> {
    /// Plans the installation from the machines' reports. `stops` means that the whole store is stopped first.
    pub fn of(fleet: &'a Fleet, wanted: Start, may_set_aside: bool, stops: bool) -> anyhow::Result<Self> {
        let layout = &fleet.layout;
        let voters = if stops { &[] } else { fleet.voters() };
        let mut plan = Self { together: Vec::new(), sets_members: None, rolling: Vec::new() };
        for member in &fleet.members {
            let start =
                start(fleet, member, wanted, may_set_aside, voters).with_context(|| member.host().to_owned())?;
            let joins = member.replica.as_ref().is_some_and(|replica| !voters.contains(&replica.id));
            if joins || stops || !fleet.has_quorum() {
                plan.together.push((member, start));
            } else if !member.report.is_current {
                plan.rolling.push(member);
            }
        }
        plan.rolling
            .sort_by_key(|member| (member.report.is_ready || member.replica.is_none(), member.report.is_leader));
        let ids = BTreeSet::from_iter(layout.catalogs.iter().map(|node| node.id));
        if let Some(id) = voters.iter().find(|id| !ids.contains(id) && !layout.retired.contains(id)) {
            bail!(
                "catalog-{id} is a voter, and the layout lacks it. To remove it for good, add {id} to `retired` in the layout"
            );
        }
        if !voters.is_empty() && BTreeSet::from_iter(voters.iter().copied()) != ids {
            plan.sets_members = fleet.members.iter().find(|member| member.report.is_ready);
            ensure!(
                plan.sets_members.is_some(),
                "the replicas cannot be changed without a majority: start those that have their disks, or see \"The majority\" in the manual"
            );
        }
        Ok(plan)
    }

    pub fn print(&self, fleet: &Fleet) {
        for member in &fleet.members {
            let changes = &member.report.changes;
            say!("{}{}", member.host(), if changes.is_empty() { ": no change" } else { "" });
            changes.iter().for_each(|change| say!("  {change}"));
        }
        if self.together.iter().any(|(_, start)| *start == Start::NewStore) {
            say!("a new, empty store is founded");
        }
        if self.sets_members.is_some() {
            let names = Vec::from_iter(fleet.layout.catalogs.iter().map(|node| node.name.as_str()));
            say!("the voters become {}", names.join(", "));
        }
        if fleet.layout.catalogs.len() < 3 && self.rolling.iter().any(|member| member.report.restarts_replica) {
            say!("sales pause while a replica restarts, because there are fewer than three");
        }
        fleet.former().iter().for_each(|(host, _)| {
            say!("{host} is no longer in the layout: its servers are stopped, and its data stays")
        });
    }
}

fn start(fleet: &Fleet, member: &Member, wanted: Start, may_set_aside: bool, voters: &[u64]) -> anyhow::Result<Start> {
    let (Some(replica), Some(contents)) = (&member.replica, member.report.contents) else { return Ok(Start::AsItIs) };
    let facts = Facts {
        replica,
        host: member.host(),
        wanted,
        contents,
        has_any_data: member.report.has_any_data || contents == Contents::Data,
        may_set_aside,
        has_existed: member.report.was_installed || fleet.has_data() || !fleet.layout.retired.is_empty(),
        newest_voter: voters.iter().copied().max(),
    };
    match (facts.decide()?, &member.report.not_new) {
        (Start::NewStore, Some(why)) => bail!("{why}"),
        (start, _) => Ok(start),
    }
}

#[cfg(test)]
mod tests {
    use cluster_layout::Layout;

    use super::*;
    use crate::{bundle::Bundle, step::messages::Report};

    /// Each word is a machine: `leader`, `ready`, `stopped` or `empty`.
    fn fleet(states: &str, voters: &[u64]) -> Fleet {
        let layout = Layout::load("4").unwrap();
        let members = layout.catalogs.iter().zip(states.split(' ')).map(|(replica, state)| {
            let (is_ready, has_data) = (matches!(state, "leader" | "ready"), state != "empty");
            let report = Report {
                is_ready,
                is_leader: state == "leader",
                voters: if is_ready { voters.to_vec() } else { Vec::new() },
                contents: Some(if has_data { Contents::Data } else { Contents::Empty }),
                has_any_data: has_data,
                was_installed: has_data,
                ..Report::default()
            };
            let bundle = Bundle { host: replica.id.to_string(), ..Bundle::default() };
            Member { bundle, package: None, replica: Some(replica.clone()), report }
        });
        Fleet { members: members.collect(), layout, bundles: Default::default(), failed: Vec::new() }
    }

    /// As `together / the machine that sets the members / rolling`.
    fn planned(states: &str, voters: &[u64], wanted: Start) -> Result<String, String> {
        let fleet = fleet(states, voters);
        let plan = Plan::of(&fleet, wanted, false, wanted == Start::Restore).map_err(|error| format!("{error:#}"))?;
        let together = String::from_iter(plan.together.iter().map(|(member, _)| member.host()));
        let rolling = String::from_iter(plan.rolling.iter().map(|member| member.host()));
        Ok(format!("{together}/{}/{rolling}", plan.sets_members.map_or("", Member::host)))
    }

    #[test]
    fn a_store_that_sells_changes_one_machine_at_a_time_and_its_leader_last() {
        assert_eq!(planned("leader ready ready", &[1, 2, 3], Start::AsItIs).unwrap(), "//231");
        assert_eq!(planned("leader ready stopped", &[1, 2, 3], Start::NewStore).unwrap(), "//321");
        assert_eq!(planned("leader empty empty", &[1], Start::AsItIs).unwrap(), "23/1/1");
        assert_eq!(planned("stopped stopped stopped", &[], Start::AsItIs).unwrap(), "123//");
        assert_eq!(planned("empty empty empty", &[], Start::NewStore).unwrap(), "123//");
    }

    #[test]
    fn no_data_is_given_up_unasked() {
        for (states, voters, wanted, advice) in [
            ("empty empty empty", &[][..], Start::AsItIs, "--new-store"),
            ("empty empty stopped", &[], Start::NewStore, "started before"),
            ("leader ready empty", &[1, 2, 3], Start::NewStore, "apply --replace 3"),
            ("leader ready ready", &[1, 2, 3], Start::Restore, "--set-aside"),
            ("leader ready ready", &[1, 2, 3, 4], Start::AsItIs, "add 4 to `retired`"),
        ] {
            let why = planned(states, voters, wanted).unwrap_err();
            assert!(why.contains(advice), "{states}: {why}");
        }
    }
}
