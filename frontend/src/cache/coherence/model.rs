//! Checks the rules of coherence with random schedules: writes, changes that arrive late, slow reads that overtake each
//! other, cuts and compactions of the stream, and late answers to a ReadIndex.
//!
//! The model keeps all versions of every item. So it knows the range of revisions in which an answer was true for
//! an item. This range must not end before any revision of the item that the front end had revealed when the read
//! began, or that was acknowledged elsewhere longer ago than the freshness bound. The same holds for
//! the selection of a page that is filtered by stock, which can change while no item does.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

use catalog_model::{
    Action, Answer, Change, Event, Item, ItemNumber, Line, Order, OrderLine, Outcome, Revision, Version,
    stock_events::StockEvent,
    v2::{self, ItemQuery},
};
use proptest::prelude::*;

use super::{Coherence, Decision, Micros};
use crate::cache::{
    entries::{Bounds, Cache, CacheKey},
    invalidation::{items_in, revealed_items, revealed_skus},
};

const ITEMS: ItemNumber = 3;
/// The one SKU, which moves between the items.
const SKU: &str = "A";
/// Which item has the SKU is tracked like one more item, with this number.
const OWNERSHIP: ItemNumber = 0;
/// So is which items are in stock.
const SELECTION: ItemNumber = ITEMS + 1;
const TOPICS: u64 = 2;
const BOUND: Micros = 10;

/// The state of an item from a revision on.
#[derive(Debug, Clone, PartialEq)]
struct State {
    topic: u64,
    /// The revision of the last change of title or topic.
    named: Revision,
}

#[derive(Debug, Clone)]
enum Step {
    /// A write of an item, here or elsewhere. `topic` changes its topic, `None` its stock. Acknowledged after `ack`
    /// more steps.
    Write {
        item: ItemNumber,
        topic: Option<u64>,
        here: bool,
        ack: usize,
    },
    /// The SKU is taken from its item elsewhere, or, if it is free, given to `item`.
    MoveSku {
        item: ItemNumber,
        here: bool,
        ack: usize,
    },
    /// A location begins or ceases to sell, by a write elsewhere. That has a stock event, and changes no item yet.
    SwitchLocation,
    /// A buy made here that is refused. Only the revision changes.
    Refused {
        item: ItemNumber,
    },
    Deliver {
        events: usize,
    },
    Read {
        key: CacheKey,
        served_after: usize,
        ahead: u64,
        done_after: usize,
        min_ahead: u64,
    },
    Cut,
    Live,
    Compact,
    AskIndex {
        answered_after: usize,
    },
    Wait {
        micros: Micros,
    },
}

/// A read that a replica has not answered yet.
#[derive(Debug)]
struct PendingRead {
    key: CacheKey,
    need: Revision,
    /// The step in which a replica reads it, and the step in which its answer arrives.
    serve_at: usize,
    done_at: usize,
    ahead: u64,
    read_at: Option<Revision>,
    /// For each read that waits for it: the least revision of each item.
    required: Vec<Vec<Revision>>,
}

/// An acknowledgement on its way to the front end.
struct Ack {
    at: usize,
    action: Action,
    answer: Answer,
    item: ItemNumber,
}

struct World {
    now: Micros,
    step: usize,
    /// For each item, its state after each change.
    versions: Vec<BTreeMap<Revision, State>>,
    /// The item that has the SKU from each revision on.
    owners: BTreeMap<Revision, Option<ItemNumber>>,
    events: Vec<Event>,
    /// The revisions that have a stock event.
    switches: BTreeSet<Revision>,
    last: Revision,
    /// The writes made elsewhere: when they were acknowledged, and their item.
    committed: BTreeMap<Revision, (Micros, ItemNumber)>,
    live: bool,
    delivered: usize,
    cache: Cache<Revision>,
    coherence: Coherence,
    pending_reads: Vec<PendingRead>,
    acks: Vec<Ack>,
    indexes: Vec<(usize, Micros, Revision)>,
    /// For each item, the highest revision at which an answer revealed it.
    revealed: Vec<Revision>,
    hits: usize,
    sku_hits: usize,
    selection_hits: usize,
}

