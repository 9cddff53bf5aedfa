//! Journal pages, order filters and sales equal a full scan, however far the indexer has come.

mod history;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use catalog_model::{
    Version,
    v2::{
        Action, Cursor, Data, EntryKind, JournalEntry, JournalQuery, NewItem, OrderDetails, OrderQuery, OrderState,
        ReadScope, SALES_STEP_MS, SalesQuery, Totals, Withdrawal,
    },
};
use proptest::{collection::vec, option, prelude::*, sample, test_runner::RngSeed};

use self::history::{CURRENCIES, CUSTOMERS, History, ITEMS, Step, steps, times};
use crate::{
    Level,
    reports::{Bounds, check_sales_query},
    rows::Table,
    tests::shop,
};

/// All pages, and their number.
fn all_orders(history: &History, mut query: OrderQuery) -> (Vec<OrderDetails>, usize) {
    let mut all = Vec::new();
    for pages in 1..1000 {
        let Data::Orders { orders, more, resume } = history.read(ReadScope::Orders(query.clone())) else { panic!() };
        assert!(orders.len() <= query.limit as usize);
        query.after = resume.or(orders.last().map(|details| details.order.version));
        all.extend(orders);
        if !more {
            return (all, pages);
        }
    }
    panic!("the pages of {query:?} do not end");
}

/// All pages, their number, and the last `next`.
fn all_entries(history: &History, mut query: JournalQuery) -> (Vec<JournalEntry>, usize, Cursor) {
    let mut all = Vec::new();
    for pages in 1..1000 {
        let Data::Journal(page) = history.read(ReadScope::Journal(query.clone())) else { panic!("{query:?}") };
        assert!(page.entries.len() <= query.limit as usize);
        query.after = Some(page.next);
        all.extend(page.entries);
        if !page.more {
            return (all, pages, page.next);
        }
    }
    panic!("the pages of {query:?} do not end");
}

prop_compose! {
    fn histories()(before in steps(0..25), since in steps(1..60), page in sample::select(&[1, 900, 1 << 20][..]), batch in 1..900_usize, level in sample::select(&[Level::Six, Level::Seven, Level::Seven][..])) -> History {
        let mut history = History::new(Level::Five, Bounds { page, batch, tail: usize::MAX });
        history.run(&before);
        history.upgrade(level);
        history.run(&since);
        history
    }
}

prop_compose! {
    fn order_queries()(
        (limit, newest_first) in (1..6_u32, any::<bool>()),
        customer in option::weighted(0.3, sample::select(CUSTOMERS)),
        item in option::weighted(0.3, sample::select(ITEMS)),
        state in option::weighted(0.4, sample::select(STATES)),
        (from_ms, to_ms) in (option::weighted(0.3, times()), option::weighted(0.3, times())),
    ) -> OrderQuery {
        let mut query = OrderQuery::new(None, limit, newest_first);
        (query.customer, query.item, query.state) = (customer.map(Into::into), item, state);
        (query.from_ms, query.to_ms) = (from_ms, to_ms);
        query
    }
}

const STATES: &[OrderState] =
    &[OrderState::Placed, OrderState::PartlyReturned, OrderState::Returned, OrderState::Cancelled];

prop_compose! {
    fn journal_queries()(
        (limit, newest_first) in (1..6_u32, any::<bool>()),
        item in option::of(sample::select(ITEMS)),
        kinds in vec(sample::select(EntryKind::ALL), 0..4),
        (from_ms, to_ms) in (option::weighted(0.3, times()), option::weighted(0.3, times())),
    ) -> JournalQuery {
        let mut query = JournalQuery::new(None, limit, newest_first);
        (query.item, query.kinds, query.from_ms, query.to_ms) = (item, kinds, from_ms, to_ms);
        query
    }
}

fn check_orders(history: &History, query: &OrderQuery) {
    let mut expected = history.orders();
    expected.retain(|details| {
        (query.customer.is_none() || details.buyer.customer.as_deref() == query.customer.as_deref())
            && query.item.is_none_or(|item| details.order.lines.iter().any(|line| line.item_number == item))
            && query.state.is_none_or(|state| details.state() == state)
            && (query.from_ms.unwrap_or(0)..query.to_ms.unwrap_or(u64::MAX)).contains(&details.order.time_ms)
    });
    if query.newest_first {
        expected.reverse();
    }
    assert_eq!(all_orders(history, query.clone()).0, expected, "{query:?}");
}

/// The whole journal, checked against the rows and the stock.
fn checked_journal(history: &History) -> Vec<JournalEntry> {
    let (all, ..) = all_entries(history, JournalQuery::new(None, 1000, false));
    assert_eq!(all.iter().map(|entry| (entry.cursor, entry.kind)).collect::<Vec<_>>(), history.entries());
    for &item in ITEMS {
        let lines = all.iter().flat_map(|entry| &entry.lines).filter(|line| line.item_number == item);
        let on_hand = history.store.catalogue().stock(item).map_or(0, |stock| stock.available + stock.held);
        assert_eq!(lines.map(|line| line.on_hand_change).sum::<i64>(), on_hand.cast_signed(), "item {item}");
    }
    assert!(all.iter().all(|entry| entry.by.is_none() == (entry.kind == EntryKind::Opening)));
    for (entry, order) in all.iter().filter_map(|entry| Some((entry, entry.order?))) {
        assert_eq!(entry.currency.as_deref(), history.currency_of(order));
    }
    all
}

