//! Applies random logs, and compares the results with the model and with invariants.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    Action, Change, Command, CommandId, Existing, Item, KeyOrigin, Line, MAX_NUMBER, NewItem, Outcome, Revision,
    Version,
};
use proptest::{array::uniform2, collection::vec, option, prelude::*};

use super::{Limits, Replica, Store, event, model::Model, time_ms};

const LIMITS: Limits =
    Limits { revisions: 8, records: 12, lasts_ms: 25, idempotency_key_count: 9, holds: 5, places: 0, steps: 500 };

/// How to make a command of a random log.
#[derive(Debug, Clone)]
enum Spec {
    /// A command with a new id, made `age` revisions before it is applied.
    New { origin: KeyOrigin, age: Revision, action: Action },
    /// A copy of an earlier command. If `resent`, its client sends it again.
    Repeat { which: prop::sample::Index, resent: bool },
    /// An earlier id with another body.
    Reuse { which: prop::sample::Index, resent: bool, action: Action },
}

#[derive(Debug, Clone)]
enum Step {
    Entry(Vec<Spec>),
    /// Entries without commands.
    Idle(u64),
}

/// Later levels number their commands by the group, which is not known before the log is applied.
fn version_at_level_six(revision: u64, n: u32) -> catalog_model::Version {
    catalog_model::Version { revision, n: super::Level::Six.first_n(time_ms(revision), 0) + n }
}

fn actions() -> impl Strategy<Value = Action> {
    let number = || 1..6_u64;
    let text = || prop::sample::select(vec!["a", "b", "c d"]).prop_map(|text| text.into());
    let amount = || prop_oneof![8 => 0..9_u64, 1 => MAX_NUMBER - 3..MAX_NUMBER + 2];
    let delta = prop_oneof![8 => -6..9_i64, 1 => Just(i64::MIN), 1 => Just(i64::MAX), 1 => Just(1 << 53)];
    let if_match =
        || option::weighted(0.1, (0..30_u64, 0..3_u32).prop_map(|(revision, n)| version_at_level_six(revision, n)));
    let line = (number(), amount()).prop_map(|(item_number, quantity)| Line { item_number, quantity });
    let new_item = (number(), text(), text(), 0..9_u64, 0..30_u64)
        .prop_map(|(item_number, title, topic, cost, quantity)| NewItem { item_number, title, topic, cost, quantity });
    let asked = || prop_oneof![9 => 0..9_u64, 1 => MAX_NUMBER - 2..MAX_NUMBER + 2];
    let row = (asked(), text(), text(), amount(), amount())
        .prop_map(|(item_number, title, topic, cost, quantity)| NewItem { item_number, title, topic, cost, quantity });
    let existing = prop::sample::select(vec![Existing::Refuse, Existing::Keep, Existing::Update]);
    prop_oneof![
        3 => (option::of(asked()), text(), text(), amount(), amount()).prop_map(
            |(item_number, title, topic, cost, quantity)| Action::AddItem { item_number, title, topic, cost, quantity }
        ),
        4 => (number(), option::of(text()), option::of(text()), option::of(amount()), option::of(delta), if_match())
            .prop_map(|(item_number, title, topic, cost, add_quantity, if_match)| Action::ChangeItem {
                item_number, title, topic, cost, add_quantity, if_match
            }),
        1 => (number(), if_match()).prop_map(|(item_number, if_match)| Action::WithdrawItem { item_number, if_match }),
        8 => vec(line, 0..4).prop_map(|lines| Action::PlaceOrder { lines }),
        1 => vec(new_item, 0..5).prop_map(|mut items| {
            items.sort_by_key(|item| item.item_number);
            items.dedup_by_key(|item| item.item_number);
            Action::LoadItems { items }
        }),
        3 => (vec(row, 0..5), existing).prop_map(|(items, existing)| Action::ImportItems { items, existing }),
    ]
}

fn specs() -> impl Strategy<Value = Spec> {
    let origin = || prop_oneof![Just(KeyOrigin::Made), Just(KeyOrigin::Client)];
    prop_oneof![
        6 => (origin(), prop_oneof![8 => 1..4_u64, 1 => 0..15_u64], actions())
            .prop_map(|(origin, age, action)| Spec::New { origin, age, action }),
        3 => (any::<prop::sample::Index>(), any::<bool>()).prop_map(|(which, resent)| Spec::Repeat { which, resent }),
        1 => (any::<prop::sample::Index>(), any::<bool>(), actions())
            .prop_map(|(which, resent, action)| Spec::Reuse { which, resent, action }),
    ]
}

