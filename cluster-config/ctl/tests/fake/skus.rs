//! Items by SKU, and their barcodes, options, attributes and switches.

use crate::{
    ctl,
    fake_store::{FakeStore, Reply},
    run,
};

/// A store whose items, from 1 on, have these SKUs.
fn with_skus(skus: &[&str]) -> FakeStore {
    let store = FakeStore::open(skus.len() as u64);
    for (number, sku) in (1..).zip(skus) {
        ctl(&store, &["change", &format!("{number}"), "--sku", sku]).expect(0);
    }
    store
}

#[test]
fn the_end_of_a_sku_is_never_a_quantity() {
    let store = with_skus(&["BOARD-4", "BOARD-4x2", "A:2@1"]);
    let quantities = || [1, 2, 3].map(|n| store.state().item(n).quantity);
    run(&store, "buy sku:BOARD-4x2 sku:A:2@1").expect(0).prints("BOARD-4x2");
    assert_eq!(quantities(), [100, 99, 99]);
    run(&store, "buy sku:BOARD-4 x2 sku:BOARD-4x2 x3@5 3x4").expect(0);
    run(&store, "buy sku:BOARD-4 @4").expect(1).says("more than 4");
    run(&store, "buy sku:BOARD-4x3").expect(1).says("if x3 is not part of it");
    assert_eq!(quantities(), [98, 96, 95]);
}

#[test]
fn every_command_takes_a_sku() {
    const SKU: &str = "T-shirt / blå & 100% +#?";
    let store = with_skus(&["other", SKU]);
    let item = format!("sku:{SKU}");
    let by_sku = |line: &str| {
        ctl(&store, &line.split(' ').map(|word| if word == "ITEM" { &item } else { word }).collect::<Vec<_>>())
    };
    for line in [
        "set-stock ITEM 20 --overwrite",
        "buy ITEM x5 --key k",
        "return k ITEM x2",
        "hold ITEM x3",
        "add-stock ITEM -1",
    ] {
        by_sku(line).expect(0).prints(SKU);
    }
    for line in ["change ITEM --on-sale no", "set-cost ITEM 9", "limit ITEM 4"] {
        by_sku(line).expect(0);
    }
    assert_eq!(store.state().stock(2), (13, 3, Some(4)));
    by_sku("limit ITEM").expect(0).prints("at most 4");
    by_sku("show ITEM").expect(0).prints("cost      9\n").prints("on sale   no\n");
    by_sku("withdraw ITEM").expect(0).prints("item 2");
    by_sku("show ITEM").expect(1).says("no item with the SKU");
    store.reply_with([Reply::Refuse(403, "not-permitted", None)]);
    run(&store, "show sku:other").expect(0).prints("quantity  100\n");
}

#[test]
fn a_retry_never_reaches_the_next_owner_of_a_sku() {
    let store = with_skus(&["A", "B"]);
    let writes = [
        "set-stock sku:A 50 --overwrite --key c",
        "buy sku:A x2 --key o",
        "return o sku:A --key r",
        "hold sku:A --key h",
    ];
    for line in writes.into_iter().chain(["change 1 --sku=", "change 2 --sku A"]).chain(writes) {
        run(&store, line).expect(0);
    }
    assert_eq!([1, 2].map(|n| store.state().stock(n)), [(48, 1, None), (100, 0, None)]);

    store.reply_with([Reply::Serve]);
    store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 200]);
    run(&store, "withdraw sku:A --timeout 2").expect(4).says("withdraw 2 --timeout 2 --key");
    run(&store, "withdraw sku:A --timeout 1 --key w").expect(4).says("an earlier run");
    run(&store, "withdraw sku:A --timeout 1").expect(3);
}

#[test]
fn variants_are_added_changed_and_listed() {
    let store = FakeStore::open(1);
    let add = "add --title Shirt --topic t --cost 7 --tracked no --sku S --barcode 007 --product shirt";
    run(&store, &format!("{add} --option Size=M --option Colour=Blue --attribute a=b=c --attribute d=e"))
        .expect(0)
        .prints("barcode   007\nproduct   shirt\noption    Size=M\noption    Colour=Blue\nattribute a=b=c\n");
    run(&store, add).expect(1).says("item 2");
    run(&store, "buy sku:S x1000").expect(0);
    for filter in ["--sku S", "--barcode 007", "--product shirt"] {
        assert_eq!(
            run(&store, &format!("list {filter}")).expect(0).out,
            "ITEM  COST   QUANTITY  SKU  TOPIC  TITLE\n   2     7  untracked  S    t      Shirt - M / Blue\n"
        );
    }
    let changed = run(&store, "change 2 --barcode= --option Size= --attribute a= --on-sale no").expect(0).out;
    assert!(changed.ends_with("sku       S\nproduct   shirt\nattribute d=e\n"), "{changed}");
    run(&store, "buy sku:S").expect(1).says("change 2 --on-sale yes");
    run(&store, "search shirt").expect(0).prints("no items");
    run(&store, "list --on-sale any").expect(0).prints("Title 1").prints("Shirt (not on sale)");
}

#[test]
fn texts_cannot_change_the_terminal_or_forge_a_line() {
    let store = FakeStore::open(1);
    for (line, status) in [
        ("show sku:TEXT", 1),
        ("buy sku:TEXT", 1),
        (
            "change 1 --sku TEXT --barcode TEXT --product TEXT --source-id TEXT --option TEXT=TEXT --attribute TEXT=TEXT",
            0,
        ),
        ("list", 0),
        ("buy sku:TEXT", 0),
    ] {
        let done = run(&store, &line.replace("TEXT", "\u{1b}[2J\nforged")).expect(status);
        let all = done.out + &done.err;
        assert!(all.contains("forged") && !all.contains('\u{1b}') && !all.contains("\nforged"), "{line}: {all}");
    }
}
