//! A storekeeper who makes mistakes and corrects them. Each request names its units and their location, so it knows
//! where all units of its item are without reading the store's counters.

use std::collections::BTreeMap;

use rand::RngExt;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    caller::{Caller, POLL_MS, Reply, line},
    clerk::turn_on_shipments,
};
use crate::{
    history::{
        reports::KEPT,
        warehouse::{Chore, Spot},
    },
    release::Mix,
};

/// Nobody else has units here, so it can stop selling.
const CELLAR: &str = "cellar";
const SHELVES: [&str; 2] = ["main", CELLAR];
const OPEN_ORDERS: usize = 3;

struct Order {
    id: Uuid,
    /// The shelf of each unit that is left to ship.
    promised: Vec<&'static str>,
    /// The shelf that each shipment left, unless it was cancelled. Each has one unit.
    parcels: Vec<Option<&'static str>>,
}

struct Storekeeper {
    caller: Caller,
    orders: Vec<Order>,
    units: BTreeMap<Spot, i64>,
    is_cellar_closed: bool,
    chore: Chore,
}

pub(super) async fn run(mut caller: Caller) -> anyhow::Result<()> {
    turn_on_shipments(&mut caller).await?;
    caller.add_item(KEPT, 0, None).await?;
    let (orders, units, chore) = Default::default();
    let mut keeper = Storekeeper { caller, orders, units, is_cellar_closed: true, chore };
    keeper.switch_cellar().await?;
    while !keeper.caller.is_stopped() {
        let shelf = SHELVES[keeper.caller.rng.random_range(0..SHELVES.len())];
        match keeper.caller.rng.random_range(0..12) {
            0 => keeper.switch_cellar().await,
            1 => keeper.count(shelf, true).await,
            2..=4 if keeper.free(shelf) < 3 => keeper.receive(shelf).await,
            2..=6 if keeper.orders.len() < OPEN_ORDERS => keeper.sell(shelf).await,
            _ => keeper.work_on_order(shelf).await,
        }?;
        keeper.record().await?;
        keeper.caller.pause(5..20).await;
    }
    Ok(())
}

fn item() -> String {
    format!("/v1/items/{KEPT}")
}

impl Storekeeper {
    /// `None` if it gets one of the `refusals`.
    async fn send(
        &mut self,
        method: Method,
        path: &str,
        body: Value,
        refusals: &[&str],
    ) -> anyhow::Result<Option<Reply>> {
        let reply = self.caller.write_carelessly(method, path, &body).await?;
        self.chore.what.push(format!("{} was answered {}", reply.request, reply.body));
        reply.unless(refusals)
    }

    async fn post(&mut self, order: Uuid, path: &str, body: Value, refusals: &[&str]) -> anyhow::Result<bool> {
        Ok(self.send(Method::POST, &format!("/v1/orders/{order}/{path}"), body, refusals).await?.is_some())
    }

    fn carry(&mut self, from: Spot, to: Spot, units: i64) {
        *self.units.entry(from).or_default() -= units;
        *self.units.entry(to).or_default() += units;
        self.chore.carried.push((from, to, units));
    }

    fn at(&self, spot: Spot) -> i64 {
        self.units.get(&spot).copied().unwrap_or(0)
    }

    fn promised(&self, shelf: &str) -> i64 {
        self.orders.iter().flat_map(|order| &order.promised).map(|other| i64::from(*other == shelf)).sum()
    }

    fn free(&self, shelf: &'static str) -> i64 {
        self.at(Spot::Shelf(shelf)) - self.promised(shelf)
    }

    async fn record(&mut self) -> anyhow::Result<()> {
        let stock = self.caller.get(&format!("{}/stock", item())).await?.success()?.body;
        let mut chore = std::mem::take(&mut self.chore);
        for shelf in stock["locations"].as_array().into_iter().flatten() {
            chore
                .shown
                .insert(serde_json::from_value(shelf["location"].clone())?, serde_json::from_value(shelf.clone())?);
        }
        chore.on_sale = serde_json::from_value(stock["available"].clone())?;
        chore.sold = SHELVES.map(|shelf| (shelf, self.promised(shelf))).into();
        chore.closed = self.is_cellar_closed.then_some(CELLAR);
        self.caller.history().chores.push(chore);
        Ok(())
    }

    async fn switch_cellar(&mut self) -> anyhow::Result<()> {
        self.is_cellar_closed = !self.is_cellar_closed;
        let body = json!({"sells": if self.is_cellar_closed { "when-named" } else { "always" }});
        self.send(Method::PUT, &format!("/v1/locations/{CELLAR}"), body, &[]).await?;
        while self.caller.get("/v1/locations").await?.success()?.body.to_string().contains("updating") {
            self.caller.pause(POLL_MS).await;
        }
        Ok(())
    }

    async fn receive(&mut self, shelf: &'static str) -> anyhow::Result<()> {
        self.carry(Spot::Outside, Spot::Shelf(shelf), 3);
        self.send(Method::PATCH, &item(), json!({"add_quantity": 3, "location": shelf}), &[]).await.map(drop)
    }

