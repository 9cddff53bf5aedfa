//! Compares the index with a scan of every title.

use crate::stock::Permit;
use std::collections::BTreeMap;

use catalog_model::{Item, ItemNumber, words};
use proptest::{collection::vec, option, prelude::*, sample::Index as Pick};

use super::{
    super::{
        IndexBuilder, Row, View,
        items::{index_state::IndexState, view::NewRow},
    },
    Index, Sets,
};

type Model = BTreeMap<ItemNumber, Item>;

#[derive(Debug, Clone)]
enum Step {
    /// Items above all others, each this far above the one before.
    Load(Vec<(u8, String, String)>),
    Add(ItemNumber, String, String),
    Change(Pick, Option<String>, Option<String>),
    Withdraw(Pick),
    /// Keep a clone, which must not change any more.
    Freeze,
}

#[derive(Debug, Clone)]
struct Query {
    topic: Option<String>,
    q: String,
    after: ItemNumber,
    limit: usize,
}

/// Words with common prefixes, and with letters whose lower case has another length.
fn word() -> impl Strategy<Value = String> {
    prop_oneof![
        4 => "[abAB]{1,4}",
        1 => "[1-3]{1,3}",
        1 => "[σΣςİıßéⒶ本]{1,3}",
    ]
}

fn text() -> impl Strategy<Value = String> {
    let between = prop_oneof![4 => Just(" "), 1 => Just("-"), 1 => Just("… "), 1 => Just("\u{307}")];
    vec((word(), between), 0..5).prop_map(|words| words.into_iter().map(|(word, end)| word + end).collect())
}

fn topic() -> impl Strategy<Value = String> {
    "[xy]{1,2}"
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let number = prop_oneof![4 => 1..400_u64, 1 => (1..60_u64).prop_map(|n| n * n * n * n * n), 1 => Just(1 << 53)];
    let load = vec((1..90_u8, text(), topic()), 1..60);
    let step = prop_oneof![
        1 => load.prop_map(Step::Load),
        6 => (number, text(), topic()).prop_map(|(number, title, topic)| Step::Add(number, title, topic)),
        6 => (any::<Pick>(), option::of(text()), option::of(topic())).prop_map(|(n, title, topic)| Step::Change(n, title, topic)),
        4 => any::<Pick>().prop_map(Step::Withdraw),
        1 => Just(Step::Freeze),
    ];
    vec(step, 1..60)
}

fn queries() -> impl Strategy<Value = Vec<Query>> {
    let after = prop_oneof![Just(0), 0..400_u64, any::<u64>()];
    let limit = prop_oneof![0..4_usize, Just(1000)];
    let query = (option::of(topic()), text(), after, limit);
    vec(query.prop_map(|(topic, q, after, limit)| Query { topic, q, after, limit }), 1..20)
}

fn matches(item: &Item, query: &Query) -> bool {
    query.topic.as_ref().is_none_or(|topic| **topic == *item.topic)
        && words(&query.q).all(|begins| words(&item.title).any(|word| word.starts_with(&*begins)))
}

fn scan(model: &Model, query: &Query) -> (Vec<Item>, bool) {
    let above = model.iter().filter(|(number, _)| **number > query.after).map(|(_, item)| item);
    let mut found = above.filter(|item| matches(item, query));
    let first = found.by_ref().take(query.limit).cloned().collect();
    (first, found.next().is_some())
}

fn item(item_number: ItemNumber, title: &str, topic: &str) -> Item {
    let version = catalog_model::Version { revision: 1, n: 0 };
    Item { item_number, title: title.into(), topic: topic.into(), cost: 1, quantity: 1, version }
}

