//! Another system of the shop. It receives webhooks and fails at random, and it keeps a copy of the items from the
//! feed.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use anyhow::{Context, ensure};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

use super::{
    caller::{Caller, POLL_MS},
    follow_up,
};
use crate::{
    TIMEOUT,
    history::{
        Item,
        reports::{FollowUp, Integration},
    },
    receiver::{Delivery, Reaction, Receiver},
};

/// The receiver, and what the partner has got so far. Clones share both.
#[derive(Debug, Clone)]
pub struct Partner {
    receiver: Arc<Receiver>,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    rng: StdRng,
    /// The share of requests that fail.
    failures: f64,
    failed: usize,
    subscriptions: Vec<String>,
    cursor: Option<String>,
    /// The items whose withdrawal was pushed.
    withdrawn: BTreeSet<Item>,
    seen: Integration,
    /// Only the newest event is followed up: a front end is most likely to lack that one.
    newest: watch::Sender<FollowUp>,
}

fn keep(items: &mut BTreeMap<Item, Value>, item: Value) {
    let number = item["item_number"].as_u64().expect("an item has a number");
    if item["withdrawn"] == true {
        items.remove(&number)
    } else {
        items.insert(number, item)
    };
}

impl State {
    /// Follows "Write a receiver" in `docs/developer/webhooks.md`: a former leader's event can arrive after a newer
    /// one.
    fn keep_pushed(&mut self, item: Value) {
        let number = item["item_number"].as_u64().expect("an item has a number");
        let kept = self.seen.pushed_items.get(&number).and_then(|kept| kept["revision"].as_u64());
        if item["withdrawn"] == true {
            self.withdrawn.insert(number);
        } else if self.withdrawn.contains(&number) || item["revision"].as_u64() <= kept {
            return;
        }
        keep(&mut self.seen.pushed_items, item);
    }

    fn record(&mut self, delivery: &Delivery) -> Reaction {
        let events = delivery.events();
        if let Some(read) = events.iter().rev().find_map(|it| follow_up::of(&it["id"], &it["revision"], &it["data"])) {
            self.newest.send_replace(read);
        }
        let ids = Vec::from_iter(events.iter().filter_map(|event| event["id"].as_str())).join(" ");
        let (now, id, reaction) = (jiff::Timestamp::now(), &delivery.headers["webhook-id"], self.react(events));
        self.seen.requests.push(format!("{now:.3} {id} {reaction:?}: {ids}"));
        reaction
    }

    fn react(&mut self, events: Vec<Value>) -> Reaction {
        let fails = self.rng.random_bool(self.failures);
        self.failed += usize::from(fails);
        if fails && (self.failures == 1.0 || self.rng.random()) {
            return [Reaction::Status(500), Reaction::Status(307), Reaction::Close][self.rng.random_range(0..3)];
        }
        for mut event in events {
            if event["type"] == "item.changed" {
                self.keep_pushed(event["data"].take());
            } else {
                self.seen.delivered.push(serde_json::from_value(event["data"].take()).expect("an entry"));
            }
        }
        // It has processed the events, and its response is lost.
        if fails { Reaction::Close } else { Reaction::Status(200) }
    }
}

impl Partner {
    pub async fn start(seed: u64) -> Self {
        let (subscriptions, cursor, withdrawn, seen) = Default::default();
        let state = State {
            rng: StdRng::seed_from_u64(seed),
            failures: 0.05,
            failed: 0,
            subscriptions,
            cursor,
            withdrawn,
            seen,
            newest: watch::Sender::default(),
        };
        let state = Arc::new(Mutex::new(state));
        let shared = state.clone();
        let react = move |delivery| shared.lock().unwrap_or_else(PoisonError::into_inner).record(&delivery);
        Self { receiver: Arc::new(Receiver::start(react).await), state }
    }

    /// `host:port` of the receiver, which the layout must allow.
    pub fn address(&self) -> &str {
        &self.receiver.address
    }

    /// Has this share of the requests fail from now on.
    pub fn set_failures(&self, share: f64) {
        self.state().failures = share;
    }

