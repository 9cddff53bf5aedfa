//! What the admin offers with each token, and what it says when the store cannot serve it.

use cluster_layout::Right;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{Admin, HISTORY, TYPED_ENTER, VIEW, basket};
use crate::{browser::browser, rules, shop};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn it_offers_what_the_token_permits_and_signs_out() {
    let Some(browser) = browser("admin-tokens").await else { return };
    let (cluster, [auditor, stockroom]) =
        TestCluster::start_after("admin-tokens", Options::single().secure(), |cluster| {
            let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
            [("auditor", Right::Read), ("stockroom", Right::Edit)]
                .map(|(name, right)| token_file::add(file, name, &[right], None, None).unwrap())
        })
        .await;
    let admin = Admin::new(browser, cluster);
    let enter = async |token: &str| admin.type_into("#token input", &format!("{token}{TYPED_ENTER}")).await;
    let offers = async || {
        admin.value("[...document.querySelectorAll('.sidebar a, .stack button')].map((one) => one.textContent)").await
    };
    let order = admin.create("/v1/orders", basket("lovelace", 1, 1)).await;

    admin.visit("", "To see sales, you need a token").await;
    admin.sees(VIEW, "catalogctl token add NAME --can read,buy,edit").await;
    rules::are_kept(&admin, "the admin without a token").await;
    admin.picture("admin-signed-out.png", false).await;
    admin.visit("items/1", "Available 99").await;
    assert_eq!(offers().await, json!(["Overview", "Products", "Settings"]));
    admin.choose("Sign in").await;
    enter("wrong").await;
    admin.sees("#token[open]", "does not know that token").await;
    enter(&stockroom).await;
    admin.choose("Receive").await;
    admin.fill("add_quantity", "5").await;
    admin.save().await;
    assert_eq!(
        offers().await,
        json!([
            "Overview",
            "Products",
            "Stockroom",
            "Import",
            "Settings",
            "Limited sale",
            "Withdraw",
            "Edit",
            "Receive",
            "Count",
            "Write off"
        ])
    );

    admin.choose("Sign out").await;
    admin.choose("Sign in").await;
    enter(&auditor).await;
    admin.sees(HISTORY, "Received 5 – stockroom").await;
    admin.visit(&format!("orders/{order}"), "lovelace").await;
    admin.sees(VIEW, "Signed in as auditor").await;
    admin.picture("admin-signed-in.png", false).await;
    assert_eq!(offers().await, json!(["Overview", "Products", "Orders", "Holds", "Reports", "Settings"]));
    admin.choose("Sign out").await;
    admin.sees(VIEW, "you need a token").await;
    let left =
        admin.value("document.body.textContent + JSON.stringify([sessionStorage, localStorage])").await.to_string();
    assert!(!left.contains("lovelace") && !left.contains(&auditor), "{left}");
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn it_says_what_it_waits_for_and_recovers_by_itself() {
    let Some(browser) = browser("admin-waits").await else { return };
    let admin = Admin::new(browser, TestCluster::start("admin-waits", Options::single()).await);
    shop::open(&admin, &admin.cluster).await;
    let is_loaded = "performance.getEntriesByType('resource').some(({name}) => name.includes('/admin/'))";
    assert_eq!(admin.value(is_loaded).await, false, "customers download the admin");
    let refuse = "window.realFetch = fetch;
        window.refusal = [{type: '/problems/upgrade-required'}, {status: 409}];
        window.fetch = async (url, options) =>
          url.startsWith('/v1/sales') ? Response.json(...refusal) : realFetch(url, options);";
    admin.script(refuse).await;
    admin.click("[data-to=admin]").await;
    admin.sees(VIEW, "catalogctl upgrade finish").await;
    assert_eq!(admin.value(is_loaded).await, true);
    admin.picture("admin-upgrade-required.png", false).await;

    // A small store fills its indexes too fast to be seen at it.
    admin.script("window.refusal = [{type: '/problems/index-not-ready', percent: 40}, {status: 503}]").await;
    admin.sees(VIEW, "indexing earlier orders: 40% done").await;
    admin.script("window.fetch = realFetch").await;
    admin.sees(VIEW, "No sales in this period.").await;

    admin.visit("items/1", "Item added").await;
    admin.cluster.kill("frontend-1").await;
    admin.sees(VIEW, "cannot be reached. What you see may be out of date.").await;
    admin.cluster.restart("frontend-1").await;
    admin.until("!document.querySelector('.panel .notice:not(:empty)')").await;
    admin.click("[data-to=shop]").await;
    admin.cluster.ctl(&["buy", "1"]).await;
    admin.until_text(".row[data-number='1']", "99 in stock").await;
    admin.has_no_errors().await;
}
