//! The limited-sale demo's client for the `/v1` API. It retries requests that get no response; all are idempotent.

use std::{
    cell::{Cell, RefCell},
    collections::HashSet,
    net::SocketAddr,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use catalog_model::CommandId;
use hyper_util::client::legacy::connect::HttpInfo;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::sleep;

use crate::demo::SEE_LOGS;

/// The timeout of a request, including all retries.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout of one attempt. It is longer than the front end's own deadline.
const ATTEMPT: Duration = Duration::from_secs(10);
/// The pause before a request is retried.
const PAUSE: Duration = Duration::from_millis(50);

pub(super) struct Client {
    address: String,
    http: reqwest::Client,
    /// The local addresses of the TCP connections that have carried a response.
    pub connections: RefCell<HashSet<SocketAddr>>,
    /// The number of requests sent so far, including retries.
    pub requests: Cell<u64>,
    slowest: Cell<Duration>,
}

/// An HTTP response from the store.
#[derive(Debug)]
pub(super) struct Answer {
    status: StatusCode,
    revision: Option<u64>,
    body: Vec<u8>,
}

impl Answer {
    /// Parses the JSON body of a successful response. Fails for any other status.
    pub fn read<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        self.success()?;
        Ok(serde_json::from_slice(&self.body)?)
    }

    /// Fails unless the response has a success status.
    pub fn success(&self) -> anyhow::Result<()> {
        let body = String::from_utf8_lossy(&self.body);
        ensure!(self.status.is_success(), "the shop answered {}: {body}; {SEE_LOGS}", self.status);
        Ok(())
    }

    /// The response's `X-Revision`: the revision of the state that it describes.
    pub fn revision(&self) -> anyhow::Result<u64> {
        self.revision.context("an answer has no X-Revision: report this bug")
    }

    /// Whether the response is an error with the error code `code`.
    pub fn is_refused_as(&self, code: &str) -> bool {
        let problem: Value = serde_json::from_slice(&self.body).unwrap_or_default();
        let kind = problem.get("type").or_else(|| problem.get("code")).and_then(Value::as_str);
        !self.status.is_success() && kind.is_some_and(|kind| kind.ends_with(code))
    }
}

impl Client {
    pub fn new(address: &str) -> reqwest::Result<Self> {
        // The demo's cluster is local and has no TLS, so the client needs neither a proxy nor the system's root
        // certificates.
        let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(ATTEMPT).build()?;
        let (connections, requests, slowest) = Default::default();
        Ok(Self { address: address.to_owned(), http, connections, requests, slowest })
    }

    /// Sends a request, and retries it after a network error or a status of 408, 429 or 503, until `TIMEOUT`.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: Option<Value>,
    ) -> anyhow::Result<Answer> {
        let began = Instant::now();
        // Always send an idempotency key, or a retried POST or PATCH could take effect twice.
        let made = CommandId::new().to_string();
        let key = key.unwrap_or(&made);
        loop {
            let mut request = self.http.request(method.clone(), format!("http://{}{path}", self.address));
            if method != Method::GET {
                request = request.header("idempotency-key", key);
            }
            if let Some(body) = &body {
                request = request.json(body);
            }
            let outcome = self.attempt(request).await;
            self.slowest.set(self.slowest.get().max(began.elapsed()));
            match outcome {
                Ok(answer) if !matches!(answer.status.as_u16(), 408 | 429 | 503) => return Ok(answer),
                Ok(answer) if began.elapsed() > TIMEOUT => return Ok(answer),
                Err(error) if began.elapsed() > TIMEOUT => return Err(error),
                _ => sleep(PAUSE).await,
            }
        }
    }

    async fn attempt(&self, request: RequestBuilder) -> anyhow::Result<Answer> {
        self.requests.set(self.requests.get() + 1);
        let response = request.send().await?;
        self.connections.borrow_mut().extend(response.extensions().get::<HttpInfo>().map(HttpInfo::local_addr));
        let revision = response.headers().get("x-revision").and_then(|value| value.to_str().ok()?.parse().ok());
        Ok(Answer { status: response.status(), revision, body: response.bytes().await?.into() })
    }

    /// Returns and resets the duration of the slowest request, including its retries.
    pub fn take_slowest(&self) -> Duration {
        self.slowest.take()
    }
}
