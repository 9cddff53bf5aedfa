//! Kits: their parts, and how they are sold, shipped, returned and reported.

use crate::{
    at_terminal,
    baskets::{columns, play},
    ctl,
    fake_store::FakeStore,
};

/// Item 3 is a kit of six of item 1 and one of item 2.
fn brewery() -> FakeStore {
    let store = FakeStore::open(2);
    play(&store, &[("change 1 --sku CAN --option Hops=Citra", 0, "CAN"), ("shop --shipments yes", 0, "yes")]);
    ctl(&store, &["add", "--title", "Pack", "--topic", "t", "--cost", "28", "--parts", "6 x CAN; 1 x #2"]).expect(0);
    store
}

#[test]
fn a_kit_is_picked_shipped_and_returned_as_its_parts() {
    let store = brewery();
    play(
        &store,
        &[
            ("buy 3x17", 1, "catalogctl show 3 lists the parts"),
            ("hold 3x2 1 --key o", 0, "1 3 2 56 - Pack 1 12 CAN - Title 1 - Citra 2 2 - - Title 2 2 1 1 5 CAN"),
        ],
    );
    assert_eq!(columns(&store, "holds --item 3", "line,kit,quantity"), ["1,3,12", "1,3,2", "2,,1"]);
    play(&store, &[("buy --hold o", 0, "to ship: 1x13 2x2"), ("ship o 3", 0, "to ship: 1x7 2x1")]);
    for what in ["3", "line:1", "line:1 part=sku:CAN"] {
        at_terminal(&store, &format!("return o {what}")).prints("item 1 has units that are shipped, and others");
    }
    play(
        &store,
        &[
            ("return o line:1 --shipped", 0, "Pack (1 returned, returns worth 28)"),
            ("return o line:1 part=sku:CAN x2 --unshipped", 0, "Citra (8 returned)"),
            ("orders --item 3", 0, "61 3x2 1x1 partly-returned; to ship: 1x5 2x1"),
            ("journal --kind order", 0, "line 1, in kit 3"),
        ],
    );
    assert_eq!(columns(&store, "orders", "kit,item_number,returned"), [",1,0", "3,1,8", "3,2,1"]);
    for (view, rows) in [("parts", ["1,13,21", "2,2,4"]), ("whole", ["1,1,5", "3,2,20"])] {
        let sales = format!("sales --to 1970-01-30 --zone UTC --by item --kits {view}");
        assert_eq!(columns(&store, &sales, "item_number,sold_units,net_amount"), rows);
    }
}

#[test]
fn edits_say_what_does_not_apply_to_a_kit() {
    let store = brewery();
    let shown = ctl(&store, &["show", "3"]).expect(0).prints("quantity  16").prints("6 x item 1: Title 1 (sku:CAN)");
    assert!(!shown.out.contains("on hand"), "{shown:#?}");
    ctl(&store, &["change", "3", "--parts", "6 x sku:CAN"]).expect(1).says("leave out that sku:");
    play(
        &store,
        &[
            ("list", 0, "16 - t Pack (kit)"),
            ("add --title Duo --topic t --cost 9 --parts CAN --quantity 5", 2, "leave out --quantity"),
            ("set-stock 3 5", 1, "run this for its parts"),
            ("change 1 3 --tracked yes", 0, "items changed: 1 warning: skipped kits"),
            ("change 3 --requires-shipping no", 0, "no effect on kits: 3"),
            ("hold 3", 0, "total 28"),
            ("change 3 3 --on-sale no", 0, "can still be bought: 1"),
            ("withdraw 2", 0, "withdrawn"),
            ("show 3", 0, "1 x item 2: withdrawn"),
            ("change 3 --parts=", 0, "quantity 0"),
            ("set-stock 3 5 --if-on-hand 0", 0, "on hand 5"),
        ],
    );
}
