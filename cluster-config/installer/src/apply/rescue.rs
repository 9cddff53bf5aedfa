//! `rescue` over ssh: makes a backup from the replica with the newest data, and then runs `apply --restore` with it.
//!
//! The backup and the plan stay in the operator's folder until the store is serving, because an interrupted restore may
//! already have moved some data folders aside. A repeated run examines the machines again, so it never restores an
//! outdated backup.

use std::{
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::DirBuilderExt,
    path::Path,
};

use anyhow::{Context, anyhow, ensure};
use cluster_layout::{Layout, layout::edit};
use server_kit::say;

use super::{
    Apply,
    fleet::{Fleet, Member},
    kind_of, lock, operators_path, restore,
};
use crate::{
    machine::{health, plan::Contents, recovery::Restore},
    rescue::{self, BACKUP, Folder, PLAN, Plan, Survey},
    ssh::{self, Sharing},
    step::messages::{RescueStep, Step},
};

/// Rescues the store over ssh. If `package` is given, it is installed too, and its programs examine the data folders.
pub fn rescue(layout: &str, package: Option<&Path>, is_forced: bool) -> anyhow::Result<()> {
    let loaded = Layout::load(layout)?;
    let path = operators_path(&loaded)?;
    let _lock = lock(path)?;
    let folder = path.with_file_name(rescue::FOLDER);
    let next = {
        let _sharing = Sharing::begin();
        let upload = package.map(|file| anyhow::Ok((kind_of(file)?, file))).transpose()?;
        let check = || Step::Check { is_dry_run: false, may_set_aside: true, put_back: None };
        let fleet = Fleet::survey(path, &[], upload, &mut Vec::new(), check)?;
        prepare(&fleet, &folder, is_forced)?
    };
    let mut restore = Restore::default();
    let plan = match next {
        Next::Nothing => {
            say!("the store serves, so there is nothing to rescue; nothing was changed");
            return Ok(());
        }
        Next::Finish(plan) => {
            say!("the store of an earlier rescue is restored already");
            plan
        }
        Next::Restore(plan) => {
            let text = edit::block_requests(&fs::read_to_string(path)?, &plan.blocked)?;
            edit::save(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
            restore.restore = Some(folder.join(BACKUP).to_string_lossy().into_owned());
            restore.set_aside = true;
            plan
        }
    };
    let package = package.map(Path::to_owned);
    let apply = Apply { package, timeout: health::TIMEOUT_SECONDS, restore, rescue: Some(plan), ..Apply::default() };
    let blocked = Layout::load(layout)?;
    let applied = apply.run_locked(&blocked, path);
    let is_closed =
        applied.map_err(|error| anyhow!("{error:#}\nto continue the rescue, run cluster-config rescue again"))?;
    rescue::print_next_steps(&blocked, is_closed);
    Ok(())
}

/// Keeps the unfinished rescue in `folder`, if there is one, from reopening the store. Call this before another
/// restore, whose store a repeated rescue would take for its own.
pub(super) fn never_reopen(folder: &Path) -> anyhow::Result<()> {
    let Some(plan) = rescue::read_plan(&folder.join(PLAN))? else { return Ok(()) };
    rescue::write_plan(folder, &Plan { reopens: false, ..plan })
}

enum Next {
    Nothing,
    /// An interrupted rescue has already restored the store, which may have taken orders since. Only finish the
    /// installation.
    Finish(Plan),
    Restore(Plan),
}

fn prepare(fleet: &Fleet, folder: &Path, is_forced: bool) -> anyhow::Result<Next> {
    let earlier: Option<Plan> = rescue::read_plan(&folder.join(PLAN))?;
    if fleet.has_quorum() {
        return Ok(earlier.map_or(Next::Nothing, Next::Finish));
    }
    ensure_all_can_restore(fleet)?;
    if earlier.is_none() {
        let empty = replicas(fleet).filter(|(_, member)| member.report.contents != Some(Contents::Data));
        rescue::refuse_missing(&Vec::from_iter(empty.map(|(name, _)| name)), is_forced)?;
    }
    restore::stop(fleet)?;
    let next = examine(fleet).and_then(|folders| match earlier.and_then(|plan| resumed(plan, &folders)) {
        Some(next) => Ok(next),
        None => fetch_backup(fleet, &folders, folder, is_forced).map(Next::Restore),
    });
    if next.is_err() {
        say!("starting the servers again");
        for member in &fleet.members {
            member.run(Step::Rescue(RescueStep::Start)).unwrap_or_else(|error| say!("WARNING: {error:#}"));
        }
    }
    next
}

/// Fails unless every machine is reachable and has passed its check. `--force` does not override this, because a
/// restored Raft group starts only when all its replicas are up.
fn ensure_all_can_restore(fleet: &Fleet) -> anyhow::Result<()> {
    let unreachable = fleet.failed.iter().map(|(_, error)| {
        format!("{error:#}. Bring this machine back, or prepare a new one, with its address in the layout")
    });
    let unfit = fleet.members.iter().filter_map(|member| {
        let why = member.report.stale.as_ref().or(member.report.problem.as_ref())?;
        Some(format!("{}: {why}", member.host()))
    });
    let problems = Vec::from_iter(unreachable.chain(unfit));
    ensure!(
        problems.is_empty(),
        "{}\nnothing was changed: correct that, and run the rescue again",
        problems.join("\n")
    );
    Ok(())
}

fn replicas(fleet: &Fleet) -> impl Iterator<Item = (&str, &Member)> {
    fleet.members.iter().filter_map(|member| Some((member.replica.as_ref()?.name.as_str(), member)))
}

fn examine(fleet: &Fleet) -> anyhow::Result<Vec<Folder>> {
    rescue::examine_all(&Vec::from_iter(replicas(fleet)), |(replica, member)| {
        let mut folder = Folder::empty(replica);
        if member.report.contents == Some(Contents::Data) {
            folder.found = member.ask(Step::Rescue(RescueStep::Examine), io::empty())?;
        }
        Ok(folder)
    })
}

/// Decides how to continue an interrupted rescue. Returns `None` if its backup is out of date.
fn resumed(plan: Plan, folders: &[Folder]) -> Option<Next> {
    let readable = folders.iter().filter_map(|folder| folder.found.as_ref().ok());
    let (old, restored): (Vec<_>, Vec<_>) = readable.partition(|found| found.group == plan.group);
    if restored.len() > folders.len() / 2 {
        return restored.iter().all(|found| found.failed.is_none()).then_some(Next::Finish(plan));
    }
    // A restored minority may be what is left of a store that has sold, and has lost disks since.
    let is_current = restored.is_empty() && old.iter().all(|found| found.revision <= plan.revision);
    is_current.then_some(Next::Restore(plan))
}

fn fetch_backup(fleet: &Fleet, folders: &[Folder], folder: &Path, is_forced: bool) -> anyhow::Result<Plan> {
    let survey = Survey::of(folders)?;
    let (_, source) = replicas(fleet)
        .find(|(name, _)| *name == survey.source())
        .context("the chosen replica is not in the layout")?;
    let mut archived = Ok(0);
    if let (Some(_), Some(group)) = (&fleet.layout.archive, survey.group()) {
        let step = Step::Rescue(RescueStep::LastArchived { group: group.to_owned() });
        archived = source.ask(step, io::empty()).map_err(|error| format!("{error:#}"));
    }
    let plan = survey.decide(archived, is_forced)?;
    say!("writing the backup on {}", source.host());
    let bytes: u64 = source.ask(Step::Rescue(RescueStep::WriteBackup { revision: plan.revision }), io::empty())?;
    rescue::forget(folder)?;
    DirBuilder::new().mode(0o700).create(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let backup = folder.join(BACKUP);
    say!("fetching it, {} MB", bytes.div_ceil(1_000_000));
    let mut file = File::create(&backup).with_context(|| format!("cannot write {}", backup.display()))?;
    let fetched = ssh::download_backup(source.host(), &mut file)?;
    ensure!(fetched == bytes, "{fetched} of the backup's {bytes} bytes have arrived: run this again");
    file.sync_all()?;
    rescue::write_plan(folder, &plan)?;
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use server_kit::examination::Examination;

    use super::*;

    fn plan() -> Plan {
        Plan { source: String::new(), group: Some("old".into()), revision: 9, blocked: Vec::new(), reopens: true }
    }

    #[test]
    fn an_interrupted_rescue_does_not_reopen_the_store_of_a_later_restore() {
        let folder = tempfile::tempdir().unwrap();
        rescue::write_plan(folder.path(), &plan()).unwrap();
        never_reopen(folder.path()).unwrap();
        assert_eq!(rescue::read_plan(&folder.path().join(PLAN)).unwrap(), Some(Plan { reopens: false, ..plan() }));
    }

    /// Each word is a folder: `old`, `newer` for the old store after further sales, `restored` or `empty`.
    fn after_interruption(words: &str) -> &'static str {
        let folder = |word| {
            let group = Some(if word == "restored" { "new" } else { "old" }.to_owned());
            let found = Examination { group, revision: if word == "old" { 9 } else { 20 }, ..Examination::default() };
            if word == "empty" { Folder::empty(word) } else { Folder { replica: String::new(), found: Ok(found) } }
        };
        match resumed(plan(), &Vec::from_iter(words.split(' ').map(folder))) {
            Some(Next::Restore(_)) => "restore",
            Some(_) => "finish",
            None => "begin again",
        }
    }

    #[test]
    fn a_saved_backup_is_never_restored_over_later_sales() {
        for words in ["old old old", "empty old old", "empty empty empty"] {
            assert_eq!(after_interruption(words), "restore", "{words}");
        }
        assert_eq!(after_interruption("restored restored empty"), "finish");
        assert_eq!(after_interruption("old newer newer"), "begin again");
        assert_eq!(
            after_interruption("restored empty empty"),
            "begin again",
            "it may have sold, and then lost two disks"
        );
    }
}
