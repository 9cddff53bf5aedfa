//! Stock counts with `set-stock` and `import`: under holds, during sales, and after lost responses.

use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    ctl,
    fake_store::{FakeStore, Reply},
    run,
};

/// An outage that lasts longer than any `--timeout`.
const OUTAGE: Reply = Reply::Refuse(503, "unavailable", Some("3000"));

/// A file of items 1 to `count`. The quantity of each is its number.
fn counted(count: u64) -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("counted.csv");
    let rows: String = (1..=count).map(|n| format!("{n},Title {n},t,5,{n}\n")).collect();
    fs::write(&path, format!("item_number,title,topic,cost,quantity\n{rows}")).expect("a file");
    (folder, path)
}

pub fn progress_of(file: &Path) -> PathBuf {
    file.with_extension("csv.import-progress")
}

pub fn arguments(file: &Path) -> [&str; 8] {
    ["import", file.to_str().expect("UTF-8"), "--existing", "update", "--stock", "set", "--timeout", "30"]
}

#[test]
fn an_import_sets_stock_if_asked_to() {
    let store = FakeStore::open(8);
    let (_folder, file) = counted(10);
    ctl(&store, &arguments(&file)).expect(0).says("the stock of 8 items was set");
    assert_eq!(Vec::from_iter((1..=10).map(|n| store.state().item(n).quantity)), Vec::from_iter(1..=10));
    ctl(&store, &arguments(&file)[..2]).expect(1);
    let keep = [&arguments(&file)[..2], &["--existing", "keep", "--stock", "set"]].concat();
    ctl(&store, &keep).expect(2).says("leave out --existing");
    ctl(&store, &["import", "-", "--existing", "update", "--stock", "set"]).expect(2).says("needs a file");
}

#[test]
fn a_count_includes_held_units() {
    let store = FakeStore::open(5);
    run(&store, "hold 1x3 5x3 --key ada").expect(0);
    run(&store, "set-stock 1 5 --if-on-hand 100 --reason inventory")
        .expect(0)
        .prints("quantity  2\n")
        .prints("held      3\non hand   5\n");
    assert_eq!(store.state().received[1].body["reason"], "inventory");
    run(&store, "buy 1x3").expect(1);
    run(&store, "set-stock 1 9 --if-on-hand 2").expect(1).says("has 5 units on hand");
    run(&store, "set-stock 9 1").expect(1).says("item 9");
    run(&store, "set-stock 1 -10").expect(2);
    run(&store, "hold 5x3 --replaces ada").expect(0);
    let (_folder, file) = counted(7);
    ctl(&store, &arguments(&file)).expect(0).says("the stock of 5 items was set");
    assert_eq!([5, 7].map(|n| store.state().stock(n)), [(2, 3, None), (7, 0, None)]);
}

#[test]
fn a_count_below_the_held_units_ends_holds_only_if_asked_to() {
    let store = FakeStore::open(1);
    run(&store, "hold 1x2 --key older").expect(0);
    run(&store, "hold 1x3 --key newer").expect(0);
    run(&store, "set-stock 1 3").expect(1).says("5 units are held, more than the 3 counted").says("--end-holds");
    assert_eq!(store.state().stock(1), (95, 5, None));
    let printed = run(&store, "set-stock 1 3 --if-on-hand 100 --end-holds -o json").expect(0).json().remove(0);
    assert_eq!(
        ["item_number", "quantity", "held", "ended_holds"].map(|name| printed[name].as_u64()),
        [1, 1, 2, 1].map(Some)
    );
    run(&store, "buy --hold newer").expect(1).says("stock count");
    run(&store, "buy --hold older").expect(0);
}

#[test]
fn counts_below_the_held_units_stop_an_import_and_its_preview_before_anything_changes() {
    let store = FakeStore::open(1003);
    run(&store, "add-stock 1001 2000").expect(0);
    run(&store, "add-stock 1003 2000").expect(0);
    run(&store, "hold 1001x1500 1003x1500").expect(0);
    let (_folder, file) = counted(1003);
    for more in [&[][..], &["--preview"]] {
        let refused = ctl(&store, &[&arguments(&file)[..], more].concat()).expect(1);
        let refused =
            refused.says(":1002: 1001 counted, but 1500 sold or held").says(":1004: 1003").says("--end-holds");
        assert!(!refused.err.contains("again"), "{refused:?}");
    }
    assert_eq!(store.state().item(7).quantity, 100);
    // Item 100 has its 100 units already.
    ctl(&store, &[&arguments(&file)[..], &["--end-holds"]].concat())
        .expect(0)
        .says("1002 items was set (holds ended: 1)");
    assert_eq!([7, 1001, 1002, 1003].map(|n| store.state().item(n).quantity), [7, 1001, 1002, 1003]);
}

