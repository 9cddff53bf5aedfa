//! A client that has nothing but the cluster's `ca.crt`, and what these tests share.

use std::fs;

use reqwest::{Certificate, Client, RequestBuilder};
use tests::{TestCluster, eventually, metrics::Metrics};

/// A client that trusts these authorities alone.
pub fn trusting(pem: &[u8]) -> Client {
    let authorities = Certificate::from_pem_bundle(pem).unwrap();
    Client::builder().no_proxy().tls_certs_only(authorities).timeout(tests::TIMEOUT).build().unwrap()
}

pub fn client(cluster: &TestCluster) -> Client {
    trusting(&fs::read(cluster.data("tls/ca.crt")).unwrap())
}

pub async fn status(request: RequestBuilder) -> u16 {
    request.send().await.unwrap().status().as_u16()
}

/// Changes the layout's file. Servers that run notice only `retired`.
pub fn edit_layout(cluster: &mut TestCluster, change: impl FnOnce(String) -> String) {
    let path = &cluster.cluster.selector;
    fs::write(path, change(fs::read_to_string(path).unwrap())).unwrap();
    cluster.reload_layout();
}

/// Makes a token, and waits until all servers know it.
pub async fn token(cluster: &TestCluster, name: &str, options: &[&str]) -> String {
    let said = cluster.ctl(&[&["token", "add", name], options].concat()).await;
    for node in cluster.cluster.nodes() {
        logs(cluster, &node, &format!("{name} is new")).await;
    }
    said.lines().next().unwrap().to_owned()
}

/// Waits until the log of `node` has these words.
pub async fn logs(cluster: &TestCluster, node: &str, words: &str) {
    let has_them = || async { cluster.log(node).contains(words).then_some(()).ok_or("it does not") };
    eventually(&format!("{node} logs {words:?}"), has_them).await;
}

/// Waits until `catalogctl` with these arguments prints these words.
pub async fn says(cluster: &TestCluster, arguments: &[&str], words: &str) {
    eventually(&format!("{arguments:?} says {words:?}"), || async {
        let (_, said) = cluster.runs("catalogctl", arguments).await;
        said.contains(words).then_some(()).ok_or(said)
    })
    .await;
}

pub async fn metrics(cluster: &TestCluster, node: &str) -> Metrics {
    Metrics::parse(&tests::Client::new().get(cluster.url(node) + "/metrics").await.text()).unwrap()
}