    /// While the item is tracked, the store must already have the figure that is counted.
    async fn count(&mut self, shelf: &'static str, is_tracked: bool) -> anyhow::Result<()> {
        let (mut body, condition, units) = if self.caller.rng.random() {
            let units = self.at(Spot::Shelf(shelf));
            (json!({"location": shelf, "on_shelf": units}), "if_on_shelf", units)
        } else {
            let units = self.free(shelf);
            (json!({"location": shelf, "on_hand": units, "without_committed": true}), "if_on_hand", units)
        };
        if is_tracked {
            body[condition] = units.into();
        } else {
            body["overwrite"] = true.into();
        }
        self.send(Method::PUT, &format!("{}/stock", item()), body, &[]).await.map(drop)
    }

    /// The store has followed the units, so it needs no count. At times it gets one of both shelves anyway.
    async fn track_again(&mut self) -> anyhow::Result<()> {
        if self.caller.shared.mix != Mix::Unmixed || self.caller.rng.random_ratio(2, 3) {
            return self.send(Method::PATCH, &item(), json!({"tracked": true}), &[]).await.map(drop);
        }
        let row = |shelf| json!({"item_number": KEPT, "location": shelf, "on_shelf": self.at(Spot::Shelf(shelf)), "tracked": true});
        let body = json!({"counts": SHELVES.map(row), "overwrite": true});
        self.send(Method::POST, "/v1/stock:batch", body, &[]).await.map(drop)
    }

    /// Sells through a hold: for a shipment or at the till. At times the item is not tracked meanwhile.
    async fn sell(&mut self, shelf: &'static str) -> anyhow::Result<()> {
        let rng = &mut self.caller.rng;
        let (units, is_till, is_untracked) = (rng.random_range(1..=3_u8), rng.random_ratio(1, 5), rng.random_bool(0.5));
        let body = json!({"lines": [line(KEPT, units.into())], "locations": [shelf], "seconds": 86_400});
        let Some(hold) = self.send(Method::POST, "/v1/holds", body, &["out-of-stock"]).await? else { return Ok(()) };
        let (id, is_untracked) = (serde_json::from_value(hold.body["id"].clone())?, is_untracked && !is_till);
        self.record().await?;
        if is_untracked {
            self.send(Method::PATCH, &item(), json!({"tracked": false}), &[]).await?;
        }
        self.send(Method::POST, &format!("/v1/holds/{id}/order"), json!({"shipped": is_till}), &[]).await?;
        if is_till {
            self.carry(Spot::Shelf(shelf), Spot::Customer(id), units.into());
        }
        self.orders.push(Order {
            id,
            promised: vec![shelf; if is_till { 0 } else { units.into() }],
            parcels: Vec::new(),
        });
        if is_untracked {
            if self.caller.rng.random() {
                self.count(shelf, false).await?;
            }
            self.track_again().await?;
        }
        Ok(())
    }

    /// Does one thing for the order that has waited longest.
    async fn work_on_order(&mut self, shelf: &'static str) -> anyhow::Result<()> {
        if self.orders.is_empty() {
            return Ok(());
        }
        let mut order = self.orders.remove(0);
        let (id, customer, one) = (order.id, Spot::Customer(order.id), json!([line(KEPT, 1)]));
        let [here, elsewhere] =
            [true, false].map(|is_here| order.promised.iter().position(|at| (*at == shelf) == is_here));
        let parcel = order.parcels.iter().enumerate().find_map(|(at, shelf)| Some((at, (*shelf)?)));
        match (self.caller.rng.random_range(0..10), here.or(elsewhere), elsewhere, parcel) {
            (0..=1, _, Some(at), _) => {
                let restock: bool = self.caller.rng.random();
                if self
                    .post(id, "reallocations", json!({"to": shelf, "lines": one, "restock": restock}), &["below-zero"])
                    .await?
                {
                    let from = std::mem::replace(&mut order.promised[at], shelf);
                    self.carry(Spot::Shelf(from), Spot::Outside, (!restock).into());
                }
            }
            (0..=3, .., Some((at, from))) => {
                if self.post(id, &format!("shipments/{}/cancel", at + 1), json!({}), &["shipment-returned"]).await? {
                    order.promised.extend(order.parcels[at].take());
                    self.carry(customer, Spot::Shelf(from), 1);
                }
            }
            (0..=6, Some(at), ..) => {
                if self.post(id, "shipments", json!({"location": shelf, "lines": one}), &["below-zero"]).await? {
                    order.promised.remove(at);
                    order.parcels.push(Some(shelf));
                    self.carry(Spot::Shelf(shelf), customer, 1);
                }
            }
            (0..=7, ..) if self.at(customer) > 0 => {
                self.post(id, "returns", json!({"location": shelf, "lines": one, "unshipped": false}), &[]).await?;
                self.carry(customer, Spot::Shelf(shelf), 1);
            }
            (7 | 8, Some(_), ..) => {
                self.carry(customer, Spot::Shelf(shelf), self.at(customer));
                return self.post(id, "returns", json!({"location": shelf}), &[]).await.map(drop);
            }
            _ => return self.post(id, "cancel", json!({"restock_shipped": false}), &[]).await.map(drop),
        }
        self.orders.push(order);
        Ok(())
    }
}
