//! `cluster-config dev`: what it prints, what it refuses, and that nothing stays behind.

mod clock;
mod keys;
mod listen;
mod long_reports;
mod losses;
mod month_end;
mod pairs;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    thread,
    time::{Duration, Instant},
};

use futures::future::join_all;
use reqwest::Method;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use serde_json::{Value, json};
use tempfile::TempDir;
use tests::{Answer, Client, Options, Request, TIMEOUT, TestCluster, eventually};
use tokio::{
    io::{AsyncBufReadExt, BufReader, Lines},
    process::{Child, ChildStdout, Command},
    time::timeout,
};

const PRODUCTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/checkout/products.csv");

/// A dev store, and the temporary folder that only it uses.
struct Dev {
    url: String,
    output: Lines<BufReader<ChildStdout>>,
    child: Child,
    folder: TempDir,
}

fn program(name: &str) -> PathBuf {
    tests::cluster::binaries().expect("built programs").join(name)
}

fn dev(arguments: &[&str]) -> Command {
    let mut command = Command::new(program("cluster-config"));
    command.arg("dev").args(arguments);
    command
}

impl Dev {
    async fn start(arguments: &[&str]) -> Self {
        Self::of(dev(arguments)).await
    }

    async fn of(mut command: Command) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        command.env("TMPDIR", folder.path()).stdout(Stdio::piped()).process_group(0).kill_on_drop(true);
        let mut child = command.spawn().expect("it runs");
        let mut output = BufReader::new(child.stdout.take().expect("a pipe")).lines();
        let url = timeout(TIMEOUT, output.next_line()).await.expect("it serves").expect("text").expect("a URL");
        Self { url, output, child, folder }
    }

    fn request(&self, line: &str, body: &Value) -> Request {
        let (method, path) = line.split_once(' ').expect("a method and a path");
        let request = Request::new(method.parse::<Method>().expect("a method"), format!("{}{path}", self.url));
        if body.is_null() { request } else { request.header("content-type", "application/json").body(body.to_string()) }
    }

    async fn send(&self, line: &str, body: Value) -> Answer {
        Client::new().send(self.request(line, &body)).await
    }

    async fn send_under(&self, key: &str, line: &str, body: Value) -> Answer {
        Client::new().send(self.request(line, &body).header("idempotency-key", key)).await
    }

    async fn get(&self, path: &str) -> Value {
        self.send(&format!("GET {path}"), Value::Null).await.json()
    }

    /// Adds the next item.
    async fn add(&self, quantity: u64) {
        let item = json!({"title": "Mug", "topic": "Kitchen", "cost": 100, "quantity": quantity});
        self.send("POST /v1/items", item).await.expect(201);
    }

    fn pid(&self) -> Pid {
        Pid::from_raw(self.child.id().expect("it runs").cast_signed()).expect("a process")
    }

    async fn wait_until_gone(&mut self) {
        let closed = timeout(TIMEOUT, self.output.next_line()).await.expect("the launcher ends");
        assert_eq!(closed.expect("text"), None);
        eventually("no server and no file is left", || async {
            let left = (servers_in(self.folder.path()), fs::read_dir(self.folder.path()).expect("a folder").count());
            if left == (Vec::new(), 0) { Ok(()) } else { Err(format!("{left:?}")) }
        })
        .await;
    }
}

/// After SIGTERM, the launcher waits for its servers. After the SIGKILL of `kill_on_drop` alone, they would outlive the
/// test.
impl Drop for Dev {
    fn drop(&mut self) {
        if self.child.id().is_none() {
            return;
        }
        let _ended = kill_process(self.pid(), Signal::TERM);
        let began = Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) && began.elapsed() < TIMEOUT {
            thread::sleep(Duration::from_millis(5));
        }
    }
}

/// The processes whose command lines name a path in this folder.
fn servers_in(folder: &Path) -> Vec<Pid> {
    let ids = fs::read_dir("/proc").expect("Linux").filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    let names_folder = |id: &i32| {
        fs::read_to_string(format!("/proc/{id}/cmdline")).is_ok_and(|line| line.contains(&*folder.to_string_lossy()))
    };
    ids.filter(names_folder).filter_map(Pid::from_raw).collect()
}

/// What a command that must fail says. It must leave no file either.
async fn refusal(mut command: Command) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let output = command.env("TMPDIR", folder.path()).stdin(Stdio::null()).kill_on_drop(true).output();
    let output = timeout(TIMEOUT, output).await.expect("it ends").expect("it runs");
    assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");
    assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[tokio::test]
async fn several_start_empty_and_serve_their_first_request() {
    let stores = join_all((0..4).map(|_| Dev::start(&[]))).await;
    for (store, quantity) in stores.iter().zip(1..) {
        assert!(store.url.starts_with("http://127.0.0.1:"), "{}", store.url);
        assert_eq!(store.get("/v1/items?q=mug").await["items"], json!([]));
        store.add(quantity).await;
        store.send("POST /v1/orders", json!({"lines": [{"item_number": 1, "quantity": 1}]})).await.expect(201);
        assert_eq!(store.get("/v1/items/1").await["quantity"], quantity - 1);
        for server in servers_in(store.folder.path()) {
            let running = fs::read_link(format!("/proc/{}/exe", server.as_raw_nonzero())).expect("a program");
            assert!(!running.starts_with(store.folder.path()), "{running:?} is a copy");
        }
    }
}

#[tokio::test]
async fn nothing_stays_behind_however_it_ends() {
    for signal in [Signal::TERM, Signal::INT, Signal::HUP, Signal::KILL] {
        let mut store = Dev::start(&[]).await;
        assert_eq!(servers_in(store.folder.path()).len(), 3);
        kill_process_group(store.pid(), signal).expect("it runs");
        assert_eq!(store.child.wait().await.expect("a status").success(), signal != Signal::KILL);
        store.wait_until_gone().await;
    }
}

