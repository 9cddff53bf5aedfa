//! A store that is closed after a restore: customers are told, and staff enter what was lost and reopen it.

use serde_json::json;

use super::{DIALOG, VIEW, basket, questions::ASKED, screen_pairs::start};
use crate::{
    holds::{PAY, hold},
    shop::{BUY, add, open, orders, stock},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_store_takes_only_what_was_lost_until_it_is_reopened() {
    let Some(admin) = start("admin-reopen").await else { return };
    let unshipped = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    let customer = admin.tab().await;
    open(&admin, &admin.cluster).await;
    hold(&admin, &[1]).await;
    let backup = admin.cluster.data("shop.backup");
    admin.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
    admin.cluster.replace_with(&backup).await.unwrap();

    admin.until_text("#halt", "The shop is closed").await;
    add(&admin, &[1]).await;
    admin.click(BUY).await;
    admin.until_text("#refused", "Nothing was bought: the shop is closed").await;
    admin.click(PAY).await;
    admin.until_text("#held", "The shop was closed, so nothing was done").await;
    admin.picture("closed-light-desktop.png", false).await;
    assert_eq!(stock(&admin.cluster, 1).await, (json!(1), json!(1)), "the customer keeps the hold");

    admin.open_tab().await;
    admin.visit("orders", "The store is closed after a restore").await;
    admin.looks_right("closed").await;
    admin.choose("New order").await;
    admin.scan("MUG").await;
    admin.is_asked("Was this order lost in the restore?").await;
    admin.looks_right("lost-order").await;
    admin.choose("Go back").await;
    admin.sees(DIALOG, "not saved").await;
    assert_eq!(orders(&admin.cluster).await.len(), 1);
    admin.is_asked("Was this order lost in the restore?").await;
    admin.saves_with("Yes: enter the lost order again").await;
    admin.sees(VIEW, "Placed order").await;
    admin.visit(&format!("pack/{unshipped}"), "Ship and next").await;
    admin.sees(VIEW, "Mug").await;
    admin.choose("Ship and next").await;
    admin.sees(ASKED, "Was this shipment lost in the restore?").await;
    admin.choose("Yes: enter the lost shipment again").await;
    admin.sees(VIEW, "Shipped 1 unit").await;

    admin.choose("Reopen the store").await;
    admin.sees(DIALOG, "Enter the lost orders again").await;
    admin.looks_right("reopen").await;
    admin.is_refused("Confirm that the lost orders are entered").await;
    assert_eq!(admin.get("/v1/shop?read=linearizable").await["closed"], true);
    admin.click("#admin-dialog [name=is_done]").await;
    admin.save().await;
    admin.until("!document.querySelector('.closed .notice')").await;
    admin.has_no_errors().await;

    admin.turn_to(&customer).await;
    admin.until("document.querySelector('#halt').textContent === ''").await;
    admin.click(PAY).await;
    admin.until_text("#bought", "Bought 1 item").await;
    assert_eq!(orders(&admin.cluster).await.len(), 3);
}
