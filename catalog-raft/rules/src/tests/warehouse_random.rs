//! Random histories of shipments and locations among all other commands. Stock, holds, orders and the journal must
//! agree after each entry, and a replica that is rebuilt from its rows each time must decide like one that never
//! restarts.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{
        Action, Allocation, Cancellation, Command, Data, EntryKind, Erasure, Fulfilment, ItemPatch, JournalQuery,
        LocationStock, MAIN, NewHold, OrderDetails, OrderQuery, Outcome, Purchase, ReadScope, Return, Sells, Wait,
        WarehouseFault, Withdrawal,
    },
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level, Limits, Replica, absent_random, add,
    answers::{answered, for_level, track_with_count},
    corrections::{correct, read, reallocate},
    feed::Mirror,
    physical,
    selling::limit,
    shop::{buy_place, count, edit, edit_profile, join},
    sold_units::{buy_at_till, cancel, strict},
    warehouse::{count_shelf, lines, location, purchase_from, ship, shipments, transfer},
};
use crate::{
    units,
    warehouse::locations::{locations_of, or_main},
};

/// The kind of command, its item, a number, two locations, and how far back the command is that it refers to.
pub(super) type Step = (u8, u64, u64, [usize; 2], usize);
/// Units by item and location.
pub(super) type Units = BTreeMap<(u64, String), i64>;

pub(super) const ITEMS: [u64; 2] = [1, 2];
pub(super) const CODES: [&str; 4] = [MAIN, "north", "till", "van"];
pub(super) const SELLS: [Sells; 4] = [Sells::Always, Sells::Always, Sells::WhenNamed, Sells::Never];
pub(super) const REPEAT: u8 = 60;
pub(super) const RESTORE: u8 = 63;
pub(super) const KINDS: u8 = RESTORE + 40;

pub(super) fn action((kind, item, number, [one, other], _): Step, earlier: CommandId) -> Action {
    let (flag, code) = (number > 2, CODES[one]);
    let units = &[(item, 1 + number % 4), (3 - item, 1)][..=usize::from(other == 1)];
    let codes = &[code, CODES[other]][..if one == other { 0 } else { 1 + usize::from(flag) }];
    let purchase = || purchase_from(units, if kind % 2 == 0 { codes } else { &[] }, number != 5);
    let (some, named) = (if flag { &units[..1] } else { &[] }, (other > 1).then_some(code));
    match kind {
        0..=11 => {
            let mut purchase = purchase();
            (purchase.shipped, purchase.ahead) = (kind < 2, kind == 11);
            purchase.reference = flag.then(|| number.to_string().into());
            if kind % 3 == 0 {
                purchase.unit_costs = purchase.lines.iter().map(|_| Some(number)).collect();
            }
            Action::Buy(purchase)
        }
        12..=17 => {
            let mut hold = NewHold::new(purchase(), 1 + number as u32);
            hold.replaces = (kind < 14).then_some(earlier);
            Action::Hold(hold)
        }
        18..=21 => join(&format!("c{kind}"), units[0], Wait::new(1 + number as u32, None)),
        22..=25 => Action::BuyHold { hold: earlier },
        26 if flag => buy_place(earlier),
        26 => Action::ReleaseHold { hold: earlier },
        27..=33 => ship(earlier, some, named),
        34..=37 => {
            let mut back = Return::new(earlier, lines(some), number != 4);
            (back.unshipped, back.location) = (kind == 34, named.map(Into::into));
            Action::Return(back)
        }
        38 => Action::Cancel(Cancellation::new(earlier)),
        39..=44 => transfer(code, CODES[other], units),
        45..=48 => edit(item, |patch| {
            (patch.add_quantity, patch.location) = (Some(number.cast_signed() - 2), named.map(Into::into));
        }),
        49..=51 => count_shelf(item, Some(code), number, other > 1),
        52 => count(&[(item, number)], flag),
        53 => limit(item, (number > 5).then_some(number)).into(),
        54 => edit_profile(item, |profile| profile.tracked = Some(flag)),
        55 => edit_profile(item, |profile| profile.on_sale = Some(number > 0)),
        56 if number == 0 => Action::WithdrawItem(Withdrawal::new(item, None)),
        56 => Action::Erase(Erasure::new(vec![earlier])),
        57 => shipments(flag),
        _ => location(code, (number > 0).then_some(SELLS[if flag { one } else { other }]), number as u32 % 3),
    }
}

