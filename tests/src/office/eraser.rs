//! Erases customers of its own, and keeps retrying their orders while replicas restart and leaders change.

use rand::seq::IteratorRandom;
use reqwest::Method;
use serde_json::json;
use uuid::Uuid;

use super::caller::{Caller, line};
use crate::history::reports::{ErasedOrder, PLENTIFUL};

/// The retries between two erasures: about six seconds.
const RETRIES: u32 = 20;

/// The name of the n-th customer.
pub(super) fn name(n: u32) -> String {
    format!("erased-{n}")
}

pub(super) async fn run(mut caller: Caller, erasures: u32) -> anyhow::Result<()> {
    caller.add_plentiful_item().await?;
    let mut turn = 0;
    while !caller.is_stopped() {
        if turn % RETRIES == 0 && turn / RETRIES < erasures {
            order_and_erase(&mut caller, &name(turn / RETRIES)).await?;
        }
        let count = caller.history().erased.len();
        if let Some(index) = (0..count).choose(&mut caller.rng) {
            let ErasedOrder { id, request, .. } = caller.history().erased[index].clone();
            let reply = caller.post(id, "/v1/orders", &request).await?;
            caller.history().erased[index].retries.push(reply.body);
        }
        caller.pause(200..400).await;
        turn += 1;
    }
    Ok(())
}

async fn order_and_erase(caller: &mut Caller, customer: &str) -> anyhow::Result<()> {
    let mut orders = Vec::new();
    for quantity in 1..=3 {
        let request = json!({"lines": [line(PLENTIFUL, quantity)], "customer": customer, "note": "Ring twice"});
        let id = Uuid::new_v4();
        let placed = caller.post(id, "/v1/orders", &request).await?.success()?.body;
        orders.push(ErasedOrder { id, request, placed, retries: Vec::new() });
    }
    caller.pause(500..3000).await;
    if !caller.is_stopped() {
        let body = json!({"customer": customer});
        while caller.write(Method::POST, "/v1/customers:erase", &body).await?.success()?.body["more"] == true {}
        caller.history().erased.extend(orders);
    }
    Ok(())
}
