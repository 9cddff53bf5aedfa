//! Compares a listing of the archive with the running store, to tell whether the newest state can be recovered.

use std::time::Duration;

use archive::{History, HistoryId, Keys, Store, Tail, Variables};
use archiver::{link::Link, timeline};
use catalog_model::Revision;
use catalog_net::client::{CatalogClient, ReplicaAddress};
use futures::future::join_all;
use tokio::time::{Instant, sleep, timeout};

/// How long a replica may take to respond.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How long the archiver may take for the writes that came before the command.
const CATCH_UP: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(500);

/// The archive that is looked at.
pub(super) struct Subject {
    pub store: Store,
    /// Those with which the store was opened.
    pub variables: Variables,
    /// The recipients, if there is a layout.
    pub keys: Option<Keys>,
    pub catalog: Option<CatalogClient>,
}

pub(super) struct Survey {
    /// Only the current one has segments, from its newest usable base on.
    pub all: Vec<History>,
    /// The position in `all` of the history that matters.
    pub current: Option<usize>,
    /// The history and the revision of the store when the survey began, if a replica responds.
    pub running: Option<(HistoryId, Revision)>,
    /// Why the newest state cannot be recovered.
    pub problem: Option<String>,
}

impl Subject {
    /// Looks at the history whose id begins with `wanted`; by default at the store's, or else at the one that was archived last.
    pub async fn survey(&self, wanted: Option<&str>) -> anyhow::Result<Survey> {
        let store = &self.store;
        let replica = self.most_advanced().await;
        let mut all = History::all(store).await?;
        let ids = Vec::from_iter(all.iter().map(|history| history.id));
        let running = replica.as_ref().map(|(_, group, applied)| (group.latest_in(&ids).unwrap_or(*group), *applied));
        let current = match (wanted, running) {
            (Some(start), _) => {
                let found = Vec::from_iter((0..ids.len()).filter(|at| ids[*at].to_string().starts_with(start)));
                anyhow::ensure!(found.len() == 1, "--history {start} does not name one history: see archive status");
                Some(found[0])
            }
            (None, Some((id, _))) => ids.iter().position(|other| *other == id),
            (None, None) => (0..all.len()).max_by_key(|at| last_archived_ms(&all[*at])),
        };
        let Some(history) = current.map(|at| &mut all[at]) else {
            let problem = format!("{store} has nothing of this store: start catalogctl archive run, or see its log");
            return Ok(Survey { all, current, running, problem: Some(problem) });
        };
        history.list_segments(store, history.usable(self.keys).newest_base().saturating_sub(1), None).await?;
        let own = replica.filter(|_| running.is_some_and(|(id, _)| id == history.id));
        let problem = match &own {
            Some((replica, group, _)) if self.is_rolled_back(replica, *group, history).await => {
                Some(timeline::rolled_back(history.id))
            }
            _ => self.shortfall(history, own.map_or(0, |(.., applied)| applied)).await?,
        };
        Ok(Survey { all, current, running, problem })
    }

    /// What `history` lacks to recover its own end and `revision`.
    async fn shortfall(&self, history: &mut History, revision: Revision) -> anyhow::Result<Option<String>> {
        let began = Instant::now();
        while history.last_object() < revision && began.elapsed() < CATCH_UP {
            sleep(POLL).await;
            history.list_segments(&self.store, history.last_object(), None).await?;
        }
        Ok(shortfall(&history.usable(self.keys), history.end().max(revision)))
    }

    /// The most advanced replica of the history that most have, with that history and its revision.
    async fn most_advanced(&self) -> Option<(ReplicaAddress, HistoryId, Revision)> {
        let catalog = self.catalog.as_ref()?;
        let positions = catalog.replicas().map(|replica| async move {
            let (position, _) = timeout(TIMEOUT, Link::default().position(catalog, replica)).await.ok()?.ok()?;
            Some((replica.clone(), position.history?, position.applied))
        });
        let all = Vec::from_iter(join_all(positions).await.into_iter().flatten());
        let count = |group| all.iter().filter(|(_, other, _)| *other == group).count();
        all.iter().max_by_key(|(_, group, applied)| (count(*group), *applied)).cloned()
    }

    /// False if the replica cannot tell.
    async fn is_rolled_back(&self, replica: &ReplicaAddress, group: HistoryId, history: &History) -> bool {
        let Some(catalog) = &self.catalog else { return false };
        let mut tail = Tail::default();
        let mut link = Link::default();
        tail.add(history);
        matches!(
            timeout(TIMEOUT, timeline::is_rolled_back(catalog, &mut link, replica, group, &tail)).await,
            Ok(Ok(true))
        )
    }
}

/// What keeps the `usable` objects from giving revision `end`.
pub(super) fn shortfall(usable: &History, end: Revision) -> Option<String> {
    let id = usable.id;
    let reached = usable.recoverable();
    if usable.bases.is_empty() {
        return Some(format!("history {id} has no sound base for today's recipients: run catalogctl archive base"));
    }
    (reached < end).then(|| {
        format!(
            "history {id} can be recovered only up to revision {reached} of {end}: start catalogctl archive run, or see its log"
        )
    })
}

fn last_archived_ms(history: &History) -> Option<u64> {
    history.heartbeat().map(|heartbeat| heartbeat.time_ms).or(history.bases.last().map(|base| base.uploaded_ms()))
}