/// Applies one step to the view and to the model. A number that was taken once is not given again.
fn take(step: &Step, view: &mut View, model: &mut Model) {
    let picked = |pick: &Pick, model: &Model| {
        (!model.is_empty()).then(|| model.values().nth(pick.index(model.len())).cloned()).flatten()
    };
    match step {
        Step::Freeze => {}
        Step::Load(items) => {
            let mut number = view.greatest_number().unwrap_or(0);
            let items = items.iter().map(|(ahead, title, topic)| {
                number += u64::from(*ahead);
                item(number, title, topic)
            });
            // If two items have the same number, the last one counts.
            let items: Model = items.map(|item| (item.item_number, item)).collect();
            insert(view, &items);
            model.extend(items);
        }
        Step::Add(number, title, topic) => {
            if !view.was_taken(*number) {
                let item = item(*number, title, topic);
                insert(view, &Model::from([(*number, item.clone())]));
                model.insert(*number, item);
            }
        }
        Step::Change(pick, title, topic) => {
            let Some(mut item) = picked(pick, model) else { return };
            item.title = title.as_deref().map_or(item.title.clone(), Into::into);
            item.topic = topic.as_deref().map_or(item.topic.clone(), Into::into);
            item.cost += 1;
            view.replace(item.clone());
            model.insert(item.item_number, item);
        }
        Step::Withdraw(pick) => {
            let Some(item) = picked(pick, model) else { return };
            view.withdraw(item.item_number, Row::Withdrawn, Permit::OF_TESTS);
            model.remove(&item.item_number);
        }
    }
}

/// Adds items as a command does. Their numbers were never taken.
fn insert(view: &mut View, items: &Model) {
    view.add(items.values().cloned().collect(), Permit::OF_TESTS);
}

/// The view after a restart: it has all rows and no index.
fn read_back(model: &Model) -> View {
    let mut view = View::default();
    view.index = IndexState::building();
    let row = |item: &Item| NewRow { item_number: item.item_number, row: Row::Live(item.clone()), hash: 0 };
    view.insert(model.values().map(row).collect());
    view
}

/// The view after a restart, once its index is built.
fn restored(model: &Model) -> View {
    let mut view = read_back(model);
    let mut made = IndexBuilder::of(view.clone()).expect("it has none");
    made.install(&mut view);
    view
}

fn index(view: &View) -> &Index {
    view.index.ready().expect("it is built")
}

/// The numbers in each set, by its text.
fn sets(sets: &Sets) -> BTreeMap<String, Vec<ItemNumber>> {
    let numbers = |set: &super::Postings| {
        let numbers: Vec<_> = set.pages().into_iter().flat_map(super::postings::numbers).collect();
        assert!(set.len() == numbers.len() && !numbers.is_empty() && numbers.is_sorted_by(|a, b| a < b));
        numbers
    };
    sets.iter_from::<[u8]>(&[]).map(|(text, set)| (text.as_str().to_owned(), numbers(set))).collect()
}

