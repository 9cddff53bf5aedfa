//! The fuzzy search, sorted lists and counts: by example, and against a scan.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    Item, ItemNumber, Version,
    v2::{ItemQuery, Profile, SaleFilter, Sort, SortField},
};
use proptest::{collection::vec, option, prelude::*};

use crate::{IndexBuilder, Row, View, items::index_state::IndexState, stock::Permit};

pub(super) fn item(item_number: ItemNumber, title: &str, topic: &str) -> Item {
    Item {
        item_number,
        title: title.into(),
        topic: topic.into(),
        cost: 1,
        quantity: 1,
        version: Version { revision: 1, n: 0 },
    }
}

fn profile(sku: &str, vendor: &str, barcode: &str) -> Option<Arc<Profile>> {
    let mut profile = Profile::default();
    [profile.sku, profile.barcode] = [sku, barcode].map(|text| (!text.is_empty()).then(|| text.into()));
    profile.attributes = vec![
        ("description".into(), "unsearched ".repeat(10).into()),
        ("image".into(), "https://example.com/unsearched.png".into()),
        (if sku.len() < 6 { "vendor" } else { "Autor" }.into(), vendor.into()),
    ];
    Some(Arc::new(profile))
}

pub(super) fn search(q: &str) -> ItemQuery {
    let mut query = ItemQuery::new(None, Some(q.into()), None, None);
    query.fuzzy = true;
    query
}

pub(super) fn numbers(view: &View, query: &ItemQuery) -> Vec<ItemNumber> {
    view.query(query, usize::MAX).unwrap().0.iter().map(|details| details.item.item_number).collect()
}

fn shop() -> View {
    let mut view = View::default();
    let rows = [
        ("静岡県産緑茶ティーバッグ", "Tea", "TEA-JP-01", "Yamada", "4901234567894"),
        ("云南普洱茶饼", "Tea", "TEA-CN-02", "Yunlu", ""),
        ("ชาเขียวมะลิ", "Tea", "", "", ""),
        ("유기농녹차 티백", "Tea", "", "", ""),
        ("Men's T-Shirt", "Clothes", "TSH07", "", "012345678905"),
        ("Smørrebrød board from Łódź", "Kitchen", "", "Bodum", ""),
        ("iPhone15 case 500ml", "Phones", "AB-0004711", "", ""),
        ("Bottle, 500 ml", "Kitchen", "", "", ""),
        ("Diamond necklace", "Jewellery", "", "", ""),
        ("AA batteries", "Phones", "", "", ""),
        ("Bread knife, gold plated", "Kitchen", "", "", ""),
        ("Car seat for a pet", "Pets", "", "", ""),
        ("Icecream spoon", "Kitchen", "", "", ""),
        ("Mother-of-pearl button", "Clothes", "", "", ""),
        ("Зелёный чайник", "Kitchen", "", "", ""),
        ("New broad beans", "Garden", "", "", ""),
    ];
    for (number, (title, topic, sku, vendor, barcode)) in (1..).zip(rows) {
        view.add(vec![item(number, title, topic)], Permit::OF_TESTS);
        view.set_profile(number, profile(sku, vendor, barcode));
    }
    view
}

