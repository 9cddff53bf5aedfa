//! What the shops do with the payments that a restored store has forgotten.

use serde_json::json;

use super::{PLENTY, expect, refused, sold, with_voucher};
use crate::{
    provider::Status::{Paid, Pending},
    shop_server::{ShopServer, wanted},
};

pub(super) async fn resent_payments_give_a_restored_store_its_true_stock(shop: &ShopServer) {
    let stock = async || shop.read(&format!("/items/{PLENTY}")).await["quantity"].as_u64().expect("a quantity");
    let parts = json!([{"item_number": PLENTY, "quantity": 3}]);
    let pack = json!({"item_number": 200, "title": "Pack", "topic": "Books", "cost": 139, "parts": parts});
    shop.post("/items", pack).await.expect(201);
    let kept = sold(shop, &wanted(PLENTY, 1)).await;
    let held = shop.checkout(&wanted(PLENTY, 2)).await;
    shop.back_up().await;
    assert_eq!(shop.advance(&held, Paid).await, "sold");
    let packs = sold(shop, &with_voucher(200, 2, "WELCOME")).await;
    let lost = sold(shop, &wanted(PLENTY, 4)).await;
    let truth = stock().await;
    shop.restore().await;
    assert_eq!(stock().await, truth + 6 + 4);
    for checkout in [&kept, &held, &packs, &lost, &lost] {
        expect(shop, checkout, ("sold", Some("placed"), 0)).await;
    }
    assert_eq!(stock().await, truth);
    let order = shop.read(&format!("/orders/{}", packs.order)).await;
    assert_eq!(order["total"], 258);
    assert_eq!(order["basket"][0]["title"], "Pack");
    shop.reopen().await;
}

pub(super) async fn a_closed_store_sells_nothing_new_and_refunds_nothing(shop: &ShopServer) {
    let held = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.back_up().await;
    let unheard = shop.checkout(&wanted(PLENTY, 1)).await;
    let debit = shop.checkout(&wanted(PLENTY, 1)).await;
    assert_eq!(shop.advance(&debit, Pending).await, "pending");
    shop.restore().await;
    expect(shop, &debit, ("pending", Some("placed"), 0)).await;
    let closed = (503, "/problems/store-closed");
    let new = wanted(PLENTY, 1);
    refused(shop, "/checkout", &new, closed).await;
    for checkout in [&held, &unheard] {
        shop.provider.advance(&checkout.payment, Paid);
        refused(shop, "/paid", &json!(checkout), closed).await;
    }
    shop.reopen().await;
    for checkout in [&held, &unheard] {
        expect(shop, checkout, ("sold", Some("placed"), 0)).await;
    }
    sold(shop, &new).await;
}

pub(super) async fn a_restore_refunds_no_sale(shop: &ShopServer) {
    let held = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.back_up().await;
    assert_eq!(shop.advance(&held, Paid).await, "sold");
    let lost = sold(shop, &wanted(PLENTY, 2)).await;
    let sold_twice = sold(shop, &wanted(6, 2)).await;
    let cheaper = sold(shop, &wanted(7, 1)).await;
    let unheard = shop.checkout(&wanted(8, 2)).await;
    shop.provider.advance(&unheard.payment, Paid);
    // Its lines do not fit into the payment's metadata.
    let lines: Vec<_> = (10..100).map(|n| json!({"item_number": n, "quantity": 1})).collect();
    let long = sold(shop, &json!({"key": "long", "lines": lines})).await;
    shop.restore().await;
    // The shop reopens before the payments are sent again.
    shop.reopen().await;
    shop.ask("/cancel", &json!(held)).await.expect(200);
    for item in [6, 8] {
        sold(shop, &wanted(item, 1)).await;
    }
    shop.patch("/items/7", json!({"cost": 40})).await.expect(200);
    for _ in 0..2 {
        expect(shop, &lost, ("sold", Some("placed"), 0)).await;
        for unclear in [&held, &sold_twice, &cheaper, &unheard, &long] {
            expect(shop, unclear, ("review", None, 0)).await;
        }
    }
    assert_eq!(shop.read(&format!("/orders/{}", lost.order)).await["customer"], "Zoë");
}