/// The commands of level 8, and more shipments and stock for them to work on.
pub(super) fn correction((kind, item, number, [one, other], _): Step, earlier: CommandId, order: CommandId) -> Action {
    let (flag, code) = (number > 2, CODES[one]);
    let some = &[(item, 1)][..usize::from(other < 2)];
    match kind - RESTORE {
        1..=8 => ship(order, some, (!flag).then_some(code)),
        9..=14 => correct(order, 1 + u64::from(other == 0), (!flag).then_some(code)),
        15..=19 => reallocate(order, some, code, flag),
        20..=21 => cancel(order, (other > 0).then_some(flag)),
        22..=24 => action((35, item, number, [one, other], 0), order),
        25..=27 => location(code, Some(SELLS[other]), 2),
        28 => edit_profile(item, |profile| profile.requires_shipping = Some(flag)),
        29..=30 => edit_profile(item, |profile| profile.tracked = Some(flag)),
        31 => strict(flag),
        32 => buy_at_till(earlier),
        _ => count_shelf(item, Some(code), 5 + number, false),
    }
}

/// The commands of level 12. One in eight leaves its questions open.
pub(super) fn with_answers((_, item, number, [one, other], back): Step, action: Action) -> Action {
    let starts_tracking = |patch: &ItemPatch| patch.profile.as_ref().is_some_and(|it| it.tracked == Some(true));
    match action {
        _ if back == 8 => action,
        Action::ChangeItem(patch) if starts_tracking(&patch) && other > 1 => track_with_count(item, &CODES, number),
        Action::ChangeShipment(mut change) if change.cancel && one > 1 => {
            change.restock = Some(false);
            Action::ChangeShipment(change)
        }
        _ => answered(action, CODES[one % 3]),
    }
}

/// The action of a step of any kind, after `sent` commands.
pub(super) fn any_action(step: Step, sent: usize, earlier: CommandId, order: CommandId) -> Action {
    match step.0 {
        KINDS.. => absent_random::action(step, sent as u64, order),
        ..=RESTORE => action(step, earlier),
        _ => correction(step, earlier, order),
    }
}

pub(super) fn orders(replica: &Replica, fulfilment: Option<Fulfilment>) -> Vec<OrderDetails> {
    let mut query = OrderQuery::new(None, 1000, false);
    query.fulfilment = fulfilment;
    let Data::Orders { orders, more: false, .. } = read(replica, &ReadScope::Orders(query)) else { panic!() };
    orders
}

pub(super) fn sum(units: impl IntoIterator<Item = (u64, impl AsRef<str>, i64)>) -> Units {
    let mut sums = Units::new();
    units.into_iter().for_each(|(item, code, units)| *sums.entry((item, code.as_ref().into())).or_default() += units);
    sums.retain(|_, units| *units != 0);
    sums
}

fn allocated(all: impl Iterator<Item = Allocation>) -> Units {
    sum(all.map(|units| (units.item_number, units.location, units.quantity.cast_signed())))
}

pub(super) fn stock(replica: &Replica, of: fn(&LocationStock) -> u64) -> Units {
    let (selling, view) = (&replica.catalogue.selling, &replica.catalogue.view);
    let everywhere = |item| selling.stock_everywhere(view, item).map(move |stock| (item, stock));
    // The holds of a withdrawn item can still be bought, but are not on hand.
    let all = ITEMS.into_iter().flat_map(everywhere).map(|(item, mut stock)| {
        stock.held *= u64::from(view.item(item).is_some());
        (item, stock.location.clone(), of(&stock).cast_signed())
    });
    sum(all)
}

/// `None` unless the item is tracked.
fn on_shelves(replica: &Replica, item: u64) -> Option<physical::Changes> {
    let absent = stock(replica, |stock| stock.owed + stock.promised).into_iter().map(|(key, units)| (key, -units));
    let all = stock(replica, |stock| stock.available + stock.held + stock.committed).into_iter().chain(absent);
    let all = sum(all.map(|((item, code), units)| (item, code, units))).into_iter();
    let of_item = all.filter_map(|((other, code), units)| (other == item).then_some((code, units)));
    replica.catalogue.view.is_stocked(item).then(|| of_item.collect())
}

