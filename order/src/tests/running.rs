//! A running order server for tests.

use std::{path::Path, time::Duration};

use cluster_layout::Layout;
use reqwest::{Client, Method, RequestBuilder, Response, StatusCode};
use tokio::{net::TcpListener, sync::oneshot, task::JoinHandle, time::Instant};

use super::fake::Fake;

/// A server, and the catalog that it knows.
pub(super) struct Running {
    pub(super) catalog: Fake,
    pub(super) address: String,
    pub(super) stop: oneshot::Sender<()>,
    pub(super) server: JoinHandle<()>,
    pub(super) http: Client,
}

impl Running {
    /// Started and ready, with a deadline of `deadline_ms` and room for `queue` orders.
    pub(super) async fn start(deadline_ms: u64, queue: usize) -> Self {
        let running = Self::start_beside(Fake::start().await, deadline_ms, queue).await;
        running.until_ready(StatusCode::OK).await;
        running
    }

    pub(super) async fn start_beside(catalog: Fake, deadline_ms: u64, queue: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let text = format!(
            "deadline_ms = {deadline_ms}\nqueue = {queue}\nlog_requests = true\n[[catalog]]\nid = 1\n\
             client = \"127.0.0.1:1\"\npeer = \"{}\"\n[[order]]\nid = 1\naddress = \"{address}\"\n",
            catalog.address
        );
        let layout = Layout::parse(&text, Path::new("test.toml")).unwrap();
        let (stop, stopped) = oneshot::channel();
        let server = tokio::spawn(async move {
            crate::server::run(&layout, "order-1", Default::default(), listener, async { drop(stopped.await) }).await;
        });
        let http = Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        Self { catalog, address, stop, server, http }
    }

    pub(super) fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.http.request(method, format!("http://{}{path}", self.address))
    }

    pub(super) async fn get(&self, path: &str) -> Response {
        self.request(Method::GET, path).send().await.unwrap()
    }

    pub(super) async fn post(&self, path: &str, body: &str) -> Response {
        self.request(Method::POST, path)
            .header("content-type", "application/json")
            .body(body.to_owned())
            .send()
            .await
            .unwrap()
    }

    pub(super) async fn until_ready(&self, status: StatusCode) {
        let deadline = Instant::now() + Duration::from_secs(30);
        while self.get("/readyz").await.status() != status {
            assert!(Instant::now() < deadline, "never {status} at /readyz");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}
