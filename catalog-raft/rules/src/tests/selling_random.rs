//! Random logs of holds, orders, returns, cancellations and limits, with clocks that jump: what must never happen.

use std::collections::BTreeMap;

use catalog_model::{Action, Command, CommandId, KeyOrigin, Line, Outcome};
use proptest::{collection::vec, option, prelude::*};

use super::{
    Limits, Replica, change, order,
    rows::{self, OrderSource, Table},
    selling::{limit, purchase},
};

const LIMITS: Limits =
    Limits { revisions: 8, records: 12, lasts_ms: 60_000, idempotency_key_count: 30, holds: 12, places: 0, steps: 500 };
const STOCK: [u64; 3] = [20, 9, 30];
const CUSTOMERS: [Option<&str>; 3] = [None, Some("ada"), Some("bob")];

type Which = prop::sample::Index;

#[derive(Debug, Clone)]
enum Move {
    Order(u64, u64),
    Buy(u64, u64, usize),
    Hold(u64, u64, usize, u32),
    /// These name an earlier command.
    Pay(Which),
    Extend(Which, u32),
    Release(Which),
    Return(Which, Option<u64>, bool),
    Cancel(Which),
    /// A copy of an earlier command, which comes late.
    Copy(Which),
    Stock(u64, i64),
    Limit(u64, Option<u64>),
}

fn moves() -> impl Strategy<Value = Move> {
    let (item, units, customer) = (|| 1..4_u64, || 1..7_u64, || 0..3_usize);
    let which = any::<Which>;
    prop_oneof![
        2 => (item(), units()).prop_map(|(item, units)| Move::Order(item, units)),
        3 => (item(), units(), customer()).prop_map(|(item, units, customer)| Move::Buy(item, units, customer)),
        6 => (item(), units(), customer(), 1..9_u32).prop_map(|(item, units, customer, s)| Move::Hold(item, units, customer, s)),
        5 => which().prop_map(Move::Pay),
        1 => (which(), 1..9_u32).prop_map(|(which, seconds)| Move::Extend(which, seconds)),
        1 => which().prop_map(Move::Release),
        3 => (which(), option::of(1..4_u64), any::<bool>()).prop_map(|(which, units, restock)| Move::Return(which, units, restock)),
        2 => which().prop_map(Move::Cancel),
        4 => which().prop_map(Move::Copy),
        1 => (item(), -3..9_i64).prop_map(|(item, units)| Move::Stock(item, units)),
        1 => (item(), option::of(2..9_u64)).prop_map(|(item, units)| Move::Limit(item, units)),
    ]
}

/// How much later an entry is proposed than the one before, by its leader's clock.
fn steps() -> impl Strategy<Value = i64> {
    prop_oneof![8 => 0..2_500_i64, 1 => Just(3_600_000), 1 => Just(-3_600_000)]
}

/// What is known of the shop from the outcomes alone.
#[derive(Default)]
struct Model {
    sent: Vec<Command>,
    /// Units that came into stock, or left it without an order.
    supplied: BTreeMap<u64, i128>,
    /// The store's time, and until when each hold must last by it.
    now_ms: u64,
    lasts: BTreeMap<CommandId, u64>,
    voided: Vec<CommandId>,
}

impl Model {
    fn action(&self, next: &Move) -> Action {
        let id = |which: &Which| if self.sent.is_empty() { CommandId(0) } else { which.get(&self.sent).id };
        match next {
            Move::Order(item, units) => order(&[(*item, *units)]),
            Move::Buy(item, units, customer) => Action::Buy(purchase(&[(*item, *units)], CUSTOMERS[*customer])),
            Move::Hold(item, units, customer, seconds) => {
                Action::Hold { purchase: purchase(&[(*item, *units)], CUSTOMERS[*customer]), seconds: *seconds }
            }
            Move::Pay(which) | Move::Copy(which) => Action::BuyHold { hold: id(which) },
            Move::Extend(which, seconds) => Action::ExtendHold { hold: id(which), seconds: *seconds },
            Move::Release(which) => Action::ReleaseHold { hold: id(which) },
            Move::Return(which, units, restock) => {
                let item = self.sent.iter().find(|sent| sent.id == id(which)).and_then(|sent| item_of(&sent.action));
                let line = |quantity: &u64| Line { item_number: item.unwrap_or(1), quantity: *quantity };
                Action::Return { order: id(which), lines: units.iter().map(line).collect(), restock: *restock }
            }
            Move::Cancel(which) => Action::Cancel { order: id(which) },
            Move::Stock(item, units) => change(*item, *units),
            Move::Limit(item, units) => limit(*item, *units),
        }
    }

