//! The customers of a limited sale: those who wait for their turn, and one who tries every way round the list.

use rand::RngExt;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{
    caller::{Caller, POLL_MS, Reply, line},
    seller::Sale,
};
use crate::history::{
    reports::PLENTIFUL,
    waiting::{Place, PlaceState, PlaceView, Rejection},
};

/// How long a claimed hold lasts. The end of a trial waits no longer for these holds than for all others.
const HOLD_SECONDS: u32 = 2;
/// Why somebody gets no units. The retry of a hold that has ended meanwhile gets `no-such-hold`.
const REFUSALS: [&str; 4] = ["out-of-stock", "not-open", "not-on-sale", "no-such-hold"];

/// Joins once, before or after the opening.
pub(super) async fn run(mut caller: Caller, sale: &Sale) -> anyhow::Result<()> {
    let arrival = if caller.rng.random() { 0..900 } else { 900..5000 };
    caller.pause(arrival).await;
    let (id, quantity) = (Uuid::new_v4(), [1, 1, 2, 3][caller.rng.random_range(0..4)]);
    let mut body = json!({
        "lines": [line(sale.item, quantity)], "customer": id, "wait": true, "seconds": HOLD_SECONDS, "claim_seconds": 1,
    });
    let may_time_out = caller.rng.random_ratio(1, 8);
    if may_time_out {
        body["wait_seconds"] = 1.into();
    }
    // A recent revision narrows down when a refusal was decided.
    let after = caller.get(&format!("/v1/items/{}", sale.item)).await?.success()?.revision;
    let reply = caller.post(id, "/v1/holds", &body).await?;
    if reply.is("out-of-stock") {
        sale.record().rejections.push(Rejection { quantity, after, revision: reply.revision });
        return Ok(());
    }
    let Some(reply) = reply.unless(&["no-such-hold", "not-on-sale"])? else { return Ok(()) };
    let mut place = Place { may_time_out, ..acknowledged(&mut caller, id, quantity, &reply)? };
    let result = wait(&mut caller, sale, &mut place, &body).await;
    sale.record().places.push(place);
    result
}

fn acknowledged(caller: &mut Caller, id: Uuid, quantity: u64, reply: &Reply) -> anyhow::Result<Place> {
    let (first, acknowledged) = (reply.parse::<PlaceView>()?, caller.shared.began.elapsed());
    caller.revision = caller.revision.max(first.revision);
    Ok(Place { id, quantity, may_time_out: false, acknowledged, first, reads: Vec::new(), lapsed: false })
}

async fn wait(caller: &mut Caller, sale: &Sale, place: &mut Place, request: &Value) -> anyhow::Result<()> {
    let is_impatient = caller.rng.random_ratio(1, 6);
    loop {
        let reply = caller.get(&format!("/v1/holds/{}", place.id)).await?;
        let revision = reply.revision;
        let view: Option<PlaceView> = reply.unless(&["no-such-hold"])?.map(|reply| reply.parse()).transpose()?;
        place.reads.push((revision, view));
        match view.map(|view| view.state) {
            Some(PlaceState::Waiting) => {}
            Some(PlaceState::Held) => return take_turn(caller, sale, place).await,
            _ => return Ok(()),
        }
        if sale.is_over(caller) || (is_impatient && caller.rng.random_ratio(1, 8)) {
            return leave(caller, place.id).await;
        }
        if caller.rng.random_ratio(1, 30) {
            // A retry must not move the place.
            caller.post(place.id, "/v1/holds", request).await?.unless(&["no-such-hold"])?;
        }
        caller.pause(150..450).await;
    }
}

async fn take_turn(caller: &mut Caller, sale: &Sale, place: &mut Place) -> anyhow::Result<()> {
    let id = place.id;
    match caller.rng.random_range(0..10) {
        // Absent.
        0 => Ok(()),
        1 => {
            while !place.lapsed && !sale.is_over(caller) {
                caller.pause(POLL_MS).await;
                let before = Uuid::from_u128(id.as_u128() - 1);
                let live = caller.get(&format!("/v1/holds?limit=1&after={before}")).await?.success()?;
                place.lapsed = live.body["holds"][0]["id"] != json!(id);
            }
            buy(caller, id).await
        }
        2 => hold_directly(caller, sale, place.quantity + 1, Some(id)).await,
        choice => {
            let claim = json!({"seconds": HOLD_SECONDS});
            caller.write(Method::PATCH, &format!("/v1/holds/{id}"), &claim).await?.unless(&["no-such-hold"])?;
            caller.pause(0..600).await;
            match choice {
                // The payment fails.
                3 | 4 => leave(caller, id).await,
                5 => buy(caller, id).await.and(cancel(caller, id).await),
                _ => buy(caller, id).await,
            }
        }
    }
}

async fn buy(caller: &mut Caller, id: Uuid) -> anyhow::Result<()> {
    let reply = caller.write(Method::POST, &format!("/v1/holds/{id}/order"), &Value::Null).await?;
    caller.history().orders.extend(reply.unless(&["out-of-stock", "not-on-sale"])?.map(|_| id));
    Ok(())
}

/// The customer keeps no unit, even if the order counts as shipped because it is older than the shop's shipments.
async fn cancel(caller: &mut Caller, id: Uuid) -> anyhow::Result<()> {
    caller
        .write(Method::POST, &format!("/v1/orders/{id}/cancel"), &json!({"restock_shipped": true}))
        .await?
        .success()?;
    Ok(())
}

/// Gives up a place or a hold, in either of the two ways.
pub(super) async fn leave(caller: &mut Caller, id: Uuid) -> anyhow::Result<()> {
    if caller.rng.random() {
        return cancel(caller, id).await;
    }
    caller.write(Method::DELETE, &format!("/v1/holds/{id}"), &Value::Null).await?.unless(&["no-such-hold"])?;
    Ok(())
}

async fn hold_directly(caller: &mut Caller, sale: &Sale, quantity: u64, replaces: Option<Uuid>) -> anyhow::Result<()> {
    let (id, mut body) = (Uuid::new_v4(), json!({"lines": [line(sale.item, quantity)], "seconds": 1}));
    if let Some(old) = replaces {
        body["replaces"] = json!(old);
    }
    if let Some(reply) = caller.post(id, "/v1/holds", &body).await?.unless(&REFUSALS)? {
        sale.record().places.push(acknowledged(caller, id, quantity, &reply)?);
    }
    Ok(())
}

/// Keeps asking for a unit without waiting. The journal shows which of these orders were placed.
pub(super) async fn jump_queue(mut caller: Caller, sale: &Sale) -> anyhow::Result<()> {
    let one = line(sale.item, 1);
    let orders = [
        ("/buy/", json!({"item_number": sale.item})),
        ("/v1/orders", json!({"lines": [one]})),
        ("/v1/orders", json!({"lines": [line(PLENTIFUL, 1), one]})),
        ("/v1/orders:batch", json!({"orders": [{"lines": [one]}]})),
    ];
    while !sale.is_over(&caller) {
        match orders.get(caller.rng.random_range(0..=orders.len())) {
            Some((path, body)) => _ = caller.write(Method::POST, path, body).await?.unless(&REFUSALS)?,
            None => hold_directly(&mut caller, sale, 1, None).await?,
        }
        caller.pause(POLL_MS).await;
    }
    Ok(())
}
