//! The shops of `docs/checkout.md`, in Python and JavaScript, sell to customers who pay, pay late, pay and give up, or leave. The
//! provider is slow, fails, and calls several times. In the end, what is sold is what was paid.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;
use serde_json::{Value, json};
use tests::{Answer, Client, Options, Request, TestCluster, eventually};

use crate::{
    has,
    provider::{
        Provider,
        Treatment::{Delay, Fail, LoseAnswer, Refuse, Serve},
    },
    read,
    shop_server::ShopServer,
};

const ITEMS: &str =
    "item_number,title,topic,cost,quantity\n1,Rare,Books,10,40\n2,Plenty,Books,50,100\n3,The last,Books,7,1\n";
/// How long holds last here.
const HOLD_SECONDS: u32 = 2;
/// Customers who come at once for the forty units of item 1.
const CROWD: u64 = 36;

/// A shop with what it needs.
struct Trial {
    cluster: TestCluster,
    provider: Provider,
    shop: ShopServer,
    client: Client,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_python_sells_what_is_paid() {
    if has("python3", "python3", "the_shop_in_python_sells_what_is_paid") {
        sell("python3", "docs/checkout/shop.py").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_shop_in_javascript_sells_what_is_paid() {
    if has("node", "nodejs", "the_shop_in_javascript_sells_what_is_paid") {
        sell("node", "docs/checkout/shop.js").await;
    }
}

async fn sell(interpreter: &str, program: &str) {
    let cluster = TestCluster::start("checkout", Options::new().items_csv(ITEMS).secure().quiet()).await;
    let provider = Provider::start().await;
    let shop = ShopServer::start(interpreter, program, &cluster, &provider, HOLD_SECONDS).await;
    let trial = Trial { cluster, provider, shop, client: Client::new() };
    trial.one_payment_is_one_order().await;
    trial.a_slow_provider_is_asked_again().await;
    trial.a_changed_price_is_told_before_anything_is_held().await;
    trial.a_late_payment_buys_what_is_there_or_is_refunded().await;
    trial.whoever_does_not_know_can_cancel().await;
    trial.a_refused_payment_holds_nothing().await;
    trial.a_crowd_comes().await;
    trial.what_is_sold_is_what_was_paid().await;
}

impl Trial {
    async fn one_payment_is_one_order(&self) {
        let wanted = wanted("ada", 2, 3, 50);
        let begun = self.shop.ask("/checkout", &wanted).await.expect(201).json();
        assert_eq!((&begun["total"], &begun["order"]), (&json!(150), &self.checkout(&wanted).await), "{begun}");
        let id = text(&begun["order"]);
        assert_eq!(self.callback(&id).await.json()["detail"], "there is nothing to do", "nobody has paid");
        self.provider.pay(&id);
        let both = join_all([self.callback(&id), self.callback(&id)]).await;
        let third = self.callback(&id).await.json();
        assert_eq!((&third["id"], &third["total"]), (&begun["order"], &json!(150)), "{third}");
        assert!(both.iter().all(|answer| answer.json() == third), "{both:?}");
        let late = self.shop.ask("/checkout", &wanted).await.expect(409).json();
        assert_eq!((&late["type"], &late["order"]), (&json!("/problems/already-bought"), &begun["order"]), "{late}");
    }

    async fn a_slow_provider_is_asked_again(&self) {
        // Longer than the shop waits for one answer.
        self.provider.treat_next([Delay(Duration::from_secs(7)), LoseAnswer, Serve, Fail]);
        let id = text(&self.checkout(&wanted("carl", 2, 1, 50)).await);
        self.provider.pay(&id);
        assert_eq!(self.callback(&id).await.expect(200).json()["id"], id.as_str());
    }

    async fn a_changed_price_is_told_before_anything_is_held(&self) {
        self.store(Request::patch(self.path("/v1/items/2"), r#"{"cost": 60}"#)).await;
        let refused = self.shop.ask("/checkout", &wanted("bob", 2, 1, 50)).await.expect(409).json();
        assert_eq!((&refused["type"], &refused["cost"]), (&json!("/problems/price-changed"), &json!(60)), "{refused}");
        let begun = self.shop.ask("/checkout", &wanted("bob", 2, 1, 60)).await.expect(201).json();
        // Whatever happens to the price now, the customer pays what was shown.
        self.store(Request::patch(self.path("/v1/items/2"), r#"{"cost": 70}"#)).await;
        let id = text(&begun["order"]);
        self.provider.pay(&id);
        assert_eq!(self.callback(&id).await.expect(200).json()["total"], 60);
    }

    async fn a_late_payment_buys_what_is_there_or_is_refunded(&self) {
        let [first, second] = ["late", "later"].map(|customer| wanted(customer, 3, 1, 7));
        let first = text(&self.checkout(&first).await);
        self.shop.ask("/checkout", &wanted("too many", 3, 1, 7)).await.expect(409);
        self.wait_until_ended(&first).await;
        let second = text(&self.checkout(&second).await);
        self.wait_until_ended(&second).await;
        self.provider.pay(&second);
        assert_eq!(self.callback(&second).await.expect(200).json()["id"], second.as_str(), "it was there still");
        self.provider.pay(&first);
        // While the refund does not succeed, the unit comes back, and the provider calls again. It must not be sold now.
        self.provider.treat_next([Serve, Fail]);
        let again = async {
            eventually("the refund fails", || async {
                if self.provider.has_treated_all() { Ok(()) } else { Err("not yet") }
            })
            .await;
            self.store(Request::patch(self.path("/v1/items/3"), r#"{"add_quantity": 1}"#)).await;
            self.callback(&first).await
        };
        let (called, again) = tokio::join!(self.callback(&first), again);
        assert_eq!(called.expect(200).json()["cancelled"], true, "the other one has it");
        again.expect(200);
        assert!(self.provider.payments()[&first].is_refunded);
        self.store(Request::patch(self.path("/v1/items/3"), r#"{"add_quantity": -1}"#)).await;
    }

    async fn whoever_does_not_know_can_cancel(&self) {
        // The page has sent the checkout and given up waiting.
        let wanted_now = wanted("eve", 2, 1, 70);
        self.provider.treat_next([Delay(Duration::from_secs(1))]);
        let cancel = json!({ "order": wanted_now["key"] });
        let (begun, cancelled) =
            tokio::join!(self.shop.ask("/checkout", &wanted_now), self.shop.ask("/cancel", &cancel));
        let id = text(&cancelled.expect(200).json()["order"]);
        assert!(matches!(begun.status, 201 | 409), "{begun:?}");
        self.provider.pay(&id);
        self.callback(&id).await.expect(200);
        // A copy of the checkout that comes late is refused.
        assert_eq!(self.shop.ask("/checkout", &wanted_now).await.expect(409).json()["type"], "/problems/cancelled");

        let bought = text(&self.checkout(&wanted("eve", 2, 2, 70)).await);
        self.provider.pay(&bought);
        self.callback(&bought).await.expect(200);
        for _ in 0..2 {
            self.shop.ask("/cancel", &json!({ "order": bought })).await.expect(200);
        }
        assert!(self.provider.payments()[&bought].is_refunded);

        // A shop that crashed has cancelled the order, and not refunded it.
        let crashed = text(&self.checkout(&wanted("eve", 2, 1, 70)).await);
        self.provider.pay(&crashed);
        self.callback(&crashed).await.expect(200);
        self.store(Request::post(self.path(&format!("/v1/orders/{crashed}/cancel")), "{}")).await;
        self.callback(&crashed).await.expect(200);
        assert!(self.provider.payments()[&crashed].is_refunded);
    }

    async fn a_refused_payment_holds_nothing(&self) {
        self.provider.treat_next([Refuse]);
        self.shop.ask("/checkout", &wanted("mallory", 2, 5, 70)).await.expect(402);
        assert_eq!(self.stock(2).await["held"], 0);
    }

    /// Some of them pay. The provider has a bad day, and the store loses its leader.
    async fn a_crowd_comes(&self) {
        let bad_day = [Serve, LoseAnswer, Delay(Duration::from_millis(300)), Serve, Fail, Serve, Serve];
        self.provider.treat_next(bad_day.into_iter().cycle().take(100));
        let crash = async {
            let leader = self.cluster.kill("leader").await;
            self.cluster.restart(&leader).await;
        };
        tokio::join!(join_all((0..CROWD).map(|n| self.customer(n))), crash);
    }

    async fn customer(&self, n: u64) {
        let begun = self.shop.ask("/checkout", &wanted(&format!("customer {n}"), 1, 1 + n % 2, 10)).await;
        if begun.status != 201 {
            assert_eq!(begun.json()["type"], "/problems/out-of-stock", "{begun:?}");
            return;
        }
        let id = text(&begun.json()["order"]);
        let cancel = json!({ "order": id });
        match n % 6 {
            0 => {}
            1 => {
                self.provider.pay(&id);
                join_all([self.callback(&id), self.callback(&id), self.callback(&id)]).await;
            }
            2 => {
                self.shop.ask("/cancel", &cancel).await.expect(200);
                self.provider.pay(&id);
                self.callback(&id).await;
            }
            3 => {
                self.provider.pay(&id);
                tokio::join!(self.callback(&id), self.shop.ask("/cancel", &cancel));
            }
            4 => {
                self.wait_until_ended(&id).await;
                self.provider.pay(&id);
                join_all([self.callback(&id), self.callback(&id)]).await;
            }
            _ => {
                self.provider.pay(&id);
                self.callback(&id).await;
            }
        }
    }

    /// Nobody is charged without an order, no order is without its money, and the stock is what the orders have left.
    async fn what_is_sold_is_what_was_paid(&self) {
        let payments = self.provider.payments();
        let kept = payments.iter().filter(|(_, payment)| payment.is_paid && !payment.is_refunded);
        let paid: BTreeMap<String, u64> = kept.map(|(id, payment)| (id.clone(), payment.amount)).collect();
        let page = self.store(Request::get(self.path("/v1/orders?limit=1000&read=linearizable"))).await;
        let mut sold = BTreeMap::new();
        let mut units: BTreeMap<u64, u64> = BTreeMap::new();
        for order in page["orders"].as_array().expect("orders") {
            if order["returned"].is_null() {
                sold.insert(text(&order["id"]), order["total"].as_u64().expect("a total"));
                let lines = order["lines"].as_array().expect("lines").iter();
                for line in lines {
                    *units.entry(number(&line["item_number"])).or_default() += number(&line["quantity"]);
                }
            }
        }
        assert_eq!(sold, paid, "orders and their prices; payments and their amounts");
        for (item_number, had) in [(1, 40), (2, 100), (3, 1)] {
            let stock = eventually("the last holds end", || async {
                let stock = self.stock(item_number).await;
                if stock["held"] == 0 { Ok(stock) } else { Err(stock) }
            });
            let left = number(&stock.await["available"]);
            assert_eq!(left + units.get(&item_number).copied().unwrap_or(0), had, "item {item_number}");
        }
        let refunded = payments.values().filter(|payment| payment.is_refunded).count();
        println!(
            "{} orders paid, {refunded} payments refunded, {} never made",
            sold.len(),
            payments.len() - sold.len() - refunded
        );
    }

    /// Begins a checkout. The id of its order.
    async fn checkout(&self, wanted: &Value) -> Value {
        self.shop.ask("/checkout", wanted).await.expect(201).json()["order"].clone()
    }

    /// The provider calls, until the shop has understood.
    async fn callback(&self, id: &str) -> Answer {
        self.shop.ask("/paid", &json!({ "payment": id })).await
    }

    async fn wait_until_ended(&self, hold: &str) {
        eventually("the hold ends", || async {
            let hold = self.store(Request::get(self.path(&format!("/v1/holds/{hold}")))).await;
            // Its last two seconds are not promised to anybody.
            let stock = self.stock(number(&hold["lines"][0]["item_number"])).await;
            if hold["seconds_left"] == 0 && stock["held"] == 0 { Ok(()) } else { Err(hold) }
        })
        .await;
    }

    async fn stock(&self, item_number: u64) -> Value {
        self.store(Request::get(self.path(&format!("/v1/items/{item_number}/stock")))).await
    }

    async fn store(&self, request: Request) -> Value {
        self.client.send(request).await.expect(200).json()
    }

    fn path(&self, path: &str) -> String {
        self.cluster.front() + path
    }
}

/// What the page sends when a customer presses "Buy".
fn wanted(customer: &str, item_number: u64, quantity: u64, max_unit_cost: u64) -> Value {
    let line = json!({"item_number": item_number, "quantity": quantity, "max_unit_cost": max_unit_cost});
    let key = format!("{}/{}", customer.replace(' ', "-"), uuid::Uuid::new_v4());
    json!({"key": key, "customer": customer, "lines": [line]})
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_else(|| panic!("{value} is no number"))
}

/// The page cannot show anything else than what runs.
#[test]
fn the_page_shows_the_files_as_they_are() {
    let page = read("docs/checkout.md");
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
