//! Runs a shop of `docs/checkout` as it stands there, and acts as its page, its staff and the provider's callbacks.

use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Stdio,
};

use serde_json::{Value, json};
use tests::{Answer, Client, Request, TIMEOUT, TestCluster, eventually};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::{Child, Command},
    time::timeout,
};

use crate::{
    file,
    provider::{Provider, Status},
    python::{has, python_path},
};

/// One of the two programs.
pub struct Example {
    interpreter: &'static str,
    package: &'static str,
    pub program: &'static str,
    /// The variable in which the guide says to name the store's authority.
    authority: &'static str,
}

pub const PYTHON: Example =
    Example { interpreter: "python3", package: "python3", program: "docs/checkout/shop.py", authority: "STORE_CA" };
pub const JAVASCRIPT: Example = Example {
    interpreter: "node",
    package: "nodejs",
    program: "docs/checkout/shop.js",
    authority: "NODE_EXTRA_CA_CERTS",
};

impl Example {
    /// What the program says as it refuses to start with a token for a store at `url`.
    pub async fn refusal_of(&self, url: &str) -> String {
        let folder = tempfile::tempdir().expect("a folder");
        let mut command = Command::new(self.interpreter);
        command.arg(self.install(folder.path())).env("PYTHONPATH", self.python_path().expect("its packages"));
        command.envs([("STORE", url), ("CATALOG_STORE_TOKEN", "secret"), ("PORT", "0")]).kill_on_drop(true);
        let output = timeout(TIMEOUT, command.output()).await.expect("it ends").expect("it runs");
        String::from_utf8_lossy(&output.stderr).into_owned()
    }

    /// Whether what it needs is there. Reports a skip if not.
    pub fn can_run(&self) -> bool {
        has(self.interpreter, self.package) && self.python_path().is_some()
    }

    fn python_path(&self) -> Option<String> {
        if self.interpreter == PYTHON.interpreter { python_path(&["python-clients"]) } else { Some(String::new()) }
    }

    /// Copies the programs into `folder`, with the JavaScript library where `npm install` puts it.
    fn install(&self, folder: &Path) -> PathBuf {
        fs::create_dir_all(folder.join("node_modules")).expect("a folder");
        symlink(file("frontend/clients/javascript"), folder.join("node_modules/catalog-store")).expect("a link");
        for source in fs::read_dir(file("docs/checkout")).expect("the examples") {
            let source = source.expect("an entry");
            if source.path().is_file() {
                fs::copy(source.path(), folder.join(source.file_name())).expect("a copy");
            }
        }
        folder.join(Path::new(self.program).file_name().expect("a name"))
    }
}

/// A checkout that has begun.
#[derive(Debug, Clone, PartialEq, serde::Deserialize, serde::Serialize)]
pub struct Checkout {
    pub order: String,
    pub payment: String,
}

/// A running shop with its store and its provider. They stop when this is dropped.
pub struct ShopServer {
    _process: Child,
    pub cluster: TestCluster,
    pub provider: Provider,
    url: String,
    client: Client,
}

