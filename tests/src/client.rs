//! An HTTP client for tests: one request, one answer. It neither retries nor follows redirects, so a test sees what the
//! server sent.

use std::time::Duration;

use anyhow::Context;
use bytes::Bytes;
use reqwest::{Method, header::HeaderMap};
use serde_json::Value;

use crate::secure::SecurePort;

/// How long a request may take. It exceeds the servers' deadline, so a server that hangs is noticed.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// A client with its own connections. It belongs to the runtime of the test that created it.
#[derive(Debug, Clone)]
pub struct Client {
    http: reqwest::Client,
}

#[derive(Debug, Clone)]
pub struct Answer {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

/// An HTTP request for [`Client::send`].
#[derive(Debug, Clone)]
pub struct Request {
    method: Method,
    url: String,
    headers: Vec<(String, String)>,
    body: Option<Bytes>,
}

impl Request {
    /// A request without headers or body.
    pub fn new(method: Method, url: impl Into<String>) -> Self {
        Self { method, url: url.into(), headers: Vec::new(), body: None }
    }

    pub fn get(url: impl Into<String>) -> Self {
        Self::new(Method::GET, url)
    }

    /// POST with a JSON body.
    pub fn post(url: impl Into<String>, json: impl Into<Bytes>) -> Self {
        Self::new(Method::POST, url).json(json)
    }

    /// PATCH with a JSON body.
    pub fn patch(url: impl Into<String>, json: impl Into<Bytes>) -> Self {
        Self::new(Method::PATCH, url).json(json)
    }

    pub fn delete(url: impl Into<String>) -> Self {
        Self::new(Method::DELETE, url)
    }

    #[must_use]
    pub fn header(mut self, name: &str, value: impl ToString) -> Self {
        self.headers.push((name.to_owned(), value.to_string()));
        self
    }

    /// Sets the body, without a content type.
    #[must_use]
    pub fn body(mut self, body: impl Into<Bytes>) -> Self {
        self.body = Some(body.into());
        self
    }

    fn json(self, json: impl Into<Bytes>) -> Self {
        self.header("content-type", "application/json").body(json)
    }
}

impl Client {
    /// A client that reuses its connections.
    pub fn new() -> Self {
        Self::with_idle_connections(usize::MAX)
    }

    /// A client with a new connection for each request. Several runtimes may use it.
    pub fn without_pool() -> Self {
        Self::with_idle_connections(0)
    }

    fn with_idle_connections(count: usize) -> Self {
        let http = reqwest::Client::builder()
            .no_proxy()
            // One client serves many clusters, whose authorities change. `tests/suites/security` has clients that
            // check.
            .tls_danger_accept_invalid_certs(true)
            .tcp_nodelay(true)
            .redirect(reqwest::redirect::Policy::none())
            .retry(reqwest::retry::never())
            .pool_max_idle_per_host(count)
            .timeout(REQUEST_TIMEOUT)
            .build()
            .expect("an HTTP client without authorities can always be made");
        Self { http }
    }

    /// The underlying client, for streams.
    pub fn http(&self) -> &reqwest::Client {
        &self.http
    }

    /// Begins a request, with TLS and a token if its port needs them.
    pub fn request(&self, method: Method, url: &str) -> reqwest::RequestBuilder {
        match SecurePort::of_url(url) {
            Some((port, url)) => self.http.request(method, url).bearer_auth(port.token),
            None => self.http.request(method, url),
        }
    }

    pub async fn try_send(&self, request: Request) -> anyhow::Result<Answer> {
        let what = format!("{} {}", request.method, request.url);
        let mut out = self.request(request.method, &request.url);
        for (name, value) in &request.headers {
            out = out.header(name, value);
        }
        if let Some(body) = request.body {
            out = out.body(body);
        }
        let answer = out.send().await.with_context(|| format!("{what}: no answer"))?;
        let (status, headers) = (answer.status().as_u16(), answer.headers().clone());
        let body = answer.bytes().await.with_context(|| format!("{what}: a broken answer"))?;
        Ok(Answer { status, headers, body })
    }

    /// Sends a request once.
    ///
    /// # Panics
    /// When there is no complete answer.
    pub async fn send(&self, request: Request) -> Answer {
        self.try_send(request).await.unwrap_or_else(|error| panic!("{error:#}"))
    }

    /// Sends a GET once.
    ///
    /// # Panics
    /// When there is no complete answer.
    pub async fn get(&self, url: impl Into<String>) -> Answer {
        self.send(Request::get(url)).await
    }

    /// Sends a POST with a JSON body once.
    ///
    /// # Panics
    /// When there is no complete answer.
    pub async fn post(&self, url: impl Into<String>, json: impl Into<Bytes>) -> Answer {
        self.send(Request::post(url, json)).await
    }
}

impl Default for Client {
    fn default() -> Self {
        Self::new()
    }
}

impl Answer {
    /// A header, if it occurs exactly once and is text.
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut all = self.headers.get_all(name).iter();
        let first = all.next()?.to_str().ok()?;
        all.next().is_none().then_some(first)
    }

    /// The body as text. Invalid UTF-8 is replaced.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// The body as JSON.
    ///
    /// # Panics
    /// When the body is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("not JSON ({error}): {}", self.text()))
    }

    /// `X-Revision`.
    ///
    /// # Panics
    /// When it is missing or not a number.
    pub fn revision(&self) -> u64 {
        let text = self.header("x-revision").unwrap_or_else(|| panic!("no X-Revision: {self:?}"));
        text.parse().unwrap_or_else(|error| panic!("X-Revision {text}: {error}"))
    }

    /// `X-Served-By`, or empty.
    pub fn served_by(&self) -> &str {
        self.header("x-served-by").unwrap_or_default()
    }

    /// `Cache-Status` after the cache's name, such as `hit` or `fwd=uri-miss`, or empty.
    pub fn cache(&self) -> &str {
        let text = self.header("cache-status").unwrap_or_default();
        text.split_once(';').map_or("", |(_, rest)| rest.trim())
    }

    /// Whether the answer comes from the cache.
    pub fn is_hit(&self) -> bool {
        self.cache() == "hit"
    }

    /// The answer, if its status is `status`.
    ///
    /// # Panics
    /// When it has another status.
    #[track_caller]
    pub fn expect(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{self:?}");
        self
    }
}
