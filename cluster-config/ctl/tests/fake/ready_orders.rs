//! Which orders can be packed, and what the others wait for.

use crate::{
    baskets::{columns, play},
    fake_store::FakeStore,
    run,
};

#[test]
fn the_newer_order_waits_until_it_is_shipped_ahead() {
    let store = FakeStore::open(1);
    play(
        &store,
        &[
            ("shop --shipments yes", 0, "shipments"),
            ("set-stock 1 2 --on-shelf --overwrite", 0, "quantity 2"),
            ("add-stock 1 5 --promised", 0, "promised 5"),
            ("buy 1 --customer ada --key ada", 0, "unshipped"),
            ("buy 1x2 total=9 --customer bob --key bob", 0, "unshipped"),
            ("orders bob", 0, "to ship: 1x2 waiting for: 1x1"),
            ("orders", 0, "to ship: 1x2; waiting for: 1x1"),
            ("orders --ready --waiting", 2, "cannot be used"),
            ("orders --waiting --fulfilment shipped", 2, "leave out --fulfilment"),
        ],
    );
    assert_eq!(columns(&store, "orders --ready", "customer,waiting_for"), ["ada,0"]);
    assert_eq!(columns(&store, "orders --waiting", "customer,waiting_for"), ["bob,0", "bob,1"]);
    run(&store, "ship bob").expect(0).says("an older order now waits").says("catalogctl orders --waiting");
    assert_eq!(columns(&store, "orders --waiting", "customer,waiting_for"), ["ada,1"]);
    run(&store, "orders --ready").expect(0).prints("no orders");
}
