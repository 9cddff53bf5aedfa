//! A stock report that takes long. A script stands in for the store, so that the test decides when responses arrive.

use super::{Admin, ENTER, REPORT};
use crate::admin::button;

/// Answers with 40%, waits for `release[day]()`, and then sends 100,000 rows whose units are the day of the month. It
/// ignores the request's signal, like a response that is already on its way.
const SLOW_STORE: &str = "
    const realFetch = fetch;
    Object.assign(window, {release: {}, requests: 0, failsAfter: null});
    window.fetch = async (url, options) => {
      if (!url.startsWith('/v1/stock?')) return realFetch(url, options);
      requests += 1;
      const {day, zone, after} = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
      const page = {day, zone, currency: 'EUR', incomplete: true, rows: [], next: '0', percent: 40};
      if (!after) return Response.json(page);
      if (after === '0') await new Promise((resolve) => { release[day] = resolve; });
      if (after === failsAfter) return Response.json({type: '/problems/upgrade-required'}, {status: 409});
      const rows = Array.from({length: 1000}, (_, index) => Number(after) + index + 1).map((number) => ({
        item_number: number, title: `Volume ${number}`, sku: `V-${number}`, location: 'main',
        on_shelf: Number(day.slice(8)), committed: 0, unit_cost: 250, incomplete: 'before-level-11',
      }));
      const last = rows.at(-1).item_number;
      return Response.json({...page, rows, percent: 100, next: last < 100000 ? String(last) : null});
    };";

async fn waits_at_40_percent(admin: &Admin, day: &str) {
    admin.until(&format!("release[{day:?}] && document.querySelector('.report progress').value === 40")).await;
    admin.sees(REPORT, "40% done").await;
    admin.offers_no_file().await;
}

/// Lets the day's response arrive, and waits until the page has had the chance to use it.
async fn release(admin: &Admin, day: &str) {
    admin.script(&format!("release[{day:?}](); delete release[{day:?}]")).await;
    admin.value("new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))").await;
}

pub async fn a_large_stock_report_can_be_stopped_and_is_never_partial(admin: &Admin) {
    admin.visit("reports/stock?day=2020-01-01", "Stock at the end of Jan 1, 2020").await;
    admin.script(SLOW_STORE).await;
    admin.set_day("day", "2020-01-02").await;
    waits_at_40_percent(admin, "2020-01-02").await;
    assert!(!admin.text(REPORT).await.contains("Jan 1, 2020"));
    admin.fits("stock-progress").await;
    admin.type_into(&button("Stop"), &ENTER.to_string()).await;
    admin.sees(REPORT, "Stopped").await;
    release(admin, "2020-01-02").await;
    admin.press(super::TAB).await;
    admin.press(ENTER).await;
    waits_at_40_percent(admin, "2020-01-02").await;
    assert_eq!(admin.value("requests").await, 4, "the stopped report has read on");

    admin.set_day("day", "2020-01-03").await;
    waits_at_40_percent(admin, "2020-01-03").await;
    admin.script("window.failsAfter = '2000'").await;
    release(admin, "2020-01-03").await;
    admin.sees(REPORT, "This needs a finished upgrade").await;
    admin.offers_no_file().await;
    admin.script("window.failsAfter = null").await;
    admin.choose("Try again").await;
    waits_at_40_percent(admin, "2020-01-03").await;
    release(admin, "2020-01-03").await;
    admin.sees(REPORT, "1 to 100 of 100,000 rows").await;

    // Neither the late response of another day nor the refresh of live panels leads to a request.
    let requests = admin.value("requests").await;
    release(admin, "2020-01-02").await;
    admin.script("document.dispatchEvent(new Event('visibilitychange'))").await;
    admin.sees(REPORT, "Stock at the end of Jan 3, 2020").await;
    admin.sees(REPORT, "This day is incomplete").await;
    admin.sees(REPORT, "Known units on shelf 300,000 Items 100,000").await;
    admin.choose("Last").await;
    admin.sees(REPORT, "Volume 100000 V-100000 Incomplete 3 €2.50").await;
    admin.choose("Previous").await;
    admin.sees(REPORT, "99,801 to 99,900 of 100,000 rows").await;
    admin.fill("find", "v-7777 volume").await;
    admin.sees(REPORT, "1 to 11 of 11 matches").await;
    admin.sees_rows(11).await;
    admin.fits("stock-large").await;
    // The file comes from the real store, which had nothing on that day.
    assert_eq!(admin.saves("stock-2020-01-03.csv").await.len(), 1);
    assert_eq!(admin.value("requests").await, requests);
    admin.has_no_errors().await;
}
