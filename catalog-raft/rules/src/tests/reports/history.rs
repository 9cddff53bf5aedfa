//! Random histories of a shop, and what a full scan finds in them.

use std::{collections::BTreeMap, ops::Range};

use catalog_model::{
    CommandId, ItemNumber, KeyOrigin, Line, OrderId,
    v2::{
        Action, Command, Cursor, Data, EntryKind, Erasure, ItemPatch, NewItem, OrderDetails, Outcome, ReadScope,
        Return, SALES_STEP_MS, Sum, Totals, Withdrawal,
    },
};
use proptest::{collection::vec, option, prelude::*, sample::select};

use crate::{
    Level, MemoryStore,
    reports::{Bounds, Reports, Rows, bucket_of},
    rows::{self, JournalRow, Table},
    tests::{selling::purchase, shop, sold_units::cancel},
};

/// The first and the last share a bucket.
pub const ITEMS: &[ItemNumber] = &[1, 2, 3, 252];
pub const CUSTOMERS: &[&str] = &["ada", "bob", "eve"];
pub const CURRENCIES: &[&str] = &["EUR", "JPY"];

/// `back` names the command so many before this one.
#[derive(Debug, Clone)]
pub enum Step {
    Buy {
        lines: Vec<(ItemNumber, u64)>,
        customer: Option<&'static str>,
    },
    Hold {
        item: ItemNumber,
    },
    BuyHold {
        back: u128,
    },
    Return {
        back: u128,
        item: Option<ItemNumber>,
        restock: bool,
    },
    Cancel {
        back: u128,
    },
    Erase {
        back: u128,
    },
    /// Also adds a unit, so that one change has two entries.
    Price {
        item: ItemNumber,
        cost: u64,
    },
    Count,
    /// Left out below level 7.
    Currency(&'static str),
    Withdraw,
    /// Applies the commands so far as one entry.
    Commit {
        time_ms: u64,
    },
    Index,
}

/// Times on and beside the edges of periods of all lengths.
pub fn times() -> impl Strategy<Value = u64> {
    (1..5_u64, select(&[0, 1, 15][..]), select(&[0, 1, 95][..]), 0..3_u64)
        .prop_map(|(long, day, quarter, ms)| ((long * 16 + day) * 96 + quarter) * SALES_STEP_MS + ms - 1)
}

pub fn steps(count: Range<usize>) -> impl Strategy<Value = Vec<Step>> {
    let (item, back) = (|| select(ITEMS), || 1..10_u128);
    let buy = (vec((item(), 1..4_u64), 1..4), option::weighted(0.8, select(CUSTOMERS)));
    let back_of = (back(), option::weighted(0.7, item()), any::<bool>());
    let step = prop_oneof![
        24 => buy.prop_map(|(lines, customer)| Step::Buy { lines, customer }),
        4 => item().prop_map(|item| Step::Hold { item }),
        4 => (1..4_u128).prop_map(|back| Step::BuyHold { back }),
        16 => back_of.prop_map(|(back, item, restock)| Step::Return { back, item, restock }),
        6 => back().prop_map(|back| Step::Cancel { back }),
        3 => back().prop_map(|back| Step::Erase { back }),
        3 => (item(), 1..99_u64).prop_map(|(item, cost)| Step::Price { item, cost }),
        2 => Just(Step::Count),
        3 => select(CURRENCIES).prop_map(Step::Currency),
        1 => Just(Step::Withdraw),
        20 => times().prop_map(|time_ms| Step::Commit { time_ms }),
        6 => Just(Step::Index),
    ];
    vec(step, count)
}

pub struct History {
    pub store: MemoryStore,
    pub bounds: Bounds,
    /// Time, item, sums and order of each line sold or returned, taken from the outcomes alone.
    pub sales: Vec<(u64, ItemNumber, Totals, OrderId)>,
    /// Each currency with the id of the command that set it.
    currencies: Vec<(CommandId, &'static str)>,
    /// The units of each order and item that were returned so far.
    returned: BTreeMap<(OrderId, ItemNumber), u64>,
    pending: Vec<Command>,
    next_id: u128,
    steps: Vec<Vec<Step>>,
}

impl std::fmt::Debug for History {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?} {:?}", self.bounds, self.steps)
    }
}

impl History {
    pub fn new(level: Level, bounds: Bounds) -> Self {
        assert_eq!(bucket_of(ITEMS[0]), bucket_of(ITEMS[3]));
        let (sales, currencies, returned, pending, steps) = Default::default();
        let mut history = Self {
            store: MemoryStore::at_level(level),
            bounds,
            sales,
            currencies,
            returned,
            pending,
            next_id: 100,
            steps,
        };
        let items = ITEMS.iter().map(|&item| NewItem::new(Some(item), "Title".into(), "t".into(), item, 5000));
        history.push(Action::LoadItems { items: items.collect() });
        history.commit(1);
        history
    }

    pub fn upgrade(&mut self, level: Level) {
        self.store.level = level;
        self.commit(1);
    }

    pub fn run(&mut self, steps: &[Step]) {
        self.steps.push(steps.to_vec());
        steps.iter().cloned().for_each(|step| self.step(step));
        self.commit(40 * 96 * SALES_STEP_MS);
    }

