//! `apply`: makes the machines match the operator's folder. It runs a sequence of steps over ssh and keeps no state:
//! each run queries the machines, so an interrupted run can be repeated.
//!
//! # Invariants
//!
//! - No machine is changed before all machines have checked their bundles. The only exception is the removal of a
//!   token, which is applied even if a check fails.
//! - Nothing is changed, not even a token, while the store serves at a level that this release cannot join.
//! - Firewall rules are installed only after a new ssh connection has passed through them.
//! - Nothing is changed from an outdated copy of the operator's folder.
//! - While the store is serving, one machine restarts at a time, and only if the others form a majority without it.

mod aside;
mod firewall;
mod fleet;
mod level;
mod plan;
mod replacement;
mod rescue;
mod restore;
pub(crate) mod tokens;

use std::{
    fs::{self, File},
    io::{self, Read},
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, bail, ensure};
use cluster_layout::{Layout, layout::edit};
use rustix::fs::{FlockOperation, flock};
use server_kit::{output::note, say};
use tool_kit::outage::REOPEN;

pub use self::rescue::rescue;
use self::{
    aside::Aside,
    fleet::{Fleet, Member},
    plan::Plan,
    replacement::Replacement,
};
use crate::{
    bundle::{self, INSTALLED_BUNDLE, NEW_STORE},
    host,
    machine::{health, package::Package, plan::Start, recovery::Restore},
    ssh::{self, Failure, Sharing},
    step::messages::{Request, RescueStep, Step},
};

#[derive(Debug, Default, clap::Args)]
#[command(after_help = "\
The command runs `ssh HOST` with your own ssh configuration. The remote user must be root, or able to run sudo without a password.
In the manual, see docs/operator/servers.md, and docs/operator/recovery.md before a restore.")]
pub struct Apply {
    /// Checks all machines and shows what would change, but changes nothing.
    #[arg(long)]
    dry_run: bool,
    /// Installs this Debian package or tarball, as a rolling upgrade.
    #[arg(long, value_name = "FILE")]
    package: Option<PathBuf>,
    /// Replaces the machine OLD with a machine at the address NEW. Without NEW, with an empty machine at the same
    /// address.
    #[arg(long, value_name = "OLD[=NEW]", value_parser = Replacement::parse, conflicts_with_all = ["restore", "put_back"])]
    replace: Option<Replacement>,
    /// Skips this machine, because it is down. Run `apply` again when it is back. Can be repeated.
    #[arg(long, value_name = "HOST", value_parser = host::parse, conflicts_with_all = ["restore", "put_back", "new_store"])]
    without: Vec<String>,
    /// Starts a new, empty store. The first `apply` after `init` does not need this option.
    #[arg(long, conflicts_with_all = ["restore", "put_back"])]
    new_store: bool,
    /// How long to wait for a changed machine to serve again. After that, its old files are restored.
    #[arg(long, value_name = "SECONDS", default_value_t = health::TIMEOUT_SECONDS)]
    timeout: u64,
    #[command(flatten)]
    restore: Restore,
    /// Undoes a restore: starts the store from the data that the restore moved to FOLDER, such as
    /// before.2026-12-24T143000Z.
    #[arg(long, value_name = "FOLDER", conflicts_with = "restore")]
    put_back: Option<String>,
    /// The plan of the rescue that this run completes, if any.
    #[arg(skip)]
    rescue: Option<crate::rescue::Plan>,
}

impl Apply {
    pub fn run(&self, layout: &str) -> anyhow::Result<()> {
        let loaded = Layout::load(layout)?;
        let path = operators_path(&loaded)?;
        let _lock = lock(path)?;
        self.run_locked(&loaded, path).map(drop)
    }

    /// Returns whether the store is closed afterwards.
    fn run_locked(&self, loaded: &Layout, path: &Path) -> anyhow::Result<bool> {
        self.without.iter().try_for_each(|host| bundle::ensure_has_host(loaded, host))?;
        let package = self.package.as_deref().map(|file| anyhow::Ok((kind_of(file)?, file))).transpose()?;
        self.restore.url()?;

        let _sharing = Sharing::begin();
        level::refuse_old_store(&self.replica_hosts(loaded))?;
        let original = fs::read_to_string(path)?;
        let mut has_begun = false;
        let applied = self.survey(loaded, path, package).and_then(|fleet| {
            let applied = self.apply(&fleet, path, &mut has_begun);
            if package.is_some() {
                // Ignore errors: the next upload removes any leftover package.
                fleet.members.iter().for_each(|member| drop(ssh::remove_upload(member.host())));
            }
            applied
        });
        if !has_begun
            && let Some(replacement) = &self.replace
            && fs::read_to_string(path)? != original
        {
            edit::save(path, &original)?;
            let bundles = path.with_file_name(bundle::MACHINES);
            replacement.new.iter().for_each(|new| drop(fs::remove_file(bundles.join(bundle::file_name(new)))));
            bundle::refresh(loaded)?;
        }
        applied
    }

