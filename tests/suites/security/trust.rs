//! Certificates that expire, or are trusted by only some servers.

use std::{
    fs,
    time::{Duration, SystemTime},
};

use cluster_authority::{Authority, Signer};
use cluster_tls::{Certificate, KeyPem, role_name};
use serde_json::Value;
use tests::{Options, TestCluster, eventually};

use crate::stranger::{client, edit_layout, logs, metrics, says, status, trusting};

const DAY: Duration = Duration::from_secs(86_400);

fn install(cluster: &TestCluster, stem: &str, pem: &KeyPem) {
    for (end, text) in [("crt", &pem.chain), ("key", &pem.key)] {
        cluster_layout::file::replace(&cluster.data(&format!("{stem}.{end}")), text, 0o600).unwrap();
    }
}

/// Gives `node` a certificate of the cluster that is a year old and has `left` to go.
pub fn age_certificate(cluster: &TestCluster, node: &str, left: Duration) {
    let (layout, now) = (&cluster.cluster.layout, SystemTime::now());
    let signer = Authority::open(layout).unwrap().newest().unwrap();
    let names = [role_name(node, &layout.cluster), "127.0.0.1".to_owned(), "localhost".to_owned(), "::1".to_owned()];
    install(cluster, &format!("tls/{node}"), &signer.issue_between(&names, now - DAY * 365, now + left).unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_invalid_certificate_for_browsers_is_not_taken_and_holds_nothing_up() {
    let mut cluster = TestCluster::prepare("public-faults", &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| {
        text.replace("[[frontend]]", "[[frontend]]\ncertificate = \"web.crt\"\nkey = \"web.key\"")
    });
    let (known, now) = (Signer::generate().unwrap(), SystemTime::now());
    let issue = |begins, ends| known.issue_between(&["127.0.0.1".to_owned()], begins, ends).unwrap();
    let (good, expired) = (issue(now - DAY, now + DAY * 89), issue(now - DAY * 9, now - DAY));
    install(&cluster, "web", &good);
    cluster.start_all().await.unwrap();
    let old_chain = KeyPem { chain: good.chain.clone() + &issue(now - DAY * 9, now - DAY * 5).chain, ..good.clone() };
    for (wrong, why) in [
        (expired, format!("it ended on {}", cluster_tls::day(now - DAY))),
        (issue(now + DAY, now + DAY * 9), "it is not valid before".to_owned()),
        (old_chain, format!("it ended on {}", cluster_tls::day(now - DAY * 5))),
    ] {
        install(&cluster, "web", &wrong);
        logs(&cluster, "frontend-1", &why).await;
        assert_eq!(status(trusting(known.certificate.as_bytes()).get(cluster.front() + "/livez")).await, 200);
        assert!(!cluster.runs("frontend", &["--check-config"]).await.0, "{why}");
    }
    assert!(!cluster.log("frontend-1").contains("cert renew"));
    says(&cluster, &["status"], "frontend-1: the public-certificate file cannot be reloaded").await;
    cluster.ctl(&["cert", "renew"]).await;
    logs(&cluster, "frontend-1", "reloaded certificates").await;

    fs::remove_file(cluster.data("tls/frontend-1.key")).unwrap();
    install(&cluster, "web", &issue(now - DAY * 80, now + DAY * 10));
    logs(
        &cluster,
        "frontend-1",
        &format!("reloaded the certificate for browsers: until {}", cluster_tls::day(now + DAY * 10)),
    )
    .await;
    says(&cluster, &["status"], "renew it with its issuer").await;
    says(&cluster, &["status"], "frontend-1: the certificate file cannot be reloaded").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn renewals_keep_the_lifetime_and_added_names() {
    let cluster = TestCluster::prepare("lifetimes", &Options::single().secure()).await;
    cluster.ctl(&["cert", "renew", "--days", "823", "--name", "shop.example"]).await;
    assert!(!cluster.runs("catalogctl", &["cert", "make", "--name", "https://shop.example"]).await.0);
    fs::remove_file(cluster.data("tls/order-1.crt")).unwrap();
    for command in ["make", "renew", "new-authority"] {
        cluster.ctl(&["cert", command]).await;
        for node in cluster.cluster.nodes() {
            let made = Certificate::from_pem(&fs::read(cluster.data(&format!("tls/{node}.crt"))).unwrap()).unwrap();
            assert_eq!(made.lifetime().div_duration_f64(DAY).round(), 824.0, "{command} {node}");
            assert_eq!(made.names.contains(&"shop.example".to_owned()), node == "frontend-1", "{command} {node}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_that_misses_a_step_of_an_exchange_is_named() {
    let cluster = TestCluster::prepare("missed-step", &Options::single().secure()).await;
    // The front end has files of its own, as on another machine.
    let (layout, text) = (cluster.data("other.toml"), fs::read_to_string(&cluster.cluster.selector).unwrap());
    fs::write(&layout, text.replace("\"tls\"", "\"copy\"")).unwrap();
    fs::create_dir(cluster.data("copy")).unwrap();
    let copy_files = || {
        for name in ["ca.crt", "frontend-1.crt", "frontend-1.key"] {
            fs::copy(cluster.data("tls").join(name), cluster.data("copy").join(name)).unwrap();
        }
    };
    copy_files();
    cluster.override_start("frontend-1", |start| start.selector = Some(layout.display().to_string()));
    cluster.start_all().await.unwrap();
    let step = || cluster.ctl(&["cert", "new-authority", "--force"]);
    step().await;
    step().await;
    let (bought, said) = cluster.runs("catalogctl", &["buy", "1"]).await;
    assert!(
        !bought && said.contains("refused this command's certificate") && said.contains("nothing was done"),
        "{said}"
    );

    copy_files();
    step().await;
    logs(&cluster, "frontend-1", "reloaded certificates").await;
    // Each server reloads its files on a timer of its own.
    eventually("only the front end trusts both authorities", || async {
        let rows: Vec<Value> = serde_json::from_str(&cluster.ctl(&["cert", "show", "-o", "json"]).await).unwrap();
        let trusted: Vec<_> = rows.iter().filter_map(|row| row["trusts"].as_array()).map(Vec::len).collect();
        if trusted == [1, 1, 2] { Ok(()) } else { Err(format!("{trusted:?}")) }
    })
    .await;
    says(&cluster, &["cert", "show"], "\nfrontend-1: the trusted authorities differ").await;
    says(&cluster, &["status"], "\nfrontend-1: the trusted authorities differ").await;
    assert_eq!(metrics(&cluster, "frontend-1").await.total("frontend_trusted_authority_info"), 2.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_server_whose_certificate_has_expired_is_not_ready() {
    let cluster = &TestCluster::start("expired", Options::single().secure()).await;
    // As the probes of load balancers do.
    let probe = &reqwest::Client::builder().no_proxy().tls_danger_accept_invalid_certs(true).build().unwrap();
    let expires = |node: String| async move {
        // On a busy machine a certificate may expire before it is read.
        eventually("it reads a short-lived certificate", || async {
            age_certificate(cluster, &node, Duration::from_secs(3));
            tokio::time::sleep(Duration::from_secs(1)).await;
            cluster.log(&node).contains("reloaded certificates").then_some(()).ok_or("not yet")
        })
        .await;
        eventually("it is not ready", || async {
            let response = probe.get(cluster.url(&node) + "/readyz").send().await.unwrap();
            let (status, text) = (response.status(), response.text().await.unwrap());
            (status == 503 && text.contains("certificate is not valid")).then_some(()).ok_or(text)
        })
        .await;
    };
    futures::future::join_all(cluster.cluster.nodes().into_iter().map(expires)).await;
    cluster.ctl(&["cert", "renew"]).await;
    eventually("it is ready again", || async {
        client(cluster).get(cluster.front() + "/readyz").send().await?.error_for_status()
    })
    .await;
}
