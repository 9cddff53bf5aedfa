//! The interfaces through which the webhook sender uses its replica and the network.

use std::{sync::atomic::AtomicU64, time::Duration};

use bytes::Bytes;
use catalog_model::{
    CommandId, Revision,
    v2::{Data, ReadScope, Secret, SecretHeaders, Webhook, WebhookProgress},
};
use tokio::sync::watch;

/// A webhook subscription with its signing keys and secret headers.
#[derive(Debug, Clone)]
pub struct Subscription {
    /// The subscription's settings and stored progress.
    pub webhook: Webhook,
    /// The keys that currently sign requests, the newest first.
    pub secrets: Vec<Secret>,
    pub headers: SecretHeaders,
}

pub trait Store: Send + Sync + 'static {
    /// The ids of all subscriptions.
    fn ids(&self) -> Vec<CommandId>;

    /// The current state of a subscription, or `None` if it does not exist.
    fn subscription(&self, id: CommandId) -> Option<Subscription>;

    fn revisions(&self) -> watch::Receiver<Revision>;

    /// Reads a page of the journal or of changed items. Returns `None` if the read is not possible at the moment. This
    /// call may block.
    fn read(&self, scope: &ReadScope) -> Option<Data>;

    /// Whether a majority of the replicas confirms that this replica is still the leader.
    fn still_leads(&self) -> impl Future<Output = bool> + Send;

    /// Commits the workers' progress to the Raft log. Returns true only if the commit is known to have succeeded.
    fn report(&self, reports: Vec<WebhookProgress>) -> impl Future<Output = bool> + Send;

    /// The current time, in milliseconds since the Unix epoch.
    fn now_ms(&self) -> u64;

    /// The time to put into a signature. Receivers compare it with their own clocks, so it must be the real time even
    /// if `now_ms` follows a test clock.
    fn signing_ms(&self) -> u64 {
        self.now_ms()
    }

    fn counters(&self) -> &Counters;
}

/// Counters of webhook deliveries since the replica started.
#[derive(Debug, Default)]
pub struct Counters {
    /// The number of requests that a receiver accepted.
    pub delivered: AtomicU64,
    pub failed: AtomicU64,
    /// The number of events in the accepted requests.
    pub events: AtomicU64,
}

#[derive(Debug, Clone)]
pub struct Request {
    /// The headers `webhook-id`, `webhook-timestamp` and `webhook-signature`.
    pub headers: [(&'static str, String); 3],
    /// The custom headers that are configured for the subscription.
    pub own_headers: SecretHeaders,
    /// The request's JSON body.
    pub body: Bytes,
}

/// The parts of a receiver's HTTP response that the sender uses.
#[derive(Debug, Clone, Copy)]
pub struct Reply {
    pub status: u16,
    pub retry_after: Option<Duration>,
}

/// The connection of one subscription to its receiver.
pub trait Transport: Clone + Send + Sync + 'static {
    /// Sends a POST request. This method has no timeout, so the caller must apply one.
    fn post(&mut self, url: &str, request: Request) -> impl Future<Output = Result<Reply, String>> + Send;
}
