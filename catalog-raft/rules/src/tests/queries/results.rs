//! In seeded histories of the levels since 5, each combination of filters gives the result of a full scan, however far
//! the indexer has come, and whichever release has indexed the disk.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{
        Action, ChannelLine, Command, Data, Erasure, JournalEntry, JournalQuery, OrderDetails, OrderQuery, Outcome,
        ReadScope, SALES_STEP_MS,
    },
};

use super::{
    filters::{Combination, Filters, START_MS, combinations, journal_query, order_query, text_of},
    full_scan::{all_orders, entry_matches, order_matches},
};
use crate::{
    Level, MemoryStore,
    reports::{Bounds, Reports},
    rows::{RowWrite, Table},
    tests::{draws::Draws, released_hashes::actions::Actions},
};

const ENTRIES: u64 = 150;
const PERIODS: &[&str] = &["..40.5", "20.5..130", "100.."];
const LOCATIONS: &[&str] = &["main", "east", "west"];
const ITEMS: &[&str] = &["1", "2", "3", "4"];

const ORDER_FILTERS: &Filters = &[
    ("reference", &["0", "1"]),
    ("shipment_reference", &["parcel"]),
    ("customer", &["a", "b"]),
    ("channel", &["etsy", "till"]),
    ("unmatched", &["true"]),
    ("id_suffix", &["5120"]),
    ("item", ITEMS),
    ("state", &["placed", "partly-returned", "returned", "cancelled"]),
    ("fulfilment", &["unshipped", "partly-shipped", "shipped"]),
    ("location", LOCATIONS),
    ("ready", &["true", "false"]),
    ("quarters", PERIODS),
];

const JOURNAL_FILTERS: &Filters = &[
    ("item", ITEMS),
    ("kind", &["order", "shipment", "order,count", "return,cancel,price"]),
    ("location", LOCATIONS),
    ("channel", &["etsy", "till"]),
    ("quarters", PERIODS),
];

struct History {
    seed: u64,
    store: MemoryStore,
    actions: Actions,
    bounds: Bounds,
}

/// Whether releases up to 1.4.0 write this index row too.
fn is_written_by_older_releases(row: &RowWrite) -> bool {
    match row.table() {
        Table::Postings => row.key()[0] < 4 && row.key()[..2] != [0, 2],
        Table::Sales => row.key()[0] < 128,
        _ => true,
    }
}

impl History {
    fn new(seed: u64) -> Self {
        let mut actions = Actions::new(seed);
        let draws = &mut actions.draws;
        let level = Level::of(draws.pick(&[5, 7, 8, 9, 10, Level::NEWEST as u8])).unwrap();
        let page = draws.pick(&[1, 3_000, 1 << 20]);
        let bounds =
            Bounds { page, batch: draws.pick(&[300, 3_000]), tail: draws.pick(&[500, usize::MAX, usize::MAX]) };
        let mut history = Self { seed, store: MemoryStore::at_level(level), actions, bounds };
        let items = history.actions.first_items();
        history.apply(items);
        history.upgrade(level);
        history
    }

    fn upgrade(&mut self, level: Level) {
        self.store.level = level;
        let settings = self.actions.settings();
        self.apply(settings);
    }

    /// Adds what the drawn actions lack: references, channels, unmatched lines and erasures.
    fn next_action(&mut self) -> Action {
        let mut action = self.actions.next();
        let Actions { draws, orders, .. } = &mut self.actions;
        match &mut action {
            Action::Buy(purchase) => {
                purchase.reference = draws.one_in(2).then(|| draws.pick(&["0", "1"]).into());
                purchase.channel = draws.one_in(3).then(|| "till".into());
            }
            Action::Ship(shipment) => shipment.reference = draws.one_in(2).then(|| "parcel".into()),
            Action::ReportOrder(report) => {
                let mut unmatched = ChannelLine::new(1);
                unmatched.sku = Some("UNKNOWN".into());
                report.lines.extend(draws.one_in(3).then_some(unmatched));
                report.customer = Some(draws.pick(&["a", "b"]).into());
            }
            _ if !orders.is_empty() && draws.one_in(50) => {
                return Action::Erase(Erasure::new(vec![draws.pick(orders)]));
            }
            _ => {}
        }
        action
    }

