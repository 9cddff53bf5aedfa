//! Holds, price guards, returns, cancellations and limits: examples of each rule.

use std::sync::Arc;

use catalog_model::{Action, Buyer, CommandId, GuardedLine, Line, OrderLine, Outcome, Purchase, Version};

use super::{
    super::{holds::set::Holds, rows::StoredHold},
    Replica, client, command, order,
};

const START_MS: u64 = 1_700_000_000_000;

pub(super) fn purchase(lines: &[(u64, u64)], customer: Option<&str>) -> Purchase {
    let lines = lines.iter().map(|&(item_number, quantity)| Line { item_number, quantity }.into()).collect();
    Purchase { lines, buyer: Buyer { customer: customer.map(Into::into), note: None } }
}

pub(super) fn hold(lines: &[(u64, u64)], seconds: u32) -> Action {
    Action::Hold { purchase: purchase(lines, None), seconds }
}

pub(super) fn limit(item_number: u64, per_customer: Option<u64>) -> Action {
    let (title, topic, cost, add_quantity, if_match) = Default::default();
    Action::ChangeLimit { item_number, title, topic, cost, add_quantity, if_match, per_customer }
}

/// A replica and the time of its next entry.
struct Shop {
    replica: Replica,
    now_ms: u64,
    next_id: u128,
}

impl Shop {
    fn new(quantities: &[u64]) -> Self {
        Self { replica: Replica::stocked(quantities), now_ms: START_MS, next_id: 1 << 64 }
    }

    /// Executes an action a second after the last one. Returns its id and its outcome.
    fn act(&mut self, action: Action) -> (CommandId, Outcome) {
        self.next_id += 1;
        let id = self.next_id;
        (CommandId(id), self.send(id, action))
    }

    fn send(&mut self, id: u128, action: Action) -> Outcome {
        self.now_ms += 1_000;
        let born = self.replica.catalogue.applied();
        let sent = client(catalog_model::Command { born, ..command(id, action) });
        self.replica.entry_at(self.now_ms, &[sent]).answers.remove(0).outcome
    }

    /// Lets time pass, as a leader does while there are holds.
    fn pass(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.now_ms += 1_000;
            self.replica.entry_at(self.now_ms, &[]);
        }
    }

    /// The units of item 1 in stock and in holds.
    fn stock(&self) -> (u64, u64) {
        let stock = self.replica.catalogue.stock(1).expect("it is for sale");
        (stock.available, stock.held)
    }

    fn restart(&mut self) {
        self.replica.catalogue = self.replica.store.restore(self.replica.limits).expect("the rows fit");
    }
}

fn bought(outcome: &Outcome) -> (CommandId, u64) {
    let Outcome::Bought(full) = outcome else { panic!("{outcome:?}") };
    (full.order.id, full.order.total())
}

#[test]
fn a_hold_takes_units_until_it_is_released_or_over() {
    let mut shop = Shop::new(&[5]);
    let (id, made) = shop.act(hold(&[(1, 3)], 10));
    assert!(matches!(&made, Outcome::Held(hold) if hold.left_ms == 10_000 && hold.total() == 30), "{made:?}");
    assert_eq!(shop.stock(), (2, 3));
    let short = Outcome::OutOfStock { item_number: 1, wanted: 3, left: 2 };
    assert_eq!(shop.act(order(&[(1, 3)])).1, short);
    assert_eq!(shop.act(Action::ReleaseHold { hold: id }).1, Outcome::Released);
    assert_eq!(shop.act(Action::ReleaseHold { hold: id }).1, Outcome::NoSuchHold);
    assert_eq!(shop.stock(), (5, 0));
    shop.act(hold(&[(1, 3)], 10));
    shop.pass(11);
    assert_eq!(shop.stock(), (2, 3), "it has two seconds more than it was asked for");
    shop.pass(1);
    assert_eq!(shop.stock(), (5, 0));
}

#[test]
fn time_without_a_leader_and_jumps_of_a_clock_end_no_hold() {
    let mut shop = Shop::new(&[5]);
    shop.act(hold(&[(1, 3)], 10));
    shop.now_ms += 3_600_000;
    shop.pass(1);
    shop.now_ms -= 7_200_000;
    shop.pass(8);
    assert_eq!(shop.stock(), (2, 3));
    shop.pass(3);
    assert_eq!(shop.stock(), (5, 0));
}

#[test]
fn a_hold_is_bought_once_at_its_price_however_often_it_is_paid() {
    let mut shop = Shop::new(&[5]);
    let (id, _) = shop.act(hold(&[(1, 3)], 10));
    let cost = Action::ChangeItem {
        item_number: 1,
        title: None,
        topic: None,
        cost: Some(99),
        add_quantity: None,
        if_match: None,
    };
    shop.act(cost);
    for _ in 0..30 {
        assert_eq!(bought(&shop.act(Action::BuyHold { hold: id }).1), (id, 30));
        shop.restart();
        assert_eq!(shop.stock(), (2, 0), "a restart does not take the units again");
    }
    assert_eq!(shop.replica.store.orders().len(), 1);
    assert_eq!(shop.act(Action::ReleaseHold { hold: id }).1, Outcome::AlreadyBought);
    assert_eq!(shop.act(Action::ExtendHold { hold: id, seconds: 5 }).1, Outcome::AlreadyBought);
}