/// A log: the commands of each entry, from index 1.
fn logs() -> impl Strategy<Value = Vec<Vec<Command>>> {
    let steps =
        vec(prop_oneof![8 => vec(specs(), 1..6).prop_map(Step::Entry), 1 => (1..12_u64).prop_map(Step::Idle)], 1..40);
    steps.prop_map(|steps| {
        let mut log: Vec<Vec<Command>> = Vec::new();
        let mut sent: Vec<Command> = Vec::new();
        for step in steps {
            match step {
                Step::Idle(entries) => log.extend((0..entries).map(|_| Vec::new())),
                Step::Entry(specs) => {
                    let index = log.len() as Revision + 1;
                    log.push(specs.into_iter().map(|spec| resolve(spec, index, &mut sent)).collect());
                }
            }
        }
        log
    })
}

fn resolve(spec: Spec, index: Revision, sent: &mut Vec<Command>) -> Command {
    let fresh = |sent: &mut Vec<Command>, origin, age, action| {
        let id = CommandId(sent.len() as u128 + 1);
        let command = Command { id, origin, born: index.saturating_sub(age), action };
        sent.push(command.clone());
        command
    };
    match spec {
        Spec::New { origin, age, action } => fresh(sent, origin, age, action),
        Spec::Repeat { .. } | Spec::Reuse { .. } if sent.is_empty() => {
            fresh(sent, KeyOrigin::Made, 1, Action::PlaceOrder { lines: vec![] })
        }
        Spec::Repeat { which, resent } => again(which.get(sent), resent, index),
        Spec::Reuse { which, resent, action } => Command { action, ..again(which.get(sent), resent, index) },
    }
}

/// A copy of a command. If `resent`, its client sends it again, perhaps through another front end.
fn again(first: &Command, resent: bool, index: Revision) -> Command {
    match resent {
        true => Command { origin: KeyOrigin::Client, born: index - 1, ..first.clone() },
        false => first.clone(),
    }
}

/// The stock of each item, computed only from first answers and orders.
fn booked(effects: &BTreeMap<Version, (Command, Outcome)>, store: &Store) -> BTreeMap<u64, i128> {
    let mut stock = BTreeMap::new();
    for (command, outcome) in effects.values() {
        match (&command.action, outcome) {
            (_, Outcome::Added(item)) => *stock.entry(item.item_number).or_default() += i128::from(item.quantity),
            (Action::ChangeItem { add_quantity: Some(delta), .. }, Outcome::Changed(item)) => {
                *stock.entry(item.item_number).or_default() += i128::from(*delta);
            }
            (Action::LoadItems { items }, Outcome::Loaded(1..)) => {
                stock.extend(items.iter().map(|item| (item.item_number, i128::from(item.quantity))));
            }
            (Action::ImportItems { items, .. }, Outcome::Imported { .. }) => {
                // An import gives stock to new items only.
                for item in items {
                    stock.entry(item.item_number).or_insert(i128::from(item.quantity));
                }
            }
            _ => {}
        }
    }
    for line in store.orders().iter().flat_map(|order| &order.lines) {
        *stock.entry(line.item_number).or_default() -= i128::from(line.quantity);
    }
    stock
}

