//! A slip of the hand, a lost response or an outdated choice neither loses a sale nor records one twice.

use serde_json::json;

use super::{F2, JAM, OUTCOME, SUMS};
use crate::admin::{Admin, DIALOG};

const ESCAPE: char = '\u{E00C}';
/// Lets this tab's writes reach the store, and drops their responses until `keepResponses()`.
const LOSE_RESPONSES: &str = "const send = window.fetch;
    window.keepResponses = () => (window.fetch = send);
    window.fetch = async (url, options) => {
      const response = await send(url, options);
      if (options?.method === 'POST') throw new TypeError('the response was lost');
      return response;
    };";

pub(super) async fn lose_no_sale(admin: &Admin) {
    remembered_choices_are_shown_and_checked(admin).await;
    a_scan_starts_the_next_sale(admin).await;
    an_unconfirmed_order_is_not_taken_for_the_next(admin).await;
}

async fn order_count(admin: &Admin) -> usize {
    admin.get("/v1/orders?limit=100&read=linearizable").await["orders"].as_array().unwrap().len()
}

async fn remembered_choices_are_shown_and_checked(admin: &Admin) {
    let habits = json!({"shipped": true, "location": "tent", "channel": "fair"});
    admin.script(&format!("localStorage.setItem('admin-counter', JSON.stringify({habits}))")).await;
    admin.press(F2).await;
    admin.scan(JAM).await;
    admin.sees(SUMS, "Channel fair Goods Handed over").await;
    admin.sees(SUMS, "Total £5.70").await;
    admin.is_refused("of the last sale was removed").await;

    // The refusal has left the focus on the main button, and this scanner is as slow as a person.
    admin.type_slowly("42\r").await;
    admin.sees(SUMS, "Total £7.69").await;
    admin.select("location", "main").await;
    admin.save().await;
    admin.sees(OUTCOME, "The customer pays £7.69.").await;
}

async fn a_scan_starts_the_next_sale(admin: &Admin) {
    admin.scan(JAM).await;
    admin.sees(DIALOG, "The customer pays £7.69. What you scanned after that is not in it").await;
    admin.sees(SUMS, "Total £5.70").await;

    // A blank is no typed amount, so a further unit joins its line.
    admin.fill("row-1-total", " ").await;
    admin.scan(JAM).await;
    admin.sees(SUMS, "Total £11.40").await;
    assert_eq!(admin.value("document.querySelectorAll('.line-row').length").await, 1);

    admin.fill("code", "tea").await;
    admin.press(ESCAPE).await;
    admin.until("document.querySelector('dialog[open] [name=code]')?.value === ''").await;
    admin.click("[name=code]").await;
    admin.press(ESCAPE).await;
    admin.sees(DIALOG, "Press Escape again to discard them.").await;
    admin.press(ESCAPE).await;
    admin.until("!document.querySelector('#admin-dialog')").await;
}

async fn an_unconfirmed_order_is_not_taken_for_the_next(admin: &Admin) {
    let before = order_count(admin).await;
    admin.script(LOSE_RESPONSES).await;
    admin.press(F2).await;
    admin.scan(JAM).await;
    admin.is_refused("may have been saved").await;
    admin.script("keepResponses()").await;
    admin.press(ESCAPE).await;
    admin.until("!document.querySelector('#admin-dialog')").await;
    assert_eq!(order_count(admin).await, before + 1);

    for answer in ["another", "same"] {
        admin.press(F2).await;
        admin.scan(JAM).await;
        admin.is_refused("whether this is the same sale").await;
        admin.select("twin", answer).await;
        admin.save().await;
        let id = admin.newest_order().await["id"].clone();
        admin.until(&format!("location.hash.endsWith({id}) === {}", answer == "another")).await;
        admin.sees(OUTCOME, "The customer pays £5.70.").await;
        assert_eq!(order_count(admin).await, before + 2, "{answer}");
    }
    admin.until("!document.querySelector('.unconfirmed .notice')").await;
}