#[test]
fn a_late_payment_gets_the_units_if_they_are_still_there() {
    let mut shop = Shop::new(&[5]);
    let [(early, _), (late, _)] = [shop.act(hold(&[(1, 2)], 1)), shop.act(hold(&[(1, 3)], 1))];
    shop.pass(5);
    assert_eq!(shop.stock(), (5, 0));
    assert_eq!(bought(&shop.act(Action::BuyHold { hold: early }).1), (early, 20));
    shop.restart();
    assert_eq!(shop.stock(), (3, 0));
    shop.act(order(&[(1, 1)]));
    let short = Outcome::OutOfStock { item_number: 1, wanted: 3, left: 2 };
    assert_eq!(shop.act(Action::BuyHold { hold: late }).1, short);
    shop.replica.catalogue.idle(3 * 86_400_000);
    assert_eq!(shop.act(Action::BuyHold { hold: late }).1, Outcome::NoSuchHold, "it is forgotten after three days");
}

#[test]
fn the_id_of_a_hold_is_taken() {
    let mut shop = Shop::new(&[5]);
    let first = shop.send(7, hold(&[(1, 2)], 60));
    assert!(matches!(&first, Outcome::Held(_)));
    assert!(matches!(shop.send(7, hold(&[(1, 2)], 60)), Outcome::Held(hold) if hold.left_ms == 59_000), "as it is now");
    assert_eq!(shop.send(7, hold(&[(1, 1)], 60)), Outcome::KeyReused);
    assert_eq!(shop.send(7, order(&[(1, 2)])), Outcome::KeyReused);
    shop.act(Action::BuyHold { hold: CommandId(7) });
    for _ in 0..2 {
        assert_eq!(shop.send(7, hold(&[(1, 2)], 60)), Outcome::AlreadyBought);
        assert_eq!(shop.send(7, order(&[(1, 2)])), Outcome::KeyReused);
        // Beyond the window.
        shop.pass(20);
    }
}

#[test]
fn an_order_is_refused_when_an_item_costs_more_than_its_client_agreed_to() {
    let mut shop = Shop::new(&[5]);
    let buy = |max_unit_cost| {
        let line = GuardedLine { item_number: 1, quantity: 9, max_unit_cost: Some(max_unit_cost) };
        Action::Buy(Purchase { lines: vec![line], buyer: Buyer::default() })
    };
    let refusal = Outcome::PriceChanged { item_number: 1, cost: 10, max_unit_cost: 9 };
    assert_eq!(shop.send(7, buy(9)), refusal, "told before the stock");
    shop.act(super::change(1, 100));
    assert_eq!(shop.send(7, buy(10)), refusal, "whoever agrees to more sends a new key");
    assert_eq!(bought(&shop.send(8, buy(11))).1, 90);
}

#[test]
fn units_are_taken_back_once() {
    let mut shop = Shop::new(&[5, 5]);
    let (id, _) = shop.act(order(&[(1, 3), (2, 1)]));
    let take_back = |quantity, restock| {
        let lines = vec![Line { item_number: 1, quantity }];
        Action::Return { order: id, lines, restock }
    };
    let returned = |outcome: Outcome| match outcome {
        Outcome::Returned(order) => order.returned.clone(),
        other => panic!("{other:?}"),
    };
    for _ in 0..3 {
        assert_eq!(returned(shop.send(7, take_back(1, true)))[0].quantity, 1);
        assert_eq!(shop.stock().0, 3);
        shop.pass(15);
    }
    assert_eq!(shop.act(take_back(3, true)).1, Outcome::NotBought { item_number: 1, left: 2 });
    assert_eq!(returned(shop.act(take_back(1, false)).1)[0].quantity, 2);
    assert_eq!(shop.stock().0, 3, "broken units do not go back on sale");
    let rest = Action::Return { order: id, lines: vec![], restock: true };
    assert_eq!(returned(shop.act(rest.clone()).1).len(), 2);
    assert_eq!(shop.stock().0, 4);
    assert_eq!(shop.act(rest).1, Outcome::NotBought { item_number: 1, left: 0 });
    let none = Action::Return { order: CommandId(99), lines: vec![], restock: true };
    assert_eq!(shop.act(none).1, Outcome::NoSuchOrder);
}

