//! The stock of each past time is what the store showed then, and the discounts of each period are those that its
//! orders got, however far the indexer has come.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    CommandId, KeyOrigin, OrderId,
    v2::{
        Action, Command, Data, Erasure, OrderDetails, Outcome, PastShelf, PastStockQuery, ReadScope, SALES_STEP_MS,
        Sales, SalesQuery,
    },
};

use super::{answers::answer_mostly, released_hashes::actions::Actions, retention::erase_after};
use crate::{
    Level, MemoryStore,
    reports::{Bounds, LaterChanges, Reports},
    retention::DAY_MS,
};

const ENTRIES: u64 = 60;
/// A quarter hour in 2023, because erasure by age distrusts dates before 2020.
const START_MS: u64 = 1_888_889 * SALES_STEP_MS;

fn time_of(index: u64) -> u64 {
    START_MS + index * SALES_STEP_MS
}

/// The units on the shelf, the committed units and the price, by item and location.
type Shelves = BTreeMap<(u64, String), (u64, u64, Option<u64>)>;

/// What readers of the items' stock saw at one time.
#[derive(Default)]
struct Shown {
    shelves: Shelves,
    untracked: BTreeSet<u64>,
    withdrawn: BTreeSet<u64>,
}

/// A store in which log entry `n` lies on the very start of the `n`-th quarter hour after [`START_MS`].
struct Trade {
    store: MemoryStore,
    actions: Actions,
    bounds: Bounds,
    upgraded_at: u64,
    /// What was shown before each entry.
    shown: BTreeMap<u64, Shown>,
    /// The discounts that count at each entry.
    discounts: BTreeMap<u64, i128>,
    /// The latest version of each order, with the entry that placed it.
    orders: BTreeMap<OrderId, (u64, OrderDetails)>,
    /// The channel orders of which some version has sold something.
    have_sold: BTreeSet<OrderId>,
}

impl Trade {
    fn new(seed: u64) -> Self {
        Self::upgraded_at(seed, if seed / 4 % 2 == 1 { 1 } else { 30 })
    }

    fn upgraded_at(seed: u64, upgraded_at: u64) -> Self {
        let mut actions = Actions::new(seed);
        let mut trade = Self {
            store: MemoryStore::at_level([Level::Eight, Level::Nine, Level::Ten][seed as usize % 3]),
            upgraded_at,
            bounds: Bounds { page: actions.draws.pick(&[1, 900, 1 << 20]), batch: 600, tail: usize::MAX },
            actions,
            shown: BTreeMap::new(),
            discounts: BTreeMap::new(),
            orders: BTreeMap::new(),
            have_sold: BTreeSet::new(),
        };
        (0..ENTRIES).for_each(|_| trade.step());
        trade
    }

