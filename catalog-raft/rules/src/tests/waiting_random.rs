//! Random histories of all commands across the rises to levels 6 and 7, one step of background work at a time. They
//! check the properties of waiting lists, the sums of the journal, and that a replica which restarts after each entry
//! decides like one that never does.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{
        Action, Cancellation, Command, EntryKind, Erasure, HoldDetails, HoldState, Return, SaleState, Wait, Withdrawal,
    },
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level, Limits, Replica, add,
    answers::for_level,
    change,
    journal::history,
    selling::limit,
    shop::{buy, buy_ahead, buy_place, count, edit, edit_profile, hold_with, join, open},
};

/// The kind of command, its item, a number, and how far back the command is that it refers to.
type Step = (u8, u64, u64, usize);

const ITEMS: [u64; 2] = [3, 4];

fn action((kind, item, number, _): Step, earlier: CommandId, now_ms: u64) -> Action {
    let (line, flag) = ((item, 1 + number % 3), number > 2);
    match kind {
        0..=13 => join(&format!("c{kind}"), line, Wait::new(1 + number as u32, (kind == 0).then_some(2))),
        14..=16 => hold_with(&[line], |hold| (hold.seconds, hold.replaces) = (3, (kind == 14).then_some(earlier))),
        17..=20 => Action::BuyHold { hold: earlier },
        21 => Action::ReleaseHold { hold: earlier },
        22 => Action::ExtendHold { hold: earlier, seconds: 5 },
        23..=24 => buy(&[line, (7 - item, 1)][..=usize::from(flag)]),
        25 => Action::Return(Return::new(earlier, Vec::new(), flag)),
        26 => Action::Cancel(Cancellation::new(earlier)),
        27 => change(item, number.cast_signed() - 2).into(),
        28 => count(&[(item, number)], flag),
        29 => limit(item, flag.then_some(number)).into(),
        30..=31 => {
            edit_profile(item, |profile| profile.opens_at_ms = Some(flag.then_some(now_ms + number * 500 - 2_000)))
        }
        32..=33 => open(item, number),
        34 => edit_profile(item, |profile| profile.tracked = Some(flag)),
        35 => edit_profile(item, |profile| profile.on_sale = Some(flag)),
        36 if number == 0 => Action::WithdrawItem(Withdrawal::new(item, None)),
        36 => edit(item, |patch| patch.cost = Some(number)),
        37 if flag => buy_place(earlier),
        37 => buy_ahead(&format!("c{}", 1 + number), &[line]),
        _ => Action::Erase(Erasure::new((0..9).map(|back| CommandId(earlier.0.saturating_sub(back))).collect())),
    }
}

fn holds_of(replica: &Replica, sent: &[Command], item: u64) -> BTreeMap<CommandId, HoldDetails> {
    let all = sent.iter().filter_map(|command| replica.catalogue.selling.hold_or_place(command.id)?.ok());
    all.filter(|hold| hold.lines[0].item_number == item).map(|hold| (hold.id, hold)).collect()
}

fn check_journal(replica: &Replica, item: u64) {
    let entries = history(&replica.store, item);
    if entries.is_empty() {
        return assert!(replica.catalogue.has_backlog() || replica.catalogue.stock(item).is_none());
    }
    let on_hand = replica.catalogue.stock(item).map_or(0, |stock| stock.available + stock.held);
    assert_eq!(entries.iter().map(|(_, change)| change).sum::<i64>(), on_hand.cast_signed(), "{entries:?}");
    assert!(entries[1..].iter().all(|(kind, _)| *kind != EntryKind::Opening), "{entries:?}");
}

