//! Exact amounts, returns by line, and refunds.

use serde_json::json;

use crate::{
    fake_store::{FakeStore, Reply},
    run,
};

/// Runs each command, and checks its exit status and a part of what it prints, whatever the width of columns.
pub fn play(store: &FakeStore, steps: &[(&str, i32, &str)]) {
    for (line, status, words) in steps {
        let done = run(store, line).expect(*status);
        let printed = done.out.split_whitespace().chain(done.err.split_whitespace()).collect::<Vec<_>>().join(" ");
        assert!(printed.contains(words), "{line}: {words:?} is not in {done:#?}");
    }
}

/// Some columns of a CSV that has no comma in a cell.
pub fn columns(store: &FakeStore, line: &str, names: &str) -> Vec<String> {
    let csv = run(store, &format!("{line} -o csv")).expect(0).out;
    let rows: Vec<Vec<_>> = csv.trim_start_matches('\u{feff}').lines().map(|row| row.split(',').collect()).collect();
    let position = |name| rows[0].iter().position(|heading| *heading == name).expect(name);
    let cells = |row: &Vec<&str>| names.split(',').map(|name| row[position(name)]).collect::<Vec<_>>().join(",");
    let mut chosen: Vec<_> = rows[1..].iter().map(cells).collect();
    chosen.sort();
    chosen
}

#[test]
fn skus_and_ids_are_sent_whole_whatever_they_look_like() {
    let store = FakeStore::open(0);
    run(&store, "buy sku:total=4x2@1 total=7 x3@9 id=sku:a=b 4 unit-cost=0").expect(1);
    run(&store, "return a line:4x2 line:x2 part=sku:part=1x2 x3 sku:line:1 x2").expect(1);
    let bought = json!([
        {"sku": "total=4x2@1", "quantity": 3, "max_unit_cost": 9, "total": 7, "id": "sku:a=b"},
        {"item_number": 4, "quantity": 1, "unit_cost": 0},
    ]);
    let returned = json!([
        {"line": "4x2", "quantity": 1},
        {"line": "x2", "sku": "part=1x2", "quantity": 3},
        {"sku": "line:1", "quantity": 2},
    ]);
    let sent: Vec<_> = store.state().received.iter().map(|request| request.body["lines"].clone()).collect();
    assert_eq!(sent, [bought, returned]);
}

#[test]
fn amounts_stay_exact_from_the_hold_to_the_reports() {
    let store = FakeStore::open(1);
    play(
        &store,
        &[
            ("currency EUR", 0, "EUR"),
            ("buy 1 --discount 6", 1, "cost only 5 in minor units"),
            ("hold 1x3 total=1100 id=a 1 unit-cost=0 id==gift --discount 100 --key o", 0, "discount: €1.00"),
            ("buy --hold o", 0, "a 1 3 €10.00 - Title 1 (list price €0.05, discount €1.00) =gift 1 1 €0.00"),
            ("return o line:a", 0, "1 returned"),
            ("return o 1", 1, "give line:ID in place of the item"),
            ("return o line:b", 1, "see catalogctl orders"),
            ("return o line:a line:=gift", 0, "returned total: €6.67"),
            ("refund o 334", 1, "only 333"),
            ("refund o 33 --line a --reason late", 0, "returns worth €6.67, refunded €0.33)"),
            ("orders", 0, "€10.00 1x3 1x1 partly-returned; refunded €0.33"),
            ("journal --kind refund", 0, "line a, refunded €0.33, late"),
            ("sales --to 1970-01-30 --zone UTC", 0, "total 4 €10.00 3 €6.67 €0.33 1 €3.00"),
        ],
    );
    let rows = columns(&store, "orders", "line,quantity,amount,returned");
    assert_eq!(rows, ["\"'=gift\",1,0.00,1", "a,1,3.34,1", "a,2,6.66,1"]);
    assert_eq!(columns(&store, "orders", "returned_total,refunded"), [",", ",", "6.67,0.33"]);
    assert_eq!(columns(&store, "journal --kind refund", "line,quantity,refunded"), ["a,0,0.33"]);
    let sales = columns(&store, "sales --to 1970-01-30 --zone UTC --by item", "refunded_amount,net_amount");
    assert_eq!(sales, ["0.33,3.00"]);
}

#[test]
fn a_refund_is_in_the_currency_of_its_order_and_is_recorded_once() {
    let store = FakeStore::open(1);
    play(
        &store,
        &[
            ("buy 1x100 --key o", 0, "total 500"),
            ("refund o --price 2", 1, "the order has none"),
            ("currency EUR", 0, "EUR"),
            ("currency JPY --keep-prices", 0, "JPY"),
        ],
    );
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer]);
    play(&store, &[("refund o --price 2", 0, "refunded: €2.00"), ("return o", 0, "returned total: €3.00")]);
}
