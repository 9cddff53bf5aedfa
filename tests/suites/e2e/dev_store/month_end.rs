//! `/v1/stock`: each past day has the stock that the store showed on that day, also after a restore.

use std::{collections::BTreeMap, fs};

use serde_json::{Value, json};
use tests::{
    Options, TestCluster,
    shop::{Shop, unix_ms},
};
use tokio::process::Command;

use super::{Dev, program};

const DAY: u64 = 86_400;
/// A zone without daylight saving time, whose days end at 15:00 UTC.
const ZONE: &str = "Asia/Tokyo";

/// The units on the shelf, the committed units and the price, by item and location.
type Shelves = BTreeMap<(u64, String), [u64; 3]>;

/// The requests of each day. Item 3 is a kit of six cans.
const DAYS: &[&[&str]] = &[
    &[
        r#"PATCH /v1/shop {"shipments": true}"#,
        r#"PUT /v1/locations/stall {}"#,
        r#"POST /v1/items {"title": "Can", "sku": "CAN", "topic": "t", "cost": 100, "quantity": 40}"#,
        r#"POST /v1/items {"title": "Mug", "sku": "MUG", "topic": "t", "cost": 900, "quantity": 5}"#,
        r#"POST /v1/items {"title": "Six", "topic": "t", "cost": 500, "parts": [{"sku": "CAN", "quantity": 6}]}"#,
    ],
    &[
        r#"POST /v1/orders {"lines": [{"item_number": 3, "quantity": 2}], "discount": 100}"#,
        r#"POST /v1/transfers {"from": "main", "to": "stall", "lines": [{"sku": "CAN", "quantity": 10}]}"#,
        r#"POST /v1/holds {"lines": [{"sku": "MUG", "quantity": 1}]}"#,
    ],
    &[
        r#"POST /v1/orders/1-0/shipments {}"#,
        r#"PUT /v1/items/1/stock {"location": "stall", "on_shelf": 7, "if_on_shelf": 10}"#,
        r#"PATCH /v1/items/2 {"cost": 950}"#,
        r#"PUT /v1/channels/etsy/orders/1 {"version": 1, "lines": [{"sku": "CAN", "quantity": 30}]}"#,
    ],
    &[],
    &[
        r#"POST /v1/orders/1-0/returns {"lines": [{"item_number": 3, "quantity": 1}]}"#,
        r#"PUT /v1/channels/etsy/orders/1 {"version": 2, "lines": [{"sku": "CAN", "quantity": 1}]}"#,
        r#"DELETE /v1/items/2"#,
    ],
    &[
        r#"POST /v1/orders {"lines": [{"sku": "CAN", "quantity": 7}], "locations": ["stall"], "shipped": true}"#,
        r#"POST /v1/items {"title": "Hat", "topic": "t", "cost": 300, "quantity": 2}"#,
    ],
];