fn check_quantities(replica: &Replica) {
    let (shop, view) = (&replica.catalogue.selling.shop, &replica.catalogue.view);
    for item in ITEMS.into_iter().filter_map(|item| view.item(item)) {
        let pooled = locations_of(shop).iter().filter(|location| location.sells == Sells::Always);
        let free = pooled.map(|location| view.available_at(item.item_number, &location.code)).sum();
        assert!(
            view.pooled_free(item) == free && (item.quantity == free || replica.catalogue.has_backlog()),
            "{item:?}"
        );
    }
}

fn check_journal(replica: &Replica, has_commitments: bool) {
    let Data::Journal(page) = read(replica, &ReadScope::Journal(JournalQuery::new(None, 1000, false))) else {
        panic!()
    };
    let mut changes = Vec::new();
    for (entry, line) in page.entries.iter().flat_map(|entry| entry.lines.iter().map(move |line| (entry, line))) {
        let at_main = [(MAIN.into(), line.on_hand_change)];
        let parts = if line.locations.is_empty() { &at_main[..] } else { &line.locations };
        assert_eq!(parts.iter().map(|(_, change)| change).sum::<i64>(), line.on_hand_change, "{entry:?}");
        assert!(line.on_hand_change == 0 || ![EntryKind::Transfer, EntryKind::Shipment].contains(&entry.kind));
        changes.extend(parts.iter().map(|(code, change)| (line.item_number, code.clone(), *change)));
    }
    assert_eq!(sum(changes), stock(replica, |stock| stock.available + stock.held), "{:#?}", page.entries);
    absent_random::check_journal(replica, &page.entries, has_commitments);
}

fn check_orders(replica: &Replica) {
    let all = orders(replica, None);
    let to_ship = |order: &OrderDetails| order.shipping.as_ref().map_or_else(Vec::new, |it| it.to_ship.clone());
    assert_eq!(allocated(all.iter().flat_map(to_ship)), stock(replica, |stock| stock.committed));
    let open: Vec<_> = all.iter().filter(|order| !to_ship(order).is_empty()).cloned().collect();
    assert_eq!(orders(replica, Some(Fulfilment::Unshipped)), open);
    let own = all.iter().filter(|order| order.reported.is_none());
    for (order, line) in own.flat_map(|order| order.order.lines.iter().map(move |line| (order, line))) {
        let of_item = |all: Vec<Allocation>| -> u64 {
            all.iter().filter(|units| units.item_number == line.item_number).map(|units| units.quantity).sum()
        };
        assert_eq!(
            of_item(or_main(&order.from, &units::Units::of_rows(&order.order.lines))),
            line.quantity,
            "{order:?}"
        );
        let Some(shipping) = &order.shipping else { continue };
        let [shipped, returned] = [&shipping.shipped, &order.returned]
            .map(|all| all.iter().find(|units| units.item_number == line.item_number).map_or(0, |it| it.quantity));
        let recorded =
            shipping.shipments.iter().filter(|record| !record.cancelled).flat_map(|record| record.lines.clone());
        let recorded = of_item(recorded.collect());
        assert!(recorded == shipped || (recorded, shipped) == (0, line.quantity), "{order:?}");
        let cancelled = line.quantity.checked_sub(shipped + of_item(to_ship(order))).expect("no unit counts twice");
        assert!((cancelled..=cancelled + shipped).contains(&returned), "{order:?}");
    }
}

