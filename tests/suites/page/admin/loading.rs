//! What opening the Admin view transfers, and what a tab does when the files of its build are late or gone.

use serde_json::json;
use tests::{Options, TestCluster};

use super::{Admin, VIEW, button};
use crate::browser::browser;

/// Keeps the timer that imports all screens from firing until the test calls `loadAll`.
const HOLD_BACK: &str = "performance.setResourceTimingBufferSize(1000);
    const later = window.setTimeout;
    window.setTimeout = (work, ms) => (String(work).includes('loadAll') ? (window.loadAll = work) : later(work, ms));";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_screen_loads_alone_and_no_file_is_loaded_twice() {
    let Some(admin) = Admin::start("admin-loading", Options::single()).await else { return };
    admin.before_each_page(HOLD_BACK).await;
    admin.visit("", "Overview").await;
    let (requests, bytes) = admin.transferred("/page/").await;
    assert!(requests <= 120 && bytes <= 350_000, "the overview takes {requests} files and {bytes} bytes");

    // A screen whose files cannot be had, as after an upgrade, offers a reload.
    admin.own("Network.enable", json!({})).await;
    admin.own("Network.setBlockedURLs", json!({"urls": ["*/page/*"]})).await;
    admin.click(".sidebar a[href='#admin/holds']").await;
    admin.sees(VIEW, "This page could not be loaded").await;
    admin.looks_right("not-loaded").await;
    admin.own("Network.setBlockedURLs", json!({"urls": []})).await;
    admin.choose("Reload").await;
    admin.sees("#admin-title", "Holds").await;

    // Once all screens are imported, the tab needs no more files.
    admin.script("return loadAll()").await;
    admin.own("Network.setBlockedURLs", json!({"urls": ["*/page/*.js"]})).await;
    admin.visit("import", "Import").await;
    admin.own("Network.setBlockedURLs", json!({"urls": []})).await;

    // Only the script that reports errors is revalidated, and at most an icon is loaded again.
    admin.reload().await;
    admin.script("return loadAll()").await;
    let (requests, _) = admin.transferred("/page/").await;
    assert!(requests <= 2, "{requests} files were loaded again");
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_screen_that_arrives_during_a_click_in_the_sidebar_does_not_swallow_it() {
    let Some(browser) = browser("admin-late-screen").await else { return };
    let admin = Admin::new(browser, TestCluster::start("admin-late-screen", Options::single().secure()).await);
    admin.before_each_page(HOLD_BACK).await;
    admin.visit("", "Overview").await;
    let request_late = async |screen: &str| {
        admin.own("Fetch.enable", json!({"patterns": [{"urlPattern": "*/page/*.js"}]})).await;
        admin.script(&format!("location.hash = '#admin/{screen}'")).await;
        admin.until("!document.querySelector('#admin-title')").await;
    };
    let arrives = async |title: &str| {
        admin.own("Fetch.disable", json!({})).await;
        admin.sees("#admin-title", title).await;
    };

    request_late("holds").await;
    admin.slow_click(".sidebar a[href='#admin/settings']", arrives("Holds")).await;
    admin.sees("#admin-title", "Settings").await;

    request_late("reports").await;
    admin.slow_click(&button("Sign in"), arrives("Reports")).await;
    admin.sees("#token[open]", "Sign in with your token").await;
    admin.has_no_errors().await;
}
