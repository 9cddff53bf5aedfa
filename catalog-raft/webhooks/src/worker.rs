//! Delivers the events of one subscription, in order and one request at a time.

use std::{
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use catalog_model::v2::{Attempt, Position, Webhook, WebhookProgress};
use tokio::{
    sync::watch,
    task::spawn_blocking,
    time::{Instant, sleep_until, timeout, timeout_at},
};

use crate::{
    backoff,
    events::{self, Event, Message},
    ports::{Store, Subscription, Transport},
    signature::sign,
};

/// The timeout for a request to a webhook's receiver.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The shortest interval at which a worker that has caught up checks for new events. A busy store commits far more
/// often, so checking after each commit would make tiny batches.
const PACE: Duration = Duration::from_millis(25);
/// The longest interval between a worker's checks for new events. A failed read must be retried even if nothing is
/// committed.
const IDLE: Duration = Duration::from_secs(1);
/// For how long a confirmation that this replica is the leader is trusted. Electing a new leader takes longer than
/// this.
const CONFIRMED_FOR: Duration = Duration::from_millis(100);
/// The maximum length of a failure's description, in characters. The description is stored in the Raft log.
const MAX_ERROR: usize = 500;

/// A subscription's progress as it is stored in the replicated state.
pub(crate) fn stored_progress(webhook: &Webhook) -> WebhookProgress {
    WebhookProgress::new(webhook.id, webhook.epoch, webhook.version, webhook.position, webhook.health.clone())
}

pub(crate) struct Worker<S, T> {
    store: Arc<S>,
    transport: T,
    progress: WebhookProgress,
    published: watch::Sender<WebhookProgress>,
    /// The events that have been read but not yet delivered. Reading continues at `read_to`.
    queue: Vec<Event>,
    read_to: Position,
    has_more: bool,
    /// The message with the first events of the queue, once it has been sent. It is kept so that retries are identical.
    message: Option<Message>,
    failures: u32,
    retry_at: Option<Instant>,
    confirmed_at: Option<Instant>,
}

impl<S: Store, T: Transport> Worker<S, T> {
    pub fn new(store: Arc<S>, transport: T, published: watch::Sender<WebhookProgress>) -> Self {
        let progress = published.borrow().clone();
        let read_to = progress.position;
        Self {
            store,
            transport,
            progress,
            published,
            queue: Vec::new(),
            read_to,
            has_more: false,
            message: None,
            failures: 0,
            retry_at: None,
            confirmed_at: None,
        }
    }

    /// Delivers the subscription's events until the subscription is removed.
    pub async fn run(mut self) {
        let mut revisions = self.store.revisions();
        loop {
            revisions.mark_unchanged();
            let began = Instant::now();
            let Some(subscription) = self.store.subscription(self.progress.id) else { return };
            let is_busy = self.step(&subscription).await;
            self.published.send_replace(self.progress.clone());
            if !is_busy {
                let until = self.retry_at.filter(|at| *at > began).map_or(began + IDLE, |at| at.min(began + IDLE));
                let _ = timeout_at(until, revisions.changed()).await;
                sleep_until(began + PACE).await;
            }
        }
    }

    /// Sends a requested test event or the next message, if one is due. Returns whether more work can be done
    /// immediately.
    async fn step(&mut self, subscription: &Subscription) -> bool {
        let webhook = &subscription.webhook;
        self.adopt(webhook);
        if let Some((asked, None)) = webhook.test
            && self.progress.test.as_ref().is_none_or(|(answered, _)| *answered != asked)
            && self.still_leads().await
        {
            let message = Message::of(&[Event::test(webhook, asked, self.store.now_ms())], webhook.batch);
            self.progress.test = Some((asked, self.send(subscription, &message).await.0));
            return true;
        }
        if self.queue.is_empty() {
            self.fill(webhook).await;
        }
        let is_paused = webhook.paused_by.is_some() || self.progress.is_gone;
        if self.queue.is_empty() || is_paused || self.retry_at.is_some_and(|at| Instant::now() < at) {
            return self.queue.is_empty() && self.has_more;
        }
        // The lag must show while the receiver hangs.
        self.published.send_replace(self.progress.clone());
        if !self.still_leads().await {
            return false;
        }
        self.deliver(subscription).await;
        !self.queue.is_empty() || self.has_more
    }

    /// Whether this replica is still the leader. If this process was paused, a new leader may already have sent newer
    /// events than those in the queue.
    async fn still_leads(&mut self) -> bool {
        let now = Instant::now();
        if self.confirmed_at.is_none_or(|at| now - at >= CONFIRMED_FOR) {
            self.confirmed_at = self.store.still_leads().await.then_some(now);
        }
        self.confirmed_at.is_some()
    }

    /// Adopts changes to the subscription's settings. Only a seek moves the position, so other changes do not repeat
    /// any event.
    fn adopt(&mut self, webhook: &Webhook) {
        if webhook.version == self.progress.version {
            return;
        }
        let mut progress = stored_progress(webhook);
        if webhook.epoch == self.progress.epoch {
            progress.position = self.progress.position;
            progress.told_restore = self.progress.told_restore;
        }
        progress.test = self.progress.test.take();
        self.read_to = progress.position;
        self.progress = progress;
        self.queue = Vec::new();
        self.message = None;
        self.failures = 0;
        self.retry_at = None;
    }

    async fn fill(&mut self, webhook: &Webhook) {
        self.has_more = false;
        if let Some(at_ms) = webhook.restored_at_ms
            && !self.progress.told_restore
        {
            self.queue = vec![Event::restored(self.progress.position, at_ms, webhook.epoch.revision)];
            self.has_more = true;
            return self.note_lag();
        }
        let store = self.store.clone();
        let scope = events::scope(webhook, self.read_to);
        let read = move || store.read(&scope).map_or(Ok(None), |data| events::page(data, store.now_ms()));
        match spawn_blocking(read).await.unwrap_or(Ok(None)) {
            Ok(Some(page)) => {
                self.queue = page.events;
                self.read_to = page.next;
                self.has_more = page.more;
                // Without events, advance only a journal position. The end of the item feed moves with every commit, so
                // storing it would cause another commit each time.
                if self.queue.is_empty() && matches!(page.next, Position::Journal(_)) {
                    self.progress.position = page.next;
                }
                self.note_lag();
            }
            Ok(None) => {}
            Err(why) if self.progress.health.failing_since_ms.is_none() => {
                self.note_failure(Attempt { at_ms: self.store.now_ms(), status: None, error: Some(why.into()) });
            }
            Err(_) => {}
        }
    }

    async fn deliver(&mut self, subscription: &Subscription) {
        let message = self.message.get_or_insert_with(|| Message::of(&self.queue, subscription.webhook.batch)).clone();
        let (attempt, retry_after) = self.send(subscription, &message).await;
        let counters = self.store.counters();
        if attempt.error.is_some() {
            counters.failed.fetch_add(1, Relaxed);
            self.failures += 1;
            self.retry_at = Some(Instant::now() + backoff::wait(self.failures, retry_after));
            self.progress.is_gone = attempt.status == Some(410);
            return self.note_failure(attempt);
        }
        counters.delivered.fetch_add(1, Relaxed);
        counters.events.fetch_add(message.count as u64, Relaxed);
        let reached = self.queue.drain(..message.count).next_back().and_then(|last| last.position);
        match reached {
            Some(_) if self.queue.is_empty() => self.progress.position = self.read_to,
            Some(position) => self.progress.position = position,
            None => self.progress.told_restore = true,
        }
        if self.progress.health.failing_since_ms.take().is_some() {
            tracing::info!("webhook {} delivers again", self.progress.id);
        }
        self.message = None;
        self.failures = 0;
        self.retry_at = None;
        self.note_lag();
    }

    async fn send(&mut self, subscription: &Subscription, message: &Message) -> (Attempt, Option<Duration>) {
        let mut request = sign(&message.id, message.body.clone(), self.store.signing_ms(), &subscription.secrets);
        request.own_headers.clone_from(&subscription.headers);
        let reply = timeout(TIMEOUT, self.transport.post(&subscription.webhook.url, request)).await;
        let reply = reply.unwrap_or_else(|_| Err(format!("no response within {} s", TIMEOUT.as_secs())));
        let error = match reply.as_ref().map(|reply| reply.status) {
            Ok(200..=299) => None,
            Ok(status @ 300..=399) => Some(format!("status {status}: redirects are not followed, so change the URL")),
            Ok(status) => Some(format!("status {status}")),
            Err(why) => Some(why.chars().take(MAX_ERROR).collect()),
        };
        let reply = reply.ok();
        let status = reply.map(|reply| reply.status);
        let attempt = Attempt { at_ms: self.store.now_ms(), status, error: error.map(Into::into) };
        (attempt, reply.and_then(|reply| reply.retry_after))
    }

    fn note_failure(&mut self, attempt: Attempt) {
        let id = self.progress.id;
        let why = attempt.error.as_deref().unwrap_or_default();
        if self.progress.is_gone {
            tracing::warn!("webhook {id} is paused, because its receiver answered 410: fix the receiver, then resume");
        } else if self.progress.health.failing_since_ms.is_none() {
            tracing::warn!("webhook {id} fails, and is retried: {why}");
        }
        self.progress.health.failing_since_ms.get_or_insert(attempt.at_ms);
        self.progress.health.last_failure = Some(attempt);
    }

    fn note_lag(&mut self) {
        let since = &mut self.progress.health.pending_since_ms;
        *since = match (self.queue.first(), self.read_to) {
            (None, _) if self.has_more => *since,
            (None, _) => None,
            (Some(first), Position::Journal(_)) => Some(first.time_ms),
            // An item's event has only the time at which it was read, so keep the earliest such time: it shows since
            // when the worker has been behind.
            (Some(first), Position::Items(_)) => since.or(Some(first.time_ms)),
        };
    }
}
