//! An order that was reported to a release continues with its next versions.

use serde_json::{Value, json};
use tests::shop::Shop;

use crate::reports::full_scan::journal;

const ORDER: &str = "/v1/channels/fair/orders/1042";

/// Whether the connector begins to send the ids of lines.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum LineIds {
    Added,
    Absent,
}

/// The stored version 7 has five vases and a tip. One vase is shipped, two are on the shelf, and two are owed.
pub(super) async fn assert_old_report_continues(shop: &Shop<'_>, ids: LineIds) {
    let report = async |version: u64, sku: &str, unit_cost: u64, shipped: u64| {
        let mut lines = [
            json!({"sku": sku, "quantity": 3, "unit_cost": unit_cost, "shipped": shipped}),
            json!({"sku": sku, "quantity": 2, "unit_cost": 1500, "shipped": 0}),
            json!({"sku": "UNKNOWN", "quantity": 1, "unit_cost": 100, "title": "Tip"}),
        ];
        if ids == LineIds::Added {
            lines.iter_mut().zip(["a", "b", "c"]).for_each(|(line, id)| line["id"] = id.into());
        }
        let body = json!({"version": version, "sold_at": "2026-12-01T10:00:00Z", "lines": lines});
        shop.put(ORDER, body).await.expect(200);
        shop.get(ORDER).await.expect(200).json()
    };
    let assert_state = async |order: &Value, total: u64, shipped: u64| {
        let stock = shop.get("/v1/items/850/stock").await.expect(200).json();
        assert_eq!([&stock["on_shelf"], &stock["committed"], &stock["owed"]], [3 - shipped, 5 - shipped, 2], "{order}");
        assert_eq!([&order["total"], &order["shipped"][0]["quantity"]], [total, shipped], "{order}");
        assert_eq!(order["waiting_for"], json!([{"item_number": 850, "quantity": 2, "location": "main"}]));
    };
    assert_state(&report(7, "VASE", 1800, 1).await, 8400, 1).await;

    let renamed = report(8, "RENAMED", 1800, 1).await;
    assert_state(&renamed, 8400, 1).await;
    assert_eq!(renamed["warnings"][0]["code"].as_str(), (ids == LineIds::Absent).then_some("units-kept"), "{renamed}");

    let corrected = report(9, "VASE", 1700, 2).await;
    assert_state(&corrected, 8100, 2).await;
    assert!(corrected["warnings"][0].is_null(), "{corrected}");
    for (kind, count) in [("order", 1), ("return", 0), ("correction", 1)] {
        let entries = journal(shop, &format!("&item=850&kind={kind}")).await;
        assert_eq!(entries.len(), count, "{kind}: {entries:?}");
    }
}
