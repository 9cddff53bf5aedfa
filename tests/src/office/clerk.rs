//! A clerk of the warehouse: sells, ships, takes back, moves and counts two items in four locations.

use anyhow::{Context, ensure};
use rand::{
    RngExt,
    seq::{IndexedRandom, SliceRandom},
};
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::caller::{Caller, Reply};
use crate::{
    history::{
        Item,
        warehouse::{LineEvent, Place, Shortage, Step, Stocks},
    },
    release::Mix,
};

const LOCATIONS: [(&str, &str); 4] =
    [("main", "always"), ("north", "always"), ("till", "when-named"), ("van", "never")];
const FIRST_STOCK: u64 = 6;
/// How many orders a clerk keeps working on.
const RECENT: usize = 6;

struct Clerk {
    caller: Caller,
    items: [Item; 2],
    /// The last responses about them.
    orders: Vec<Value>,
    hold: Option<Uuid>,
    /// The stock after the last step.
    stocks: Stocks,
    step: Step,
}

pub(super) async fn turn_on_shipments(caller: &mut Caller) -> anyhow::Result<()> {
    caller.write(Method::PATCH, "/v1/shop", &json!({"shipments": true})).await?.success()?;
    Ok(())
}

pub(super) async fn run(mut caller: Caller, items: [Item; 2]) -> anyhow::Result<()> {
    turn_on_shipments(&mut caller).await?;
    for (code, sells) in LOCATIONS {
        caller.write(Method::PUT, &format!("/v1/locations/{code}"), &json!({"sells": sells})).await?.success()?;
    }
    let mut clerk =
        Clerk { caller, items, orders: Vec::new(), hold: None, stocks: Stocks::new(), step: Step::default() };
    for item in items {
        clerk.caller.add_item(item, FIRST_STOCK, None).await?;
        clerk.step.carried.push(((item, "main".to_owned()), FIRST_STOCK.cast_signed()));
    }
    loop {
        clerk.record().await?;
        clerk.caller.pause(10..40).await;
        if clerk.caller.is_stopped() {
            clerk.end_hold().await?;
            return clerk.record().await;
        }
        match clerk.caller.rng.random_range(0..20) {
            0..=5 => clerk.sell().await?,
            6..=9 => clerk.ship().await?,
            10..=12 => clerk.take_back().await?,
            13..=15 => clerk.transfer().await?,
            16 => clerk.end_hold().await?,
            17 => clerk.receive().await?,
            _ => clerk.count().await?,
        }
    }
}

/// The elements of a list in a response that concern an item.
fn of_item(list: &Value, item: Item) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten().filter(move |line| line["item_number"] == item)
}

fn units(list: &Value, item: Item) -> i64 {
    of_item(list, item).filter_map(|line| line["quantity"].as_i64()).sum()
}

fn placed(item: Item, units: &Value) -> (Place, i64) {
    ((item, units["location"].as_str().unwrap_or_default().to_owned()), units["quantity"].as_i64().unwrap_or(0))
}

fn lines_json(lines: &[(Item, i64)]) -> Value {
    lines.iter().map(|(item, quantity)| json!({"item_number": item, "quantity": quantity})).collect()
}

impl Clerk {
    /// Reads the stock, and adds the step to the history.
    async fn record(&mut self) -> anyhow::Result<()> {
        for item in self.items {
            let stock = self.caller.get(&format!("/v1/items/{item}/stock")).await?.success()?.body;
            for shelf in stock["locations"].as_array().with_context(|| format!("{stock} has no locations"))? {
                self.step.after.insert(placed(item, shelf).0, serde_json::from_value(shelf.clone())?);
            }
        }
        self.stocks = self.step.after.clone();
        self.caller.history().shifts.entry(self.items[0]).or_default().push(std::mem::take(&mut self.step));
        Ok(())
    }

    async fn send(&mut self, method: Method, path: &str, body: &Value) -> anyhow::Result<Reply> {
        let reply = self.caller.write(method, path, body).await?;
        self.step.what = format!("{} was answered {}", reply.request, reply.body);
        Ok(reply)
    }

    fn any_place(&mut self) -> Place {
        let rng = &mut self.caller.rng;
        (self.items[rng.random_range(0..2)], LOCATIONS[rng.random_range(0..LOCATIONS.len())].0.to_owned())
    }

