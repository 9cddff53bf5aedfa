//! Counts the rows that each combination of filters reads, in a store and in one of ten times its size. Only the
//! combinations that `docs/limits.md` lists may grow.

use std::{cell::Cell, collections::BTreeSet, io};

use catalog_model::v2::{Action, Cancellation, Data, MAIN, OrderQuery, ReadScope};

use super::{
    filters::{Combination, Filters, combinations, journal_query, order_query, text_of},
    store_size,
    stores::{BESTSELLER, Builder, Shape, store},
};
use crate::{
    MemoryStore,
    reports::{Bounds, Reports, Rows, Tables, WaitingQueues},
    rows::Table,
    tests::{absent_units::arrive, draws::Draws, warehouse::purchase_from},
};

const LIMIT: usize = 20;
/// A read budget that ends a scan early, so that the combinations which do grow take little time.
const SHORT_PAGE: usize = 128 << 10;
/// The rows that a query may read for each row that it returns.
const ROWS_PER_RESULT: usize = 10;
/// The rows by which a query may grow regardless. A period reads one row for each of its days that has any order.
const SLACK: usize = 100;

/// The quarter hour of the rare orders, a year, and a time without orders.
const PERIODS: &[&str] = &["35040..35041", "17472..52512", "80000.."];
const ITEMS: &[&str] = &["100", "252", "1", "99"];
const LOCATIONS: &[&str] = &["north", "south", "main", "none"];
const CHANNELS: &[&str] = &["fair", "web", "none"];

const ORDER_FILTERS: &Filters = &[
    ("reference", &["rare", "none"]),
    ("shipment_reference", &["rare", "none"]),
    ("customer", &["rare", "common", "none"]),
    ("channel", CHANNELS),
    ("unmatched", &["true"]),
    ("id_suffix", &["0"]),
    ("item", ITEMS),
    ("state", &["placed", "partly-returned", "returned", "cancelled"]),
    ("fulfilment", &["unshipped", "partly-shipped", "shipped"]),
    ("location", LOCATIONS),
    ("ready", &["true", "false"]),
    ("quarters", PERIODS),
];

const JOURNAL_FILTERS: &Filters = &[
    ("item", ITEMS),
    ("kind", &["order", "shipment", "cancel", "price", "order,return"]),
    ("location", LOCATIONS),
    ("channel", CHANNELS),
    ("quarters", PERIODS),
];

/// The filters that no index narrows down to their matches. Item 252 shares its bucket with the bestseller.
const SCANS: [(&str, &str); 5] =
    [("id_suffix", "0"), ("state", "placed"), ("location", "main"), ("ready", "true"), ("item", "252")];

#[derive(Debug, Clone, Copy, PartialEq)]
enum List {
    Orders,
    Journal,
}

struct CountingTables<'a> {
    tables: &'a dyn Tables,
    rows: Cell<usize>,
}

impl Tables for CountingTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        self.rows.update(|rows| rows + 1);
        self.tables.get(table, key)
    }

    fn scan(&self, table: Table, key: &[u8], backwards: bool) -> Rows<'_> {
        Box::new(self.tables.scan(table, key, backwards).inspect(|_| self.rows.update(|rows| rows + 1)))
    }
}

#[derive(Debug, Default)]
struct Cost {
    rows: usize,
    pages: usize,
    results: usize,
    /// Whether the last page was short, although more may follow.
    is_cut_off: bool,
}

#[derive(Clone, Copy)]
struct Query<'a> {
    list: List,
    filters: &'a [(&'a str, &'a str)],
    newest_first: bool,
}

impl Query<'_> {
    /// The cost of the first [`LIMIT`] results, in at most `most_pages` pages with a read budget of `page` bytes each.
    fn cost(self, store: &MemoryStore, page: usize, most_pages: usize) -> Cost {
        let catalogue = store.catalogue();
        let tables = CountingTables { tables: store.tables(), rows: Cell::new(0) };
        let mut scope = match self.list {
            List::Orders => ReadScope::Orders(order_query(self.filters, LIMIT as u32, self.newest_first)),
            List::Journal => ReadScope::Journal(journal_query(self.filters, LIMIT as u32, self.newest_first)),
        };
        let mut cost = Cost { is_cut_off: true, ..Cost::default() };
        while cost.is_cut_off && cost.pages < most_pages {
            let mut reports =
                Reports::new(&tables, catalogue.applied(), catalogue.meta()).with_shortages(catalogue.shortages());
            reports.bounds.page = page;
            let more = match (reports.read(&scope, catalogue.applied(), None).unwrap().1, &mut scope) {
                (Data::Orders { orders, more, resume }, ReadScope::Orders(query)) => {
                    query.after = resume.or(orders.last().map(|details| details.order.version));
                    cost.results += orders.len();
                    more
                }
                (Data::Journal(page), ReadScope::Journal(query)) => {
                    query.after = Some(page.next);
                    cost.results += page.entries.len();
                    page.more
                }
                (other, _) => panic!("{other:?}"),
            };
            cost.pages += 1;
            cost.is_cut_off = more && cost.results < LIMIT;
        }
        Cost { rows: tables.rows.get(), ..cost }
    }

    fn first_page(self, store: &MemoryStore) -> Cost {
        self.cost(store, SHORT_PAGE, 1)
    }

    fn text(self) -> String {
        format!("{:?}?{}", self.list, text_of(self.filters)).to_lowercase()
    }
}

