//! Webhooks from `catalogctl` to a receiver: signatures, failures, and restores.

use std::{
    fs,
    sync::{Arc, Mutex},
};

use anyhow::ensure;
use serde_json::{Value, json};
use tests::{
    Options, TestCluster, eventually,
    receiver::{Delivery, Reaction, Receiver},
};

use crate::{backup::sh, shop::Shop};

/// A receiver that keeps all requests.
struct Partner {
    receiver: Receiver,
    /// The status that it answers with, and the requests that nobody has taken.
    state: Arc<Mutex<(u16, Vec<Delivery>)>>,
}

impl Partner {
    async fn start() -> Self {
        let state = Arc::new(Mutex::new((204, Vec::new())));
        let shared = state.clone();
        let receiver = Receiver::start(move |delivery| {
            let mut state = shared.lock().expect("a lock");
            state.1.push(delivery);
            Reaction::Status(state.0)
        });
        Self { receiver: receiver.await, state }
    }

    fn answer_with(&self, status: u16) {
        self.state.lock().expect("a lock").0 = status;
    }

    /// Takes the requests up to the first with an event of this type.
    async fn take_until(&self, kind: &str) -> Vec<Delivery> {
        eventually(kind, async || {
            let requests = &mut self.state.lock().expect("a lock").1;
            let at = requests.iter().position(|request| request.events().iter().any(|event| event["type"] == kind));
            at.map(|at| requests.drain(..=at).collect()).ok_or("it has not come")
        })
        .await
    }

    async fn cluster(&self, name: &str) -> TestCluster {
        TestCluster::start(name, Options::single().webhooks_to(&self.receiver.address)).await
    }
}

async fn webhook(cluster: &TestCluster, arguments: &str) -> Value {
    serde_json::from_str(&sh(cluster, &format!("catalogctl -o json webhook {arguments}"), 0, "").await).expect("JSON")
}

async fn shows(cluster: &TestCluster, member: &str, value: &Value) {
    eventually(member, async || {
        let now = webhook(cluster, "show erp").await;
        ensure!(now.pointer(member) == Some(value), "{now}");
        Ok(())
    })
    .await;
}