    /// A new command, or a copy of an old one, and whether it is new.
    fn command(&mut self, next: &Move, index: u64) -> (Command, bool) {
        if let Move::Copy(which) = next
            && !self.sent.is_empty()
        {
            return (which.get(&self.sent).clone(), false);
        }
        let id = CommandId(self.sent.len() as u128 + 1);
        let origin = if id.0.is_multiple_of(2) { KeyOrigin::Made } else { KeyOrigin::Client };
        let command = Command { id, origin, born: index - 1, action: self.action(next) };
        self.sent.push(command.clone());
        (command, true)
    }

    fn note(&mut self, command: &Command, outcome: &Outcome, restocked: u64) {
        match (&command.action, outcome) {
            (Action::ChangeItem { item_number, add_quantity: Some(units), .. }, Outcome::Changed(_)) => {
                *self.supplied.entry(*item_number).or_default() += i128::from(*units);
            }
            (Action::Hold { seconds, .. }, Outcome::Held(_)) => {
                self.lasts.insert(command.id, self.now_ms + u64::from(*seconds) * 1_000);
            }
            (Action::ExtendHold { hold, seconds }, Outcome::Held(_)) => {
                self.lasts.insert(*hold, self.now_ms + u64::from(*seconds) * 1_000);
            }
            (Action::ReleaseHold { hold }, Outcome::Released) => drop(self.lasts.remove(hold)),
            (Action::Cancel { order }, Outcome::Voided) => {
                self.lasts.remove(order);
                self.voided.push(*order);
            }
            (Action::Return { .. } | Action::Cancel { .. }, Outcome::Returned(full)) => {
                *self.supplied.entry(full.order.lines[0].item_number).or_default() += i128::from(restocked);
            }
            _ => {}
        }
    }
}

fn item_of(action: &Action) -> Option<u64> {
    match action {
        Action::PlaceOrder { lines } => Some(lines[0].item_number),
        Action::Buy(purchase) | Action::Hold { purchase, .. } => Some(purchase.lines[0].item_number),
        _ => None,
    }
}

/// The units of each order that were taken back.
fn returned(replica: &Replica) -> BTreeMap<CommandId, u64> {
    let orders = replica.store.orders().into_iter();
    let units = orders
        .map(|order| (order.id, replica.store.extras(order.version).returned.iter().map(|line| line.quantity).sum()));
    units.collect()
}

fn check(replica: &Replica, model: &Model) {
    let orders = replica.store.orders();
    for (item_number, stocked) in (1..).zip(STOCK) {
        let stock = replica.catalogue.stock(item_number).expect("nothing is withdrawn");
        let lines = orders.iter().flat_map(|order| &order.lines).filter(|line| line.item_number == item_number);
        let sold: u64 = lines.map(|line| line.quantity).sum();
        let supplied = i128::from(stocked) + model.supplied.get(&item_number).copied().unwrap_or(0);
        assert_eq!(supplied, i128::from(stock.available + stock.held + sold), "units of item {item_number}");
    }
    for order in &orders {
        let extras = replica.store.extras(order.version);
        assert_eq!(orders.iter().filter(|other| other.id == order.id).count(), 1, "{} has two orders", order.id);
        assert_eq!(extras.source == OrderSource::Void, model.voided.contains(&order.id), "{} was cancelled", order.id);
        for line in &extras.returned {
            let bought = order.lines.iter().find(|of| of.item_number == line.item_number).expect("it was bought");
            assert!(line.quantity <= bought.quantity, "{line:?} of {bought:?}");
        }
    }
    for (id, lasts_ms) in &model.lasts {
        let is_bought = orders.iter().any(|order| order.id == *id);
        let is_live = replica.catalogue.holds(None).any(|hold| hold.id == *id);
        assert!(is_bought || is_live || model.now_ms >= *lasts_ms, "{id} ended too early");
        assert!(!is_live || model.now_ms < lasts_ms + 2_000, "{id} did not end");
    }
}

