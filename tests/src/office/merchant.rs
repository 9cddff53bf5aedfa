//! A merchant who also sells on a marketplace, takes preorders, and loses units. Like the storekeeper, the merchant knows where all
//! units of the item are without reading the store's counters.

use rand::Rng;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    caller::{Caller, POLL_MS, Reply, line},
    clerk::turn_on_shipments,
};
use crate::history::{
    reports::TRADED,
    warehouse::{Chore, Spot},
};

const SHELF: Spot = Spot::Shelf("main");
const OPEN_ORDERS: usize = 3;

struct Order {
    id: Uuid,
    units: i64,
    /// The path of an order of the marketplace.
    reported: Option<String>,
}

#[derive(Default)]
struct Books {
    orders: Vec<Order>,
    on_shelf: i64,
    /// Units that the supplier has promised.
    incoming: i64,
    /// Path and body of earlier reports.
    sent: Vec<(String, Value)>,
    chore: Chore,
}

struct Merchant {
    caller: Caller,
    books: Books,
}

pub(super) async fn run(mut caller: Caller) -> anyhow::Result<()> {
    if !turn_on_shipments(&mut caller).await? {
        return Ok(());
    }
    caller.add_item(TRADED, 0, None).await?;
    let first = json!({"add_quantity": 1, "promised": true});
    while caller.write(Method::PATCH, &item(), &first).await?.unless(&["upgrade-required"])?.is_none() {
        if caller.is_stopped() {
            return Ok(());
        }
        caller.pause(POLL_MS).await;
    }
    let mut merchant = Merchant { caller, books: Books { incoming: 1, ..Books::default() } };
    while !merchant.caller.is_stopped() {
        let (units, has_room) = (merchant.caller.rng.random_range(1..=3), merchant.books.orders.len() < OPEN_ORDERS);
        match merchant.caller.rng.random_range(0..14) {
            0 => merchant.change_promise(units).await,
            1 => merchant.change_promise(-units.min(merchant.books.incoming)).await,
            2..=4 if merchant.books.on_shelf < 4 => merchant.receive(units).await,
            5 => merchant.lose_and_count(units).await,
            6 => merchant.miscount().await,
            7..=8 if has_room => merchant.sell(units).await,
            9..=10 if has_room => merchant.sell_on_marketplace(units).await,
            11 => merchant.repeat_a_report().await,
            _ => merchant.end_oldest_order().await,
        }?;
        merchant.record().await?;
        merchant.caller.pause(5..20).await;
    }
    Ok(())
}

fn item() -> String {
    format!("/v1/items/{TRADED}")
}

fn version(number: usize, units: i64, shipped: i64, cancelled: bool) -> Value {
    let line = json!({"item_number": TRADED, "quantity": units, "shipped": shipped});
    json!({"version": number, "lines": [line], "cancelled": cancelled})
}

impl Merchant {
    /// `None` if it gets one of the `refusals`.
    async fn send(
        &mut self,
        method: Method,
        path: &str,
        body: &Value,
        refusals: &[&str],
    ) -> anyhow::Result<Option<Reply>> {
        let reply = self.caller.write(method, path, body).await?;
        self.books.chore.what.push(format!("{} was answered {}", reply.request, reply.body));
        reply.unless(refusals)
    }

    fn carry(&mut self, from: Spot, to: Spot, units: i64) {
        self.books.on_shelf += if to == SHELF { units } else { -units };
        self.books.chore.carried.push((from, to, units));
    }

    fn sold(&self) -> i64 {
        self.books.orders.iter().map(|order| order.units).sum()
    }

    async fn record(&mut self) -> anyhow::Result<()> {
        let stock = self.caller.get(&format!("{}/stock", item())).await?.success()?.body;
        let mut chore = std::mem::take(&mut self.books.chore);
        chore.on_sale = serde_json::from_value(stock["sellable"].clone())?;
        chore.shown = [("main".to_owned(), serde_json::from_value(stock)?)].into();
        (chore.sold, chore.incoming) = ([("main", self.sold())].into(), [("main", self.books.incoming)].into());
        self.caller.history().trades.push(chore);
        Ok(())
    }