#[test]
fn whatever_became_of_an_order_it_can_be_cancelled() {
    let mut shop = Shop::new(&[5]);
    let cancel = |id| Action::Cancel { order: CommandId(id) };
    assert!(matches!(shop.send(7, order(&[(1, 3)])), Outcome::Placed(_)));
    for _ in 0..2 {
        assert!(matches!(shop.act(cancel(7)).1, Outcome::Returned(order) if order.returned[0].quantity == 3));
        assert_eq!(shop.stock(), (5, 0));
    }
    for held in [false, true] {
        let id = 8 + u128::from(held);
        if held {
            shop.send(id, hold(&[(1, 3)], 60));
        }
        let orders = shop.replica.catalogue.orders();
        for _ in 0..3 {
            assert_eq!(shop.act(cancel(id)).1, Outcome::Voided);
            assert_eq!(shop.send(id, order(&[(1, 3)])), Outcome::Cancelled, "a copy that comes late");
            assert_eq!(shop.send(id, hold(&[(1, 3)], 9)), Outcome::Cancelled);
            shop.restart();
            shop.pass(15);
        }
        assert_eq!((shop.stock(), shop.replica.catalogue.orders()), ((5, 0), orders));
    }
}

#[test]
fn a_customer_gets_no_more_than_the_limit() {
    let mut shop = Shop::new(&[50]);
    let buy = |quantity, customer| Action::Buy(purchase(&[(1, quantity)], customer));
    shop.act(buy(9, Some("ada")));
    shop.act(limit(1, Some(4)));
    assert_eq!(shop.replica.catalogue.stock(1).unwrap().per_customer, Some(4));
    assert_eq!(shop.act(order(&[(1, 1)])).1, Outcome::CustomerNeeded { item_number: 1 });
    let full = |has| Outcome::LimitReached { item_number: 1, limit: 4, has };
    let (first, _) = shop.act(buy(2, Some("ada")));
    let (held, _) = shop.act(Action::Hold { purchase: purchase(&[(1, 2)], Some("ada")), seconds: 5 });
    assert_eq!(shop.act(buy(1, Some("ada"))).1, full(4));
    assert!(shop.act(buy(4, Some("bob"))).1.took_effect());
    shop.pass(9);
    assert_eq!(shop.act(buy(3, Some("ada"))).1, full(2), "an ended hold does not count");
    assert!(shop.act(Action::BuyHold { hold: held }).1.took_effect());
    assert_eq!(shop.act(buy(1, Some("ada"))).1, full(4));
    shop.act(Action::Return { order: first, lines: vec![], restock: true });
    assert!(shop.act(buy(2, Some("ada"))).1.took_effect());
    shop.act(limit(1, None));
    assert!(shop.act(order(&[(1, 1)])).1.took_effect());
    shop.act(limit(1, Some(5)));
    assert_eq!(shop.act(buy(2, Some("ada"))).1, Outcome::LimitReached { item_number: 1, limit: 5, has: 4 });
}

#[test]
fn texts_and_times_out_of_range_are_refused() {
    let mut shop = Shop::new(&[5]);
    for customer in ["", &"ä".repeat(256)] {
        assert_eq!(shop.act(Action::Buy(purchase(&[(1, 1)], Some(customer)))).1, Outcome::Invalid);
    }
    let note: Option<Arc<str>> = Some("ä".repeat(255).into());
    let buyer = Buyer { customer: None, note };
    let lines = purchase(&[(1, 1)], None).lines;
    assert!(shop.act(Action::Buy(Purchase { lines, buyer })).1.took_effect());
    for seconds in [0, 86_401] {
        assert_eq!(shop.act(hold(&[(1, 1)], seconds)).1, Outcome::Invalid);
    }
    assert_eq!(shop.stock(), (4, 0));
}

#[test]
fn holds_beyond_the_limit_take_the_place_of_ended_ones_or_are_refused_for_now() {
    let mut shop = Shop::new(&[9]);
    shop.replica.limits.holds = 2;
    shop.restart();
    let (first, _) = shop.act(hold(&[(1, 1)], 1));
    shop.act(hold(&[(1, 1)], 60));
    assert_eq!(shop.send(7, hold(&[(1, 1)], 60)), Outcome::TooManyHolds);
    shop.pass(3);
    assert!(shop.send(7, hold(&[(1, 1)], 60)).took_effect(), "the same client tries again");
    assert_eq!(shop.act(Action::BuyHold { hold: first }).1, Outcome::NoSuchHold);
    assert_eq!(shop.stock(), (7, 2));
}

/// 500,000 holds must fit into the memory of a replica. docs/operator/planning.md has the figure.
#[test]
fn a_hold_takes_little_memory() {
    const COUNT: u64 = 10_000;
    let title: Arc<str> = "A signed first edition".into();
    let fill = || {
        let mut holds = Holds::default();
        for n in 0..COUNT {
            let line = OrderLine { item_number: 1, title: title.clone(), quantity: 1, unit_cost: 40 };
            let version = Version { revision: n, n: 0 };
            let customer = Some(format!("customer-{n}").into());
            let buyer = Buyer { customer, note: None };
            let (lines, ends_ms) = (vec![line], 600_000 + n);
            let hold = StoredHold::new(version, n, lines, buyer, ends_ms, false, n);
            holds.put(CommandId(n.into()), hold, crate::stock::Permit::OF_TESTS);
        }
        holds
    };
    assert_eq!(fuzzing::frugal(400 * COUNT, fill).live() as u64, COUNT);
}