fn check_journal(history: &History, all: &[JournalEntry], query: &JournalQuery) {
    let mut expected = all.to_vec();
    expected.retain(|entry| {
        (query.kinds.is_empty() || query.kinds.contains(&entry.kind))
            && (query.from_ms.unwrap_or(0)..query.to_ms.unwrap_or(u64::MAX)).contains(&entry.time_ms)
            && query.item.is_none_or(|item| entry.lines.iter().any(|line| line.item_number == item))
    });
    let (found, _, next) = all_entries(history, query.clone());
    if query.newest_first {
        expected.reverse();
    } else {
        assert_eq!(next, all.last().map_or(Cursor::START, |entry| entry.cursor));
    }
    assert_eq!(found, expected, "{query:?}");
}

fn check_gone_cursors(history: &History, all: &[JournalEntry]) {
    let is_marked = history.store.level >= Level::Seven;
    let resume = |cursor| match history.read(ReadScope::Journal(JournalQuery::new(Some(cursor), 1, false))) {
        Data::CursorGone { resume_after } => resume_after,
        _ => cursor,
    };
    for &JournalEntry { cursor: Cursor { version, step }, .. } in all {
        let later = Version { revision: version.revision + 1_000, ..version };
        for lost in [Cursor { version, step: step + 1 }, Cursor { version: later, step }] {
            let before = all.iter().map(|entry| entry.cursor).rfind(|at| *at <= lost).unwrap();
            // Below level 7 a cursor does not tell whose it is.
            assert_eq!(resume(lost), if is_marked || before == lost { before } else { Cursor::START }, "{lost}");
        }
        let of_another_store = Cursor { version: Version { n: version.n ^ (1 << 30), ..version }, step };
        assert_eq!(resume(of_another_store), Cursor::START);
    }
}

fn check_sales(history: &History, times: &[u64], limit: u32, offset: u32, currency: Option<&str>) {
    let mut query = SalesQuery::new(times.iter().map(|time| time / SALES_STEP_MS * SALES_STEP_MS).collect());
    query.bounds_ms.sort_unstable();
    (query.item_limit, query.item_offset, query.currency) = (limit, offset, currency.map(Into::into));
    let Data::Sales(sales) = history.read(ReadScope::Sales(query.clone())) else { panic!() };
    assert!(currency.is_none() || sales.currency == query.currency);
    let mut others = BTreeSet::new();
    let (mut periods, mut items) = (vec![Totals::default(); times.len() - 1], BTreeMap::<_, Totals>::new());
    for (period, bounds) in periods.iter_mut().zip(query.bounds_ms.windows(2)) {
        for (_, item, totals, order) in history.sales.iter().filter(|sale| (bounds[0]..bounds[1]).contains(&sale.0)) {
            if history.currency_of(*order) != sales.currency.as_deref() {
                others.extend(history.currency_of(*order));
                continue;
            }
            *period += *totals;
            *items.entry(*item).or_default() += *totals;
        }
    }
    let mut items: Vec<_> = items.into_iter().collect();
    items.sort_by_key(|(_, totals)| Reverse(totals.sold.units as i128 - totals.returned.units as i128));
    assert!(sales.other_currencies.iter().map(|code| &**code).eq(others));
    assert_eq!((sales.periods, sales.more), (periods, items.len() > (limit + offset) as usize));
    let listed: Vec<_> = sales.items.iter().map(|item| (item.item_number, item.totals)).collect();
    assert_eq!(listed, items.into_iter().skip(offset as usize).take(limit as usize).collect::<Vec<_>>());
    assert!(sales.items.iter().all(|item| item.title.is_some()), "withdrawn items have titles too");
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(50), ..ProptestConfig::with_cases(100) })]

    #[test]
    fn order_filters_equal_a_full_scan(mut history in histories(), queries in vec(order_queries(), 20)) {
        history.as_the_index_fills(|history| queries.iter().for_each(|query| check_orders(history, query)));
        let named = history.orders().iter().filter(|details| details.buyer.customer.is_some()).count();
        assert_eq!(history.rows(Table::CustomerOrders).count(), named, "erased orders have no index row");
    }

    #[test]
    fn journal_pages_equal_a_full_scan(mut history in histories(), queries in vec(journal_queries(), 12)) {
        let all = checked_journal(&history);
        check_gone_cursors(&history, &all);
        history.as_the_index_fills(|history| queries.iter().for_each(|query| check_journal(history, &all, query)));
    }

    #[test]
    fn sales_equal_what_the_outcomes_said(mut history in histories(), queries in vec((vec(times(), 2..5), 1..6_u32, 0..3_u32, option::of(sample::select(CURRENCIES))), 10)) {
        history.as_the_index_fills(|history| {
            queries.iter().for_each(|(times, limit, offset, code)| check_sales(history, times, *limit, *offset, *code));
        });
    }
}