    fn apply(&mut self, actions: Vec<Action>) {
        let applied = self.store.catalogue().applied();
        let level = self.store.level as u8;
        let command =
            |(n, action)| Command::new(CommandId(u128::from(applied) << 8 | n), KeyOrigin::Client, applied, action);
        let commands = Vec::from_iter((0..).zip(actions.into_iter().filter(|it| it.min_level() <= level)).map(command));
        // The clock goes back now and then, as after a change of the leader.
        let time_ms = START_MS + (applied + self.actions.draws.below(4)) * SALES_STEP_MS + applied % 2 * 600_000;
        let answers = self.store.apply(time_ms, commands.clone()).answers;
        for (command, answer) in commands.iter().zip(answers) {
            match answer.outcome {
                Outcome::Placed(details) | Outcome::Reported(details) => self.actions.orders.push(details.order.id),
                Outcome::Held(_) => self.actions.holds.push(command.id),
                _ => {}
            }
        }
    }

    fn reports(&self) -> Reports<'_> {
        let mut reports = self.store.reports();
        reports.bounds = self.bounds;
        reports
    }

    /// Indexes one batch, if there is one.
    fn index(&mut self, is_older_release: bool) -> bool {
        let Some(mut batch) = self.reports().next_batch().unwrap() else { return false };
        batch.rows.retain(|row| !is_older_release || is_written_by_older_releases(row));
        self.store.write_index(&batch);
        true
    }

    /// `None` if the query has to wait for the indexer.
    fn read(&self, scope: &ReadScope) -> Option<Data> {
        let (_, data) = self.reports().read(scope, self.store.catalogue().applied(), None).unwrap();
        (!matches!(data, Data::IndexNotReady { .. })).then_some(data)
    }

    fn orders(&self, mut query: OrderQuery) -> Option<Vec<OrderDetails>> {
        let mut all = Vec::new();
        loop {
            let Data::Orders { orders, more, resume } = self.read(&ReadScope::Orders(query.clone()))? else { panic!() };
            let after = resume.or(orders.last().map(|details| details.order.version));
            all.extend(orders);
            if !more {
                return Some(all);
            }
            assert_ne!(std::mem::replace(&mut query.after, after), after, "a page made no progress");
        }
    }

    fn entries(&self, mut query: JournalQuery) -> Option<Vec<JournalEntry>> {
        let mut all = Vec::new();
        loop {
            let Data::Journal(page) = self.read(&ReadScope::Journal(query.clone()))? else { panic!() };
            all.extend(page.entries);
            if !page.more {
                return Some(all);
            }
            assert_ne!(query.after.replace(page.next), Some(page.next), "a page made no progress");
        }
    }

    /// Compares the given queries with a full scan. Adds each filter of a query that has found something to `matched`.
    fn check(&mut self, orders: &[&Combination], journal: &[&Combination], matched: &mut BTreeSet<String>) {
        let mut draws = Draws(self.actions.draws.below(u64::MAX));
        let all = all_orders(&self.store);
        for combination in orders {
            let query = order_query(combination, 1 + draws.below(5) as u32, draws.one_in(2));
            let mut expected = Vec::from_iter(all.iter().filter(|it| order_matches(it, &query)).cloned());
            if query.newest_first {
                expected.reverse();
            }
            let Some(found) = self.orders(query.clone()) else {
                assert!(query.ready.is_none(), "a query of unshipped orders has waited for the indexer");
                continue;
            };
            assert_eq!(found, expected, "seed {}: {query:?}", self.seed);
            matched.extend(
                combination.chunks(1).filter(|_| !found.is_empty()).map(|it| format!("orders?{}", text_of(it))),
            );
        }
        let all = self.entries(JournalQuery::new(None, 1_000, false)).unwrap();
        for combination in journal {
            let query = journal_query(combination, 1 + draws.below(20) as u32, draws.one_in(2));
            let mut expected = Vec::from_iter(all.iter().filter(|it| entry_matches(it, &query)).cloned());
            if query.newest_first {
                expected.reverse();
            }
            let Some(found) = self.entries(query.clone()) else { continue };
            assert_eq!(found, expected, "seed {}: {query:?}", self.seed);
            matched.extend(
                combination.chunks(1).filter(|_| !found.is_empty()).map(|it| format!("journal?{}", text_of(it))),
            );
        }
    }
}

