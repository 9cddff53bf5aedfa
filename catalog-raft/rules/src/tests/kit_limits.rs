//! The limits of kits and rows, which are too large for scripts of requests.

use catalog_model::{
    Existing,
    v2::{Action, BasketFault, MAX_KITS_OF_PART, MAX_PARTS, MAX_ROWS, NewItem, NewPart, Outcome},
};

use super::shop::{Shop, buy, edit_profile};

fn kits(numbers: impl Iterator<Item = u64>, part_count: u64) -> Action {
    let kit = |number| {
        let mut kit = NewItem::new(Some(number), "Kit".into(), "t".into(), 300, 0);
        kit.profile.get_or_insert_default().parts = Some((1..=part_count).map(|part| NewPart::new(part, 1)).collect());
        kit
    };
    Action::ImportItems { items: numbers.map(kit).collect(), existing: Existing::Update }
}

fn fault(outcome: Outcome) -> BasketFault {
    let Outcome::BasketRefused(refusal) = outcome else { panic!("{outcome:?}") };
    refusal.fault
}

#[test]
fn a_part_has_a_limited_number_of_kits_and_all_follow_its_sale() {
    let mut shop = Shop::new(&[5, 5]);
    let numbers = || (100..).take(MAX_KITS_OF_PART);
    assert_eq!(fault(shop.act(kits(numbers().chain([99]), 1))), BasketFault::TooManyKits);
    shop.ok(kits(numbers(), 1));
    assert_eq!(fault(shop.act(kits(99..100, 1))), BasketFault::TooManyKits);
    // A kit that keeps the part does not count twice.
    shop.ok(kits(100..101, 2));
    shop.ok(buy(&[(1, 2)]));
    assert!(numbers().all(|kit| shop.stock(kit) == (3, 0)));

    shop.ok(edit_profile(100, |profile| profile.parts = Some(Vec::new())));
    assert_eq!(shop.stock(100), (0, 0));
    shop.ok(kits(99..100, 1));
}

#[test]
fn parts_and_rows_are_limited() {
    let mut shop = Shop::new(&[50; MAX_PARTS + 1]);
    assert_eq!(shop.act(kits(100..101, MAX_PARTS as u64 + 1)), Outcome::Invalid);
    shop.ok(kits(100..101, MAX_PARTS as u64));
    let most = [(100, 1); MAX_ROWS / MAX_PARTS];
    assert_eq!(fault(shop.act(buy(&[&most[..], &[(1, 1)]].concat()))), BasketFault::TooManyRows);
    shop.ok(buy(&most));
    assert_eq!(shop.stock(100), (40, 0));
}

#[test]
fn the_work_of_an_order_counts_the_parts_of_its_kits() {
    let mut shop = Shop::new(&[50; MAX_PARTS]);
    shop.ok(kits(100..101, MAX_PARTS as u64));
    let work = |lines: &[(u64, u64)]| shop.replica.catalogue.work_of(&buy(lines));
    assert_eq!([work(&[(1, 9)]), work(&[(1, 1), (2, 1)]), work(&[(999, 1)])], [1, 2, 1]);
    assert_eq!(work(&[(100, 1), (1, 1)]), MAX_PARTS + 2);
}
