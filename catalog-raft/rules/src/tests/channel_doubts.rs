//! Examples of the versions that have two readings, and of their warnings.

use catalog_model::v2::{
    Action, ChannelLine, Erasure, OrderDetails, Return, Sells,
    WarningKind::{self, *},
    channel_order_id,
};

use super::{
    Level,
    absent_units::{arrive, figures, with_shipments},
    channels::{line, report, report_with, reported},
    corrections::reallocate,
    shop::{Shop, buy},
    warehouse::{count_shelf, lines, location, shelves, ship},
};

fn send(shop: &mut Shop, version: u64, lines: &[ChannelLine]) -> OrderDetails {
    reported(shop.act(report("1", version, lines)))
}

fn warnings(order: &OrderDetails) -> Vec<(WarningKind, u64, u64)> {
    order.warnings.iter().map(|warning| (warning.kind, warning.item_number, warning.quantity)).collect()
}

fn with_id(id: &str, mut line: ChannelLine) -> ChannelLine {
    line.id = Some(id.into());
    line
}

#[test]
fn a_shipped_line_that_disappears_stays_out_until_the_channel_speaks() {
    let mut unshipped = line(1, 0, 0, 0);
    unshipped.none_shipped = true;
    for (answer, remaining) in [(line(1, 2, 2, 2), vec![]), (unshipped, vec![(ShippedLowered, 1, 2)])] {
        let mut shop = with_shipments(&[5]);
        send(&mut shop, 1, &[line(1, 3, 2, 0)]);
        for version in [2, 3] {
            let order = send(&mut shop, version, &[]);
            assert_eq!((warnings(&order), order.order.total()), (vec![(UnitsKept, 1, 2)], 0));
            assert_eq!(figures(&shop, 1), (3, 3, 0));
        }
        assert_eq!(warnings(&send(&mut shop, 4, &[answer])), remaining);
        assert_eq!(figures(&shop, 1), (5, 5, 0));
    }
}

#[test]
fn a_cancellation_that_leaves_out_shipped_frees_only_the_rest() {
    let mut shop = with_shipments(&[5]);
    send(&mut shop, 1, &[line(1, 3, 2, 0)]);
    let order = reported(shop.act(report_with("1", 2, &[line(1, 3, 0, 0)], |report| report.cancelled = true)));
    assert_eq!((warnings(&order), order.returned), (vec![(UnitsKept, 1, 2)], lines(&[(1, 1)])));
    assert_eq!(figures(&shop, 1), (3, 3, 0));
}

#[test]
fn a_second_parcel_is_not_taken_for_the_kept_one() {
    let mut shop = with_shipments(&[5]);
    send(&mut shop, 1, &[line(1, 1, 1, 0), line(1, 1, 0, 0)]);
    send(&mut shop, 2, &[line(1, 1, 0, 0)]);
    send(&mut shop, 3, &[line(1, 1, 1, 0)]);
    assert_eq!(figures(&shop, 1), (3, 3, 0));
}

#[test]
fn a_tip_keeps_nothing() {
    let tip = ChannelLine::new(1);
    let mut shop = with_shipments(&[5]);
    send(&mut shop, 1, &[line(1, 3, 0, 0), tip.clone()]);
    assert_eq!(warnings(&send(&mut shop, 2, &[line(1, 1, 0, 0), tip.clone()])), []);
    assert_eq!(figures(&shop, 1).0, 4);

    let mut shop = with_shipments(&[5]);
    send(&mut shop, 1, &[with_id("a", line(1, 3, 0, 0))]);
    assert_eq!(warnings(&send(&mut shop, 2, &[with_id("a", line(1, 1, 0, 0)), with_id("b", tip)])), []);
    assert_eq!(figures(&shop, 1).0, 4);
}

#[test]
fn a_stored_version_can_get_its_ids() {
    let mut shop = with_shipments(&[5]);
    shop.set_level(Level::Nine);
    send(&mut shop, 1, &[line(1, 2, 2, 0)]);
    shop.set_level(Level::NEWEST);
    send(&mut shop, 1, &[with_id("a", line(1, 2, 2, 0))]);
    assert_eq!(warnings(&send(&mut shop, 2, &[with_id("a", line(99, 2, 2, 1))])), []);
    assert_eq!(figures(&shop, 1), (4, 4, 0));
}

#[test]
fn a_reallocation_lasts_until_the_channel_names_another_location() {
    let mut shop = with_shipments(&[5]);
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(arrive(1, Some("north"), 5, None));
    let from = |version, shipped, code: &str| {
        report_with("1", version, &[line(1, 2, shipped, 0)], |report| report.locations = vec![code.into()])
    };
    shop.ok(from(1, 0, "main"));
    shop.ok(reallocate(channel_order_id("etsy", "1"), &[], "north", true));
    shop.ok(from(2, 1, "main"));
    assert_eq!(shelves(&shop), [(5, 0), (3, 1)]);
    assert_eq!(warnings(&reported(shop.act(from(3, 1, "north")))), []);
    assert_eq!(warnings(&reported(shop.act(from(4, 1, "main")))), [(LocationChanged, 1, 1)]);
    assert_eq!(shelves(&shop), [(3, 1), (5, 0)]);
}

#[test]
fn only_a_surplus_after_the_parcel_makes_a_return_doubtful() {
    for (counted, expected) in [(5, vec![]), (4, vec![]), (7, vec![(CountedSince, 1, 2)])] {
        let mut shop = with_shipments(&[5]);
        send(&mut shop, 1, &[line(1, 2, 0, 0)]);
        shop.ok(count_shelf(1, None, 7, false));
        send(&mut shop, 2, &[line(1, 2, 2, 0)]);
        shop.ok(count_shelf(1, None, counted, false));
        assert_eq!(warnings(&send(&mut shop, 3, &[line(1, 2, 2, 2)])), expected);
    }
}

#[test]
fn an_erasure_reaches_a_return_that_had_a_warning() {
    let mut shop = with_shipments(&[5]);
    shop.set_level(Level::Eleven);
    let order = shop.ok(buy(&[(1, 3)]));
    shop.ok(ship(order, &[(1, 2)], None));
    shop.ok(Action::Return(Return::new(order, lines(&[(1, 1)]), true)));
    shop.ok(Action::Erase(Erasure::new(vec![order])));
    let has_name = |bytes: &[u8]| bytes.windows(3).any(|text| text == b"ada");
    assert!(!shop.replica.store.tables.values().flatten().any(|(_, value)| has_name(value)));
}

#[test]
fn an_exchange_outlasts_the_name_of_its_product_but_not_its_cancellation() {
    let exchange = |item| {
        let mut line = line(item, 0, 0, 0);
        line.taken_back = 1;
        [line]
    };
    let mut shop = with_shipments(&[5]);
    send(&mut shop, 1, &exchange(1));
    send(&mut shop, 2, &exchange(99));
    assert_eq!(figures(&shop, 1), (6, 6, 0));
    shop.ok(report_with("1", 3, &exchange(99), |report| report.cancelled = true));
    assert_eq!(figures(&shop, 1), (5, 5, 0));
}
