//! Count sheets whose shelves have moved since the export.

use super::{
    file,
    guesses::{OUTAGE, import, store_after},
    path,
};
use crate::{
    ctl,
    fake_store::{FakeStore, Reply},
    run,
};

/// Exports the sheet of `main`, in which the last item has `units` as its count.
fn sheet_with(store: &FakeStore, units: u64) -> String {
    let sheet = run(store, "export --location main").expect(0).out;
    format!("{},{units}\n", sheet.rsplit_once(',').expect("cells").0)
}

fn revision_in(text: &str) -> &str {
    let is_revision = |word: &&str| word.starts_with('r') && word.matches('-').count() == 2;
    text.split([',', ' ']).find(is_revision).expect("a revision")
}

#[test]
fn a_second_import_of_a_sheet_does_not_bring_back_a_sold_unit() {
    let store = store_after(1, &["buy 1x100"]);
    let sheet = sheet_with(&store, 1);
    for _ in 0..2 {
        import(&store, &sheet, "").expect(0);
        assert_eq!(store.state().item(1).quantity, 1);
    }
    store.state().sell(1, 1);
    let refused = import(&store, &sheet, "").expect(1).says("units have arrived and left since the sheet was made");
    assert_eq!(store.state().item(1).quantity, 0);

    let confirmed = sheet.replace(revision_in(&sheet), revision_in(&refused.err));
    import(&store, &confirmed, "").expect(0);
    assert_eq!(store.state().item(1).quantity, 1);
    store.state().sell(1, 1);
    import(&store, &confirmed, "").expect(1);
}

#[test]
fn only_a_move_of_the_counted_shelf_outdates_a_row() {
    let store = store_after(2, &["shop --shipments yes", "location add north"]);
    let sheet = sheet_with(&store, 90);
    for line in ["buy 2x3", "add-stock 2 5 --location north", "add-stock 1 5 --location main", "set-cost 2 7"] {
        run(&store, line).expect(0);
    }
    import(&store, &sheet, "").expect(0).says("unedited rows");
    assert_eq!([1, 2].map(|n| store.state().item(n).quantity), [105, 92]);
}

#[test]
fn a_move_is_found_beyond_the_first_page_of_the_journal() {
    let store = store_after(2, &["add-stock 1 2000"]);
    let sheet = sheet_with(&store, 90);
    (0..1100).for_each(|_| store.state().sell(1, 1));
    for line in ["add-stock 2 1", "buy 2"] {
        run(&store, line).expect(0);
    }
    import(&store, &sheet, "").expect(1).says(":3: units have arrived and left");
}

#[test]
fn a_sheet_of_another_history_is_refused_and_one_without_revisions_goes_by_expected() {
    let sheet = sheet_with(&store_after(1, &["add-stock 1 1", "buy 1"]), 90);
    let store = FakeStore::open(1);
    import(&store, &sheet, "").expect(1).says("export a new sheet");
    import(&store, &sheet.replace(revision_in(&sheet), "12"), "").expect(1).says("as it was exported");
    let older = "item_number,sku,label,expected,on_shelf:main\n1,,Title 1,100,90\n";
    import(&store, older, "").expect(0);
    store.state().sell(1, 1);
    import(&store, older, "").expect(1).says("from 100 to 89").says("write 89 under expected\n");
}

#[test]
fn an_interrupted_import_of_a_sheet_notices_the_moves_since() {
    // The last row is alone in the second request.
    let store = FakeStore::open(1001);
    let sheet = run(&store, "export --location main").expect(0).out;
    let (_folder, file) = file(&sheet.replace(",100\n", ",90\n"));
    store.reply_with([Reply::ServeReads, Reply::Serve, Reply::ServeReads, OUTAGE]);
    assert_ne!(ctl(&store, &["import", path(&file)]).status, 0);
    for line in ["add-stock 1001 1", "buy 1001"] {
        run(&store, line).expect(0);
    }
    ctl(&store, &["import", path(&file)]).expect(1).says("catalogctl set-stock: 1001\n");
    assert_eq!([1000, 1001].map(|n| store.state().item(n).quantity), [90, 100]);
}
