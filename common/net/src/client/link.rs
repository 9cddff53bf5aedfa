//! The client's link to one replica: its connection, which is opened on demand, and whether the replica is live.

use std::{
    io,
    sync::{
        Arc, Mutex, MutexGuard, OnceLock, PoisonError,
        atomic::{AtomicBool, AtomicU8, Ordering},
    },
    time::Duration,
};

use catalog_model::{NodeId, protocol::Status};
use tokio::{sync::watch, time::Instant};

use super::{connection::Connection, group::Group, options::ReplicaAddress};
use crate::{
    Transport,
    backoff::Backoff,
    frame::{Connected, Hello, connect_for_level},
    is_certificate_error,
    round_trips::RoundTrips,
};

/// How long connecting may take, including the handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after the first failed attempt to connect. It doubles with each further failure.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// A replica that has sent nothing for this long is used only if no other replica is responsive. The status checks are
/// more frequent than this.
const RESPONSIVE_WITHIN: Duration = Duration::from_millis(400);
/// A link counts as cut after this long without any data, which means that two status checks got no response.
const CUT_AFTER: Duration = Duration::from_millis(600);
/// How long a replica is not used as a relay to a leader after it has failed to reach that leader.
const RELAY_PAUSE: Duration = Duration::from_millis(500);
/// The longest pause between two attempts to connect, before jitter is added.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// The replica could not be reached, so it has not received the request.
///
/// The reason has two lines if the replica refused the connection that way. The first line goes into request errors,
/// which buyers see, and the second line is for operators.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{}", .0.lines().next().unwrap_or_default())]
pub(super) struct NotReached(pub(super) Arc<str>);

#[derive(Debug)]
pub(super) struct ReplicaLink {
    pub(super) replica: ReplicaAddress,
    hello: Hello,
    transport: Transport,
    group: Arc<Group>,
    state: watch::Sender<State>,
    liveness: AtomicU8,
    /// Why the last exchange failed. Only valid while the replica is not live.
    why_down: Mutex<Arc<str>>,
    /// Whether a certificate error or a refused handshake has been logged since the replica was last reachable.
    has_logged_refusal: AtomicBool,
    /// The last status, and when it arrived.
    last_status: Mutex<Option<(Instant, Status)>>,
    client_address: OnceLock<String>,
    /// Whether the replica is the leader although its log lacks committed entries.
    has_lost_entries: AtomicBool,
    is_lagging: AtomicBool,
    round_trips: Mutex<RoundTrips>,
    /// The last leader that this replica failed to relay a request to, and the time of that failure.
    relay_failure: Mutex<Option<(NodeId, Instant)>>,
}

#[derive(Debug)]
enum State {
    /// Not connected. Until the time `until`, requests fail immediately with the reason `why`.
    Down {
        until: Instant,
        failures: u32,
        why: Arc<str>,
    },
    Connecting {
        failures: u32,
    },
    Up(Arc<Connection>),
}

const NEVER_TRIED: u8 = 0;
const LIVE: u8 = 1;
const DOWN: u8 = 2;

impl ReplicaLink {
    pub(super) fn new(replica: ReplicaAddress, hello: Hello, transport: Transport, group: Arc<Group>) -> Self {
        let state = State::Down { until: Instant::now(), failures: 0, why: "never tried".into() };
        Self {
            replica,
            hello,
            transport,
            group,
            state: watch::Sender::new(state),
            liveness: AtomicU8::new(NEVER_TRIED),
            why_down: Mutex::new("not checked yet".into()),
            has_logged_refusal: AtomicBool::new(false),
            last_status: Mutex::new(None),
            client_address: OnceLock::new(),
            has_lost_entries: AtomicBool::new(false),
            is_lagging: AtomicBool::new(false),
            round_trips: Mutex::default(),
            relay_failure: Mutex::default(),
        }
    }

