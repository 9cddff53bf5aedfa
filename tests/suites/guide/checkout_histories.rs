//! Random histories for the shops of `docs/developer/checkout.md`: in the end each payment has its goods or its refund,
//! or is reported.
//!
//! The seed fixes what each customer does and which requests fail, but not how customers interleave. `CHECKOUT_SEED`
//! sets it.

use std::{collections::BTreeMap, sync::Mutex};

use futures::{StreamExt, future::join_all, stream};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde_json::{Value, json};
use tests::{Client, Options, Request, TestCluster};

use crate::{
    mock_server::{Call, MockServer},
    provider::{
        Payment,
        Status::{Expired, Failed, Paid, Pending},
        Treatment::{LoseResponse, Reject, Serve},
    },
    shop_server::{Checkout, Example, JAVASCRIPT, PYTHON, ShopServer, wanted},
};

const CUSTOMERS: usize = 40;
const AT_ONCE: usize = 10;
/// Steps of each customer before the backup, after it, and after the restore.
const STEPS: usize = 5;
/// Items and their stock. The first sells out.
const STOCK: [(u64, u64); 2] = [(1, 25), (2, 1000)];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_python_settles_random_histories() {
    run(&PYTHON, 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_javascript_settles_random_histories() {
    run(&JAVASCRIPT, 2).await;
}

/// What happened to a checkout in the world, which no restore undoes.
#[derive(Debug)]
struct History {
    checkout: Checkout,
    /// The shop said `sold`, and the staff have not cancelled the order since.
    is_shipped: bool,
    /// The restore lost something of it, or a person refunded it. Nothing else may need a review.
    may_need_review: bool,
    steps: Vec<String>,
}

struct Customer {
    rng: StdRng,
    histories: Vec<History>,
}

async fn run(example: &Example, seed: u64) {
    if !example.can_run() {
        return;
    }
    let seed = std::env::var("CHECKOUT_SEED").map_or(seed, |seed| seed.parse().expect("CHECKOUT_SEED is a number"));
    println!("CHECKOUT_SEED={seed}");
    let mut rng = StdRng::seed_from_u64(seed);
    let rows = STOCK.map(|(item, stock)| format!("{item},Book,Books,{item}0,{stock}\n")).concat();
    let options = Options::new().items_csv(format!("item_number,title,topic,cost,quantity\n{rows}")).quiet();
    let cluster = TestCluster::start("histories", options).await;
    let proxy = lossy_proxy(cluster.front(), StdRng::from_rng(&mut rng)).await;
    let shop = ShopServer::start(example, cluster, &proxy.url, None).await;
    let faults = [LoseResponse, LoseResponse, Reject(429), Reject(503)];
    shop.provider.treat_next((0..10_000).map(|_| faults.get(rng.random_range(0..30_usize)).copied().unwrap_or(Serve)));
    let mut customers: Vec<_> =
        (0..CUSTOMERS).map(|_| Customer { rng: StdRng::from_rng(&mut rng), histories: Vec::new() }).collect();

    let crash = async { shop.cluster.restart(&shop.cluster.kill("leader").await).await };
    tokio::join!(shop_for_a_while(&shop, &mut customers, false), crash);
    shop.back_up().await;
    shop_for_a_while(&shop, &mut customers, true).await;
    shop.restore().await;
    shop.reopen().await;
    shop.provider.forget_keys();
    shop_for_a_while(&shop, &mut customers, false).await;

    let histories: Vec<_> = customers.iter().flat_map(|customer| &customer.histories).collect();
    assert_eq!(histories.len(), shop.provider.payments().len(), "one payment for each checkout");
    let settled = stream::iter(histories).map(|history| settle_and_check(&shop, history, rng.random()));
    let mut counts = BTreeMap::<_, u32>::new();
    for outcome in settled.buffer_unordered(AT_ONCE).collect::<Vec<_>>().await {
        *counts.entry(outcome).or_default() += 1;
    }
    println!("{}: {counts:?}", example.program);
    assert!(["sold", "refunded", "unpaid"].iter().all(|outcome| counts.contains_key(*outcome)), "{counts:?}");
    no_goods_left_without_a_payment(&shop).await;
}

/// Stands between the shop and the store, and loses one in twenty requests and as many responses.
async fn lossy_proxy(store: String, rng: StdRng) -> MockServer {
    let (client, rng) = (Client::new(), Mutex::new(rng));
    MockServer::start(None, move |Call { method, path, key, body }| {
        let (client, fate) = (client.clone(), rng.lock().unwrap().random_range(0..20));
        let mut request = Request::new(method.parse().expect("a method"), format!("{store}{path}"));
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        async move {
            if fate == 0 {
                return None;
            }
            let response = client.try_send(request).await.ok()?;
            (fate != 1).then(|| (response.status, serde_json::from_str(&response.text()).unwrap_or_default()))
        }
    })
    .await
}

/// `is_lost`: whether the restore will undo what the store does meanwhile.
async fn shop_for_a_while(shop: &ShopServer, customers: &mut [Customer], is_lost: bool) {
    let steps = |customer| Customer::shop(customer, shop, is_lost);
    stream::iter(customers).for_each_concurrent(AT_ONCE, steps).await;
}

impl Customer {
    async fn shop(&mut self, shop: &ShopServer, is_lost: bool) {
        let Self { rng, histories } = self;
        let mut wanted = wanted(rng.random_range(1..=2), rng.random_range(1..=3));
        if let (true, Some(old)) = (rng.random_bool(0.2), histories.last_mut()) {
            wanted["replaces"] = json!(old.checkout.order);
            old.steps.push("replace".to_owned());
        }
        let response = shop.ask("/checkout", &wanted).await;
        if response.status != 409 {
            let checkout = serde_json::from_value(response.expect(201).json()).expect("two ids");
            histories.push(History { checkout, is_shipped: false, may_need_review: is_lost, steps: Vec::new() });
        }
        for _ in 0..STEPS {
            // Mostly the newest checkout, sometimes one in an old tab.
            let (age, step) = (rng.random_range(0..5_usize).saturating_sub(2), rng.random_range(0..24));
            if let Some(history) = histories.iter_mut().rev().nth(age) {
                history.may_need_review |= is_lost;
                history.step(shop, step).await;
            }
        }
    }
}

impl History {
    async fn step(&mut self, shop: &ShopServer, step: u32) {
        let Checkout { order, payment } = &self.checkout;
        let give_up = json!({"order": order});
        let mut outcomes = Vec::new();
        match step {
            0..=5 => outcomes.push(shop.advance(&self.checkout, Paid).await),
            6..=7 => outcomes.push(shop.advance(&self.checkout, Pending).await),
            8 => outcomes.push(shop.advance(&self.checkout, Failed).await),
            // The callback comes later, or never.
            9..=10 => shop.provider.advance(payment, Paid),
            11..=13 => outcomes = join_all([payment; 3].map(|payment| shop.callback(payment))).await,
            14 => outcomes.push(tokio::join!(shop.advance(&self.checkout, Paid), shop.ask("/cancel", &give_up)).0),
            15 => assert!(matches!(shop.ask("/cancel", &give_up).await.status, 200 | 409)),
            16 => assert!(matches!(shop.ask("/cancel", &json!(self.checkout)).await.status, 200 | 409)),
            17..=18 => shop.end_hold(order).await,
            // An exchange: the customer gets other goods for the money.
            19..=21 if self.is_shipped => _ = shop.post(&format!("/orders/{order}/returns"), json!({})).await,
            22 => {
                shop.post(&format!("/orders/{order}/cancel"), json!({})).await.expect(200);
                self.is_shipped = false;
            }
            23 if shop.provider.payment(payment).status == Paid => {
                shop.provider.edit(payment, |payment| payment.refunded = payment.amount);
                self.may_need_review = true;
            }
            _ => {}
        }
        self.is_shipped |= outcomes.iter().any(|outcome| outcome == "sold");
        self.steps.push(format!("{step} {outcomes:?}"));
    }
}

/// Ends the payment if it is open or pending, does the guide's daily run for it, and compares store, provider and
/// world.
async fn settle_and_check(shop: &ShopServer, history: &History, debit_clears: bool) -> String {
    let Checkout { order, payment } = &history.checkout;
    shop.provider.advance(payment, Expired);
    let outcome = shop.advance(&history.checkout, if debit_clears { Paid } else { Failed }).await;
    let (payment, order) =
        (shop.provider.payment(payment), shop.read(&format!("/orders/{order}?read=linearizable")).await);
    let Payment { status, amount, refunded, refunded_by_shop, .. } = payment;
    let all = format!("{outcome}\n{history:?}\n{payment:?}\n{order}");
    assert!(!history.is_shipped || (status == Paid && refunded_by_shop == 0), "shipped without its money: {all}");
    let has_goods = match order["state"].as_str() {
        None | Some("cancelled") => false,
        // An exchange, unless a person refunded or cancelled it. Any other refund has failed the check above.
        Some("returned") => refunded == 0,
        Some(_) => true,
    };
    if outcome == "review" {
        assert!(history.may_need_review, "reported without a cause: {all}");
    } else if status == Paid {
        assert_eq!(refunded, if has_goods { 0 } else { amount }, "goods and refund, or neither: {all}");
        assert!(!has_goods || order["total"] == amount, "another amount: {all}");
    } else {
        assert!(!has_goods, "goods without a payment: {all}");
    }
    outcome
}

/// Every unit is still in the store, or in an order of a payment.
async fn no_goods_left_without_a_payment(shop: &ShopServer) {
    let (payments, page) = (shop.provider.payments(), shop.read("/orders?limit=1000&read=linearizable").await);
    let is_paid = |order: &&Value| payments.iter().any(|payment| order["id"] == payment.metadata["order"]);
    for (item, had) in STOCK {
        let orders = page["orders"].as_array().expect("orders").iter().filter(is_paid);
        let sold = orders.filter(|order| order["state"] == "placed" && order["lines"][0]["item_number"] == item);
        let sold: u64 = sold.filter_map(|order| order["lines"][0]["quantity"].as_u64()).sum();
        assert_eq!(shop.read(&format!("/items/{item}/stock")).await["on_hand"], had - sold, "item {item}");
    }
}
