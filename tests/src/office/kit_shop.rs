//! A shop with two kits and their two parts. Cashiers compete for the parts, while a visitor reads the cached items.

use rand::RngExt;
use reqwest::Method;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{
    caller::{Caller, line},
    cashier,
};
use crate::{
    Request,
    history::{
        Item,
        kits::{Glance, KITS, PARTS, PRICES, Shown, units_of},
    },
};

const TOPIC: &str = "Brewery";
const FIRST_STOCK: u64 = 10;

#[derive(Deserialize)]
struct List {
    items: Vec<Shown>,
}

pub(super) async fn run(mut caller: Caller) -> anyhow::Result<()> {
    let import = json!({"items": PRICES.map(|(item, cost)| row(item, cost)), "existing": "keep"});
    caller.write(Method::POST, "/v1/items:batch", &import).await?.success()?;
    caller.history().kits.delivered = PARTS.map(|part| (part, FIRST_STOCK)).into();
    // A client that fails must not interrupt the others, whose books would then lack a write.
    let (first, second, visitor) =
        tokio::join!(cashier::run(caller.fork()), cashier::run(caller.fork()), visit(caller));
    first.and(second).and(visitor)
}

fn row(item: Item, cost: u64) -> Value {
    let mut row = json!({"item_number": item, "title": "Beer", "topic": TOPIC, "cost": cost});
    if KITS.contains(&item) {
        row["parts"] = units_of(item, 1).into_iter().map(|(part, units)| line(part, units)).collect();
    } else {
        row["quantity"] = FIRST_STOCK.into();
    }
    row
}

async fn visit(mut caller: Caller) -> anyhow::Result<()> {
    while !caller.is_stopped() {
        let front = caller.url("");
        let kit = KITS[caller.rng.random_range(0..KITS.len())];
        for part in units_of(kit, 1).into_keys() {
            // A linearizable read can be ahead of the front end's cache.
            let how = if caller.rng.random() { "?read=linearizable" } else { "" };
            let part = read(&caller, format!("{front}/v1/items/{part}{how}")).await?;
            let kit = read(&caller, format!("{front}/v1/items/{kit}")).await?;
            let glance = part.zip(kit).map(|(part, kit)| Glance { front: front.clone(), part, kit });
            caller.history().kits.glances.extend(glance);
        }
        let list: Option<List> = read(&caller, format!("{front}/v1/items?topic={TOPIC}")).await?;
        // An empty list is from before the import.
        caller.history().kits.lists.extend(list.map(|list| list.items).filter(|items| !items.is_empty()));
        caller.pause(40..120).await;
    }
    Ok(())
}

/// One attempt, without the `X-Min-Revision` that would hide a stale cache.
async fn read<T: DeserializeOwned>(caller: &Caller, url: String) -> anyhow::Result<Option<T>> {
    match caller.shared.http.try_send(Request::get(url)).await {
        Ok(answer) if answer.status == 200 => Ok(Some(serde_json::from_slice(&answer.body)?)),
        _ => Ok(None),
    }
}