fn check_list(
    replica: &Replica,
    item: u64,
    before: &BTreeMap<CommandId, HoldDetails>,
    now: &BTreeMap<CommandId, HoldDetails>,
) {
    let catalogue = &replica.catalogue;
    let waiting: Vec<_> = now.values().filter(|place| place.state() == HoldState::Waiting).collect();
    let (Some(list), Some(stock)) = (catalogue.waiting_list(item), catalogue.stock(item)) else {
        return assert!(waiting.is_empty() || catalogue.has_backlog(), "places outlive their item");
    };
    let profile = catalogue.items().details(item).unwrap().profile.unwrap_or_default();
    let (free, ever) = if profile.untracked { (9, 9) } else { (stock.available, stock.available + stock.held) };
    let is_level_seven = catalogue.level() == Level::Seven;
    assert_eq!(list.waiting, waiting.len() as u64);
    for (id, hold) in now {
        let (was, wanted) = (before.get(id), hold.lines[0].quantity);
        let is_new = was.is_none_or(|was| was.place != hold.place);
        if let Some(was) = was.filter(|was| was.ticket.is_some()) {
            assert!(hold.ticket == was.ticket && hold.position <= was.position, "{was:?} fell back: {hold:?}");
        }
        match hold.place {
            Some(HoldState::SoldOut) if is_new => assert!(wanted > ever && hold.ticket.is_some(), "sold out too early"),
            Some(HoldState::Waiting) => {
                assert!(hold.ticket.is_none_or(|ticket| ticket > list.called) && wanted <= list.max_quantity);
                if !catalogue.has_backlog() && list.state != SaleState::Scheduled {
                    assert!(wanted <= ever || (is_level_seven && profile.off_sale), "it waits in vain");
                    assert!(hold.position.unwrap() > 1 || wanted > free || profile.off_sale, "a unit is idle");
                }
            }
            None if is_new && hold.ticket.is_some() => {
                assert!(hold.ticket <= Some(list.called) && list.state != SaleState::Scheduled, "served out of turn");
            }
            None if is_new => assert!(waiting.iter().all(|place| place.version > hold.version), "it jumped the list"),
            _ => {}
        }
    }
}

fn run([six, seven]: [usize; 2], entries: &[Vec<Step>]) {
    let limits = Limits { revisions: 10, records: 100, steps: 1, places: 12, ..Limits::default() };
    let [mut steady, mut restarting] = [(); 2].map(|()| {
        let mut replica = Replica { newest: Level::Five, ..Replica::new(limits) };
        (0..4).for_each(|_| assert!(replica.act(add(None, "t")).took_effect()));
        replica
    });
    let mut sent: Vec<Command> = Vec::new();
    for (at, steps) in entries.iter().enumerate() {
        let level = if at < six {
            Level::Five
        } else if at < seven {
            Level::Six
        } else {
            Level::Seven
        };
        (steady.newest, restarting.newest) = (level, level);
        let before = ITEMS.map(|item| {
            let version = steady.catalogue.items().item(item).map(|item| item.version);
            (item, holds_of(&steady, &sent, item), steady.catalogue.waiting_list(item), version)
        });
        let first = sent.len();
        for &step in steps {
            let earlier = sent.len().saturating_sub(step.3);
            let action = for_level(level, action(step, CommandId(earlier as u128), steady.next() * 1_000));
            if step.0 > 39 {
                sent.extend(sent.get(earlier).cloned());
            } else if action.min_level() <= level as u8 {
                sent.push(Command::new(CommandId(sent.len() as u128), KeyOrigin::Client, steady.next() - 1, action));
            }
        }
        let [one, other] =
            [&mut steady, &mut restarting].map(|replica| replica.apply(replica.next() * 1_000, &sent[first..]));
        assert_eq!((&one.answers, one.rows, one.event), (&other.answers, other.rows, other.event));
        restarting.catalogue = restarting.store.restore(limits).unwrap();
        for (item, holds, list, version) in before.into_iter().filter(|_| level >= Level::Six) {
            check_journal(&steady, item);
            check_list(&steady, item, &holds, &holds_of(&steady, &sent, item));
            if let (Some(was), Some(now)) = (list, steady.catalogue.waiting_list(item)) {
                let is_announced = steady.catalogue.items().item(item).map(|item| item.version) != version;
                let stays_paused =
                    was.paused && now.paused && steps.iter().all(|step| ![35, 37, 40, 41, 42, 43].contains(&step.0));
                if stays_paused && level == Level::Seven {
                    assert_eq!((now.sold_out, now.served), (was.sold_out, was.served), "during a pause");
                }
                assert!(now.called >= was.called && (now == was || is_announced), "{was:?}, then {now:?}");
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(7), ..ProptestConfig::default() })]

    #[test]
    fn lists_are_fair_and_the_journal_adds_up(
        rises in (0..12_usize, 0..40_usize),
        entries in vec(vec((0..44_u8, 3..5_u64, 0..9_u64, 1..14_usize), 0..5), 10..70),
    ) {
        run(rises.into(), &entries);
    }
}
