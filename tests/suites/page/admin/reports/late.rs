//! A sale that is reported after its month has ended.

use serde_json::json;

use super::{Admin, DevStore, REPORT};

/// The stall's tea was transferred only in December, so November's record lacks the units that the fair has sold.
pub async fn a_fair_is_reported_after_its_month(admin: &Admin, store: &DevStore) {
    let line = json!({"sku": "TEA", "quantity": 2, "shipped": 2, "unit_cost": 500, "location": "stall"});
    let report = json!({"version": 1, "sold_at": "2040-11-20T12:00:00Z", "lines": [line]});
    store.send("PUT /v1/channels/fair/orders/1", report).await;
    store.visit(admin, "reports?period=2040-11&by=month", "Reported later €10.00 Net units 3").await;
    admin.sees(REPORT, "Net sales €15.70").await;
    admin.fits("sales-reported-late").await;
    store.visit(admin, "reports/stock?day=2040-11-30", "1 row is marked “Incomplete”").await;
    admin.fits("stock-reported-late").await;
}