#[test]
fn a_count_whose_response_is_lost_is_applied_once() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::LoseAnswer, OUTAGE]);
    run(&store, "set-stock 1 10 --overwrite").expect(4).says("--key");
    store.state().sell(1, 1);
    run(&store, &format!("set-stock 1 10 --overwrite --key {}", store.keys()[0])).expect(0);
    assert_eq!(store.state().item(1).quantity, 9);

    let (_folder, file) = counted(3);
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer, OUTAGE]);
    ctl(&store, &arguments(&file)).expect(4);
    store.state().sell(3, 1);
    ctl(&store, &arguments(&file)[..4]).expect(1).says("other options");
    ctl(&store, &arguments(&file)).expect(0).says("the stock of 3 items was set");
    assert_eq!([1, 2, 3].map(|n| store.state().item(n).quantity), [1, 2, 2]);
}

#[test]
fn an_import_that_the_previous_release_began_is_not_begun_again_unasked() {
    let store = FakeStore::open(3);
    let (_folder, file) = counted(3);
    fs::write(progress_of(&file), json!({"rows": 3, "restocked": {"rows": 2}}).to_string()).expect("a file");
    ctl(&store, &arguments(&file)).expect(1).says("finish it with that release");
    assert!(store.keys().is_empty());
}

#[test]
fn a_refusal_for_an_unfinished_upgrade_is_shown_and_nothing_is_sent_instead() {
    let (_folder, file) = counted(3);
    let update = &arguments(&file)[..4];
    for command in [&["set-stock", "1", "5"], &arguments(&file)[..], update] {
        let store = FakeStore::open(2);
        store.reply_with([Reply::ServeReads, Reply::Refuse(409, "upgrade-required", None)]);
        ctl(&store, command).expect(1).says("detail of upgrade-required");
        assert_eq!(store.keys().len(), 1, "{command:?}");
        assert!(!progress_of(&file).exists());
    }
}

/// Makes the pending count of an import so old that its key is forgotten.
fn age(store: &FakeStore, file: &Path) {
    let path = progress_of(file);
    let aged = |line: &str| {
        let mut event: Value = serde_json::from_str(line).expect("JSON");
        if let Some(sent) = event.get_mut("sent") {
            sent["time_ms"] = 1.into();
        }
        format!("{event}\n")
    };
    let record: String = fs::read_to_string(&path).expect("a file").lines().map(aged).collect();
    fs::write(path, record).expect("a file");
    store.forget();
}

#[test]
fn after_its_key_is_forgotten_a_count_is_repeated_for_untouched_items_only() {
    for (first, sold) in [(Reply::LoseAnswer, 2), (Reply::Refuse(503, "outcome-unknown", None), 1)] {
        let store = FakeStore::open(3);
        store.state().sell(3, 99);
        let (_folder, file) = counted(3);
        store.reply_with([Reply::ServeReads, first, OUTAGE]);
        ctl(&store, &arguments(&file)).expect(4);
        age(&store, &file);
        // If the count was applied, item 3 is now back at the one unit that it had before.
        store.state().sell(3, sold);
        let left = store.state().item(3).quantity;
        ctl(&store, &arguments(&file)).expect(4).says("catalogctl set-stock: 3\n");
        assert_eq!([1, 2, 3].map(|n| store.state().item(n).quantity), [1, 2, left]);
    }
}

#[test]
fn show_prints_the_item_even_if_held_units_cannot_be_read() {
    let store = FakeStore::open(1);
    store.reply_with([Reply::Serve, OUTAGE]);
    let shown = run(&store, "show 1").expect(0).prints("quantity  100").says("held units");
    assert!(!shown.out.contains("held"), "{shown:?}");
}
