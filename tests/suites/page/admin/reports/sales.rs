//! The sales of calendar periods, ranges, channels and currencies.

use std::collections::HashSet;

use serde_json::json;

use super::{Admin, DevStore, ENTER, HOSTILE, REPORT, TAB, VIEW, lines};

const DOWN: char = '\u{E015}';
const UP: char = '\u{E013}';
const DECEMBER: &str = "Net sales €1,303.13 Sold €1,310.03 Returned €5.70 Refunded €1.00 Corrected −€0.20 \
                        Discounts given €0.57 Net units 15";

async fn keys(admin: &Admin, keys: &[char]) {
    for key in keys {
        admin.press(*key).await;
    }
}

pub async fn the_keyboard_chooses_calendar_periods(admin: &Admin, store: &DevStore) {
    admin.type_into(".sidebar [href='#admin/reports']", &ENTER.to_string()).await;
    admin.sees(REPORT, "Sales for December 2040").await;
    admin.sees(REPORT, "Dec 1, 2040 to Dec 31, 2040. Days are those of the time zone Europe/Berlin.").await;
    admin.sees(REPORT, DECEMBER).await;
    admin.fits("sales-by-day").await;
    let rows = admin.saves("sales-2040-12-by-day.csv").await;
    assert_eq!(
        [0, 1, 15, 20, 31].map(|day| rows[day].join(",")),
        [
            "day,sold_units,sold_amount,returned_units,returned_amount,net_units,net_amount,currency,refunded_amount,\
             corrected_amount,discounted_amount,unmatched_amount,late_amount",
            "2040-12-01,11,1290.93,0,0.00,11,1290.93,EUR,0.00,0.00,0.57,0.00,0.00",
            "2040-12-15,2,2.00,0,0.00,2,1.80,EUR,0.00,-0.20,0.00,0.00,0.00",
            "2040-12-20,0,0.00,1,5.70,-1,-6.70,EUR,1.00,0.00,0.00,0.00,0.00",
            "2040-12-31,3,17.10,0,0.00,3,17.10,EUR,0.00,0.00,0.00,0.00,0.00",
        ]
    );
    assert_eq!(rows, store.csv("sales --from 2040-12-01 --to 2040-12-31").await);

    admin.script("document.querySelector('#admin-title').focus()").await;
    keys(admin, &[TAB, TAB, TAB, DOWN]).await;
    admin.sees(REPORT, "Sales for Jan 10, 2041").await;
    admin.select("period", "last-month").await;
    admin.select("period", "month").await;
    admin.is_at("reports?period=2040-12").await;
    keys(admin, &[TAB, UP]).await;
    admin.is_at("reports?period=2040-11").await;
    admin.sees(REPORT, "Net sales €5.70 Sold €5.70 Returned €0.00 Net units 1").await;
    keys(admin, &[DOWN, TAB, TAB, DOWN, DOWN]).await;
    admin.is_at("reports?period=2040-12&by=item").await;
    admin.sees(REPORT, HOSTILE).await;
    admin.sees(REPORT, DECEMBER).await;
    admin.fits("sales-by-item").await;
    let rows = admin.saves("sales-2040-12-by-item.csv").await;
    assert_eq!([&rows[3][1], &rows[3][2], &rows[3][10]], ["'-A", &format!("'{HOSTILE}"), "'@Size: S"]);
    assert_eq!(rows, store.csv("sales --by item --from 2040-12-01 --to 2040-12-31").await);

    admin.select("by", "month").await;
    admin.select("period", "quarter").await;
    admin.is_at("reports?period=2040-Q4&by=month").await;
    admin.reload().await;
    admin.sees(REPORT, "Oct 1, 2040 to Dec 31, 2040").await;
    let chosen =
        "['period', 'quarter', 'year', 'by'].map((name) => document.querySelector(`.report [name=${name}]`).value)";
    assert_eq!(admin.value(chosen).await, json!(["quarter", "Q4", "2040", "month"]));
    admin.select("period", "year").await;
    admin.sees(REPORT, "Jan 1, 2040 to Dec 31, 2040").await;
    admin.sees(REPORT, "Net sales €1,308.83").await;
    admin.fits("sales-by-month").await;
    let rows = admin.saves("sales-2040-by-month-EUR.csv").await;
    assert_eq!(lines(&rows)[12..], ["2040-12|16|1310.03|1|5.70|15|1303.13|EUR|1.00|-0.20|0.57|0.00|0.00"]);
}