#[test]
fn a_fuzzy_search_finds_what_was_meant_and_nothing_else() {
    let view = shop();
    let cases: &[(&[&str], &[ItemNumber])] = &[
        (
            &[
                "緑茶",
                "ティーバッグ",
                "ﾊﾞｯｸﾞ",
                "静岡 茶",
                "yamada",
                "jp-01",
                "teajp01",
                "4901234567894",
                "4 901234 567894",
            ],
            &[1],
        ),
        (&["茶"], &[1, 2]),
        (&["普洱", "饼", "CN"], &[2]),
        (&["เขียว", "มะลิ"], &[3]),
        (&["녹차"], &[4]),
        (&["tshirt", "tshirts", "t shirt", "mens", "TSH-07"], &[5]),
        (&["0012345678905", "12345678905"], &[5]),
        (&["lodz", "ŁÓDŹ", "smorrebrod", "bodum", "boards"], &[6]),
        (&["iphone 15", "iphone15", "i phone 15", "4711"], &[7]),
        (&["500 ml", "500ml", "500-ML"], &[7, 8]),
        (
            &["necklaces", "dimond", "daimond", "diamomd", "diammond", "dimonds neckalces", "jewelery", "neck lace"],
            &[9],
        ),
        (&["battery", "batery"], &[10]),
        (&["knives", "bread", "kitchen gold"], &[11]),
        (&["ice cream", "ice-creams"], &[13]),
        (&["motherofpearl"], &[14]),
        (&["чайнек", "зеленый"], &[15]),
        (&["carpet", "茶緑", "600 ml", "4712", "490123", "unsearched", "dmnd", "bxx", "diamond tea"], &[]),
    ];
    for (queries, expected) in cases {
        for q in *queries {
            assert_eq!(numbers(&view, &search(q)), *expected, "{q}");
            let mut sorted = search(q);
            sorted.sort = Some(Sort { field: SortField::Cost, is_descending: false });
            assert_eq!(numbers(&view, &sorted), *expected, "{q}, sorted");
        }
    }
    for q in ["necklaces", "tshirt", "lodz", "yamada", "緑茶"] {
        assert_eq!(view.items(None, Some(q), None, 9), Some((Vec::new(), false)), "a plain search for {q}");
    }
}

/// A front end keeps a page of a topic while other topics change.
#[test]
fn a_word_is_corrected_if_it_matches_nothing_in_the_topic() {
    let (view, mut query) = (shop(), search("bread"));
    query.topic = Some("Garden".into());
    assert_eq!(numbers(&view, &query), [16]);
    query.numbers = Some(vec![11, 15]);
    assert_eq!(numbers(&view, &query), [0; 0]);
    query.topic = None;
    assert_eq!(numbers(&view, &query), [11]);
}

/// Otherwise a missing correction would tell a buyer which words the attributes of hidden items have.
#[test]
fn a_hidden_item_does_not_change_the_results_of_those_on_sale() {
    let (mut view, mut query) = (shop(), search("dimond"));
    let mut draft = Profile::default();
    (draft.off_sale, draft.attributes) = (true, vec![("author".into(), "Dimond".into())]);
    view.set_profile(1, Some(Arc::new(draft)));
    assert_eq!(numbers(&view, &query), [9]);
    query.on_sale = SaleFilter::Any;
    assert_eq!(numbers(&view, &query), [1]);
}

#[derive(Debug, Clone)]
pub(super) enum Step {
    Put(ItemNumber, String, String, u64),
    Describe(ItemNumber, Option<(String, String)>),
    Withdraw(ItemNumber),
}

fn text() -> impl Strategy<Value = String> {
    "[abAs1ł茶本 -]{1,12}"
}

pub(super) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let number = || (1..40_u64).prop_map(|n| n * 7);
    let step = prop_oneof![
        6 => (number(), text(), "[xy]", 0..4_u64).prop_map(|(n, title, topic, cost)| Step::Put(n, title, topic, cost)),
        3 => (number(), option::of((text(), text()))).prop_map(|(n, texts)| Step::Describe(n, texts)),
        1 => number().prop_map(Step::Withdraw),
    ];
    vec(step, 0..60)
}

fn take(view: &mut View, step: &Step) {
    match step {
        Step::Put(number, title, topic, cost) => {
            let item = Item { cost: *cost, quantity: number % 3, ..item(*number, title, topic) };
            if view.item(*number).is_some() {
                view.replace(item);
            } else if !view.was_taken(*number) {
                view.add(vec![item], Permit::OF_TESTS);
            }
        }
        Step::Describe(number, texts) => {
            view.set_profile(*number, texts.as_ref().and_then(|(sku, vendor)| profile(sku, vendor, "")))
        }
        Step::Withdraw(number) if view.item(*number).is_some() => {
            view.withdraw(*number, Row::Withdrawn, Permit::OF_TESTS)
        }
        Step::Withdraw(_) => {}
    }
}

