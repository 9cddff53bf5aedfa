//! A front end with a fake catalog, and a client for it.

use std::{path::Path, sync::Arc, time::Duration};

use catalog_model::{Item, Version};
use cluster_layout::Layout;
use frontend::{front::Front, server};
use reqwest::{Method, RequestBuilder, Response};
use server_kit::security::Security;
use tokio::{net::TcpListener, sync::oneshot, task::JoinHandle};

use crate::fake_catalog::{FakeCatalog, eventually};

/// The front end, its catalog and a client. The front end stops when this is dropped.
pub struct TestFrontend {
    pub catalog: FakeCatalog,
    pub url: String,
    pub front: Arc<Front>,
    client: reqwest::Client,
    stop: oneshot::Sender<()>,
    server: JoinHandle<()>,
}

/// The parts of an answer.
#[derive(Debug, Clone, PartialEq)]
pub struct Reply {
    pub status: u16,
    pub source: String,
    pub revision: u64,
    pub headers: reqwest::header::HeaderMap,
    pub body: String,
}

impl TestFrontend {
    /// Starts a front end with two books, and waits until it is ready.
    pub async fn open() -> Self {
        Self::open_with("", vec![book(1, "Distributed_systems", 100), book(3, "Graduate_School", 5)]).await
    }

    /// Starts a front end, and waits until it is ready. `settings`: lines of the layout.
    pub async fn open_with(settings: &str, items: Vec<Item>) -> Self {
        let frontend = Self::start(settings, items).await;
        eventually("the front end is ready", async || frontend.get("/readyz").await.status == 200).await;
        eventually("the stream is live", async || frontend.get("/v1/cluster").await.body.contains("\"live\"")).await;
        eventually("the order server is seen", async || {
            frontend
                .get("/v1/cluster")
                .await
                .body
                .split_once("\"orders\"")
                .is_some_and(|(_, orders)| orders.contains("true"))
        })
        .await;
        frontend
    }

    /// Starts a front end without waiting.
    pub async fn start(settings: &str, items: Vec<Item>) -> Self {
        let (catalog, replica, order) = FakeCatalog::start(items).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let text = format!(
            "{settings}\n[[catalog]]\nid = 1\nclient = \"127.0.0.1:1\"\npeer = \"{replica}\"\n[[order]]\nid = 1\naddress = \"{order}\"\n[[frontend]]\nid = 1\naddress = \"{address}\"\n[webhooks]\nallow = [\"public\"]\n"
        );
        let layout = Layout::parse(&text, Path::new("test.toml")).unwrap();
        frontend::file_reader::PROGRAM.get_or_init(|| env!("CARGO_BIN_EXE_frontend").into());
        let (stop, stopped) = oneshot::channel();
        let security = match layout.roles {
            Some(_) => Security::start(&layout, "frontend-1", Path::new(env!("CARGO_TARGET_TMPDIR"))).unwrap(),
            None => Arc::default(),
        };
        let front: Arc<Front> = Front::start(layout, "frontend-1", security);
        let server = tokio::spawn(server::run(front.clone(), listener, async move {
            let _ = stopped.await;
        }));
        let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap();
        Self { catalog, url: format!("http://{address}"), front, client, stop, server }
    }

    /// Stops the front end. The returned task ends when it has stopped.
    pub fn stop(self) -> JoinHandle<()> {
        let _ = self.stop.send(());
        self.server
    }

    pub async fn get(&self, path: &str) -> Reply {
        self.send(self.request(Method::GET, path)).await
    }

    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.client.request(method, format!("{}{path}", self.url)).timeout(Duration::from_secs(20))
    }

    pub async fn send(&self, request: RequestBuilder) -> Reply {
        Reply::of(request.send().await.unwrap()).await
    }

    pub async fn json(&self, method: Method, path: &str, body: &str) -> Reply {
        let request = self.request(method, path).header("content-type", "application/json").body(body.to_owned());
        self.send(request).await
    }

    /// Starts to read `path` in the background.
    pub fn begin(&self, path: &str) -> tokio::task::JoinHandle<Reply> {
        let request = self.request(Method::GET, path);
        tokio::spawn(async move { Reply::of(request.send().await.unwrap()).await })
    }

    /// Waits until `n` reads have reached the replica.
    pub async fn reads(&self, n: usize) {
        eventually("reads reach the replica", async || self.catalog.with(|state| state.reads) >= n).await;
    }

    /// Waits until the front end has applied all changes.
    pub async fn caught_up(&self) {
        let revision = self.catalog.with(|state| state.revision);
        let expected = format!("\"position\":{revision},");
        eventually("the position", async || self.get("/v1/cluster").await.body.contains(&expected)).await;
    }
}

impl Reply {
    async fn of(mut response: Response) -> Self {
        // Replies are compared, and the second and the id may change between two.
        response.headers_mut().remove("date");
        response.headers_mut().remove("x-request-id");
        let header = |name: &str| response.headers().get(name).and_then(|v| v.to_str().ok()).unwrap_or_default();
        Self {
            status: response.status().as_u16(),
            source: header("cache-status").to_owned(),
            revision: header("x-revision").parse().unwrap_or(0),
            headers: response.headers().clone(),
            body: response.text().await.unwrap_or_else(|error| format!("cut short: {error}")),
        }
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub fn is_hit(&self) -> bool {
        self.source == "frontend-1; hit"
    }

    pub fn is_miss(&self) -> bool {
        self.source == "frontend-1; fwd=uri-miss"
    }
}

pub fn book(item_number: u64, topic: &str, quantity: u64) -> Item {
    Item {
        item_number,
        title: format!("Book {item_number}").into(),
        topic: topic.into(),
        cost: 50,
        quantity,
        version: Version { revision: 2, n: 0 },
    }
}
