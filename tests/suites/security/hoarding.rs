//! A token that holds all stock is found, and its holds are released, also after its removal.

use catalog_model::{
    CommandId, KeyOrigin,
    levels::NEWEST_LEVEL,
    v2::{Action, Command},
};
use order_link::{
    BATCH_PATH, PlaceBatch,
    v2::{LEVEL_HEADER, encode_batch},
};
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::{
    audit::line,
    stranger::{client, status, token},
};

async fn document(request: RequestBuilder, token: &str) -> Value {
    request.bearer_auth(token).send().await.unwrap().error_for_status().unwrap().json().await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_sees_who_holds_and_only_edit_releases_by_token() {
    let cluster = TestCluster::start("hoarding", Options::single().secure()).await;
    let http = client(&cluster);
    let partner = token(&cluster, "partner", &["--can", "buy"]).await;
    let web = token(&cluster, "web", &["--can", "read,buy"]).await;
    let office = token(&cluster, "office", &["--can", "edit"]).await;
    let read = async |path: &str| document(http.get(cluster.front() + path), &web).await;
    let hold = |node: &str, key: &str, quantity: u64| {
        let body = json!({"lines": [{"item_number": 1, "quantity": quantity}], "customer": key, "wait": true});
        http.post(cluster.url(node) + "/v1/holds").header("idempotency-key", key).json(&body)
    };
    assert_eq!(document(hold("frontend-1", "ada", 1), &web).await["by"], "web");
    assert_eq!(document(hold("order-1", "all", 99), &partner).await.get("by"), None);
    document(hold("frontend-1", "more", 50), &partner).await;
    document(hold("frontend-1", "bob", 2), &web).await;
    for node in ["frontend-1", "order-1"] {
        let url = cluster.url(node) + "/v1/holds/all";
        assert_eq!(document(http.get(&url), &partner).await.get("by"), None);
        assert_eq!(document(http.patch(&url).json(&json!({"seconds": 900})), &partner).await.get("by"), None);
        assert_eq!(document(http.get(&url), &web).await["by"], "partner");
    }
    let extension = Action::ExtendHold { hold: CommandId::from_key("all").unwrap(), seconds: 900 };
    let revision = read("/v1/holds").await["revision"].as_u64().unwrap();
    let command = Command::new(CommandId::new(), KeyOrigin::Made, revision, extension);
    let batch = encode_batch(&PlaceBatch { commands: vec![&command], wait_ms: 60_000 });
    let request =
        http.post(cluster.url("order-1") + BATCH_PATH).header(LEVEL_HEADER, NEWEST_LEVEL.to_string()).body(batch);
    let binary = request.bearer_auth(&partner).send().await.unwrap().text().await.unwrap();
    assert!(binary.contains("all") && !binary.contains("partner"), "{binary:?}");

    let first = json!({"by": "partner", "holds": 1, "units": 99, "places": 1});
    assert_eq!(read("/v1/holds:summary").await["holders"][0], first);
    assert_eq!(read("/v1/holds?by=partner&state=any").await["holds"].as_array().unwrap().len(), 2);
    let release = http.post(cluster.front() + "/v1/holds:release").json(&json!({"by": "web"}));
    assert_eq!(status(release.bearer_auth(&partner)).await, 403);

    cluster.ctl(&["token", "remove", "partner"]).await;
    assert!(cluster.ctl(&["holds", "all"]).await.contains("by: partner"));
    // This fills the cache.
    assert_eq!(read("/v1/items/1").await["quantity"], 0);
    let said = cluster.ctl(&["release", "--by", "partner", "--token", &office]).await;
    assert!(said.contains("released 1 hold and 1 waiting place of partner"), "{said}");
    assert_eq!(read("/v1/items/1").await["quantity"], 97);
    assert_eq!(read("/v1/holds:summary").await["holders"], json!([{"by": "web", "holds": 2, "units": 3, "places": 0}]));
    let change = json!({"released_holds_of": "partner"});
    line(&cluster, "frontend-1.audit", json!({"who": "office", "change": change, "done": true})).await;
}
