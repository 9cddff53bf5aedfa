//! What one customer does, turn by turn.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use futures::future::{join, join_all};
use rand::{RngExt, rngs::StdRng};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};
use uuid::Uuid;

use super::{
    super::{RETRY_PAUSE, SETTLE_TIMEOUT},
    customer::Customer,
};
use crate::{
    history::{
        History, Item,
        selling::{Ask, Asked, Priced, Reply, Wanted},
    },
    release::Mix,
};

/// The item that is limited for each customer, and how many units one can have.
const LIMITED: (Item, u64) = (103, 4);
/// Names of customers. Few, so that they reach their limits.
const NAMES: u32 = 40;
/// Costs, and what customers are ready to pay. Some find that an item has become dearer.
const COSTS: std::ops::Range<u64> = 50..150;
/// What a customer does later.
pub(super) enum Plan {
    Buy,
    Release,
    Extend,
    Replace,
    Repeat,
}

/// One customer with three hands, to do things at the same time.
pub(super) struct Shopper {
    pub hands: [Customer; 3],
    pub rng: StdRng,
    pub mix: Mix,
    /// What is held. The first item most. The last one is counted.
    pub items: Vec<Item>,
    /// How long a hold lasts.
    pub seconds: u64,
    pub later: BTreeMap<(Instant, Uuid), (Plan, Asked)>,
    /// Whether the limit is set.
    pub limited: Arc<AtomicBool>,
    pub enough: Arc<AtomicBool>,
}

impl Shopper {
    /// Works until there is enough.
    pub async fn work(mut self, pause: Duration, sets_limit: bool) -> History {
        if sets_limit {
            self.ask(None, None, Ask::SetLimit(LIMITED.0, LIMITED.1)).await;
            self.limited.store(true, Relaxed);
        }
        let mut turns = interval(pause);
        turns.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !self.enough.load(Relaxed) {
            turns.tick().await;
            while let Some(due) = self.later.first_entry().filter(|due| due.key().0 <= Instant::now()) {
                let (plan, asked) = due.remove();
                self.carry_out(plan, asked).await;
            }
            let item = self.items[self.rng.random_range(0..self.items.len())];
            match self.rng.random_range(0..200) {
                0..4 => {
                    let cost = self.rng.random_range(COSTS);
                    self.ask(None, None, Ask::SetCost(item, cost)).await;
                }
                4..8 => {
                    let delta = [-3, -1, 1, 2, 4][self.rng.random_range(0..5)];
                    self.ask(None, None, Ask::AddStock(item, delta)).await;
                }
                8..16 => _ = self.hands[0].look_at_stock(item).await,
                16..18 => {
                    let after = Uuid::from_u128(self.rng.random());
                    self.hands[0].look_at_holds(after).await;
                }
                18..40 => self.order().await,
                _ => self.hold().await,
            }
        }
        let mut all = History::default();
        for hand in self.hands {
            all.merge(hand.finish());
        }
        all
    }

    /// Holds something, and plans what comes of it. Most holds are forgotten.
    async fn hold(&mut self) {
        let (lines, seconds) = (self.wanted(), self.seconds);
        let who = self.name();
        let held = self.ask(None, Some(who), Ask::Hold(lines, seconds)).await;
        if !matches!(held.reply, Reply::Held(_)) {
            return;
        }
        let lasts = Duration::from_secs(seconds);
        let (soon, late) = (lasts.mul_f64(self.rng.random_range(0.0..0.9)), self.rng.random_range(2.2..5.0));
        match self.rng.random_range(0..100) {
            0..5 => self.plan(soon, Plan::Buy, held),
            5..10 => self.plan(lasts + Duration::from_secs_f64(late), Plan::Buy, held),
            10..14 => self.plan(soon, Plan::Release, held),
            14..18 => self.plan(soon, Plan::Extend, held),
            18..21 => self.all_at_once(&held, [Ask::BuyHold, Ask::BuyHold, Ask::BuyHold]).await,
            21..23 => self.all_at_once(&held, [Ask::BuyHold, Ask::Release, Ask::BuyHold]).await,
            23..27 => self.plan(Duration::ZERO, Plan::Replace, held),
            27..31 => self.plan(soon, Plan::Replace, held),
            31 => self.plan(lasts + Duration::from_secs_f64(late), Plan::Replace, held),
            _ => {}
        }
    }