/// All combinations of one filter, and a share of the others that changes with `turn`.
fn share(combinations: &[Combination], turn: usize) -> Vec<&Combination> {
    let is_due =
        |at: usize, filters: usize| filters <= 1 || (at + turn).is_multiple_of(if filters == 2 { 5 } else { 41 });
    combinations.iter().enumerate().filter(|(at, it)| is_due(*at, it.len())).map(|(_, it)| it).collect()
}

#[test]
fn every_combination_of_filters_equals_a_full_scan() {
    let mut matched = BTreeSet::new();
    let mut turn = 0;
    for seed in 0..std::env::var("PROPTEST_CASES").map_or(30, |cases| cases.parse().unwrap()) {
        let mut history = History::new(seed);
        let orders = combinations(ORDER_FILTERS, 3, &mut history.actions.draws);
        let journal = combinations(JOURNAL_FILTERS, JOURNAL_FILTERS.len(), &mut history.actions.draws);
        let mut check = |history: &mut History| {
            turn += 1;
            history.check(&share(&orders, turn), &share(&journal, turn), &mut matched);
        };
        // Without any indexing during the history, the indexes are built as they are after a restore.
        let indexes_one_in = history.actions.draws.pick(&[2, 6, u64::MAX]);
        let mut is_older_release = false;
        for entry in 1..=ENTRIES {
            if entry == ENTRIES / 3 {
                let level = history.actions.draws.pick(&[history.store.level.max(Level::Seven), Level::NEWEST]);
                history.upgrade(level);
            }
            let actions = (0..history.actions.draws.below(5)).map(|_| history.next_action()).collect();
            history.apply(actions);
            is_older_release ^= history.actions.draws.one_in(30);
            if history.actions.draws.one_in(indexes_one_in) {
                history.index(is_older_release);
            }
            if entry % (ENTRIES / 3) == 0 {
                check(&mut history);
            }
        }
        while history.index(false) {
            if history.actions.draws.one_in(20) {
                check(&mut history);
            }
        }
        check(&mut history);
    }
    for (list, filters) in [("orders", ORDER_FILTERS), ("journal", JOURNAL_FILTERS)] {
        for (name, value) in filters.iter().flat_map(|(name, values)| values.iter().map(move |value| (name, value))) {
            assert!(matched.contains(&format!("{list}?{name}={value}")), "{list}?{name}={value} never found anything");
        }
    }
}

#[test]
fn remembered_queues_follow_every_change() {
    let mut divided_queues = 0;
    for seed in 0..std::env::var("PROPTEST_CASES").map_or(60, |cases| cases.parse().unwrap()) {
        let mut history = History::new(seed);
        history.upgrade(Level::NEWEST);
        let checks_one_in = history.actions.draws.pick(&[1, 1, 5]);
        for _ in 0..2 * ENTRIES {
            let actions = (0..history.actions.draws.below(3)).map(|_| history.next_action()).collect();
            history.apply(actions);
            if history.actions.draws.one_in(10) {
                history.index(false);
            }
            let is_divided = history.store.catalogue().shortages().shelves.values().any(|shelf| !shelf.is_empty);
            if is_divided && history.actions.draws.one_in(checks_one_in) {
                divided_queues += 1;
                let query = OrderQuery::new(None, 1_000, false);
                let expected = all_orders(&history.store).into_iter().filter(|it| order_matches(it, &query));
                assert_eq!(history.orders(query.clone()), Some(expected.collect()), "seed {seed}");
            }
        }
    }
    assert!(divided_queues > 100, "only {divided_queues} states had a shelf that was short but not empty");
}

#[test]
fn the_indexer_adds_the_rows_that_an_older_release_has_left_out() {
    let [upgraded, own] = [true, false].map(|is_older_release| {
        let mut history = History::new(0);
        history.bounds.batch = 300;
        history.upgrade(Level::NEWEST);
        for _ in 0..ENTRIES {
            let action = history.next_action();
            history.apply(vec![action]);
        }
        assert!(history.index(is_older_release) && history.index(is_older_release));
        while history.index(false) {}
        let rows = [Table::Postings, Table::Sales].map(|table| history.store.tables().scan(table, &[], false));
        Vec::from_iter(rows.into_iter().flatten().map(Result::unwrap))
    });
    assert!(upgraded == own, "the indexes differ");
}