/// Checks all combinations of one list's filters. Returns the single filters that grow.
fn check_list(shape: Shape, stores: &[MemoryStore; 2], list: List, all: &[Combination]) -> BTreeSet<String> {
    let is_narrow = |filters: &&Combination| {
        filters.len() == 1
            && !SCANS.contains(&filters[0])
            && Query { list, filters, newest_first: false }.first_page(&stores[1]).results < LIMIT
    };
    let narrow = Vec::from_iter(all.iter().filter(is_narrow).map(|filters| filters[0]));
    let mut growing = 0;
    let mut most_rows = 0;
    let mut single_filters = BTreeSet::new();
    let mut undocumented = Vec::new();
    for query in all.iter().flat_map(|filters| [false, true].map(|newest_first| Query { list, filters, newest_first }))
    {
        let [small, large] = stores.each_ref().map(|store| query.first_page(store));
        if !large.is_cut_off && large.rows <= 2 * small.rows + ROWS_PER_RESULT * large.results + SLACK {
            most_rows = most_rows.max(large.rows);
            continue;
        }
        growing += 1;
        if query.filters.len() <= 1 {
            single_filters.insert(query.text());
        } else if query.filters.iter().any(|filter| narrow.contains(filter)) {
            undocumented.push(format!("{}, newest first: {}: {small:?}, {large:?}", query.text(), query.newest_first));
        }
    }
    let queries = 2 * all.len();
    println!("{shape:?}, {list:?}: {growing} of {queries} queries grow, and the others read at most {most_rows} rows");
    assert!(
        undocumented.is_empty(),
        "{} grow:\n{}",
        undocumented.len(),
        undocumented[..undocumented.len().min(20)].join("\n")
    );
    single_filters
}

/// Prints the whole cost of each single filter, and of `ready` with a reference, a customer or an item.
fn print_costs(shape: Shape, stores: &[MemoryStore; 2], list: List, all: &[Combination]) {
    let is_shown = |filters: &&Combination| {
        filters.len() == 1 || matches!(filters[..], [("reference" | "customer" | "item", "rare" | "100"), ("ready", _)])
    };
    for filters in all.iter().filter(is_shown) {
        let query = Query { list, filters, newest_first: false };
        let [small, large] = stores.each_ref().map(|store| query.cost(store, Bounds::default().page, usize::MAX));
        let rows = format!("{} and {} rows", small.rows, large.rows);
        println!(
            "{shape:?}, {}: {rows}, {} and {} pages, {} results",
            query.text(),
            small.pages,
            large.pages,
            large.results
        );
    }
}

/// `scans` are the single filters that grow in this shape of store, besides those that grow in all shapes. A
/// combination of several filters may grow only if none of its indexed filters has few matches.
fn check(shape: Shape, scans: &[&str]) {
    let stores = [store_size() / 10, store_size()].map(|orders| store(shape, orders));
    let mut growing = BTreeSet::new();
    for (list, filters, complete) in [(List::Orders, ORDER_FILTERS, 3), (List::Journal, JOURNAL_FILTERS, 5)] {
        let all = combinations(filters, complete, &mut Draws(shape as u64));
        print_costs(shape, &stores, list, &all);
        growing.extend(check_list(shape, &stores, list, &all));
    }
    // One row of a bucket lists many orders, so only a large store shows this growth.
    growing.retain(|query| !query.ends_with("?item=252"));
    assert_eq!(growing, scans.iter().chain(&["orders?id_suffix=0"]).map(|text| text.to_string()).collect());
}

#[test]
fn among_shipped_orders() {
    check(Shape::Shipped, &[]);
}

#[test]
fn behind_a_backlog() {
    check(Shape::Backlog, &[]);
}

#[test]
fn behind_preorders() {
    check(Shape::Preorders, &["orders?ready=true"]);
}

#[test]
fn behind_a_backlog_that_is_oversold() {
    check(Shape::Oversold, &[]);
}

#[test]
fn among_cancelled_orders() {
    check(Shape::Cancelled, &["orders?state=placed", "orders?location=main", "journal?location=main"]);
}

#[test]
fn an_old_preorder_is_read_without_counting_the_newer_ones_again() {
    let mut builder = Builder::new(Shape::Preorders);
    let preorder = || Action::Buy(purchase_from(&[(BESTSELLER, 1)], &[MAIN], true));
    let orders = Vec::from_iter((0..3_000).map(|_| builder.act(preorder())));
    builder.index();
    let queues = WaitingQueues::default();
    // Returns the rows read, and how many of the 20 oldest orders wait.
    let read = |store: &MemoryStore| {
        let catalogue = store.catalogue();
        let tables = CountingTables { tables: store.tables(), rows: Cell::new(0) };
        let reports = Reports::new(&tables, catalogue.applied(), catalogue.meta());
        let reports = reports.with_shortages(catalogue.shortages()).with_queues(&queues);
        let scope = ReadScope::Orders(OrderQuery::new(None, LIMIT as u32, false));
        let (_, Data::Orders { orders, .. }) = reports.read(&scope, 0, None).unwrap() else { panic!() };
        let waiting = orders.iter().flat_map(|order| &order.shipping).filter(|it| !it.waiting_for.is_empty());
        (tables.rows.get(), waiting.count())
    };
    let (rows_before, waiting) = read(&builder.store);
    assert_eq!(waiting, 20);

    builder.act(arrive(BESTSELLER, Some(MAIN), 5, Some(true)));
    assert_eq!(read(&builder.store).1, 15);
    assert_eq!(read(&builder.store), (rows_before, 15));

    for (action, expected) in [
        (preorder(), 15),
        (arrive(BESTSELLER, Some(MAIN), 2, Some(true)), 13),
        (Action::Cancel(Cancellation::new(orders[0])), 12),
        (Action::Cancel(Cancellation::new(orders[1_500])), 12),
    ] {
        builder.act(action);
        let (rows, waiting) = read(&builder.store);
        assert_eq!(waiting, expected);
        assert!(rows <= rows_before + 20, "{rows} rows, and {rows_before} before the arrival");
    }
}
