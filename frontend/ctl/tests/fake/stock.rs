//! Setting stock below level 6 with `set-stock` and `import`, while items are sold and after interruptions.

use std::path::{Path, PathBuf};

use serde_json::json;
use tempfile::TempDir;

use crate::{
    ctl,
    fake_store::{FakeStore, Reply},
    run,
};

/// Serves reads, the count that the store refuses, and more reads.
const UP_TO_FIRST_CHANGE: [Reply; 3] = [Reply::ServeReads, Reply::Serve, Reply::ServeReads];

fn stock(store: &FakeStore, n: u64) -> u64 {
    store.state().item(n).quantity
}

fn changes(store: &FakeStore) -> usize {
    store.state().received.iter().filter(|request| request.body["add_quantity"].is_i64()).count()
}

#[test]
fn set_stock_reports_what_is_sold_meanwhile() {
    let store = FakeStore::before_upgrade(3);
    let set = ["set-stock", "2", "60", "-o", "json"];
    // The refused count, the item, and its held units.
    store.reply_with(vec![Reply::Serve; 3]);
    store.reply_with([Reply::SellFirst(2, 4)]);
    let run = ctl(&store, &set).expect(0).says("from 100 to 96");
    assert_eq!((&run.json()[0]["quantity"], stock(&store, 2)), (&json!(60), 60));
    assert_eq!(changes(&store), 2, "the first was refused");
    let run = ctl(&store, &set).expect(0);
    assert_eq!((run.err.as_str(), changes(&store)), ("", 2), "nothing is to be changed");
    // After a lost answer the stock is not set again, so what was sold since stays sold.
    store.reply_with(vec![Reply::Serve; 3]);
    store.reply_with([Reply::LoseAnswer, Reply::SellFirst(1, 1)]);
    ctl(&store, &["set-stock", "1", "10"]).expect(0);
    assert_eq!(stock(&store, 1), 9);
    ctl(&store, &["set-stock", "9", "10"]).expect(1).says("there is no item 9");
    ctl(&store, &["set-stock", "1", "-10"]).expect(2);
}

/// A file of items 1 to `count`. The quantity of each is its number.
pub fn counted(count: u64) -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("counted.csv");
    let rows: String = (1..=count).map(|n| format!("{n},Title {n},t,5,{n}\n")).collect();
    std::fs::write(&path, format!("item_number,title,topic,cost,quantity\n{rows}")).expect("a file");
    (folder, path)
}

pub fn arguments(file: &Path) -> [&str; 8] {
    ["import", file.to_str().expect("UTF-8"), "--existing", "update", "--stock", "set", "--timeout", "30"]
}

#[test]
fn an_import_sets_stock_if_asked_to() {
    let store = FakeStore::before_upgrade(8);
    let (_folder, file) = counted(10);
    // After the reads, and before the first change, somebody buys units of item 3.
    store.reply_with(UP_TO_FIRST_CHANGE);
    store.reply_with([Reply::SellFirst(3, 5)]);
    ctl(&store, &arguments(&file)).expect(0).says("the stock of 8 items was set");
    assert_eq!((1..=10).map(|n| stock(&store, n)).collect::<Vec<_>>(), (1..=10).collect::<Vec<_>>());
    ctl(&store, &arguments(&file)[..2]).expect(1);
    let keep = [&arguments(&file)[..2], &["--existing", "keep", "--stock", "set"]].concat();
    ctl(&store, &keep).expect(2).says("--existing update");
    ctl(&store, &["import", "-", "--existing", "update", "--stock", "set"]).expect(2).says("needs a file");
}

/// Interrupts an import while it sets stock, sells one unit of each item whose stock is set, and returns those items.
fn interrupted(store: &FakeStore, file: &Path) -> Vec<u64> {
    store.reply_with(UP_TO_FIRST_CHANGE.into_iter().chain(vec![Reply::Serve; 5]));
    store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(store, &arguments(file)).expect(3).says("run the same command again");
    let set: Vec<u64> = (1..=20).filter(|n| stock(store, *n) == *n).collect();
    assert!((5..20).contains(&set.len()), "{set:?} are set");
    set.iter().for_each(|n| store.state().sell(*n, 1));
    set
}

#[test]
fn an_interrupted_import_sets_no_stock_twice() {
    let store = FakeStore::before_upgrade(20);
    let (_folder, file) = counted(20);
    let set = interrupted(&store, &file);
    let without = [&arguments(&file)[..4], &["--timeout", "30"]].concat();
    ctl(&store, &without).expect(1).says("another --stock");
    ctl(&store, &arguments(&file)).expect(0).says("the stock of 20 items was set");
    for n in 1..=20 {
        assert_eq!(stock(&store, n), n - u64::from(set.contains(&n)), "item {n}");
    }
}

#[test]
fn stock_that_may_have_been_set_is_left_alone_and_reported() {
    let store = FakeStore::before_upgrade(20);
    let (_folder, file) = counted(20);
    // A change is made, but its answer is lost.
    store.reply_with(UP_TO_FIRST_CHANGE);
    store.reply_with([Reply::LoseAnswer, Reply::Refuse(503, "unavailable", Some("3000"))]);
    store.reply_with(vec![Reply::Refuse(503, "unavailable", Some("3000")); 30]);
    // The refusal and the lost answer may be noticed in either order.
    let run = ctl(&store, &arguments(&file)).says("run the same command again");
    assert!([3, 4].contains(&run.status), "{run:?}");
    store.state().replies.clear();
    store.forget();
    let set = (1..=20).find(|n| stock(&store, *n) == *n).expect("one is set");
    store.state().sell(set, 1);
    store.state().skip_revisions(5000);
    ctl(&store, &arguments(&file)).expect(4).says(&format!("catalogctl set-stock: {set}\n"));
    for n in 1..=20 {
        assert_eq!(stock(&store, n), n - u64::from(n == set), "item {n}");
    }
}

#[test]
fn items_with_holds_are_refused_until_the_upgrade_is_finished() {
    for has_old_front_end in [false, true] {
        let store = FakeStore::before_upgrade(2);
        store.state().has_old_front_end = has_old_front_end;
        let (_folder, file) = counted(2);
        run(&store, "hold 2 --key ada").expect(0);
        run(&store, "set-stock 2 5 --end-holds").expect(1).says("catalogctl upgrade finish");
        ctl(&store, &arguments(&file)).expect(1).says("item 2: 1 units are held");
        run(&store, "set-stock 1 5 --if-on-hand 99").expect(1).says("has 100 units on hand");
        assert_eq!([1, 2].map(|n| stock(&store, n)), [100, 99]);
        run(&store, "set-stock 1 5 --reason inventory").expect(0).says("--reason is ignored");
        run(&store, "release ada").expect(0);
        ctl(&store, &arguments(&file)).expect(0);
        assert_eq!([1, 2].map(|n| stock(&store, n)), [1, 2]);
    }
}
