//! A seeded shop keeps its own books and counts its own units. After any baskets, holds, returns, refunds and edits of
//! kits, the store's net sales agree with them to the cent, and its stock to the unit, also after restarts and
//! restores.

mod receipt;

use std::collections::BTreeMap;

use catalog_model::{
    Buyer, GuardedLine, OrderId,
    v2::{
        Action, Data, EntryKind, JournalQuery, LineReturn, LineTerms, NewHold, NewPart, OrderQuery, Outcome, Purchase,
        ReadScope, Refund, Return, SALES_STEP_MS, SalesQuery, Sells, Totals,
    },
};
use proptest::prelude::*;

use self::receipt::{Receipt, ReceiptLine, divide};
use super::{
    draws::Draws,
    shop::{Shop, edit, edit_profile},
    sold_units::cancel,
    warehouse::{location, ship, shipments},
};
use crate::{Level, reports::Reports};

const PARTS: [u64; 3] = [1, 2, 3];
const KITS: [u64; 2] = [4, 5];

#[derive(Clone, Copy, PartialEq)]
enum State {
    Held,
    Ended,
    Sold,
}

struct Sale {
    id: OrderId,
    state: State,
    receipt: Receipt,
    has_basket: bool,
}

struct Books {
    shop: Shop,
    draws: Draws,
    costs: [u64; 6],
    recipes: BTreeMap<u64, Vec<(u64, u64)>>,
    /// The units that were delivered and not thrown away, wherever they are now.
    units: [u64; 4],
    sales: Vec<Sale>,
}

impl Books {
    fn open(seed: u64) -> Self {
        let mut books = Self {
            shop: Shop::new(&[25, 25, 25, 0, 0]),
            draws: Draws(seed),
            costs: [10; 6],
            recipes: PARTS.into_iter().map(|item| (item, vec![(item, 1)])).collect(),
            units: [25; 4],
            sales: Vec::new(),
        };
        books.shop.ok(location("north", Some(Sells::Always), 2));
        books.shop.ok(shipments(books.draws.one_in(2)));
        KITS.into_iter().for_each(|kit| books.edit_kit(kit));
        (1..=5).for_each(|item| books.change_price(item));
        books
    }

    fn taken(&self, item: u64, state: State) -> u64 {
        self.sales.iter().filter(|sale| sale.state == state).map(|sale| sale.receipt.units(item)).sum()
    }

    fn free(&self, item: u64) -> u64 {
        self.units[item as usize] - self.taken(item, State::Held) - self.taken(item, State::Sold)
    }

    fn has_units_for(&self, receipt: &Receipt) -> bool {
        PARTS.into_iter().all(|item| receipt.units(item) <= self.free(item))
    }

    #[track_caller]
    fn expect(&mut self, action: Action, takes_effect: bool) -> Outcome {
        let id = self.shop.next_id();
        let outcome = self.shop.act(action.clone());
        assert_eq!(outcome.took_effect(), takes_effect, "{action:?}: {outcome:?}");
        if self.draws.one_in(5) {
            assert_eq!(self.shop.send(id, action).took_effect(), takes_effect, "a retry");
        }
        outcome
    }

    fn edit_kit(&mut self, kit: u64) {
        let first = self.draws.below(3);
        let part_count = 1 + self.draws.below(3);
        let recipe: Vec<_> = (0..part_count).map(|at| (1 + (first + at) % 3, self.draws.pick(&[1, 2, 6]))).collect();
        let parts = recipe.iter().map(|&(item, units)| NewPart::new(item, units)).collect();
        self.shop.ok(edit_profile(kit, |profile| profile.parts = Some(parts)));
        self.recipes.insert(kit, recipe);
    }

    fn change_price(&mut self, item: u64) {
        let cost = self.draws.pick(&[0, 1, 100, 349, 1799]);
        self.costs[item as usize] = cost;
        self.shop.ok(edit(item, |patch| patch.cost = Some(cost)));
    }

    fn deliver(&mut self) {
        let item = self.draws.pick(&PARTS);
        self.units[item as usize] += 11;
        self.shop.ok(edit(item, |patch| {
            patch.add_quantity = Some(11);
            patch.location = Some(self.draws.pick(&["main", "north"]).into());
        }));
    }

