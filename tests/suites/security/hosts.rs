//! A request without a token must name a host that no stranger can own, because of DNS rebinding.

use tests::{Client, Options, Request, TestCluster, eventually};

use crate::stranger::{client, status, token};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_server_serves_a_foreign_host_name() {
    let options = Options::single().set("allowed_origins", r#"["https://shop.example"]"#);
    let cluster = TestCluster::start("foreign-host", options).await;
    let http = Client::new();
    for (node, path) in [
        ("frontend-1", "/v1/orders"),
        ("frontend-1", "/lookup/1"),
        ("frontend-1", "/update_c/1/0"),
        ("order-1", "/v1/orders"),
        ("catalog-1", "/update_c/1/0"),
        ("catalog-1", "/metrics"),
    ] {
        let get = |path: &str, host: &str| http.send(Request::get(cluster.url(node) + path).header("host", host));
        for host in ["shop.example", "store:35303"] {
            get(path, host).await.expect(200);
        }
        let refused = get(path, "other.example").await.expect(403).text();
        assert!(refused.contains("other.example") && refused.contains("`allowed_origins`"), "{refused}");
        get("/livez", "other.example").await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_passes_under_any_name_and_a_certificate_makes_its_names_known() {
    let cluster = TestCluster::start("known-host", Options::single().secure()).await;
    let http = client(&cluster);
    let office = token(&cluster, "office", &["--can", "read"]).await;
    let get = |path: &str| http.get(cluster.front() + path).header("host", "shop.example");
    assert_eq!(status(get("/v1/orders").bearer_auth(&office)).await, 200);
    assert_eq!(status(get("/v1/orders").bearer_auth("wrong")).await, 401);
    assert_eq!(status(get("/metrics")).await, 403);
    assert_eq!(status(get("/metrics").bearer_auth("wrong")).await, 403);
    cluster.ctl(&["cert", "make", "--name", "shop.example"]).await;
    eventually("the certificate's name is known", || async {
        anyhow::ensure!(status(get("/metrics")).await == 200);
        Ok(())
    })
    .await;
}