    /// Returns the connection to the replica, and connects first if necessary. Fails immediately during the backoff
    /// after a failed attempt.
    pub(super) async fn open(self: &Arc<Self>) -> Result<Arc<Connection>, NotReached> {
        if let Some(immediate_result) = self.state.borrow().immediate_result() {
            return immediate_result;
        }
        let mut state = self.state.subscribe();
        self.start_connecting();
        let ended = state.wait_for(|state| !matches!(state, State::Connecting { .. })).await;
        match ended.as_deref() {
            Ok(State::Up(connection)) => Ok(connection.clone()),
            Ok(State::Down { why, .. }) => Err(NotReached(why.clone())),
            // This cannot happen: the sender lives as long as `self`, and the attempt has ended.
            Ok(State::Connecting { .. }) | Err(_) => Err(NotReached("not connected".into())),
        }
    }

    /// The connection, if there is one.
    pub(super) fn opened(&self) -> Option<Arc<Connection>> {
        match &*self.state.borrow() {
            State::Up(connection) => Some(connection.clone()),
            _ => None,
        }
    }

    /// Whether the replica is connected and has sent data recently.
    pub(super) fn is_responsive(&self) -> bool {
        matches!(&*self.state.borrow(), State::Up(connection) if connection.silence() < RESPONSIVE_WITHIN)
    }

    /// Whether the replica is unreachable: its connection has gone silent, or the last attempt to reach it failed. A
    /// link that is only slow does not count as cut.
    pub(super) fn is_cut(&self) -> bool {
        match &*self.state.borrow() {
            State::Up(connection) => connection.silence() > CUT_AFTER,
            _ => self.liveness.load(Ordering::Relaxed) == DOWN,
        }
    }

    /// Whether this replica can relay a request to `leader`: it is reachable, follows that leader,
    /// and has not recently failed to reach it.
    pub(super) fn may_relay_to(&self, leader: NodeId) -> bool {
        if self.is_cut() || self.opened().is_none() {
            return false;
        }
        let failure = *self.relay_failure.lock().unwrap_or_else(PoisonError::into_inner);
        let status = self.last_status.lock().unwrap_or_else(PoisonError::into_inner);
        status.as_ref().is_some_and(|(_, status)| status.leader == Some(leader))
            && failure.is_none_or(|(unreached, at)| unreached != leader || at.elapsed() >= RELAY_PAUSE)
    }

    pub(super) fn set_relay_failed(&self, leader: NodeId) {
        *self.relay_failure.lock().unwrap_or_else(PoisonError::into_inner) = Some((leader, Instant::now()));
    }

    pub(super) fn is_live(&self) -> bool {
        self.liveness.load(Ordering::Relaxed) == LIVE
    }

    pub(super) fn set_live(&self) {
        if self.liveness.swap(LIVE, Ordering::Relaxed) != LIVE {
            self.has_logged_refusal.store(false, Ordering::Relaxed);
            tracing::info!("{} is up", self.replica.name);
        }
    }

    /// Whether the replica is the leader although its log lacks committed entries. Such a leader must not receive
    /// commands.
    pub(super) fn has_lost_entries(&self) -> bool {
        self.has_lost_entries.load(Ordering::Relaxed)
    }

    pub(super) fn set_lost_entries(&self, has_lost_entries: bool) {
        self.has_lost_entries.store(has_lost_entries, Ordering::Relaxed);
    }

    pub(super) fn is_lagging(&self) -> bool {
        self.is_lagging.load(Ordering::Relaxed)
    }

    pub(super) fn set_lagging(&self, is_lagging: bool) {
        self.is_lagging.store(is_lagging, Ordering::Relaxed);
    }

    pub(super) fn round_trips(&self) -> MutexGuard<'_, RoundTrips> {
        self.round_trips.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Why the last exchange with the replica failed; `None` while the replica is reachable.
    pub(super) fn why_down(&self) -> Option<Arc<str>> {
        (!self.is_live()).then(|| self.why_down.lock().unwrap_or_else(PoisonError::into_inner).clone())
    }

    pub(super) fn set_down(&self, why: &str) {
        let why = why.split_once('\n').map_or(why, |(_, for_operators)| for_operators);
        *self.why_down.lock().unwrap_or_else(PoisonError::into_inner) = why.into();
        if self.liveness.swap(DOWN, Ordering::Relaxed) != DOWN {
            tracing::info!("{} is down: {why}", self.replica.name);
        }
    }

