//! Finds the erasures that came after a revision, so that going back does not bring erased customers back.

use std::collections::BTreeSet;

use archive::History;
use catalog_model::{
    OrderId, Revision,
    v2::{Action, MAX_ERASED_IDS},
};
use openraft::EntryPayload;
use server_kit::output::note;

use super::source::{Source, is_damage};

/// The orders, holds and places that were erased after `revision` of `history`, or in a history that was restored from it.
pub(super) async fn after(
    source: &Source,
    all: &[History],
    history: &History,
    revision: Revision,
) -> anyhow::Result<BTreeSet<OrderId>> {
    let mut ids = BTreeSet::new();
    collect(source, history, revision, &mut ids).await?;
    let mut family = vec![history.id];
    while let Some(child) =
        all.iter().find(|other| !family.contains(&other.id) && other.parent().is_some_and(|id| family.contains(&id)))
    {
        family.push(child.id);
        let mut child = child.clone();
        child.list_segments(&source.store, 0, None).await?;
        collect(source, &child, child.bases.first().map_or(0, |(base, _)| base.revision), &mut ids).await?;
    }
    Ok(ids)
}

/// Warns of what cannot be read. A recovery that has to stop before damage must still be possible.
async fn collect(
    source: &Source,
    history: &History,
    after: Revision,
    ids: &mut BTreeSet<OrderId>,
) -> anyhow::Result<()> {
    let mut unknown = history.missing_after(after);
    for name in history.segments.iter().filter(|segment| segment.has_erasure && segment.last > after) {
        let entries = match source.segment(name).await {
            Ok(segment) => segment.entries,
            Err(error) if is_damage(&error) => {
                unknown.push((name.first, name.last));
                continue;
            }
            Err(error) => return Err(error),
        };
        for entry in entries.iter().filter(|entry| entry.log_id.index > after) {
            let EntryPayload::Normal(batch) = &entry.payload else { continue };
            for command in batch.decode()?.1.commands {
                match command.action {
                    Action::Erase(erasure) if erasure.ids.len() <= MAX_ERASED_IDS => ids.extend(erasure.ids),
                    _ => {}
                }
            }
        }
    }
    for (first, last) in unknown {
        note(format_args!(
            "WARNING: revisions {first} to {last} of history {} are missing or damaged. Repeat the erasures of that time \
             after the restore",
            history.id
        ));
    }
    Ok(())
}
