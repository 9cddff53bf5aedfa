//! Holds have no index. Each combination of their filters finds what a full scan finds, in one pass over the holds.

use catalog_model::{
    CommandId, KeyOrigin, OrderId,
    v2::{Action, Command, Data, HoldFilter, HoldQuery, NewItem, Wait},
};

use super::{
    filters::{Filters, START_MS, combinations},
    store_size,
};
use crate::{
    MemoryStore,
    holds::page::MAX_SCAN,
    tests::{
        draws::Draws,
        shop::{edit_profile, hold_with},
    },
};

const LIMIT: usize = 1_000;
/// The sale of this item has not opened, so its customers get places on its waiting list.
const AWAITED_ITEM: u64 = 3;

const FILTERS: &Filters = &[
    ("customer", &["c7", "none"]),
    ("reference", &["r7", "none"]),
    ("by", &["t1", "none"]),
    ("item", &["1", "3", "99"]),
    ("state", &["waiting", "any"]),
];

/// Sends the hold with this number, and returns its value for each filter.
fn add_hold(store: &mut MemoryStore, number: u64) -> [String; 5] {
    let item = 1 + number % 3;
    let [customer, reference, by] = [format!("c{number}"), format!("r{}", number % 1_000), format!("t{}", number % 2)];
    let action = hold_with(&[(item, 1)], |hold| {
        hold.purchase.buyer.customer = Some(customer.as_str().into());
        hold.purchase.reference = Some(reference.as_str().into());
        hold.wait = (item == AWAITED_ITEM).then(|| Wait::new(10, None));
    });
    let mut command = Command::new(CommandId(number.into()), KeyOrigin::Client, store.catalogue().applied(), action);
    command.by = Some(by.as_str().into());
    let answers = store.apply(START_MS, vec![command]).answers;
    assert!(answers[0].outcome.took_effect(), "{answers:?}");
    [customer, reference, by, item.to_string(), if item == AWAITED_ITEM { "waiting" } else { "held" }.into()]
}

fn store_with_items() -> MemoryStore {
    let mut store = MemoryStore::new();
    let mut actions = Vec::from_iter(
        (1..=3).map(|item| Action::AddItem(NewItem::new(Some(item), "Title".into(), "t".into(), 1, 1 << 30))),
    );
    actions.push(edit_profile(AWAITED_ITEM, |profile| profile.opens_at_ms = Some(Some(2 * START_MS))));
    let command = |(n, action)| Command::new(CommandId(u128::from(u64::MAX) + n), KeyOrigin::Client, 0, action);
    store.apply(START_MS, (0..).zip(actions).map(command).collect());
    store
}

/// The ids on all pages, and the number of pages.
fn all_pages(store: &MemoryStore, combination: &[(&str, &str)]) -> (Vec<OrderId>, usize) {
    let value = |name| combination.iter().find(|filter| filter.0 == name).map(|filter| filter.1);
    let mut query = HoldQuery::new(None, LIMIT as u32);
    query.customer = value("customer").map(Into::into);
    query.reference = value("reference").map(Into::into);
    query.by = value("by").map(Into::into);
    query.item = value("item").map(|item| item.parse().unwrap());
    query.state = match value("state") {
        Some("waiting") => HoldFilter::Waiting,
        Some(_) => HoldFilter::Any,
        None => HoldFilter::Held,
    };
    let mut ids = Vec::new();
    let mut pages = 0;
    loop {
        let Data::Holds { holds, more, resume } = store.catalogue().hold_page(&query) else { panic!() };
        ids.extend(holds.iter().map(|hold| hold.id));
        pages += 1;
        query.after = resume.or(ids.last().copied());
        if !more {
            return (ids, pages);
        }
    }
}

#[test]
fn every_combination_of_filters_takes_one_pass() {
    let mut store = store_with_items();
    let count = (store_size() / 10).max(2 * MAX_SCAN as u64);
    let holds = Vec::from_iter((0..count).map(|number| (CommandId(number.into()), add_hold(&mut store, number))));
    let mut most_pages = 0;
    for combination in combinations(FILTERS, FILTERS.len(), &mut Draws(0)) {
        let matches = |values: &[String; 5]| {
            FILTERS.iter().zip(values).all(|((name, _), value)| match combination.iter().find(|it| it.0 == *name) {
                Some((_, wanted)) => wanted == value || *wanted == "any",
                None => value != "waiting",
            })
        };
        let expected = Vec::from_iter(holds.iter().filter(|(_, values)| matches(values)).map(|(id, _)| *id));
        let (ids, pages) = all_pages(&store, &combination);
        assert!(ids == expected, "{combination:?} found {} holds instead of {}", ids.len(), expected.len());
        assert!(pages <= 1 + holds.len() / MAX_SCAN + ids.len() / LIMIT, "{combination:?} took {pages} pages");
        most_pages = most_pages.max(if ids.is_empty() { pages } else { 0 });
    }
    println!("among {count} holds and places, an empty result takes up to {most_pages} pages");
}
