//! A standalone state machine that starts from a base backup and applies archived log entries.

use std::{collections::BTreeSet, fs, path::Path, time::Instant};

use anyhow::{Context, bail, ensure};
use archive::{History, SegmentName};
use catalog_model::{
    CommandId, KeyOrigin, OrderId, Revision,
    v2::{
        Action, Command, Data, Erasure, MAX_ERASED_IDS, MAX_TOKENS_IN_REMOVAL, RemovedTokenQuery, TokenHash,
        TokenRemoval,
    },
};
use catalog_rules::Level;
use futures::{StreamExt, stream};
use openraft::{EntryPayload, entry::RaftEntry};
use plain_text::grouped;
use server_kit::{failed_entry::FailedEntry, output::note};

use super::source::{Entries, PROGRESS_EVERY, Source, is_locked, is_unusable};
use crate::{
    disk::{
        Db,
        codec::StoredLogId,
        keys::{CF_STATE, STATE_INSTALLING},
    },
    raft::{Batch, Commands, Entry},
    state::{SNAPSHOTS, StateMachine, apply_until_failure, read_applied},
};

/// The number of segments that are downloaded concurrently. A quiet day has thousands of small segments.
const DOWNLOADS: usize = 32;

pub(super) struct Replay {
    pub machine: StateMachine,
    /// The archived entry before which the replay has stopped, because the rules panic on it.
    pub failed: Option<FailedEntry>,
    db: Db,
    /// The last revision at which the state hash was verified against the archive.
    verified: Revision,
}

impl Replay {
    /// Installs the checked backup `base`, which is in `folder` and ends at `revision`.
    pub fn begin(folder: &Path, base: &Path, revision: Revision) -> anyhow::Result<Self> {
        let db = Db::open(folder)?;
        let name = format!("{revision:020}.snap");
        fs::create_dir_all(folder.join(SNAPSHOTS))?;
        fs::rename(base, folder.join(SNAPSHOTS).join(&name))?;
        db.raw().put_cf(db.cf(CF_STATE), STATE_INSTALLING, name)?;
        note("loading it");
        let machine = StateMachine::open(db.clone()).context("the base cannot be loaded")?;
        Ok(Self { machine, failed: None, db, verified: revision })
    }

    pub fn revision(&self) -> Revision {
        self.machine.state().applied()
    }

    /// The timestamp of the last applied write, or 0 if it is unknown.
    pub fn time_ms(&self) -> u64 {
        read_applied(&self.db).map_or(0, |applied| applied.state.clock.time_ms)
    }

    /// Applies the archived entries up to `target`. An unusable segment is dropped from `history`, and another copy is
    /// tried. Returns the reason if `target` was not reached.
    pub async fn apply(
        &mut self,
        source: &Source,
        history: &mut History,
        target: Revision,
    ) -> anyhow::Result<Option<String>> {
        let base = self.revision();
        let began = Instant::now();
        let mut obstacle = None;
        while let Some((name, error)) =
            self.apply_chain(source, &history.chain(self.revision(), target), target).await?
        {
            history.segments.retain(|other| other.name != name && !(is_locked(&error) && other.name.keys == name.keys));
            note(format_args!("{error:#}; looking for another copy"));
            obstacle = Some((self.revision(), error));
        }
        let reached = self.revision();
        note(format_args!("applied {} entries in {:.2} s", grouped(reached - base), began.elapsed().as_secs_f64()));
        note(format_args!("the state hash was the replicas' at revision {}", self.verified));
        Ok((reached < target).then(|| match obstacle {
            Some((revision, error)) if revision == reached => format!("{error:#}, and there is no other copy"),
            _ => {
                let last = history.missing_after(reached).first().map_or(target, |(_, last)| *last);
                format!("the archive has a gap: revisions {} to {last} are missing", reached + 1)
            }
        }))
    }

