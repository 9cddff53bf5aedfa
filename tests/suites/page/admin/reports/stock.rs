//! The stock of past days, from a store that has them.

use super::{Admin, DevStore, HOSTILE, REPORT, lines};

pub async fn the_last_day_of_the_year(admin: &Admin, store: &DevStore) {
    admin.sees(REPORT, "Stock at the end of Dec 31, 2040").await;
    admin.sees(REPORT, "time zone Europe/Berlin. 1 item is marked “Not tracked”").await;
    admin.sees(REPORT, "Known units on shelf 52 Units to ship 3 Items 4").await;
    admin.sees(REPORT, "Tea TEA <b>Stall</b> 5 0 €5.70").await;
    admin.sees(REPORT, HOSTILE).await;
    admin.sees(REPORT, "WRAP Not tracked").await;
    admin.fits("stock-report").await;
    let rows = admin.saves("stock-2040-12-31.csv").await;
    assert_eq!(
        lines(&rows),
        [
            "day|item_number|sku|title|options|location|on_shelf|committed|list_price|currency|incomplete",
            "2040-12-31|1|TEA|Tea||main|34|3|5.70|EUR|",
            "2040-12-31|1|TEA|Tea||stall|5|0|5.70|EUR|",
            &format!("2040-12-31|2|'-A|'{HOSTILE}|'@Size: S|main|9|0|1234.50|EUR|"),
            &format!("2040-12-31|3|WRAP|{}||main|0|0|1.00|EUR|untracked", "Unbroken".repeat(12)),
            "2040-12-31|4||Advent calendar||main|4|0|9.00|EUR|",
        ]
    );
    assert_eq!(rows, store.csv("stock --day 2040-12-31").await);

    admin.select("location", "stall").await;
    admin.sees(REPORT, "Stock at the end of Dec 31, 2040, <b>Stall</b>").await;
    let at_the_stall = admin.saves("stock-2040-12-31-stall.csv").await;
    assert_eq!(at_the_stall[1], rows[2]);
    assert!(at_the_stall[1..].iter().all(|row| row[5] == "stall"));

    admin.select("location", "").await;
    admin.set_day("day", "2041-01-01").await;
    admin.is_at("reports/stock?day=2041-01-01").await;
    admin.reload().await;
    admin.sees(REPORT, "Stock at the end of Jan 1, 2041").await;
    admin.sees(REPORT, "Known units on shelf 41").await;
    admin.sees(REPORT, "<b>Stall</b> 5 0 €6.00").await;

    store.visit(admin, "reports/stock?day=2041-01-10&location=attic", "The shop has no location “attic”").await;
    admin.offers_no_file().await;
    admin.click(".report .notice a").await;
    admin.sees(REPORT, "Stock so far on Jan 10, 2041 Refresh").await;
    assert_eq!(admin.saves("stock-2041-01-10-so-far.csv").await, store.csv("stock --day 2041-01-10").await);

    for (day, text) in [
        ("2040-01-01", "Stock at the end of Jan 1, 2040"),
        ("", "Enter the day"),
        ("2041-01-11", "2041-01-11 has not begun"),
    ] {
        admin.set_day("day", day).await;
        admin.sees(REPORT, text).await;
    }
    admin.offers_no_file().await;
}