/// Applies changes to the items that a watcher knows.
fn watch(mirror: &mut BTreeMap<u64, Item>, changes: &[Change]) {
    assert!(changes.is_sorted_by_key(Change::item_number));
    for change in changes {
        match change {
            Change::Put { item, old_topic } => {
                let before = mirror.insert(item.item_number, item.clone());
                let moved = before.map(|before| before.topic).filter(|topic| *topic != item.topic);
                assert_eq!(&moved, old_topic);
            }
            Change::Withdrawn { item_number, topic, .. } => {
                if let Some(before) = mirror.remove(item_number) {
                    assert_eq!(before.topic, *topic);
                }
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn the_catalogue_does_what_the_model_does(log in logs(), upgraded in uniform2(0..40_u64), is_newest: bool) {
        let newest = if is_newest { super::Level::NEWEST } else { super::Level::Six };
        let mut replica = Replica { upgraded, newest, ..Replica::new(LIMITS) };
        let mut model = Model::new(LIMITS);
        let mut mirror = BTreeMap::new();
        for commands in &log {
            let (index, level) = (replica.next(), replica.level());
            let applied = replica.entry(commands);
            watch(&mut mirror, &event(&applied).map_or(Vec::new(), |event| event.changes));
            prop_assert_eq!(applied.answers, model.apply(index, time_ms(index), level, replica.catalogue.group(), commands), "entry {}", index);
            let (items, more) = replica.catalogue.items().items(None, None, None, 99).unwrap();
            prop_assert!(!more && items.len() as u64 == replica.catalogue.items().len());
            prop_assert_eq!(&items, &model.items.values().flatten().cloned().collect::<Vec<_>>());
            prop_assert_eq!(&items, &mirror.values().cloned().collect::<Vec<_>>());
            for topic in ["a", "b", "c d"] {
                let of_topic: Vec<_> = items.iter().filter(|item| &*item.topic == topic).cloned().collect();
                prop_assert_eq!(replica.catalogue.items().items(Some(topic), None, None, 99).unwrap().0, of_topic);
            }
            prop_assert_eq!(replica.store.orders(), model.orders.clone());
        }
    }

    /// Checks these invariants without the model.
    #[test]
    fn stock_is_conserved_and_nothing_takes_effect_twice(log in logs()) {
        // The usual limits keep records for a day, which is longer than any log here.
        let mut replica = Replica::new(Limits { revisions: 8, records: 12, ..Limits::default() });
        let mut effects = BTreeMap::new();
        let mut made = BTreeMap::new();
        // An id made by a front end is only remembered within the window. If a client uses it as its own key after
        // that, the command is a new one, so such ids are left out.
        let from = |origin| {
            let commands = log.iter().flatten().filter(move |command| command.origin == origin);
            commands.map(|command| command.id).collect::<BTreeSet<_>>()
        };
        let taken = &from(KeyOrigin::Made) & &from(KeyOrigin::Client);
        for commands in &log {
            for (command, answer) in commands.iter().zip(replica.entry(commands).answers) {
                if !answer.outcome.took_effect() {
                    continue;
                }
                if !taken.contains(&command.id) {
                    let first = *made.entry(command.id).or_insert(answer.version);
                    prop_assert_eq!(first, answer.version, "{:?} took effect twice", command.id);
                }
                effects.insert(answer.version, (command.clone(), answer.outcome));
            }
            let booked = booked(&effects, &replica.store);
            for item in replica.catalogue.items().items(None, None, None, 99).unwrap().0 {
                prop_assert_eq!(booked[&item.item_number], i128::from(item.quantity));
                prop_assert!(item.quantity <= MAX_NUMBER && item.cost <= MAX_NUMBER);
            }
            let mut ids: Vec<_> = replica.store.orders().iter().map(|order| order.id).collect();
            ids.sort();
            prop_assert!(ids.is_sorted_by(|a, b| a < b), "one order an id");
        }
    }

    /// A replica that restarts or installs a snapshot then applies entries like one that does not.
    #[test]
    fn a_restart_changes_nothing(log in logs(), at in any::<prop::sample::Index>(), verified: bool, upgraded in uniform2(0..40_u64)) {
        let new = || Replica { upgraded, ..Replica::new(LIMITS) };
        let (mut whole, mut restarted) = (new(), new());
        let at = at.index(log.len());
        for (place, commands) in log.iter().enumerate() {
            if place == at {
                let store = &restarted.store;
                restarted.catalogue = if verified { store.restore_verified(LIMITS) } else { store.restore(LIMITS) }.unwrap();
            }
            let (a, b) = (whole.entry(commands), restarted.entry(commands));
            prop_assert_eq!(a.answers, b.answers);
            prop_assert_eq!(a.event, b.event);
            prop_assert_eq!(a.rows, b.rows);
            prop_assert_eq!(whole.catalogue.state_hash(), restarted.catalogue.state_hash());
            prop_assert_eq!(whole.catalogue.meta(), restarted.catalogue.meta());
        }
        prop_assert_eq!(whole.store, restarted.store);
    }
}
