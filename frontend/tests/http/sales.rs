//! Compares sales and date filters with a full scan, across both changes of daylight saving time.

use http_api::{json::Time, time::rfc3339};
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    test_frontend::TestFrontend,
};

const HOUR: u64 = 3_600_000;
/// When Berlin's summer time begins and ends.
const CHANGES: [&str; 2] = ["2026-03-29T01:00:00Z", "2026-10-25T01:00:00Z"];

fn millis(time: &str) -> u64 {
    time.parse::<Time>().unwrap().0
}

/// The day of an order or entry in Berlin, found without a time zone database.
fn day_of(record: &Value) -> String {
    let time = millis(record["time"].as_str().unwrap());
    let is_summer = (millis(CHANGES[0])..millis(CHANGES[1])).contains(&time);
    rfc3339(time + if is_summer { 2 * HOUR } else { HOUR })[..10].to_owned()
}

/// Orders at and just before each hour at which a day may begin. Some are returned a day later, so the clock also goes
/// back.
async fn trade(frontend: &TestFrontend) {
    for change in CHANGES.map(millis) {
        let hours = [0, 1, 2, 24, 25, 26, 48, 49, 50].map(|hour| change - 27 * HOUR + hour * HOUR);
        for (index, time) in hours.into_iter().flat_map(|hour| [hour - 1, hour]).enumerate() {
            frontend.catalog.with(|state| state.time_ms = time);
            let item = if index % 3 == 0 { 3 } else { 1 };
            let change = json!({"add_quantity": 20, "cost": 10 + index});
            frontend.json(Method::PATCH, &format!("/v1/items/{item}"), &change.to_string()).await;
            let order = json!({"lines": [{"item_number": item, "quantity": 1 + index}]});
            let order = frontend.json(Method::POST, "/v1/orders", &order.to_string()).await;
            if let Some(undo) = ["returns", "cancel"].get(index % 5) {
                frontend.catalog.with(|state| state.time_ms = time + 24 * HOUR);
                assert_eq!(
                    frontend.json(Method::POST, &format!("{}/{undo}", order.header("location")), "{}").await.status,
                    200
                );
            }
        }
    }
}

fn assert_sums(row: &Value, entries: &[Value], belongs: impl Fn(&Value) -> bool) {
    for (name, sold, returned) in [("sold", 1, 0), ("returned", 0, 1), ("net", 1, -1)] {
        let (mut units, mut amount) = (0, 0);
        for entry in entries.iter().filter(|entry| belongs(entry)) {
            let factor = match entry["kind"].as_str().unwrap() {
                "order" => sold,
                "return" | "cancel" => returned,
                _ => 0,
            };
            let [quantity, cost] = ["quantity", "unit_cost"].map(|name| entry["lines"][0][name].as_i64().unwrap());
            units += factor * quantity;
            amount += factor * quantity * cost;
        }
        assert_eq!(row[name], json!({"units": units, "amount": amount}), "{name} of {row}");
    }
}

#[tokio::test]
async fn sales_and_date_filters_agree_with_a_full_scan() {
    let described = Described::open("").await;
    trade(&described.frontend).await;
    let get = async |path: &str, query: &str| value(&described.get(200, path, &format!("{path}?{query}")).await.body);
    let list = |values: &Value| values.as_array().unwrap().clone();
    let (orders, entries) =
        (list(&get("/v1/orders", "").await["orders"]), list(&get("/v1/journal", "limit=1000").await["entries"]));
    assert_eq!(orders.len(), 36);

    let year = get("/v1/sales", "from=2026-01-01&to=2026-12-31&zone=Europe/Berlin").await;
    assert_sums(&year["total"], &entries, |_| true);
    let mut days = list(&year["rows"]);
    assert_eq!(days.len(), 365);
    days.retain(|row| row["sold"]["units"] != 0 || row["returned"]["units"] != 0);
    assert!(days.len() == 10 && days.iter().any(|row| row["net"]["units"].as_i64() < Some(0)), "{days:?}");
    for row in days {
        let day = row["day"].as_str().unwrap();
        let period = format!("from={day}&to={day}&zone=Europe/Berlin");
        assert_sums(&row, &entries, |entry| day_of(entry) == day);
        let by_item = get("/v1/sales", &format!("{period}&by=item")).await;
        assert!(by_item["total"]["net"] == row["net"] && by_item["rows"][0].is_object(), "{by_item}");
        for item in list(&by_item["rows"]) {
            assert_sums(&item, &entries, |entry| {
                day_of(entry) == day && entry["lines"][0]["item_number"] == item["item_number"]
            });
        }

        let (mut found, mut after) = (Vec::new(), Some(String::new()));
        while let Some(position) = after {
            let page = get("/v1/orders", &format!("{period}&limit=2{position}")).await;
            found.extend(list(&page["orders"]));
            after = page["next"].as_str().map(|next| format!("&after={next}"));
        }
        assert!(found.iter().eq(orders.iter().filter(|order| day_of(order) == day)), "{day}: {found:?}");
    }
}
