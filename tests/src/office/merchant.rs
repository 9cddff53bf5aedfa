//! A merchant who also sells on a marketplace, takes preorders, and loses units. Like the storekeeper, the merchant
//! knows where all units of the item are without reading the store's counters.

use std::collections::VecDeque;

use rand::{RngExt, seq::IteratorRandom};
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    caller::{Caller, Reply, line},
    clerk::turn_on_shipments,
    marketplace::{MarketOrder, SKU},
};
use crate::history::{
    channels::{Queue, Queued},
    reports::TRADED,
    warehouse::{Chore, Spot},
};

const SHELF: Spot = Spot::Shelf("main");
const OPEN_ORDERS: usize = 3;
const OLD_ORDERS: usize = 3;

struct Order {
    id: Uuid,
    /// The units that it has yet to ship.
    units: i64,
    reported: Option<MarketOrder>,
    /// A cursor from before it was placed, so that a list need not scan the whole load's unshipped orders.
    after: Option<String>,
}

#[derive(Default)]
struct Books {
    /// The open orders, oldest first.
    orders: Vec<Order>,
    /// The last orders of the marketplace that were shipped in full.
    old_orders: VecDeque<MarketOrder>,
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
    turn_on_shipments(&mut caller).await?;
    caller.add_item(TRADED, 0, None).await?;
    let first = json!({"add_quantity": 1, "promised": true});
    caller.write(Method::PATCH, &item(), &first).await?.success()?;
    caller.write(Method::PATCH, &item(), &json!({"sku": SKU})).await?.success()?;
    let mut merchant = Merchant { caller, books: Books { incoming: 1, ..Books::default() } };
    while !merchant.caller.is_stopped() {
        let (units, has_room) = (merchant.caller.rng.random_range(1..=3), merchant.books.orders.len() < OPEN_ORDERS);
        match merchant.caller.rng.random_range(0..22) {
            0 => merchant.change_promise(units).await,
            1 => merchant.change_promise(-units.min(merchant.books.incoming)).await,
            2..=4 if merchant.books.on_shelf < 4 => merchant.receive(units).await,
            5 => merchant.lose_and_count(units).await,
            6 => merchant.miscount().await,
            7..=8 if has_room => merchant.sell(units).await,
            9..=10 if has_room => merchant.sell_on_marketplace(units).await,
            11 => merchant.repeat_a_report().await,
            12..=14 => merchant.rewrite_open_order().await,
            15..=16 => merchant.rewrite_old_order().await,
            17 if merchant.books.on_shelf > 0 => merchant.exchange(units).await,
            18..=19 => merchant.look_at_queue().await,
            _ => merchant.ship_or_cancel().await,
        }?;
        merchant.record().await?;
        merchant.caller.pause(5..20).await;
    }
    Ok(())
}

