//! A delivery with a barcode that the store does not know, on a phone.

use cluster_layout::Right;

use super::{Admin, MUG_EAN, RESULT};
use crate::{
    admin::{DIALOG, ENTER},
    browser::{PHONE, Screen},
};

const NEW_EAN: &str = "5901234123457";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_barcode_is_given_to_an_item_and_its_scans_count() {
    let Some((admin, _)) = Admin::stockroom("scan-new-barcode", &[Right::Edit, Right::Read]).await else { return };
    admin.scan_all(&["CMD.RECEIVE", NEW_EAN, NEW_EAN]).await;
    admin.sees(".scan-question", "these 2 scans").await;
    admin.answers("No item has the SKU or barcode", "Give it to an item").await;
    admin.fill("find", "blue mug").await;
    admin.until("document.querySelector('[name=item]').value === '1'").await;
    admin.is_refused(&format!("this item has the barcode “{MUG_EAN}”")).await;
    admin.looks_right("scan-new-barcode").await;
    admin.fill("find", "756022").await;
    admin.until("document.querySelector('[name=item]').value === '3'").await;
    admin.type_into(&format!("{DIALOG} [type=submit]"), &ENTER.to_string()).await;
    admin.has_lines("3:2").await;
    assert_eq!(admin.get("/v1/items/3").await["barcode"], NEW_EAN);
    assert_eq!(admin.get("/v1/items/1").await["barcode"], MUG_EAN);

    admin.set_screen(Screen { width: 375, height: 667, ..PHONE }).await;
    admin.scan(MUG_EAN).await;
    admin.has_lines("1:1 3:2").await;
    admin.script("scrollTo(0, 0)").await;
    admin.picture("admin-scan-small-phone.png", false).await;
    let edge = |css: &str, side: &str| format!("document.querySelector({css:?}).getBoundingClientRect().{side}");
    let is_on_screen = format!("{} < {}", edge(".scan-draft [data-line]", "bottom"), edge(".scan-bar", "top"));
    assert_eq!(admin.value(&is_on_screen).await, true);
    admin.scan("CMD.SAVE").await;
    admin.sees(RESULT, "Saved. Received 3 units of 2 items.").await;
    admin.click(".scan-exit").await;
    admin.sees("#admin-title", "Overview").await;
    let menus = "[...document.querySelectorAll('nav a')].filter((one) => one.checkVisibility() && one.textContent === 'Orders').length";
    assert_eq!(admin.value(menus).await, 1);
    admin.has_no_errors().await;
}