impl World {
    fn new(tombstones: usize) -> Self {
        let first = State { topic: 0, named: 1 };
        let cache = Cache::new(Bounds { entries: 8, weight: 1000, tombstones }, 1);
        Self {
            now: 100,
            step: 0,
            versions: (0..=SELECTION).map(|_| BTreeMap::from([(1, first.clone())])).collect(),
            owners: BTreeMap::from([(0, Some(1))]),
            events: Vec::new(),
            switches: BTreeSet::new(),
            last: 1,
            committed: BTreeMap::new(),
            live: true,
            delivered: 0,
            cache,
            coherence: {
                let coherence = Coherence::new(BOUND);
                coherence.advance(1);
                coherence.raise_floor(1);
                coherence.prove(100, 1);
                coherence
            },
            pending_reads: Vec::new(),
            acks: Vec::new(),
            indexes: Vec::new(),
            revealed: vec![1; SELECTION as usize + 1],
            hits: 0,
            sku_hits: 0,
            selection_hits: 0,
        }
    }

    /// The range of revisions around `at` in which `key` shows `item` as it does at `at`.
    fn valid_range(&self, key: &CacheKey, item: ItemNumber, at: Revision) -> RangeInclusive<Revision> {
        let versions = &self.versions[item as usize];
        let portion = |state: &State, changed: Revision| match key {
            _ if item == SELECTION => Some(changed),
            CacheKey::Search(topic) => (**topic == *topic_name(state.topic)).then_some(state.named),
            CacheKey::Page(page) => {
                page.topic.as_ref().is_none_or(|topic| **topic == *topic_name(state.topic)).then_some(changed)
            }
            _ => Some(changed),
        };
        let mut ranges: Vec<(Option<Revision>, Revision)> = Vec::new();
        for (&changed, state) in versions {
            let shown = portion(state, changed);
            if ranges.last().is_none_or(|(last, _)| *last != shown) {
                ranges.push((shown, changed));
            }
        }
        let next = ranges.iter().position(|(_, from)| *from > at).unwrap_or(ranges.len());
        let end = ranges.get(next).map_or(Revision::MAX, |(_, from)| from - 1);
        ranges[next - 1].1..=end
    }

    fn run(&mut self, step: &Step) {
        match step {
            Step::Write { item, topic, here, ack } => self.write(*item, *topic, *here, *ack),
            Step::MoveSku { item, here, ack } => self.move_sku(*item, *here, *ack),
            Step::SwitchLocation => self.switch_location(),
            Step::Refused { item } => self.refuse(*item),
            Step::Deliver { events } => (0..*events).for_each(|_| self.deliver()),
            Step::Read { key, served_after, ahead, done_after, min_ahead } => {
                let min = if *min_ahead == 0 { 0 } else { self.last.saturating_sub(*min_ahead) };
                self.read(key.clone(), *served_after, *ahead, *done_after, min);
            }
            Step::Cut => self.live = false,
            Step::Live => self.live = true,
            Step::Compact => self.compact(),
            Step::AskIndex { answered_after } => {
                self.indexes.push((self.step + answered_after, self.now, self.last));
            }
            Step::Wait { micros } => self.now += micros,
        }
        self.step += 1;
        self.deliver_answers();
    }

    fn write(&mut self, item: ItemNumber, topic: Option<u64>, here: bool, ack: usize) {
        self.last += 1;
        let at = self.last;
        let versions = &mut self.versions[item as usize];
        let before = versions.values().next_back().expect("it has a first state").clone();
        let state = match topic {
            Some(topic) => State { topic, named: at },
            None => before.clone(),
        };
        versions.insert(at, state.clone());
        let old_topic = (state.topic != before.topic).then(|| topic_name(before.topic));
        let row = row(item, state.topic, at);
        self.events.push(Event { revision: at, changes: vec![Change::Put { item: row.clone(), old_topic }] });
        if !here {
            self.committed.insert(at, (self.now, item));
            return;
        }
        let (action, outcome) = match topic {
            Some(topic) => (change_topic(item, topic), Outcome::Changed(row)),
            None => (buy(item), Outcome::Placed(order(item, at).into())),
        };
        let answer = Answer { version: Version { revision: at, n: 0 }, outcome };
        self.acks.push(Ack { at: self.step + ack, action, answer, item });
    }

