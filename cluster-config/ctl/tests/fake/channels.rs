//! The lines of a channel's order, its corrections and its warnings.

use serde_json::json;

use crate::{
    baskets::{columns, play},
    fake_store::FakeStore,
    run,
};

const SALES: &str = "sales --from 1970-01-01 --to 1970-01-01 --zone UTC";

fn shop() -> FakeStore {
    let store = FakeStore::open(2);
    for line in ["currency EUR", "shop --shipments yes", "change 1 --sku MUG"] {
        run(&store, line).expect(0);
    }
    store
}

#[test]
fn the_words_of_a_line_are_sent_or_refused() {
    let store = FakeStore::open(0);
    let report = |words: &str| run(&store, &format!("channel report etsy 1 {words} --order-version 1"));
    for (words, why) in [
        ("id=a 4", "begins with its item"),
        ("4x2 x3", "only after a SKU"),
        ("4@5 total=9", "give only one"),
        ("4 shipped=1 shipped=2", "only one shipped="),
        ("4 returned=-1", "from 0 to"),
        ("4x1.5", "as in 4x2"),
        ("4 colour=red", "as a separate argument"),
    ] {
        report(words).expect(2).says(why);
    }
    let words = "sku:id=4x-1 id=a=b x3 total=7 returned=1 4:2@5 shipped=0 5x-1 total=-3 location=main 6x0 unit-cost=2";
    report(&format!("{words} --shipped --discount 1")).expect(0).prints("unmatched: -1 of item 5");
    let lines = json!([
        {"sku": "id=4x-1", "id": "a=b", "quantity": 3, "total": 7, "shipped": 3, "returned": 1},
        {"item_number": 4, "quantity": 2, "unit_cost": 5, "shipped": 0},
        {"item_number": 5, "quantity": -1, "total": -3, "location": "main"},
        {"item_number": 6, "quantity": 0, "unit_cost": 2},
    ]);
    assert_eq!(store.state().received[0].body, json!({"version": 1, "discount": 1, "lines": lines}));
}

#[test]
fn corrections_and_exchanges_add_up_in_all_reports() {
    let store = shop();
    play(
        &store,
        &[
            ("channel report etsy 1 1x3 id=a total=3000 --shipped --order-version 1", 0, "a 1 3 €30.00"),
            ("channel report etsy 1 1x3 id=a total=3000 --shipped --discount 300 --order-version 2", 0, "total €27.00"),
            ("journal --kind correction", 0, "corrected by -€3.00"),
            (
                SALES,
                0,
                "RETURNED AMOUNT CORRECTED NET AMOUNT DISCOUNTS 1970-01-01 3 €30.00 0 €0.00 -€3.00 3 €27.00 €3.00",
            ),
            ("channel report till 2 1@900 2x-2@200 --shipped --order-version 1", 0, "back: 2 of item 2, for €4.00"),
            ("channel report till 3 2x-1 total=-150 --order-version 1", 0, "taken back: 1 of item 2, for €1.50"),
            ("orders", 0, "taken back: 2x2; till 2"),
            ("buy 1 total=100 --key own", 0, "total €1.00"),
            ("refund own 40", 0, "refunded"),
            (SALES, 0, "total 5 €40.00 3 €5.50 €0.40 -€3.00 2 €31.10"),
        ],
    );
    assert_eq!(columns(&store, "journal --kind correction", "quantity,corrected"), ["0,-3.00"]);
    assert_eq!(columns(&store, SALES, "corrected_amount,net_amount"), ["-3.00,31.10"]);
    let rows = columns(&store, "orders --channel till", "reference,item_number,amount,taken_back,taken_back_amount");
    assert_eq!(rows, ["2,1,9.00,,", "2,2,0.00,2,4.00", "3,2,0.00,1,1.50"]);
    assert_orders_add_up(&store, "etsy");
    assert_orders_add_up(&store, "till");
    for (channel, order) in [
        ("till", "2 1@900 2x-2@200 --shipped --cancelled --order-version 2"),
        ("till", "3 sku:RENAMED x-1 total=-150 --order-version 2"),
        ("etsy", "1 1x3 id=a total=1000 returned=1 --shipped --order-version 3"),
    ] {
        run(&store, &format!("channel report {channel} {order}")).expect(0);
        assert_orders_add_up(&store, channel);
    }
}

