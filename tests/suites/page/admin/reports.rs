//! The sales of a period and the stock of a day, on the screen and as files.

mod dev_store;
mod late;
mod long_reads;
mod sales;
mod stock;

use std::fs;

use serde_json::json;
use tests::{Options, eventually};

use self::dev_store::DevStore;
use super::{Admin, ENTER, VIEW, button};
use crate::browser::{DESKTOP, PHONE, Screen};

const ZONE: &str = "Europe/Berlin";
const REPORT: &str = ".report";
const HOSTILE: &str = "=1+1 <img src=x onerror=alert(1)> \"a\",b";
const TAB: char = '\u{E004}';

/// The rows of a CSV file, including its header.
type Rows = Vec<Vec<String>>;

fn rows_of(file: &[u8]) -> Rows {
    assert!(file.starts_with("\u{feff}".as_bytes()), "Excel needs a byte order mark");
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(file);
    reader.deserialize().map(Result::unwrap).collect()
}

fn lines(rows: &Rows) -> Vec<String> {
    rows.iter().map(|row| row.join("|")).collect()
}

impl Admin {
    /// Presses Enter on "Download CSV", and returns the rows of the file, which must have this name.
    async fn saves(&self, name: &str) -> Rows {
        let folder = tempfile::tempdir().unwrap();
        self.download_into(folder.path()).await;
        self.type_into(&button("Download CSV"), &ENTER.to_string()).await;
        let file = eventually("a CSV file", || async {
            let mut files = fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().path());
            let found = files.find(|path| path.extension().is_some_and(|extension| extension == "csv"));
            found.filter(|path| path.metadata().is_ok_and(|file| file.len() > 0)).ok_or("there is none")
        })
        .await;
        let found = file.file_name().unwrap().to_str().unwrap();
        let (start, end) = name.split_once('*').unwrap_or((name, ""));
        assert!(found.starts_with(start) && found.ends_with(end), "{found} is not {name}");
        rows_of(&fs::read(&file).unwrap())
    }

    async fn offers_no_file(&self) {
        assert_eq!(self.value(&format!("!document.querySelector({:?})", button("Download CSV"))).await, true);
    }

    /// Sets a date field. Typing would depend on the order of the browser's locale.
    async fn set_day(&self, name: &str, day: &str) {
        let script = format!(
            "const field = document.querySelector('.report [name={name}]');
             field.value = {day:?};
             field.dispatchEvent(new Event('change'));"
        );
        self.script(&script).await;
    }

    async fn is_at(&self, address: &str) {
        self.until(&format!("location.hash === '#admin/{address}'")).await;
    }

    /// Checks the page's accessibility, and that it needs no sideways scrolling at any width.
    async fn fits(&self, page: &str) {
        self.looks_right(page).await;
        let overflows =
            "[...document.querySelectorAll('html, .card, .table')].some((one) => one.scrollWidth > one.clientWidth)";
        for screen in [375, 640, 860, 1100].map(|width| Screen { width, is_phone: width < 640, ..PHONE }) {
            self.set_screen(screen).await;
            assert_eq!(self.value(overflows).await, false, "{page} is cut off at {} px", screen.width);
        }
        self.set_screen(DESKTOP).await;
    }
}

