//! What opening the Admin view transfers, and what a tab does when the files of its build are gone.

use serde_json::json;
use tests::Options;

use super::{Admin, VIEW};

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