    /// Whether both locations that always sell have free units of an item.
    fn is_free_at_both(&self, item: Item) -> bool {
        let has_free = |code: &str| self.stocks.get(&(item, code.to_owned())).is_some_and(|shelf| shelf.available > 0);
        has_free("main") && has_free("north")
    }

    fn any_order(&mut self) -> Option<(String, Value)> {
        let order = self.orders.choose(&mut self.caller.rng)?;
        Some((format!("/v1/orders/{}", order["id"].as_str()?), order.clone()))
    }

    /// Notes the response about an order. `change` gives the units of an item that the request sold, shipped and
    /// cancelled.
    fn note(&mut self, order: Value, change: impl Fn(Item) -> [i64; 3]) -> anyhow::Result<()> {
        let id = serde_json::from_value(order["id"].clone())?;
        for item in self.items {
            let ([sold, shipped, cancelled], shown) =
                (change(item), ["to_ship", "shipped"].map(|name| units(&order[name], item)));
            self.step.lines.push(LineEvent { order: id, item, sold, shipped, cancelled, shown });
        }
        self.orders.retain(|other| other["id"] != order["id"]);
        self.orders.push(order);
        self.orders.drain(..self.orders.len().saturating_sub(RECENT));
        Ok(())
    }

    /// An order, a sale at the till, or a hold.
    async fn sell(&mut self) -> anyhow::Result<()> {
        let rng = &mut self.caller.rng;
        let (mut items, mut codes) = (self.items, ["main", "north", "till"]);
        items.shuffle(rng);
        let lines: Vec<_> =
            items[..rng.random_range(1..=2)].iter().map(|item| (*item, rng.random_range(1..=4))).collect();
        let mut body = json!({"lines": lines_json(&lines), "split": rng.random_ratio(4, 5)});
        let mut candidates = &["main", "north"][..];
        if rng.random() {
            codes.shuffle(rng);
            candidates = &codes[..rng.random_range(1..=3)];
            body["locations"] = json!(candidates);
        }
        let (is_hold, is_till) = (self.hold.is_none() && rng.random_ratio(1, 3), rng.random_ratio(1, 5));
        let (path, member, value) =
            if is_hold { ("/v1/holds", "seconds", json!(86_400)) } else { ("/v1/orders", "shipped", json!(is_till)) };
        body[member] = value;
        let mut reply = self.send(Method::POST, path, &body).await?;
        if is_till && !is_hold && body["locations"].is_null() {
            if reply.is("location-unclear") {
                self.caller.note_question("location-unclear");
                candidates = if self.caller.rng.random() { &["main"] } else { &["north"] };
                body["locations"] = json!(candidates);
                reply = self.send(Method::POST, path, &body).await?;
            } else if reply.is_success() && self.caller.shared.mix == Mix::Unmixed {
                let is_unclear = lines.iter().any(|(item, _)| self.is_free_at_both(*item));
                ensure!(!is_unclear, "the store has guessed the shelf: {}", self.step.what);
            }
        }
        let is_cannot_fill = reply.is("cannot-fill") && body["split"] == false;
        if is_cannot_fill || reply.is("out-of-stock") {
            let candidates = candidates.iter().map(|code| (*code).to_owned()).collect();
            self.step.shortage = Some(Shortage { lines, candidates, is_cannot_fill });
            return Ok(());
        }
        let sale = reply.success()?.body;
        for item in items {
            let origins = of_item(&sale["lines"], item).flat_map(|line| line["from"].as_array().into_iter().flatten());
            self.step.taken.extend(origins.map(|units| placed(item, units)));
        }
        if is_hold {
            self.hold = Some(serde_json::from_value(sale["id"].clone())?);
            return Ok(());
        }
        if is_till {
            self.step.carried = self.step.taken.iter().map(|(place, units)| (place.clone(), -units)).collect();
        }
        self.note(sale, |item| [1, is_till.into(), 0].map(|factor| factor * units(&body["lines"], item)))
    }

    async fn end_hold(&mut self) -> anyhow::Result<()> {
        let Some(id) = self.hold.take() else { return Ok(()) };
        if self.caller.rng.random() {
            let reply = self.send(Method::DELETE, &format!("/v1/holds/{id}"), &Value::Null).await?;
            // A release has no idempotency key, so a retry finds the hold released.
            return if reply.is_retry && reply.body["released"] == true { Ok(()) } else { reply.success().map(drop) };
        }
        let order = self.send(Method::POST, &format!("/v1/holds/{id}/order"), &Value::Null).await?.success()?.body;
        self.note(order.clone(), |item| [units(&order["lines"], item), 0, 0])
    }

