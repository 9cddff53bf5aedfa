//! A delivery adds its units once, and changes nothing else.

use crate::{
    Run, ctl, ctl_with_input,
    fake_store::{FakeStore, Reply},
    questions::euro_store,
    run,
};

const NOTE: &str = "SKU,Description,Qty,Unit price\nA,Mug blue,4,4.10\nB,Pot,5,1\nA,Mug blue,2,4.10\n";

fn stocked_store() -> FakeStore {
    let store = euro_store();
    let items = "SKU,Name,Price,Stock,EAN\nA,Mug,9.50,40,\nB,Pot,12,10,\nC,Jug,3,1,4012345678901\n";
    ctl_with_input(&store, &["import", "-"], items).expect(0);
    store
}

fn deliver(store: &FakeStore, file: &str, options: &[&str]) -> Run {
    ctl_with_input(store, &[&["import", "-", "--stock", "add"], options].concat(), file)
}

fn stock(store: &FakeStore) -> [u64; 3] {
    [1, 2, 3].map(|number| store.state().item(number).quantity)
}

#[test]
fn a_delivery_is_added_once_however_it_is_saved() {
    let store = stocked_store();
    deliver(&store, NOTE, &["--preview"]).expect(0).prints("receive 1 \"Mug\": 6 added to 40");
    deliver(&store, NOTE, &[]).expect(0).prints("has added 11 units to 2 items");
    let mug = store.state().item(1);
    assert_eq!((stock(&store), mug.cost, &*mug.title), ([46, 15, 1], 950, "Mug"));

    store.forget();
    let asked =
        deliver(&store, "\u{feff}Menge;SKU\r\n5;B\r\n2;A\r\n4;A\r\n", &[]).expect(1).says("was added already").err;
    assert_eq!(stock(&store), [46, 15, 1]);
    let another = asked.split_once("--delivery ").unwrap().1.lines().next().unwrap();
    deliver(&store, NOTE, &["--delivery", another]).expect(0);
    deliver(&store, NOTE, &["--delivery", another]).expect(1).says("was added already");
    assert_eq!(stock(&store), [52, 20, 1]);
}

#[test]
fn a_corrected_file_adds_only_what_was_missing() {
    let store = stocked_store();
    let typo = "SKU,Qty\nA,6\nb?,5\nc?,2\n";
    deliver(&store, typo, &[]).expect(1).says("-:3: no item has the key \"b?\"");
    deliver(&store, typo, &["--bad-rows", "skip"]).expect(0).says("skipped: 2");
    let corrected = "SKU,Qty\nA,6\nB,5\nC,2\n";
    let asked = deliver(&store, corrected, &[]).expect(1).says("the same units of 1 of these 3 items").err;
    deliver(&store, corrected, &["--delivery", "CHOOSE"]).expect(2);
    let same = asked.split_once("--delivery ").unwrap().1.lines().next().unwrap();
    deliver(&store, &corrected.replace(",6", ",7"), &["--delivery", same])
        .expect(1)
        .says("has added 6 of \"Mug\" already, not 7");
    deliver(&store, corrected, &["--delivery", same]).expect(0).says("left out").prints("7 units to 2 items");
    assert_eq!(stock(&store), [46, 15, 3]);
}

#[test]
fn an_interrupted_delivery_continues_and_adds_no_row_twice() {
    let store = euro_store();
    let rows = |rest: &str| (1..=1500).map(|n| format!("S{n},{rest}\n")).collect::<String>();
    ctl_with_input(&store, &["import", "-"], &format!("SKU,Name,Price,Stock\n{}", rows("Mug,1,10"))).expect(0);
    let note = format!("SKU,Qty\n{}", rows("5"));
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer, Reply::Serve, Reply::Refuse(403, "forbidden", None)]);
    deliver(&store, &note, &[]).expect(1).says("1000 of 1500 rows are in");
    store.state().sell(1, 3);
    store.forget();
    deliver(&store, &note, &[]).expect(0).prints("2500 units to 500 items");
    assert_eq!([1, 1000, 1001, 1500].map(|number| store.state().item(number).quantity), [12, 15, 15, 15]);
}

