//! Proxies and caches between clients and servers, and repeated requests.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
    time::Duration,
};

use cluster_config::launch::free_addresses;
use serde_json::json;
use tests::{Options, Request, TestCluster, eventually};
use tokio::time::timeout;

use crate::shop::{BOUGHT, Shop};

const TIMEOUT: Duration = Duration::from_secs(30);

/// An nginx with its default settings before one server. Dropping it ends it.
struct Nginx {
    process: Child,
    url: String,
    _folder: tempfile::TempDir,
}

impl Nginx {
    /// `None` if nginx is not installed.
    async fn before(server: &str) -> Option<Self> {
        let folder = tempfile::tempdir().expect("a folder");
        let address = free_addresses(1).expect("a free port").remove(0);
        let layout = format!(
            "worker_processes 1; daemon off; pid nginx.pid; error_log nginx.log; events {{}}\n\
             http {{ access_log off; client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; \
             scgi_temp_path scgi; server {{ listen {address}; location / {{ proxy_pass {server}; }} }} }}\n"
        );
        std::fs::write(folder.path().join("nginx.conf"), layout).expect("a file");
        let program = ["/usr/sbin/nginx", "/usr/local/sbin/nginx", "/usr/bin/nginx"]
            .into_iter()
            .find(|path| Path::new(path).exists())?;
        let mut command = Command::new(program);
        command.arg("-p").arg(folder.path()).args(["-c", "nginx.conf", "-e", "nginx.log"]);
        let process = command.stdin(Stdio::null()).stderr(Stdio::null()).spawn().expect("nginx starts");
        let nginx = Self { process, url: format!("http://{address}"), _folder: folder };
        let client = tests::Client::new();
        eventually("nginx serves", || async {
            client.try_send(Request::get(format!("{}/livez", nginx.url))).await.map_err(|error| format!("{error:#}"))
        })
        .await;
        Some(nginx)
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        // Its worker ends only after SIGTERM.
        if let Some(pid) = rustix::process::Pid::from_raw(self.process.id().cast_signed()) {
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        }
        let _ = self.process.wait();
    }
}

/// An nginx with default settings must not buffer the stream of changes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nginx_does_not_buffer_the_stream_of_changes() {
    let cluster = TestCluster::start("between", Options::single()).await;
    let Some(nginx) = Nginx::before(&cluster.front()).await else {
        tests::skip("nginx is not installed");
        return;
    };
    let http = reqwest::Client::builder().no_proxy().build().expect("a client");
    for (path, event) in [("/v1/watch", "event: bookmark"), ("/v1/cluster", "event: cluster")] {
        let request = http.get(format!("{}{path}", nginx.url)).header("accept", "text/event-stream");
        let mut stream = timeout(TIMEOUT, request.send()).await.expect("an answer in time").expect("an answer");
        let mut told = String::new();
        while !told.contains(event) {
            let chunk = timeout(TIMEOUT, stream.chunk()).await.expect("it is held back").expect("a stream");
            told.push_str(&String::from_utf8_lossy(&chunk.expect("it goes on")));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_servers_send_cache_control() {
    let cluster = TestCluster::start("between", Options::new()).await;
    let shop = Shop::new(&cluster);
    let own = shop.own_item(5, 5).await;
    let number = own.number;
    for (node, path, expected) in [
        ("catalog-1", "/list", "no-cache"),
        ("catalog-2", &format!("/lookup/{number}"), "no-cache"),
        ("catalog-1", "/v1/items", "no-cache"),
        ("catalog-2", "/v1/items/1", "no-cache"),
        ("catalog-2", &format!("/update_c/{number}/6"), "no-store"),
        ("catalog-1", "/v1/status", "no-store"),
        ("catalog-1", "/livez", "no-store"),
        ("catalog-1", "/readyz", "no-store"),
        ("catalog-1", "/metrics", "no-store"),
        ("catalog-1", "/nothing", "no-store"),
        ("order-1", "/v1/orders", "no-cache"),
        ("order-1", &format!("/buy/{number}"), "no-store"),
        ("order-1", "/livez", "no-store"),
        ("order-1", "/readyz", "no-store"),
        ("order-1", "/metrics", "no-store"),
        ("order-1", "/nothing", "no-store"),
    ] {
        let answer = shop.get_at(node, path).await;
        assert_eq!(answer.header("cache-control"), Some(expected), "{node} {path}: {answer:?}");
    }
    let bought = shop.post_at("order-1", "/buy/", json!({"item_number": number})).await;
    assert_eq!(bought.header("cache-control"), Some("no-store"));
}

/// `Idempotency-Key: "K"`, the form in the draft standard, and `K` mean the same key at all servers.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_key_is_the_same_with_quotes_and_without() {
    let cluster = TestCluster::start("between", Options::new()).await;
    let shop = Shop::new(&cluster);
    let own = shop.own_item(5, 5).await;
    let under = async |node: &str, key: &str, path: String| {
        let request = Request::get(cluster.url(node) + &path).header("idempotency-key", key);
        shop.client.send(request).await.expect(200).text()
    };
    let plain = format!("quoted-{}", own.number);
    let quoted = format!("\"{plain}\"");
    for (node, key) in [("frontend-1", &quoted), ("order-1", &plain), ("order-2", &quoted), ("frontend-1", &plain)] {
        assert_eq!(under(node, key, format!("/buy/{}", own.number)).await, BOUGHT);
    }
    assert_eq!(shop.get(&format!("/get_quantity/{}", own.number)).await.text(), r#"{"quantity": 4}"#);
    let (plain, quoted) = (format!("{plain}-more"), format!("\"{plain}-more\""));
    for (node, key) in [("catalog-1", &quoted), ("catalog-2", &plain), ("frontend-1", &quoted)] {
        under(node, key, format!("/update_q/{}/3", own.number)).await;
    }
    assert_eq!(shop.get(&format!("/get_quantity/{}", own.number)).await.text(), r#"{"quantity": 7}"#);
}

/// A change whose condition allows several versions takes effect once. Its repetition gets the same answer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repeated_conditional_change_takes_effect_once() {
    let cluster = TestCluster::start("between", Options::new()).await;
    let shop = Shop::new(&cluster);
    let own = shop.own_item(5, 5).await;
    let url = format!("{}/v1/items/{}", cluster.front(), own.number);
    for (n, (header, tags)) in
        [("if-match", "\"1.0\", "), ("if-none-match", "\"1.0\", \"2.0\"")].into_iter().enumerate()
    {
        let tag = shop.client.get(&url).await.expect(200).header("etag").expect("a tag").to_owned();
        let tags = if header == "if-match" { format!("{tags}{tag}") } else { tags.to_owned() };
        let change = |add: i64| {
            let request = Request::patch(&url, json!({"add_quantity": add}).to_string()).header(header, &tags);
            shop.client.send(request.header("idempotency-key", format!("conditional-{n}-{}", own.number)))
        };
        let first = change(1).await.expect(200);
        // The item has changed in between.
        shop.get(&format!("/update_c/{}/{}", own.number, n + 7)).await.expect(200);
        let again = change(1).await.expect(200);
        assert_eq!((first.text(), first.revision()), (again.text(), again.revision()), "{header}");
        assert_eq!(change(2).await.status, 422, "the same key for another change");
    }
    assert_eq!(shop.get(&format!("/get_quantity/{}", own.number)).await.text(), r#"{"quantity": 7}"#);
}
