//! Runs limited sales, one after the other: schedules, opens, pauses, restocks and watches them.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::Context;
use futures::future::{join_all, join3};
use jiff::{SignedDuration, Timestamp};
use rand::RngExt;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    caller::{Caller, POLL_MS, line},
    customer,
};
use crate::history::{
    Item, Revision,
    reports::PLENTIFUL,
    waiting::{LimitedSale, ListRead, Pause},
};

/// The first stock of a sale. Its customers want about four times as much.
const UNITS: u64 = 7;
const CUSTOMERS: usize = 14;
/// When a sale opens.
const OPENS_AFTER: Duration = Duration::from_secs(1);
/// When the seller opens a timed sale by hand. The leader's clock may be an hour behind.
const OVERDUE_AFTER: Duration = Duration::from_secs(4);
/// When those who still wait leave.
const LASTS: Duration = Duration::from_secs(8);
/// Further away than any clock is wrong.
pub(super) const FAR_AHEAD: SignedDuration = SignedDuration::from_hours(1000);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// The leader opens it.
    Timed,
    /// The seller opens it.
    Manual,
    /// One hold keeps nearly all units until the end of the run, so that places wait through all faults.
    Blocked,
}

impl Kind {
    pub const ALL: [Self; 3] = [Self::Timed, Self::Manual, Self::Blocked];
}

pub(super) struct Sale {
    pub item: Item,
    kind: Kind,
    began: Instant,
    record: Mutex<LimitedSale>,
}

impl Sale {
    pub fn record(&self) -> MutexGuard<'_, LimitedSale> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn is_over(&self, caller: &Caller) -> bool {
        caller.is_stopped() || (self.kind != Kind::Blocked && self.began.elapsed() > LASTS)
    }
}

pub(super) async fn run(mut caller: Caller, kind: Kind) -> anyhow::Result<()> {
    caller.add_plentiful_item().await?;
    let mut item = PLENTIFUL + 1 + kind as Item;
    while !caller.is_stopped() {
        let opens_at = if kind == Kind::Timed { Timestamp::now() + OPENS_AFTER } else { Timestamp::now() + FAR_AHEAD };
        caller.add_item(item, UNITS, Some(opens_at)).await?;
        let record = Mutex::new(LimitedSale { item, ..LimitedSale::default() });
        let sale = Sale { item, kind, began: Instant::now(), record };
        let result =
            if kind == Kind::Blocked { sell_blocked(&mut caller, &sale).await } else { sell(&mut caller, &sale).await };
        caller.history().sales.push(sale.record().clone());
        result?;
        item += Kind::ALL.len() as Item;
    }
    Ok(())
}

async fn sell_blocked(caller: &mut Caller, sale: &Sale) -> anyhow::Result<()> {
    open(caller, sale.item).await?;
    let (id, hold) = (Uuid::new_v4(), json!({"lines": [line(sale.item, UNITS - 1)], "seconds": 86_400}));
    caller.post(id, "/v1/holds", &hold).await?.success()?;
    let result = sell(caller, sale).await;
    customer::leave(caller, id).await.and(result)
}

async fn sell(caller: &mut Caller, sale: &Sale) -> anyhow::Result<()> {
    let customers: Vec<_> = (0..CUSTOMERS).map(|_| customer::run(caller.fork(), sale)).collect();
    let jumper = customer::jump_queue(caller.fork(), sale);
    let (customers, jumper, seller) = join3(join_all(customers), jumper, manage(caller, sale)).await;
    customers.into_iter().chain([jumper, seller]).collect()
}

async fn manage(caller: &mut Caller, sale: &Sale) -> anyhow::Result<()> {
    let path = format!("/v1/items/{}", sale.item);
    let opens_after = if sale.kind == Kind::Timed { OVERDUE_AFTER } else { OPENS_AFTER };
    let (mut open_requested, mut restocks) = (sale.kind == Kind::Blocked, 3);
    let mut pause = None;
    while !sale.is_over(caller) {
        let list = caller.get(&format!("{path}/waiting-list")).await?.success()?;
        let time = |name: &str| list.body[name].as_str().map(str::parse::<Timestamp>).transpose();
        let (opens_at, opened_at) = (time("opens_at")?, time("opened_at")?);
        sale.record().lists.push(ListRead { revision: list.revision, opens_at, opened_at, open_requested });

        let stock = caller.get(&format!("{path}/stock")).await?.success()?;
        let available = stock.body["available"].as_u64().context("a stock without `available`")?;
        sale.record().available.push((stock.revision, available));

        // Opening again must not draw again.
        if sale.began.elapsed() > opens_after && (!open_requested || caller.rng.random_ratio(1, 10)) {
            open_requested = true;
            open(caller, sale.item).await?;
        }
        if restocks > 0 && opened_at.is_some() && caller.rng.random_ratio(1, 10) {
            restocks -= 1;
            let change = json!({"add_quantity": caller.rng.random_range(1..=2), "reason": "A delivery"});
            caller.write(Method::PATCH, &path, &change).await?.success()?;
        }
        if caller.rng.random_ratio(1, if pause.is_some() { 6 } else { 14 }) {
            toggle_pause(caller, sale, &mut pause).await?;
        }
        caller.pause(POLL_MS).await;
    }
    if pause.is_some() { toggle_pause(caller, sale, &mut pause).await } else { Ok(()) }
}

/// `pause` has the revisions around the start of the current one.
async fn toggle_pause(caller: &mut Caller, sale: &Sale, pause: &mut Option<[Revision; 2]>) -> anyhow::Result<()> {
    let (before, change) = (caller.revision, json!({"on_sale": pause.is_some()}));
    caller.write(Method::PATCH, &format!("/v1/items/{}", sale.item), &change).await?.success()?;
    let around = [before, caller.revision];
    match pause.take() {
        Some(began) => sale.record().pauses.push(Pause { began, ended: around }),
        None => *pause = Some(around),
    }
    Ok(())
}

async fn open(caller: &mut Caller, item: Item) -> anyhow::Result<()> {
    caller.write(Method::POST, &format!("/v1/items/{item}/open"), &Value::Null).await?.success()?;
    Ok(())
}