fn check_holds(replica: &Replica, sent: &[Command]) {
    let catalogue = &replica.catalogue;
    let found = sent.iter().filter_map(|command| catalogue.selling.hold_or_place(command.id)?.ok());
    let holds: BTreeMap<_, _> = found.map(|hold| (hold.id, hold)).collect();
    let live =
        holds.values().filter(|hold| catalogue.selling.holds.get(hold.id).is_some_and(|stored| !stored.has_ended));
    let held = live.flat_map(|hold| or_main(&hold.from, &units::Units::of_rows(&hold.lines)));
    let held = held.filter(|units| catalogue.view.is_stocked(units.item_number));
    assert_eq!(allocated(held), stock(replica, |stock| stock.held));
    for first in holds.values().filter(|place| place.position == Some(1) && !catalogue.has_backlog()) {
        let (item, wanted) = (first.lines[0].item_number, first.lines[0].quantity);
        let is_paused = catalogue.waiting_list(item).unwrap().paused;
        assert!(is_paused || catalogue.view.sellable(catalogue.view.item(item).unwrap()) < wanted, "a unit is idle");
    }
}

/// The free units of each line at each candidate of an order, unless one of its items is awaited, owed or promised.
fn supply(replica: &Replica, purchase: &Purchase) -> Option<Vec<(String, Vec<u64>)>> {
    let (selling, view) = (&replica.catalogue.selling, &replica.catalogue.view);
    let mut codes = purchase.sourcing.as_ref().map_or_else(Vec::new, |sourcing| sourcing.locations.clone());
    if codes.is_empty() {
        let pooled = locations_of(&selling.shop).iter().filter(|location| location.sells == Sells::Always);
        codes = pooled.map(|location| location.code.clone()).collect();
    }
    let free = |code: &str, item| if view.is_tracked(item) { view.available_at(item, code) } else { 99 };
    let row = |code: &str| (code.to_owned(), purchase.lines.iter().map(|line| free(code, line.item_number)).collect());
    let is_plain =
        |item| selling.waiting.count(item) == 0 && view.shelves.owed(item) + view.shelves.promised(item) == 0;
    let is_quiet = purchase.lines.iter().all(|line| is_plain(line.item_number));
    (is_quiet && !replica.catalogue.has_backlog()).then(|| codes.iter().map(|code| row(code)).collect())
}

fn check_allocation(purchase: &Purchase, supply: &[(String, Vec<u64>)], outcome: &Outcome) {
    let wanted: Vec<_> = purchase.lines.iter().map(|line| line.quantity).collect();
    let has_enough = (0..wanted.len()).all(|at| supply.iter().map(|(_, free)| free[at]).sum::<u64>() >= wanted[at]);
    let whole = supply.iter().find(|(_, free)| free.iter().zip(&wanted).all(|(free, wanted)| free >= wanted));
    match outcome {
        Outcome::OutOfStock { .. } => assert!(!has_enough, "a false refusal"),
        Outcome::WarehouseRefused(refusal) if refusal.fault == WarehouseFault::CannotFill => {
            assert!(has_enough && whole.is_none() && purchase.sourcing.as_ref().unwrap().no_split);
        }
        Outcome::Placed(order) => {
            let mut expected = Vec::new();
            for (at, line) in purchase.lines.iter().enumerate() {
                let single = whole.or_else(|| supply.iter().find(|(_, free)| free[at] >= line.quantity));
                let units = single.map_or(supply, std::slice::from_ref).iter();
                let units = units.flat_map(|(code, free)| (0..free[at]).map(move |_| (line.item_number, code, 1)));
                expected.extend(units.take(line.quantity as usize));
            }
            assert_eq!(
                allocated(or_main(&order.from, &units::Units::of_rows(&order.order.lines)).into_iter()),
                sum(expected)
            );
        }
        _ => {}
    }
}

