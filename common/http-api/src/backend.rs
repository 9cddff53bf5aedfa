//! The interface that a server implements to mount the shared HTTP routes.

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
    access::Server,
    items::ItemName,
    key::Key,
    problem::Problem,
    refusals::{INDEX_NOT_READY, upgrade_required},
    response::Handled,
};

/// A server's access to the catalog replicas. Handlers use `dyn Backend`, so they are compiled once for all servers.
pub trait Backend: Send + Sync {
    /// Whether this server is a front end, an order server or a replica.
    fn server(&self) -> Server;

    /// The deadline of a request that arrives now.
    fn deadline(&self) -> Instant;

    /// The name of replica `id`, for the `X-Served-By` response header.
    fn replica_name(&self, id: NodeId) -> &str;

    /// Submits a command and returns its result. The outcome may be wrapped in `Outcome::Annotated`.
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

    /// Serves the complete response for `scope` through the cache. `None` if this server does not cache that response.
    fn cached(&self, _scope: &ReadScope, _options: ReadOptions, _deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        None
    }

    /// Serves the response for an item's stock through the cache. `None` if this server does not cache stock.
    fn cached_stock(&self, _: &ItemName, _: ReadOptions, _deadline: Instant) -> Option<BoxFuture<'_, Handled>> {
        None
    }

    /// Runs `work`, which serializes a page of `rows` rows. A server may run long pages on separate threads, so that
    /// they do not delay orders.
    fn render(&self, _rows: usize, _deadline: Instant, work: Render) -> BoxFuture<'_, Result<Bytes, Refusal>> {
        Box::pin(ready(Ok(work())))
    }

    /// The reason why the layout (the store's configuration) forbids webhooks to call `url`, or `None` if the URL is
    /// allowed. The check makes no DNS lookup.
    fn webhook_refusal(&self, _url: &str) -> Option<String> {
        None
    }

    /// The origins from which the layout (the store's configuration) allows the web page to load images.
    fn image_origins(&self) -> &[String] {
        &[]
    }

    /// Handles an endpoint that each kind of server implements differently, such as `/metrics`.
    fn local(self: Arc<Self>, endpoint: LocalEndpoint, call: Call) -> BoxFuture<'static, Handled>;
}

/// What the rules must know about the sender of a write. If the store uses tokens, the authentication layer (`Gate`)
/// adds the author to the request as an extension.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Author {
    /// The name of the token or certificate, as recorded in the journal.
    pub name: Option<Arc<str>>,
    /// See [`Command::lacks_read`].
    pub lacks_read: bool,
    /// Whether the sender has marked the write as [lost](Command::lost).
    pub enters_lost: bool,
}

impl Author {
    /// Builds a command that records this author as its sender.
    pub fn command(self, key: &Key, issued_at: Revision, action: Action) -> Command {
        let mut command = Command::new(key.id, key.origin, issued_at, action);
        command.by = self.name;
        command.lacks_read = self.lacks_read;
        command.lost = self.enters_lost;
        command
    }
}

/// The rights that the sender of a request lacks, for checks that depend on more than the route. The authentication
/// layer (`Gate`) adds this value to the request as an extension.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Lacks {
    pub edit: bool,
    pub price: bool,
    pub read: bool,
    /// True if the sender has neither `read` nor `buy`, and therefore may not read orders.
    pub read_and_buy: bool,
    /// True if the sender has neither `read` nor `stock`, and therefore sees little of items that are not on sale.
    pub read_and_stock: bool,
}

/// A closure that serializes the body of one page of a list.
pub type Render = Box<dyn FnOnce() -> Bytes + Send>;

/// The endpoints that each kind of server implements itself, in [`Backend::local`].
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
    /// `/v1/journal` as a stream of Server-Sent Events, at front ends.
    Journal,
    /// `/v1/cluster`, at front ends.
    Cluster,
    /// `/openapi.json`, at front ends.
    OpenApi,
    /// `/v1/items:preview`, at front ends.
    Preview,
    /// `/v1/items:export`, at front ends.
    Export,
    /// `/v1/orders:export`, `/v1/sales:export` and `/v1/stock:export`, at front ends.
    ReportFile(Report),
}

/// A report that can be downloaded as a CSV file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Report {
    Orders,
    Sales,
    Stock,
}

/// How recent a read must be.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReadOptions {
    /// True if the request has `?read=linearizable`.
    pub linearizable: bool,
    /// The value of the `X-Min-Revision` header, or 0 if the header is absent.
    pub min_revision: Revision,
}

/// The data that a read returned, and where the data came from.
#[derive(Debug)]
pub struct Read {
    pub data: Data,
    pub origin: Origin,
}

impl Read {
    /// Returns an error if the replica cannot serve the read yet, because an upgrade or an index is unfinished.
    pub fn ready(self) -> Result<Self, Problem> {
        match self.data {
            Data::UpgradeRequired => Err(upgrade_required()),
            Data::IndexNotReady { percent } => {
                let detail = format!("older orders are being indexed, {percent} % so far: try again later");
                Err(INDEX_NOT_READY.because(detail).with("percent", percent))
            }
            _ => Ok(self),
        }
    }
}

#[derive(Debug)]
pub struct Origin {
    pub revision: Revision,
    /// The replica that served the read.
    pub replica: NodeId,
    /// The value for the `Cache-Status` response header. `None` if the server has no cache.
    pub cache_status: Option<HeaderValue>,
}