    /// Replaces a hold, often by one for the same units. Sometimes the old hold is paid for at that moment, or later.
    async fn replace(&mut self, old: Asked) {
        let ask = if self.rng.random() { old.ask.clone() } else { Ask::Hold(self.wanted(), self.seconds) };
        let [first, second, _] = &mut self.hands;
        let mut new = first.begin(Uuid::from_u128(self.rng.random()), None, old.customer.clone(), ask);
        new.replaces = Some(old.id);
        let (races, key) = (self.rng.random_ratio(1, 4), Uuid::from_u128(self.rng.random()));
        let buy_old = async {
            if races {
                let mut buy = second.begin(key, Some(old.id), old.customer.clone(), Ask::BuyHold);
                insist(second, &mut buy, &self.enough, |_| false).await;
                second.history.selling.asked.push(buy);
            }
        };
        join(insist(first, &mut new, &self.enough, |_| false), buy_old).await;
        first.history.selling.asked.push(new.clone());
        match self.rng.random_range(0..4) {
            0 => self.plan(RETRY_PAUSE, Plan::Buy, old),
            1 if new.made_hold() => self.plan(RETRY_PAUSE, Plan::Buy, new),
            2 if new.made_hold() => self.plan(RETRY_PAUSE, Plan::Replace, new),
            _ => {}
        }
    }

    /// Orders something, and takes some of it back.
    async fn order(&mut self) {
        let (lines, who) = (self.wanted(), Some(self.name()));
        let key = Uuid::from_u128(self.rng.random());
        if self.rng.random_range(0..10) == 0 {
            // What was cancelled before it came must not be placed.
            self.ask(Some(key), None, Ask::Cancel).await;
        }
        let ordered = self.ask_under(key, None, who, Ask::Order(lines)).await;
        match &ordered.reply {
            Reply::Order(shown) => {
                let back = self.some_of(&shown.lines);
                // An earlier front end cannot tell the store that a count has not seen these units.
                let is_counted = back.iter().any(|(item, _)| self.items.last() == Some(item));
                let can_restock = !(is_counted && self.mix == Mix::EarlierPrograms);
                match self.rng.random_range(0..10) {
                    0..3 => {
                        let restock = self.rng.random_range(0..4) > 0 && can_restock;
                        let returned = self.ask(Some(key), None, Ask::Return(back, restock)).await;
                        self.plan(10 * RETRY_PAUSE, Plan::Repeat, returned);
                    }
                    3 => {
                        let back = Ask::Return(back, can_restock);
                        self.all_at_once(&ordered, [back.clone(), back, Ask::Cancel]).await;
                    }
                    4..6 => _ = self.ask(Some(key), None, Ask::Cancel).await,
                    _ => {}
                }
            }
            // Its copy must not be placed either, whatever the price or the stock is by then.
            Reply::Refused(..) => {
                let after = Duration::from_secs_f64(self.rng.random_range(0.1..2.0));
                self.plan(after, Plan::Repeat, ordered);
            }
            _ => {}
        }
    }

    fn plan(&mut self, after: Duration, plan: Plan, asked: Asked) {
        if asked.is_decided() {
            self.later.insert((Instant::now() + after, asked.key), (plan, asked));
        }
    }

    async fn carry_out(&mut self, plan: Plan, asked: Asked) {
        let (id, who) = (Some(asked.id), asked.customer.clone());
        match plan {
            Plan::Buy => _ = self.ask(id, who, Ask::BuyHold).await,
            Plan::Release => _ = self.ask(id, who, Ask::Release).await,
            Plan::Extend => _ = self.ask(id, who, Ask::Extend(self.seconds)).await,
            Plan::Replace => self.replace(asked).await,
            Plan::Repeat => self.hands[0].repeat(&asked).await,
        }
    }