    /// The machines that have a replica, except those that may be down.
    fn replica_hosts<'a>(&self, layout: &'a Layout) -> Vec<&'a str> {
        let moved = self.replace.iter().filter(|it| it.new.is_some()).map(|it| &it.old);
        let absent = Vec::from_iter(self.without.iter().chain(moved).map(String::as_str));
        let hosts = layout.catalogs.iter().map(|node| bundle::host_of(layout, &node.name));
        hosts.filter(|host| !absent.contains(host)).collect()
    }

    fn survey(&self, layout: &Layout, path: &Path, package: Option<(Package, &Path)>) -> anyhow::Result<Fleet> {
        let check = || Step::Check {
            is_dry_run: self.dry_run,
            may_set_aside: self.restore.set_aside,
            put_back: self.put_back.clone(),
        };
        let mut uploaded = Vec::new();
        let mut survey = || {
            let fleet = Fleet::survey(path, &self.without, package, &mut uploaded, check)?;
            tokens::adopt_removals(fleet, self.dry_run, check)
        };
        let Some(replacement) = &self.replace else { return survey() };
        if replacement.new.is_none() {
            bundle::ensure_has_host(layout, &replacement.old)?;
            let fleet = survey()?;
            if !replacement.is_lost(&fleet) {
                say!("{} is not an empty machine of a running store, so its replica keeps its id", replacement.old);
                return Ok(fleet);
            }
        }
        replacement.edit(path).and_then(|()| survey())
    }

    fn apply(&self, fleet: &Fleet, path: &Path, has_begun: &mut bool) -> anyhow::Result<bool> {
        if let Some((host, why)) = fleet.members.iter().find_map(|it| Some((it.host(), it.report.stale.as_ref()?))) {
            bail!("{host}: {why}");
        }
        let marker = path.with_file_name(NEW_STORE);
        let aside = Aside::of(fleet);
        let checked = self.check(fleet, marker.exists()).and_then(|plan| {
            let folder = path.parent().unwrap_or(path);
            let request = self.restore.restore.is_some().then(|| restore::request(fleet, &self.restore, folder));
            Ok((plan, request.transpose()?))
        });
        if let Ok((plan, _)) = &checked {
            plan.print(fleet);
            self.print_restore(fleet, &aside);
        }
        if self.dry_run {
            if fleet.members.iter().any(|member| member.report.changes_firewall) {
                say!("whether ssh gets through the new firewall was not checked, because that needs its rules loaded");
            }
            checked?;
            say!("nothing was changed, because of --dry-run");
            return Ok(false);
        }
        let revoked = self.revoke_tokens(fleet);
        let checked = checked.and_then(|(plan, request)| firewall::try_all(&plan).map(|()| (plan, request)));
        let (plan, request) = match (checked, &revoked) {
            (Ok(checked), _) => checked,
            (Err(error), Ok(false)) => bail!("{error:#}\nnothing was changed: correct the cause, and run this again"),
            (Err(error), Ok(true)) => {
                bail!("{error:#}\nonly the removal of tokens was applied: correct the cause, and run apply again")
            }
            (Err(error), Err(incomplete)) => bail!("{error:#}\n{incomplete:#}"),
        };

        *has_begun = true;
        let rescue = path.with_file_name(crate::rescue::FOLDER);
        let replaces_data = self.restore.restore.is_some() || self.put_back.is_some();
        if replaces_data && self.rescue.is_none() {
            rescue::never_reopen(&rescue)?;
        }
        request.map(|request| restore::stage(fleet, request)).transpose()?;
        self.put_back.as_ref().map(|name| restore::put_back(fleet, name, &aside)).transpose()?;
        let changed = self.change(fleet, &plan, &aside);
        if marker.exists() && (changed.is_ok() || fleet.has_data()) {
            fs::remove_file(marker)?;
        }
        let is_closed =
            changed.map_err(|error| anyhow!("{error:#}\napply has stopped: correct the cause, and run it again"))?;
        // The store is serving again, so a backup left by `rescue` is out of date.
        if rescue.join(crate::rescue::BACKUP).exists() {
            crate::rescue::forget(&rescue)?;
        }
        retire(fleet)?;
        if replaces_data {
            let restored = tokens::adopt_after_restore(path).context(
                "the store is restored, but the folder may lack its removals of tokens: run cluster-config apply",
            )?;
            self.confirm(&restored, is_closed)?;
        } else {
            self.confirm(fleet, is_closed)?;
        }
        if is_closed && self.rescue.is_none() {
            say!("next step: {REOPEN} -c {}", path.display());
        }
        revoked.map(|_| is_closed)
    }

    fn check<'a>(&self, fleet: &'a Fleet, is_new: bool) -> anyhow::Result<Plan<'a>> {
        let mut problems = Vec::new();
        for (host, error) in &fleet.failed {
            let advice = format!(". If the machine is down, add --without {host}; if it is lost, --replace {host}=NEW");
            let may_be_down = error.downcast_ref().is_some_and(Failure::machine_may_be_down);
            problems.push(format!("{error:#}{}", if may_be_down { &advice } else { "" }));
        }
        problems.extend(
            fleet.members.iter().filter_map(|it| Some(format!("{}: {}", it.host(), it.report.problem.as_ref()?))),
        );
        ensure!(problems.is_empty(), "{}", problems.join("\n"));
        let wanted = match &self.restore.restore {
            Some(_) => Start::Restore,
            None if self.new_store || (is_new && self.without.is_empty()) => Start::NewStore,
            None => Start::AsItIs,
        };
        Plan::of(fleet, wanted, self.restore.set_aside, wanted == Start::Restore || self.put_back.is_some())
    }

    fn print_restore(&self, fleet: &Fleet, aside: &Aside) {
        let Some(source) = self.restore.restore.as_ref().or(self.put_back.as_ref()) else { return };
        let until = self.restore.until.as_ref().map(|until| format!(", up to {until}")).unwrap_or_default();
        say!("the store starts from {source}{until}, without any later order");
        let is_back = |name: &String| !fleet.members.iter().any(|member| member.report.aside.names.contains(name));
        if fleet.has_data() && !self.put_back.as_ref().is_some_and(is_back) {
            let folder = &aside.shared;
            say!("today's data is set aside, and this brings it back: cluster-config apply --put-back {folder}");
        }
        let earlier = fleet.members.iter().filter_map(|member| member.report.aside.unfinished.as_ref()).max();
        if let Some(earlier) = earlier.filter(|name| self.put_back.is_none() && **name != aside.shared) {
            say!(
                "the store from before the interrupted restore comes back with: cluster-config apply --put-back {earlier}"
            );
        }
    }

    /// Applies token removals on all reachable machines, and returns whether there were any. Fails if some machine may
    /// still accept a removed token.
    fn revoke_tokens(&self, fleet: &Fleet) -> anyhow::Result<bool> {
        let mut missed = self.without.clone();
        let mut has_removed = false;
        missed.extend(fleet.failed.iter().map(|(host, _)| host.clone()));
        for member in fleet.members.iter().filter(|member| !member.report.removed_tokens.is_empty()) {
            has_removed = true;
            match member.run(Step::RevokeTokens) {
                Ok(()) => say!("{} has dropped the tokens {}", member.host(), member.report.removed_tokens.join(", ")),
                Err(error) => {
                    note(format_args!("{error:#}"));
                    missed.push(member.host().to_owned());
                }
            }
        }
        ensure!(
            !has_removed || missed.is_empty(),
            "the removed tokens may STILL BE ACCEPTED by {}: run cluster-config apply again as soon as that is back",
            missed.join(", ")
        );
        Ok(has_removed)
    }

    /// Changes the machines, waits until they serve, and returns whether the store is closed.
    fn change(&self, fleet: &Fleet, plan: &Plan<'_>, aside: &Aside) -> anyhow::Result<bool> {
        let install = |member: &Member, start, timeout_seconds| {
            member.run(Step::Install { start, aside: aside.target(&member.report), timeout_seconds })
        };
        for member in plan.rolling.iter().filter(|it| it.report.changes_firewall && plan.sets_members.is_some()) {
            say!("opening the firewall of {}", member.host());
            member.run(Step::OpenFirewall)?;
        }
        for (member, start) in &plan.together {
            say!("installing {}", member.host());
            install(member, *start, None)?;
        }
        if let Some(member) = plan.sets_members {
            say!("changing the voters");
            member.run(Step::Members)?;
        }
        for (done, member) in plan.rolling.iter().enumerate() {
            say!("changing {} ({} of {})", member.host(), done + 1, plan.rolling.len());
            install(member, Start::AsItIs, Some(self.timeout))?;
        }
        let mut closed_at = None;
        for member in &fleet.members {
            // A machine without a replica has no certificate with which it could ask.
            let reports_closed = member.replica.is_some();
            let confirm = Step::Confirm { timeout_seconds: self.timeout, is_archived: false, reports_closed };
            if let Some(is_closed) = member.ask::<Option<bool>>(confirm, io::empty())? {
                closed_at = is_closed.then_some(member);
            }
        }
        fleet.run_on_all(|| Step::Finish)?;
        if let Some(member) = closed_at.take_if(|_| self.rescue.as_ref().is_some_and(|plan| plan.reopens)) {
            say!("reopening the store");
            member.run(Step::Rescue(RescueStep::Reopen))?;
        }
        Ok(closed_at.is_some())
    }

    /// Runs the final checks of the archive and prints the result. A failure undoes nothing, because the store is
    /// serving.
    fn confirm(&self, fleet: &Fleet, is_closed: bool) -> anyhow::Result<()> {
        if let Some((host, why)) =
            fleet.members.iter().find_map(|it| Some((it.host(), it.report.archive_problem.as_ref()?)))
        {
            bail!(
                "the machines match the folder and serve, but {host} has a problem: {why}\ncorrect it, and apply again"
            );
        }
        let archiving = fleet.members.iter().find(|member| member.replica.is_some() && fleet.layout.archive.is_some());
        let confirmed = archiving.map(|member| {
            member.run(Step::Confirm { timeout_seconds: self.timeout, is_archived: true, reports_closed: false })
        });
        if let Some(Err(error)) = confirmed {
            let finding = if error.is::<Failure>() { "could not be checked" } else { "was not confirmed" };
            bail!("the machines match the folder and serve, but archiving {finding}: {error:#}\nsee catalogctl status");
        }
        let hosts = Vec::from_iter(fleet.members.iter().map(|member| member.host())).join(", ");
        let archived = if archiving.is_some() { " and is archived" } else { "" };
        if is_closed {
            say!("done: the folder is applied to {hosts}. The store runs{archived}, but it is closed after a restore");
        } else {
            say!("done: the folder is applied to {hosts}. The store sells{archived}");
        }
        if !self.without.is_empty() {
            say!("run this again when {} is back, because it has its old files", self.without.join(" and "));
        }
        Ok(())
    }
}

