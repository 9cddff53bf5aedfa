//! Pages that keep their state in the address, while the user goes elsewhere.

use serde_json::json;
use tests::Options;

use super::{Admin, VIEW};

impl Admin {
    /// Changes the address as a link does, but without the event that tells the router.
    async fn begin_navigation(&self, address: &str) {
        self.script(&format!("history.pushState(null, '', {address:?})")).await;
    }

    async fn finish_navigation(&self, title: &str) {
        self.script("dispatchEvent(new HashChangeEvent('hashchange'))").await;
        self.sees("#admin-title", title).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_page_does_not_undo_a_navigation() {
    let Some(admin) = Admin::start("admin-navigation", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    for reference in ["SO-1", "SO-2"] {
        admin.post("/v1/orders", json!({"reference": reference, "lines": [{"item_number": 1, "quantity": 1}]})).await;
    }

    admin.visit("pack/next", "Pack order SO-1").await;
    admin.begin_navigation("#admin/items").await;
    admin.choose("Ship and next").await;
    admin.sees(VIEW, "Pack order SO-2").await;
    admin.finish_navigation("Products").await;

    admin.begin_navigation("#admin/settings").await;
    admin.search("zebra").await;
    admin.sees(VIEW, "match").await;
    admin.finish_navigation("Settings").await;

    // The skip link changes the address too, but stays on the page.
    admin.visit("items", "Products").await;
    admin
        .value("new Promise((done) => { onhashchange = () => done(); document.querySelector('.skip').click(); })")
        .await;
    admin.search("zebra").await;
    admin.until("location.hash === '#admin/items?q=zebra'").await;
    admin.has_no_errors().await;
}
