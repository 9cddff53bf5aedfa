//! A request that the operator has blocked stops only itself, and not the screen that sent it.

use serde_json::json;
use tests::Options;

use super::{
    Admin, DIALOG,
    bulk::{many_mugs, mugs, other_prices, preview_a_rise_of},
    scan::RESULT,
};

const BLOCKED: &str = "01a21f4a-9bba-76ac-8640-77cc8092a738";

fn with_block(options: Options) -> Options {
    options.set("blocked_requests", json!([BLOCKED]))
}

/// Gives this tab's next write the blocked key, also in its retries. The first `lost` attempts get no response.
async fn block_next_write(admin: &Admin, lost: u32) {
    let script = format!(
        "const send = window.fetch;
         let first;
         let lost = {lost};
         window.fetch = async (url, options) => {{
           const key = options.headers['idempotency-key'];
           first ??= key;
           if (!key || key !== first) return send(url, options);
           if (lost-- > 0) throw new TypeError('the response was lost');
           return send(url, {{ ...options, headers: {{ ...options.headers, 'idempotency-key': '{BLOCKED}' }} }});
         }};"
    );
    admin.script(&script).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_stockroom_and_the_counter_go_on_after_a_blocked_request() {
    let Some(admin) = Admin::start("admin-blocked-save", with_block(mugs())).await else { return };
    admin.patch("/v1/items/1", json!({"sku": "MUG"})).await;
    admin.visit("count?mode=receive", "Mug 1").await;
    block_next_write(&admin, 0).await;
    admin.scan_all(&["MUG", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Not saved. This request is blocked").await;
    admin.scan("MUG").await;
    admin.has_lines("1:2").await;

    // An attempt without a response may have taken effect.
    block_next_write(&admin, 1).await;
    admin.scan("CMD.SAVE").await;
    admin.answers("A save was never confirmed, and is blocked now", "It was not saved").await;
    admin.scan("CMD.SAVE").await;
    admin.sees(RESULT, "Saved. Received 2 units").await;
    assert_eq!(admin.get("/v1/items/1/stock").await["available"], 11);

    admin.visit("orders", "No orders yet").await;
    block_next_write(&admin, 1).await;
    admin.choose("New order").await;
    admin.scan("MUG").await;
    admin.is_refused("to lift the block. The change may have been saved. Try again").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_of_many_items_passes_over_a_blocked_batch() {
    let Some(admin) = Admin::start("admin-blocked-bulk", with_block(many_mugs(1002))).await else { return };
    preview_a_rise_of(&admin, "Select all 1,002").await;
    block_next_write(&admin, 0).await;
    admin.choose("Change 1,002 items").await;
    admin.sees(DIALOG, "Done: 2 items. 1,000 items left unchanged: Mug 1: This request is blocked").await;
    assert_eq!(other_prices(&admin, 1000).await, json!({"1001": 1100, "1002": 1100}));
}