/// Stops the servers on machines that are no longer in the layout. Otherwise they would keep taking orders, with a
/// token file that is never updated.
fn retire(fleet: &Fleet) -> anyhow::Result<()> {
    let request = Request::Retire { cluster: fleet.layout.cluster.clone(), hosts: bundle::hosts(&fleet.layout) };
    for (host, bundle) in fleet.former() {
        match ssh::ask(&host, &request, io::empty()) {
            Ok(true) => {
                say!("the servers of {host} are stopped and disabled. Its data and keys stay until you wipe it")
            }
            Ok(false) => {}
            Err(error) => say!(
                "WARNING: {host} was not stopped ({error:#}). If it returns, run there: sudo systemctl disable --now catalog-store"
            ),
        }
        fs::remove_file(bundle)?;
    }
    Ok(())
}

fn operators_path(layout: &Layout) -> anyhow::Result<&Path> {
    let path = layout.file.as_deref().context("an included layout has no machines: run cluster-config init")?;
    ensure!(
        !path.with_file_name(INSTALLED_BUNDLE).exists(),
        "this is a machine's layout: run this in the operator's folder. If that is lost, see cluster-config pull --help"
    );
    Ok(path)
}

fn lock(layout: &Path) -> anyhow::Result<File> {
    let folder = layout.with_file_name(bundle::MACHINES);
    let lock = File::open(&folder)
        .with_context(|| format!("{} is missing: name the folder that cluster-config init wrote", folder.display()))?;
    flock(&lock, FlockOperation::NonBlockingLockExclusive)
        .context("another cluster-config apply runs in this folder: wait for it")?;
    Ok(lock)
}

fn kind_of(file: &Path) -> anyhow::Result<Package> {
    let mut start = Vec::new();
    File::open(file)
        .and_then(|file| file.take(8).read_to_end(&mut start))
        .with_context(|| format!("cannot read {}", file.display()))?;
    match &start[..] {
        b"!<arch>\n" => Ok(Package::Debian),
        [0x1f, 0x8b, ..] => Ok(Package::Tarball),
        _ => bail!(
            "{} is neither the Debian package nor the tarball of make dist: give --package one of them",
            file.display()
        ),
    }
}