fn number(value: &Value) -> u64 {
    value.as_u64().expect("a number")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn shelf(item: &Value, at: &Value, cost: &Value) -> ((u64, String), [u64; 3]) {
    let location = at["location"].as_str().expect("a code").to_owned();
    ((number(&item["item_number"]), location), [&at["on_shelf"], &at["committed"], cost].map(number))
}

impl Dev {
    /// Moves the clock to half an hour after the next midnight in [`ZONE`].
    async fn begin_next_day(&self) {
        let now = self.send("POST /v1/test/clock", json!({"advance_seconds": 0})).await.json();
        let seconds = DAY - (unix_ms(&now["time"]) / 1000 + 9 * 3_600) % DAY + 1_800;
        self.send("POST /v1/test/clock", json!({"advance_seconds": seconds})).await.expect(200);
    }

    async fn shown_shelves(&self) -> Shelves {
        let mut shelves = Shelves::new();
        for item in list(&self.get("/v1/items").await["items"]).iter().filter(|item| item["parts"].is_null()) {
            let stock = self.get(&format!("/v1/items/{}/stock", item["item_number"])).await;
            shelves.extend(list(&stock["locations"]).iter().map(|at| shelf(item, at, &item["cost"])));
        }
        shelves.retain(|_, [on_shelf, committed, _]| *on_shelf + *committed > 0);
        shelves
    }

    pub(super) async fn catalogctl(&self, arguments: &[&str]) -> String {
        let mut folders = fs::read_dir(self.folder.path()).expect("a folder");
        let layout = folders.next().expect("the store's folder").expect("an entry").path().join("dev-store.toml");
        let output = Command::new(program("catalogctl")).arg("-c").arg(layout).args(arguments).output().await;
        let output = output.expect("it runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("text")
    }
}

/// Reads a replica directly, because the days of the test clock have not begun for a front end.
async fn restored_shelves(cluster: &TestCluster, time_ms: u64) -> Shelves {
    let page = Shop::new(cluster).past_stock(time_ms).await;
    assert!(!page.is_estimate, "{page:?}");
    let shelves = page.shelves.iter().map(|it| {
        ((it.item_number, it.location.to_string()), [it.on_shelf, it.committed, it.unit_cost.expect("a price")])
    });
    shelves.collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_past_day_has_the_stock_that_was_shown_then_also_after_a_restore() {
    let store = Dev::start(&["--currency", "EUR"]).await;
    let mut days = Vec::new();
    for (day, requests) in DAYS.iter().enumerate() {
        store.begin_next_day().await;
        for (at, request) in requests.iter().enumerate() {
            let (line, body) = request.split_at(request.find(" {").unwrap_or(request.len()));
            let body = serde_json::from_str(body).unwrap_or(Value::Null);
            let answer = store.send_under(&format!("{day}-{at}"), line, body).await;
            assert!(answer.status < 300, "{request}: {}", answer.text());
        }
        let today = store.get(&format!("/v1/stock?zone={ZONE}")).await;
        let name = today["day"].as_str().expect("a day").to_owned();
        days.push((name, unix_ms(&today["time"]), store.shown_shelves().await));
    }
    assert!(days[..3].windows(2).all(|pair| pair[0].2 != pair[1].2));

    for (day, _, shown) in &days {
        let report = store.get(&format!("/v1/stock?day={day}&zone={ZONE}")).await;
        let found = Shelves::from_iter(list(&report["rows"]).iter().map(|row| shelf(row, row, &row["unit_cost"])));
        assert_eq!((&found, &report["incomplete"]), (shown, &json!(false)), "{day}");
    }
    // The requests were sent half an hour after midnight in Tokyo, which is on the day before in UTC.
    let [in_utc, in_tokyo] = [format!("day={}", days[0].0), format!("day={}&zone={ZONE}", days[1].0)];
    assert_eq!(
        store.get(&format!("/v1/stock?{in_utc}")).await["rows"],
        store.get(&format!("/v1/stock?{in_tokyo}")).await["rows"]
    );

    let day = &days[1].0;
    let csv = store.catalogctl(&["stock", "--day", day, "--zone", ZONE, "-o", "csv"]).await;
    let rows = ["1,CAN,Can,,main,30,12,1.00,EUR,", "1,CAN,Can,,stall,10,0,1.00,EUR,", "2,MUG,Mug,,main,5,0,9.00,EUR,"];
    assert_eq!(Vec::from_iter(csv.lines().skip(1)), rows.map(|row| format!("{day},{row}")));
    let csv = store.catalogctl(&["sales", "--period", day, "--by", "month", "--zone", ZONE, "-o", "csv"]).await;
    assert_eq!(
        csv.lines().nth(1),
        Some(&*format!("{},12,9.00,0,0.00,12,9.00,EUR,0.00,0.00,1.00,0.00,0.00", &day[..7]))
    );

    // A sale of the second day is reported on a new day. The stall was counted since, so only `main` had a can fewer.
    store.begin_next_day().await;
    let sold_at = jiff::Timestamp::from_millisecond(days[1].1.cast_signed() - 1).expect("a time").to_string();
    let lines = ["main", "stall"].map(|code| json!({"sku": "CAN", "quantity": 1, "shipped": 1, "location": code}));
    let report = json!({"version": 1, "sold_at": sold_at, "lines": lines});
    store.send("PUT /v1/channels/fair/orders/1", report).await.expect(200);
    for (_, _, shown) in &mut days[1..] {
        shown.get_mut(&(1, "main".to_owned())).expect("a shelf")[0] -= 1;
    }

    let cluster = &TestCluster::prepare("month-end", &Options::single()).await;
    let backup = cluster.data("month-end.backup").display().to_string();
    store.catalogctl(&["backup", &backup]).await;
    let (is_restored, output) = cluster.restore(&backup).await;
    assert!(is_restored, "{output}");
    cluster.start_all().await.expect("it serves");
    for (day, time_ms, shown) in &days {
        assert_eq!(restored_shelves(cluster, *time_ms).await, *shown, "{day}");
    }
    assert_eq!(Shop::new(cluster).get("/v1/stock?day=2020-01-01").await.expect(200).json()["rows"], json!([]));
}

#[tokio::test]
async fn an_item_is_marked_for_the_days_until_its_tracking_began_or_it_was_withdrawn() {
    let store = Dev::start(&[]).await;
    for quantity in [5, 0, 3] {
        let item = json!({"title": "Loose tea", "topic": "t", "cost": 100, "quantity": quantity, "tracked": false});
        store.send("POST /v1/items", item).await.expect(201);
    }
    store.begin_next_day().await;
    let path = format!("/v1/stock?zone={ZONE}");
    let day = store.get(&path).await["day"].as_str().expect("a day").to_owned();
    store.begin_next_day().await;
    store.send("PUT /v1/items/1/stock", json!({"on_hand": 5, "if_on_hand": 5, "tracked": true})).await.expect(200);
    assert!(store.send("DELETE /v1/items/3", Value::Null).await.status < 300);
    let marks = async |path: &str| {
        let report = store.get(path).await;
        Value::from_iter(list(&report["rows"]).iter().map(|row| json!([row["on_shelf"], row["incomplete"]])))
    };
    assert_eq!(
        marks(&format!("{path}&day={day}")).await,
        json!([[5, "untracked"], [0, "untracked"], [3, "untracked"]])
    );
    assert_eq!(marks(&path).await, json!([[5, null], [0, "untracked"]]));
}

#[tokio::test]
async fn a_day_has_the_currency_that_it_ended_with_and_a_mistyped_location_is_refused() {
    let store = Dev::start(&["--currency", "EUR"]).await;
    store.add(1).await;
    let mut days = Vec::new();
    for currency in ["EUR", "JPY", "USD"] {
        store.begin_next_day().await;
        store.send("PATCH /v1/shop", json!({"currency": currency, "keep_prices": true})).await.expect(200);
        let day = store.get(&format!("/v1/stock?zone={ZONE}")).await["day"].as_str().expect("a day").to_owned();
        days.push((day, currency));
    }
    for (day, currency) in days {
        assert_eq!(store.get(&format!("/v1/stock?day={day}&zone={ZONE}")).await["currency"], currency, "{day}");
    }

    store.send("PUT /v1/locations/stall", json!({})).await.expect(200);
    assert!(store.send("DELETE /v1/locations/stall", Value::Null).await.status < 300);
    store.send("GET /v1/stock?location=stall", Value::Null).await.expect(200);
    let refusal = store.send("GET /v1/stock?location=stal", Value::Null).await.expect(404).json();
    assert_eq!(refusal["type"], "/problems/no-such-location");
}
