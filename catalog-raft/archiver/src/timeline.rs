//! Finds the history that the store continues, and begins a new one if all its disks were rolled back. Two timelines never mix,
//! and both stay recoverable.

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
    /// Continues the latest history of `group` in the archive, or begins its first. Only `create` begins one in a folder
    /// that once had the store's history, or a restored store's beside another store's.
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
            ensure!(replicas.has_majority(group), "a new archive waits for most replicas: see catalogctl status");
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
        // The segment that ends with the base tells more about the timeline than the base does.
        history.list_segments(store, history.newest_base().saturating_sub(1), None).await?;
        let rolled_back_from = group.with_rollbacks().take_while(|other| *other != id).last();
        // Also if the folder exists: whoever made it may have been interrupted.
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
            // The objects that name it may have been lost.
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

    /// Fails unless `replica` continues this history. If the store was rolled back, that ends the session.
    pub(crate) async fn confirm(&self, link: &mut Link, replica: &ReplicaAddress) -> anyhow::Result<()> {
        let (began, Archiver { store, replicas, .. }) = (Instant::now(), self.archiver);
        // Another archiver may have gone further.
        let mut history = History::with_bases(store, self.id).await?;
        let end = self.tail.borrow().end;
        history.list_segments(store, end, None).await?;
        self.tail.borrow_mut().add(&history);
        let tail = self.tail.borrow().clone();
        if !is_rolled_back(&replicas.catalog, link, replica, self.group, &tail).await? {
            self.update(|progress| progress.confirmed_at = progress.confirmed_at.max(Some(began)));
            return Ok(());
        }
        // Otherwise the new history would go below the mount point of a disk that is gone.
        ensure!(!store.is_folder() || store.histories().await?.contains(&self.id), missing(store));
        store.prepare(self.id.after_rollback()).await?;
        note_rollback(self.archiver, self.group, self.id).await?;
        let _ = self.is_over.set(());
        bail!("history {} has ended", self.id)
    }
}

/// Whether the store has other writes than the archive, or fewer. Fails if `replica` cannot tell yet. One of version 1.1.0 never
/// can, and is trusted.
pub async fn is_rolled_back(
    catalog: &CatalogClient,
    link: &mut Link,
    replica: &ReplicaAddress,
    group: HistoryId,
    tail: &Tail,
) -> anyhow::Result<bool> {
    let (position, details) = link.position(catalog, replica).await?;
    ensure!(position.history == Some(group), "it has another history by now");
    if details.is_none() {
        return Ok(false);
    }
    if position.applied < tail.end {
        ensure!(link.read_index(catalog, replica).await? < tail.end, "it has yet to apply revision {}", tail.end);
        return Ok(true);
    }
    let times = async |range: RangeInclusive<Revision>| match link
        .ask(catalog, replica, Request::Times { first: *range.start(), last: *range.end() })
        .await?
    {
        Response::Times(times) => Ok(times),
        _ => bail!("its log is changing"),
    };
    tail.differs(times).await
}

async fn note_rollback(archiver: &Archiver, group: HistoryId, parent: HistoryId) -> anyhow::Result<Note> {
    let id = parent.after_rollback();
    let details = archiver.replicas.details(group);
    let shared = details.iter().filter_map(|(_, it)| Some(it.archived.as_ref()?.1)).min().unwrap_or(0);
    archiver.log.warn(&id.to_string(), rolled_back(parent));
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

/// A new history's log is copied from the replicas' revision on. That of a branch is copied whole, because recoveries of the
/// other branches need its erasures.
fn first_to_copy(archiver: &Archiver, group: HistoryId, origin: Option<Origin>) -> anyhow::Result<Revision> {
    let responding = archiver.replicas.of(group);
    let applied = responding.first().context("no replica responds")?.1.applied;
    let purged = responding.iter().map(|(_, position)| position.purged).fold(applied, Revision::min);
    Ok(origin.map_or(applied, |origin| origin.erasures_after.clamp(purged, applied)))
}

/// Warns if the store is on a history from which another one was restored.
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
        "the store's disks were rolled back, so it lacks orders and erasures of history {old}: see \"After a rollback\" in \
         docs/operations/archive.md"
    )
}

fn missing(store: &Store) -> String {
    format!(
        "{store} no longer has this store's archive: mount it, or begin again with catalogctl archive base --create"
    )
}
