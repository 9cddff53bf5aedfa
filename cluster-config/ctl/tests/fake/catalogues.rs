//! Imports by key: interrupted, previewed, and around withdrawn items.

use std::fs;

use crate::{
    ctl_with_input,
    fake_store::{FakeStore, Reply},
    run,
};

const DOWN: Reply = Reply::Refuse(503, "unavailable", Some("3000"));

#[test]
fn an_interrupted_import_by_key_adds_and_counts_once() {
    let (store, folder) = (FakeStore::open(0), tempfile::tempdir().unwrap());
    let file = folder.path().join("shop.csv");
    let import = |more: &str| run(&store, &format!("import {} --timeout 30{more}", file.display()));
    let rows: String = (1..=1100).map(|n| format!("S{n},Thing,{n}.50,9\n")).collect();
    fs::write(&file, format!("sku,name,price,qty\n{rows}")).unwrap();
    import(" --dry-run").expect(0).prints("1100 rows");
    import("").expect(1).says("catalogctl currency");
    run(&store, "currency EUR").expect(0);
    import(" --preview").expect(0).prints("€7.50, 9 in stock").prints("1100 would be added");
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer, DOWN]);
    import("").expect(4);
    store.forget();
    import(" --decimal point").expect(1).says("other options");
    import("").expect(0).prints("1100 rows are in");
    assert_eq!(store.state().item_numbers().len(), 1100);
    assert_eq!(store.state().item(1100).cost, 110_050);
    import("").expect(1).says("--existing update");
    import(" --existing update --stock keep").expect(0).prints("0 added, 0 updated, 1100 kept");

    fs::write(&file, "sku,qty\nS2,20\nnone,1\n").unwrap();
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer, DOWN]);
    import(" --stock set").expect(4).says("line 3: \"none\"");
    store.state().sell(2, 15);
    import(" --stock set").expect(0).prints("1 updated");
    assert_eq!(
        (store.state().item(2).quantity, fs::read_dir(&folder).unwrap().count()),
        (5, 3),
        "the file and two undo files"
    );
}

#[test]
fn an_import_skips_withdrawn_items() {
    let store = FakeStore::open(150);
    let file = run(&store, "export").expect(0).out.replace(",5,", ",6,");
    (2..150).for_each(|n| store.state().withdraw(n));
    let run = ctl_with_input(&store, &["import", "-", "--existing", "update"], &file);
    run.expect(0).says("-:150: skipped").prints("2 rows are in: 0 added, 2 updated");
}

#[test]
fn a_file_in_our_format_with_a_price_beside_its_cost_gets_a_note() {
    let store = FakeStore::open(0);
    let file = "item_number,title,topic,cost,quantity,price\n1,a,t,5,1,0\n";
    ctl_with_input(&store, &["import", "-", "--existing", "update"], file).expect(0).says("both cost and price");
}

#[test]
fn an_export_has_drafts_and_protects_identifiers_from_spreadsheets() {
    let store = FakeStore::open(0);
    ctl_with_input(&store, &["import", "-"], "sku,name,ean,qty\n=A(),a,007,1\n").expect(0);
    run(&store, "export --for-spreadsheet")
        .expect(0)
        .prints("quantity,sku,barcode,on_sale,exported_state\r\n1,a,Other,0,1,'=A(),'007,false,s");
}
