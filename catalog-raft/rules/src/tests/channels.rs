//! Examples of the orders that channels report.

use catalog_model::v2::{
    Action, ChannelLine, ChannelReport, Erasure, OrderDetails, Outcome, WarehouseFault::*, channel_order_id,
};

use super::{
    absent_units::{arrive, figures, with_shipments},
    corrections::correct,
    selling::limit,
    shop::{Shop, buy, count, edit_profile, set_currency},
    sold_units::cancel,
    warehouse::{fault, ship},
};

pub(super) fn line(item: u64, quantity: u64, shipped: u64, returned: u64) -> ChannelLine {
    let mut line = ChannelLine::new(quantity);
    (line.item_number, line.shipped, line.returned) = (Some(item), shipped, returned);
    line
}

pub(super) fn report(number: &str, version: u64, lines: &[ChannelLine]) -> Action {
    report_with(number, version, lines, |_| {})
}

pub(super) fn report_with(
    number: &str,
    version: u64,
    lines: &[ChannelLine],
    adjust: impl FnOnce(&mut ChannelReport),
) -> Action {
    let mut report = ChannelReport::new("etsy".into(), number.into(), version, lines.to_vec());
    adjust(&mut report);
    Action::ReportOrder(Box::new(report))
}

#[track_caller]
pub(super) fn reported(outcome: Outcome) -> OrderDetails {
    let Outcome::Reported(order) = outcome else { panic!("{outcome:?}") };
    order
}

#[test]
fn nothing_refuses_a_paid_order_and_an_unknown_sku_matches_later() {
    let mut shop = with_shipments(&[0, 1, 4]);
    shop.ok(limit(1, Some(1)));
    shop.ok(edit_profile(2, |profile| profile.on_sale = Some(false)));
    let mut unknown = ChannelLine::new(3);
    unknown.sku = Some("MUG".into());
    let order = || report("1042", 1, &[line(1, 1, 0, 0), line(2, 1, 0, 0), unknown.clone()]);
    assert!(reported(shop.act(order())).reported.unwrap().is_unmatched());
    assert_eq!((figures(&shop, 1), shop.stock(2)), ((0, 0, 1), (0, 0)));
    shop.ok(arrive(1, None, 5, None));
    assert_eq!(figures(&shop, 1), (4, 5, 0));

    shop.ok(edit_profile(3, |profile| profile.sku = Some(Some("MUG".into()))));
    assert!(!reported(shop.act(order())).reported.unwrap().is_unmatched());
    assert_eq!([1, 3].map(|item| figures(&shop, item).0), [4, 1]);
}

#[test]
fn without_shipments_counted_units_pay_the_debt() {
    let mut shop = Shop::new(&[1]);
    shop.ok(report("1", 1, &[line(1, 3, 0, 0)]));
    assert_eq!(figures(&shop, 1), (0, 0, 2));
    shop.ok(count(&[(1, 5)], false));
    assert_eq!(figures(&shop, 1), (3, 3, 0));
}

#[test]
fn numbers_belong_to_a_channel_and_the_newest_version_wins() {
    let mut shop = with_shipments(&[9]);
    let two = [line(1, 2, 0, 0)];
    shop.ok(report_with("1042", 2, &two, |report| report.cancelled = true));
    shop.ok(report_with("1042", 1, &two, |report| report.channel = "ebay".into()));
    assert!(reported(shop.act(report("1042", 1, &two))).cancelled);
    assert_eq!(fault(shop.act(report("1042", 2, &two))), VersionConflict);
    assert_eq!(figures(&shop, 1).0, 7);
    shop.ok(report("1042", 3, &two));
    assert_eq!(figures(&shop, 1).0, 5);
    assert_eq!(fault(shop.act(cancel(channel_order_id("etsy", "1042"), None))), OrderOfChannel);
}

#[test]
fn a_parcel_that_both_report_counts_once() {
    let (mut shop, id) = (with_shipments(&[3]), channel_order_id("etsy", "1"));
    shop.ok(report("1", 1, &[line(1, 3, 0, 0)]));
    shop.ok(ship(id, &[(1, 2)], None));
    shop.ok(report("1", 2, &[line(1, 3, 1, 0)]));
    assert_eq!(figures(&shop, 1), (0, 1, 0));
    shop.ok(report_with("1", 3, &[line(1, 3, 1, 0)], |report| report.cancelled = true));
    assert_eq!(figures(&shop, 1), (1, 1, 0));
    shop.ok(correct(id, 1, None));
    assert_eq!(figures(&shop, 1), (2, 2, 0), "the channel still says that one has left");
}

#[test]
fn its_units_count_for_a_limit_and_no_version_undoes_an_erasure() {
    let mut shop = Shop::new(&[9]);
    shop.ok(limit(1, Some(2)));
    let of_ada =
        |version| report_with("1", version, &[line(1, 3, 0, 0)], |report| report.customer = Some("ada".into()));
    shop.ok(of_ada(1));
    assert!(matches!(shop.act(buy(&[(1, 1)])), Outcome::LimitReached { .. }));
    shop.ok(Action::Erase(Erasure::new(vec![channel_order_id("etsy", "1")])));
    for version in [1, 2] {
        assert_eq!(reported(shop.act(of_ada(version))).buyer.customer, None);
    }
    let has_name = |bytes: &[u8]| bytes.windows(3).any(|text| text == b"ada");
    assert!(!shop.replica.store.tables.values().flatten().any(|(key, value)| has_name(key) || has_name(value)));
}

#[test]
fn an_amount_keeps_its_currency() {
    let mut shop = Shop::new(&[9]);
    shop.ok(set_currency("EUR"));
    let mut priced = line(1, 1, 0, 0);
    priced.unit_cost = Some(700);
    let of = |version, line: &ChannelLine, code: &str| {
        report_with("1", version, std::slice::from_ref(line), |report| report.currency = Some(code.into()))
    };
    assert_eq!(fault(shop.act(of(1, &line(1, 1, 0, 0), "USD"))), OtherCurrency, "the item's price is in euros");
    assert_eq!(reported(shop.act(of(1, &priced, "USD"))).currency.as_deref(), Some("USD"));
    assert_eq!(fault(shop.act(of(2, &priced, "EUR"))), OtherCurrency);
}