    fn reports(&self) -> Reports<'_> {
        let mut reports = self.store.reports();
        reports.bounds = self.bounds;
        reports
    }

    fn index(&mut self) -> bool {
        let batch = self.reports().next_batch().unwrap();
        batch.inspect(|batch| self.store.write_index(batch)).is_some()
    }

    fn step(&mut self) {
        let index = self.store.catalogue().applied() + 1;
        self.shown.insert(index, self.show());
        if index == self.upgraded_at {
            self.store.level = Level::NEWEST;
        }
        let actions = &mut self.actions;
        let mut drawn = match index {
            1 => actions.first_items(),
            2 => actions.settings(),
            _ => (0..actions.draws.below(4)).map(|_| actions.next()).collect(),
        };
        for action in &mut drawn {
            let discount = actions.draws.pick(&[None, Some(1), Some(7)]).filter(|_| self.store.level >= Level::Ten);
            match action {
                Action::ReportOrder(report) => {
                    report.discount = discount;
                    report.customer = Some("ada".into());
                }
                Action::Buy(purchase) => purchase.discount = discount,
                _ => {}
            }
            if self.store.level >= Level::Twelve {
                answer_mostly(action, &mut actions.draws);
            }
        }
        let command =
            |(n, action)| Command::new(CommandId(u128::from(index) << 8 | n), KeyOrigin::Made, index - 1, action);
        for answer in self.store.apply(time_of(index), (0..).zip(drawn).map(command).collect()).answers {
            match answer.outcome {
                Outcome::Placed(details) | Outcome::Reported(details) => self.note_order(index, details),
                Outcome::Held(hold) => self.actions.holds.push(hold.id),
                _ => {}
            }
        }
        if self.actions.draws.one_in(4) {
            self.index();
        }
    }

    fn note_order(&mut self, index: u64, now: OrderDetails) {
        let discount = |order: &OrderDetails| i128::from(order.basket().map_or(0, |basket| basket.discount()));
        let id = now.order.id;
        let (counts_at, change) = match self.orders.get(&id) {
            None => (index, discount(&now)),
            Some((placed_at, before)) if index < self.upgraded_at => (*placed_at, discount(&now) - discount(before)),
            Some(_) if now.reported.is_none() || (now.cancelled && self.have_sold.contains(&id)) => (index, 0),
            Some((_, before)) if before.cancelled => (index, discount(&now)),
            Some((_, before)) => (index, discount(&now) - discount(before)),
        };
        *self.discounts.entry(counts_at).or_default() += change;
        if now.reported.as_ref().is_some_and(|order| order.lines.iter().any(|line| line.item.is_some())) {
            self.have_sold.insert(id);
        }
        self.actions.orders.push(id);
        let placed_at = self.orders.get(&id).map_or(index, |(placed_at, _)| *placed_at);
        self.orders.insert(id, (placed_at, now));
    }

    fn show(&self) -> Shown {
        let catalogue = self.store.catalogue();
        let mut shown = Shown::default();
        for item in catalogue.view.numbers_above(0).filter(|item| !catalogue.view.is_kit(*item)) {
            let Some(live) = catalogue.view.item(item) else {
                shown.withdrawn.insert(item);
                continue;
            };
            if !catalogue.view.is_tracked(item) {
                shown.untracked.insert(item);
            }
            for stock in catalogue.selling.stock_everywhere(&catalogue.view, item) {
                if stock.on_shelf() > 0 || stock.committed > 0 {
                    let figures = (stock.on_shelf(), stock.committed, Some(live.cost));
                    shown.shelves.insert((item, stock.location.to_string()), figures);
                }
            }
        }
        shown
    }

    /// Reads all pages of the stock before entry `index`, and whether they are estimates. `between` runs after each
    /// step.
    fn past_stock(&mut self, index: u64, mut between: impl FnMut(&mut Self)) -> (Vec<PastShelf>, bool) {
        let mut query = PastStockQuery::new(time_of(index), 0, self.actions.draws.pick(&[1, 3, 1000]));
        let mut changes = LaterChanges::new(query.time_ms);
        let mut shelves = Vec::new();
        loop {
            let present = self.store.catalogue().present_shelves(query.after);
            let read = self.reports().past_stock(&query, &present, &mut changes).unwrap();
            let Some((_, Data::PastStock(page))) = read else { panic!("{read:?}") };
            assert!(page.percent == 100 || (page.shelves.is_empty() && page.next == Some(query.after)));
            shelves.extend(page.shelves);
            let Some(next) = page.next else { return (shelves, page.is_estimate) };
            query.after = next;
            between(self);
        }
    }

    fn sales(&self, whole_kits: bool) -> Sales {
        let mut query = SalesQuery::new((1..=ENTRIES + 1).map(time_of).collect());
        query.item_limit = 100;
        query.whole_kits = whole_kits;
        let (_, Data::Sales(sales)) = self.reports().read(&ReadScope::Sales(query), 0, None).unwrap() else { panic!() };
        sales
    }

    /// The stock at several past times, and the sales with their discounts.
    fn month_end(&mut self) -> ([Vec<PastShelf>; 3], Sales) {
        ([10, 35, 50].map(|index| self.past_stock(index, |_| {}).0), self.sales(false))
    }
}

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("PROPTEST_CASES").map_or(150, |cases| cases.parse().unwrap())
}

fn figures<'a>(shelves: impl IntoIterator<Item = &'a PastShelf>) -> Shelves {
    let figure =
        |it: &PastShelf| ((it.item_number, it.location.to_string()), (it.on_shelf, it.committed, it.unit_cost));
    shelves.into_iter().map(figure).collect()
}

#[test]
fn the_stock_of_each_past_time_is_what_the_store_showed_then() {
    let mut compared = 0;
    for seed in seeds() {
        let mut trade = Trade::new(seed);
        for index in (1..=ENTRIES).filter(|index| index % 4 == seed % 4) {
            let mut steps = 0..3;
            let (shelves, is_estimate) = trade.past_stock(index, |trade| {
                steps.next().inspect(|_| trade.step());
            });
            let at = format!("seed {seed}, before entry {index}");
            assert_eq!(is_estimate, index <= trade.upgraded_at && trade.upgraded_at > 1, "{at}");
            if is_estimate {
                continue;
            }
            let shown = &trade.shown[&index];
            let marked = BTreeSet::from_iter(shelves.iter().filter(|it| it.untracked).map(|it| it.item_number));
            let is_kit = |item: &u64| trade.store.catalogue().view.is_kit(*item);
            assert!(shown.untracked.iter().all(|item| marked.contains(item) || is_kit(item)), "{at}");
            assert!(shelves.iter().all(|shelf| shelf.title.is_some() && shelf.unit_cost.is_some()), "{at}");

            let is_comparable = |item: &u64| !shown.untracked.contains(item) && !shown.withdrawn.contains(item);
            let mut found = figures(shelves.iter().filter(|shelf| is_comparable(&shelf.item_number)));
            found.retain(|(item, _), (on_shelf, committed, _)| *on_shelf + *committed > 0 || !marked.contains(item));
            let mut expected = shown.shelves.clone();
            expected.retain(|(item, _), _| is_comparable(item));
            assert_eq!(found, expected, "{at}");
            compared += expected.len();

            let mut withdrawn = shelves.iter().filter(|shelf| shown.withdrawn.contains(&shelf.item_number));
            assert!(withdrawn.all(|shelf| shelf.committed > 0 && shelf.on_shelf <= shelf.committed), "{at}");
        }
    }
    assert!(compared > 1_000, "{compared}");
}

