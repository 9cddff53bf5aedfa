//! Without a majority, the page says what is wrong and how old its data is.

use tests::{Client, Options, TestCluster};

use crate::{
    browser::{PHONE, browser},
    holds::{LEFT, hold},
    rules,
    shop::{buy, open},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_quorum_the_page_says_that_buying_fails_and_how_old_its_data_is() {
    let test = "without_a_quorum_the_page_says_that_buying_fails_and_how_old_its_data_is";
    let Some(browser) = browser(test).await else { return };
    let cluster = TestCluster::start("page-quorum", Options::new()).await;
    let client = Client::new();
    open(&browser, &cluster).await;
    buy(&browser, &[1]).await;
    let (leader, followers) = (cluster.leader().await, cluster.followers().await);
    cluster.kill_at_once(&followers);
    browser.until_text("#halt", "Nothing can be bought: 2 of 3 catalogs are down. What you see is from ").await;
    browser.until_text("#stream", "As of ").await;
    rules::are_kept(&browser, "the shop without a quorum").await;
    browser.picture("no-quorum-light-desktop.png", false).await;

    browser.click("a[data-to=cluster]").await;
    browser
        .until_text(".headline", "Nothing can be bought: 2 of 3 catalogs are down. Nobody leads. Not answering: ")
        .await;
    browser.until_text(&format!(".replica[data-node='{leader}'] .badge"), "No majority").await;
    let down = format!(".replica[data-node='{}']", followers[0]);
    browser.until_text(&down, "Not answering since ").await;
    browser.until_text(&format!("{down} .why"), "onnection").await;
    for server in ["order-1", "order-2"] {
        browser.until_text(&format!("[data-node={server}]"), "Waiting").await;
        browser.until_text(&format!("[data-node={server}]"), "waits for a leader").await;
    }
    rules::are_kept(&browser, "the cluster without a quorum").await;
    browser.picture("no-quorum-cluster-light-desktop.png", true).await;
    let seen = client.get(cluster.front() + "/v1/cluster").await.expect(200).json();
    assert!(seen["leader"].is_null() && seen["orders"][0]["active"] == true, "{seen}");

    // A page that is opened now has no data, and says so in a customer's words.
    browser.set_screen(PHONE).await;
    browser.go("about:blank").await;
    browser.go(&(cluster.front() + "/")).await;
    browser.until_text("#halt", "Nothing can be bought: 2 of 3 catalogs are down").await;
    browser.until_text("#found", "The catalogue cannot be shown yet").await;
    browser.until_text("#orders-body", "The orders cannot be read at the moment").await;
    let all = browser.text("body").await;
    assert!(!all.contains("os error") && !all.contains("No orders"), "{all}");
    browser.picture("no-quorum-light-phone.png", false).await;

    for node in &followers {
        cluster.restart(node).await;
    }
    browser.until("document.querySelector('#halt').textContent === ''").await;
    browser.until("document.querySelector('#stream').dataset.state === 'live'").await;
    browser.until_text("#orders-body", "1 book").await;
    assert_eq!(browser.text("#errors").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_countdown_stops_without_a_quorum() {
    let Some(browser) = browser("the_countdown_stops_without_a_quorum").await else { return };
    let options = Options::new().set("roles", r#"{ anyone = ["browse", "buy"] }"#).secure();
    let cluster = TestCluster::start("page-paused", options).await;
    open(&browser, &cluster).await;
    hold(&browser, &[1]).await;
    let followers = cluster.followers().await;
    cluster.kill_at_once(&followers);
    browser.until_text("#held .left", "Paused").await;
    // The outage lasts longer than the hold.
    browser
        .script(
            "const now = Date.now; Date.now = () => now() + 900_000; window.times = [];
             setInterval(() => times.push(document.querySelector('#held .left').textContent), 100);",
        )
        .await;
    browser.until("times.length > 15").await;
    browser.picture("hold-paused-light-desktop.png", false).await;
    cluster.restart(&followers[0]).await;
    browser.until(&format!("{LEFT} > 500")).await;
    assert_eq!(browser.value("times.includes('0:00')").await, false);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_view_names_the_entry_at_which_a_replica_has_halted() {
    let Some(browser) = browser("the_cluster_view_names_the_entry_at_which_a_replica_has_halted").await else { return };
    let bug = vec![("CATALOG_TEST_PLANTED_BUG".into(), "order:ada".into())];
    let plant = |cluster: &TestCluster| cluster.override_start("catalog-1", |start| start.environment = bug.clone());
    let (cluster, ()) = TestCluster::start_after("page-halted", Options::single(), plant).await;
    open(&browser, &cluster).await;
    browser.click("a[data-to=cluster]").await;
    let order = r#"{"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada"}"#;
    Client::new().post(cluster.front() + "/v1/orders", order).await.expect(503);

    browser.until_text(".headline", "Halted: catalog-1.").await;
    browser.until_text(".replica .badge", "Halted").await;
    browser.until_text(".replica .why", "halted at entry ").await;
    browser.until_text(".replica .why", "drop the entry and block its request").await;
    rules::are_kept(&browser, "the cluster with a halted replica").await;
    browser.picture("halted-cluster-light-desktop.png", true).await;
}
