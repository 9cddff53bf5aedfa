//! The archiver's view of the replicas. It polls each replica, reporting the archive's progress and receiving the
//! replica's position. A hung replica does not delay the polling of the others.

use std::{
    cell::{Cell, RefCell},
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    time::{Duration, UNIX_EPOCH},
};

use archive::{
    HistoryId, Store,
    wire::{Details, Findings, Position, Standing, Ticket},
};
use catalog_model::{NodeId, Revision};
use catalog_net::client::{CatalogClient, ReplicaAddress};
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::{
    sync::Notify,
    time::{Instant, sleep, timeout},
};

use super::{link::Link, warnings::Warnings};

/// The interval between two requests for a replica's position.
pub(crate) const POLL: Duration = Duration::from_millis(200);
/// A replica is ignored once its last reported position is older than this.
const FRESH: Duration = Duration::from_secs(1);
/// How long a replica may lack a history before a warning is logged. A new store has no history until its first write.
const FOUNDING_TIMEOUT: Duration = Duration::from_secs(30);

/// A replica's last response to a poll, and when the response arrived.
type Heard = (Position, Details, Instant);

/// The polled state of all members of the Raft group, and the status that the archiver reports to them.
pub(crate) struct Replicas {
    /// The client of the Raft group. It also discovers replicas that have replaced those in the layout.
    pub catalog: CatalogClient,
    /// This archiver's position in the queue of archivers, if several take turns.
    pub ticket: Cell<Option<Ticket>>,
    /// The result of this archiver's last check of its access to the archive, and when that check began.
    pub standing: RefCell<Option<(Standing, Option<Instant>)>>,
    pub needs_access_check: Notify,
    positions: RefCell<BTreeMap<NodeId, Heard>>,
    report: RefCell<Option<Report>>,
    /// When a replica last responded for the first time on a new connection.
    pub connected_at: Cell<Option<Instant>>,
}

/// The archive's progress and health, as reported to the replicas.
#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub group: HistoryId,
    pub recoverable: Revision,
    pub findings: Findings,
    /// When the last full check of the archive began.
    pub checked_at: Option<Instant>,
    /// When the last successful check began that the store was not rolled back.
    pub confirmed_at: Option<Instant>,
}

impl Replicas {
    pub fn new(catalog: CatalogClient) -> Self {
        Self {
            catalog,
            ticket: Cell::default(),
            standing: RefCell::default(),
            needs_access_check: Notify::new(),
            positions: RefCell::default(),
            report: RefCell::default(),
            connected_at: Cell::default(),
        }
    }

    /// Sets the report that is sent to the replicas with each following poll.
    pub fn report(&self, report: Report) {
        self.report.replace(Some(report));
    }

    pub fn stop_reporting(&self) {
        self.report.take();
    }

    /// Reports `error` to the replicas, and that no revision is known to be recoverable.
    pub fn report_failure(&self, group: HistoryId, store: &Store, error: &anyhow::Error) {
        let before = self.report.take().filter(|report| report.group == group).map(|report| report.findings);
        let findings =
            Findings { url: store.to_string(), problem: Some(format!("{error:#}")), ..before.unwrap_or_default() };
        self.report(Report { group, recoverable: 0, findings, checked_at: None, confirmed_at: None });
    }

    /// The positions and details of the responding replicas that belong to this history.
    pub fn details(&self, history: HistoryId) -> Vec<(Position, Details)> {
        let known = self.of(history).into_iter();
        known.filter_map(|(replica, at)| Some((at, self.positions.borrow().get(&replica.id)?.1.clone()))).collect()
    }

    /// The earliest and the latest time among the clocks of this machine and of the replicas. No single wrong clock can
    /// make the first value too late, or the second value too early.
    pub fn clocks_ms(&self, history: HistoryId) -> (u64, u64) {
        let own = own_clock_ms();
        let theirs = self.details(history);
        theirs.iter().fold((own, own), |(min, max), (_, details)| (min.min(details.now_ms), max.max(details.now_ms)))
    }

    pub fn has_majority(&self, history: HistoryId) -> bool {
        self.of(history).len() * 2 > self.catalog.replicas().count()
    }