#[tokio::test]
async fn it_ends_when_its_parent_is_killed() {
    let mut parent = Command::new("sh");
    parent.args(["-c", "\"$0\" dev & wait"]).arg(program("cluster-config"));
    let mut store = Dev::of(parent).await;
    store.child.kill().await.expect("it runs");
    store.wait_until_gone().await;
}

#[tokio::test]
async fn it_fails_when_a_server_is_killed() {
    let mut store = Dev::start(&[]).await;
    kill_process(servers_in(store.folder.path())[0], Signal::KILL).expect("it runs");
    assert_eq!(store.child.wait().await.expect("a status").code(), Some(1));
    store.wait_until_gone().await;
}

#[tokio::test]
async fn options_give_it_items_and_tokens() {
    let mut store = Dev::start(&["--items", PRODUCTS, "--currency", "EUR", "--token", "shop=browse,buy"]).await;
    let line = store.output.next_line().await.expect("text").expect("a token");
    let token = line.strip_prefix("shop=").expect("its name");
    let with_token = |line, body| store.request(line, &body).header("authorization", format!("Bearer {token}"));
    store.send("GET /v1/items/sku:SIX", Value::Null).await.expect(401);
    let pack = Client::new().send(with_token("GET /v1/items/sku:SIX", Value::Null)).await.expect(200).json();
    assert_eq!((&pack["cost"], &pack["quantity"]), (&json!(799), &json!(1)));
    Client::new().send(with_token("PATCH /v1/items/1", json!({"cost": 1}))).await.expect(403);
    store.send("POST /v1/test/clock", json!({"advance_seconds": 1})).await.expect(200);
}

#[tokio::test]
async fn wrong_options_are_named() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    fs::write(&file, "item_number,title,topic,cost,quantity\n1,Mug,Kitchen,5,many\n").expect("a file");
    for (arguments, expected) in [
        (&["--items", "absent.csv"][..], "absent.csv: there is no such file"),
        (&["--items", file.path().to_str().expect("text")], "many"),
        (&["--items", PRODUCTS], "name it with --currency\n"),
        (&["--currency", "Euro"], "is not a currency"),
        (&["--token", "shop"], "such as shop=read,buy"),
        (&["--token", "shop=sell"], "the rights are"),
        (&["--token", "a=buy", "--token", "a=read"], "names a twice"),
        (&["--listen", "35303"], "such as 127.0.0.1:35303"),
        (&["--listen", "127.0.0.1:0"], "leave out --listen"),
        (&["--listen", "192.0.2.1:35303"], "not an address of this machine"),
        (&["--from", "/nowhere"], "--from"),
        (&["-c", "4"], "always starts empty"),
        (&["--run-dir", "run"], "always starts empty"),
    ] {
        let said = refusal(dev(arguments)).await;
        assert!(said.contains(expected), "{arguments:?}: {said}");
    }
}

#[tokio::test]
async fn an_error_or_a_warning_about_the_items_is_said_once() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    let path = file.path().to_str().expect("text");
    fs::write(path, "item_number,title,topic,cost,quantity\n1,Mug,Kitchen,5,plenty\n").expect("a file");
    let said = refusal(dev(&["--items", path])).await;
    assert_eq!(said.lines().filter(|line| line.contains("plenty")).count(), 1, "{said}");
    assert!(!said.contains("--currency"), "{said}");

    fs::write(path, "sku,title,topic,price,quantity\nMUG,Mug,Kitchen,1.00,-3\n").expect("a file");
    let log = tempfile::NamedTempFile::new().expect("a file");
    let mut command = dev(&["--items", path, "--currency", "EUR"]);
    command.env_remove("RUST_LOG").stderr(log.reopen().expect("a file"));
    let _store = Dev::of(command).await;
    eventually("one warning", || async {
        let said = fs::read_to_string(&log).expect("text");
        if said.matches("negative quantities").count() == 1 { Ok(()) } else { Err(said) }
    })
    .await;
}

#[tokio::test]
async fn no_other_store_has_its_routes_or_can_be_made_one() {
    let cluster = TestCluster::start("not-dev", Options::single()).await;
    for node in ["frontend-1", "order-1", "catalog-1"] {
        for path in ["clock", "lose-response"] {
            let url = format!("{}/v1/test/{path}", cluster.url(node));
            Client::new().post(url, r#"{"advance_seconds": 1}"#).await.expect(404);
        }
    }
    let as_dev_server = |name, layout: &Path, folder: &Path| {
        let mut command = Command::new(program(name));
        command.arg("--dev-store").arg("-c").arg(layout).arg("--run-dir").arg(folder);
        refusal(command)
    };
    let layout = Path::new(&cluster.cluster.selector);
    for name in ["catalog-raft", "order", "frontend"] {
        let said = as_dev_server(name, layout, &cluster.cluster.run_dir).await;
        assert!(said.contains("only in a folder that cluster-config dev has made"), "{name}: {said}");
    }

    let disguised = tempfile::Builder::new().prefix("catalog-store-dev-").tempdir().expect("a folder");
    let copy = disguised.path().join("dev-store.toml");
    fs::copy(layout, &copy).expect("a file");
    let data = disguised.path().join("catalog-1");
    std::os::unix::fs::symlink(cluster.data("catalog-1"), &data).expect("a link");
    let said = as_dev_server("catalog-raft", &copy, disguised.path()).await;
    assert!(said.contains("cannot open or restore data"), "{said}");
    assert!(data.join("db").exists());

    let text = fs::read_to_string(layout).expect("a layout");
    assert!(cluster_layout::Layout::parse(&format!("is_dev_store = true\n{text}"), layout).is_err());
}
