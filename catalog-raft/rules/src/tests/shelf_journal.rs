//! The journal tells each location's past shelf, and a command whose books do not balance halts.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, Data, EntryKind, JournalEntry, JournalQuery, Outcome, ReadScope},
};

use super::{answers::answer_mostly, released_hashes::actions::Actions, shop::Shop};
use crate::{
    Catalogue, Level, MemoryStore,
    context::Context,
    entry_changes::EntryChanges,
    stock::{Account, Cause, Movement},
    warehouse::locations::main,
};

/// The shelf and the committed units, by item and location.
type Shelves = BTreeMap<(u64, String), (i64, i64)>;

fn shelves(catalogue: &Catalogue) -> Shelves {
    let Catalogue { view, selling, .. } = catalogue;
    let mut all = Shelves::new();
    for item in 1..=4 {
        for code in ["main", "east", "west"].map(Into::into) {
            let stock = selling.stock_at(view, item, &code);
            let shelf = match view.item(item) {
                None => view.shelves.remaining(item, &code).unwrap_or(u64::MAX).min(stock.committed).cast_signed(),
                Some(_) if view.is_kit(item) => 0,
                Some(_) => {
                    let known = (stock.available + stock.held + stock.committed).cast_signed();
                    let drift = if view.is_tracked(item) { 0 } else { view.shelves.untracked_change(item, &code) };
                    known + drift - (stock.owed + stock.promised).cast_signed()
                }
            };
            all.insert((item, code.to_string()), (shelf, stock.committed.cast_signed()));
        }
    }
    all.retain(|_, figures| *figures != (0, 0));
    all
}

fn journal(store: &MemoryStore) -> Vec<JournalEntry> {
    let mut entries = Vec::<JournalEntry>::new();
    loop {
        let query = JournalQuery::new(entries.last().map(|entry| entry.cursor), 1000, false);
        let Data::Journal(page) = store.read(&ReadScope::Journal(query)) else { panic!() };
        entries.extend(page.entries);
        if !page.more {
            return entries;
        }
    }
}

/// Returns the shelves after each entry, from that of the upgrade on.
fn trade(store: &mut MemoryStore, seed: u64) -> BTreeMap<u64, Shelves> {
    let mut actions = Actions::new(seed);
    let upgrade_at = actions.draws.pick(&[1, 25]);
    let mut past = BTreeMap::from([(0, Shelves::new())]);
    for index in 1..70 {
        if index == upgrade_at {
            store.level = Level::NEWEST;
            past = BTreeMap::from([(index - 1, shelves(store.catalogue()))]);
        }
        let mut drawn = match index {
            1 => actions.first_items(),
            2 => actions.settings(),
            _ => (0..actions.draws.below(4)).map(|_| actions.next()).collect(),
        };
        for action in &mut drawn {
            if let Action::Return(units) = action {
                units.missing = actions.draws.pick(&[None, Some(false), Some(true)]);
            }
            if store.level >= Level::Twelve {
                answer_mostly(action, &mut actions.draws);
            }
        }
        let command =
            |(n, action)| Command::new(CommandId(u128::from(index) << 8 | n), KeyOrigin::Made, index - 1, action);
        for answer in store.submit(1_000 * index, (0..).zip(drawn).map(command).collect()).answers {
            match answer.outcome {
                Outcome::Placed(details) | Outcome::Reported(details) => actions.orders.push(details.order.id),
                Outcome::Held(hold) => actions.holds.push(hold.id),
                _ => {}
            }
        }
        past.insert(index, shelves(store.catalogue()));
    }
    past
}

#[test]
fn the_changes_in_the_journal_add_up_to_each_past_shelf() {
    for seed in 0..std::env::var("PROPTEST_CASES").map_or(400, |cases| cases.parse().unwrap()) {
        let mut store = MemoryStore::at_level([Level::Eight, Level::Nine, Level::Ten][seed as usize % 3]);
        let mut past = trade(&mut store, seed);
        let (_, mut sums) = past.pop_first().unwrap();
        let mut entries = journal(&store).into_iter().peekable();
        for (revision, expected) in past {
            while let Some(entry) = entries.next_if(|entry| entry.cursor.version.revision <= revision) {
                for line in entry.lines {
                    for change in line.shelves {
                        let sum = sums.entry((line.item_number, change.location.to_string())).or_default();
                        sum.0 += change.shelf_change;
                        sum.1 += change.committed_change;
                    }
                }
            }
            sums.retain(|_, figures| *figures != (0, 0));
            assert_eq!(sums, expected, "seed {seed}, revision {revision}");
        }
    }
}

/// Runs a rule that is written for the test.
fn execute(rule: impl FnOnce(&mut Context<'_>)) {
    let mut shop = Shop::new(&[5]);
    let hold = shop.ok(super::shop::hold(&[(1, 2)]));
    assert_eq!(hold, HOLD);
    let replica = &mut shop.replica;
    let mut changes = EntryChanges::new(replica.next(), 1, Level::NEWEST);
    let Catalogue { view, selling, .. } = &mut replica.catalogue;
    let mut context = Context { view, selling, changes: &mut changes, ledger: &replica.store };
    rule(&mut context);
    context.settle_stock();
}

const HOLD: CommandId = CommandId(2);

#[test]
#[should_panic(expected = "the journal lacks a change of the units on hand of item 1 at main")]
fn a_rule_cannot_misstate_its_movement() {
    execute(|context| {
        let mut line = context.journal_line(1);
        context.move_units(&mut line, main(), Cause::Delivery, Movement::new(3, Account::Outside, Account::Free));
        line.on_hand_change = 2;
        context.journal(EntryKind::Adjustment, None, vec![line]);
    });
}

#[test]
#[should_panic(expected = "the accounts of item 1 at main differ from its movements")]
fn a_rule_cannot_lose_the_units_of_a_hold() {
    execute(|context| context.remove_bought_hold(HOLD));
}
