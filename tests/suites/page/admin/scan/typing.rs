//! People who type fast, hold a key, paste or use an input method are not taken for a scanner.

use std::time::Duration;

use serde_json::json;
use tests::Options;

use crate::admin::{Admin, DIALOG, HISTORY};

/// 170 words a minute.
const FAST: Duration = Duration::from_millis(70);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_scanner_is_taken_for_a_scanner() {
    let Some(admin) = Admin::start("scan-typing", Options::single()).await else { return };
    admin.visit("items/1", "On hand").await;
    let begin = async || {
        admin.choose("Receive").await;
        admin.fill("add_quantity", "1").await;
        admin.click("[name=reason]").await;
    };
    let is_saved = async |reason: &str| {
        admin.until("!document.querySelector('dialog[open]')").await;
        admin.sees(HISTORY, &format!("Received 1 {reason}")).await;
    };
    let enter = async || admin.keys("\r", FAST).await;

    begin().await;
    admin.keys("a fast typist\r", FAST).await;
    is_saved("a fast typist").await;

    begin().await;
    for is_repeat in [false, true, true, true, true, true, true] {
        let event = json!({"type": "keyDown", "key": "0", "text": "0", "autoRepeat": is_repeat});
        admin.own("Input.dispatchKeyEvent", event).await;
    }
    enter().await;
    is_saved("0000000").await;

    begin().await;
    admin.own("Input.insertText", json!({"text": "4006381333931"})).await;
    enter().await;
    is_saved("4006381333931").await;

    begin().await;
    for text in ["n", "no", "nou", "nouh", "nouhi", "nouhin"] {
        admin.own("Input.imeSetComposition", json!({"text": text, "selectionStart": 1, "selectionEnd": 1})).await;
        admin.own("Input.dispatchKeyEvent", json!({"type": "rawKeyDown", "key": "n"})).await;
    }
    admin.own("Input.insertText", json!({"text": "納品"})).await;
    enter().await;
    is_saved("納品").await;

    // A scan leaves the text and the cursor as they were, whether it ends with Tab or with two Enters.
    begin().await;
    admin.keys("ad", FAST).await;
    admin.click("[name=reason]").await;
    admin.script("document.activeElement.setSelectionRange(1, 1)").await;
    admin.keys("SLOW-SCANNER\r", Duration::from_millis(45)).await;
    admin.keys("TWICE\r\rTABBED\t", Duration::from_millis(8)).await;
    admin.sees(DIALOG, "Scanned, but not used here: “SLOW-SCANNER”, “TWICE”, “TABBED”.").await;
    admin.looks_right("scan-unused").await;
    admin.type_slowly("n\r").await;
    is_saved("and").await;

    // A field's listeners never hear of a scan. Timers are stopped, because a stalled scan does reach them.
    begin().await;
    let listen = "window.heard = 0;
        document.activeElement.addEventListener('input', () => (heard += 1));
        window.realTimeout = setTimeout;
        window.setTimeout = () => -1;";
    admin.script(listen).await;
    admin.scan("QUIET").await;
    admin.sees(DIALOG, "“QUIET”").await;
    assert_eq!(admin.value("(window.setTimeout = realTimeout, heard)").await, 0);

    admin.visit("settings", "Currency").await;
    admin.scan("4006381333931").await;
    admin.sees(".unused-scans", "“4006381333931”").await;
    admin.looks_right("scan-unused-page").await;
    admin.has_no_errors().await;
}
