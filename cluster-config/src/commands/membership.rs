//! The steps of a change of the Raft group's members. Each step prints what it does, and is skipped if already done.

use std::{
    collections::BTreeSet,
    fmt::Display,
    fs::File,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use catalog_model::{
    NodeId,
    protocol::{Member, MemberChange, Members},
};
use catalog_net::client::{CatalogClient, Error, incarnation_of};
use cluster_authority::Authority;
use cluster_config::{clusters, launch::Cluster};
use cluster_layout::{
    CatalogNode,
    hint::{NODE, TOOL},
    layout,
};
use installer::bundle;
use rustix::fs::{FlockOperation, flock};
use server_kit::{say, security::transport};
use tokio::time::sleep;

use super::{services, serving::log_end, supervisor};
use crate::probe;

/// The timeout for finding the leader and getting its response, including an election.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// The timeout for one membership change, including elections and lost responses.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a newly started local replica may take to respond. A replica on another machine is started by hand, and
/// gets `ELSEWHERE_TIMEOUT`.
pub(super) const START_TIMEOUT: Duration = Duration::from_secs(60);
const ELSEWHERE_TIMEOUT: Duration = Duration::from_secs(600);
/// How long a new replica may go without receiving a log entry. Transferring a snapshot of all data may take minutes.
const STALLED: Duration = Duration::from_secs(600);
/// How long front ends may take to see the new members.
const SEEN_TIMEOUT: Duration = Duration::from_secs(15);
/// A replica counts as alive if the leader has had a response from it within this many milliseconds.
const ANSWERS_WITHIN_MS: u64 = 2_000;
/// A learner (a replica that does not vote yet) has caught up only if it lacks at most this many log entries.
const CAUGHT_UP: u64 = 1_000;
/// A learner has caught up only if, within this time, it reached the entry that was the log's last when the time began.
/// A count of missing entries is not enough, because entries can be large.
const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(3);
/// The pause between two checks of a membership change's progress.
const POLL: Duration = Duration::from_millis(100);
const LOG_INTERVAL: Duration = Duration::from_secs(1);

/// A membership change in progress. A lock prevents concurrent changes from the same run folder.
pub(super) struct MembershipChange {
    pub cluster: Cluster,
    catalog: CatalogClient,
    steps: u32,
    _lock: File,
}

impl MembershipChange {
    pub fn begin(cluster: Cluster) -> anyhow::Result<Self> {
        ensure!(
            !Path::new(&cluster.selector).with_file_name(bundle::INSTALLED_BUNDLE).exists(),
            "this machine's layout comes from a bundle: run this where cluster-config init ran, with -c shop/layout.toml"
        );
        // Refreshing the bundles also detects a missing certificate authority before anything is changed.
        bundle::refresh(&cluster.layout)?;
        let lock = if cluster.is_installed {
            File::open(&cluster.selector).with_context(|| format!("cannot read {}", cluster.selector))?
        } else {
            std::fs::create_dir_all(&cluster.run_dir)?;
            let path = cluster.run_dir.join("group.lock");
            File::create(&path).with_context(|| format!("cannot write {}", path.display()))?
        };
        let is_ours = flock(&lock, FlockOperation::NonBlockingLockExclusive).is_ok();
        ensure!(is_ours, "another command is changing the group: let it end, or end it; then run this one again");
        let catalog =
            transport::catalog_client(&cluster.layout, "cluster-config", &transport::of_tool(&cluster.layout)?);
        Ok(Self { cluster, catalog, steps: 0, _lock: lock })
    }

    pub fn say(&mut self, what: impl Display) {
        self.steps += 1;
        say!("{:>2}. {what}", self.steps);
    }

    /// The Raft group's members, as the leader reports them.
    pub async fn members(&self) -> anyhow::Result<Members> {
        let error = match self.catalog.members(within(LEADER_TIMEOUT)).await {
            Ok(members) => return Ok(members),
            Err(error) => error,
        };
        let statuses = probe::statuses(&self.cluster).await;
        let catalogs = &self.cluster.layout.catalogs;
        let down = catalogs.iter().map(|node| node.name.as_str()).filter(|name| !statuses.contains_key(*name));
        let down = down.collect::<Vec<_>>().join(", ");
        ensure!(!down.is_empty(), "the group cannot be changed: {error}; see {TOOL} status, and run this again");
        bail!(
            "the group cannot be changed without a quorum: a majority of its voters must answer, and of {} replicas \
             {down} does not; first start the replicas that still have their disks ({}); {error}",
            catalogs.len(),
            self.restart_hint()
        )
    }

    /// The id of the leader that last responded.
    pub fn leader(&self) -> Option<NodeId> {
        self.catalog.leader()
    }

    /// Fails unless the leader gets responses from a majority of the voters. A leader that has lost its majority still
    /// responds, but cannot commit.
    pub async fn ensure_quorum(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            match self.check_quorum(&self.members().await?) {
                // Retry briefly: a newly elected leader has had no responses from its followers yet.
                Err(_) if began.elapsed() < Duration::from_millis(ANSWERS_WITHIN_MS) => sleep(POLL).await,
                checked => return checked,
            }
        }
    }

    fn check_quorum(&self, members: &Members) -> anyhow::Result<()> {
        let name = |id: &NodeId| members.get(*id).map_or_else(|| id.to_string(), |member| member.name.clone());
        let answers = |id: &NodeId| {
            let heard = members.progress(*id).and_then(|progress| progress.heard_ms);
            self.catalog.leader() == Some(*id) || heard.is_some_and(|ms| ms <= ANSWERS_WITHIN_MS)
        };
        let silent: Vec<String> = members.voters.iter().filter(|id| !answers(id)).map(name).collect();
        let needed = members.voters.len() / 2 + 1;
        ensure!(
            members.voters.len() - silent.len() >= needed,
            "there is no quorum for it: of {} voters {needed} must answer, and {} does not; first start the \
             replicas that still have their disks ({})",
            members.voters.len(),
            silent.join(", "),
            self.restart_hint()
        );
        Ok(())
    }

    fn restart_hint(&self) -> String {
        services::command(&self.cluster, "restart", if self.cluster.is_installed { "catalog-ID" } else { "NAME" })
    }

    pub fn rewrite(
        &mut self,
        what: &str,
        change: impl FnOnce(&str) -> Result<String, layout::Error>,
    ) -> anyhow::Result<()> {
        clusters::rewrite(&mut self.cluster, change)?;
        self.say(format!("{what} in {}", self.cluster.selector));
        bundle::refresh(&self.cluster.layout).map(drop)
    }

    pub async fn ensure_silent(&self, member: &Member) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let heard = self.members().await?.progress(member.id).and_then(|progress| progress.heard_ms);
            let answers =
                incarnation_of(self.catalog.options(), self.catalog.transport(), member.id, &member.address).await;
            let lives = answers.is_ok_and(|incarnation| incarnation == member.incarnation);
            if !lives && heard.is_none_or(|ms| ms > ANSWERS_WITHIN_MS) {
                return Ok(());
            }
            // Retry briefly: the leader's last response from a replica that was just killed is still recent.
            let name = &member.name;
            ensure!(
                !lives && began.elapsed() < 2 * Duration::from_millis(ANSWERS_WITHIN_MS),
                "{name} runs and answers, so its disk is not lost: to have another replica instead, run {TOOL} add and \
                 then {TOOL} remove {NODE}{name}, which keep every voter meanwhile; or {} first",
                services::command(&self.cluster, "stop", name)
            );
            sleep(POLL).await;
        }
    }

    /// Starts `node`, adds it as a learner (a non-voting member), and waits until it has caught up. Skips finished
    /// steps.
    pub async fn join(&mut self, node: &CatalogNode) -> anyhow::Result<()> {
        let name = &node.name;
        if self.members().await?.votes(node.id) {
            supervisor::supervise(&self.cluster, [name])?;
            self.say(format_args!("{name} votes already"));
            return Ok(());
        }
        self.certify(name)?;
        if !self.cluster.is_local(name) {
            say!("{}", services::start(&self.cluster, node));
        } else if self.cluster.start(name)? {
            let pid = self.cluster.pid(name).unwrap_or_default();
            self.say(format_args!("{name} started (pid {pid})"));
        }
        self.admit(node, if self.cluster.is_local(name) { START_TIMEOUT } else { ELSEWHERE_TIMEOUT }).await
    }

    /// Waits up to `timeout` for `node` to respond, adds it as a learner (a non-voting member), and waits until it
    /// catches up.
    pub async fn admit(&mut self, node: &CatalogNode, timeout: Duration) -> anyhow::Result<()> {
        let name = &node.name;
        let incarnation = self.incarnation(node, timeout).await?;
        if !self.cluster.is_installed {
            supervisor::supervise(&self.cluster, [name])?;
        }
        self.say(format_args!("{name} answers at {}; its disk is {incarnation:032x}", node.peer));
        let member = Member { id: node.id, name: name.clone(), address: node.peer.clone(), incarnation };
        let joining = |members: &Members| match members.get(member.id) {
            Some(known) if known.incarnation == incarnation => None,
            _ => Some(MemberChange::AddLearner(member.clone())),
        };
        self.change(joining).await.with_context(|| format!("{name} cannot join"))?;
        self.say(format_args!("{name} is a learner: it gets the log and has no vote yet"));
        self.wait_until_caught_up(node).await
    }

    /// Issues a certificate for the new replica `name`, or prints how to do so if that is not possible on this machine.
    fn certify(&self, name: &str) -> anyhow::Result<()> {
        if self.cluster.layout.tls.is_none() || bundle::folder(&self.cluster.layout).is_some() {
            return Ok(());
        }
        match Authority::open(&self.cluster.layout) {
            Ok(authority) if self.cluster.is_local(name) => cluster_config::secure::certify(&self.cluster, &authority)?,
            _ => say!(
                "    {name} needs a certificate: run catalogctl cert make with the new layout, and copy what it names"
            ),
        }
        Ok(())
    }

    async fn incarnation(&self, node: &CatalogNode, timeout: Duration) -> anyhow::Result<u128> {
        let began = Instant::now();
        let local = self.cluster.is_local(&node.name);
        loop {
            let error =
                match incarnation_of(self.catalog.options(), self.catalog.transport(), node.id, &node.peer).await {
                    Ok(incarnation) => return Ok(incarnation),
                    Err(error) => error,
                };
            let name = &node.name;
            if local && self.cluster.process(name).is_none() {
                bail!("{name} has ended{}", log_end(&self.cluster.run_dir, name));
            }
            ensure!(began.elapsed() < timeout, "{name} does not answer at {}: {error}; run this again", node.peer);
            sleep(POLL).await;
        }
    }

    async fn wait_until_caught_up(&mut self, node: &CatalogNode) -> anyhow::Result<()> {
        let mut moved = Instant::now();
        let mut said = Instant::now();
        let mut before = 0;
        let mut round = None;
        loop {
            let members = self.members().await?;
            let matched = members.progress(node.id).unwrap_or_default().matched;
            let last = members.last_log;
            let (began, end) = *round.get_or_insert((Instant::now(), last));
            round.take_if(|_| matched >= end);
            if matched >= end && began.elapsed() < CAUGHT_UP_WITHIN && matched.saturating_add(CAUGHT_UP) >= last {
                self.say(format_args!("{} has caught up: entry {matched} of {last}", node.name));
                return Ok(());
            }
            if matched != before {
                moved = Instant::now();
                before = matched;
            }
            ensure!(
                moved.elapsed() < STALLED,
                "{} has taken no entry for {} s. A snapshot that it is receiving continues; otherwise check its log. \
                 Then run this again{}",
                node.name,
                STALLED.as_secs(),
                log_end(&self.cluster.run_dir, &node.name)
            );
            if said.elapsed() >= LOG_INTERVAL {
                said = Instant::now();
                say!("    catching up: entry {matched} of {last}");
            }
            sleep(POLL).await;
        }
    }

    /// Changes the Raft group's voters to the ids that `wanted` returns for the current members.
    pub async fn set_voters(&mut self, wanted: impl Fn(&Members) -> BTreeSet<NodeId>) -> anyhow::Result<()> {
        let members = self
            .change(|members| {
                let wanted = wanted(members);
                let is_so = !members.changing && members.voters.iter().copied().collect::<BTreeSet<_>>() == wanted;
                (!is_so).then(|| MemberChange::Voters(wanted.into_iter().collect()))
            })
            .await
            .context("the voters cannot be changed")?;
        let voters = members.voters.iter().filter_map(|id| members.get(*id)).map(|member| member.name.as_str());
        let voters = voters.collect::<Vec<_>>().join(", ");
        self.say(format_args!("the voters are {voters} (since entry {})", members.index));
        Ok(())
    }

    /// Removes the learners whose ids are retired. These are replacement replicas that were lost before they became
    /// voters.
    pub async fn drop_retired_learners(&mut self) -> anyhow::Result<()> {
        let members = self.members().await?;
        for id in Vec::from_iter(members.learners().filter(|id| self.cluster.layout.retired.contains(id))) {
            self.drop_learner(id).await?;
        }
        Ok(())
    }

    pub async fn drop_learner(&mut self, id: NodeId) -> anyhow::Result<()> {
        self.change(|members| members.get(id).map(|_| MemberChange::RemoveLearner(id))).await?;
        self.say(format_args!("replica {id}, a learner, is no longer a member"));
        Ok(())
    }

    /// Repeatedly submits the membership change that `decide` returns, until it returns `None`. Returns the final
    /// members.
    async fn change(&self, decide: impl Fn(&Members) -> Option<MemberChange>) -> anyhow::Result<Members> {
        let began = Instant::now();
        loop {
            let members = self.members().await?;
            let Some(change) = decide(&members) else { return Ok(members) };
            let has_time = began.elapsed() < CHANGE_TIMEOUT;
            ensure!(has_time, "the membership change has timed out: see {TOOL} status, and run this again");
            match self.catalog.change_members(members.index, change, within(CHANGE_TIMEOUT)).await {
                Ok(Ok(_)) => {}
                // Ignore the refusal if the membership has changed meanwhile: a new leader may have completed its
                // predecessor's change.
                Ok(Err(why)) => ensure!(self.members().await?.index != members.index, "{why}"),
                // The change may have been committed; the next round reads the members.
                Err(Error::Unknown) => sleep(POLL).await,
                Err(Error::Refused(refusal)) => bail!("{refusal}"),
            }
        }
    }

    /// Waits until the list of replicas of every responding front end equals the Raft group's voters.
    pub async fn wait_for_front_ends(&mut self) -> anyhow::Result<()> {
        let began = Instant::now();
        let members = self.members().await?;
        let voters = members.voters.iter().filter_map(|id| members.get(*id));
        let voters: BTreeSet<String> = voters.map(|member| member.name.clone()).collect();
        let fronts = self.cluster.layout.frontends.clone();
        let mut know = 0;
        let mut silent = Vec::new();
        for front in &fronts {
            loop {
                match probe::catalogs_seen_by(&self.cluster.layout, &front.name).await {
                    Some(seen) if seen == voters => know += 1,
                    Some(seen) => {
                        ensure!(
                            began.elapsed() < SEEN_TIMEOUT,
                            "{} still sees the catalogs {seen:?}: restart it ({})",
                            front.name,
                            services::command(&self.cluster, "restart", &front.name)
                        );
                        sleep(POLL).await;
                        continue;
                    }
                    None => silent.push(front.name.as_str()),
                }
                break;
            }
        }
        let silent = if silent.is_empty() { String::new() } else { format!("; no answer from {}", silent.join(", ")) };
        self.say(format_args!("{know} of {} front ends know the new members{silent}", fronts.len()));
        Ok(())
    }
}

fn within(timeout: Duration) -> tokio::time::Instant {
    tokio::time::Instant::now() + timeout
}