    fn move_sku(&mut self, item: ItemNumber, here: bool, ack: usize) {
        let owner = self.owner_at(self.last);
        self.write(owner.unwrap_or(item), Some(0), here && owner.is_none(), ack);
        self.owners.insert(self.last, owner.is_none().then_some(item));
        self.versions[OWNERSHIP as usize].insert(self.last, State { topic: 0, named: self.last });
    }

    fn switch_location(&mut self) {
        self.last += 1;
        self.versions[SELECTION as usize].insert(self.last, State { topic: 0, named: self.last });
        self.events.push(Event { revision: self.last, changes: Vec::new() });
        self.switches.insert(self.last);
        self.committed.insert(self.last, (self.now, SELECTION));
    }

    fn owner_at(&self, revision: Revision) -> Option<ItemNumber> {
        *self.owners.range(..=revision).next_back()?.1
    }

    /// The items that `key` shows at a revision. That nothing has the SKU says something about every item.
    fn shown_items(&self, key: &CacheKey, at: Revision) -> Vec<ItemNumber> {
        match key {
            CacheKey::Lookup(n) | CacheKey::Quantity(n) | CacheKey::V1Item(n) | CacheKey::WaitingList(n) => vec![*n],
            CacheKey::Stock(_) => unreachable!("the model reads no stock"),
            CacheKey::Page(page) if page.in_stock => (1..=SELECTION).collect(),
            CacheKey::List | CacheKey::Search(_) | CacheKey::Page(_) => (1..=ITEMS).collect(),
            CacheKey::Sku(_) | CacheKey::Skus(_) => {
                self.owner_at(at).map_or_else(|| (0..=ITEMS).collect(), |owner| vec![OWNERSHIP, owner])
            }
        }
    }

    fn refuse(&mut self, item: ItemNumber) {
        self.last += 1;
        let outcome = Outcome::OutOfStock { item_number: item, wanted: 1, left: 0 };
        self.events.push(Event { revision: self.last, changes: Vec::new() });
        let answer = Answer { version: Version { revision: self.last, n: 0 }, outcome };
        self.acks.push(Ack { at: self.step, action: buy(item), answer, item });
    }

    fn deliver(&mut self) {
        let Some(event) = self.events.get(self.delivered).filter(|_| self.live) else { return };
        let stock_event = self.switches.get(&event.revision).copied().map(StockEvent::of_all);
        self.cache.apply_stock(stock_event.as_slice());
        self.cache.apply(std::slice::from_ref(event), event.revision);
        self.coherence.advance(event.revision);
        self.delivered += 1;
    }

    /// The changes up to now are lost. The cache is dropped, and the stream continues from now.
    fn compact(&mut self) {
        self.cache.clear(self.last);
        self.delivered = self.events.len();
        self.coherence.advance(self.last);
    }

    fn read(&mut self, key: CacheKey, served_after: usize, ahead: u64, done_after: usize, min: Revision) {
        let required = (0..=SELECTION).map(|item| self.required(item).max(min)).collect::<Vec<_>>();
        let mut need = self.coherence.need(min);
        match self.coherence.decide(self.now, min) {
            Decision::Cache => {
                if let Some(read_at) = self.cache.get(&key) {
                    self.hits += 1;
                    self.sku_hits += usize::from(matches!(key, CacheKey::Sku(_)));
                    self.selection_hits += usize::from(matches!(&key, CacheKey::Page(page) if page.in_stock));
                    if let CacheKey::Page(_) | CacheKey::Sku(_) = key {
                        // A page is sent with the position as its revision, so it must be true there.
                        let position = self.coherence.position();
                        self.answered(&key, read_at, &[position; SELECTION as usize + 1]);
                        self.shown_items(&key, read_at).into_iter().for_each(|item| self.reveal(item, position));
                    }
                    return self.answered(&key, read_at, &required);
                }
            }
            Decision::Replica => {}
            Decision::Linearizable => need = need.max(self.last),
        }
        let under_way = self.pending_reads.iter_mut().find(|r| r.key == key && r.need >= need && r.done_at > self.step);
        if let Some(reading) = under_way {
            return reading.required.push(required);
        }
        let serve_at = self.step + served_after;
        let done_at = serve_at + done_after;
        self.pending_reads.push(PendingRead {
            key,
            need,
            serve_at,
            done_at,
            ahead,
            read_at: None,
            required: vec![required],
        });
    }

