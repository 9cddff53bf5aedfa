//! Exports of a store that keeps units at one location for the debt of another.

use serde_json::Value;

use crate::{Run, ctl, fake_store::FakeStore, run};

const RECOUNT: &str = "--existing update --stock set";

/// Main lacks the 2 units that `taking` has taken. North has 4 and south 1, and a van has 7 that are not for sale.
fn indebted(taking: &str) -> FakeStore {
    let store = FakeStore::open(1);
    for line in [
        "currency EUR",
        "shop --shipments yes",
        taking,
        "set-stock 1 0 --on-shelf --accept-shortage --overwrite",
        "location add north",
        "location add south",
        "location add van --sells never",
        "add-stock 1 4 --location north",
        "add-stock 1 1 --location south",
        "add-stock 1 7 --location van",
    ] {
        run(&store, line).expect(0);
    }
    store
}

fn empty() -> FakeStore {
    let store = FakeStore::open(0);
    run(&store, "currency EUR").expect(0);
    store
}

#[track_caller]
fn import(store: &FakeStore, csv: &str, options: &str) -> Run {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("items.csv");
    std::fs::write(&file, csv).expect("a file");
    let mut arguments = vec!["import", file.to_str().expect("UTF-8")];
    arguments.extend(options.split_whitespace());
    ctl(store, &arguments).expect(0)
}

fn item(store: &FakeStore) -> Value {
    run(store, "show 1 -o json").expect(0).json().remove(0)
}

#[test]
fn a_new_store_offers_what_the_exported_one_does() {
    let store = indebted("buy 1x2");
    let before = item(&store);
    assert_eq!(before["sellable"], 3);
    for export in ["export", "export --for-spreadsheet --prices comma"] {
        let csv = run(&store, export).expect(0).out;
        let copy = empty();
        for options in ["", RECOUNT] {
            import(&copy, &csv, options).says("2 of 5 left out, which leaves 3 to sell");
            let copied = item(&copy);
            assert_eq!([0, 1, 2, 3].map(|at| copied["locations"][at]["on_hand"].clone()), [0, 3, 0, 7], "{copied}");
        }
        assert!(!import(&store, &csv, RECOUNT).err.contains("to sell"));
        assert_eq!(item(&store), before);
    }
}

#[test]
fn a_sum_of_the_locations_leaves_the_units_out_too() {
    let csv = run(&indebted("buy 1x2"), "export").expect(0).out;
    for options in ["--locations sum", "--locations sum --into main"] {
        let copy = empty();
        import(&copy, &csv, options);
        assert_eq!(item(&copy)["on_hand"], 10);
    }
}

#[test]
fn what_a_hold_lacks_is_not_left_out() {
    let copy = empty();
    import(&copy, &run(&indebted("hold 1x2"), "export").expect(0).out, "");
    assert_eq!(item(&copy)["sellable"], 5);
}

#[test]
fn older_files_and_counts_keep_their_meaning_with_a_warning() {
    let csv = run(&indebted("buy 1x2"), "export").expect(0).out;
    let older = csv.replace(",kept_for_owed\n", "\n").replace(",2\n", "\n");
    let copy = empty();
    for (file, options) in [(&older, ""), (&csv, RECOUNT)] {
        import(&copy, file, options).says("5 to sell, but only 3 after the 2 owed").says("remove them from the stock");
        assert_eq!(item(&copy)["sellable"], 5);
    }
}
