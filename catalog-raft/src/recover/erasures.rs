//! Finds the erasures that a recovered state lacks, so that a recovery does not bring erased customers back. It
//! searches the rest of the state's own history, and all histories that are connected to it by restores and rollbacks.
//! Removed tokens are found in the same way.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    path::Path,
};

use archive::{History, HistoryId};
use catalog_model::{
    OrderId, Revision,
    v2::{Action, MAX_ERASED_IDS, TokenHash},
};
use openraft::EntryPayload;
use server_kit::output::note;

use super::source::{Source, is_unusable};

/// The erasures and token removals that a recovery to an earlier state must not undo.
#[derive(Default)]
pub(super) struct Later {
    /// The ids of the erased orders, holds and waiting-list entries.
    pub erased: BTreeSet<OrderId>,
    pub removed_tokens: BTreeSet<TokenHash>,
}

/// Collects the erasures and token removals after `revision` in `history`, and in related histories. Base backups are
/// unpacked in `folder`.
pub(super) async fn beyond(
    source: &Source,
    all: &[History],
    history: &History,
    revision: Revision,
    folder: &Path,
) -> anyhow::Result<Later> {
    let mut later = Later::default();
    let mut own = history.clone();
    own.list_segments(&source.store, revision, None).await?;
    collect(source, &mut own, revision, revision, &mut later).await?;
    later.removed_tokens.extend(removed_in_gaps(source, &own, revision, folder).await?);
    let family = family(all, history.id);
    for other in all.iter().filter(|other| other.id != history.id) {
        // Without a base backup or a recorded parent, it is unknown whether the history belongs to this store.
        let is_orphan = other.bases.is_empty() && other.parent().is_none();
        if !is_orphan && !family.contains(&other.id) {
            continue;
        }
        note(format_args!("looking for erasures in history {}", other.id));
        let mut other = other.clone();
        other.list_segments(&source.store, 0, None).await?;
        if !is_orphan {
            let new_after = shared(all, history, other.id).max(other.origin().map_or(0, |it| it.erasures_after));
            collect(source, &mut other, 0, new_after, &mut later).await?;
            later.removed_tokens.extend(removed_in_gaps(source, &other, shared(all, history, other.id), folder).await?);
        } else if let Some(segment) = other.segments.iter().find(|segment| segment.name.has_erasure) {
            warn(other.id, segment.name.first, other.end());
        }
    }
    Ok(later)
}

/// If the log has a gap between `after` and the newest base backup, returns the removed tokens of that base, which
/// includes all earlier removals.
async fn removed_in_gaps(
    source: &Source,
    history: &History,
    after: Revision,
    folder: &Path,
) -> anyhow::Result<Vec<TokenHash>> {
    let Some(base) = history.bases.last().filter(|base| history.reach(after) < base.name.revision) else {
        return Ok(Vec::new());
    };
    note(format_args!("looking for removed tokens in the newest base of history {}", history.id));
    match source.base(&base.name, base.checksum, folder).await {
        Ok(file) => {
            let checked = snapshot_file::check_for_restore(File::open(&file)?)?;
            fs::remove_file(file)?;
            Ok(checked.removed_tokens)
        }
        Err(error) if is_unusable(&error) => {
            note(format_args!("{error:#}; its removed tokens are unknown, so check the tokens that the restore names"));
            Ok(Vec::new())
        }
        Err(error) => Err(error),
    }
}

/// The history `id` and all histories connected to it by parent links, including deleted histories.
fn family(all: &[History], id: HistoryId) -> BTreeSet<HistoryId> {
    let mut family = BTreeSet::from([id]);
    let links = || all.iter().filter_map(|history| Some([history.id, history.parent()?]));
    while let Some(link) = links().find(|[child, parent]| family.contains(child) != family.contains(parent)) {
        family.extend(link);
    }
    family
}

/// The revision up to which `history` contains the writes of `other`, or 0 if `other` is not an ancestor.
fn shared(all: &[History], history: &History, other: HistoryId) -> Revision {
    let line = std::iter::successors(Some(history), |child| all.iter().find(|it| Some(it.id) == child.parent()));
    let mut revision = Revision::MAX;
    for child in line.take(all.len()) {
        revision = revision.min(child.origin().map_or(0, |origin| origin.shared));
        if child.parent() == Some(other) {
            return revision;
        }
    }
    0
}

/// Adds the erasures and token removals after the revision `after` to `found`. Unreadable revisions after `new_after`
/// cause only a warning, because it must remain possible to recover the state before a damaged segment.
async fn collect(
    source: &Source,
    history: &mut History,
    after: Revision,
    new_after: Revision,
    found: &mut Later,
) -> anyhow::Result<()> {
    let end = history.end();
    let names = Vec::from_iter(history.segments.iter().map(|segment| segment.name));
    for name in names.iter().filter(|name| name.has_erasure && name.last > after) {
        let entries = match source.segment(name).await {
            Ok(segment) => segment.entries,
            Err(error) if is_unusable(&error) => {
                history.segments.retain(|segment| segment.name != *name);
                continue;
            }
            Err(error) => return Err(error),
        };
        for entry in entries.iter().filter(|entry| entry.log_id.index > after) {
            let EntryPayload::Normal(batch) = &entry.payload else { continue };
            for command in batch.decode()?.1.commands {
                match command.action {
                    Action::Erase(erasure) if erasure.ids.len() <= MAX_ERASED_IDS => found.erased.extend(erasure.ids),
                    Action::EraseAged(step) => found.erased.extend(step.orders.iter().map(|(_, id)| *id)),
                    Action::RemoveTokens(removal) => found.removed_tokens.extend(removal.hashes),
                    _ => {}
                }
            }
        }
    }
    let lost_end = Some((history.end().max(new_after) + 1, end)).filter(|(first, last)| first <= last);
    for (first, last) in history.missing_after(new_after).into_iter().chain(lost_end) {
        let mut later = history.bases.iter().filter(|base| base.name.revision >= last);
        if !later.any(|base| base.name.erased_at.is_some_and(|revision| revision < first)) {
            warn(history.id, first, last);
        }
    }
    Ok(())
}

fn warn(history: HistoryId, first: Revision, last: Revision) {
    note(format_args!(
        "WARNING: revisions {first} to {last} of history {history} cannot be searched for erasures, so erased customers may be \
         back. Repeat the erasures of that time after the restore, and the removals of tokens"
    ));
}