    pub(super) fn last_status(&self) -> Option<Status> {
        Some(self.last_status.lock().unwrap_or_else(PoisonError::into_inner).as_ref()?.1.clone())
    }

    /// The age of the last status.
    pub(super) fn status_age(&self) -> Option<Duration> {
        Some(self.last_status.lock().unwrap_or_else(PoisonError::into_inner).as_ref()?.0.elapsed())
    }

    pub(super) fn set_last_status(&self, status: Status) {
        *self.last_status.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), status));
    }

    /// The `host:port` at which the replica serves HTTP clients, if the replica has reported it.
    pub(super) fn client_address(&self) -> Option<&str> {
        self.client_address.get().map(String::as_str)
    }

    pub(super) fn set_client_address(&self, address: &str) {
        // Keep the first value: a replica never changes its client address while it runs.
        let _known = self.client_address.set(address.to_owned());
    }

    /// Closes the connection, because the replica has left the group.
    pub(super) fn retire(&self) {
        self.set_failed("it has left the group");
    }

    /// Starts connecting in a separate task, so that the attempt continues if the caller is cancelled.
    fn start_connecting(self: &Arc<Self>) {
        let started = self.state.send_if_modified(|state| match state {
            State::Down { failures, .. } => {
                *state = State::Connecting { failures: *failures };
                true
            }
            _ => false,
        });
        if started {
            let link = self.clone();
            tokio::spawn(async move {
                let attempt =
                    match connect_for_level(&link.transport, &link.replica.address, &link.hello, CONNECT_TIMEOUT).await
                    {
                        Ok((connected, level)) => link.group.admit(connected).await.map(|connected| (connected, level)),
                        Err(error) => Err(error),
                    };
                link.set_connected(attempt);
            });
        }
    }

    fn set_connected(self: &Arc<Self>, attempt: io::Result<(Connected, u8)>) {
        match attempt {
            Ok((connected, level)) => {
                let link = Arc::downgrade(self);
                let on_end = move |why: &str| {
                    if let Some(link) = link.upgrade() {
                        link.set_failed(why);
                    }
                };
                // Starts the connection under the lock, so that its end cannot be recorded before its start.
                self.state
                    .send_modify(|state| *state = State::Up(Arc::new(Connection::start(connected, level, on_end))));
                self.set_live();
            }
            Err(error) => {
                let was_down = self.liveness.load(Ordering::Relaxed) == DOWN;
                self.set_failed(&error.to_string());
                // Log a refusal even if the replica was already down, because only an operator can fix it.
                let is_refusal = is_certificate_error(&error) || error.kind() == io::ErrorKind::PermissionDenied;
                if is_refusal && !self.has_logged_refusal.swap(true, Ordering::Relaxed) && was_down {
                    tracing::info!("{} is down: {}", self.replica.name, self.why_down().unwrap_or_default());
                }
            }
        }
    }

    fn set_failed(&self, why: &str) {
        self.set_down(why);
        self.state.send_modify(|state| {
            let failures = match state {
                State::Connecting { failures } | State::Down { failures, .. } => *failures + 1,
                State::Up(_) => 1,
            };
            *state = State::Down { until: Instant::now() + pause(failures), failures, why: why.into() };
        });
    }
}

impl State {
    /// The result of opening the link if it is known without waiting: the open connection, or the last error during the
    /// backoff. `None` if the caller must wait for a connection attempt.
    fn immediate_result(&self) -> Option<Result<Arc<Connection>, NotReached>> {
        match self {
            Self::Up(connection) => Some(Ok(connection.clone())),
            Self::Down { until, why, .. } if Instant::now() < *until => Some(Err(NotReached(why.clone()))),
            Self::Down { .. } | Self::Connecting { .. } => None,
        }
    }
}

/// The backoff after `failures` consecutive failures. It grows exponentially, and has up to 50% of random jitter added.
pub(crate) fn pause(failures: u32) -> Duration {
    let pause = Backoff::new(FIRST_PAUSE, LONGEST_PAUSE).after(failures);
    pause + pause.mul_f64(rand::random_range(0.0..0.5))
}