pub(super) fn run(levels: [Level; 2], opens_at: usize, upgrades_at: usize, entries: &[Vec<Step>]) {
    let limits = Limits { revisions: 10, records: 100, steps: 1, places: 12, ..Limits::default() };
    let mut replicas = [(); 2].map(|()| Replica::new(limits));
    let (mut sent, mut now_ms) = (Vec::<Command>::new(), 0);
    let mut mirror = Mirror::default();
    for (at, steps) in entries.iter().enumerate() {
        let (first, placed) = (sent.len(), orders(&replicas[0], None));
        let level = levels[usize::from(at >= upgrades_at)];
        replicas.iter_mut().for_each(|replica| replica.newest = level);
        let mut actions: Vec<Action> = (0..if at == 0 { 2 } else { 0 }).map(|_| add(None, "t").into()).collect();
        if at == opens_at {
            actions.push(shipments(true));
            actions.extend((1..4).map(|one| location(CODES[one], Some(SELLS[one]), 2)));
        }
        let new = |sent: &[Command], action| {
            Command::new(CommandId(sent.len() as u128), KeyOrigin::Client, replicas[0].next() - 1, action)
        };
        for action in actions {
            sent.push(new(&sent, action));
        }
        for &step in steps {
            let earlier = sent.len().saturating_sub(step.4);
            let repeated = sent.get(earlier).filter(|_| (REPEAT..=RESTORE).contains(&step.0)).cloned();
            let earlier = CommandId(earlier as u128);
            let order = placed.get(placed.len().saturating_sub(1 + step.4 % 3)).map_or(earlier, |it| it.order.id);
            let action = any_action(step, sent.len(), earlier, order);
            let action = if level < Level::Twelve { for_level(level, action) } else { with_answers(step, action) };
            if action.min_level() <= level as u8 {
                sent.push(repeated.unwrap_or_else(|| new(&sent, action)));
            }
        }
        // Holds end in an entry of their own, so the first command meets the stock that was read before it.
        now_ms += 1_000;
        replicas.iter_mut().for_each(|replica| drop(replica.apply(now_ms, &[])));
        let order = sent.get(first).filter(|command| command.id.0 == first as u128).and_then(|it| match &it.action {
            Action::Buy(purchase) => Some((purchase, supply(&replicas[0], purchase)?)),
            _ => None,
        });
        let before = ITEMS.map(|item| on_shelves(&replicas[0], item));
        let owed = stock(&replicas[0], |stock| stock.owed);
        let [one, other] = replicas.each_mut().map(|replica| replica.apply(now_ms, &sent[first..]));
        absent_random::check_entry(&replicas[0], &sent[first..], &one.answers, &owed);
        assert_eq!((&one.answers, one.rows, one.event), (&other.answers, other.rows, other.event));
        if let Some((purchase, supply)) = order {
            check_allocation(purchase, &supply, &one.answers[0].outcome);
        }
        for (item, before) in ITEMS.into_iter().zip(before).filter(|_| level >= Level::Eight) {
            if let ([command], Some(before), Some(mut changes)) =
                (&sent[first..], before, on_shelves(&replicas[0], item))
            {
                before.into_iter().for_each(|(code, units)| *changes.entry(code).or_default() -= units);
                changes.retain(|_, change| *change != 0);
                let owed = owed.iter().filter(|((other, _), _)| *other == item).map(|(_, units)| units).sum();
                physical::check(&command.action, &one.answers[0].outcome, &placed, (item, owed), &changes);
            }
        }
        check_quantities(&replicas[0]);
        check_journal(&replicas[0], levels[1] >= Level::Nine && upgrades_at == 0);
        absent_random::check_debts(&replicas[0]);
        check_orders(&replicas[0]);
        check_holds(&replicas[0], &sent);
        // It changes replicas, and often stops within a revision.
        mirror.read(&replicas[at % 2].catalogue, 1 + at as u32 % 2);

        if steps.iter().any(|step| step.0 == RESTORE) {
            for replica in &mut replicas {
                replica.store.meta = replica.store.meta.restored(level, (at as u128 + 1) << 100);
                replica.store.meta.is_closed = false;
                replica.catalogue = replica.store.restore(limits).unwrap();
            }
        }
        // As after a restart, and as after a snapshot.
        let rebuilt = &mut replicas[1];
        let store = &rebuilt.store;
        rebuilt.catalogue = if at % 2 == 0 { store.restore(limits) } else { store.restore_verified(limits) }.unwrap();
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(61), ..ProptestConfig::default() })]

    #[test]
    fn stock_orders_and_the_journal_agree_at_each_location(
        opens_at in 0..6_usize,
        upgrades_at in 0..15_usize,
        entries in vec(vec((0..KINDS, 1..3_u64, 0..9_u64, [0..4_usize, 0..4_usize], 1..9_usize), 0..4), 10..80),
    ) {
        run([Level::Seven, Level::Eight], opens_at, upgrades_at, &entries);
    }
}