    fn step(&mut self, step: Step) {
        let id = |back: u128| CommandId(self.next_id - back);
        let action = match step {
            Step::Buy { lines, customer } => Action::Buy(purchase(&lines, customer).into()),
            Step::Hold { item } => shop::hold(&[(item, 2)]),
            Step::BuyHold { back } => Action::BuyHold { hold: id(back) },
            Step::Return { back, item, restock } => {
                let line = item.map(|item_number| Line { item_number, quantity: 1 });
                let mut units = Return::new(id(back), line.into_iter().collect(), restock);
                units.states_restock = true;
                Action::Return(units)
            }
            Step::Cancel { back } => cancel(id(back), (self.store.level >= Level::Twelve).then_some(true)),
            Step::Erase { back } => Action::Erase(Erasure::new(vec![id(back)])),
            Step::Price { item, cost } => {
                let mut patch = ItemPatch::new(item);
                (patch.cost, patch.add_quantity) = (Some(cost), Some(1));
                Action::ChangeItem(patch)
            }
            Step::Count => shop::count(&[(1, 70), (2, 80)], true),
            Step::Currency(_) if self.store.level < Level::Seven => return,
            Step::Currency(code) => {
                self.currencies.push((id(0), code));
                shop::set_currency(code)
            }
            Step::Withdraw => Action::WithdrawItem(Withdrawal::new(3, None)),
            Step::Commit { time_ms } => return self.commit(time_ms),
            Step::Index => {
                self.index();
                return;
            }
        };
        self.push(action);
    }

    pub fn push(&mut self, action: Action) {
        let mut command = Command::new(CommandId(self.next_id), KeyOrigin::Made, 0, action);
        command.by = Some("till".into());
        self.pending.push(command);
        self.next_id += 1;
    }

    fn commit(&mut self, time_ms: u64) {
        let applied = self.store.apply(time_ms, std::mem::take(&mut self.pending));
        let sum = |units: u64, cost: u64| Sum { units: units.into(), amount: (units * cost).into() };
        for (id, line) in applied.placed.iter().flat_map(|order| order.lines.iter().map(|line| (order.id, line))) {
            let sold = sum(line.quantity, line.unit_cost);
            self.sales.push((time_ms, line.item_number, Totals { sold, ..Totals::default() }, id));
        }
        for answer in applied.answers {
            let Outcome::Returned(OrderDetails { order, returned, .. }) = answer.outcome else { continue };
            let time_ms = if self.store.level < Level::Six { order.time_ms } else { time_ms };
            for Line { item_number, quantity } in returned {
                let units = quantity - self.returned.insert((order.id, item_number), quantity).unwrap_or(0);
                let cost = order.lines.iter().find(|line| line.item_number == item_number).unwrap().unit_cost;
                if units > 0 {
                    self.sales.push((
                        time_ms,
                        item_number,
                        Totals { returned: sum(units, cost), ..Totals::default() },
                        order.id,
                    ));
                }
            }
        }
    }

    /// The currency of an order. Its id is that of the command which priced it, and ids rise.
    pub fn currency_of(&self, order: OrderId) -> Option<&'static str> {
        self.currencies.iter().rfind(|(id, _)| *id < order).or(self.currencies.first()).map(|(_, code)| *code)
    }

    pub fn reports(&self) -> Reports<'_> {
        let mut reports = self.store.reports();
        reports.bounds = self.bounds;
        reports
    }

    /// Indexes one batch, if there is one.
    pub fn index(&mut self) -> bool {
        self.reports().next_batch().unwrap().map(|batch| self.store.write_index(&batch)).is_some()
    }

    pub fn as_the_index_fills(&mut self, check: impl Fn(&Self)) {
        check(self);
        while self.index() {
            check(self);
        }
    }

    pub fn read(&self, scope: ReadScope) -> Data {
        let catalogue = self.store.catalogue();
        self.reports().read(&scope, catalogue.applied(), Some(catalogue.items())).unwrap().1
    }

    pub fn rows(&self, table: Table) -> Rows<'_> {
        self.store.tables().scan(table, &[], false)
    }

    pub fn orders(&self) -> Vec<OrderDetails> {
        let orders = self.rows(Table::Orders).flat_map(|row| rows::read_orders(&row.unwrap().1).unwrap());
        let details = orders.map(|order| self.store.read(&ReadScope::Order(order.id)));
        let mut orders =
            Vec::from_iter(details.filter_map(|data| if let Data::Order(order) = data { order.ok() } else { None }));
        // Pages leave the owner out, because they need the right `read`.
        orders.iter_mut().for_each(|order| order.owner = None);
        orders
    }

    pub fn entries(&self) -> Vec<(Cursor, EntryKind)> {
        let mut changes = BTreeMap::<_, Vec<_>>::new();
        for (key, value) in self.rows(Table::Journal).map(Result::unwrap) {
            let row: JournalRow = rows::read_value(&value).unwrap();
            changes.insert(rows::read_version_key(&key).unwrap(), row.entries.iter().map(|entry| entry.kind).collect());
        }
        let since = self.store.catalogue().meta().journal.since;
        for details in self.orders().iter().filter(|details| details.order.version.revision >= since) {
            changes.entry(details.order.version).or_default().push(EntryKind::Order);
        }
        changes
            .into_iter()
            .flat_map(|(version, kinds)| (0..).map(move |step| Cursor { version, step }).zip(kinds))
            .collect()
    }
}
