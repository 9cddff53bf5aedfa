//! Whatever the order and the repeats of a channel's versions, stock, lists and sales end as if only the newest had
//! arrived.

use std::collections::BTreeMap;

use catalog_model::v2::{
    ChannelLine, Data, JournalQuery, OrderDetails, OrderQuery, OrderState, ReadScope, SALES_STEP_MS, SalesQuery, Sells,
};
use proptest::{collection::vec, prelude::*, test_runner::RngSeed};

use super::{
    Level,
    channels::{line, report_with},
    corrections::{index, read},
    shop::{Shop, buy, set_currency},
    warehouse::{location, shipments, transfer},
};

const STOCK: [u64; 3] = [6, 2, 99];
const CHANNELS: [&str; 2] = ["etsy", "ebay"];
const CUSTOMERS: [&str; 2] = ["ada", "bob"];

#[derive(Debug, Clone)]
struct Version {
    lines: Vec<ChannelLine>,
    cancelled: bool,
    customer: &'static str,
}

fn versions() -> impl Strategy<Value = Version> {
    // There is no item 0.
    let lines = (0..3_u64, 0..5_u64, 0..4_u64, 0..3_u64, 1..3_u64).prop_map(|(item, units, shipped, back, cost)| {
        let mut line = line(item, units, shipped.min(units), back.min(shipped).min(units));
        line.unit_cost = Some(cost);
        line
    });
    (vec(lines, 0..4), prop::bool::weighted(0.25), prop::sample::select(&CUSTOMERS[..]))
        .prop_map(|(lines, cancelled, customer)| Version { lines, cancelled, customer })
}

/// Makes a version state its figures for all lines that any other can have. `merchant` has those that do not.
fn state_all(version: &mut Version, has_unmatched: bool) {
    version.lines.retain(|line| line.item_number != Some(0));
    version.lines.extend(has_unmatched.then(|| line(0, 1, 0, 0)));
    for item in [1, 2] {
        let stated = version.lines.iter().filter(|line| line.item_number == Some(item)).count();
        version.lines.extend((stated..3).map(|_| line(item, 0, 0, 0)));
    }
    for line in &mut version.lines {
        line.none_shipped = line.shipped == 0;
        line.unit_cost.get_or_insert(1);
    }
}

fn check_stock(shop: &Shop, newest: &[&Version], has_shipments: bool) {
    let (selling, view) = (&shop.replica.catalogue.selling, &shop.replica.catalogue.view);
    for item in [1, 2] {
        let (mut unsold, mut to_ship) = (STOCK[item as usize - 1].cast_signed(), 0);
        for version in newest {
            for line in version.lines.iter().filter(|line| line.item_number == Some(item)) {
                let open = if version.cancelled { 0 } else { line.quantity - line.shipped };
                unsold -= (open + line.shipped - line.returned).cast_signed();
                to_ship += if has_shipments { open } else { 0 };
            }
        }
        let free = view.pooled_free(view.item(item).unwrap()).cast_signed();
        assert_eq!(free - view.shelves.owed(item).cast_signed(), unsold, "item {item}");
        assert_eq!(view.offer(view.item(item).unwrap()), Some(unsold.max(0).cast_unsigned()));
        assert_eq!(selling.stock_everywhere(view, item).map(|stock| stock.committed).sum::<u64>(), to_ship);
    }
}

fn orders(shop: &Shop, filter: impl FnOnce(&mut OrderQuery)) -> Vec<OrderDetails> {
    let mut query = OrderQuery::new(None, 100, false);
    filter(&mut query);
    let Data::Orders { orders, more: false, .. } = read(&shop.replica, &ReadScope::Orders(query)) else { panic!() };
    orders.into_iter().filter(|order| order.reported.is_some()).collect()
}

