//! A fair's sales are reported after the month, or the year, in which they were made.

use http_api::json::Time;

use crate::described::Described;

async fn play_at(shop: &Described, time: &str, script: &str) {
    shop.frontend.catalog.with(|state| state.time_ms = time.parse::<Time>().unwrap().0);
    shop.play(&script.replace("\n            ", " ")).await;
}

#[tokio::test]
async fn a_late_sale_counts_in_its_own_year_but_not_against_a_later_count() {
    let shop = Described::open("").await;
    let stocking = r#"
        PATCH /v1/shop {"shipments": true, "currency": "EUR"} => 200
        POST /v1/items:batch {"items": [
            {"item_number": 10, "sku": "SOLD", "title": "Sold", "cost": 100, "quantity": 5},
            {"item_number": 11, "sku": "COUNTED", "title": "Counted", "cost": 100, "quantity": 5},
            {"item_number": 12, "sku": "UNBOOKED", "title": "Delivered unbooked", "cost": 100, "quantity": 0},
            {"item_number": 13, "sku": "UNSHIPPED", "title": "Unshipped", "cost": 100, "quantity": 5}]} => 200
        "#;
    play_at(&shop, "2025-12-01T09:00:00Z", stocking).await;
    let count = r#"PUT /v1/items/11/stock {"on_shelf": 4, "overwrite": true} => 200"#;
    play_at(&shop, "2025-12-31T09:00:00Z", count).await;
    let report = r#"
        PATCH /v1/items/12 {"add_quantity": 3} => 200
        POST /v1/items {"item_number": 14, "sku": "NEW", "title": "New", "topic": "x", "cost": 100, "quantity": 5} => 201
        PUT /v1/channels/fair/orders/1 {"version": 1, "sold_at": "2025-12-30T15:00:00Z", "discount": 60, "lines": [
            {"sku": "SOLD", "quantity": 2, "shipped": 2}, {"sku": "COUNTED", "quantity": 1, "shipped": 1},
            {"sku": "UNBOOKED", "quantity": 1, "shipped": 1}, {"sku": "UNSHIPPED", "quantity": 1},
            {"sku": "NEW", "quantity": 1, "shipped": 1}]}
            => 200 {"reported": {"counts_at": "2025-12-30T15:00:00.000Z"}}
        GET /v1/sales?period=2025&by=item
            => 200 {"total": {"net": {"units": 6, "amount": 540}, "late": {"amount": 540}, "discounted": {"amount": 60}}}
        GET /v1/sales?period=2026 => 200 {"total": {"net": {"amount": 0}, "late": null, "discounted": null}}
        GET /v1/sales?from=2025-12-01&to=2026-01-31&by=month
            => 200 {"rows": [{"net": {"amount": 540}, "late": null}, {"net": {"amount": 0}}]}
        GET /v1/sales?from=2025-12-30&to=2025-12-31 => 200 {"rows": [{"late": {"amount": 540}}, {"late": {"amount": 0}}]}
        GET /v1/journal?kind=order&from=2026-01-01 => 200 {"entries": [{"sold_at": "2025-12-30T15:00:00.000Z"}]}
        GET /v1/stock?day=2025-12-29&after=9 => 200 {"rows": [{"on_shelf": 5}, {"on_shelf": 5}, {"on_shelf": 5}]}
        GET /v1/stock?day=2025-12-31&after=9 => 200 {"rows": [{"on_shelf": 3, "incomplete": null}, {"on_shelf": 4},
            {"on_shelf": 0, "incomplete": "negative"}, {"on_shelf": 5, "committed": 0}]}
        "#;
    play_at(&shop, "2026-01-02T09:00:00Z", report).await;
}

#[tokio::test]
async fn a_late_sale_of_a_kit_with_postage_moves_its_parts_and_its_money() {
    let shop = Described::open("").await;
    let stocking = r#"
        PATCH /v1/shop {"shipments": true, "currency": "EUR"} => 200
        POST /v1/items:batch {"items": [{"item_number": 10, "sku": "CAN", "title": "Can", "cost": 100, "quantity": 20},
            {"item_number": 11, "sku": "POSTAGE", "title": "Postage", "cost": 300, "fee": true},
            {"item_number": 12, "sku": "SIX", "title": "Six", "cost": 500, "parts": [{"sku": "CAN", "quantity": 6}]}]}
            => 200
        "#;
    play_at(&shop, "2025-12-01T09:00:00Z", stocking).await;
    let report = r#"
        PUT /v1/channels/etsy/orders/1 {"version": 1, "sold_at": "2025-12-30T15:00:00Z", "lines": [
            {"sku": "SIX", "quantity": 2, "shipped": 1}, {"sku": "POSTAGE", "quantity": 1}]} => 200
        GET /v1/sales?period=2025 => 200 {"total": {"net": {"units": 12, "amount": 1300}, "late": {"amount": 1300}}}
        GET /v1/sales?period=2025&kits=whole
            => 200 {"total": {"net": {"units": 2, "amount": 1300}, "late": {"amount": 1300}}}
        GET /v1/sales?period=2026&kits=whole => 200 {"total": {"net": {"units": 0, "amount": 0}}}
        GET /v1/stock?day=2025-12-31&after=9 => 200 {"rows": [{"item_number": 10, "on_shelf": 14}]}
        "#;
    play_at(&shop, "2026-01-02T09:00:00Z", report).await;
}

#[tokio::test]
async fn a_sale_from_before_a_change_of_currency_must_name_its_currency() {
    let shop = Described::open("").await;
    let stocking = r#"
        PATCH /v1/shop {"currency": "EUR"} => 200
        POST /v1/items:batch {"items": [{"item_number": 10, "sku": "CAN", "title": "Can", "cost": 100, "quantity": 20}]}
            => 200
        "#;
    play_at(&shop, "2025-12-01T09:00:00Z", stocking).await;
    play_at(&shop, "2026-01-01T09:00:00Z", r#"PATCH /v1/shop {"currency": "JPY", "keep_prices": true} => 200"#).await;
    let reports = r#"
        PUT /v1/channels/fair/orders/1 {"version": 1, "sold_at": "2025-12-30T15:00:00Z",
            "lines": [{"sku": "CAN", "quantity": 1, "unit_cost": 100}]} => 409 {"type": "/problems/version-conflict"}
        PUT /v1/channels/fair/orders/1 {"version": 1, "sold_at": "2025-12-30T15:00:00Z", "currency": "EUR",
            "lines": [{"sku": "CAN", "quantity": 1, "unit_cost": 100}]} => 200 {"currency": "EUR"}
        PUT /v1/channels/fair/orders/2 {"version": 1, "sold_at": "2026-01-01T15:00:00Z",
            "lines": [{"sku": "CAN", "quantity": 1}]} => 200 {"currency": "JPY"}
        "#;
    play_at(&shop, "2026-01-02T09:00:00Z", reports).await;
}
