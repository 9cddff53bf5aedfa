//! What buyers type, and the order in which they get the matches.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    v2::{ItemQuery, Profile},
};
use proptest::{collection::vec, option, prelude::*};

use super::fuzzy_tests::{item, numbers, search, steps, view_after};
use crate::{Row, View, stock::Permit};

fn ranked(mut query: ItemQuery) -> ItemQuery {
    query.by_relevance = true;
    query
}

/// Checks searches among items with these titles, topics, SKUs and tags, which are numbered from 1.
fn check(rows: &[[&str; 4]], cases: &[(&str, &[ItemNumber])]) {
    let mut view = View::default();
    for (number, &[title, topic, sku, tags]) in (1..).zip(rows) {
        let mut profile = Profile::default();
        (profile.sku, profile.attributes) = (Some(sku.into()), vec![("Tags".into(), tags.into())]);
        profile.barcode = Some(format!("9900{number}").into());
        view.add(vec![item(number, title, topic)], Permit::OF_TESTS);
        view.set_profile(number, Some(Arc::new(profile)));
    }
    for (q, expected) in cases {
        assert_eq!(numbers(&view, &ranked(search(q))), *expected, "{q}");
    }
}

#[test]
fn everyday_searches_find_their_items() {
    let rows = [
        ["Horse", "Earrings", "EARING-HORSE", "animals"],
        ["Heart earrings", "Earrings", "ER-HEART", "love, valentine"],
        ["Star earrings black / gold", "Earrings", "ER-STAR-BG", "night"],
        ["Calibration solution", "pH meters and supplies", "SOLA-7", ""],
        ["Pocket pH meter", "pH meters and supplies", "SOLB-7", ""],
        ["Inline fan 6 in.", "Fans", "FAN-6", ""],
        ["Quiet clip fan, white, 6\"", "Fans", "", ""],
        ["Fan with 6 blades in white", "Fans", "", ""],
    ];
    let cases: &[(&str, &[ItemNumber])] = &[
        ("black and gold", &[3]),
        ("earrings with hearts", &[2]),
        ("valentine", &[2]),
        ("valentin earrings", &[2]),
        ("earings", &[2, 3, 1]),
        ("ph meter", &[5, 4]),
        ("6 inch fan", &[6, 7]),
        ("6inch inline", &[6]),
        ("8 inch fan", &[]),
        ("SOLA-7", &[4]),
        ("fan with white", &[8, 7]),
        ("the fan", &[6, 7, 8]),
        ("thé fan", &[]),
        ("A-6", &[]),
        ("earrings an", &[1]),
        ("with", &[8]),
    ];
    check(&rows, cases);
}

#[test]
fn titles_come_before_other_texts_and_whole_words_before_beginnings_and_corrections() {
    let rows = [
        ["Shade 99005", "Lampshades", "", ""],
        ["Bulb", "Lamps", "", ""],
        ["Lampion", "Garden", "", ""],
        ["Cable for a desk lamp", "Cables", "", ""],
        ["Desk lamps", "Office", "", ""],
        ["Long wick", "Garden", "", "lamp, lamb"],
    ];
    check(&rows, &[("lamp", &[5, 4, 3, 2, 6, 1]), ("lamb", &[6, 5, 4, 2]), ("99005", &[5, 1])]);
}

#[test]
fn the_exact_title_comes_first() {
    let long = "one two three four five six seven eight nine ten eleven twelve thirteen";
    let longer = format!("{long} more");
    let titles = ["Man, Dog", "Dogs, man", "Dogman", "Dog Man", &longer, long, "Road", "The Roads", "The road"];
    let cases: &[(&str, &[ItemNumber])] =
        &[("dog man", &[4, 3, 1, 2]), (long, &[6, 5]), ("The Road", &[9, 8, 7]), ("road", &[7, 8, 9])];
    check(&titles.map(|title| [title, "Books", "", ""]), cases);
}

#[test]
fn a_typo_in_a_sku_comes_after_the_corrected_titles_unless_that_sku_was_typed() {
    let rows = [
        ["Horse", "Pendants", "EARING-HORSE-2", ""],
        ["Horse earrings", "Jewellery", "", ""],
        ["Stud", "Earrings", "", ""],
        ["Sofa", "Furniture", "", ""],
        ["Calibration solution", "Supplies", "SOLA", ""],
    ];
    let cases: &[(&str, &[ItemNumber])] =
        &[("earings", &[2, 1, 3]), ("earing", &[2, 1, 3]), ("EARING-HORSE", &[1, 2]), ("sola", &[5, 4])];
    check(&rows, cases);
}

proptest! {
    /// A list without a limit skips no item, so it checks what short pages skip.
    #[test]
    fn ranked_pages_have_all_matches_in_order_whatever_other_topics_hold(
        steps in steps(), queries in vec("[abs1茶 ]{1,4}", 10), limit in 1..4_usize, in_stock: bool,
        named in option::weighted(0.2, vec(1..280_u64, 200)),
    ) {
        let view = view_after(&steps);
        let mut only_x = view.clone();
        view.live().filter(|item| &*item.topic != "x").for_each(|item| only_x.withdraw(item.item_number, Row::Withdrawn, Permit::OF_TESTS));
        for q in &queries {
            let mut query = search(q);
            (query.topic, query.in_stock, query.numbers) = (Some("x".into()), in_stock, named.clone());
            let (matches, mut query) = (numbers(&view, &query), ranked(query));
            let mut all = only_x.query(&query, usize::MAX).unwrap().0;
            prop_assert!(all.is_sorted_by_key(|details| (details.rank.unwrap(), details.item.item_number)));
            for expected in all.chunks(limit) {
                let last = expected.last().unwrap();
                prop_assert_eq!(view.query(&query, limit).unwrap(), (expected.to_vec(), Some(last) != all.last()));
                (query.after, query.after_rank) = (Some(last.item.item_number), last.rank);
            }
            all.sort_by_key(|details| details.item.item_number);
            prop_assert_eq!(Vec::from_iter(all.iter().map(|details| details.item.item_number)), matches);
        }
    }
}
