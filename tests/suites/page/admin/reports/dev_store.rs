//! A dev store with tokens, whose clock gives the reports a past.

use std::{collections::HashMap, process::Stdio};

use jiff::Timestamp;
use reqwest::Method;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tests::{Client, Request, TIMEOUT};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::{Child, Command},
    time::timeout,
};

use super::{Rows, ZONE, rows_of};
use crate::admin::Admin;

const TOKENS: [&str; 3] = ["owner=read,buy,edit", "accountant=read", "stockroom=edit"];

pub struct DevStore {
    pub url: String,
    tokens: HashMap<String, String>,
    client: Client,
    child: Child,
}

fn program(name: &str) -> Command {
    Command::new(tests::cluster::binaries().expect("built programs").join(name))
}

impl DevStore {
    pub async fn start() -> Self {
        let mut command = program("cluster-config");
        command.arg("dev").args(TOKENS.iter().flat_map(|token| ["--token", token]));
        let mut child = command.stdout(Stdio::piped()).spawn().expect("it runs");
        let mut output = BufReader::new(child.stdout.take().expect("a pipe")).lines();
        let mut line = async || timeout(TIMEOUT, output.next_line()).await.expect("it serves").unwrap().unwrap();
        let url = line().await;
        let mut tokens = HashMap::new();
        for _ in TOKENS {
            let line = line().await;
            let (name, secret) = line.split_once('=').expect("a token");
            tokens.insert(name.to_owned(), secret.to_owned());
        }
        Self { url, tokens, client: Client::new(), child }
    }

    pub fn token(&self, name: &str) -> &str {
        &self.tokens[name]
    }

    /// Sends a request like `POST /v1/orders` as the owner. It must succeed.
    pub async fn send(&self, line: &str, body: Value) -> Value {
        let (method, path) = line.split_once(' ').expect("a method and a path");
        let mut request = Request::new(method.parse::<Method>().expect("a method"), format!("{}{path}", self.url))
            .header("authorization", format!("Bearer {}", self.token("owner")));
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let answer = self.client.send(request).await;
        assert!(answer.status < 300, "{line}: {}", answer.text());
        serde_json::from_str(&answer.text()).unwrap_or_default()
    }

    async fn advance(&self, seconds: i64) -> Value {
        self.send("POST /v1/test/clock", json!({"advance_seconds": seconds})).await
    }

    pub async fn move_to(&self, time: &str) {
        let second = |text: &str| text.parse::<Timestamp>().expect("a time").as_second();
        let now = second(self.advance(0).await["time"].as_str().expect("a time"));
        self.advance(second(time) - now).await;
    }

    /// A script that sets a page's clock to the store's.
    pub async fn browser_clock(&self) -> String {
        let ahead = &self.advance(0).await["ahead_seconds"];
        format!(
            "window.Date = class extends Date {{
               constructor(...parts) {{ super(...(parts.length ? parts : [Date.now()])); }}
               static now() {{ return super.now() + 1000 * {ahead}; }}
             }};"
        )
    }

    /// Goes to an address of this store's admin, and waits until it shows `text`.
    pub async fn visit(&self, admin: &Admin, address: &str, text: &str) {
        admin.script("document.querySelector('#admin-title').parentElement.parentElement.replaceChildren()").await;
        admin.go(&format!("{}/#admin/{address}", self.url)).await;
        admin.sees(crate::admin::VIEW, text).await;
    }

    /// The CSV file that catalogctl prints for these arguments.
    pub async fn csv(&self, arguments: &str) -> Rows {
        let mut command = program("catalogctl");
        command.args(["--address", &self.url]).args(arguments.split(' ')).args(["--zone", ZONE, "-o", "csv"]);
        let output = command.env("CATALOG_STORE_TOKEN", self.token("accountant")).output().await.expect("it runs");
        assert!(output.status.success(), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
        rows_of(&output.stdout)
    }
}

/// After SIGTERM, the launcher ends its servers and removes their files.
impl Drop for DevStore {
    fn drop(&mut self) {
        if let Some(pid) = self.child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
            let _ended = kill_process(pid, Signal::TERM);
        }
        let began = std::time::Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) && began.elapsed() < TIMEOUT {
            std::thread::sleep(std::time::Duration::from_millis(5));
        }
    }
}