#[test]
fn the_amount_of_unmatched_lines_is_beside_the_total_in_each_format() {
    let store = shop();
    run(&store, "buy 1").expect(0);
    assert!(!run(&store, SALES).expect(0).out.contains("UNMATCHED"));
    run(&store, "channel report etsy 1 sku:GONE x2@3500 --order-version 1").expect(0);
    let by_item = format!("{SALES} --by item");
    for report in [SALES, &by_item] {
        play(&store, &[(report, 0, "AMOUNT UNMATCHED"), (report, 0, "total 1 €0.05 0 €0.00 1 €0.05 €70.00")]);
        assert_eq!(run(&store, &format!("{report} -o json")).json()[0]["total"]["unmatched"]["amount"], 7000);
    }
    assert_eq!(columns(&store, SALES, "net_amount,unmatched_amount"), ["0.05,70.00"]);
    assert_eq!(columns(&store, &by_item, "item_number,net_amount,unmatched_amount"), [",0.00,70.00", "1,0.05,0.00"]);
}

#[test]
fn a_late_sale_has_its_date_in_each_file() {
    let store = shop();
    store.state().time_ms = 40 * 86_400_000;
    run(&store, "channel report fair 1 1x2@500 --shipped --sold-at 1970-01-01T15:00:00Z --order-version 1").expect(0);
    run(&store, SALES).expect(0).says("€10.00 of the net sales was reported only after this period had ended");
    assert_eq!(columns(&store, SALES, "net_amount,late_amount"), ["10.00,10.00"]);
    for list in ["orders", "journal --kind order"] {
        assert_eq!(columns(&store, list, "sold_at"), ["1970-01-01T15:00:00.000Z"], "{list}");
    }
}

#[track_caller]
fn assert_orders_add_up(store: &FakeStore, channel: &str) {
    let cents = |line: &str, name: &str| -> i64 {
        let line = format!("{line} --channel {channel}");
        let cells = columns(store, &line, name).into_iter().filter(|cell| !cell.is_empty());
        cells.map(|cell| cell.replace('.', "").parse::<i64>().expect("an amount")).sum()
    };
    let paid_back = ["returned_total", "refunded", "taken_back_amount"].map(|name| cents("orders", name));
    let net = cents("orders", "amount") - paid_back.iter().sum::<i64>();
    assert_eq!(net, cents(SALES, "net_amount"), "{}", run(store, "orders -o csv").out);
}

#[test]
fn kept_units_are_shown_with_their_warning_until_a_version_frees_them() {
    let store = shop();
    run(&store, "channel report etsy 1 sku:MUG x2 --shipped --order-version 1").expect(0);
    let renamed = run(&store, "channel report etsy 1 sku:CUP x2 --shipped --order-version 2").expect(0);
    assert!(!renamed.says("(units-kept, 1970-").prints("kept: 2 of").out.contains("warning"));
    run(&store, "channel show etsy 1").expect(0).prints("(2 shipped, 0 returned)").prints("(units-kept, 1970-");
    run(&store, "orders").expect(0).prints("; warnings: units-kept");
    run(&store, "journal --kind warning").expect(0).prints("units-kept: ").prints("report the item again");
    assert_eq!(columns(&store, "orders", "warnings"), ["units-kept"]);
    assert_eq!(columns(&store, "journal --kind warning", "item_number,quantity,warning"), ["1,2,units-kept"]);
    assert_eq!(store.state().item(1).quantity, 98);
    run(&store, "channel report etsy 1 1x0 shipped=0 --order-version 3").expect(0).says("shipped-lowered");
    assert!(!run(&store, "channel show etsy 1").expect(0).out.contains("kept"));
    assert_eq!(store.state().item(1).quantity, 100);
}

#[test]
fn a_stored_warning_does_not_make_a_cancellation_unclear() {
    let store = shop();
    for line in ["buy 1x3 --key ada", "ship ada 1x2", "set-stock 1 100 --on-shelf --overwrite"] {
        run(&store, line).expect(0);
    }
    run(&store, "return ada 1x2 --shipped --restock").expect(0).says("counted-since");
    let cancelled = run(&store, "cancel ada").expect(0).says("counted-since");
    assert!(!cancelled.err.contains("count as back in stock"), "{cancelled:?}");
}