    /// The least revision that an answer about `item` must be valid at, for a read that begins now.
    fn required(&self, item: ItemNumber) -> Revision {
        let since = self.now - BOUND;
        let elsewhere = self.committed.iter().filter(|(_, (when, of))| *of == item && *when < since);
        elsewhere.map(|(at, _)| *at).max().unwrap_or(1).max(self.revealed[item as usize])
    }

    fn answered(&mut self, key: &CacheKey, read_at: Revision, required: &[Revision]) {
        for item in self.shown_items(key, read_at) {
            let range = self.valid_range(key, item, read_at);
            assert!(
                *range.end() >= required[item as usize],
                "{key:?} answered from {read_at}: of item {item} true during {range:?}, required {}",
                required[item as usize],
            );
            self.reveal(item, read_at);
        }
    }

    fn deliver_answers(&mut self) {
        for (_, asked, index) in self.indexes.iter().filter(|(at, ..)| *at <= self.step) {
            self.coherence.prove(*asked, *index);
        }
        let step = self.step;
        let position = self.coherence.position();
        // Like the real prober, keep an answer until the position has reached it.
        self.indexes.retain(|(at, _, index)| *at > step || *index > position);
        for ack in std::mem::take(&mut self.acks) {
            if ack.at > self.step {
                self.acks.push(ack);
                continue;
            }
            let at = ack.answer.version.revision;
            self.cache
                .answer(&revealed_items(items_in(&ack.action.clone().into()), &ack.answer.outcome.clone().into()), at);
            self.coherence.raise_floor(at);
            self.reveal(ack.item, at);
            if self.owner_at(at) == Some(ack.item)
                && let Some(outcome) = with_sku(ack.answer.outcome, ack.item)
            {
                self.cache.answer_skus(&revealed_skus(Vec::new(), &outcome), at);
                self.reveal(OWNERSHIP, at);
            }
        }
        for mut reading in std::mem::take(&mut self.pending_reads) {
            if reading.read_at.is_none() && reading.serve_at <= self.step {
                // Any replica that has reached the needed revision may answer, however far ahead it is.
                reading.read_at = Some((reading.need + reading.ahead).min(self.last));
            }
            match reading.read_at.filter(|_| reading.done_at <= self.step) {
                Some(at) if self.can_answer(at) => self.finish(&reading, at),
                _ => self.pending_reads.push(reading),
            }
        }
    }

    /// Whether an answer that was read at `at` may be sent now.
    fn can_answer(&self, at: Revision) -> bool {
        self.coherence.position() >= at || !self.live
    }

    fn finish(&mut self, reading: &PendingRead, at: Revision) {
        if self.coherence.position() >= at {
            self.cache.fill_with_owners(reading.key.clone(), self.owner_at(at).map(|item| [item].into()), at, 1, at);
        } else {
            self.coherence.answer_beyond(at);
        }
        self.coherence.raise_floor(at);
        for required in &reading.required {
            self.answered(&reading.key, at, required);
        }
    }

    fn reveal(&mut self, item: ItemNumber, at: Revision) {
        let revealed = &mut self.revealed[item as usize];
        *revealed = (*revealed).max(at);
    }
}

/// The outcome for an item that has the SKU, if it shows that.
fn with_sku(outcome: Outcome, item: ItemNumber) -> Option<v2::Outcome> {
    let mut outcome = outcome.into();
    match &mut outcome {
        v2::Outcome::Changed(details) => {
            std::sync::Arc::make_mut(details.profile.get_or_insert_default()).sku = Some(SKU.into())
        }
        v2::Outcome::Placed(order) => order.skus.push((item, SKU.into())),
        _ => return None,
    }
    Some(outcome)
}