    /// Applies the segments of `chain` up to `target`, verifying each state hash that they contain. Stops at the first
    /// unusable segment, and returns it with the error.
    async fn apply_chain(
        &mut self,
        source: &Source,
        chain: &[SegmentName],
        target: Revision,
    ) -> anyhow::Result<Option<(SegmentName, anyhow::Error)>> {
        let mut reported = Instant::now();
        let mut segments = stream::iter(chain).map(|name| source.segment(name)).buffered(DOWNLOADS);
        for name in chain {
            let revision = self.revision();
            let Entries { mut entries, state_hash } = match segments.next().await.context("a segment was not read")? {
                Err(error) if is_unusable(&error) => return Ok(Some((*name, error))),
                segment => segment?,
            };
            entries.retain(|entry| (revision + 1..=target).contains(&entry.log_id.index));
            self.failed = apply_until_failure(&mut self.machine, entries).await?;
            if self.failed.is_some() {
                break;
            }
            let (revision, hash) = self.machine.state().hash();
            if revision == name.last
                && let Some(expected) = state_hash
            {
                ensure!(
                    hash == expected,
                    "the state at revision {revision} differs from the one that the replicas had: recover what is before \
                     that with --until {}",
                    self.verified
                );
                self.verified = revision;
            }
            if reported.elapsed() >= PROGRESS_EVERY {
                note(format_args!("{} entries are left", grouped(target - revision)));
                reported = Instant::now();
            }
        }
        Ok(None)
    }

    /// Erases the orders, holds and waiting-list entries `ids`, by appending new log entries.
    pub async fn erase(&mut self, ids: BTreeSet<OrderId>) -> anyhow::Result<()> {
        let ids = Vec::from_iter(ids);
        for ids in ids.chunks(MAX_ERASED_IDS) {
            self.append(Action::Erase(Erasure::new(ids.to_vec()))).await?;
            ensure!(
                self.machine.state().erased_at() == self.revision(),
                "a later erasure could not be applied: report this bug"
            );
        }
        if !ids.is_empty() {
            note(format_args!("applied the later erasures of {} orders and holds", grouped(ids.len() as u64)));
        }
        Ok(())
    }

    /// Removes the tokens `hashes` from the state, unless they are already removed.
    pub async fn remove_tokens(&mut self, hashes: &BTreeSet<TokenHash>) -> anyhow::Result<()> {
        let missing = Vec::from_iter(hashes.difference(&self.removed_tokens()).copied());
        if missing.is_empty() {
            return Ok(());
        }
        for hashes in missing.chunks(MAX_TOKENS_IN_REMOVAL) {
            self.append(Action::RemoveTokens(TokenRemoval::new(hashes.to_vec()))).await?;
        }
        match hashes.difference(&self.removed_tokens()).count() {
            0 => note(format_args!("applied the later removals of {} tokens", missing.len())),
            left => note(format_args!("WARNING: the data has no room for {left} later removals of tokens")),
        }
        Ok(())
    }

    fn removed_tokens(&self) -> BTreeSet<TokenHash> {
        match self.machine.state().removed_tokens(&RemovedTokenQuery::new(0)) {
            Ok((_, Data::RemovedTokens(hashes))) => hashes.into_iter().collect(),
            _ => BTreeSet::new(),
        }
    }

    /// Applies `action` in a new log entry of a live feature level, without advancing the store's time.
    async fn append(&mut self, action: Action) -> anyhow::Result<()> {
        let applied = read_applied(&self.db)?;
        let last = applied.last_log_id.context("the state has no revision")?;
        let command = Command::new(CommandId::new(), KeyOrigin::Made, last.index, action);
        let commands = Commands::new(applied.state.clock.time_ms, vec![command]);
        let batch = Batch::encode(applied.state.level.max(Level::OLDEST_LIVE), &commands);
        let id = StoredLogId { index: last.index + 1, ..last };
        let entry = Entry::new(id.into(), EntryPayload::Normal(batch));
        match apply_until_failure(&mut self.machine, vec![entry]).await? {
            Some(failed) => {
                bail!("a later erasure or removal of a token needs a fixed program: {failed}; report this bug")
            }
            None => Ok(()),
        }
    }
}
