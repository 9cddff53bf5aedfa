//! What an import asks, refuses or leaves alone, instead of guessing about stock or prices.

use super::{csv, file, path};
use crate::{
    Run, ctl,
    fake_store::{FakeStore, Reply},
    run,
};

/// An outage that lasts longer than any `--timeout`.
pub const OUTAGE: Reply = Reply::Refuse(503, "unavailable", Some("3000"));
const RECOUNT: &str = "--existing update --stock set";

/// A store with `items` items of 100 units, after these commands.
pub fn store_after(items: u64, lines: &[&str]) -> FakeStore {
    let store = FakeStore::open(items);
    for line in lines {
        run(&store, line).expect(0);
    }
    store
}

pub fn import(store: &FakeStore, text: &str, options: &str) -> Run {
    let (_folder, file) = file(text);
    ctl(store, &Vec::from_iter(["import", path(&file)].into_iter().chain(options.split_whitespace())))
}

#[test]
fn a_count_leaves_out_the_item_that_was_sold_meanwhile() {
    for text in [csv(1, 3), "item_number,on_hand\n1,1\n2,2\n3,3\n".to_owned()] {
        let store = FakeStore::open(3);
        let (_folder, file) = file(&text);
        let arguments = ["import", path(&file), "--existing", "update", "--stock", "set"];
        store.reply_with([Reply::ServeReads, Reply::Refuse(503, "outcome-unknown", None), OUTAGE]);
        assert_ne!(ctl(&store, &arguments).status, 0);
        store.state().sell(2, 1);
        ctl(&store, &arguments).expect(1).says("changed during the import").says("catalogctl set-stock: 2\n");
        assert_eq!([1, 2, 3].map(|n| store.state().item(n).quantity), [1, 99, 3]);
    }
}

#[test]
fn a_failed_condition_does_not_stop_the_other_counts() {
    let store = FakeStore::open(3);
    let changed = r#"{"type": "/problems/stock-changed", "status": 409, "detail": "changed", "item_number": 2}"#;
    store.reply_with([Reply::ServeReads, Reply::Answer(409, changed)]);
    import(&store, &csv(1, 3), RECOUNT).expect(1).says("catalogctl set-stock: 2\n");
    assert_eq!([1, 2, 3].map(|n| store.state().item(n).quantity), [1, 100, 3]);
}

#[test]
fn a_script_must_say_whether_a_count_includes_sold_units() {
    let store = store_after(1, &["shop --shipments yes", "buy 1x4"]);
    let text = "item_number,title,topic,cost,quantity\n1,Title 1,t,5,10\n";
    import(&store, text, RECOUNT).expect(1).says("--count without-committed");
    assert_eq!(store.state().item(1).quantity, 96);
    for (kind, free) in [("on-shelf", 6), ("without-committed", 10)] {
        import(&store, text, &format!("{RECOUNT} --count {kind}")).expect(0);
        assert_eq!(store.state().item(1).quantity, free);
    }
}

#[test]
fn only_a_count_of_each_location_turns_tracking_on() {
    let store = store_after(1, &["location add north", "add-stock 1 5 --location north", "change 1 --tracked no"]);
    let row = |columns: &str, cells: &str| format!("item_number,title,tracked{columns}\n1,Title 1,true{cells}\n");
    let both = row(",on_hand:main,on_hand:north", ",100,0");
    import(&store, &row("", ""), RECOUNT).expect(1).says("give the row a quantity");
    import(&store, &both, "--existing update").expect(1).says("a count: --stock set");
    import(&store, &row(",on_hand:main", ",2"), RECOUNT).expect(1).says("at north too");
    run(&store, "buy 1x200").expect(0);
    import(&store, &both, RECOUNT).expect(0);
    run(&store, "buy 1x101").expect(1);
    run(&store, "buy 1x100").expect(0);
}

#[test]
fn the_counts_that_turn_tracking_on_share_a_request() {
    let lines = ["location add north", "add-stock 1000 5 --location north", "change 1000 --tracked no"];
    let store = store_after(1000, &lines);
    let rows: String = (1..1000).map(|n| format!("{n},Title {n},7,0\n")).collect();
    let text = format!("item_number,title,on_hand:main,on_hand:north\n{rows}1000,Title 1000,1,2\n");
    import(&store, &text, RECOUNT).expect(0);
    run(&store, "buy 1000x4").expect(1);
    run(&store, "buy 1000x3").expect(0);
}

#[test]
fn an_item_without_a_price_goes_on_sale_only_with_a_stated_one() {
    let store = store_after(0, &["currency EUR"]);
    import(&store, "sku,name,price,stock\nA,Mug,,5\n", "").expect(0);
    let export = run(&store, "export").expect(0).out;
    let copy = store_after(0, &["currency EUR"]);
    import(&copy, &export, "").expect(0);
    for store in [&store, &copy] {
        let sent = store.state().received.iter().rfind(|request| request.path == "/v1/items:batch").cloned();
        assert_eq!(sent.expect("a batch").body["items"][0].get("cost"), None);
        run(store, "change 1 --on-sale yes").expect(1);
    }
    import(&store, "sku,name,on_sale\nA,Mug,true\n", "--existing update").expect(1).says("has no price");
    import(&store, "sku,name,price,on_sale\nA,Mug,0,true\n", "--existing update --zero-price free").expect(0);
    import(&copy, &export.replace("false", "true"), "--existing update").expect(0).says("price of 0, not on sale");
    run(&copy, "buy 1").expect(1);
    import(&copy, &export.replace("false", "true"), "--existing update --zero-price free").expect(0);
    for store in [&store, &copy] {
        run(store, "buy 1").expect(0);
    }
}

#[test]
fn the_sold_units_of_a_withdrawn_item_stop_a_row_with_its_sku() {
    let store = store_after(1, &["shop --shipments yes", "change 1 --sku MUG", "buy 1x3", "withdraw 1"]);
    let text = "item_number,title,topic,cost,quantity,sku\n2,Mug,t,5,4,MUG\n";
    import(&store, text, "").expect(1).says("has 3 sold and not shipped").says("--count without-committed");
    import(&store, text, "--count without-committed").expect(0);
    assert_eq!(store.state().item(2).quantity, 4);
}
