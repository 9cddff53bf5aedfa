//! Compares a listing of the archive with the running store, to tell whether the newest state can be recovered.

use std::time::Duration;

use archive::{History, HistoryId, Keys, Store, Tail, Variables};
use archiver::{link::Link, timeline};
use catalog_model::Revision;
use catalog_net::client::{CatalogClient, ReplicaAddress};
use futures::future::join_all;
use tokio::time::{Instant, sleep, timeout};

/// Timeout for a request to a replica.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait for the archiver to upload the writes that were made before this command started.
const CATCH_UP: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(500);

/// The archive that `archive status` or `archive verify` inspects, and a client of its cluster if one is known.
pub(super) struct Subject {
    pub store: Store,
    /// The environment variables, such as bucket credentials, with which the archive was opened.
    pub variables: Variables,
    /// Identifies the public keys to which the layout encrypts the archive. `None` if there is no layout.
    pub keys: Option<Keys>,
    pub catalog: Option<CatalogClient>,
}

pub(super) struct Survey {
    /// All histories in the archive. Log segments are listed only for the current history, from its newest usable base
    /// on.
    pub all: Vec<History>,
    /// The index in `all` of the history that is being inspected.
    pub current: Option<usize>,
    /// The running store's history and revision when the survey began. `None` if no replica responds.
    pub running: Option<(HistoryId, Revision)>,
    /// Why the newest state cannot be recovered, or `None` if it can.
    pub problem: Option<String>,
}

impl Subject {
    /// Lists the archive, and checks whether one history can be recovered up to its newest state. That history is the
    /// one whose id starts with `wanted`, or else the running store's, or else the one archived last.
    pub async fn survey(&self, wanted: Option<&str>) -> anyhow::Result<Survey> {
        let store = &self.store;
        let replica = self.most_advanced().await;
        let mut all = History::all(store).await?;
        let ids = Vec::from_iter(all.iter().map(|history| history.id));
        let running = replica.as_ref().map(|(_, group, applied)| (group.latest_in(&ids).unwrap_or(*group), *applied));
        let current = match (wanted, running) {
            (Some(start), _) => {
                let found = Vec::from_iter((0..ids.len()).filter(|at| ids[*at].to_string().starts_with(start)));
                anyhow::ensure!(
                    found.len() == 1,
                    "--history {start} must match exactly one id in catalogctl archive status"
                );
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
        let own = if running.is_some_and(|(id, _)| id == history.id) { replica } else { None };
        let problem = match &own {
            Some((replica, group, _)) if self.is_rolled_back(replica, *group, history).await => {
                Some(timeline::rolled_back(history.id))
            }
            _ => self.shortfall(history, own.map_or(0, |(.., applied)| applied)).await?,
        };
        Ok(Survey { all, current, running, problem })
    }

    /// Returns why `history` cannot be recovered up to both its own end and `revision`, or `None` if it can. Waits
    /// briefly for the archiver to catch up.
    async fn shortfall(&self, history: &mut History, revision: Revision) -> anyhow::Result<Option<String>> {
        let began = Instant::now();
        while history.last_object() < revision && began.elapsed() < CATCH_UP {
            sleep(POLL).await;
            history.list_segments(&self.store, history.last_object(), None).await?;
        }
        Ok(shortfall(&history.usable(self.keys), history.end().max(revision)))
    }

    /// Returns the replica with the highest revision among those that have the most common history, together with that
    /// history and revision.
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

    /// Whether `replica` has lost writes that the archive has, because its disk was rolled back. Returns false if the
    /// check fails or times out.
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

/// Returns why the `usable` objects cannot recover revision `end`, or `None` if they can.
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
