//! After a refund, the sales of each item still net to what the customer has paid for the units that they keep.

use std::collections::BTreeMap;

use catalog_model::v2::{Action, Data, EntryKind, JournalQuery, LineReturn, NewPart, ReadScope, Refund, Return};

use super::{
    Level,
    corrections::read,
    draws::Draws,
    shop::{Shop, buy, edit_profile},
    warehouse::lines,
};

/// What the journal adds up to, by item.
fn net_sales(shop: &Shop) -> BTreeMap<u64, i64> {
    let query = JournalQuery::new(None, 1000, false);
    let Data::Journal(page) = read(&shop.replica, &ReadScope::Journal(query)) else { panic!() };
    let mut sales = BTreeMap::new();
    for entry in page.entries {
        assert_eq!(entry.lines.iter().map(|line| line.corrected).sum::<i64>(), 0);
        let sign = match entry.kind {
            EntryKind::Order => 1,
            EntryKind::Return => -1,
            _ => 0,
        };
        for line in entry.lines {
            let goods = sign * (line.quantity * line.unit_cost).cast_signed();
            *sales.entry(line.item_number).or_default() += goods + line.corrected - line.refunded.cast_signed();
        }
    }
    sales.retain(|_, amount| *amount != 0);
    sales
}

#[test]
fn two_returned_items_net_zero_unless_the_refund_is_of_an_earlier_level() {
    for (level, expected) in [(Level::Ten, vec![(1, -2), (2, 2)]), (Level::NEWEST, vec![])] {
        let mut shop = Shop::new(&[1, 1]);
        shop.set_level(level);
        let order = shop.ok(buy(&[(1, 1), (2, 1)]));
        shop.ok(Action::Refund(Refund::new(order, 4)));
        shop.set_level(Level::NEWEST);
        for item in [1, 2] {
            shop.ok(Action::Return(Return::new(order, lines(&[(item, 1)]), true)));
        }
        assert_eq!(net_sales(&shop), expected.into_iter().collect());
    }
}

#[test]
fn no_item_nets_less_than_zero_or_keeps_an_amount_without_units() {
    for seed in 0..100 {
        let mut draws = Draws(seed);
        let mut shop = Shop::new(&[9, 9, 9, 0]);
        shop.ok(edit_profile(4, |profile| profile.parts = Some(vec![NewPart::new(2, 1), NewPart::new(3, 2)])));
        let order = shop.ok(buy(&[(1, 2), (2, 1), (4, 1)]));
        let mut kept = BTreeMap::from([(1, 2), (2, 2), (3, 2)]);
        while !kept.is_empty() {
            let mut refund = Refund::new(order, 1 + draws.below(12));
            refund.line = draws.pick(&[None, None, Some("1"), Some("3")]).map(Into::into);
            let item = draws.pick(&Vec::from_iter(kept.keys().copied()));
            if draws.one_in(2) {
                shop.act(Action::Refund(refund));
            } else {
                // Item 2 is in the kit too, whose unit comes back first or last.
                let is_kits = item == 3 || (item == 2 && (kept[&2] == 2) == seed.is_multiple_of(2));
                let mut line = LineReturn::new(if is_kits { "3".into() } else { item.to_string().into() }, 1);
                line.item_number = is_kits.then_some(item);
                let mut units = Return::new(order, Vec::new(), true);
                units.basket_lines.push(line);
                shop.ok(Action::Return(units));
                kept.entry(item).and_modify(|units| *units -= 1);
                kept.retain(|_, units| *units > 0);
            }
            let sales = net_sales(&shop);
            assert!(
                sales.iter().all(|(item, amount)| *amount > 0 && kept.contains_key(item)),
                "seed {seed}: {sales:?}"
            );
        }
    }
}
