//! What the routes need from the server that mounts them.

pub mod request;

use std::sync::Arc;

use axum::http::HeaderValue;
use bytes::Bytes;
use catalog_model::{
    NodeId, Revision,
    protocol::Refusal,
    v2::{Action, Command, Data, ReadScope},
};
pub use futures::future::BoxFuture;
use futures::future::{join_all, ready};
use tokio::time::Instant;

use self::request::Call;
pub use crate::decided::{Decided, NotPlaced, Placed};
use crate::{
    access::Server, items::ItemName, key::Key, problem::Problem, refusals::upgrade_required, response::Handled,
};

/// A server's access to the catalog. Handlers take it as a trait object, so they are compiled once.
pub trait Backend: Send + Sync {
    /// The kind of this server.
    fn server(&self) -> Server;

    /// The deadline of a request that arrives now.
    fn deadline(&self) -> Instant;

    /// The name of a replica, for `X-Served-By`.
    fn replica_name(&self, id: NodeId) -> &str;

    /// Submits a command. Its outcome may have notes.
    fn write<'a>(&'a self, action: Action, key: &'a Key, by: Author, deadline: Instant) -> BoxFuture<'a, Decided>;

    /// Submits independent orders, and returns their results in the same order.
    fn write_all(
        &self,
        orders: Vec<(Key, Action)>,
        by: Author,
        deadline: Instant,
    ) -> BoxFuture<'_, Vec<(Key, Decided)>> {
        Box::pin(join_all(orders.into_iter().zip(std::iter::repeat(by)).map(|((key, action), by)| async move {
            let decided = self.write(action, &key, by, deadline).await;
            (key, decided)
        })))
    }

    fn read(&self, scope: ReadScope, options: ReadOptions, deadline: Instant) -> BoxFuture<'_, Result<Read, Refusal>>;

    /// The whole response for an item or a page of items, if this server caches such responses.
    fn cached(&self, _scope: &ReadScope, _options: ReadOptions, _deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        None
    }

    /// The same for the stock of an item.
    fn cached_stock(&self, _: &ItemName, _: ReadOptions, _deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        None
    }

    /// Serializes a page with that many rows. A server may move long ones off the threads that take orders.
    fn render(&self, _rows: usize, _deadline: Instant, work: Render) -> BoxFuture<'_, Result<Bytes, Refusal>> {
        Box::pin(ready(Ok(work())))
    }

    /// Why the layout does not let webhooks call a URL, as far as that can be told without asking for its address.
    fn webhook_refusal(&self, _url: &str) -> Option<String> {
        None
    }

    /// The origins from which the layout lets the page load pictures.
    fn image_origins(&self) -> &[String] {
        &[]
    }

    /// Answers from the server's own state.
    fn local(self: Arc<Self>, endpoint: LocalEndpoint, call: Call) -> BoxFuture<'static, Handled>;
}

/// Who sends a write, for the journal: the name of a token or certificate. In a store with tokens, the gate adds it to
/// the request as an extension.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Author(pub Option<Arc<str>>);

impl Author {
    /// A command of this author.
    pub fn command(self, key: &Key, issued_at: Revision, action: Action) -> Command {
        let mut command = Command::new(key.id, key.origin, issued_at, action);
        command.by = self.0;
        command
    }
}

/// What the sender of a request may not do, although its route lets it in. The gate adds it to the request as an extension.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Lacks {
    pub edit: bool,
    pub price: bool,
    pub read: bool,
    /// Both rights with which an order can be read.
    pub read_and_buy: bool,
}

/// Produces the body of a page.
pub type Render = Box<dyn FnOnce() -> Bytes + Send>;

/// The routes that each kind of server answers in its own way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LocalEndpoint {
    /// `/livez`
    Alive,
    /// `/readyz`
    Ready,
    /// `/metrics`
    Metrics,
    /// `/v1/status`, at replicas.
    Status,
    /// `/v1/watch`, at front ends.
    Watch,
    /// The stream of `/v1/journal`, at front ends.
    Journal,
    /// `/v1/cluster`, at front ends.
    Cluster,
    /// `/openapi.json`, at front ends.
    OpenApi,
    /// `/v1/items:preview`, at front ends.
    Preview,
    /// `/v1/items:export`, at front ends.
    Export,
}

/// How recent a read must be.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReadOptions {
    /// `?read=linearizable`.
    pub linearizable: bool,
    /// `X-Min-Revision`, or 0.
    pub min_revision: Revision,
}

/// The result of a read.
#[derive(Debug)]
pub struct Read {
    pub data: Data,
    pub origin: Origin,
}

impl Read {
    /// Fails if the replica cannot give such data yet.
    pub(crate) fn ready(self) -> Result<Self, Problem> {
        match self.data {
            Data::UpgradeRequired => Err(upgrade_required()),
            Data::IndexNotReady { percent } => {
                let detail = format!("older orders are being indexed, {percent} % so far: try again later");
                Err(Problem::new(503, "index-not-ready", detail).with("percent", percent))
            }
            _ => Ok(self),
        }
    }
}

#[derive(Debug)]
pub struct Origin {
    pub revision: Revision,
    /// The replica that served it.
    pub replica: NodeId,
    /// `Cache-Status`, if the server has a cache.
    pub cache_status: Option<HeaderValue>,
}