    /// Asks for something under a new key.
    async fn ask(&mut self, id: Option<Uuid>, who: Option<String>, ask: Ask) -> Asked {
        let key = Uuid::from_u128(self.rng.random());
        self.ask_under(key, id, who, ask).await
    }

    /// Asks until it is decided. Some customers give up after a refusal, and some cancel what they do not know the
    /// outcome of.
    async fn ask_under(&mut self, key: Uuid, id: Option<Uuid>, who: Option<String>, ask: Ask) -> Asked {
        let makes_one = matches!(ask, Ask::Hold(..) | Ask::Order(_));
        let (gives_up, cancels) = (makes_one && self.rng.random(), makes_one && self.rng.random());
        let [customer, ..] = &mut self.hands;
        let mut asked = customer.begin(key, id, who, ask);
        let stops = |asked: &Asked| match asked.reply {
            Reply::Undone => gives_up,
            _ => cancels,
        };
        insist(customer, &mut asked, &self.enough, stops).await;
        if asked.reply == Reply::Unknown && makes_one {
            let mut cancel = customer.begin(Uuid::from_u128(self.rng.random()), Some(key), None, Ask::Cancel);
            insist(customer, &mut cancel, &self.enough, |_| false).await;
            customer.history.selling.asked.push(cancel);
        }
        customer.history.selling.asked.push(asked.clone());
        asked
    }

    /// Sends three requests about a hold or an order at the same time.
    async fn all_at_once(&mut self, about: &Asked, asks: [Ask; 3]) {
        let enough = &self.enough;
        let each = self.hands.iter_mut().zip(asks).map(|(customer, ask)| {
            let key = Uuid::from_u128(self.rng.random());
            let mut asked = customer.begin(key, Some(about.id), about.customer.clone(), ask);
            async move {
                insist(customer, &mut asked, enough, |_| false).await;
                customer.history.selling.asked.push(asked);
            }
        });
        join_all(each.collect::<Vec<_>>()).await;
    }

    fn name(&mut self) -> String {
        format!("customer-{}", self.rng.random_range(0..NAMES))
    }

    /// One or two items, about half of them from the first.
    fn wanted(&mut self) -> Vec<Wanted> {
        let mut wanted = BTreeMap::new();
        for _ in 0..self.rng.random_range(1..=2) {
            let at = if self.rng.random() { 0 } else { self.rng.random_range(0..self.items.len()) };
            let item = self.items[at];
            if item != LIMITED.0 || self.limited.load(Relaxed) {
                let max_cost = self.rng.random_ratio(1, 4).then(|| self.rng.random_range(COSTS));
                wanted.insert(item, Wanted { item, units: self.rng.random_range(1..=2), max_cost });
            }
        }
        let first = Wanted { item: self.items[0], units: 1, max_cost: None };
        if wanted.is_empty() { vec![first] } else { wanted.into_values().collect() }
    }

    fn some_of(&mut self, lines: &[Priced]) -> Vec<(Item, u64)> {
        let line = lines[self.rng.random_range(0..lines.len())];
        vec![(line.item, self.rng.random_range(1..=line.units))]
    }
}

/// Sends a request until it is decided or `stops` says that the customer has enough. When the load is over, all servers
/// are up.
pub(super) async fn insist(
    customer: &mut Customer,
    asked: &mut Asked,
    enough: &AtomicBool,
    stops: impl Fn(&Asked) -> bool,
) {
    let mut last = None;
    while !customer.send(asked).await {
        if enough.load(Relaxed) {
            last.get_or_insert_with(|| Instant::now() + SETTLE_TIMEOUT);
        }
        if stops(asked) || last.is_some_and(|last| Instant::now() > last) {
            break;
        }
        customer.next_front();
        sleep(RETRY_PAUSE).await;
    }
}