fn buys(count: usize, item: u64, customer: &'static str, time_ms: u64) -> Vec<Step> {
    let buy = Step::Buy { lines: vec![(item, 1)], customer: Some(customer) };
    [vec![buy; count], vec![Step::Commit { time_ms }]].concat()
}

#[test]
fn a_rare_match_is_on_the_first_page() {
    let mut history = History::new(Level::Six, Bounds { page: 20_000, ..Bounds::default() });
    (0..50).for_each(|_| history.run(&buys(20, 1, "ada", 5 * SALES_STEP_MS)));
    history.run(&buys(1, 2, "bob", 1));
    history.run(&[Step::Cancel { back: 1 }]);
    let filters: [fn(&mut OrderQuery); 4] = [
        |query| query.customer = Some("bob".into()),
        |query| query.item = Some(2),
        |query| query.state = Some(OrderState::Cancelled),
        |query| query.to_ms = Some(2),
    ];
    for is_indexed in [false, true] {
        for filter in filters {
            let mut query = OrderQuery::new(None, 10, false);
            filter(&mut query);
            let (orders, pages) = all_orders(&history, query);
            assert_eq!((orders.len(), pages == 1), (1, is_indexed));
        }
        for (item, kind) in [(Some(2), EntryKind::Order), (None, EntryKind::Cancel)] {
            let mut query = JournalQuery::new(None, 10, false);
            (query.item, query.kinds) = (item, vec![kind]);
            let (entries, pages, _) = all_entries(&history, query);
            assert_eq!((entries.len(), pages == 1), (1, is_indexed));
        }
        history.index();
    }
}

#[test]
fn old_orders_are_indexed_after_a_raise_and_a_query_waits_for_its_revision() {
    let mut history = History::new(Level::Five, Bounds { tail: 1, batch: 1, ..Bounds::default() });
    (0..4).for_each(|_| history.run(&buys(1, 1, "ada", 1)));
    let sales = ReadScope::Sales(SalesQuery::new(vec![0, SALES_STEP_MS]));
    assert!(!history.index());
    history.upgrade(Level::Six);
    assert!(history.index() && history.index());
    assert_eq!(history.read(sales.clone()), Data::IndexNotReady { percent: 40 });
    assert_eq!(checked_journal(&history).len(), ITEMS.len(), "the journal itself needs no index");
    let second = history.orders()[1].order.version.revision;
    let (revision, Data::Sales(earlier)) = history.reports().read(&sales, second, None).unwrap() else { panic!() };
    assert_eq!((revision, earlier.periods[0].sold.units), (second, 2));
}

#[test]
fn every_withdrawn_item_has_its_last_name() {
    for level in [Level::Six, Level::Seven] {
        let mut history = History::new(level, Bounds { page: 1, ..Bounds::default() });
        for item in 1_000..1_400 {
            let buy = || shop::buy(&[(item, 1)]);
            let rename = |title: &str| shop::edit(item, |patch| patch.title = Some(title.into()));
            let add = Action::AddItem(NewItem::new(Some(item), "first".into(), "t".into(), 1, 9));
            let withdraw = Action::WithdrawItem(Withdrawal::new(item, None));
            [add, buy(), rename("sold"), buy(), rename("last"), withdraw].into_iter().for_each(|one| history.push(one));
            history.run(&[]);
        }
        // Below level 7 a withdrawal did not keep the title.
        let title = if level == Level::Seven { "last" } else { "sold" };
        let mut query = SalesQuery::new(vec![0, 99 * 96 * SALES_STEP_MS]);
        query.item_limit = 500;
        history.as_the_index_fills(|history| {
            let Data::Sales(sales) = history.read(ReadScope::Sales(query.clone())) else { panic!() };
            assert_eq!(sales.items.iter().filter(|item| item.title.as_deref() == Some(title)).count(), 400);
        });
    }
}

#[test]
fn amounts_can_exceed_64_bits() {
    let mut history = History::new(Level::Six, Bounds::default());
    history.run(&[Step::Price { item: 1, cost: 1 << 53 }]);
    history.run(&buys(2100, 1, "ada", 1));
    assert!(history.sales.iter().map(|sale| sale.2.sold.amount).sum::<u128>() > u64::MAX.into());
    history.as_the_index_fills(|history| check_sales(history, &[0, u64::MAX], 1, 0, None));
}

#[test]
fn bounds_of_sales_are_checked() {
    for bounds in [vec![], vec![0], vec![0, 1], vec![SALES_STEP_MS, 0], vec![0; 1002]] {
        assert!(check_sales_query(&SalesQuery::new(bounds)).is_err());
    }
    assert_eq!(check_sales_query(&SalesQuery::new(vec![0, SALES_STEP_MS])), Ok(()));
}
