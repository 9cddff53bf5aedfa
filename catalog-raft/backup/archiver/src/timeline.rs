//! Finds the archived history that the store continues, and starts a new history if all of the store's disks were
//! rolled back. Writes from before and after a rollback never mix, and both histories stay recoverable.

use std::{
    cell::{Cell, RefCell},
    ops::RangeInclusive,
};

use anyhow::{Context, bail, ensure};
use archive::{
    History, HistoryId, Note, Origin, Store, Tail, other_writer,
    wire::{Findings, Request, Response},
};
use catalog_model::Revision;
use catalog_net::client::{CatalogClient, ReplicaAddress};
use tokio::{
    sync::{Notify, SetOnce},
    time::Instant,
};

use super::{
    link::Link,
    shared::{Archiver, Progress, Session},
};

impl<'a> Session<'a> {
    /// Continues the latest history of `group` in the archive, or starts its first history. Two cases need `create`:
    /// starting again in a folder that once contained this store's history, and starting a restored store's history
    /// while another store writes to the archive.
    pub(crate) async fn open(archiver: &'a Archiver, group: HistoryId, create: bool) -> anyhow::Result<Self> {
        let Archiver { store, replicas, .. } = archiver;
        let all = History::all(store).await?;
        let ids = Vec::from_iter(all.iter().map(|history| history.id));
        let details = replicas.details(group);
        let id = group.latest_in(&ids).unwrap_or(group);
        if !ids.contains(&id) && store.is_folder() && !create {
            let url = store.to_string();
            let was_archived = details.iter().any(|(_, it)| it.archived.as_ref().is_some_and(|(to, _)| *to == url));
            ensure!(!was_archived && archiver.written.get() != Some(group), missing(store));
            ensure!(replicas.has_majority(group), "a new archive needs a majority of replicas: see catalogctl status");
        }
        if !ids.contains(&id)
            && !create
            && let Some((position, _)) = details.iter().find(|(_, details)| details.parent.is_some())
            && let Some(other) = other_writer(store, &all, Some(position.applied), replicas.clocks_ms(group).0).await?
        {
            bail!(
                "this store was restored, and another store has gone on archiving history {other} to {store}. If this one is a \
                 copy, give it another [archive]. If it replaces that store, stop that one and run catalogctl archive base --create"
            );
        }
        store.prepare(id).await?;
        archiver.written.set(Some(group));
        let mut history = History::with_bases(store, id).await?;
        // Include the segment that ends at the base's revision: it detects a rollback more reliably than the base does.
        history.list_segments(store, history.newest_base().saturating_sub(1), None).await?;
        let rolled_back_from = group.with_rollbacks().take_while(|other| *other != id).last();
        // Write the origin note even if the folder already exists, because the archiver that created it may have been
        // interrupted.
        if history.origin().is_none() && history.last_object() == 0 {
            if let Some(parent) = rolled_back_from {
                history.notes.push(note_rollback(archiver, group, parent).await?);
            } else if let Some(parent) = details.iter().find_map(|(_, details)| details.parent) {
                let shared = details.iter().map(|(_, details)| details.restored).max().unwrap_or(0);
                let parent = parent.latest_in(&ids).unwrap_or(parent);
                history.notes.push(note_origin(archiver, group, id, parent, shared).await?);
            }
        }
        let copied = match history.last_object() {
            0 => first_to_copy(archiver, group, history.origin())?,
            last => last,
        };
        let mut tail = Tail::default();
        tail.add(&history);
        Ok(Self {
            archiver,
            group,
            id,
            // Fall back on the derived parent, because the objects that record the parent may have been lost.
            parent: history.parent().or(rolled_back_from),
            warning: RefCell::new(replaced(&history, &all)),
            progress: Cell::new(Progress { copied, ..Progress::default() }),
            findings: RefCell::new(Findings { url: store.to_string(), ..Findings::default() }),
            tail: tail.into(),
            heartbeat: Cell::new(history.heartbeat()),
            needs_base: Notify::new(),
            needs_check: Notify::new(),
            is_over: SetOnce::new(),
        })
    }

