//! An item's own forms with a scanner and a till, and the balance in its history.

use cluster_layout::Right;

use super::Admin;
use crate::admin::{DIALOG, HISTORY, VIEW};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_items_forms_keep_sales_and_its_history_has_a_balance() {
    let rights = [Right::Stock, Right::Read, Right::Buy];
    let Some((admin, _)) = Admin::stockroom("scan-item", &rights).await else { return };
    admin.visit("items/1", "On hand 10").await;
    admin.choose("Count").await;
    for code in ["42", "756022"] {
        admin.scan(code).await;
        admin.sees(DIALOG, &format!("“{code}”")).await;
    }
    admin.fill("on_hand", "5000").await;
    admin.is_refused("changes the stock of 10 by +4,990").await;
    admin.fill("on_hand", "9").await;
    admin.sell_at_till(1, 2).await;
    admin.is_refused("“Apply my difference” saves 7").await;
    admin.looks_right("count-difference").await;
    admin.is_refused("Choose whether to apply your difference").await;
    admin.select("changed", "difference").await;
    admin.sell_before_each_count(1).await;
    admin.is_refused("went from 10 to 7").await;
    admin.save().await;
    admin.sees(VIEW, "On hand 6").await;

    admin.choose("Write off").await;
    admin.fill("add_quantity", "7").await;
    admin.is_refused("Enter a reason").await;
    admin.fill("reason", "broken").await;
    admin.is_refused("only 6 available units").await;
    admin.fill("add_quantity", "2").await;
    admin.save().await;
    admin.sees(HISTORY, "Removed 2 broken stockroom −2 4").await;
    admin.choose("Receive").await;
    admin.fill("add_quantity", "200").await;
    admin.is_refused("by +200").await;
    admin.click("[name=is_sure]").await;
    admin.save().await;
    admin.sees(HISTORY, "+200 204").await;
    admin.script("document.querySelector('.panel').hidden = true").await;
    admin.looks_right("balance").await;

    // More than the first read of the journal has.
    for _ in 0..120 {
        admin.sell_at_till(1, 1).await;
    }
    admin.sees(HISTORY, "−1 84").await;
    admin.choose("Next").await;
    admin.sees(HISTORY, "−1 104").await;
    admin.reload().await;
    admin.sees(HISTORY, "−1 123").await;
    admin.visit("items/1?kind=opening,added,adjustment,count", "Removed 2 broken stockroom −2 4").await;
    admin.sees(HISTORY, "+100 100").await;
    admin.has_no_errors().await;
}
