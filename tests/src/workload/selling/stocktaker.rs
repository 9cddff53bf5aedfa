//! A client that keeps counting the stock of one item while customers hold and buy it.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use rand::{RngExt, rngs::StdRng};
use tokio::time::sleep;
use uuid::Uuid;

use super::{customer::Customer, shopper::insist};
use crate::{
    history::{
        History, Item,
        selling::{Ask, Count},
    },
    release::Mix,
};

/// The pause between two counts.
const INTERVAL: Duration = Duration::from_millis(150);
/// Small, so that the item sells out and many counts are below what is held.
const MAX_ON_HAND: u64 = 24;

/// Counts `item` until `stop` is set.
pub(super) async fn run(mut client: Customer, mut rng: StdRng, mix: Mix, item: Item, stop: Arc<AtomicBool>) -> History {
    let mut previous = None;
    while !stop.load(Relaxed) {
        let needs_condition = mix == Mix::EarlierPrograms;
        let if_on_hand = client.look_at_stock(item).await.filter(|_| needs_condition || rng.random_ratio(1, 3));
        sleep(INTERVAL).await;
        if needs_condition && if_on_hand.is_none() {
            continue;
        }
        let is_careless = mix == Mix::Unmixed && rng.random_ratio(1, 5);
        let overwrite = if_on_hand.is_none() && !is_careless;
        let on_hand = rng.random_range(0..=MAX_ON_HAND);
        let count = Count { item, on_hand, if_on_hand, overwrite, end_holds: rng.random() };
        let mut asked = client.begin(Uuid::from_u128(rng.random()), None, None, Ask::Count(count));
        insist(&mut client, &mut asked, &stop, |_| false).await;
        // A late duplicate of the previous count must not overwrite this one.
        if let Some(previous) = previous.filter(|_| rng.random_ratio(1, 4)) {
            client.repeat(&previous).await;
        }
        previous = asked.is_decided().then(|| asked.clone());
        client.history.selling.asked.push(asked);
    }
    client.finish()
}