/// Whether the library of Standard Webhooks accepts the request with each of the secrets.
async fn verify(cluster: &TestCluster, request: &Delivery, secrets: [&Value; 2]) -> Value {
    let body = String::from_utf8_lossy(&request.body);
    let input = json!({"body": body, "headers": request.headers, "secrets": secrets});
    fs::write(cluster.data("request.json"), input.to_string()).expect("a file");
    let root = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
    let script = format!(
        "PYTHONPATH=$({root}/.ci/setup/python-tools python-clients 2>/dev/null) python3 {root}/tests/suites/e2e/verify.py <request.json"
    );
    serde_json::from_str(&sh(cluster, &script, 0, "").await).expect("JSON")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deliveries_are_signed_and_have_no_customer() {
    let partner = Partner::start().await;
    let (cluster, url) = (&partner.cluster("webhooks-signed").await, partner.receiver.url("/hook?shop=1"));
    let own_port = format!("catalogctl webhook add {}/v1/orders --type '*'", cluster.front());
    sh(cluster, &own_port, 1, "a port of this store").await;
    let old = webhook(cluster, &format!("add '{url}' --type 'order.*' --key erp")).await["secret"].take();
    sh(cluster, "catalogctl change 1 --cost 7 && catalogctl buy 1 --customer ada --note gift --reference SO-1", 0, "")
        .await;
    let [placed] = &partner.take_until("order.placed").await[..] else { panic!("a price is not an order") };
    let (event, body) = (&placed.events()[0], String::from_utf8_lossy(&placed.body));
    assert_eq!((&*placed.path, &event["data"]["reference"]), ("/hook?shop=1", &json!("SO-1")));
    assert!(!body.contains("\"ada\"") && !body.contains("gift"), "{body}");

    let new = webhook(cluster, "rotate erp").await["secret"].take();
    assert_eq!(verify(cluster, placed, [&old, &new]).await, json!([true, false]));
    sh(cluster, "catalogctl webhook test erp", 0, "204").await;
    let tested = partner.take_until("webhook.test").await.remove(0);
    assert_eq!(verify(cluster, &tested, [&old, &new]).await, json!([true, true]));
    let secret = new.as_str().and_then(|secret| secret.strip_prefix("whsec_")).expect("a secret");
    assert!(["catalog-1", "frontend-1"].iter().all(|node| !cluster.log(node).contains(secret)));

    partner.answer_with(307);
    let said = sh(cluster, "catalogctl webhook test erp", 1, "redirects are not followed").await;
    assert!(!said.contains("private"), "the receiver's body is shown: {said}");
    assert!(partner.state.lock().expect("a lock").1.iter().all(|request| request.path != "/moved"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_receiver_that_is_gone_is_reported_and_misses_nothing() {
    let partner = Partner::start().await;
    let cluster = &partner.cluster("webhooks-gone").await;
    webhook(cluster, &format!("add {} --type '*' --key erp", partner.receiver.url("/"))).await;
    partner.answer_with(410);
    sh(cluster, "catalogctl buy 1 --key o && catalogctl cancel o", 0, "").await;
    shows(cluster, "/paused_by", &json!("receiver")).await;
    sh(cluster, "catalogctl status; true", 0, "webhook resume").await;
    assert_eq!(Shop::new(cluster).metric("catalog-1", "catalog_webhooks{state=\"stopped\"}").await as u64, 1);

    partner.answer_with(200);
    webhook(cluster, "resume erp").await;
    let requests = partner.take_until("order.cancelled").await;
    let ids: Vec<_> = requests.iter().map(|request| &request.headers["webhook-id"]).collect();
    assert!(ids.len() == 3 && ids[0] == ids[1] && ids[1] != ids[2], "{ids:?}");
    shows(cluster, "/cursor", &requests[2].events()[0]["data"]["cursor"]).await;

    webhook(cluster, "change erp --batch 100").await;
    webhook(cluster, "seek erp start").await;
    let replayed: Vec<_> = partner.take_until("order.cancelled").await.iter().flat_map(Delivery::events).collect();
    let journal = Shop::new(cluster).get("/v1/journal").await.json();
    assert_eq!(json!(replayed.iter().map(|event| &event["data"]).collect::<Vec<_>>()), journal["entries"]);
    sh(cluster, "catalogctl webhook remove erp && catalogctl webhook list", 0, "no webhooks").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_store_calls_nobody_until_it_is_told_to() {
    let partner = Partner::start().await;
    let cluster = &partner.cluster("webhooks-restore").await;
    let added = webhook(cluster, &format!("add {} --type '*' --key erp", partner.receiver.url("/hidden"))).await;
    let [id, secret] = ["id", "secret"].map(|field| added[field].as_str().expect("a string"));
    let feed = Shop::new(cluster).get("/v1/items:changes").await.json()["next"].take();
    sh(cluster, "catalogctl backup shop.backup && catalogctl buy 1", 0, "").await;
    partner.take_until("order.placed").await;

    cluster.kill_at_once(&cluster.catalogs());
    let listed = format!("{id}: * to 127.0.0.1\n");
    let said = sh(cluster, "rm -r catalog-1; catalog-raft -i 1 --restore shop.backup", 0, &listed).await;
    assert!(!said.contains(secret.trim_start_matches("whsec_")) && !said.contains("hidden"), "{said}");
    cluster.start_all().await.expect("it serves again");
    sh(cluster, "catalogctl change 1 --cost 7", 0, "").await;
    shows(cluster, "/paused_by", &json!("restore")).await;
    let path = format!("/v1/items:changes?after={}", feed.as_str().expect("a cursor"));
    assert_eq!(Shop::new(cluster).get(&path).await.expect(410).json()["type"], "/problems/cursor-gone");
    // Its request is behind any that a running subscription would have sent.
    webhook(cluster, "test erp").await;
    assert_eq!(partner.take_until("webhook.test").await.len(), 1);

    webhook(cluster, "resume erp").await;
    let requests = partner.take_until("item.priced").await;
    let types: Vec<_> = requests.iter().map(|request| request.events()[0]["type"].take()).collect();
    assert_eq!(types, ["store.restored", "item.priced"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn headers_reach_the_receiver_and_nobody_else() {
    let partner = Partner::start().await;
    let (cluster, url) = (&partner.cluster("webhooks-headers").await, partner.receiver.url("/"));
    let added =
        webhook(cluster, &format!("add {url} --type '*' --key erp --header 'Authorization: Bearer s3:cret'")).await;
    for (header, why) in
        [("Host: s3:cret", "reserved"), ("Webhook-Id: 1", "reserved"), ("A: s3:cret\r\nB: c", "one line")]
    {
        let said = sh(cluster, &format!("catalogctl webhook change erp --header '{header}'"), 1, why).await;
        assert!(!said.contains("s3:cret"), "{said}");
    }
    let sent = async || {
        webhook(cluster, "test erp").await;
        partner.take_until("webhook.test").await.pop().expect("a request").headers.remove("authorization")
    };
    webhook(cluster, "rotate erp").await;
    cluster.kill("catalog-1").await;
    cluster.restart("catalog-1").await;
    assert_eq!(sent().await.as_deref(), Some("Bearer s3:cret"));
    let shown = format!("{added}{}{}", webhook(cluster, "list").await, cluster.log("catalog-1"));
    assert!(!shown.contains("s3:cret"), "{shown}");
    webhook(cluster, "change erp --no-headers").await;
    assert_eq!(sent().await, None);
}
