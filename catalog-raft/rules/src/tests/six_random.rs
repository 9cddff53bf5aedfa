//! Random histories of counts, replaced holds and limits, checked against the shelf and against what the customer has.

use catalog_model::{
    CommandId, OrderLine,
    v2::{Action, Outcome},
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    rows::{self, Table},
    selling::limit,
    shop::{Shop, buy, count, hold_with},
};

fn units(lines: &[OrderLine], item: u64) -> u64 {
    lines.iter().filter(|line| line.item_number == item).map(|line| line.quantity).sum()
}

fn run(steps: &[(u8, u64, u64, u128, bool)]) {
    let mut shop = Shop::new(&[9, 9]);
    shop.replica.limits.holds = 6;
    // By item: the units on the shelf, and those bought since its first limit.
    let (mut shelf, mut bought) = ([0_u64, 9, 9], [None::<u64>; 3]);
    for &(kind, item, number, back, flag) in steps {
        let earlier = CommandId(shop.next_id().0.saturating_sub(back));
        let both = [(item, 1 + number % 3), (3 - item, 1)];
        let lines = &both[..=usize::from(flag)];
        let action = match kind {
            0..=3 => hold_with(lines, |hold| {
                (hold.seconds, hold.replaces) = (1 + number as u32, (kind < 2).then_some(earlier))
            }),
            4..=5 => Action::BuyHold { hold: earlier },
            6 => Action::ReleaseHold { hold: earlier },
            7 => buy(lines),
            8 => limit(item, Some(number + 1)).into(),
            _ => count(&[(item, number)], flag),
        };
        let (orders, was_buyable) = (shop.replica.catalogue.orders(), shop.hold(earlier).is_ok());
        match shop.act(action) {
            Outcome::Counted { .. } => shelf[item as usize] = number,
            Outcome::Changed(_) => _ = bought[item as usize].get_or_insert(0),
            Outcome::Placed(details) if shop.replica.catalogue.orders() > orders => {
                for line in &details.order.lines {
                    let at = line.item_number as usize;
                    shelf[at] = shelf[at].checked_sub(line.quantity).expect("only units on the shelf are sold");
                    bought[at] = bought[at].map(|units| units + line.quantity);
                }
            }
            Outcome::Held(_) if kind < 2 => assert!(shop.hold(earlier).is_err(), "the replaced hold stays"),
            refusal if !refusal.took_effect() => assert_eq!(shop.hold(earlier).is_ok(), was_buyable),
            _ => {}
        }
        for item in [1, 2] {
            let held: u64 = shop.replica.catalogue.holds(None).map(|hold| units(&hold.lines, item)).sum();
            assert_eq!(shop.stock(item), (shelf[item as usize] - held, held));
            let row = shop.replica.store.get(Table::CustomerUnits, &rows::customer_key(item, "ada"));
            let counted: u64 = row.map_or(0, |value| rows::read_value(value).unwrap());
            assert_eq!(counted, bought[item as usize].map_or(0, |bought| bought + held));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(6), ..ProptestConfig::with_cases(200) })]

    #[test]
    fn the_store_has_what_the_shelf_has(steps in vec((0..11_u8, 1..3_u64, 0..12_u64, 1..7_u128, any::<bool>()), 1..50)) {
        run(&steps);
    }
}