pub(super) fn view_after(steps: &[Step]) -> View {
    let mut view = View::default();
    steps.iter().for_each(|step| take(&mut view, step));
    view
}

proptest! {
    /// Replicas must agree, whether their index has followed every change or was built after a restart.
    #[test]
    fn results_do_not_depend_on_how_the_index_came_about(before in steps(), meanwhile in steps(), queries in vec(text(), 10)) {
        let mut followed = view_after(&before);
        let mut restarted = followed.clone();
        restarted.index = IndexState::building();
        let mut builder = IndexBuilder::of(restarted.clone()).unwrap();
        for step in &meanwhile {
            take(&mut followed, step);
            take(&mut restarted, step);
        }
        builder.install(&mut restarted);
        let terms = |view: &View| Vec::from_iter(view.index.ready().unwrap().terms.iter().flat_map(|field| field.words.iter_from::<[u8]>(&[])).map(|(term, set)| (term.clone(), set.pages())));
        prop_assert_eq!(terms(&followed), terms(&restarted));
        for q in &queries {
            let found = numbers(&followed, &search(q));
            prop_assert_eq!(&found, &numbers(&restarted, &search(q)));
            let plain = followed.items(None, Some(q), None, usize::MAX).unwrap().0;
            prop_assert!(plain.iter().all(|item| found.contains(&item.item_number)), "{} finds less than a plain search", q);
        }
    }

    #[test]
    fn an_item_is_found_by_its_texts_and_a_topic_depends_on_no_other(steps in steps(), q in text()) {
        let view = view_after(&steps);
        let mut only_x = view.clone();
        for item in view.live() {
            let profile = view.profiles.get(item.item_number);
            for text in [&item.title].into_iter().chain(profile.and_then(|profile| profile.sku.as_ref())) {
                prop_assert!(numbers(&view, &search(text)).contains(&item.item_number), "{}", text);
            }
            if &*item.topic != "x" {
                only_x.withdraw(item.item_number, Row::Withdrawn, Permit::OF_TESTS);
            }
        }
        let mut query = search(&q);
        query.topic = Some("x".into());
        prop_assert_eq!(numbers(&view, &query), numbers(&only_x, &query));
        prop_assert_eq!(view.summary(&query).unwrap().total, numbers(&view, &query).len() as u64);
    }

    #[test]
    fn sorted_pages_have_each_unchanged_item_once_and_in_order(
        before in steps(), between in steps(), field in 0..3_usize, is_descending: bool, limit in 1..5_usize, in_stock: bool,
    ) {
        let field = [SortField::Title, SortField::Cost, SortField::Quantity][field];
        let (mut view, mut query, mut between) = (view_after(&before), ItemQuery::default(), between.iter());
        (query.sort, query.in_stock) = (Some(Sort { field, is_descending }), in_stock);
        let mut expected: Vec<_> = view.live().filter(|item| !in_stock || item.quantity > 0).cloned().collect();
        expected.sort_by_key(|item| match field {
            SortField::Title => (catalog_model::words(&item.title).map(String::from).collect(), 0, item.item_number),
            SortField::Cost => (Vec::new(), item.cost, item.item_number),
            _ => (Vec::new(), item.quantity, item.item_number),
        });
        if is_descending {
            expected.reverse();
        }
        let (mut seen, mut changed) = (Vec::new(), BTreeSet::new());
        loop {
            let (page, more) = view.query(&query, limit).unwrap();
            seen.extend(page.iter().map(|details| details.item.item_number));
            if !more {
                break;
            }
            query.continue_after(&page[limit - 1].item);
            if let Some(step @ (Step::Put(number, ..) | Step::Withdraw(number))) = between.next() {
                take(&mut view, step);
                changed.insert(*number);
            }
        }
        seen.retain(|number| !changed.contains(number));
        let expected = expected.iter().map(|item| item.item_number).filter(|number| !changed.contains(number));
        prop_assert_eq!(seen, expected.collect::<Vec<_>>());
    }
}
