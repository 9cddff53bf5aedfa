//! The shop's name and currency, and prices as money.

use serde_json::json;

use crate::{ctl, fake_store::FakeStore, run};

#[test]
fn a_currency_changes_how_tables_read_and_no_number() {
    let store = FakeStore::open(2);
    let plain = run(&store, "list").expect(0).out;
    run(&store, "currency").expect(0).prints("no currency");
    run(&store, "currency eur").expect(0).prints("item 1 costs 5, which reads €0.05");
    for line in
        ["list", "search title", "show 1", "buy 1", "orders", "hold 1 --key h", "holds", "set-stock 2 100 --overwrite"]
    {
        run(&store, line).expect(0).prints("€0.05");
    }
    run(&store, "buy 1x30").expect(0).prints("total €1.50").prints("€0.05");
    assert_eq!(run(&store, "show 1 -o json").expect(0).json()[0]["cost"], 5);
    run(&store, "currency none --keep-prices").expect(0);
    run(&store, "add-stock 1 32").expect(0);
    assert_eq!(run(&store, "list").expect(0).out, plain);
    run(&FakeStore::open(0), "currency JPY").expect(0).prints("1250 reads ¥1250");
}

#[test]
fn a_price_is_read_exactly_or_refused() {
    let store = FakeStore::open(1);
    run(&store, "set-cost 1 --price 12").expect(1).says("catalogctl currency");
    run(&store, "currency EUR").expect(0);
    for (price, cost) in [("12", 1200), ("19.99", 1999), ("12,5", 1250), ("€1.234,50", 123_450)] {
        run(&store, &format!("set-cost 1 --price {price}")).expect(0);
        assert_eq!(store.state().item(1).cost, cost, "{price}");
    }
    for price in ["1.234", "0.001", "$5", "free", "-1", ""] {
        run(&store, &format!("change 1 --price={price}")).expect(2).says("the price");
    }
    assert_eq!(store.state().item(1).cost, 123_450);
    run(&store, "add --title Mug --topic t --price 8.20 --quantity 1").expect(0).prints("€8.20");
}

#[test]
fn the_name_is_set_shown_as_text_and_removed() {
    let store = FakeStore::open(0);
    run(&store, "currency USD").expect(0);
    ctl(&store, &["shop", "--name", "Ada\n\u{1b}[2J"]).expect(0);
    assert_eq!(run(&store, "shop").expect(0).out, "name      Ada\\n\\u{1b}[2J\ncurrency  USD\n");
    assert_eq!(run(&store, "shop --name= -o json").expect(0).json(), [json!({"currency": "USD", "decimals": 2})]);
}