/// What customers have of items with a limit that was never changed: those units that count.
fn check_limits(replica: &Replica, moves: &[Vec<(Move, i64)>]) {
    let changes = |item: u64| {
        moves.iter().flatten().filter(|(next, _)| matches!(next, Move::Limit(of, _) if *of == item)).count()
    };
    for item_number in 1..4 {
        let Some(limit) = replica.catalogue.stock(item_number).and_then(|stock| stock.per_customer) else { continue };
        for customer in CUSTOMERS.into_iter().flatten().filter(|_| changes(item_number) == 1) {
            let key = rows::customer_key(item_number, customer);
            let units =
                replica.store.get(Table::CustomerUnits, &key).map_or(0, |value| rows::read_value(value).unwrap());
            // Holds from before the limit count too, and may exceed it.
            let before = moves
                .iter()
                .flatten()
                .take_while(|(next, _)| !matches!(next, Move::Limit(of, _) if *of == item_number));
            let held_before = before.map(|(next, _)| match next {
                Move::Hold(of, units, who, _) if (*of, CUSTOMERS[*who]) == (item_number, Some(customer)) => *units,
                _ => 0,
            });
            assert!(
                units <= limit.max(held_before.sum()),
                "{customer} has {units} of item {item_number}, beyond {limit}"
            );
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn nothing_is_sold_twice_lost_or_kept_too_long(
        log in vec(vec((moves(), steps()), 0..5), 1..40), restart_at in any::<Which>(), verified: bool,
    ) {
        let mut replica = Replica { limits: LIMITS, ..Replica::stocked(&STOCK) };
        replica.catalogue = replica.store.restore(LIMITS).unwrap();
        let (mut model, mut time_ms) = (Model::default(), 1_000_000_000_u64);
        let mut before = 0;
        for (place, moves) in log.iter().enumerate() {
            time_ms = time_ms.saturating_add_signed(moves.iter().map(|(_, step)| step).sum::<i64>() + 1);
            model.now_ms += if before == 0 { 2_000 } else { time_ms.saturating_sub(before).min(2_000) };
            before = time_ms;
            // One command an entry, but for those that come with it as copies: the books need to know what each did.
            let index = replica.next();
            let commands: Vec<_> = moves.iter().map(|(next, _)| model.command(next, index)).collect();
            let old = returned(&replica);
            let sent: Vec<_> = commands.iter().map(|(command, _)| command.clone()).collect();
            let answers = replica.entry_at(time_ms, &sent).answers;
            let mut seen = old;
            for ((command, is_new), answer) in commands.iter().zip(answers) {
                let mut restocked = 0;
                if let Outcome::Returned(full) = &answer.outcome {
                    let now = full.returned.iter().map(|line| line.quantity).sum();
                    let known = seen.insert(full.order.id, now).unwrap_or(0);
                    let is_restocked = !matches!(command.action, Action::Return { restock: false, .. });
                    restocked = if is_restocked { now - known } else { 0 };
                }
                if *is_new {
                    model.note(command, &answer.outcome, restocked);
                }
            }
            check(&replica, &model);
            if place == restart_at.index(log.len()) {
                let (hash, meta) = (replica.catalogue.state_hash(), replica.catalogue.meta());
                let store = &replica.store;
                replica.catalogue = if verified { store.restore_verified(LIMITS) } else { store.restore(LIMITS) }.unwrap();
                prop_assert_eq!((replica.catalogue.state_hash(), replica.catalogue.meta()), (hash, meta));
            }
        }
        check_limits(&replica, &log);
    }
}