/// The last item of two sets is renamed, one for a prefix of the other's. It must leave the longer prefix too.
#[test]
fn the_last_item_of_nested_prefixes_leaves_all_of_their_sets() {
    let (mut view, mut model) = (View::default(), Model::new());
    let add = |number, title: &str| Step::Add(number, title.to_owned(), "x".to_owned());
    for step in [add(1, "baa bab"), add(2, "baaa"), add(3, "b ba")] {
        take(&step, &mut view, &mut model);
    }
    assert!(["b", "ba"].iter().all(|prefix| index(&view).titles.prefixes.get(prefix.as_bytes()).is_some()));
    view.withdraw(1, Row::Withdrawn, Permit::OF_TESTS);
    view.withdraw(2, Row::Withdrawn, Permit::OF_TESTS);
    view.replace(item(3, "another", "x"));
    assert!(index(&view).titles.prefixes.is_empty());
    assert_eq!(view.items(None, Some("ba"), None, 10), Some((Vec::new(), false)));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn a_search_finds_what_a_scan_finds(steps in steps(), queries in queries()) {
        let (mut view, mut model) = (View::default(), Model::new());
        let mut frozen = Vec::new();
        for step in &steps {
            take(step, &mut view, &mut model);
            if let Step::Freeze = step {
                frozen.push((view.clone(), model.clone()));
            }
        }
        let again = restored(&model);
        prop_assert_eq!(sets(&index(&view).titles.words), sets(&index(&again).titles.words), "a restart finds what was found before");
        prop_assert_eq!(sets(&index(&view).topics), sets(&index(&again).topics));
        let prefixes = sets(&index(&view).titles.prefixes);
        for (text, numbers) in sets(&index(&again).titles.prefixes) {
            prop_assert_eq!(&prefixes[&text], &numbers);
        }
        for (text, numbers) in prefixes {
            let all: Vec<_> = model.values().filter(|item| words(&item.title).any(|word| word.starts_with(&text))).collect();
            prop_assert_eq!(numbers, all.iter().map(|item| item.item_number).collect::<Vec<_>>(), "{}", text);
        }
        frozen.extend([(view, model.clone()), (again, model)]);
        for (view, model) in &frozen {
            for query in &queries {
                let found = view.items(query.topic.as_deref(), Some(&query.q), Some(query.after), query.limit);
                prop_assert_eq!(found.unwrap(), scan(model, query), "{:?}", query);
            }
        }
    }

    /// A restart does not wait for the index. The changes until it is ready must be in it, however often it caught up.
    #[test]
    fn an_index_made_meanwhile_misses_nothing(before in steps(), meanwhile in steps(), follows in vec(any::<bool>(), 60)) {
        let (mut view, mut model) = (View::default(), Model::new());
        before.iter().for_each(|step| take(step, &mut view, &mut model));
        let mut view = read_back(&model);
        let mut made = IndexBuilder::of(view.clone()).expect("it has none");
        for (step, follows) in meanwhile.iter().zip(follows) {
            take(step, &mut view, &mut model);
            prop_assert_eq!(view.items(None, Some("a"), None, 1), None, "nothing is found before");
            if follows {
                made.follow(view.clone());
                prop_assert_eq!(made.lacks(&view), 0);
            }
        }
        made.install(&mut view);
        let again = restored(&model);
        prop_assert_eq!(sets(&index(&view).titles.words), sets(&index(&again).titles.words));
        prop_assert_eq!(sets(&index(&view).topics), sets(&index(&again).topics));
        for query in ["a", "b 1", "aa"] {
            prop_assert_eq!(view.items(None, Some(query), None, 1000), again.items(None, Some(query), None, 1000));
        }
    }

    /// Reads a list page by page while the catalogue changes. Items that match all the time come exactly once, in
    /// order, and no item comes twice.
    #[test]
    fn a_cursor_survives_changes(before in steps(), between in vec(steps(), 0..6), query in queries(), limit in 1..5_usize) {
        let query = &query[0];
        let (mut view, mut model) = (View::default(), Model::new());
        before.iter().for_each(|step| take(step, &mut view, &mut model));
        let mut always: Vec<_> = scan(&model, &Query { after: 0, limit: usize::MAX, ..query.clone() }).0.into_iter().map(|item| item.item_number).collect();
        let mut between = between.into_iter();
        let (mut seen, mut after) = (Vec::new(), 0);
        loop {
            let (page, more) = view.items(query.topic.as_deref(), Some(&query.q), Some(after), limit).unwrap();
            seen.extend(page.iter().map(|item| item.item_number));
            if !more {
                break;
            }
            after = page.last().expect("a page with more behind it has items").item_number;
            for step in between.next().into_iter().flatten() {
                take(&step, &mut view, &mut model);
                always.retain(|number| model.get(number).is_some_and(|item| matches(item, query)));
            }
        }
        prop_assert!(seen.is_sorted_by(|a, b| a < b), "{:?}", seen);
        prop_assert!(always.iter().all(|number| seen.contains(number)), "{:?} of {:?}", seen, always);
    }
}
