//! The random histories of `warehouse_random`, with owed and promised units and channels' orders among their commands.

use std::collections::BTreeMap;

use catalog_model::{
    OrderId, Version,
    v2::{
        Action, Answer, Command, Data, JournalEntry, JournalLine, LocationStock, OrderQuery, Outcome, ReadScope,
        Shipment,
    },
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level, Replica,
    absent_units::{arrive, count_short, promise},
    channels::{line, report_with},
    corrections::read,
    draws::Draws,
    warehouse_random::{CODES, ITEMS, KINDS, Step, Units, run, stock},
};
use crate::{
    units,
    warehouse::locations::{is_pooled, or_main},
};

pub(super) const NEW_KINDS: u8 = 40;

pub(super) fn action((kind, item, number, [one, other], back): Step, version: u64, order: OrderId) -> Action {
    let (flag, code) = (number > 2, CODES[one]);
    let named = (other > 1).then_some(code);
    match kind - KINDS {
        kind @ 0..=17 => {
            let shipped = (other as u64).min(number);
            let mut lines =
                [line(item, number, shipped, shipped / 2), line(back as u64 % 4, 1, u64::from(kind % 2), 0)];
            lines[0].id = (back % 3 == 0).then(|| "a".into());
            lines[0].location = (back == 2).then(|| CODES[other].into());
            lines[0].none_shipped = shipped == 0 && one > 1;
            if kind % 4 == 2 {
                lines[1].taken_back = std::mem::take(&mut lines[1].quantity);
            }
            let version = if kind == 0 { version / 2 } else { version };
            report_with(&(kind % 3).to_string(), version, &lines[..=usize::from(flag)], |report| {
                report.cancelled = kind > 14;
                report.locations.extend(named.map(Into::into));
                report.customer = (back > 4).then(|| ["ada", "bob"][back % 2].into());
            })
        }
        18..=22 => count_short(item, Some(code), number / 3),
        23..=28 => promise(item, named, number.cast_signed(), false),
        29..=31 => promise(item, named, -1 - one.cast_signed() as i64, flag),
        32..=35 => arrive(item, named, 1 + number / 2, (one > 0).then_some(flag)),
        _ => {
            let mut shipment = Shipment::new(order, Vec::new());
            (shipment.from, shipment.location) = (Some(code.into()), (!flag).then(|| CODES[other].into()));
            Action::Ship(shipment)
        }
    }
}

/// `has_commitments` says that the whole journal is of level 9.
pub(super) fn check_journal(replica: &Replica, entries: &[JournalEntry], has_commitments: bool) {
    let agrees = |change: fn(&JournalLine) -> i64, units: fn(&LocationStock) -> u64| {
        ITEMS.into_iter().all(|item| {
            let lines = entries.iter().flat_map(|entry| &entry.lines).filter(|line| line.item_number == item);
            let stock = stock(replica, units).into_iter().filter(|((other, _), _)| *other == item);
            lines.map(change).sum::<i64>() == stock.map(|(_, units)| units).sum::<i64>()
        })
    };
    assert!(agrees(|line| line.owed_change, |stock| stock.owed), "owed: {entries:#?}");
    assert!(agrees(|line| line.promised_change, |stock| stock.promised), "promised: {entries:#?}");
    assert!(!has_commitments || agrees(|line| line.committed_change, |stock| stock.committed), "{entries:#?}");
}

pub(super) fn check_debts(replica: &Replica) {
    let (selling, view) = (&replica.catalogue.selling, &replica.catalogue.view);
    for item in ITEMS {
        for stock in selling.stock_everywhere(view, item) {
            assert!(stock.owed == 0 || stock.available == 0, "a free unit has not paid a debt: {stock:?}");
            assert!(stock.owed + stock.promised == 0 || view.is_stocked(item), "{stock:?}");
        }
        assert_eq!(view.awaited.contains(&item), selling.waiting.count(item) > 0);
    }
    check_waiting_orders(replica);
}