fn item() -> String {
    format!("/v1/items/{TRADED}")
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
        let reply = self.caller.write_carelessly(method, path, body).await?;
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
        let expected = self.books.on_shelf;
        self.carry(SHELF, Spot::Outside, units.min(expected));
        let body = json!({"on_shelf": self.books.on_shelf, "if_on_shelf": expected, "accept_shortage": true});
        self.send(Method::PUT, &format!("{}/stock", item()), &body, &[]).await.map(drop)
    }

    /// A wrong count that nobody has confirmed must not make a debt.
    async fn miscount(&mut self) -> anyhow::Result<()> {
        if self.books.on_shelf > 0 && self.sold() > self.books.incoming {
            let body = json!({"on_shelf": 0, "if_on_shelf": self.books.on_shelf});
            self.send(Method::PUT, &format!("{}/stock", item()), &body, &["below-committed"]).await?;
        }
        Ok(())
    }

    async fn sell(&mut self, units: i64) -> anyhow::Result<()> {
        let body = json!({"lines": [line(TRADED, units.cast_unsigned())]});
        let after = self.end_of_ledger().await?;
        if let Some(order) = self.send(Method::POST, "/v1/orders", &body, &["out-of-stock"]).await? {
            self.books.orders.push(Order {
                id: serde_json::from_value(order.body["id"].clone())?,
                units,
                reported: None,
                after,
            });
            self.books.chore.is_granted = true;
        }
        Ok(())
    }

    async fn report(&mut self, order: &mut MarketOrder) -> anyhow::Result<Uuid> {
        let body = order.next_version();
        let reply = self.send(Method::PUT, &order.path, &body, &[]).await?.expect("no refusal is expected");
        let id = serde_json::from_value(reply.body["id"].clone())?;
        self.books.sent.push((order.path.clone(), body));
        self.caller.history().market.deals.insert(id, order.deal());
        Ok(id)
    }

    async fn sell_on_marketplace(&mut self, units: i64) -> anyhow::Result<()> {
        let after = self.end_of_ledger().await?;
        let mut order = MarketOrder::new(&mut self.caller.rng, units);
        let id = self.report(&mut order).await?;
        self.books.orders.push(Order { id, units, reported: Some(order), after });
        Ok(())
    }

    async fn exchange(&mut self, wanted: i64) -> anyhow::Result<()> {
        let units = wanted.min(self.books.on_shelf);
        let taken_back = self.caller.rng.random_range(1..=2);
        let mut receipt = MarketOrder::exchange(&mut self.caller.rng, units, taken_back);
        let id = self.report(&mut receipt).await?;
        self.carry(SHELF, Spot::Customer(id), units);
        self.carry(Spot::Outside, SHELF, taken_back);
        Ok(())
    }

    /// The position of a random open order.
    fn any_order(&mut self) -> Option<usize> {
        (0..self.books.orders.len()).choose(&mut self.caller.rng)
    }

    async fn rewrite_open_order(&mut self) -> anyhow::Result<()> {
        let Some(at) = self.any_order() else { return Ok(()) };
        let Some(mut order) = self.books.orders[at].reported.take() else { return Ok(()) };
        order.rewrite(&mut self.caller.rng);
        self.report(&mut order).await?;
        self.books.orders[at].reported = Some(order);
        Ok(())
    }

    async fn rewrite_old_order(&mut self) -> anyhow::Result<()> {
        let Some(mut order) = self.books.old_orders.pop_front() else { return Ok(()) };
        order.rewrite(&mut self.caller.rng);
        self.report(&mut order).await?;
        self.books.old_orders.push_back(order);
        Ok(())
    }

    async fn repeat_a_report(&mut self) -> anyhow::Result<()> {
        let back = self.caller.rng.random_range(0..8);
        let Some((path, body)) = self.books.sent.iter().nth_back(back).cloned() else { return Ok(()) };
        self.send(Method::PUT, &path, &body, &[]).await.map(drop)
    }

    /// Ships some units of any order, even ahead of older ones, or cancels what is left of it.
    async fn ship_or_cancel(&mut self) -> anyhow::Result<()> {
        let Some(at) = self.any_order() else { return Ok(()) };
        let mut order = self.books.orders.remove(at);
        let units = order.units.min(self.books.on_shelf).min(self.caller.rng.random_range(1..=2));
        if units == 0 || self.caller.rng.random_ratio(1, 5) {
            return self.cancel(order).await;
        }
        self.ship(&mut order, units).await?;
        if order.units > 0 {
            self.books.orders.insert(at, order);
        } else if let Some(reported) = order.reported {
            self.books.old_orders.push_front(reported);
            self.books.old_orders.truncate(OLD_ORDERS);
        }
        Ok(())
    }

    /// A parcel of the marketplace is recorded in either system, or in both.
    async fn ship(&mut self, order: &mut Order, units: i64) -> anyhow::Result<()> {
        self.carry(SHELF, Spot::Customer(order.id), units);
        order.units -= units;
        let is_in_store = order.reported.is_none() || self.caller.rng.random_ratio(2, 3);
        if is_in_store {
            let parcel = json!({"lines": [line(TRADED, units.cast_unsigned())]});
            self.send(Method::POST, &format!("/v1/orders/{}/shipments", order.id), &parcel, &[]).await?;
        }
        if let Some(reported) = &mut order.reported
            && (!is_in_store || self.caller.rng.random())
        {
            reported.ship_all_but(order.units);
            self.report(reported).await?;
        }
        Ok(())
    }

    async fn cancel(&mut self, order: Order) -> anyhow::Result<()> {
        if let Some(mut reported) = order.reported {
            reported.cancel(order.units);
            return self.report(&mut reported).await.map(drop);
        }
        let path = format!("/v1/orders/{}/cancel", order.id);
        self.send(Method::POST, &path, &json!({"restock_shipped": false}), &[]).await.map(drop)
    }

    async fn end_of_ledger(&mut self) -> anyhow::Result<Option<String>> {
        let page = self.caller.get("/v1/orders?order=newest&limit=1").await?.success()?.body;
        Ok(page["next"].as_str().map(str::to_owned))
    }

    async fn look_at_queue(&mut self) -> anyhow::Result<()> {
        let Some(at) = self.any_order() else { return Ok(()) };
        let path = match &self.books.orders[at] {
            Order { reported: Some(order), .. } if self.caller.rng.random() => order.path.clone(),
            order => format!("/v1/orders/{}", order.id),
        };
        let single = self.caller.get(&path).await?.success()?.parse()?;
        let ready = self.list_open_orders(true).await?;
        let waiting = self.list_open_orders(false).await?;
        let orders = self.books.orders.iter().map(|order| (order.id, order.units)).collect();
        let queue = Queue { on_shelf: self.books.on_shelf, orders, single, ready, waiting };
        self.caller.history().market.queues.push(queue);
        Ok(())
    }

    async fn list_open_orders(&mut self, ready: bool) -> anyhow::Result<Vec<Queued>> {
        let mut cursor = self.books.orders[0].after.clone();
        let mut orders = Vec::new();
        loop {
            let after = cursor.map(|cursor| format!("&after={cursor}")).unwrap_or_default();
            let path = format!("/v1/orders?item={TRADED}&ready={ready}{after}");
            let mut page = self.caller.get(&path).await?.success()?.body;
            orders.extend(serde_json::from_value::<Vec<Queued>>(page["orders"].take())?);
            cursor = serde_json::from_value(page["next"].take())?;
            if cursor.is_none() {
                return Ok(orders);
            }
        }
    }
}