    fn draw_basket(&mut self) -> (Purchase, Receipt) {
        let mut purchase = Purchase::new(Vec::new(), Buyer::default());
        let has_terms = !self.draws.one_in(4);
        let mut totals = Vec::new();
        for _ in 0..if has_terms { 1 + self.draws.below(4) } else { 1 } {
            let item_number = 1 + self.draws.below(5);
            let quantity = 1 + self.draws.below(3);
            purchase.lines.push(GuardedLine { item_number, quantity, max_unit_cost: None });
            let mut terms = LineTerms::new();
            terms.total = (has_terms && self.draws.one_in(2)).then(|| self.draws.below(2000));
            let unit_cost = (terms.total.is_none() && self.draws.one_in(3)).then(|| self.draws.pick(&[0, 99]));
            totals.push(terms.total.unwrap_or(quantity * unit_cost.unwrap_or(self.costs[item_number as usize])));
            purchase.unit_costs.extend((has_terms || unit_cost.is_some()).then_some(unit_cost));
            purchase.line_terms.extend(has_terms.then_some(terms));
        }
        let sum: u64 = totals.iter().sum();
        purchase.discount = self.draws.one_in(2).then(|| self.draws.below(sum + 1));
        let discount = purchase.discount.unwrap_or(0);
        let shares = divide(discount, &totals);
        let line = |(at, line): (usize, &GuardedLine)| {
            let recipe = &self.recipes[&line.item_number];
            let total = totals[at] - shares[at];
            ReceiptLine::new((at + 1).to_string(), line.item_number, line.quantity, total, recipe, &self.costs)
        };
        let lines = purchase.lines.iter().enumerate().map(line).collect();
        (purchase, Receipt { lines, left: sum - discount })
    }

    fn sell(&mut self, state: State) {
        let (purchase, receipt) = self.draw_basket();
        let has_basket =
            !purchase.line_terms.is_empty() || purchase.discount.is_some() || KITS.contains(&receipt.lines[0].item);
        let id = self.shop.next_id();
        let action = match state {
            State::Sold => Action::Buy(purchase),
            State::Held => Action::Hold(NewHold::new(purchase, 3600)),
            State::Ended => Action::Hold(NewHold::new(purchase, 1)),
        };
        if self.expect(action, self.has_units_for(&receipt)).took_effect() {
            self.sales.push(Sale { id, state, receipt, has_basket });
        }
        if state == State::Ended {
            self.shop.pass(4);
        }
    }

    fn follow_up(&mut self, at: usize) {
        let Sale { id, state, ref receipt, .. } = self.sales[at];
        if state != State::Sold {
            let can_buy = state == State::Held || self.has_units_for(receipt);
            if self.expect(Action::BuyHold { hold: id }, can_buy).took_effect() {
                self.sales[at].state = State::Sold;
            }
            return;
        }
        let receipt = &mut self.sales[at].receipt;
        let line = self.draws.below(receipt.lines.len() as u64) as usize;
        match self.draws.below(10) {
            0 => {
                receipt.cancel();
                self.expect(cancel(id, Some(true)), true);
            }
            1 => drop(self.shop.act(ship(id, &[(receipt.lines[line].item, 1)], None))),
            2..5 => {
                let line = self.draws.one_in(2).then_some(line);
                let mut refund = Refund::new(id, 1 + self.draws.below(receipt.left + 1));
                refund.line = line.map(|line| receipt.lines[line].id.as_str().into());
                let is_left = receipt.refund(line, refund.amount);
                self.expect(Action::Refund(refund), is_left);
            }
            _ => self.take_back(at, line),
        }
    }

    fn take_back(&mut self, at: usize, line: usize) {
        let Sale { id, receipt, .. } = &mut self.sales[at];
        let parts: Vec<_> = receipt.lines[line].parts.iter().map(|part| part.item).collect();
        let mut units = LineReturn::new(receipt.lines[line].id.as_str().into(), 1 + self.draws.below(2));
        units.item_number = self.draws.one_in(3).then(|| self.draws.pick(&parts));
        let before = PARTS.map(|item| (item, receipt.units(item)));
        let is_left = receipt.take_back(line, units.item_number, units.quantity);
        let mut request = Return::new(*id, Vec::new(), !self.draws.one_in(4));
        request.basket_lines.push(units);
        // The customer sends back what has arrived before giving up what has not.
        request.shipped = true;
        for (item, before) in before.into_iter().filter(|_| !request.restock) {
            self.units[item as usize] -= before - receipt.units(item);
        }
        self.expect(Action::Return(request), is_left);
    }

