//! Clients that order by SKU while they move the SKUs between a few items and switch their tracking.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use rand::{
    RngExt,
    rngs::StdRng,
    seq::{IndexedRandom, SliceRandom},
};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{
    SETTLE_TIMEOUT,
    buyer::{Answer, Buyer, is_valid_refusal},
};
use crate::{
    history::{
        History, Revision,
        skus::{SkuCommand, SkuOutcome, SkuRead, SkuWrite, VARIANTS},
    },
    release::Mix,
};

/// The pause between two writes, or two attempts at one.
const INTERVAL: Duration = Duration::from_millis(60);
const SKUS: [char; 3] = ['A', 'B', 'C'];

/// Runs one client until `stop` is set.
pub(super) async fn run(mut client: Buyer, mut rng: StdRng, mix: Mix, stop: Arc<AtomicBool>) -> History {
    let (mut command, mut orders) = (SkuCommand::Create, Vec::new());
    while !stop.load(Relaxed) {
        let key = Uuid::from_u128(rng.random());
        write(&mut client, key, command, &stop).await;
        orders.extend(matches!(command, SkuCommand::Order(..)).then_some((key, command)));
        // The SKU of an earlier order has probably moved, and replicas may have restarted.
        if let Some(&(key, order)) = orders.choose(&mut rng).filter(|_| rng.random_ratio(1, 3)) {
            write(&mut client, key, order, &stop).await;
        }
        read(&mut client, SKUS.choose(&mut rng).copied().filter(|_| rng.random_ratio(4, 5))).await;
        command = choose(&mut rng, mix);
        sleep(INTERVAL).await;
    }
    read(&mut client, None).await;
    client.history
}

fn choose(rng: &mut StdRng, mix: Mix) -> SkuCommand {
    let mut skus = SKUS;
    let (item, first_stock) = VARIANTS[rng.random_range(0..VARIANTS.len())];
    skus.shuffle(rng);
    match rng.random_range(0..10) {
        0 => SkuCommand::AssignAll(skus),
        // An earlier front end has no way to start tracking at the newest level, so the other items stay tracked.
        1 if mix == Mix::EarlierPrograms => SkuCommand::Track(VARIANTS[0].0, false),
        1 if mix == Mix::Unmixed && rng.random_ratio(1, 3) => SkuCommand::CountAndTrack(item, first_stock),
        1 => SkuCommand::Track(item, rng.random()),
        2..4 => SkuCommand::Assign(item, rng.random_ratio(3, 4).then_some(skus[0])),
        _ => SkuCommand::Order(skus[0], rng.random_range(1..=3)),
    }
}

/// Retries until the write is decided.
async fn write(client: &mut Buyer, key: Uuid, command: SkuCommand, stop: &AtomicBool) {
    let mut deadline = None;
    let decision = loop {
        match attempt(client, key, command).await {
            Some(decision) => break Some(decision),
            None => client.next_front(),
        }
        if stop.load(Relaxed) && Instant::now() > *deadline.get_or_insert(Instant::now() + SETTLE_TIMEOUT) {
            client.history.unserved.push(format!("{command:?} with the key {key} was never decided"));
            break None;
        }
        sleep(INTERVAL).await;
    };
    client.history.sku_writes.push(SkuWrite { key, command, decision });
}

async fn attempt(client: &mut Buyer, key: Uuid, command: SkuCommand) -> Option<(Revision, SkuOutcome)> {
    let ((line, body), host) = (request(command), client.server());
    let head = format!("{line} HTTP/1.1\r\nhost: {host}\r\nidempotency-key: {key}\r\ncontent-type: application/json");
    let body = body.to_string();
    match client.exchange(format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes()).await {
        Ok(answer) if is_valid_refusal(&answer) => {}
        Ok(answer) => match answer.revision.zip(outcome_of(&answer)) {
            None => client.record_unexpected(format!("{command:?} was answered {answer}")),
            decision => return decision,
        },
        Err(error) => client.unanswered(&error, format!("no answer to {command:?}: {error}")),
    }
    None
}

fn request(command: SkuCommand) -> (String, Value) {
    let batch =
        |rows: Value, existing| ("POST /v1/items:batch".to_owned(), json!({"items": rows, "existing": existing}));
    match command {
        SkuCommand::Create => {
            let row = |(item, units)| json!({"item_number": item, "title": "Variant", "cost": 1, "quantity": units});
            batch(VARIANTS.into_iter().map(row).collect(), "keep")
        }
        SkuCommand::AssignAll(skus) => {
            let row = |((item, _), sku)| json!({"item_number": item, "sku": sku});
            batch(VARIANTS.into_iter().zip(skus).map(row).collect(), "update")
        }
        SkuCommand::Assign(item, sku) => (format!("PATCH /v1/items/{item}"), json!({"sku": sku})),
        SkuCommand::Track(item, tracked) => (format!("PATCH /v1/items/{item}"), json!({"tracked": tracked})),
        SkuCommand::CountAndTrack(item, units) => {
            let count = json!({"on_hand": units, "without_committed": true, "overwrite": true, "tracked": true});
            (format!("PUT /v1/items/{item}/stock"), count)
        }
        SkuCommand::Order(sku, units) => {
            ("POST /v1/orders".to_owned(), json!({"lines": [{"sku": sku, "quantity": units}]}))
        }
    }
}

fn outcome_of(answer: &Answer) -> Option<SkuOutcome> {
    let body: Value = serde_json::from_slice(&answer.body).ok()?;
    let line = &body["lines"][0];
    let sold = if body["to_ship"][0].is_object() { SkuOutcome::Committed } else { SkuOutcome::Sold };
    Some(match answer.status {
        200 => SkuOutcome::Changed,
        201 => sold(line["item_number"].as_u64()?, line["sku"].as_str()?.parse().ok()?),
        _ => SkuOutcome::Refused(body["type"].as_str()?.strip_prefix("/problems/")?.to_owned()),
    })
}

/// Looks a SKU up through the cache, or reads the latest state of all items.
async fn read(client: &mut Buyer, sku: Option<char>) {
    let path = match sku {
        Some(sku) => format!("/v1/items?sku={sku}"),
        None => format!("/v1/items?read=linearizable&numbers={}", VARIANTS.map(|(item, _)| item.to_string()).join(",")),
    };
    let Some(answer) = client.read(&path).await else { return };
    match serde_json::from_slice(&answer.body) {
        Ok(page) => client.history.sku_reads.push(SkuRead { sku, ..page }),
        Err(_) => client.record_unexpected(format!("{path} was answered {answer}")),
    }
}