pub async fn a_channels_quarter_is_the_same_file_as_catalogctls(admin: &Admin, store: &DevStore) {
    store.visit(admin, "reports?period=2040-Q4&by=month&channel=etsy", "Sales for Q4 2040, channel etsy").await;
    let rows = admin.saves("sales-2040-Q4-by-month-etsy.csv").await;
    assert_eq!(rows, store.csv("sales --by month --period 2040-Q4 --channel etsy").await);
}

pub async fn ranges_channels_and_currencies(admin: &Admin, store: &DevStore) {
    admin.click(".report .notice a").await;
    admin.sees(REPORT, "These are the sales in USD").await;
    admin.sees(REPORT, "Net sales $5.70").await;
    let rows = admin.saves("sales-2040-by-month-USD.csv").await;
    assert_eq!(lines(&rows)[10], "2040-10|1|5.70|0|0.00|1|5.70|USD|0.00|0.00|0.00|0.00|0.00");

    // 2040 is a leap year.
    store.visit(admin, "reports?period=2040-02&by=month", "Feb 1, 2040 to Feb 29, 2040").await;
    admin.sees(REPORT, "No sales in this period.").await;
    admin.select("period", "range").await;
    admin.set_day("from", "2040-11-30").await;
    admin.sees(REPORT, "From is later than To").await;
    admin.offers_no_file().await;
    admin.set_day("to", "2040-12-15").await;
    admin.sees(REPORT, "December 2040 Only Dec 1 to Dec 15 13").await;
    admin.saves("sales-2040-11-30-to-2040-12-15-by-month.csv").await;

    admin.select("known-channel", "etsy").await;
    admin.sees(REPORT, "Net sales €1.80 Sold €2.00").await;
    admin.select("known-channel", "*").await;
    admin.fill("channel", "Till").await;
    admin.sees(REPORT, "channel till").await;
    admin.sees(REPORT, "No sales in this period.").await;
    admin.fits("sales-of-a-range").await;
    admin.reload().await;
    admin.until("document.querySelector('[name=known-channel]')?.value === 'till'").await;

    for (query, text) in [
        ("period=2040-13", "“2040-13” is not a period"),
        ("from=2040-02-30&to=2040-03-01", "Enter the first and the last day"),
        ("from=2030-01-01&to=2040-12-31", "at most 1,000 days. Choose Month"),
        ("channel=%3Cb%3E", "Try again"),
    ] {
        store.visit(admin, &format!("reports?{query}"), text).await;
        admin.offers_no_file().await;
    }
}

pub async fn no_item_is_lost_while_sales_continue(admin: &Admin, store: &DevStore) {
    store.visit(admin, "reports?period=this-month&by=item", "1 to 100 of 1,101 rows").await;
    admin.sees(REPORT, "The period is not over").await;
    let rows = admin.saves("sales-2041-01-by-item.csv").await;
    assert_eq!(rows, store.csv("sales --by item --from 2041-01-01 --to 2041-01-31").await);

    // With shortened pages, a sale between two of them moves the last item to the first, which has already been read.
    let sell_once = format!(
        "const realFetch = fetch;
         window.fetch = async (url, options) => {{
           url = url.replace('limit=50000', 'limit=1000');
           if (!url.includes('offset=')) return realFetch(url, options);
           window.fetch = realFetch;
           const headers = {{authorization: 'Bearer {}', 'content-type': 'application/json'}};
           const body = JSON.stringify({{lines: [{{item_number: 1200, quantity: 2}}]}});
           const sold = await realFetch('/v1/orders', {{method: 'POST', headers, body}});
           return realFetch(url, {{...options, headers: {{...options.headers, 'x-min-revision': sold.headers.get('x-revision')}}}});
         }};",
        store.token("owner")
    );
    admin.script(&sell_once).await;
    admin.choose("Refresh").await;
    admin.sees(REPORT, "New sales keep arriving, so the report ends at Jan 10, 2041").await;
    let rows = admin.saves("sales-2041-01-until-2041-01-10T*-by-item.csv").await;
    let items: HashSet<_> = rows[1..].iter().map(|row| &row[0]).collect();
    assert_eq!([rows.len() - 1, items.len()], [1101; 2]);
}

pub async fn the_overview_fits_and_leads_to_the_reports(admin: &Admin, store: &DevStore) {
    store.visit(admin, "?as=table&days=90", "Corrected −€0.20 Discounts given €0.57").await;
    admin.sees(VIEW, "Time zone: Europe/Berlin").await;
    admin.fits("overview-table").await;
    admin.type_into("[data-key='Sales by day'] [href='#admin/reports/stock']", &ENTER.to_string()).await;
    admin.sees(REPORT, "Stock at the end of Dec 31, 2040").await;
}