    async fn change_promise(&mut self, change: i64) -> anyhow::Result<()> {
        if change != 0 {
            self.books.incoming += change;
            let body = json!({"add_quantity": change, "promised": true, "accept_shortage": true});
            self.send(Method::PATCH, &item(), &body, &[]).await?;
        }
        Ok(())
    }

    async fn receive(&mut self, units: i64) -> anyhow::Result<()> {
        let arrived: bool = self.caller.rng.random();
        self.books.incoming -= if arrived { units.min(self.books.incoming) } else { 0 };
        self.carry(Spot::Outside, SHELF, units);
        self.send(Method::PATCH, &item(), &json!({"add_quantity": units, "arrived": arrived}), &[]).await.map(drop)
    }

    async fn lose_and_count(&mut self, units: i64) -> anyhow::Result<()> {
        self.carry(SHELF, Spot::Outside, units.min(self.books.on_shelf));
        let body = json!({"on_shelf": self.books.on_shelf, "accept_shortage": true});
        self.send(Method::PUT, &format!("{}/stock", item()), &body, &[]).await.map(drop)
    }

    /// A wrong count that nobody has confirmed must not make a debt.
    async fn miscount(&mut self) -> anyhow::Result<()> {
        if self.books.on_shelf > 0 && self.sold() > self.books.incoming {
            self.send(Method::PUT, &format!("{}/stock", item()), &json!({"on_shelf": 0}), &["below-committed"]).await?;
        }
        Ok(())
    }

    async fn sell(&mut self, units: i64) -> anyhow::Result<()> {
        let body = json!({"lines": [line(TRADED, units.cast_unsigned())]});
        if let Some(order) = self.send(Method::POST, "/v1/orders", &body, &["out-of-stock"]).await? {
            self.books.orders.push(Order {
                id: serde_json::from_value(order.body["id"].clone())?,
                units,
                reported: None,
            });
            self.books.chore.is_granted = true;
        }
        Ok(())
    }

    async fn report(&mut self, path: &str, body: Value) -> anyhow::Result<Uuid> {
        let reply = self.send(Method::PUT, path, &body, &[]).await?.expect("no refusal is expected");
        self.books.sent.push((path.to_owned(), body));
        Ok(serde_json::from_value(reply.body["id"].clone())?)
    }

    async fn sell_on_marketplace(&mut self, units: i64) -> anyhow::Result<()> {
        let path = format!("/v1/channels/market/orders/{}", Uuid::new_v4());
        let id = self.report(&path, version(1, units, 0, false)).await?;
        self.books.orders.push(Order { id, units, reported: Some(path) });
        Ok(())
    }

    async fn repeat_a_report(&mut self) -> anyhow::Result<()> {
        let back = self.caller.rng.random_range(0..8);
        let Some((path, body)) = self.books.sent.iter().nth_back(back).cloned() else { return Ok(()) };
        self.send(Method::PUT, &path, &body, &[]).await.map(drop)
    }

    /// Ships it if its units are there, and otherwise cancels it. A parcel of the marketplace is reported by the marketplace, and at times by the store too.
    async fn end_oldest_order(&mut self) -> anyhow::Result<()> {
        if self.books.orders.is_empty() {
            return Ok(());
        }
        let Order { id, units, reported } = self.books.orders.remove(0);
        let ships = units <= self.books.on_shelf && self.caller.rng.random_ratio(3, 4);
        if ships {
            self.carry(SHELF, Spot::Customer(id), units);
        }
        if reported.is_none() || (ships && self.caller.rng.random()) {
            let path = format!("/v1/orders/{id}/{}", if ships { "shipments" } else { "cancel" });
            self.send(Method::POST, &path, &json!({}), &[]).await?;
        }
        let Some(path) = reported else { return Ok(()) };
        self.report(&path, version(2, units, if ships { units } else { 0 }, !ships)).await.map(drop)
    }
}
