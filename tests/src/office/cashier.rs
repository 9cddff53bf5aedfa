//! A cashier who sells baskets of kits and loose parts, takes goods back, pays refunds, and keeps the receipts.

use anyhow::Context;
use rand::{RngExt, rngs::StdRng, seq::IteratorRandom};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    caller::{Caller, Reply, line},
    customer::leave,
};
use crate::history::{
    Item,
    kits::{AskedLine, Claim, PRICES, Placed, Receipt, line_id, units_of},
};

pub(super) async fn run(mut caller: Caller) -> anyhow::Result<()> {
    while !caller.is_stopped() {
        if let Some(mut receipt) = sell(&mut caller).await? {
            let result = hear_claims(&mut caller, &mut receipt).await;
            caller.history().kits.receipts.push(receipt);
            result?;
        }
        caller.pause(20..100).await;
    }
    Ok(())
}

/// Sends some requests again under their keys. The books count each once.
async fn post(caller: &mut Caller, key: Uuid, path: &str, body: &Value) -> anyhow::Result<Reply> {
    if caller.rng.random_ratio(1, 4) {
        caller.post(key, path, body).await?;
    }
    caller.post(key, path, body).await
}

fn draw_line(rng: &mut StdRng, position: usize) -> (AskedLine, Value) {
    let (item, list_cost) = PRICES[rng.random_range(0..PRICES.len())];
    let quantity = rng.random_range(1..=3);
    let own_price = rng.random_range(0..2000_u64);
    let mut request = line(item, quantity);
    request["id"] = line_id(position).into();
    let total = match rng.random_range(0..4) {
        0 => quantity * list_cost,
        1 => {
            request["unit_cost"] = own_price.into();
            quantity * own_price
        }
        _ => {
            request["total"] = own_price.into();
            own_price
        }
    };
    (AskedLine { item, quantity, total }, request)
}

async fn sell(caller: &mut Caller) -> anyhow::Result<Option<Receipt>> {
    let count = caller.rng.random_range(1..=3);
    let (asked, lines): (Vec<_>, Vec<_>) = (0..count).map(|position| draw_line(&mut caller.rng, position)).unzip();
    let sum: u64 = asked.iter().map(|line| line.total).sum();
    let discount = if caller.rng.random() { caller.rng.random_range(0..=sum) } else { 0 };
    let mut body = json!({"lines": lines, "discount": discount});
    let is_hold = caller.rng.random_ratio(1, 3);
    if is_hold {
        body["seconds"] = 1.into();
    }
    let id = Uuid::new_v4();
    let reply = post(caller, id, if is_hold { "/v1/holds" } else { "/v1/orders" }, &body).await?;
    if reply.is("out-of-stock") {
        let part = reply.body["item_number"].as_u64().with_context(|| format!("no part is named: {reply:?}"))?;
        deliver(caller, part).await?;
        return Ok(None);
    }
    let receipt = |placed| Receipt { asked, discount, placed, claims: Vec::new() };
    if !is_hold {
        return Ok(Some(receipt(reply.success()?.parse()?)));
    }
    // The retry of a hold that has ended meanwhile gets this refusal. It can still be bought.
    reply.unless(&["no-such-hold"])?;
    match caller.rng.random_range(0..8) {
        // Left to expire.
        0 => Ok(None),
        1 => leave(caller, id).await.map(|()| None),
        _ => buy_hold(caller, id, receipt).await,
    }
}

async fn buy_hold(
    caller: &mut Caller,
    id: Uuid,
    receipt: impl FnOnce(Placed) -> Receipt,
) -> anyhow::Result<Option<Receipt>> {
    let reply = post(caller, Uuid::new_v4(), &format!("/v1/holds/{id}/order"), &Value::Null).await?;
    if let Some(order) = reply.unless(&["out-of-stock"])? {
        return Ok(Some(receipt(order.parse()?)));
    }
    // An earlier attempt may still be in flight, and succeed after a delivery. Only a cancellation settles that.
    let mut overtaken = cancel(caller, id).await?.map(receipt);
    overtaken.iter_mut().for_each(book_cancellation);
    Ok(overtaken)
}