fn topic_name(topic: u64) -> std::sync::Arc<str> {
    format!("topic {topic}").into()
}

fn row(item_number: ItemNumber, topic: u64, revision: Revision) -> Item {
    let version = Version { revision, n: 0 };
    Item { item_number, title: "t".into(), topic: topic_name(topic), cost: 1, quantity: 1, version }
}

fn order(item_number: ItemNumber, revision: Revision) -> Order {
    let lines = vec![OrderLine { item_number, title: "t".into(), quantity: 1, unit_cost: 1 }];
    Order { id: Default::default(), version: Version { revision, n: 0 }, time_ms: 0, lines }
}

fn buy(item_number: ItemNumber) -> Action {
    Action::PlaceOrder { lines: vec![Line { item_number, quantity: 1 }] }
}

fn change_topic(item_number: ItemNumber, topic: u64) -> Action {
    let topic = Some(topic_name(topic));
    Action::ChangeItem { item_number, title: None, topic, cost: None, add_quantity: None, if_match: None }
}

fn key() -> impl Strategy<Value = CacheKey> {
    prop_oneof![
        3 => (1..=ITEMS).prop_map(CacheKey::Lookup),
        1 => (1..=ITEMS).prop_map(CacheKey::Quantity),
        2 => Just(CacheKey::List),
        4 => Just(CacheKey::Sku(SKU.into())),
        2 => (0..TOPICS).prop_map(|topic| CacheKey::Search(topic_name(topic))),
        6 => (proptest::option::of(0..TOPICS), any::<bool>()).prop_map(|(topic, in_stock)| {
            let topic = topic.map(|topic| topic_name(topic).to_string());
            let mut query = ItemQuery::new(topic, None, None, Some(10));
            query.in_stock = in_stock;
            CacheKey::Page(query.into())
        }),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let write = (1..=ITEMS, proptest::option::of(0..TOPICS), any::<bool>(), 0..6usize);
    let read = (key(), 0..4usize, 0..4u64, 0..8usize, prop_oneof![4 => Just(0), 1 => 1..4u64]);
    prop_oneof![
        6 => write.prop_map(|(item, topic, here, ack)| Step::Write { item, topic, here, ack }),
        1 => (1..=ITEMS).prop_map(|item| Step::Refused { item }),
        6 => (1..3usize).prop_map(|events| Step::Deliver { events }),
        12 => read.prop_map(|(key, served_after, ahead, done_after, min_ahead)| {
            Step::Read { key, served_after, ahead, done_after, min_ahead }
        }),
        3 => (1..=ITEMS, any::<bool>(), 0..3usize).prop_map(|(item, here, ack)| Step::MoveSku { item, here, ack }),
        1 => Just(Step::SwitchLocation),
        1 => Just(Step::Cut),
        2 => Just(Step::Live),
        1 => Just(Step::Compact),
        4 => (0..4usize).prop_map(|answered_after| Step::AskIndex { answered_after }),
        3 => (1..6u64).prop_map(|micros| Step::Wait { micros }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, ..ProptestConfig::default() })]

    #[test]
    fn no_answer_is_older_than_it_may_be(steps in proptest::collection::vec(step(), 1..80), tombstones in 1..4usize) {
        let mut world = World::new(tombstones);
        for step in &steps {
            world.run(step);
        }
    }
}

#[test]
fn the_model_reaches_hits() {
    use proptest::{strategy::ValueTree, test_runner::TestRunner};
    let mut runner = TestRunner::deterministic();
    let steps = proptest::collection::vec(step(), 8000).new_tree(&mut runner).expect("a strategy without filters");
    let mut world = World::new(2);
    steps.current().iter().for_each(|step| world.run(step));
    assert!(world.hits > 50, "only {} hits: the model does not test the cache", world.hits);
    assert!(world.sku_hits > 10, "only {} hits of lookups by SKU", world.sku_hits);
    assert!(world.selection_hits > 3, "only {} hits of pages that are filtered by stock", world.selection_hits);
}
