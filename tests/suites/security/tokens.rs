//! A token that is removed or has expired stops working, and operators are told where it does not.

use std::{
    fs,
    os::unix::fs::symlink,
    time::{Duration, SystemTime},
};

use cluster_layout::{Right, layout::edit::save};
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster, eventually};

use crate::stranger::{client, edit_layout, logs, metrics, says, status, token};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_end_with_their_token() {
    let cluster = TestCluster::start("token-streams", Options::single().secure()).await;
    let (http, file) = (client(&cluster), cluster.data("tokens.toml"));
    let watch = |secret: &str| http.get(cluster.front() + "/v1/watch").bearer_auth(secret);
    let till = token(&cluster, "till", &["--can", "browse", "--expires", "2100-01-31"]).await;
    assert!(cluster.ctl(&["token", "list"]).await.contains("2100-01-31T23:59:59Z"));
    let mut other = watch(cluster.token.as_ref().unwrap()).send().await.unwrap();
    let removed = watch(&till).send().await.unwrap().error_for_status().unwrap();
    let said = cluster.ctl(&["token", "remove", "till"]).await;
    assert!(said.contains("it is refused by catalog-1, order-1, frontend-1"), "{said}");
    assert_eq!(status(watch(&till)).await, 401);
    removed.text().await.expect("the stream ends");

    // On a busy machine a token may expire before it is used.
    let (guest, expiring) = eventually("a stream of a short-lived token", || async {
        let name = format!("guest-{}", token_file::read(&file).unwrap().len());
        let expires = SystemTime::now() + Duration::from_secs(3);
        let secret = token_file::add(&file, &name, &[Right::Browse], None, Some(expires)).unwrap();
        logs(&cluster, "frontend-1", &format!("{name} is new")).await;
        watch(&secret).send().await.unwrap().error_for_status().map(|stream| (secret, stream))
    })
    .await;
    expiring.text().await.expect("the stream ends");
    assert_eq!(status(watch(&guest)).await, 401);

    cluster.ctl(&["set-cost", "1", "987654"]).await;
    let mut events = Vec::new();
    while !String::from_utf8_lossy(&events).contains("987654") {
        events.extend(other.chunk().await.unwrap().expect("other streams go on"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tokens_that_a_server_has_not_applied_are_reported() {
    let cluster = TestCluster::prepare("token-faults", &Options::single().secure()).await;
    let [file, copy, layout] = ["tokens.toml", "copy.toml", "other.toml"].map(|name| cluster.data(name));
    let till = token_file::add(&file, "till", &[Right::Buy], None, None).unwrap();
    // The front end has files of its own, as on another machine.
    let text = fs::read_to_string(&cluster.cluster.selector).unwrap();
    fs::write(&layout, text.replace("tokens.toml", "copy.toml")).unwrap();
    fs::copy(&file, &copy).unwrap();
    cluster.override_start("frontend-1", |start| start.selector = Some(layout.display().to_string()));
    cluster.start_all().await.unwrap();
    let buy = || status(client(&cluster).get(cluster.front() + "/buy/1").bearer_auth(&till));

    save(&copy, "[[token").unwrap();
    says(&cluster, &["status"], "frontend-1: the tokens file cannot be reloaded").await;
    let (is_valid, said) = cluster.runs("catalogctl", &["--timeout", "2", "token", "remove", "till"]).await;
    let outdated = said.lines().find(|line| line.contains("STILL BE ACCEPTED"));
    assert!(!is_valid && outdated.is_some_and(|line| line.ends_with("frontend-1")), "{said}");
    says(&cluster, &["status"], "\nfrontend-1: the tokens in use differ").await;
    says(&cluster, &["status", "-o", "json"], "the tokens in use differ").await;

    fs::remove_file(&copy).unwrap();
    logs(&cluster, "frontend-1", "is missing or empty").await;
    let failed = metrics(&cluster, "frontend-1").await;
    assert_eq!(failed.get("frontend_reload_failing{file=\"tokens\"}"), 1.0);
    assert_eq!(failed.total("frontend_reload_failures_total"), 2.0);
    // It keeps its other tokens, and learns the removal from the data.
    let admin = client(&cluster).get(cluster.front() + "/buy/1").bearer_auth(cluster.token.as_ref().unwrap());
    assert_eq!(status(admin).await, 200);
    logs(&cluster, "frontend-1", "till was removed").await;
    assert_eq!(buy().await, 401);

    symlink(&file, &copy).unwrap();
    logs(&cluster, "frontend-1", "till is removed").await;
    assert_eq!(buy().await, 401);
    assert!(!cluster.ctl(&["status"]).await.contains("tokens"));

    cluster.kill("order-1").await;
    let removal: Value = serde_json::from_str(&cluster.ctl(&["token", "remove", "admin", "-o", "json"]).await).unwrap();
    assert!(removal["current"] == json!(["catalog-1", "frontend-1"]) && removal["unknown"]["order-1"].is_string());
    save(&layout, "retired = [").unwrap();
    says(&cluster, &["status"], "frontend-1: the layout file cannot be reloaded").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_are_private_by_default_and_public_ones_are_warned_of() {
    let mut cluster = TestCluster::start("private-orders", Options::single().secure()).await;
    let (http, front) = (client(&cluster), cluster.front());
    let get = |path: &str| status(http.get(format!("{front}{path}")));
    assert_eq!([get("/v1/items").await, get("/v1/orders").await, get("/v1/holds").await], [200, 401, 401]);
    assert!(!cluster.ctl(&["status"]).await.contains("anyone"));

    edit_layout(&mut cluster, |text| text.replace("\"browse\"", "\"read\""));
    cluster.kill("frontend-1").await;
    cluster.restart("frontend-1").await;
    assert_eq!([get("/v1/items").await, get("/v1/orders").await], [200, 200]);
    logs(&cluster, "frontend-1", "shows all orders").await;
    says(&cluster, &["status"], "\nfrontend-1: anyone = [\"read\"] shows all orders").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expiring_token_is_warned_of_and_rotated_with_an_overlap() {
    let cluster = TestCluster::start("token-rotation", Options::single().secure()).await;
    let buy = |secret: &str| status(client(&cluster).get(cluster.front() + "/buy/1").bearer_auth(secret));
    let metric = async |name: &str, token: &str| {
        metrics(&cluster, "frontend-1").await.get(&format!("frontend_token_{name}{{token=\"{token}\"}}"))
    };
    let old = token(&cluster, "shop", &["--can", "buy", "--expires", "13d"]).await;
    token(&cluster, "a\"b\\", &["--can", "buy", "--expires", "15d"]).await;
    assert_eq!([buy(&old).await, buy(&old).await], [200, 200]);
    assert_eq!((metric("requests_total", "shop").await, metric("expiring", "shop").await), (2.0, 1.0));
    assert_eq!((metric("requests_total", "a%22b%5C").await, metric("expiring", "a%22b%5C").await), (0.0, 0.0));
    says(&cluster, &["status"], "run catalogctl token rotate shop").await;

    let (succeeded, said) = cluster.runs("catalogctl", &["token", "rotate", "shop"]).await;
    assert!(!succeeded && said.contains("--expires"), "{said}");
    let rotate = ["token", "rotate", "shop", "--overlap", "1h", "--expires", "90d"];
    let new = cluster.ctl(&rotate).await.lines().next().unwrap().to_owned();
    for node in cluster.cluster.nodes() {
        logs(&cluster, &node, "shop.old is new").await;
    }
    assert!(!cluster.ctl(&["status"]).await.contains("the token"));
    assert_eq!([buy(&old).await, buy(&new).await], [200, 200]);
    says(&cluster, &["status"], "give its clients the new token shop").await;
    let ends = SystemTime::UNIX_EPOCH + Duration::from_secs_f64(metric("expiry_timestamp_seconds", "shop.old").await);
    assert!(ends <= SystemTime::now() + Duration::from_secs(3600));
    let (succeeded, said) = cluster.runs("catalogctl", &rotate).await;
    assert!(!succeeded && said.contains("token remove shop.old"), "{said}");

    assert!(cluster.ctl(&["token", "remove", "shop"]).await.contains("shop.old is removed"));
    assert_eq!([buy(&old).await, buy(&new).await], [401, 401]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_needs_no_quorum_and_fails_if_a_running_server_does_not_respond() {
    let cluster = TestCluster::start("token-busy", Options::single().secure()).await;
    let till = token(&cluster, "till", &["--can", "buy"]).await;
    cluster.pause("catalog-1").await;
    let (succeeded, said) = cluster.runs("catalogctl", &["--timeout", "1", "token", "remove", "till"]).await;
    assert!(!succeeded && said.contains("catalog-1 could not be checked"), "{said}");
    logs(&cluster, "frontend-1", "till is removed").await;
    assert_eq!(status(client(&cluster).get(cluster.front() + "/buy/1").bearer_auth(&till)).await, 401);
    let pending = async || metrics(&cluster, "frontend-1").await.get("frontend_token_removals_pending");
    assert_eq!(pending().await, 1.0);
    cluster.resume("catalog-1");
    eventually("the data has the removal", || async { (pending().await == 0.0).then_some(()).ok_or("not yet") }).await;
}