    fn reports(&self) -> Reports<'_> {
        let store = &self.shop.replica.store;
        Reports::new(store, store.applied, store.meta)
    }

    fn index(&mut self) {
        let Some(batch) = self.reports().next_batch().unwrap() else { return };
        for row in batch.rows {
            let table = self.shop.replica.store.tables.entry(row.table()).or_default();
            table.insert(row.key().to_vec(), row.value().unwrap().to_vec());
        }
    }

    /// A backup has no index of sales, and its restore begins a new group. The store then stays closed.
    fn restore(&mut self) {
        use crate::rows::Table::{CustomerOrders, Postings, Sales};
        let replica = &mut self.shop.replica;
        replica.store.tables.retain(|table, _| ![CustomerOrders, Postings, Sales].contains(table));
        replica.store.meta = replica.store.meta.restored(Level::NEWEST, u128::from(self.draws.0) << 64);
        replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
        self.shop.enters_lost = true;
    }

    fn step(&mut self) {
        let kit = self.draws.pick(&KITS);
        let item = 1 + self.draws.below(5);
        match self.draws.below(24) {
            0 => self.edit_kit(kit),
            1 => self.change_price(item),
            2 => self.restore(),
            3..5 => self.index(),
            5..8 => self.deliver(),
            8 => self.sell(State::Held),
            9 => self.sell(State::Ended),
            14.. if !self.sales.is_empty() => {
                let at = self.draws.below(self.sales.len() as u64);
                self.follow_up(at as usize);
            }
            _ => self.sell(State::Sold),
        }
    }

    fn read(&self, scope: ReadScope) -> Data {
        self.reports().read(&scope, 0, Some(self.shop.replica.catalogue.items())).unwrap().1
    }

    fn orders(&self) -> impl Iterator<Item = &Sale> {
        self.sales.iter().filter(|sale| sale.state == State::Sold)
    }

    fn takings(&self) -> i128 {
        self.orders().map(|sale| i128::from(sale.receipt.left)).sum()
    }

    fn check_stock(&self) {
        for item in PARTS {
            assert_eq!(self.shop.stock(item), (self.free(item), self.taken(item, State::Held)), "item {item}");
        }
        for kit in KITS {
            let allowed = self.recipes[&kit].iter().map(|&(item, units)| self.free(item) / units).min().unwrap();
            assert_eq!(self.shop.stock(kit), (allowed, 0), "kit {kit}");
        }
    }

    fn check_sales(&self, whole_kits: bool) {
        let start = self.shop.now_ms / SALES_STEP_MS - 2;
        let mut query = SalesQuery::new(vec![start * SALES_STEP_MS, (start + 3) * SALES_STEP_MS]);
        query.item_limit = 10;
        query.whole_kits = whole_kits;
        let Data::Sales(sales) = self.read(ReadScope::Sales(query)) else { panic!("no sales") };
        let net =
            |totals: Totals, refunded: u128| totals.sold.amount as i128 - (totals.returned.amount + refunded) as i128;
        assert_eq!(net(sales.periods[0], sales.refunded.iter().sum()), self.takings());
        assert_eq!(sales.items.iter().map(|row| net(row.totals, row.refunded)).sum::<i128>(), self.takings());
        for item in 1..=5 {
            let lines = self.orders().flat_map(|sale| &sale.receipt.lines).filter(|line| line.item == item);
            let kept =
                lines.flat_map(|line| line.parts.iter().map(|it| (it.prices.len() as u64).div_ceil(it.per_kit)).max());
            let expected = if whole_kits { kept.sum() } else { self.taken(item, State::Sold) };
            let row = sales.items.iter().find(|row| row.item_number == item);
            let units = row.map_or(0, |row| row.totals.sold.units - row.totals.returned.units);
            assert_eq!(units, u128::from(expected), "item {item}");
        }
    }

    fn check_orders(&self) {
        let replica = &self.shop.replica;
        for sale in self.orders() {
            let order = replica.catalogue.order(sale.id, &replica.store).unwrap().unwrap();
            assert_eq!(order.order.total() - order.returned_total() - order.refunded(), sale.receipt.left);
            assert_eq!(order.basket().is_some(), sale.has_basket);
        }
        let mut query = OrderQuery::new(None, 1000, false);
        query.item = Some(KITS[0]);
        let Data::Orders { orders, .. } = self.read(ReadScope::Orders(query)) else { panic!("no orders") };
        let with_kit = self.orders().filter(|sale| sale.receipt.lines.iter().any(|line| line.item == KITS[0]));
        assert_eq!(orders.len(), with_kit.count());
    }

    fn check_journal(&self) {
        let query = ReadScope::Journal(JournalQuery::new(None, 1000, false));
        let Data::Journal(page) = self.read(query) else { panic!("no journal") };
        let lines = || page.entries.iter().flat_map(|entry| entry.lines.iter().map(|line| (entry.kind, line)));
        let amounts = lines().map(|(kind, line)| match kind {
            EntryKind::Order => i128::from(line.quantity * line.unit_cost),
            EntryKind::Return | EntryKind::Cancel => -i128::from(line.quantity * line.unit_cost),
            _ => -i128::from(line.refunded),
        });
        assert_eq!(amounts.sum::<i128>(), self.takings());
        let catalogue = &self.shop.replica.catalogue;
        for item in 1..=5 {
            let lines = || lines().map(|(_, line)| line).filter(|line| line.item_number == item);
            let on_hand = if KITS.contains(&item) { 0 } else { self.free(item) + self.taken(item, State::Held) };
            assert_eq!(lines().map(|line| line.on_hand_change).sum::<i64>(), on_hand as i64);
            let committed = catalogue.view.shelves.committed(item);
            assert_eq!(lines().map(|line| line.committed_change).sum::<i64>(), committed as i64);
            let north = catalogue.selling.stock_at(&catalogue.view, item, &"north".into());
            let changes = lines().flat_map(|line| &line.locations).filter(|(code, _)| **code == *"north");
            assert_eq!(changes.map(|(_, change)| change).sum::<i64>(), (north.available + north.held) as i64);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn net_sales_and_stock_agree_with_the_books_of_the_shop(seed: u64) {
        let mut books = Books::open(seed);
        for _ in 0..60 {
            books.step();
            books.check_stock();
            books.check_sales(false);
            books.check_sales(true);
        }
        books.check_orders();
        books.check_journal();
    }
}
