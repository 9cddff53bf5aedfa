//! What the sender needs from its replica and from the network.

use std::{sync::atomic::AtomicU64, time::Duration};

use bytes::Bytes;
use catalog_model::{
    CommandId, Revision,
    v2::{Data, ReadScope, Secret, SecretHeaders, Webhook, WebhookProgress},
};
use tokio::sync::watch;

/// A subscription with its keys.
#[derive(Debug, Clone)]
pub struct Subscription {
    /// Its settings and stored progress.
    pub webhook: Webhook,
    /// The keys that sign now, the newest first.
    pub secrets: Vec<Secret>,
    pub headers: SecretHeaders,
}

pub trait Store: Send + Sync + 'static {
    /// The ids of all subscriptions.
    fn ids(&self) -> Vec<CommandId>;

    /// One of them, as it is now.
    fn subscription(&self, id: CommandId) -> Option<Subscription>;

    fn revisions(&self) -> watch::Receiver<Revision>;

    /// Reads a page of the journal or of changed items, or `None` if that is not possible now. It may block.
    fn read(&self, scope: &ReadScope) -> Option<Data>;

    /// Whether a majority confirms that this replica leads.
    fn still_leads(&self) -> impl Future<Output = bool> + Send;

    /// Commits reports, and returns whether that is known to have happened.
    fn report(&self, reports: Vec<WebhookProgress>) -> impl Future<Output = bool> + Send;

    /// Milliseconds since the Unix epoch.
    fn now_ms(&self) -> u64;

    /// The time in a signature. Receivers compare it with their own clocks, so a test clock must not move it.
    fn signing_ms(&self) -> u64 {
        self.now_ms()
    }

    fn counters(&self) -> &Counters;
}

/// Counts since the replica started.
#[derive(Debug, Default)]
pub struct Counters {
    /// Requests that a receiver accepted.
    pub delivered: AtomicU64,
    pub failed: AtomicU64,
    /// Events in the accepted requests.
    pub events: AtomicU64,
}

#[derive(Debug, Clone)]
pub struct Request {
    /// The `webhook-id`, `webhook-timestamp` and `webhook-signature`.
    pub headers: [(&'static str, String); 3],
    /// Those of the subscription.
    pub own_headers: SecretHeaders,
    /// JSON.
    pub body: Bytes,
}

/// What matters of a response.
#[derive(Debug, Clone, Copy)]
pub struct Reply {
    pub status: u16,
    pub retry_after: Option<Duration>,
}

/// The connection of one subscription to its receiver.
pub trait Transport: Clone + Send + Sync + 'static {
    /// Sends a request. The caller limits the time.
    fn post(&mut self, url: &str, request: Request) -> impl Future<Output = Result<Reply, String>> + Send;
}
