//! A state machine without a group, which begins with a base and applies archived entries.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use archive::SegmentName;
use catalog_model::{
    CommandId, KeyOrigin, OrderId, Revision,
    v2::{Action, Command, Erasure, MAX_ERASED_IDS},
};
use catalog_rules::Level;
use futures::{StreamExt, stream};
use openraft::{EntryPayload, entry::RaftEntry, storage::RaftStateMachine};
use server_kit::{output::note, text::grouped};

use super::source::{Entries, Source, with_advice};
use crate::{
    disk::{
        Db,
        codec::StoredLogId,
        keys::{CF_STATE, STATE_INSTALLING},
    },
    raft::{Batch, Commands, Entry},
    state::{SNAPSHOTS, StateMachine, read_applied},
};

/// Segments that are downloaded at the same time. A quiet day has thousands of small ones.
const DOWNLOADS: usize = 32;
/// Between two lines of progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

pub(super) struct Replay {
    pub machine: StateMachine,
    db: Db,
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
        Ok(Self { machine: StateMachine::open(db.clone()).context("the base cannot be loaded")?, db })
    }

    pub fn revision(&self) -> Revision {
        self.machine.state().applied()
    }

    /// The time of the last write; 0 if it is unknown.
    pub fn time_ms(&self) -> u64 {
        read_applied(&self.db).map_or(0, |applied| applied.state.clock.time_ms)
    }

    /// Applies the entries of `chain` up to `target`, and compares each state hash that the segments have.
    pub async fn apply(&mut self, source: &Source, chain: &[SegmentName], target: Revision) -> anyhow::Result<()> {
        let (base, began) = (self.revision(), Instant::now());
        let (mut verified, mut reported) = (base, began);
        let mut segments = stream::iter(chain).map(|name| source.segment(name)).buffered(DOWNLOADS);
        for name in chain {
            let revision = self.revision();
            let segment = segments.next().await.context("a segment was not read")?;
            let Entries { mut entries, state_hash } = segment.map_err(|error| with_advice(error, revision))?;
            entries.retain(|entry| (revision + 1..=target).contains(&entry.log_id.index));
            self.apply_entries(entries).await?;
            let (revision, hash) = self.machine.state().hash();
            if let Some(expected) = state_hash.filter(|_| revision == name.last) {
                ensure!(
                    hash == expected,
                    "the state at revision {revision} differs from the one that the replicas had: recover what is before \
                     that with --until {verified}"
                );
                verified = revision;
            }
            if reported.elapsed() >= PROGRESS_EVERY {
                note(format_args!("applied {} of {} entries", grouped(revision - base), grouped(target - base)));
                reported = Instant::now();
            }
        }
        ensure!(self.revision() == target, "the segments end at revision {}, before {target}", self.revision());
        note(format_args!("applied {} entries in {:.2} s", grouped(target - base), began.elapsed().as_secs_f64()));
        Ok(())
    }

    /// Erases these orders, holds and places, in entries of their own. No time passes in them.
    pub async fn erase(&mut self, ids: BTreeSet<OrderId>) -> anyhow::Result<()> {
        let ids = Vec::from_iter(ids);
        for ids in ids.chunks(MAX_ERASED_IDS) {
            let applied = read_applied(&self.db)?;
            let last = applied.last_log_id.context("the state has no revision")?;
            let action = Action::Erase(Erasure::new(ids.to_vec()));
            let command = Command::new(CommandId::new(), KeyOrigin::Made, last.index, action);
            let commands = Commands::new(applied.state.clock.time_ms, vec![command]);
            let batch = Batch::encode(applied.state.level.max(Level::Six), &commands);
            let id = StoredLogId { index: last.index + 1, ..last };
            self.apply_entries(vec![Entry::new(id.into(), EntryPayload::Normal(batch))]).await?;
            ensure!(self.machine.state().erased_at() == id.index, "a later erasure could not be applied");
        }
        if !ids.is_empty() {
            note(format_args!("applied the later erasures of {} orders and holds", grouped(ids.len() as u64)));
        }
        Ok(())
    }

    async fn apply_entries(&mut self, entries: Vec<Entry>) -> anyhow::Result<()> {
        Ok(self.machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await?)
    }
}
