//! Decides which replica's data folder a rescue uses, and whether that could lose an acknowledged write.
//!
//! A client gets its response only after a replica has applied the log entry. So a failed entry, and all later entries,
//! can be dropped if no replica has applied it. The stored state does not prove that, because responses are sent before
//! the state is synced. The proof is that, since the entry was written, every replica has run only builds that panic on
//! it.

#[cfg(test)]
mod tests;

use anyhow::{Context, bail, ensure};
use cluster_layout::hint::{FORCE, TOOL, UPGRADE};
use plain_text::grouped;
use serde::{Deserialize, Serialize};
use server_kit::{
    examination::Examination,
    failed_entry::{FailedEntry, RUNBOOK},
    say,
};

/// One replica's data folder, with the result of examining it.
#[derive(Debug, Clone)]
pub struct Folder {
    pub replica: String,
    /// What the examination found, or why the folder cannot be examined.
    pub found: Result<Examination, String>,
}

impl Folder {
    pub fn empty(replica: &str) -> Self {
        Self { replica: replica.to_owned(), found: Err("it has no data".to_owned()) }
    }

    pub(super) fn print(&self) {
        match &self.found {
            Ok(found) => {
                let end = found.failed.as_ref().map(|failed| format!(", and entry {} fails", failed.index));
                say!("{}: its log ends at entry {}{}", self.replica, found.last_log.index, end.unwrap_or_default());
            }
            Err(why) => say!("{}: {why}", self.replica),
        }
    }
}

/// A rescue's decision. It is saved, so that an interrupted rescue can continue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The name of the replica from whose data folder the backup is made.
    pub source: String,
    pub group: Option<String>,
    /// The revision at which the backup ends.
    pub revision: u64,
    /// The request ids and fingerprints to add to the layout's `blocked_requests`.
    pub blocked: Vec<String>,
    /// Whether the rescue reopens the restored store: it loses no acknowledged write, and the store was open before.
    #[serde(default)]
    pub reopens: bool,
}

/// Fails if `replicas`, which lists those without data, is not empty, unless the rescue is forced. Their disks may only
/// be missing temporarily. Call this before anything is stopped.
pub fn refuse_missing(replicas: &[&str], is_forced: bool) -> anyhow::Result<()> {
    ensure!(
        is_forced || replicas.is_empty(),
        "nothing was changed, because there is no data of {}. Such a disk may have acknowledged orders that the others \
         lack, so mount it if it still exists. If it is lost for good, run {TOOL} rescue {FORCE}",
        replicas.join(" and ")
    );
    Ok(())
}

#[derive(Debug)]
pub struct Survey<'a> {
    folders: &'a [Folder],
    source: &'a str,
    found: &'a Examination,
}

impl<'a> Survey<'a> {
    /// Chooses the data folder with the newest data.
    pub fn of(folders: &'a [Folder]) -> anyhow::Result<Self> {
        let mut candidates = Vec::from_iter(readable(folders));
        let mut groups = candidates.iter().filter_map(|(_, found)| found.group.as_ref());
        let first = groups.next();
        ensure!(
            groups.all(|group| Some(group) == first),
            "the folders belong to different stores, as after a restore: move those of the wrong store aside"
        );
        // Within any majority of undamaged logs, the most advanced log has all committed entries.
        if has_sound_majority(folders) {
            candidates.retain(|(_, found)| found.damage.is_none());
        }
        let first_failed = failures(folders).map(|failed| failed.index).min().unwrap_or(0);
        let rank = |found: &Examination| {
            // Prefer a state that has already applied the failed entry: a longer log would only fail on that entry
            // again.
            (found.applied >= first_failed, found.last_log, found.damage.is_none(), found.applied)
        };
        let (source, found) = candidates
            .into_iter()
            .max_by_key(|(_, found)| rank(found))
            .context("no replica's folder can be read: restore the archive or a backup instead")?;
        Ok(Self { folders, source, found })
    }

    /// The name of the replica whose data folder was chosen.
    pub fn source(&self) -> &str {
        self.source
    }

    /// The id of the store's Raft group, which identifies the store's history in the archive.
    pub fn group(&self) -> Option<&str> {
        self.found.group.as_deref()
    }