    /// Ships all that is left or a unit, at times from another location.
    async fn ship(&mut self) -> anyhow::Result<()> {
        let Some((path, before)) = self.any_order() else { return Ok(()) };
        let ((item, code), mut body) = (self.any_place(), json!({}));
        if self.caller.rng.random() {
            body["lines"] = lines_json(&[(item, 1)]);
        }
        if self.caller.rng.random_ratio(1, 3) {
            body["location"] = code.clone().into();
        }
        let reply = self.send(Method::POST, &format!("{path}/shipments"), &body).await?;
        let Some(Reply { body: order, .. }) = reply.unless(&["not-bought", "below-zero"])? else { return Ok(()) };
        for item in self.items {
            for (place, was) in of_item(&before["to_ship"], item).map(|units| placed(item, units)) {
                let now = of_item(&order["to_ship"], item).map(|units| placed(item, units)).find(|now| now.0 == place);
                let (gone, from) = (was - now.map_or(0, |now| now.1), body["location"].as_str().unwrap_or(&place.1));
                self.step.carried.push(((item, from.to_owned()), -gone));
                self.step.taken.extend((from != place.1).then(|| ((item, code.clone()), gone)));
            }
        }
        self.note(order, |item| [0, units(body.get("lines").unwrap_or(&before["to_ship"]), item), 0])
    }

    /// Cancels an order that has not begun to leave. Of others it takes back a unit, shipped or not.
    async fn take_back(&mut self) -> anyhow::Result<()> {
        let Some((path, before)) = self.any_order() else { return Ok(()) };
        if before["fulfilment"] == "unshipped" && self.caller.rng.random() {
            let order = self.send(Method::POST, &format!("{path}/cancel"), &Value::Null).await?.success()?.body;
            return self.note(order, |item| [0, 0, units(&before["to_ship"], item)]);
        }
        let place @ (item, _) = self.any_place();
        let has = units(&before["lines"], item) - units(&before["returned"], item);
        let is_shipped = has > units(&before["to_ship"], item) && self.caller.rng.random_ratio(2, 3);
        let mut body = json!({"lines": lines_json(&[(item, 1)]), "restock": true, "unshipped": !is_shipped});
        if is_shipped {
            body["location"] = place.1.clone().into();
        }
        let reply = self.send(Method::POST, &format!("{path}/returns"), &body).await?;
        let Some(Reply { body: order, .. }) = reply.unless(&["not-bought"])? else { return Ok(()) };
        self.step.carried.extend(is_shipped.then_some((place, 1)));
        self.note(order, |other| [0, 0, (other == item && !is_shipped).into()])
    }

    async fn transfer(&mut self) -> anyhow::Result<()> {
        // A large one usually asks for more than is free.
        let most = if self.caller.rng.random_bool(0.5) { 3 } else { 20 };
        let ((item, from), (_, to), quantity) =
            (self.any_place(), self.any_place(), self.caller.rng.random_range(1..=most));
        let body = json!({"from": from, "to": to, "lines": lines_json(&[(item, quantity)])});
        if from != to && self.send(Method::POST, "/v1/transfers", &body).await?.unless(&["below-zero"])?.is_some() {
            self.step.taken.push(((item, from.clone()), quantity));
            self.step.carried = vec![((item, from), -quantity), ((item, to), quantity)];
        }
        Ok(())
    }

    async fn receive(&mut self) -> anyhow::Result<()> {
        let (place, units) = (self.any_place(), self.caller.rng.random_range(2..=6));
        let body = json!({"add_quantity": units, "location": place.1});
        self.send(Method::PATCH, &format!("/v1/items/{}", place.0), &body).await?.success()?;
        self.step.carried.push((place, units));
        Ok(())
    }

    async fn count(&mut self) -> anyhow::Result<()> {
        let (place, units) = (self.any_place(), self.caller.rng.random_range(0..=12));
        let expected = self.stocks.get(&place).map_or(0, |shelf| shelf.available + shelf.held + shelf.committed);
        let body = json!({"on_shelf": units, "if_on_shelf": expected, "location": place.1});
        let reply = self.send(Method::PUT, &format!("/v1/items/{}/stock", place.0), &body).await?;
        self.step.counted = reply.unless(&["below-held", "below-committed"])?.map(|_| (place, units));
        Ok(())
    }
}
