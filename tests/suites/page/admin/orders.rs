//! Orders, holds, and the sales that follow from them.

use serde_json::json;
use tests::Options;

use super::{Admin, DIALOG, VIEW, basket};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_are_found_returned_cancelled_and_downloaded() {
    let Some(admin) = Admin::start("admin-orders", Options::single()).await else { return };
    let available = async || admin.get("/v1/items/1/stock").await["available"].clone();
    admin.visit("orders", "No orders yet.").await;
    admin.patch("/v1/items/2", json!({"add_quantity": 1000, "sku": "RPC"})).await;
    let mut order = basket("=1+1", 1, 4);
    order["note"] = json!("<i>Zoë</i>, \"gift\";@wrap");
    let id = admin.create("/v1/orders", order).await;
    admin.post("/v1/orders:batch", json!({"orders": vec![basket("ada", 2, 1); 1000]})).await;
    admin.sees_rows(50).await;

    // A new order does not take the focus from the row that it pushes down.
    admin.script("window.focused = document.querySelector('.admin tbody a'); focused.focus()").await;
    admin.create("/v1/orders", basket("bob", 3, 1)).await;
    admin.sees(".admin tbody tr", "bob").await;
    assert_eq!(admin.value("document.activeElement === focused && focused.closest('tr').rowIndex > 1").await, true);
    admin.choose("Next").await;
    admin.sees(".admin tbody tr", "ada").await;
    admin.reload().await;
    admin.choose("Previous").await;
    admin.sees(".admin tbody tr", "bob").await;

    let rows = admin.download("Download CSV").await;
    assert_eq!(rows.len(), 1002);
    let printed = admin.cluster.ctl(&["orders", "--newest", "-o", "csv"]).await;
    let printed: Vec<std::collections::HashMap<String, String>> =
        csv::Reader::from_reader(printed.as_bytes()).deserialize().map(Result::unwrap).collect();
    assert!(rows == printed, "{:?} is not {:?}", rows.first(), printed.first());
    let oldest = ["order", "customer", "note", "amount", "currency"].map(|column| rows[1001][column].as_str());
    assert_eq!(oldest, [id.as_str(), "'=1+1", "<i>Zoë</i>, \"gift\";'@wrap", "2.00", "EUR"]);
    admin.fill("item", "RPC").await;
    assert_eq!(admin.download("Download CSV").await.len(), 1000);
    admin.search("=1+1").await;
    admin.sees(VIEW, "No orders match").await;
    admin.fill("item", "").await;
    admin.sees_rows(1).await;

    admin.search(&id).await;
    admin.sees(VIEW, "Note <i>Zoë</i>").await;
    admin.choose("Return items").await;
    admin.fill("item-1", "5").await;
    admin.is_refused("from 0 to 4").await;
    admin.fill("item-1", "1").await;
    admin.save().await;
    admin.sees(VIEW, "Partly returned").await;
    assert_eq!(available().await, 97);
    admin.choose("Return items").await;
    admin.click("[name=restock]").await;
    admin.save().await;
    admin.sees(VIEW, "Total €2.00 Returned −€1.00 Net €1.00").await;
    admin.choose("Cancel order").await;
    admin.sees(DIALOG, "2 units worth €1.00").await;
    admin.choose("Keep order").await;
    assert_eq!(available().await, 97);
    admin.choose("Cancel order").await;
    admin.save().await;
    admin.sees(VIEW, "Status Cancelled").await;
    admin.sees(".milestones li:nth-child(4)", "Cancelled").await;
    assert_eq!(available().await, 99);
    admin.visit("orders?state=cancelled&from=2020-01-01", "1 order").await;
    admin.visit("orders?to=2020-01-01", "No orders match").await;

    admin.visit("", "Net sales €510.12 Sold €512.12 Returned €2.00").await;
    admin.sees("[data-key='Best sellers'] tbody tr", "RPCs for Dummies RPC 1,000 €510.00").await;

    admin.visit("holds", "No live holds").await;
    admin.create("/v1/holds", basket("cy", 1, 9)).await;
    admin.choose("Release").await;
    admin.save().await;
    admin.sees(VIEW, "No live holds").await;
    assert_eq!(available().await, 99);
    admin.has_no_errors().await;
}
