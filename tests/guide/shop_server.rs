//! Runs a shop of `docs/checkout` as it stands there, and asks it as its page and the payment provider do.

use std::{process::Stdio, time::Duration};

use serde_json::Value;
use tests::{Answer, Client, Request, TestCluster, eventually};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::{Child, Command},
    time::timeout,
};

use crate::{file, provider::Provider};

/// How long the program may take to start.
const START_PATIENCE: Duration = Duration::from_secs(30);

/// A running shop. It ends when this is dropped.
#[derive(Debug)]
pub struct ShopServer {
    url: String,
    client: Client,
    _process: Child,
}

impl ShopServer {
    /// Starts `interpreter program`. Holds last for `hold_seconds`.
    pub async fn start(
        interpreter: &str,
        program: &str,
        cluster: &TestCluster,
        provider: &Provider,
        hold_seconds: u32,
    ) -> Self {
        let log = std::fs::File::create(cluster.cluster.run_dir.join("shop.log")).expect("a file for its errors");
        let mut process = Command::new(interpreter)
            .arg(file(program))
            .envs([("STORE", cluster.front()), ("PROVIDER", provider.url.clone())])
            .envs([("PORT", "0".to_owned()), ("HOLD_SECONDS", hold_seconds.to_string())])
            .envs(cluster.token.iter().map(|token| ("CATALOG_STORE_TOKEN", token)))
            .envs(["SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS"].map(|name| (name, cluster.data("tls/ca.crt"))))
            // Everything is local, so proxies of this machine must not be used.
            .envs([("NO_PROXY", "*"), ("no_proxy", "*")])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .unwrap_or_else(|error| panic!("{interpreter}: {error}"));
        let mut lines = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let line = timeout(START_PATIENCE, lines.next_line()).await.expect("it starts").expect("it prints text");
        let line = line.unwrap_or_else(|| panic!("{program} has ended: see shop.log"));
        let url = line.rsplit(' ').next().expect("its address").to_owned();
        Self { url, client: Client::without_pool(), _process: process }
    }

    /// Sends a request until the answer is final.
    pub async fn ask(&self, path: &str, body: &Value) -> Answer {
        eventually(path, || async {
            let answer = self.client.try_send(Request::post(format!("{}{path}", self.url), body.to_string())).await?;
            anyhow::ensure!(answer.status < 500, "{answer:?}");
            Ok::<_, anyhow::Error>(answer)
        })
        .await
    }
}