    /// The responding replicas that belong to this history, sorted by applied revision, the highest first.
    pub fn of(&self, history: HistoryId) -> Vec<(ReplicaAddress, Position)> {
        let known = self.catalog.replicas().filter_map(|replica| Some((replica.clone(), self.position(replica.id)?)));
        let mut found = Vec::from_iter(known.filter(|(_, position)| position.history == Some(history)));
        found.sort_by_key(|(_, position)| Reverse(position.applied));
        found
    }

    /// The history that most responding replicas belong to. They can disagree after a restore, if a replica still has
    /// its old data folder.
    pub fn history(&self) -> Option<HistoryId> {
        let histories = self.catalog.replicas().filter_map(|replica| self.position(replica.id)?.history);
        histories.max_by_key(|history| (self.of(*history).len(), *history))
    }

    /// A replica's position, or `None` if the replica has not reported it recently.
    pub fn position(&self, id: NodeId) -> Option<Position> {
        self.positions.borrow().get(&id).filter(|(.., at)| at.elapsed() < FRESH).map(|(position, ..)| *position)
    }

    /// Polls all replicas to keep their positions up to date. Never returns.
    pub async fn poll(&self, warnings: &Warnings) {
        let mut polled = BTreeSet::new();
        let mut polls = FuturesUnordered::new();
        loop {
            let new = self.catalog.replicas().filter(|replica| polled.insert(replica.id));
            polls.extend(new.map(|replica| self.poll_one(replica.id, warnings)));
            if let Ok(Some(id)) = timeout(FRESH, polls.next()).await {
                polled.remove(&id);
            } else if polls.is_empty() {
                sleep(FRESH).await;
            }
        }
    }

    /// The report to send on a connection that was opened at `connected_at`. The replica may have been rolled back
    /// before that time. Until a rollback is ruled out, only problems are reported, and no progress.
    fn report_for(&self, connected_at: Option<Instant>) -> Option<(HistoryId, Revision, Findings)> {
        let Report { group, recoverable, mut findings, checked_at, confirmed_at } = self.report.borrow().clone()?;
        findings.checked_ms_ago = checked_at.map(|at| at.elapsed().as_millis() as u64);
        if connected_at.is_some() && confirmed_at >= connected_at {
            return Some((group, recoverable, findings));
        }
        findings.problem.is_some().then_some((group, 0, findings))
    }

    /// Polls one replica until it is no longer a member of the Raft group, and then returns its id.
    async fn poll_one(&self, id: NodeId, warnings: &Warnings) -> NodeId {
        let mut link = Link::default();
        let began = Instant::now();
        let mut connected_at = None;
        let mut checks_before = 0;
        while let Some(replica) = self.catalog.replicas().find(|replica| replica.id == id) {
            let name = &replica.name;
            let report = self.report_for(connected_at);
            let standing = self.standing.borrow().clone().map(|(standing, began)| Standing {
                checked_ms_ago: began.map(|at| at.elapsed().as_millis() as u64),
                ..standing
            });
            let trouble = match link.report(&self.catalog, replica, report, self.ticket.get(), standing).await {
                Ok((position, details, checks)) => {
                    if std::mem::replace(&mut checks_before, checks) != checks {
                        self.needs_access_check.notify_one();
                    }
                    if connected_at.is_none() {
                        connected_at = Some(Instant::now());
                        self.connected_at.set(connected_at);
                    }
                    self.positions.borrow_mut().insert(id, (position, details, Instant::now()));
                    if !position.keeps_log {
                        Some(
                            "its layout has no [archive], so it purges unarchived log: add the table and restart it"
                                .into(),
                        )
                    } else if position.history.is_none() && began.elapsed() > FOUNDING_TIMEOUT {
                        Some("its group does not serve yet: see catalogctl status".to_owned())
                    } else {
                        None
                    }
                }
                Err(error) => {
                    connected_at = None;
                    self.positions.borrow_mut().remove(&id);
                    Some(format!("{error:#}"))
                }
            };
            match trouble {
                Some(why) => warnings.warn(name, format_args!("{name}: {why}")),
                None if warnings.clear(name) => tracing::info!("{name} responds"),
                None => {}
            }
            sleep(POLL).await;
        }
        id
    }
}

/// This machine's clock, in milliseconds since the Unix epoch.
pub fn own_clock_ms() -> u64 {
    UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as u64)
}
