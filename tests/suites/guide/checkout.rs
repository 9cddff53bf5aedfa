//! The shops of `docs/developer/checkout.md` in the situations that the guide names, over TLS and with a token that may
//! only buy and set prices.

mod restores;

use cluster_layout::Right;
use futures::future::join_all;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use crate::{
    provider::{
        Status::{Expired, Failed, Paid, Pending},
        Treatment::{Crash, LoseResponse, Reject, Serve},
        now,
    },
    read,
    shop_server::{Checkout, Example, JAVASCRIPT, PYTHON, ShopServer, wanted},
};

/// The item of which there are enough. Of each of the others there are two. All cost 50.
const PLENTY: u64 = 1;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_python_sells_what_is_paid() {
    sell(&PYTHON).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_javascript_sells_what_is_paid() {
    sell(&JAVASCRIPT).await;
}

async fn sell(example: &Example) {
    if !example.can_run() {
        return;
    }
    let refusal = example.refusal_of("http://store.invalid").await;
    assert!(refusal.contains("the token would be sent unencrypted"), "{refusal}");
    let rare: Vec<_> = (2..100).map(|n| format!("{n},Rare,Books,50,2\n")).collect();
    let items = format!("item_number,title,topic,cost,quantity\n1,Plenty,Books,50,100\n{}", rare.concat());
    let options = Options::single().items_csv(items).secure().quiet();
    let (cluster, token) = TestCluster::start_after("checkout", options, |cluster| {
        token_file::add(
            &cluster.cluster.layout.roles.as_ref().unwrap().tokens,
            "shop",
            &[Right::Buy, Right::Price],
            None,
            None,
        )
        .unwrap()
    })
    .await;
    let store = cluster.front();
    let shop = ShopServer::start(example, cluster, &store, Some(token)).await;
    one_payment_is_one_order(&shop).await;
    a_refused_checkout_holds_nothing(&shop).await;
    a_late_payment_buys_what_is_there_or_is_refunded(&shop).await;
    giving_up_leaves_sales_and_exchanges_alone(&shop).await;
    giving_up_ends_an_unbought_checkout(&shop).await;
    a_cancelled_order_is_refunded_once(&shop).await;
    money_that_does_not_match_buys_nothing(&shop).await;
    a_debit_buys_while_it_is_pending(&shop).await;
    a_new_checkout_replaces_the_old_one(&shop).await;
    a_refund_includes_tax_and_shipping(&shop).await;
    a_free_payment_sells_and_a_disputed_one_is_reviewed(&shop).await;
    a_pause_refunds_nothing(&shop).await;
    a_voucher_is_paid_and_paid_back_to_the_cent(&shop).await;
    restores::resent_payments_give_a_restored_store_its_true_stock(&shop).await;
    restores::a_closed_store_sells_nothing_new_and_refunds_nothing(&shop).await;
    restores::a_restore_refunds_no_sale(&shop).await;
    the_checkout_of_another_token_is_left_alone(&shop).await;
    amounts_are_in_the_unit_of_the_provider(&shop).await;
    a_failed_debit_restocks_nothing_that_was_counted_or_shipped(&shop).await;
}

async fn a_voucher_is_paid_and_paid_back_to_the_cent(shop: &ShopServer) {
    shop.ask("/checkout", &with_voucher(PLENTY, 3, "constructor")).await.expect(404);
    shop.ask("/checkout", &with_voucher(PLENTY, 3, "LARGE")).await.expect(422);
    let checkout = sold(shop, &with_voucher(PLENTY, 3, "WELCOME")).await;
    assert_eq!(shop.provider.payment(&checkout.payment).amount, 130);
    // The units cost 44, 43 and 43.
    let one = json!({"lines": [{"line": "1", "quantity": 1}]});
    shop.post(&format!("/orders/{}/returns", checkout.order), one).await.expect(200);
    shop.provider.edit(&checkout.payment, |payment| payment.refunded = 45);
    expect(shop, &checkout, ("review", Some("partly-returned"), 45)).await;
    shop.post(&format!("/orders/{}/refunds", checkout.order), json!({"amount": 1})).await.expect(200);
    expect(shop, &checkout, ("returned", Some("partly-returned"), 45)).await;
}

fn with_voucher(item_number: u64, quantity: u64, code: &str) -> Value {
    let mut request = wanted(item_number, quantity);
    request["voucher"] = json!(code);
    request
}

async fn a_refund_includes_tax_and_shipping(shop: &ShopServer) {
    let checkout = shop.checkout(&wanted(PLENTY, 2)).await;
    shop.provider.edit(&checkout.payment, |payment| payment.amount += 30);
    assert_eq!(shop.advance(&checkout, Paid).await, "sold");
    let one = json!({"lines": [{"item_number": PLENTY, "quantity": 1}]});
    shop.post(&format!("/orders/{}/returns", checkout.order), one).await.expect(200);
    shop.provider.edit(&checkout.payment, |payment| payment.refunded = 60);
    expect(shop, &checkout, ("returned", Some("partly-returned"), 60)).await;
    shop.post(&format!("/orders/{}/cancel", checkout.order), json!({})).await.expect(200);
    expect(shop, &checkout, ("refunded", Some("cancelled"), 130)).await;
}

async fn a_free_payment_sells_and_a_disputed_one_is_reviewed(shop: &ShopServer) {
    let free = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.provider.edit(&free.payment, |payment| payment.amount = 0);
    assert_eq!(shop.advance(&free, Paid).await, "sold");
    let disputed = sold(shop, &wanted(PLENTY, 1)).await;
    shop.provider.edit(&disputed.payment, |payment| payment.disputed = true);
    expect(shop, &disputed, ("review", Some("placed"), 0)).await;
}

async fn a_pause_refunds_nothing(shop: &ShopServer) {
    let checkout = shop.checkout(&wanted(90, 1)).await;
    shop.end_hold(&checkout.order).await;
    shop.patch("/items/90", json!({"on_sale": false})).await.expect(200);
    assert_eq!(shop.advance(&checkout, Paid).await, "review");
    shop.patch("/items/90", json!({"on_sale": true})).await.expect(200);
    expect(shop, &checkout, ("sold", Some("placed"), 0)).await;
}

async fn amounts_are_in_the_unit_of_the_provider(shop: &ShopServer) {
    for (currency, cost, charged) in [
        ("EUR", 1250, Some(1250)),
        ("JPY", 1250, Some(1250)),
        ("HUF", 1250, Some(1250)),
        ("TWD", 1250, Some(1250)),
        ("ISK", 1250, Some(125_000)),
        ("UGX", 1250, Some(125_000)),
        ("MGA", 500_000, Some(5000)),
        ("MGA", 1250, None),
        ("KWD", 1250, Some(1250)),
        ("KWD", 1255, None),
    ] {
        shop.patch("/shop", json!({"currency": currency, "keep_prices": true})).await.expect(200);
        shop.patch(&format!("/items/{PLENTY}"), json!({"cost": cost})).await.expect(200);
        let mut wanted = wanted(PLENTY, 1);
        wanted["lines"][0]["max_unit_cost"] = json!(cost);
        let Some(charged) = charged else {
            shop.ask("/checkout", &wanted).await.expect(402);
            continue;
        };
        let payment = shop.provider.payment(&sold(shop, &wanted).await.payment);
        assert_eq!((payment.currency.as_deref(), payment.amount), (Some(currency), charged));
    }
}

async fn sold(shop: &ShopServer, wanted: &Value) -> Checkout {
    let checkout = shop.checkout(wanted).await;
    assert_eq!(shop.advance(&checkout, Paid).await, "sold");
    checkout
}

/// Sends the callback, and checks its outcome, the state of the order and the refunded amount.
async fn expect(shop: &ShopServer, checkout: &Checkout, expected: (&str, Option<&str>, u64)) {
    let (outcome, state) = (shop.callback(&checkout.payment).await, shop.state(&checkout.order).await);
    let payment = shop.provider.payment(&checkout.payment);
    assert_eq!((outcome.as_str(), state.as_str(), payment.refunded), expected, "{payment:?}");
}

async fn one_payment_is_one_order(shop: &ShopServer) {
    let (wanted, began) = (wanted(PLENTY, 3), now());
    // The provider hangs up, responds 409 while the key is in progress, fails, and responds 201.
    shop.provider.treat_next([LoseResponse, Serve, Reject(503)]);
    let checkout = shop.checkout(&wanted).await;
    assert_eq!(shop.checkout(&wanted).await, checkout);
    let [payment] = &shop.provider.payments()[..] else { panic!("more than one payment") };
    assert_eq!(payment.amount, 150);
    assert!((began..=now()).contains(&(payment.expires_at - 2100)), "it expires with the hold: {payment:?}");
    expect(shop, &checkout, ("unpaid", None, 0)).await;
    assert_eq!(shop.callback("forged").await, "ignored");
    assert_eq!(join_all([Paid; 3].map(|to| shop.advance(&checkout, to))).await, ["sold"; 3]);
    assert_eq!(shop.read("/items/1/stock").await["available"], 97);
    let late = shop.ask("/checkout", &wanted).await.expect(409).json();
    assert_eq!((&late["type"], &late["order"]), (&json!("/problems/already-bought"), &json!(checkout.order)));
}

async fn a_refused_checkout_holds_nothing(shop: &ShopServer) {
    let mut cheaper = wanted(2, 1);
    cheaper["lines"][0]["max_unit_cost"] = json!(40);
    assert_eq!(shop.ask("/checkout", &cheaper).await.expect(409).json()["cost"], 50);
    shop.ask("/checkout", &json!({"key": "", "lines": wanted(2, 1)["lines"]})).await.expect(400);
    let mut free = wanted(PLENTY, 1);
    free["lines"][0]["unit_cost"] = json!(0);
    free["lines"][0]["total"] = json!(0);
    free["discount"] = json!(50);
    assert_eq!(shop.ask("/checkout", &free).await.expect(201).json()["total"], 50, "the page cannot set a price");
    shop.provider.treat_next([Reject(402)]);
    shop.ask("/checkout", &wanted(2, 1)).await.expect(402);
    assert_eq!(shop.read("/items/2/stock").await["held"], 0);
}

async fn a_late_payment_buys_what_is_there_or_is_refunded(shop: &ShopServer) {
    let last = wanted(3, 2);
    let (lucky, unlucky) = (shop.checkout(&wanted(2, 1)).await, shop.checkout(&last).await);
    for (quantity, problem) in [(2, "/problems/in-other-baskets"), (3, "/problems/out-of-stock")] {
        assert_eq!(shop.ask("/checkout", &wanted(3, quantity)).await.expect(409).json()["type"], problem);
    }
    tokio::join!(shop.end_hold(&lucky.order), shop.end_hold(&unlucky.order));
    shop.patch("/items/2", json!({"cost": 70})).await.expect(200);
    assert_eq!(shop.advance(&lucky, Paid).await, "sold", "at the price of the hold");
    sold(shop, &wanted(3, 1)).await;
    assert_eq!(shop.ask("/checkout", &last).await.expect(409).json()["type"], "/problems/hold-ended");

    // The refund fails for a day. The units come back meanwhile, and must not be sold to this payment any more.
    shop.provider.advance(&unlucky.payment, Paid);
    shop.provider.treat_next([Serve, Crash]);
    shop.ask_once("/paid", &json!(unlucky)).await.expect(503);
    shop.patch("/items/3", json!({"add_quantity": 1})).await.expect(200);
    shop.provider.forget_keys();
    expect(shop, &unlucky, ("refunded", None, 100)).await;
}

async fn giving_up_leaves_sales_and_exchanges_alone(shop: &ShopServer) {
    let checkout = sold(shop, &wanted(PLENTY, 2)).await;
    assert_eq!(shop.ask("/cancel", &json!(checkout)).await.expect(409).json()["order"], checkout.order);
    expect(shop, &checkout, ("sold", Some("placed"), 0)).await;
    shop.post(&format!("/orders/{}/returns", checkout.order), json!({})).await.expect(200);
    shop.ask("/cancel", &json!(checkout)).await.expect(409);
    expect(shop, &checkout, ("returned", Some("returned"), 0)).await;
}

async fn giving_up_ends_an_unbought_checkout(shop: &ShopServer) {
    let open = shop.checkout(&wanted(PLENTY, 1)).await;
    for _ in 0..2 {
        shop.ask("/cancel", &json!(open)).await.expect(200);
    }
    assert_eq!(shop.provider.payment(&open.payment).status, Expired);
    expect(shop, &open, ("unpaid", None, 0)).await;

    // A page that got no response knows only its key.
    let wanted = wanted(PLENTY, 1);
    let unseen = shop.checkout(&wanted).await;
    shop.ask("/cancel", &json!({"order": wanted["key"]})).await.expect(200);
    assert_eq!(shop.ask("/checkout", &wanted).await.expect(409).json()["type"], "/problems/cancelled");
    shop.provider.advance(&unseen.payment, Paid);
    expect(shop, &unseen, ("refunded", None, 50)).await;
}

async fn a_cancelled_order_is_refunded_once(shop: &ShopServer) {
    let checkout = sold(shop, &wanted(PLENTY, 1)).await;
    shop.post(&format!("/orders/{}/cancel", checkout.order), json!({})).await.expect(200);
    shop.provider.treat_next([Serve, Reject(422)]);
    expect(shop, &checkout, ("review", Some("cancelled"), 0)).await;
    shop.provider.treat_next([Serve, LoseResponse]);
    for _ in 0..2 {
        expect(shop, &checkout, ("refunded", Some("cancelled"), 50)).await;
        shop.provider.forget_keys();
    }
}

async fn money_that_does_not_match_buys_nothing(shop: &ShopServer) {
    let refunded = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.provider.edit(&refunded.payment, |payment| (payment.status, payment.refunded) = (Paid, 50));
    expect(shop, &refunded, ("refunded", None, 50)).await;
    let short = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.provider.edit(&short.payment, |payment| (payment.status, payment.subtotal, payment.amount) = (Paid, 5, 5));
    expect(shop, &short, ("review", None, 0)).await;
    let both = sold(shop, &wanted(PLENTY, 1)).await;
    shop.provider.edit(&both.payment, |payment| payment.refunded = 20);
    expect(shop, &both, ("review", Some("placed"), 20)).await;
    shop.provider.edit(&both.payment, |payment| payment.metadata.extend([("reviewed".into(), "yes".into())]));
    expect(shop, &both, ("ignored", Some("placed"), 20)).await;
}

async fn a_debit_buys_while_it_is_pending(shop: &ShopServer) {
    for (end, outcome, state) in [(Failed, "unpaid", "cancelled"), (Paid, "sold", "placed")] {
        let checkout = shop.checkout(&wanted(4, 2)).await;
        shop.provider.advance(&checkout.payment, Pending);
        expect(shop, &checkout, ("pending", Some("placed"), 0)).await;
        shop.provider.advance(&checkout.payment, end);
        expect(shop, &checkout, (outcome, Some(state), 0)).await;
    }
}

async fn a_failed_debit_restocks_nothing_that_was_counted_or_shipped(shop: &ShopServer) {
    let pending = async |item| {
        let checkout = shop.checkout(&wanted(item, 2)).await;
        assert_eq!(shop.advance(&checkout, Pending).await, "pending");
        checkout
    };
    let counted = pending(91).await;
    let count = json!({"counts": [{"item_number": 91, "on_hand": 2, "if_on_hand": 0}]});
    shop.post("/stock:batch", count).await.expect(200);
    shop.provider.advance(&counted.payment, Failed);
    expect(shop, &counted, ("review", Some("placed"), 0)).await;

    shop.patch("/shop", json!({"shipments": true})).await.expect(200);
    let shipped = pending(92).await;
    shop.post(&format!("/orders/{}/shipments", shipped.order), json!({})).await.expect(200);
    shop.provider.advance(&shipped.payment, Failed);
    expect(shop, &shipped, ("review", Some("placed"), 0)).await;

    for (checkout, item, available) in [(&counted, 91, 2), (&shipped, 92, 0)] {
        shop.post(&format!("/orders/{}/cancel", checkout.order), json!({"restock_shipped": false})).await.expect(200);
        expect(shop, checkout, ("unpaid", Some("cancelled"), 0)).await;
        assert_eq!(shop.read(&format!("/items/{item}/stock?read=linearizable")).await["available"], available);
    }
}

async fn a_new_checkout_replaces_the_old_one(shop: &ShopServer) {
    let old = shop.checkout(&wanted(5, 2)).await;
    let mut fewer = wanted(5, 1);
    fewer["replaces"] = json!(old.order);
    sold(shop, &fewer).await;
    shop.provider.advance(&old.payment, Paid);
    expect(shop, &old, ("refunded", None, 100)).await;
}

/// Sends a request once, which the store must refuse with this problem.
async fn refused(shop: &ShopServer, path: &str, body: &Value, (status, problem): (u16, &str)) {
    assert_eq!(shop.ask_once(path, body).await.expect(status).json()["type"], problem);
}

async fn the_checkout_of_another_token_is_left_alone(shop: &ShopServer) {
    let lines = json!({"lines": [{"item_number": PLENTY, "quantity": 1}]});
    let foreign = shop.post("/holds", lines).await.expect(201).json()["id"].as_str().expect("an id").to_owned();
    let checkout = shop.checkout(&wanted(PLENTY, 1)).await;
    shop.provider.edit(&checkout.payment, |payment| payment.metadata.extend([("order".into(), foreign.clone())]));
    shop.provider.advance(&checkout.payment, Paid);
    refused(shop, "/paid", &json!(checkout), (503, "/problems/not-owner")).await;
    refused(shop, "/cancel", &json!({"order": foreign}), (403, "/problems/not-owner")).await;
    assert_eq!(shop.provider.payment(&checkout.payment).refunded, 0);
    assert_eq!(shop.read(&format!("/holds/{foreign}?read=linearizable")).await["state"], "held");
}

/// The page cannot show anything else than what runs.
#[test]
fn the_page_shows_the_files_as_they_are() {
    let page = read("docs/developer/checkout.md");
    for (kind, program) in [("python", "docs/checkout/shop.py"), ("js", "docs/checkout/shop.js")] {
        let program = read(program);
        let start = format!("```{kind}\n");
        let shown: Vec<&str> =
            page.split(&start).skip(1).map(|rest| rest.split("```").next().expect("a block")).collect();
        assert!(!shown.is_empty(), "the page shows nothing of the {kind} program");
        for block in shown {
            assert!(program.contains(block.trim_end()), "this is not in the {kind} program:\n{block}");
        }
    }
}
