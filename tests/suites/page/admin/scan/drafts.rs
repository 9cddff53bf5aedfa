//! A draft outlasts reloads, outages and other tabs, and is saved once.

use cluster_layout::Right;
use serde_json::json;

use super::{Admin, QUESTION, RESULT};
use crate::admin::VIEW;

pub(super) const LOSE_ANSWERS: &str = "const send = window.fetch;
    window.fetch = (url, options) => send(url, options).then((answer) => options.method === 'POST' ? Promise.reject() : answer);";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draft_survives_and_is_saved_once() {
    let Some((admin, token)) = Admin::stockroom("scan-drafts", &[Right::Stock, Right::Browse]).await else { return };
    admin.go_offline().await;
    admin.scan_all(&["CMD.RECEIVE", "MUG-1"]).await;
    admin.type_slowly("6\r").await;
    admin.scan("MUG-10").await;
    admin.sees(VIEW, "3 scans recorded").await;
    admin.sees(VIEW, "Your scans are kept").await;
    admin.set_latency(0).await;
    admin.reload().await;
    admin.has_lines("2:1 1:6").await;
    admin.choose("Sign out").await;
    admin.sign_in(&token).await;
    admin.has_lines("2:1 1:6").await;

    let first = admin.tab().await;
    let second = admin.open_tab().await;
    admin.visit("count?mode=receive", "Sign in").await;
    admin.sign_in(&token).await;
    admin.scan("MUG-1").await;
    admin.has_lines("2:1 1:7").await;
    admin.turn_to(&first).await;
    admin.has_lines("2:1 1:7").await;
    admin.script(LOSE_ANSWERS).await;
    admin.scan_all(&["CMD.SAVE", "756022"]).await;
    admin.sees(VIEW, "The save is not confirmed yet").await;
    assert_eq!(admin.on_hand(&[1, 2, 3]).await, json!([17, 11, 10]));
    admin.reload().await;
    admin.has_lines("3:1").await;
    admin.turn_to(&second).await;
    admin.has_lines("3:1").await;
    admin.scan_all(&["CMD.SAVE", "CMD.SAVE"]).await;
    admin.sees(RESULT, "nothing to save").await;
    assert_eq!(admin.on_hand(&[1, 2, 3]).await, json!([17, 11, 11]));

    // After a day the store has forgotten the key.
    admin.script(LOSE_ANSWERS).await;
    admin.scan_all(&["MUG-1", "CMD.SAVE"]).await;
    admin.sees(VIEW, "The save is not confirmed yet").await;
    admin.script("const now = Date.now; Date.now = () => now() + 24 * 3_600_000").await;
    admin.answers("too old to repeat safely", "It was saved").await;
    admin.has_lines("").await;
    assert_eq!(admin.on_hand(&[1]).await, json!([18]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outage_or_a_restore_asks_and_a_long_draft_is_saved_in_parts() {
    let Some((admin, _)) = Admin::stockroom("scan-restore", &[Right::Stock, Right::Browse]).await else { return };
    let backup = admin.cluster.data("shop.backup");
    admin.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
    admin.go_offline().await;
    admin.scan("MUG-1").await;
    admin.script("const now = Date.now; Date.now = () => now() + 60_000").await;
    admin.set_latency(0).await;
    admin.scan("CMD.SAVE").await;
    admin.answers("looked up long after", "Do not save").await;
    admin.cluster.replace_with(&backup).await.unwrap();
    admin.scan("CMD.SAVE").await;
    admin.answers("restored from a backup", "They still apply").await;
    admin.sees(RESULT, "Saved.").await;
    assert_eq!(admin.on_hand(&[1]).await, json!([1]));

    let items: Vec<_> = (101..=1100).map(|n| json!({"item_number": n, "title": "Spoon", "cost": 1})).collect();
    admin.post("/v1/items:batch", json!({"items": items})).await;
    admin.fill_draft("count", 1000).await;
    admin.scan("MUG-10").await;
    admin.sees(".scan-bar", "1,001 units of 1,001 items").await;
    admin.cluster.reopen().await;
    admin.sell_at_till(2, 3).await;
    admin.scan("CMD.SAVE").await;
    admin.sees(QUESTION, "0, although 2 more left than you counted").await;
    admin.answers("went from 10 to 7", "Keep my count").await;
    admin.has_lines("").await;
    admin.sees(RESULT, "Saved. Counted 1,001 units of 1,001 items.").await;
    assert_eq!(admin.on_hand(&[101, 1100, 2]).await, json!([1, 1, 1]));
    admin.has_no_errors().await;
}