/// `newest` is by the index of the order, whose remainder tells its channel.
fn check_reports(shop: &Shop, newest: &BTreeMap<usize, &Version>) {
    let agree = |found: Vec<OrderDetails>, is_wanted: &dyn Fn(usize, &Version) -> bool| {
        let number = |order: &OrderDetails| order.terms.as_ref().unwrap().reference.as_ref().unwrap().parse().unwrap();
        let mut found: Vec<usize> = found.iter().map(number).collect();
        found.sort_unstable();
        assert_eq!(found, Vec::from_iter(newest.iter().filter(|(at, it)| is_wanted(**at, it)).map(|(at, _)| *at)));
    };
    let has = |it: &Version, item| it.lines.iter().any(|line| line.item_number == Some(item) && line.quantity > 0);
    agree(orders(shop, |query| query.unmatched = true), &|_, it| {
        let mut unmatched = it.lines.iter().filter(|line| line.item_number == Some(0));
        unmatched.any(|line| line.returned < if it.cancelled { line.shipped } else { line.quantity })
    });
    agree(orders(shop, |query| query.item = Some(1)), &|_, it| has(it, 1));
    agree(orders(shop, |query| query.from_ms = Some(1)), &|_, it| has(it, 1) || has(it, 2));
    agree(orders(shop, |query| query.customer = Some("bob".into())), &|_, it| it.customer == "bob");
    let cancelled = orders(shop, |query| query.state = Some(OrderState::Cancelled));
    agree(cancelled, &|_, it| it.cancelled && (has(it, 1) || has(it, 2)));
    for (rest, channel) in CHANNELS.into_iter().enumerate() {
        agree(orders(shop, |query| query.channel = Some(channel.into())), &|at, _| at % 2 == rest);
        let standing = newest.iter().filter(|(at, it)| *at % 2 == rest && !it.cancelled);
        let lines = standing.flat_map(|(_, it)| &it.lines).filter(|line| line.item_number != Some(0));
        let amount: u64 = lines.map(|line| (line.quantity - line.returned) * line.unit_cost.unwrap()).sum();
        // Only this channel has dollars, so that no filter is needed to get its sum.
        for (filter, currency) in [(Some(channel), ["EUR", "USD"][rest]), (None, "USD")].into_iter().take(1 + rest) {
            let mut query = SalesQuery::new(vec![0, 3_000_000 * SALES_STEP_MS]);
            (query.channel, query.currency) = (filter.map(Into::into), Some(currency.into()));
            let Data::Sales(sales) = read(&shop.replica, &ReadScope::Sales(query)) else { panic!() };
            let sold = sales.periods[0].sold.amount.cast_signed() + sales.corrected.iter().sum::<i128>();
            assert_eq!(sold - sales.periods[0].returned.amount.cast_signed(), amount.into());
        }
        let mut query = JournalQuery::new(None, 1000, false);
        query.channel = Some(channel.into());
        let Data::Journal(page) = read(&shop.replica, &ReadScope::Journal(query)) else { panic!() };
        assert_eq!(page.entries.is_empty(), newest.keys().all(|at| at % 2 != rest));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1042), ..ProptestConfig::with_cases(300) })]

    #[test]
    fn only_the_newest_version_counts(
        (has_shipments, has_north) in (any::<bool>(), any::<bool>()),
        level in prop::sample::select(&[Level::Nine, Level::NEWEST][..]),
        mut all in vec(vec(versions(), 4), 3),
        sent in vec((0..3_usize, 0..4_usize, prop::bool::weighted(0.3)), 1..16),
    ) {
        let mut shop = Shop::new(&STOCK);
        shop.set_level(level);
        for (order, versions) in all.iter_mut().enumerate().filter(|_| level > Level::Nine) {
            versions.iter_mut().for_each(|version| state_all(version, order == 2));
        }
        shop.ok(set_currency("EUR"));
        shop.act(shipments(has_shipments));
        if has_north {
            shop.ok(location("north", Some(Sells::Always), 2));
            shop.ok(transfer("main", "north", &[(1, 4), (2, 1)]));
        }
        let mut highest = BTreeMap::new();
        for (order, version, indexes) in sent {
            let Version { lines, cancelled, customer } = &all[order][version];
            shop.ok(report_with(&order.to_string(), version as u64, lines, |report| {
                (report.channel, report.cancelled) = (CHANNELS[order % 2].into(), *cancelled);
                (report.customer, report.currency) = (Some((*customer).into()), (order == 1).then(|| "USD".into()));
            }));
            shop.ok(buy(&[(3, 1)]));
            highest.entry(order).and_modify(|known| *known = version.max(*known)).or_insert(version);
            if indexes {
                index(&mut shop);
            }
            let newest = BTreeMap::from_iter(highest.iter().map(|(order, version)| (*order, &all[*order][*version])));
            check_stock(&shop, &Vec::from_iter(newest.values().copied()), has_shipments);
            check_reports(&shop, &newest);
        }
    }
}
