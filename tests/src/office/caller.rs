//! An HTTP client that retries each request, at random servers, until it is decided.

use std::{
    ops::Range,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use cluster_layout::Layout;
use rand::{RngExt, SeedableRng, rngs::StdRng};
use reqwest::Method;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    Client, Request, TIMEOUT,
    history::{
        Item, Revision,
        reports::{OfficeHistory, PLENTIFUL},
    },
    release::Mix,
};

/// The pause between two attempts or two polls, in milliseconds.
pub(super) const POLL_MS: Range<u64> = 80..240;

/// What all clients of an office share.
#[derive(Debug)]
pub(super) struct Shared {
    pub http: Client,
    pub mix: Mix,
    pub began: Instant,
    /// The front ends, and then the order servers.
    servers: Vec<String>,
    fronts: usize,
    stop: CancellationToken,
    history: Mutex<OfficeHistory>,
}

impl Shared {
    pub fn new(layout: &Layout, mix: Mix, began: Instant) -> Self {
        let servers = layout.frontends.iter().chain(&layout.orders).map(|node| node.listen.clone()).collect();
        let (fronts, stop) = (layout.frontends.len(), CancellationToken::new());
        Self { http: Client::new(), mix, began, servers, fronts, stop, history: Mutex::default() }
    }
}

#[derive(Debug)]
pub(super) struct Caller {
    pub shared: Arc<Shared>,
    pub rng: StdRng,
    /// The greatest revision that it has seen. Its reads ask for at least this one.
    pub revision: Revision,
}

#[derive(Debug)]
pub(super) struct Reply {
    pub request: String,
    status: u16,
    pub revision: Revision,
    pub body: Value,
    /// An earlier attempt may have taken effect.
    pub is_retry: bool,
}

impl Reply {
    /// Whether it is the problem with this code.
    pub fn is(&self, code: &str) -> bool {
        self.body["type"].as_str().and_then(|path| path.strip_prefix("/problems/")) == Some(code)
    }

    pub fn is_success(&self) -> bool {
        self.status < 300
    }

    /// Fails unless it is a success.
    pub fn success(self) -> anyhow::Result<Self> {
        ensure!(self.is_success(), "{} was answered {}: {}", self.request, self.status, self.body);
        Ok(self)
    }

    /// The success, or `None` for one of these problems.
    pub fn unless(self, codes: &[&str]) -> anyhow::Result<Option<Self>> {
        if codes.iter().any(|code| self.is(code)) { Ok(None) } else { self.success().map(Some) }
    }

    pub fn parse<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        T::deserialize(&self.body).with_context(|| format!("{} was answered {}", self.request, self.body))
    }
}

impl Caller {
    pub fn new(shared: Arc<Shared>, seed: u64) -> Self {
        Self { shared, rng: StdRng::seed_from_u64(seed), revision: 0 }
    }

    /// Another client, which has seen what this one has.
    pub fn fork(&mut self) -> Self {
        Self { revision: self.revision, ..Self::new(self.shared.clone(), self.rng.random()) }
    }

    pub fn history(&self) -> MutexGuard<'_, OfficeHistory> {
        self.shared.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tells all clients to finish. The faults are over, so retries are limited from now on.
    pub fn stop_all(&self) {
        self.shared.stop.cancel();
    }

    pub fn is_stopped(&self) -> bool {
        self.shared.stop.is_cancelled()
    }

    /// Sleeps for a random number of milliseconds, or until the clients are stopped.
    pub async fn pause(&mut self, millis: Range<u64>) {
        let pause = Duration::from_millis(self.rng.random_range(millis));
        self.shared.stop.run_until_cancelled(sleep(pause)).await;
    }

    /// The URL of `path` at a random server that has it.
    pub fn url(&mut self, path: &str) -> String {
        let Shared { servers, fronts, .. } = &*self.shared;
        let is_everywhere = path == "/v1/orders" || path.starts_with("/v1/holds");
        let count = if is_everywhere { servers.len() } else { *fronts };
        format!("http://{}{path}", servers[self.rng.random_range(0..count)])
    }

    pub async fn get(&mut self, path: &str) -> anyhow::Result<Reply> {
        self.send(Method::GET, path, ("x-min-revision", self.revision.to_string()), &Value::Null).await
    }

    /// A write with a new key. A null body is left out.
    pub async fn write(&mut self, method: Method, path: &str, body: &Value) -> anyhow::Result<Reply> {
        self.send(method, path, ("idempotency-key", Uuid::new_v4().to_string()), body).await
    }

    pub async fn post(&mut self, key: Uuid, path: &str, body: &Value) -> anyhow::Result<Reply> {
        self.send(Method::POST, path, ("idempotency-key", key.to_string()), body).await
    }

    async fn send(
        &mut self,
        method: Method,
        path: &str,
        header: (&str, String),
        body: &Value,
    ) -> anyhow::Result<Reply> {
        let (name, mut deadline) = (format!("{method} {path} {header:?} {body}"), None);
        let mut is_retry = false;
        loop {
            let mut request = Request::new(method.clone(), self.url(path)).header(header.0, &header.1);
            if !body.is_null() {
                request = request.header("content-type", "application/json").body(body.to_string());
            }
            let failure = match self.shared.http.try_send(request).await {
                Ok(answer) if matches!(answer.status, 408 | 429 | 503) => {
                    is_retry |= answer.text().contains("outcome-unknown");
                    answer.text()
                }
                Ok(answer) => {
                    let revision = answer.header("x-revision").map_or(Ok(self.revision), str::parse)?;
                    self.revision = self.revision.max(revision);
                    let body = serde_json::from_slice(&answer.body).unwrap_or_else(|_| answer.text().into());
                    return Ok(Reply { request: name, status: answer.status, revision, body, is_retry });
                }
                Err(error) => {
                    is_retry |= !error.downcast_ref().is_some_and(reqwest::Error::is_connect);
                    format!("{error:#}")
                }
            };
            if self.is_stopped() && Instant::now() > *deadline.get_or_insert(Instant::now() + TIMEOUT) {
                bail!("{name} was not decided within {TIMEOUT:?} after the faults: {failure}");
            }
            sleep(Duration::from_millis(self.rng.random_range(POLL_MS))).await;
        }
    }

    /// Adds an item, unless it exists.
    pub async fn add_item(
        &mut self,
        item: Item,
        quantity: u64,
        opens_at: Option<jiff::Timestamp>,
    ) -> anyhow::Result<()> {
        let mut row =
            json!({"item_number": item, "title": "Ticket", "topic": "Office", "cost": 7, "quantity": quantity});
        if let Some(time) = opens_at {
            row["opens_at"] = format!("{time:.3}").into();
        }
        self.write(Method::POST, "/v1/items:batch", &json!({"items": [row], "existing": "keep"})).await?.success()?;
        Ok(())
    }

    pub async fn add_plentiful_item(&mut self) -> anyhow::Result<()> {
        self.add_item(PLENTIFUL, 1_000_000, None).await
    }
}

/// A line of an order or a hold.
pub(super) fn line(item: Item, quantity: u64) -> Value {
    json!({"item_number": item, "quantity": quantity})
}