/// Hands out each shelf to the oldest orders first. The others must say what they wait for.
fn check_waiting_orders(replica: &Replica) {
    let list = |ready, newest_first| {
        let mut query = OrderQuery::new(None, 1000, newest_first);
        query.ready = Some(ready);
        let Data::Orders { orders, .. } = read(replica, &ReadScope::Orders(query)) else { panic!() };
        orders.into_iter().map(move |order| (order.order.version, (ready, order.shipping.unwrap())))
    };
    let mut shelves = stock(replica, LocationStock::on_shelf);
    for ((item, code), units) in &mut shelves {
        let remaining = replica.catalogue.view.shelves.remaining(*item, &code.as_str().into());
        *units = remaining.map_or(*units, u64::cast_signed);
    }
    for (ready, shipping) in BTreeMap::from_iter(list(true, false).chain(list(false, true))).into_values() {
        let mut missing = shipping.to_ship.clone();
        for units in &mut missing {
            let shelf = shelves.entry((units.item_number, units.location.to_string())).or_default();
            let taken = units.quantity.cast_signed().min(*shelf);
            *shelf -= taken;
            units.quantity -= taken.unsigned_abs();
        }
        missing.retain(|units| units.quantity > 0);
        assert_eq!((ready, shipping.waiting_for), (missing.is_empty(), missing));
    }
}

fn is_fact(action: &Action) -> bool {
    match action {
        Action::ReportOrder(_) => true,
        Action::CountStock(count) => count.accept_shortage,
        Action::ChangeShipment(change) => change.restock == Some(false),
        Action::ChangeItem(patch) => {
            patch.accept_shortage || patch.profile.as_ref().is_some_and(|profile| profile.tracked == Some(true))
        }
        _ => false,
    }
}

/// Only a fact makes the store owe a unit, and it grants none that a debt claims. `before` is what it owed before the
/// entry.
pub(super) fn check_entry(replica: &Replica, commands: &[Command], answers: &[Answer], before: &Units) {
    let owes_more = stock(replica, |stock| stock.owed).iter().any(|(at, units)| Some(units) > before.get(at));
    assert!(!owes_more || commands.iter().any(|command| is_fact(&command.action)), "{commands:?}");
    let ([command], [answer]) = (commands, answers) else { return };
    let is_new = |version: Version| version.revision == replica.catalogue.applied();
    let granted = match (&command.action, &answer.outcome) {
        (Action::Buy(_), Outcome::Placed(it)) if is_new(it.order.version) => {
            or_main(&it.from, &units::Units::of_rows(&it.order.lines))
        }
        (Action::Hold(_), Outcome::Held(it)) if is_new(it.version) && it.position.is_none() => {
            or_main(&it.from, &units::Units::of_rows(&it.lines))
        }
        _ => return,
    };
    let (shop, view) = (&replica.catalogue.selling.shop, &replica.catalogue.view);
    for units in granted.iter().filter(|units| is_pooled(shop, &units.location)) {
        let item = view.item(units.item_number).unwrap();
        assert!(view.pooled_free(item) >= view.shelves.owed_in_pool(item.item_number), "{units:?} is owed");
    }
}

pub(super) fn run_seed(seed: u64) {
    let mut draws = Draws(seed);
    let mut step = || {
        let kind = draws.below((KINDS + NEW_KINDS).into()) as u8;
        let locations = [(); 2].map(|()| draws.below(4) as usize);
        (kind, 1 + draws.below(2), draws.below(9), locations, 1 + draws.below(8) as usize)
    };
    let entries = Vec::from_iter((0..40).map(|_| vec![step(), step()]));
    run([Level::Eight, Level::NEWEST], 0, 5, &entries);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(94), ..ProptestConfig::default() })]

    #[test]
    fn only_facts_make_debts_and_no_owed_unit_is_granted(
        opens_at in 0..4_usize,
        upgrades_at in prop_oneof![Just(0), 0..15_usize],
        entries in vec(vec((0..KINDS + NEW_KINDS, 1..3_u64, 0..9_u64, [0..4_usize, 0..4_usize], 1..9_usize), 0..3), 10..90),
    ) {
        run([Level::Eight, Level::NEWEST], opens_at, upgrades_at, &entries);
    }
}