/// Only a refusal brings units, so they stay scarce.
async fn deliver(caller: &mut Caller, part: Item) -> anyhow::Result<()> {
    let units = caller.rng.random_range(4..=12_u64);
    caller.write(Method::PATCH, &format!("/v1/items/{part}"), &json!({"add_quantity": units})).await?.success()?;
    *caller.history().kits.delivered.entry(part).or_default() += units;
    Ok(())
}

async fn hear_claims(caller: &mut Caller, receipt: &mut Receipt) -> anyhow::Result<()> {
    let is_cancelled = !receipt.claims.is_empty();
    if is_cancelled {
        return Ok(());
    }
    for _ in 0..caller.rng.random_range(0..5) {
        let line = caller.rng.random_range(0..receipt.asked.len());
        if caller.rng.random_ratio(1, 3) {
            refund(caller, receipt, line).await?;
        } else {
            take_back(caller, receipt, line).await?;
        }
        caller.pause(10..40).await;
    }
    if caller.rng.random_ratio(1, 5) {
        cancel(caller, receipt.placed.id).await?;
        book_cancellation(receipt);
    }
    Ok(())
}

async fn refund(caller: &mut Caller, receipt: &mut Receipt, line: usize) -> anyhow::Result<()> {
    let amount = caller.rng.random_range(1..=receipt.paid(line) + 1);
    let line = caller.rng.random_bool(0.5).then_some(line);
    let mut body = json!({"amount": amount});
    if let Some(line) = line {
        body["line"] = line_id(line).into();
    }
    let reply = post(caller, Uuid::new_v4(), &format!("/v1/orders/{}/refunds", receipt.placed.id), &body).await?;
    let is_granted = reply.unless(&["refund-too-large"])?.is_some();
    receipt.claims.push(Claim::Refund { line, amount, is_granted });
    Ok(())
}

/// Takes back one whole kit or loose unit, or some units of one part.
async fn take_back(caller: &mut Caller, receipt: &mut Receipt, line: usize) -> anyhow::Result<()> {
    let kept = receipt.kept(line);
    let Some((&part, &left)) = kept.iter().filter(|(_, left)| **left > 0).choose(&mut caller.rng) else {
        return Ok(());
    };
    let mut units = units_of(receipt.asked[line].item, 1);
    let mut request = json!({"line": line_id(line), "quantity": 1});
    if units.iter().any(|(part, count)| kept[part] < *count) || caller.rng.random_ratio(1, 3) {
        let count = caller.rng.random_range(1..=left);
        units = units_of(part, count);
        request["item_number"] = part.into();
        request["quantity"] = count.into();
    }
    let restock = caller.rng.random_ratio(3, 4);
    let body = json!({"lines": [request], "restock": restock});
    post(caller, Uuid::new_v4(), &format!("/v1/orders/{}/returns", receipt.placed.id), &body).await?.success()?;
    receipt.claims.push(Claim::Return { line, units, restock });
    Ok(())
}

/// The customer brings back all that is left. Returns the order, if it was placed.
async fn cancel(caller: &mut Caller, id: Uuid) -> anyhow::Result<Option<Placed>> {
    let body = json!({"restock_shipped": true});
    let reply = post(caller, Uuid::new_v4(), &format!("/v1/orders/{id}/cancel"), &body).await?.success()?;
    Option::deserialize(&reply.body["order"]).with_context(|| format!("{reply:?}"))
}

fn book_cancellation(receipt: &mut Receipt) {
    for line in 0..receipt.asked.len() {
        receipt.claims.push(Claim::Return { line, units: receipt.kept(line), restock: true });
    }
}