    /// How many entries it has got, and how many requests have failed.
    pub fn counts(&self) -> (usize, usize) {
        let state = self.state();
        (state.seen.delivered.len(), state.failed)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Subscribes, and follows the feed at any front end.
    pub(super) async fn run(self, mut caller: Caller) -> anyhow::Result<()> {
        for (types, batch) in [("*", 1000), ("item.changed", 20)] {
            let body = json!({"url": self.receiver.url("/hook"), "types": [types], "after": "start", "batch": batch});
            let added = caller.write(Method::POST, "/v1/webhooks", &body).await?.success()?;
            self.state().subscriptions.push(format!("/v1/webhooks/{}", added.body["id"].as_str().context("no id")?));
        }
        while !caller.is_stopped() {
            let limit = [1, 5, 100][caller.rng.random_range(0..3)];
            // The cursor alone must be enough, also at a replica that is behind it.
            caller.revision = 0;
            self.read_feed(&mut caller, &format!("limit={limit}")).await?;
            caller.pause(POLL_MS).await;
        }
        Ok(())
    }

    pub(super) async fn follow_up(self, mut caller: Caller) -> anyhow::Result<()> {
        let mut newest = self.state().newest.subscribe();
        while !caller.is_stopped() {
            newest.mark_unchanged();
            if timeout(Duration::from_millis(POLL_MS.end), newest.changed()).await.is_ok() {
                let event = newest.borrow().clone();
                let done = follow_up::run(&mut caller, event).await?;
                self.state().seen.follow_ups.extend(done);
            }
        }
        Ok(())
    }

    /// Returns whether there is more.
    async fn read_feed(&self, caller: &mut Caller, query: &str) -> anyhow::Result<bool> {
        let after = self.state().cursor.as_ref().map(|cursor| format!("&after={cursor}")).unwrap_or_default();
        let mut page = caller.get(&format!("/v1/items:changes?{query}{after}")).await?.success()?.body;
        let mut state = self.state();
        for item in serde_json::from_value::<Vec<Value>>(page["items"].take())? {
            keep(&mut state.seen.pulled_items, item);
        }
        state.cursor = serde_json::from_value(page["next"].take())?;
        Ok(page["more"] == true)
    }

    /// Lets everything arrive, and removes the subscriptions, so that the leader writes nothing more. `None` if there
    /// were none.
    pub(super) async fn finish(&self, caller: &mut Caller) -> anyhow::Result<Option<Integration>> {
        self.set_failures(0.0);
        let subscriptions = self.state().subscriptions.clone();
        if subscriptions.is_empty() {
            return Ok(None);
        }
        for path in &subscriptions {
            caller.write(Method::PATCH, path, &json!({"paused": false})).await?.success()?;
        }
        // The last holds may still end, so the copies may differ for a moment. What differs at the deadline is for the
        // checks.
        let deadline = Instant::now() + TIMEOUT;
        loop {
            while self.read_feed(caller, "limit=1000&read=linearizable").await? {}
            let items = all_items(caller).await?;
            let newest = caller.get("/v1/journal?order=newest&limit=1").await?.success()?.body;
            {
                let seen = &mut self.state().seen;
                seen.items.clear();
                items.into_iter().for_each(|item| keep(&mut seen.items, item));
                let has_all = seen.delivered.iter().rev().any(|entry| newest["entries"][0]["cursor"] == entry.cursor);
                if (has_all && seen.pulled_items == seen.items && seen.pushed_items == seen.items)
                    || Instant::now() > deadline
                {
                    break;
                }
            }
            sleep(Duration::from_millis(100)).await;
        }
        let seen = std::mem::take(&mut self.state().seen);
        for path in &subscriptions {
            caller.write(Method::DELETE, path, &Value::Null).await?.success()?;
        }
        Ok(Some(seen))
    }
}

/// The items with the fields that the feed has: those of a plain list, and `sellable`.
async fn all_items(caller: &mut Caller) -> anyhow::Result<Vec<Value>> {
    const LIST: &str = "/v1/items?limit=1000&on_sale=any&read=linearizable";
    let mut page = caller.get(LIST).await?.success()?.body;
    ensure!(page["next"].is_null(), "there are more items than one page has");
    let with_stock = caller.get(&format!("{LIST}&stock=true")).await?.success()?.body;
    let mut items: Vec<Value> = serde_json::from_value(page["items"].take())?;
    for (at, item) in items.iter_mut().enumerate() {
        item["sellable"] = with_stock["items"][at]["sellable"].clone();
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_late_event_undoes_neither_a_change_nor_a_withdrawal() {
        let partner = Partner::start(1).await;
        let item = |number: Item, revision: u64| json!({"item_number": number, "revision": revision});
        let withdrawn = json!({"item_number": 2, "withdrawn": true});
        for event in [item(1, 90), item(1, 110), item(2, 95), withdrawn, item(1, 103), item(2, 103)] {
            partner.state().keep_pushed(event);
        }
        assert_eq!(partner.state().seen.pushed_items, [(1, item(1, 110))].into());
    }
}