    /// Fails unless the log of `replica` continues this history. If the store was rolled back, this starts the next
    /// history and ends the session.
    pub(crate) async fn confirm(&self, link: &mut Link, replica: &ReplicaAddress) -> anyhow::Result<()> {
        let began = Instant::now();
        let Archiver { store, replicas, .. } = self.archiver;
        // List the newest objects again, because another archiver may have copied more.
        let mut history = History::with_bases(store, self.id).await?;
        let end = self.tail.borrow().end;
        history.list_segments(store, end, None).await?;
        self.tail.borrow_mut().add(&history);
        let tail = self.tail.borrow().clone();
        if !is_rolled_back(&replicas.catalog, link, replica, self.group, &tail).await? {
            self.update(|progress| progress.confirmed_at = progress.confirmed_at.max(Some(began)));
            return Ok(());
        }
        // If the archive's disk is unmounted, the new history must not be created below its mount point.
        ensure!(!store.is_folder() || store.histories().await?.contains(&self.id), missing(store));
        store.prepare(self.id.after_rollback()).await?;
        note_rollback(self.archiver, self.group, self.id).await?;
        let _ = self.is_over.set(());
        bail!(
            "history {} has ended, because the store's disks were rolled back: see \
             docs/operator/runbooks.md#the-disks-were-rolled-back",
            self.id
        )
    }
}

/// Whether the store has different writes than the archive, or fewer. Fails if `replica` is too far behind to decide.
pub async fn is_rolled_back(
    catalog: &CatalogClient,
    link: &mut Link,
    replica: &ReplicaAddress,
    group: HistoryId,
    tail: &Tail,
) -> anyhow::Result<bool> {
    let (position, _) = link.position(catalog, replica).await?;
    ensure!(position.history == Some(group), "it has another history by now");
    if position.applied < tail.end {
        ensure!(
            link.read_index(catalog, replica).await? < tail.end,
            "the replica has yet to apply revision {}: wait until catalogctl status shows that it has caught up",
            tail.end
        );
        return Ok(true);
    }
    let request = |range: RangeInclusive<Revision>| Request::Times { first: *range.start(), last: *range.end() };
    let times = async |range| match link.ask(catalog, replica, request(range)).await? {
        Response::Times(times) => Ok(times),
        _ => bail!("the replica's log is changing, so it cannot be compared with the archive yet: wait, and try again"),
    };
    tail.differs(times).await
}

async fn note_rollback(archiver: &Archiver, group: HistoryId, parent: HistoryId) -> anyhow::Result<Note> {
    let id = parent.after_rollback();
    let details = archiver.replicas.details(group);
    let shared = details.iter().filter_map(|(_, it)| Some(it.archived.as_ref()?.1)).min().unwrap_or(0);
    archiver.warnings.warn(&id.to_string(), rolled_back(parent));
    note_origin(archiver, group, id, parent, shared).await
}

async fn note_origin(
    archiver: &Archiver,
    group: HistoryId,
    id: HistoryId,
    parent: HistoryId,
    shared: Revision,
) -> anyhow::Result<Note> {
    let details = archiver.replicas.details(group);
    let complete_logs = details.iter().filter(|(_, details)| details.purged_erasure <= shared);
    let erasures_after = complete_logs.map(|(position, _)| position.purged).max().unwrap_or(0).max(shared);
    let time_ms = archiver.replicas.clocks_ms(group).0;
    let note = Note::Origin(Origin { parent, shared, erasures_after, time_ms });
    archiver.store.note(id, note).await.map(|()| note)
}

/// The revision after which to start copying the log of a history that has no objects yet. A new store starts at the
/// replicas' current revision. A history with an `origin` starts as early as needed to include its erasures, which
/// recoveries of the other branches must apply.
fn first_to_copy(archiver: &Archiver, group: HistoryId, origin: Option<Origin>) -> anyhow::Result<Revision> {
    let responding = archiver.replicas.of(group);
    let applied = responding.first().context("no replica responds: see catalogctl status")?.1.applied;
    let purged = responding.iter().map(|(_, position)| position.purged).fold(applied, Revision::min);
    Ok(origin.map_or(applied, |origin| origin.erasures_after.clamp(purged, applied)))
}

/// Returns a warning if the store runs on a history from which another history was restored.
pub fn replaced(history: &History, all: &[History]) -> Option<String> {
    let new = all.iter().find(|other| other.parent() == Some(history.id) && !other.follows_rollback())?.id;
    Some(format!(
        "the store runs on history {}, although history {new} was restored from it: if old data folders were started by \
         mistake, stop them; otherwise delete that history from the archive",
        history.id
    ))
}

pub fn rolled_back(old: HistoryId) -> String {
    format!(
        "the store's disks were rolled back, so it lacks orders and erasures of history {old}: see \
         docs/operator/runbooks.md#the-disks-were-rolled-back"
    )
}

fn missing(store: &Store) -> String {
    format!(
        "{store} no longer has this store's archive: mount it, or begin again with catalogctl archive base --create"
    )
}