    /// Makes the plan for the rescue. Fails if it could lose acknowledged writes, unless `is_forced`. `archived` is the
    /// archive's last revision (0 without an archive), or why the archive cannot be read.
    pub fn decide(&self, archived: Result<u64, String>, is_forced: bool) -> anyhow::Result<Plan> {
        let failure = self.found.failed.as_ref().or(failures(self.folders).next());
        ensure!(
            failure.is_some() || !has_sound_majority(self.folders),
            "there is nothing to rescue: a majority of the replicas has its data, and no log entry fails. Start the \
             replicas that are down, and see {TOOL} status"
        );
        let mut doubts = Vec::from_iter(self.folders.iter().filter_map(doubt_about_folder));
        match (&self.found.failed, failure) {
            (Some(failed), _) => doubts.extend(self.doubts_about_dropping(failed)),
            (None, Some(failed)) => doubts.push(self.needless(failed)),
            (None, None) => {}
        }
        let revision = self.found.revision;
        match archived {
            Ok(archived) if archived <= revision => {}
            Ok(archived) if self.found.failed.is_none() => bail!(
                "the archive reaches revision {archived}, and the folder of {} only {revision}. Restore the archive \
                 instead, which has more orders: see \"Everything\" in docs/operator/recovery.md",
                self.source
            ),
            Ok(archived) => {
                doubts.push(format!("the archive reaches revision {archived}, so a replica has applied the entry"))
            }
            Err(why) => doubts.push(format!("the archive may have later orders, and cannot be read: {why}")),
        }
        ensure!(
            is_forced || doubts.is_empty(),
            "the store was not rescued:\n- {}\nTo rescue it all the same, run {TOOL} rescue {FORCE}. That can lose \
             acknowledged orders. See {RUNBOOK}",
            doubts.join("\n- ")
        );
        doubts.iter().for_each(|doubt| say!("WARNING: {doubt}"));
        say!("the store starts again from the folder of {}, at revision {revision}", self.source);
        if let Some(failed) = &self.found.failed {
            let later = grouped(self.found.last_log.index - failed.index);
            let answered =
                if doubts.is_empty() { "No client has had a response" } else { "Clients may have had responses" };
            say!("it drops {failed}");
            say!("{answered} to that entry or the {later} after it. Retries place the other orders in them");
        }
        let mut blocked = Vec::new();
        if let Some(request) = failure.and_then(FailedEntry::request) {
            // Block the request's id only if the entry is dropped. If the backup keeps the entry, a retry must get its
            // result.
            blocked.extend(self.found.failed.is_some().then(|| request.id.clone()));
            blocked.push(request.fingerprint.clone());
        }
        if self.found.is_closed {
            say!("the store was still closed after an earlier restore, so it will stay closed");
        } else if !doubts.is_empty() {
            say!("acknowledged orders may be lost, so the store will stay closed");
        }
        let reopens = doubts.is_empty() && !self.found.is_closed;
        Ok(Plan { source: self.source.to_owned(), group: self.found.group.clone(), revision, blocked, reopens })
    }

    fn doubts_about_dropping(&self, failed: &FailedEntry) -> Vec<String> {
        let index = failed.index;
        let same_entry = failures(self.folders).filter(|other| (other.term, other.index) == (failed.term, index));
        let failing_builds = Vec::from_iter(same_entry.map(|other| &other.build));
        let mut doubts = Vec::new();
        for (replica, found) in readable(self.folders) {
            let doubt = match &found.build {
                _ if found.applied >= index => format!("{replica} has applied entry {index}"),
                None => format!("{replica} last ran 1.4.0 or an earlier release, which may have applied entry {index}"),
                Some(in_use) if !failing_builds.contains(&&in_use.build) => {
                    format!("{replica} has run build {}, which may have applied entry {index}", in_use.build)
                }
                Some(in_use) if !in_use.predates(failed) => {
                    format!(
                        "{replica} has run another build since entry {index} was written, which may have applied it"
                    )
                }
                Some(_) => continue,
            };
            doubts.push(doubt);
        }
        if failed.request().is_none() {
            doubts.push(format!(
                "no request causes the panic in entry {index}, so the restored store would probably halt again. Install \
                 a fixed program instead: {UPGRADE}"
            ));
        }
        doubts
    }

    fn needless(&self, failed: &FailedEntry) -> String {
        let whose = if self.found.applied >= failed.index { self.source } else { "this command" };
        format!(
            "the program of {whose} applies entry {}, so the entry stands. Install that program on all replicas instead: \
             {UPGRADE}",
            failed.index
        )
    }
}

fn readable(folders: &[Folder]) -> impl Iterator<Item = (&str, &Examination)> {
    folders.iter().filter_map(|folder| Some((folder.replica.as_str(), folder.found.as_ref().ok()?)))
}

fn failures(folders: &[Folder]) -> impl Iterator<Item = &FailedEntry> {
    readable(folders).flat_map(|(_, found)| found.failed.iter().chain(&found.noted))
}

fn has_sound_majority(folders: &[Folder]) -> bool {
    readable(folders).filter(|(_, found)| found.damage.is_none()).count() > folders.len() / 2
}

fn doubt_about_folder(folder: &Folder) -> Option<String> {
    let why = match &folder.found {
        Ok(found) => found.damage.as_ref()?,
        Err(why) => why,
    };
    Some(format!("{} may have acknowledged orders that the rescue lacks: {why}", folder.replica))
}