impl ShopServer {
    /// Starts an example, which reaches `cluster` at `store`.
    pub async fn start(example: &Example, cluster: TestCluster, store: &str, token: Option<String>) -> Self {
        let provider = Provider::start().await;
        let public = cluster.data("public-authorities.pem");
        fs::write(&public, &provider.certificate).expect("a file");
        let mut process = Command::new(example.interpreter)
            .arg(example.install(&cluster.data("shop")))
            .env("PYTHONPATH", example.python_path().expect("its packages"))
            .envs([("STORE", store), ("PROVIDER", &provider.server.url), ("PORT", "0")])
            .env("VOUCHERS", r#"{"WELCOME": 20, "LARGE": 5000}"#)
            .envs(token.iter().map(|token| ("CATALOG_STORE_TOKEN", token)))
            .envs(token.iter().map(|_| (example.authority, cluster.data("tls/ca.crt"))))
            // These stand in for the system's authorities, which know the provider and not the store.
            .env("SSL_CERT_FILE", public)
            .env("NODE_OPTIONS", "--use-openssl-ca")
            // Everything is local, so proxies of this machine must not be used.
            .envs([("NO_PROXY", "*"), ("no_proxy", "*")])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(fs::File::create(cluster.data("shop.log")).expect("a file for its errors"))
            .kill_on_drop(true)
            .spawn()
            .unwrap_or_else(|error| panic!("{}: {error}", example.interpreter));
        let mut lines = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let line = timeout(TIMEOUT, lines.next_line()).await.expect("it starts").expect("it prints text");
        let line = line.unwrap_or_else(|| panic!("{} has ended: see shop.log", example.program));
        let url = line.rsplit(' ').next().expect("its address").to_owned();
        Self { _process: process, cluster, provider, url, client: Client::without_pool() }
    }

    /// Sends a request to the shop once.
    pub async fn ask_once(&self, path: &str, body: &Value) -> Answer {
        self.client.post(format!("{}{path}", self.url), body.to_string()).await
    }

    /// Sends a request to the shop until the response is final.
    pub async fn ask(&self, path: &str, body: &Value) -> Answer {
        self.retry(Request::post(format!("{}{path}", self.url), body.to_string())).await
    }

    pub async fn checkout(&self, wanted: &Value) -> Checkout {
        serde_json::from_value(self.ask("/checkout", wanted).await.expect(201).json()).expect("two ids")
    }

    /// Sends the provider's callback, and returns the outcome. What is left to a person must be in the log.
    pub async fn callback(&self, payment: &str) -> String {
        let response = self.ask("/paid", &json!({"payment": payment})).await.expect(200).json();
        if response["outcome"] == "review" {
            let log = fs::read_to_string(self.cluster.data("shop.log")).expect("a log");
            assert!(log.contains(&format!("REVIEW payment {payment}")), "{response} is not reported");
        }
        response["outcome"].as_str().expect("an outcome").to_owned()
    }

    /// Moves a payment on, and sends the callback.
    pub async fn advance(&self, checkout: &Checkout, to: Status) -> String {
        self.provider.advance(&checkout.payment, to);
        self.callback(&checkout.payment).await
    }

    /// Reads from the store, whatever the status.
    pub async fn read(&self, path: &str) -> Value {
        self.retry(Request::get(format!("{}/v1{path}", self.cluster.front()))).await.json()
    }

    /// The state of an order, or null.
    pub async fn state(&self, order: &str) -> Value {
        self.read(&format!("/orders/{order}?read=linearizable")).await["state"].take()
    }

    /// Writes to the store, as the staff do.
    pub async fn post(&self, path: &str, body: Value) -> Answer {
        let request = Request::post(format!("{}/v1{path}", self.cluster.front()), body.to_string());
        self.retry(request.header("idempotency-key", uuid::Uuid::new_v4())).await
    }

    pub async fn patch(&self, path: &str, body: Value) -> Answer {
        let request = Request::patch(format!("{}/v1{path}", self.cluster.front()), body.to_string());
        self.retry(request.header("idempotency-key", uuid::Uuid::new_v4())).await
    }

    /// Lets the time of a hold run out, if it is live.
    pub async fn end_hold(&self, id: &str) {
        self.patch(&format!("/holds/{id}"), json!({"seconds": 1})).await;
        eventually("the hold ends", || async {
            let live = self.read("/holds?limit=1000").await;
            let is_live = live["holds"].as_array().expect("holds").iter().any(|hold| hold["id"] == id);
            if is_live { Err(id) } else { Ok(()) }
        })
        .await;
    }

    pub async fn back_up(&self) {
        self.cluster.ctl(&["backup", &self.backup_file()]).await;
    }

    /// Loses all disks, and starts again from the backup. The store is then closed.
    pub async fn restore(&self) {
        for node in self.cluster.catalogs() {
            self.cluster.kill(&node).await;
            fs::remove_dir_all(self.cluster.data(&node)).expect("a replica's folder");
        }
        let (is_restored, output) = self.cluster.restore(&self.backup_file()).await;
        assert!(is_restored, "{output}");
        self.cluster.start_all().await.expect("the restored store serves");
        // Until the front end has noticed the new group, its commands count as under way before the restore, and are
        // expired.
        let restored = self.cluster.try_status("catalog-1").await.expect("it serves").applied;
        eventually("the front end follows the restored group", || async {
            let revision =
                self.retry(Request::get(self.cluster.front() + "/v1/items/1?read=linearizable")).await.revision();
            if revision >= restored { Ok(()) } else { Err(format!("it is at {revision}")) }
        })
        .await;
    }

    pub async fn reopen(&self) {
        self.patch("/shop", json!({"closed": false})).await.expect(200);
    }

    fn backup_file(&self) -> String {
        self.cluster.data("shop.backup").display().to_string()
    }

    async fn retry(&self, request: Request) -> Answer {
        eventually("a final response", || async {
            let answer = self.client.try_send(request.clone()).await?;
            anyhow::ensure!(answer.status < 500, "{request:?}: {answer:?}");
            Ok::<_, anyhow::Error>(answer)
        })
        .await
    }
}

/// What the page sends when a customer presses "Buy".
pub fn wanted(item_number: u64, quantity: u64) -> Value {
    let key = format!("checkout/{}", uuid::Uuid::new_v4());
    json!({"key": key, "customer": "Zoë", "lines": [{"item_number": item_number, "quantity": quantity}]})
}