#[test]
fn estimates_from_level_nine_on_are_right_for_nearly_all_shelves_of_tracked_items() {
    let mut right = 0;
    let mut all = 0;
    for seed in seeds().filter(|seed| seed % 3 > 0) {
        let mut trade = Trade::new(seed);
        let doubtful = trade.shown.values().flat_map(|shown| shown.untracked.iter().chain(&shown.withdrawn));
        let doubtful = BTreeSet::from_iter(doubtful.copied());
        for index in 3..trade.upgraded_at {
            let found = figures(&trade.past_stock(index, |_| {}).0);
            for (key, shelf) in trade.shown[&index].shelves.iter().filter(|((item, _), _)| !doubtful.contains(item)) {
                right += usize::from(found.get(key) == Some(shelf));
                all += 1;
            }
        }
    }
    assert!(all > 500 && right * 100 >= all * 95, "{right} of {all}");
}

#[test]
fn sums_that_are_ahead_of_the_shelves_are_not_used() {
    let mut trade = Trade::new(1);
    let query = PastStockQuery::new(time_of(1), 0, 1000);
    let older = trade.store.catalogue().present_shelves(0);
    trade.step();
    trade.bounds = Bounds::default();
    let mut changes = LaterChanges::new(query.time_ms);
    let newer = trade.store.catalogue().present_shelves(0);
    assert!(trade.reports().past_stock(&query, &newer, &mut changes).unwrap().is_some());
    assert!(trade.reports().past_stock(&query, &older, &mut changes).unwrap().is_none());
}

#[test]
fn each_period_has_the_discounts_of_its_orders_and_of_their_later_versions() {
    let mut lowered = 0;
    for seed in seeds() {
        let mut trade = Trade::new(seed);
        let expected = Vec::from_iter((1..=ENTRIES).map(|index| trade.discounts.get(&index).copied().unwrap_or(0)));
        lowered += expected.iter().filter(|amount| **amount < 0).count();
        let sum: i128 = expected.iter().sum();
        loop {
            for whole_kits in [false, true] {
                let mut sales = trade.sales(whole_kits);
                assert!(sales.discounts_known);
                sales.discounted.resize(expected.len(), 0);
                assert_eq!(sales.discounted, expected, "seed {seed}");
                assert_eq!(sales.items.iter().map(|item| item.discounted).sum::<i128>(), sum, "seed {seed}");
            }
            if !trade.index() {
                break;
            }
        }
    }
    assert!(lowered > 10, "{lowered}");
}

#[test]
fn erasure_changes_neither_past_stock_nor_sales() {
    let mut erased = [0; 2];
    for seed in seeds().take(24) {
        let mut trade = Trade::new(seed);
        let before = trade.month_end();
        let time_ms = time_of(ENTRIES + 1) + 2 * DAY_MS;
        let is_by_age = seed % 2 == 1;
        let action = match is_by_age {
            true => erase_after(Some(1)),
            false => Action::Erase(Erasure::new(trade.orders.keys().copied().collect())),
        };
        let command = Command::new(CommandId(1), KeyOrigin::Made, ENTRIES, action);
        let mut entries = vec![trade.store.apply(time_ms, vec![command])];
        entries.extend(trade.store.erase_aged(time_ms));
        erased[usize::from(is_by_age)] += entries.iter().map(|entry| entry.erased.len()).sum::<usize>();
        assert_eq!(trade.month_end(), before, "seed {seed}");
        while trade.index() {}
        assert_eq!(trade.month_end(), before, "seed {seed}, indexed");
    }
    assert!(erased.iter().all(|orders| *orders > 10), "{erased:?}");
}

#[test]
fn after_an_upgrade_a_report_waits_for_the_older_discounts() {
    let mut trade = Trade::upgraded_at(2, ENTRIES + 1);
    while trade.index() {}
    assert!(trade.sales(false).discounted.is_empty());

    trade.step();
    trade.bounds.tail = 1;
    let scope = ReadScope::Sales(SalesQuery::new(vec![0, SALES_STEP_MS]));
    let read = |trade: &Trade| trade.reports().read(&scope, 0, None).unwrap().1;
    assert!(matches!(read(&trade), Data::IndexNotReady { .. }));
    while trade.index() {}
    assert!(trade.sales(false).discounted.iter().any(|amount| *amount > 0));
}
