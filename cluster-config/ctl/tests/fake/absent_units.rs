//! What catalogctl says and asks when units may not be where the store has them.

use crate::{at_terminal, fake_store::FakeStore, run};

fn store_after(lines: &[&str]) -> FakeStore {
    let store = FakeStore::open(3);
    for line in lines {
        run(&store, line).expect(0);
    }
    store
}

const ONE_OF_TWO_OWED: [&str; 4] = [
    "shop --shipments yes",
    "buy 1 --key ada",
    "buy 1 --key bob",
    "set-stock 1 1 --on-shelf --accept-shortage --overwrite",
];

#[test]
fn a_withdrawal_warns_of_waiting_orders_and_of_its_kits() {
    let store = store_after(&ONE_OF_TWO_OWED);
    let kit = run(&store, "add --title Pack --topic x --cost 5 --parts #1 -o json").expect(0).json().remove(0);
    let names_kit = format!("cannot be sold: {};", kit["item_number"]);
    run(&store, "withdraw 1").expect(0).says("on no shelf: 1;").says("orders --waiting").says(&names_kit);
}

#[test]
fn tracking_again_needs_a_count_of_one_item_and_of_several() {
    let store = store_after(&["change 1 2 3 --tracked no", "buy 1 2 3"]);
    run(&store, "change 1 --tracked yes").expect(1).says("--track");
    run(&store, "change 2 3 --tracked yes").expect(1).says("\nitem 2: ").says("\nitem 3: ").says("--track");
    run(&store, "set-stock 1 2 --track --overwrite").expect(0);
    run(&store, "buy 1x3").expect(1).says("2 left");
}

#[test]
fn a_cancellation_asks_nothing_about_postage() {
    let store = store_after(&["shop --shipments yes", "change 2 --requires-shipping no", "buy 1 2 --key ada"]);
    let printed = at_terminal(&store, "cancel ada").expect(0).prints("is cancelled").out;
    assert!(!printed.contains("back on the shelf") && !printed.contains("back in stock"), "{printed}");
}
