//! A channel's order costs what the same basket costs in the store's own checkout, whatever its earlier versions were.

use catalog_model::v2::{
    Action, ChannelLine, Data, LineReturn, LineTerms, NewPart, OrderDetails, Purchase, ReadScope, Return,
    SALES_STEP_MS, SalesQuery,
};

use super::{
    channels::{line, report_with, reported},
    corrections::{index, read},
    draws::Draws,
    selling::purchase,
    shop::{Shop, edit_profile},
};

fn shop_with_kit() -> Shop {
    let mut shop = Shop::new(&[999, 999, 0]);
    shop.ok(edit_profile(3, |profile| profile.parts = Some(vec![NewPart::new(1, 2), NewPart::new(2, 1)])));
    shop
}

fn draw_line(draws: &mut Draws, item: u64) -> ChannelLine {
    let quantity = 1 + draws.below(4);
    let mut line = line(item, quantity, quantity, draws.below(quantity + 1));
    line.total = Some(100 + draws.below(1000));
    line
}

fn sell_in_checkout(shop: &mut Shop, lines: &[ChannelLine], discount: u64) -> OrderDetails {
    let units: Vec<_> = lines.iter().map(|line| (line.item_number.unwrap(), line.quantity)).collect();
    let mut purchase = Purchase::from(purchase(&units, None));
    purchase.discount = Some(discount);
    for line in lines {
        let mut terms = LineTerms::default();
        terms.total = line.total;
        purchase.line_terms.push(terms);
    }
    let order = shop.ok(Action::Buy(purchase));
    for (id, line) in (1..).zip(lines).filter(|(_, line)| line.returned > 0) {
        let mut units = Return::new(order, Vec::new(), true);
        units.basket_lines.push(LineReturn::new(id.to_string().into(), line.returned));
        shop.ok(Action::Return(units));
    }
    shop.replica.catalogue.order(order, &shop.replica.store).unwrap().unwrap()
}

/// The net units and amount of each item that has any.
fn net_sales(shop: &Shop, whole_kits: bool) -> Vec<(u64, u128, i128)> {
    let mut query = SalesQuery::new(vec![0, 3_000_000 * SALES_STEP_MS]);
    query.item_limit = 9;
    query.whole_kits = whole_kits;
    let Data::Sales(sales) = read(&shop.replica, &ReadScope::Sales(query)) else { panic!() };
    let rows = sales.items.iter().map(|row| {
        let amount = row.totals.sold.amount.cast_signed() - row.totals.returned.amount.cast_signed();
        (row.item_number, row.totals.sold.units - row.totals.returned.units, amount + row.corrected)
    });
    rows.filter(|(_, units, amount)| *units != 0 || *amount != 0).collect()
}

#[test]
fn each_version_has_the_rows_credits_and_sales_of_the_checkout() {
    for seed in 0..40 {
        let mut draws = Draws(seed);
        let items = [(); 3].map(|()| 1 + draws.below(3));
        let mut channel = shop_with_kit();
        for version in 1..=4 {
            let lines = items.map(|item| draw_line(&mut draws, item));
            let discount = draws.below(300);
            let order = reported(channel.act(report_with("1", version, &lines, |it| it.discount = Some(discount))));
            if draws.one_in(2) {
                index(&mut channel);
            }
            let mut checkout = shop_with_kit();
            let own = sell_in_checkout(&mut checkout, &lines, discount);
            assert_eq!(order.order.lines, own.order.lines, "seed {seed}");
            assert_eq!((order.returned_total(), &order.returned), (own.returned_total(), &own.returned), "seed {seed}");
            for whole_kits in [false, true] {
                assert_eq!(net_sales(&channel, whole_kits), net_sales(&checkout, whole_kits), "seed {seed}");
            }
        }
    }
}