/// Trades from October 2040 to January 2041. Some orders are half an hour from midnight in Berlin, which is 23:00 UTC.
async fn trade(store: &DevStore) {
    let tea = |quantity: u64| json!({"lines": [{"sku": "TEA", "quantity": quantity}], "shipped": true});
    store.move_to("2040-10-10T12:00:00Z").await;
    store.send("PATCH /v1/shop", json!({"currency": "USD", "shipments": true})).await;
    store.send("PUT /v1/locations/stall", json!({"name": "<b>Stall</b>", "sells": "when-named"})).await;
    for item in [
        json!({"title": "Tea", "topic": "Food", "sku": "TEA", "cost": 570, "quantity": 50}),
        json!({"title": HOSTILE, "topic": "Food", "sku": "-A", "cost": 123_450, "quantity": 10, "options": {"@Size": "S"}}),
        json!({"title": "Unbroken".repeat(12), "topic": "Food", "sku": "WRAP", "cost": 100, "quantity": 0, "tracked": false}),
        json!({"title": "Advent calendar", "topic": "Food", "cost": 900, "quantity": 4}),
    ] {
        store.send("POST /v1/items", item).await;
    }
    store.send("POST /v1/orders", tea(1)).await;
    store.send("PATCH /v1/shop", json!({"currency": "EUR", "keep_prices": true})).await;

    store.move_to("2040-11-30T22:30:00Z").await;
    let november = store.send("POST /v1/orders", tea(1)).await["id"].as_str().unwrap().to_owned();
    store.move_to("2040-11-30T23:30:00Z").await;
    let lines = json!([{"sku": "TEA", "quantity": 10}, {"sku": "-A", "quantity": 1}]);
    let order = store.send("POST /v1/orders", json!({"lines": lines, "discount": 57, "shipped": true})).await;

    store.move_to("2040-12-15T12:00:00Z").await;
    for (version, unit_cost) in [(1, 100), (2, 90)] {
        let line = json!({"sku": "WRAP", "quantity": 2, "shipped": 2, "unit_cost": unit_cost});
        store.send("PUT /v1/channels/etsy/orders/1", json!({"version": version, "lines": [line]})).await;
    }
    let lines = json!([{"item_number": 1, "quantity": 5}]);
    store.send("POST /v1/transfers", json!({"from": "main", "to": "stall", "lines": lines})).await;

    store.move_to("2040-12-20T12:00:00Z").await;
    let lines = json!([{"item_number": 1, "quantity": 1}]);
    store.send(&format!("POST /v1/orders/{november}/returns"), json!({"lines": lines})).await;
    store.send(&format!("POST /v1/orders/{}/refunds", order["id"].as_str().unwrap()), json!({"amount": 100})).await;

    store.move_to("2040-12-31T22:30:00Z").await;
    store.send("POST /v1/orders", json!({"lines": [{"sku": "TEA", "quantity": 3}]})).await;
    store.move_to("2040-12-31T23:30:00Z").await;
    store.send("POST /v1/orders", tea(7)).await;
    store.send("PATCH /v1/items/1", json!({"cost": 600})).await;
    store.send("DELETE /v1/items/4", json!(null)).await;

    // These orders are newer than the channel's, and have more items than one response.
    store.move_to("2041-01-05T12:00:00Z").await;
    for first in [101, 651] {
        let item = |n| json!({"item_number": n, "title": format!("Card {n}"), "cost": 100, "quantity": 9});
        let items: Vec<_> = (first..first + 550).map(item).collect();
        store.send("POST /v1/items:batch", json!({"existing": "update", "items": items})).await;
        let order = |n| json!({"lines": [{"item_number": n, "quantity": 1}]});
        let orders: Vec<_> = (first..first + 550).map(order).collect();
        store.send("POST /v1/orders:batch", json!({"orders": orders})).await;
    }
    store.move_to("2041-01-10T12:01:00Z").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_accountant_gets_decembers_sales_and_stock() {
    let Some(admin) = Admin::start("admin-reports", Options::single()).await else { return };
    admin.set_zone(ZONE).await;
    long_reads::a_large_stock_report_can_be_stopped_and_is_never_partial(&admin).await;

    let store = DevStore::start().await;
    trade(&store).await;
    admin.before_each_page(&store.browser_clock().await).await;
    admin.go(&format!("{}/#admin/reports/stock", store.url)).await;
    admin.sign_in(store.token("stockroom")).await;
    admin.sees(VIEW, "you need a token with the right “read”").await;
    assert!(!admin.text(".sidebar").await.contains("Reports"));
    admin.choose("Sign out").await;
    admin.sign_in(store.token("accountant")).await;

    stock::the_last_day_of_the_year(&admin, &store).await;
    sales::the_keyboard_chooses_calendar_periods(&admin, &store).await;
    sales::ranges_channels_and_currencies(&admin, &store).await;
    sales::no_item_is_lost_while_sales_continue(&admin, &store).await;
    sales::the_overview_fits_and_leads_to_the_reports(&admin, &store).await;
    sales::a_channels_quarter_is_the_same_file_as_catalogctls(&admin, &store).await;
    late::a_fair_is_reported_after_its_month(&admin, &store).await;
    admin.has_no_errors().await;
}
