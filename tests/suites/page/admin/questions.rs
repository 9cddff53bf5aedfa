//! The page asks where a request could mean two things, and sends the answer exactly once.

use reqwest::Method;
use serde_json::{Value, json};
use tests::Request;

use super::{Admin, DIALOG, VIEW, basket, scan::RESULT, screen_pairs::start};

pub(super) const ASKED: &str = "#admin-question";

impl Admin {
    /// Submits the form, and waits for a question.
    pub(super) async fn is_asked(&self, question: &str) {
        self.submit().await;
        self.sees(ASKED, question).await;
    }

    /// Gives an answer, with which the form must succeed.
    pub(super) async fn saves_with(&self, answer: &str) {
        self.choose(answer).await;
        self.form_closes().await;
    }

    /// Counts the shelf of an item that nobody is selling.
    pub(super) async fn count_shelf(&self, item: u64, mut count: Value) {
        count["overwrite"] = json!(true);
        self.write(Method::PUT, &format!("/v1/items/{item}/stock"), count).await;
    }

    async fn latest_stock(&self, item: u64) -> Value {
        self.get(&format!("/v1/items/{item}/stock?read=linearizable")).await
    }

    async fn shelves(&self, item: u64) -> Value {
        let stock = self.latest_stock(item).await;
        stock["locations"].as_array().unwrap().iter().map(|row| row["on_shelf"].clone()).collect()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_answer_whose_response_is_lost_is_repeated_and_not_asked_again() {
    let Some(admin) = start("admin-question-lost").await else { return };
    admin.visit("items/1", "On shelf 3").await;
    admin.choose("Receive").await;
    admin.fill("add_quantity", "2").await;
    // The form does not know of this promise, so the question comes from the store's refusal.
    admin.patch("/v1/items/1", json!({"add_quantity": 2, "promised": true})).await;
    admin.is_asked("“Mug” has 2 promised units").await;
    admin.looks_right("question").await;
    admin.choose("Go back").await;
    admin.sees(DIALOG, "This change was not saved.").await;
    assert_eq!(admin.latest_stock(1).await["on_shelf"], 3);

    let lose = "window.realFetch = fetch;
        window.fetch = (url, options) => realFetch(url, options)
          .then((response) => (options.body?.includes('arrived') ? Promise.reject() : response));";
    admin.script(lose).await;
    admin.is_asked("2 promised units").await;
    admin.choose("These are the promised units").await;
    admin.sees(DIALOG, "may have been saved").await;
    admin.script("window.fetch = realFetch").await;
    // Nothing is promised any more, so the store would accept the request without its answer as another delivery.
    admin.save().await;
    let stock = admin.latest_stock(1).await;
    assert_eq!([&stock["on_shelf"], &stock["available"]], [5, 5]);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn goods_that_a_count_has_included_do_not_come_back_twice() {
    let Some(admin) = start("admin-question-counted").await else { return };
    admin.patch("/v1/shop", json!({"shipments": false})).await;
    let id = admin.create("/v1/orders", basket("ada", 1, 2)).await;
    admin.write(Method::PUT, "/v1/items/1/stock", json!({"on_hand": 3, "if_on_hand": 1})).await;
    admin.visit(&format!("orders/{id}"), "Mug").await;
    for form in ["Return items", "Cancel order"] {
        admin.choose(form).await;
        admin.is_asked("a count found more of “Mug” than expected").await;
        admin.saves_with("Yes, or I do not know: add nothing").await;
        admin.sees(VIEW, if form == "Return items" { "Partly returned" } else { "Status Cancelled" }).await;
        assert_eq!(admin.latest_stock(1).await["available"], 3, "{form}");
    }
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sale_names_its_shelf_and_tracking_starts_with_a_count_of_each() {
    let Some(admin) = start("admin-question-shelves").await else { return };
    admin.write(Method::PUT, "/v1/locations/north", json!({"name": "North", "sells": "always"})).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 4, "location": "north"})).await;
    admin.visit("orders", "No orders yet").await;
    admin.choose("New order").await;
    admin.scan("MUG").await;
    admin.sees(DIALOG, "Sold from").await;
    admin.click("[name=shipped]").await;
    admin.is_asked("“Mug” is on the shelves of several locations").await;
    admin.saves_with("North").await;
    assert_eq!(admin.shelves(1).await, json!([3, 3]));

    for item in [2, 3] {
        let card =
            json!({"title": format!("Card {item}"), "topic": "Home", "cost": 1, "quantity": 5, "tracked": false});
        admin.post("/v1/items", card).await;
        admin.count_shelf(item, json!({"on_shelf": 2, "location": "north"})).await;
    }
    // Without shipments, the store does not follow the units of untracked items.
    for shipments in [false, true] {
        admin.patch("/v1/shop", json!({"shipments": shipments})).await;
    }
    admin.visit("items/2", "Not tracked").await;
    admin.choose("Edit").await;
    admin.fill("title", "Postcard").await;
    admin.click("[name=tracked]").await;
    admin.is_asked("does not know the stock of “Card 2”").await;
    admin.fill("units-main", "7").await;
    admin.choose("Save the count, and track the stock").await;
    admin.sees(ASKED, "Enter a whole number").await;
    admin.fill("units-north", "1").await;
    admin.looks_right("question-counts").await;
    admin.saves_with("Save the count, and track the stock").await;
    admin.sees("#admin-title", "Postcard").await;
    admin.sees(VIEW, "Available 8").await;
    assert_eq!(admin.shelves(2).await, json!([7, 1]));

    admin.visit("items/3", "Not tracked").await;
    admin.choose("Count").await;
    admin.select("location", "north").await;
    admin.fill("on_shelf", "4").await;
    admin.is_asked("How many are at the other locations?").await;
    admin.fill("units-main", "6").await;
    admin.saves_with("Save the count, and track the stock").await;
    admin.sees(VIEW, "Available 10").await;
    assert_eq!(admin.shelves(3).await, json!([6, 4]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_count_leaves_out_what_a_withdrawn_item_has_sold() {
    let Some(admin) = start("admin-question-withdrawn").await else { return };
    admin.create("/v1/orders", basket("ada", 1, 2)).await;
    admin.client.send(Request::new(Method::DELETE, admin.cluster.front() + "/v1/items/1")).await.expect(204);
    admin.post("/v1/items", json!({"title": "Cup", "topic": "Home", "cost": 900, "quantity": 0, "sku": "MUG"})).await;
    admin.visit("count", "Cup").await;
    admin.scan_all(&["MUG", "MUG", "MUG", "CMD.SAVE"]).await;
    admin.answers("still has 2 sold or held units", "Yes: save 1").await;
    admin.sees(RESULT, "1 unit extra").await;
    assert_eq!(admin.latest_stock(2).await["available"], 1);

    admin.visit("items/2", "On shelf 1").await;
    admin.choose("Count").await;
    admin.fill("on_shelf", "4").await;
    admin.is_asked("Does your figure of 4 include them?").await;
    admin.saves_with("No: save 4").await;
    assert_eq!(admin.latest_stock(2).await["available"], 4);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn money_without_an_item_is_reported_beside_the_sales() {
    let Some(admin) = start("admin-unmatched-sales").await else { return };
    let order = json!({"version": 1, "lines": [{"sku": "VASE", "quantity": 2, "total": 7000}]});
    admin.write(Method::PUT, "/v1/channels/etsy/orders/1", order).await;
    admin.visit("", "Net sales €0.00").await;
    admin.sees(VIEW, "Unmatched €70.00").await;
    admin.visit("reports?period=7-days", "Unmatched €70.00").await;
    admin.looks_right("unmatched-sales").await;
    let rows = admin.download("Download CSV").await;
    let days: Vec<_> = rows.iter().filter(|row| row["unmatched_amount"] != "0.00").collect();
    assert_eq!(days.len(), 1);
    assert_eq!([&days[0]["unmatched_amount"], &days[0]["net_amount"]], ["70.00", "0.00"]);
    admin.visit("reports?period=7-days&by=item", "Unmatched €70.00").await;
    let rows = admin.download("Download CSV").await;
    assert_eq!([&rows[0]["title"], &rows[0]["unmatched_amount"]], ["(lines that match no item)", "70.00"]);
    admin.has_no_errors().await;
}
