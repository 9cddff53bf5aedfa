//! Which keys are a code and which a quantity, over a slow connection.

use cluster_layout::Right;
use serde_json::json;
use tests::Request;

use super::{Admin, MUG_EAN, QUESTION, RESULT};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scanned_code_never_becomes_a_quantity() {
    let Some((admin, _)) = Admin::stockroom("scan-quantities", &[Right::Stock, Right::Browse]).await else { return };
    admin.set_latency(300).await;
    admin.scan("MUG-1").await;
    admin.type_slowly("7\r").await;
    admin.scan("756022").await;
    admin.type_slowly("3\r").await;
    admin.scan("42").await;
    admin.has_lines("4:1 3:3 1:7").await;

    // A second shelf, whose quantity gets no Enter. Then single units, by an EAN-13 and by a UPC-A.
    admin.scan("MUG-1").await;
    admin.type_slowly("4").await;
    admin.scan_all(&[MUG_EAN, MUG_EAN, "012345678905", "0012345678905"]).await;
    admin.has_lines("2:2 4:1 3:3 1:13").await;

    for field in ["count-1", "line-2", "quantity", "reason", "q"] {
        admin.script(&format!("document.querySelector('.scan [name={field}]').focus()")).await;
        admin.scan("42").await;
    }
    for control in ["[name=topic]", "[data-key=Save]"] {
        admin.script(&format!("document.querySelector('.scan {control}').focus()")).await;
        admin.scan("756022").await;
    }
    admin.has_lines("2:2 4:6 3:5 1:13").await;
    let others =
        "['reason', 'q', 'topic'].map((name) => document.querySelector(`.scan [name=${name}]`).value).join('')";
    assert_eq!(admin.value(others).await, "");

    admin.type_slowly("42\r").await;
    admin.answers("“42” is the code of an item", "42 of Teapot").await;
    admin.has_lines("2:2 4:6 3:46 1:13").await;
    admin.scan_all(&["CMD.UNDO", "MUG-10"]).await;
    admin.type_slowly("5000\r").await;
    admin.sees(RESULT, "2 + 5,000").await;
    admin.looks_right("scan").await;
    admin.scan("CMD.SAVE").await;
    admin.answers("from 10 to 5,002", "Do not save").await;
    assert_eq!(admin.on_hand(&[1, 2]).await, json!([10, 10]));
    admin.scan_all(&["CMD.UNDO", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Saved. Counted 25 units of 4 items. 18 units missing, 3 units extra.").await;
    admin
        .sees(RESULT, "“<b>Large</b> mug”: 8 missing. “Teapot”: 6 missing. “Saucer”: 4 missing. “Blue mug”: 3 extra.")
        .await;
    admin.until("!document.querySelector('.panel[aria-busy]')").await;
    admin.looks_right("scan-saved").await;
    assert_eq!(admin.on_hand(&[1, 2, 3, 4]).await, json!([13, 2, 4, 6]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_doubtful_code_is_signalled_and_kept() {
    let Some((admin, _)) = Admin::stockroom("scan-doubts", &[Right::Stock, Right::Read]).await else { return };
    admin.patch("/v1/items/4", json!({"barcode": MUG_EAN})).await;
    admin.patch("/v1/items/5", json!({"sku": "CARD", "tracked": false})).await;
    let listen = "window.signals = [];
        navigator.vibrate = () => signals.push('vibration');
        OscillatorNode.prototype.start = function () { signals.push(this.frequency.value); };
        OscillatorNode.prototype.stop = () => {};";
    admin.script(listen).await;
    admin.scan_all(&["756022", "MUG"]).await;
    admin.sees("[role=alert].scan-question", "No item has the SKU or barcode “MUG”").await;
    admin.until("signals.join() === '1320,vibration,220,220,220'").await;
    admin.looks_right("scan-unknown").await;
    // Its quantity does not go to the item before.
    admin.type_slowly("6\r").await;
    admin.scan_all(&["77", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Not saved").await;
    admin.has_lines("3:1").await;
    admin.reload().await;
    admin.answers("barcode “77”", "Remove").await;
    admin.answers("barcode “MUG”", "Keep it for later").await;

    admin.scan(MUG_EAN).await;
    admin.answers("2 items have the code", "Saucer").await;
    admin.scan("CARD").await;
    admin.answers("is not tracked", "Remove").await;
    admin.scan("MUG-10").await;
    admin.has_lines("2:1 4:1 3:1").await;
    admin.client.send(Request::delete(admin.cluster.front() + "/v1/items/2")).await.expect(204);
    admin.scan("CMD.SAVE").await;
    admin.sees(QUESTION, "“<b>Large</b> mug”").await;
    admin.answers("withdrawn", "Remove them").await;
    admin.sees(RESULT, "Saved. Counted 2 units of 2 items.").await;
    assert_eq!(admin.on_hand(&[1, 3, 4]).await, json!([10, 1, 1]));

    admin.sees(".scan-draft", "MUG 6 units").await;
    admin.patch("/v1/items/6", json!({"sku": "MUG"})).await;
    admin.choose("Look up again").await;
    admin.has_lines("6:6").await;
    admin.choose("Discard").await;
    admin.choose("Discard the list").await;
    admin.has_lines("").await;
    admin.has_no_errors().await;
}