#[test]
fn a_delivery_is_matched_by_barcode_and_refuses_what_is_unclear() {
    let store = stocked_store();
    deliver(&store, "Code,EAN,Qty\nSUPPLIER-7,4012345678901,3\n", &[]).expect(0);
    deliver(&store, "SKU,Qty\nA,-2\n", &[]).expect(1).says("a delivery only adds units");
    deliver(&store, "SKU,Qty,Delivered\nA,10,8\n", &[]).expect(1).says("\"Qty\" and \"Delivered\" disagree");
    deliver(&store, "SKU,Price\nA,2\n", &[]).expect(1).says("no column is known to have the quantities");
    deliver(&store, "SKU,Qty\nA,0\nB,\n", &[]).expect(1).says("no row has any units");
    deliver(&store, NOTE, &["--existing", "keep"]).expect(2);
    assert_eq!(stock(&store), [40, 10, 4]);

    // The supplier's numbers and codes equal ours by chance.
    deliver(&store, "Item Number,Description,Qty\n1,Jug,2\n", &[]).expect(1).says("no item has the key \"1\"");
    let theirs = "Code,EAN,Qty\nA,4012345678901,2\n";
    deliver(&store, theirs, &[]).expect(1).says("the barcode that of \"Jug\"");
    deliver(&store, theirs, &["--column", "sku="]).expect(0);
    deliver(&store, "SKU,EAN,Qty\nB,,1\n,4012345678901,1\n", &[]).expect(0);
    assert_eq!(stock(&store), [40, 11, 7]);
}

#[test]
fn deliveries_and_counts_find_a_barcode_in_any_spelling() {
    let store = stocked_store();
    run(&store, "change 1 --barcode 978-3-16-148410-0").expect(0);
    run(&store, "change 2 --sku 042100005264").expect(0);
    run(&store, "change 3 --barcode 77").expect(0);
    deliver(&store, "barcode,qty\n9783161484100,5\n316148410X,1\n0042100005264,2\n", &[]).expect(0);
    deliver(&store, "SKU,Qty\n04252614,1\n", &[]).expect(0);
    deliver(&store, "SKU,Qty\n77,1\n", &[]).expect(1).says("no item has the key \"77\"");
    assert_eq!(stock(&store), [46, 13, 1]);

    let count = |rows: &str| {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("count.csv");
        std::fs::write(&file, rows).expect("a file");
        ctl(&store, &["import", file.to_str().expect("UTF-8"), "--stock", "set"])
    };
    count("barcode,qty\n978316148410051299,45\n00042100005264,12\n77,2\n").expect(0);
    assert_eq!(stock(&store), [45, 12, 2]);

    run(&store, "change 3 --barcode 3-16-148410-X").expect(0);
    let shared = "barcode,qty\n9783161484100,5\n";
    deliver(&store, shared, &[]).expect(1).says("several items have the barcode");
    count(shared).expect(1).says("several items have the barcode");
    deliver(&store, "barcode,qty\n3-16-148410-X,5\n", &[]).expect(0);
    assert_eq!(stock(&store), [45, 12, 7]);
}

#[test]
fn a_delivery_asks_for_its_location_and_about_promised_units() {
    let store = stocked_store();
    run(&store, "shop --shipments on").expect(0);
    run(&store, "add-stock 1 5 --promised").expect(0);
    let note = "SKU,Qty\nA,6\n";
    deliver(&store, note, &[]).expect(1).says("has 5 promised").says("--arrived CHOOSE");
    deliver(&store, note, &["--arrived", "yes"]).expect(0);
    store.forget();
    deliver(&store, note, &["--arrived", "no"]).expect(1).says("was added already");
    assert_eq!(stock(&store), [46, 10, 1]);

    run(&store, "location add north").expect(0);
    deliver(&store, "SKU,Qty\nB,3\n", &[]).expect(1).says("--into CHOOSE");
    deliver(&store, "SKU,Qty\nB,3\n", &["--into", "north"]).expect(0);
    run(&store, "export --location north").expect(0).prints(",3,3\n3,C,Jug,");
}

#[test]
fn the_rows_of_a_recent_delivery_under_a_new_name_are_a_question() {
    let store = stocked_store();
    deliver(&store, NOTE, &["--delivery", "Monday"]).expect(0);
    deliver(&store, NOTE, &["--delivery", "Tuesday"])
        .expect(1)
        .says("\"Monday\" has added the same units")
        .says("--stock add-again");
    assert_eq!(stock(&store), [46, 15, 1]);
    let again = ["import", "-", "--stock", "add-again", "--delivery", "Tuesday"];
    ctl_with_input(&store, &again, NOTE).expect(0);
    ctl_with_input(&store, &again, NOTE).expect(1).says("was added already");
    assert_eq!(stock(&store), [52, 20, 1]);
}
