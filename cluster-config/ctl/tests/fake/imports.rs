//! Imports that are refused, interrupted and repeated, and imports whose answers are lost.

mod corrections;
mod guesses;
mod purposes;
mod sheets;
mod undo;
mod undo_property;

use std::{
    path::{Path, PathBuf},
    process::Stdio,
};

use serde_json::json;
use tempfile::TempDir;

use crate::{
    ctl, ctl_with_input,
    fake_store::{FakeStore, Reply},
    program, until,
};

/// A file of items `from` to `to`.
fn csv(from: u64, to: u64) -> String {
    let rows: String = (from..=to).map(|n| format!("{n},Row {n},t,3,{n}\n")).collect();
    format!("item_number,title,topic,cost,quantity\n{rows}")
}

fn file(text: &str) -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("items.csv");
    std::fs::write(&path, text).expect("a file");
    (folder, path)
}

fn path(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

fn note(file: &Path) -> PathBuf {
    PathBuf::from(format!("{}.import-progress", path(file)))
}

fn batches(store: &FakeStore) -> usize {
    store.state().received.iter().filter(|request| request.path == "/v1/items:batch").count()
}

#[test]
fn every_row_is_added_once_and_the_progress_file_is_removed() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 4500));
    let run = ctl(&store, &["import", path(&file), "-o", "json"]).expect(0);
    assert_eq!(
        run.json(),
        [json!({"rows": 4500, "added": 4500, "changed_prices": 0, "updated": 0, "kept": 0, "revision": 15})]
    );
    let inside = store.state();
    assert_eq!(inside.item_numbers(), (1..=4500).collect::<Vec<_>>());
    assert_eq!(inside.item(4321).quantity, 4321);
    assert!(!note(&file).exists());
}

#[test]
fn nothing_of_a_file_with_errors_is_sent() {
    let store = FakeStore::open(0);
    let text = csv(1, 30).replace("7,Row 7,t", "7,,t").replace("9,Row 9,t,3", "9,Row 9,t,x") + "1,again,t,1,1\n";
    let (_folder, file) = file(&text);
    let name = path(&file);
    let run = ctl(&store, &["import", name]).expect(1);
    for words in [
        format!("{name}:8: title is blank"),
        format!("{name}:10: cost is \"x\""),
        format!("{name}:32: duplicate item 1, first on line 2"),
        "3 of the rows are wrong".to_owned(),
    ] {
        assert!(run.err.contains(&words), "{words} is not said: {run:#?}");
    }
    ctl(&store, &["import", name, "--dry-run"]).expect(1);
    ctl(&store, &["import", "/nowhere/x.csv"]).expect(1).says("cannot be read");
    assert!(store.keys().is_empty() && !note(&file).exists());
    std::fs::write(&file, csv(1, 30)).expect("a file");
    let requests = store.state().received.len();
    let run = ctl(&store, &["import", name, "--dry-run"]).expect(0);
    assert!(run.out.contains("30 rows") && store.state().received.len() == requests);
}

#[test]
fn refused_rows_are_reported_with_their_lines() {
    let store = FakeStore::open(0);
    store.state().add(1501, "Withdrawn", "t");
    store.state().withdraw(1501);
    let (_folder, file) = file(&csv(1, 3000));
    let name = path(&file);
    let run = ctl(&store, &["import", name, "--in-flight", "1"]).expect(1);
    let run = run.says(&format!("{name}:1502: item 1501: it was withdrawn")).says("1000 of 3000 rows are in");
    assert!(!run.says("--restart --existing keep").err.contains("same command again"));
    assert_eq!(store.state().item_numbers().len(), 1000, "nothing of the part, and nothing behind it");
    // The advice in the message works.
    let run = ctl(&store, &["import", name, "--restart", "--existing", "keep", "-o", "json"]).expect(0);
    let report = &run.json()[0];
    assert_eq!((&report["rows"], &report["added"], &report["kept"]), (&json!(2999), &json!(1999), &json!(1000)));
}

#[test]
fn existing_items_are_updated_and_keep_their_stock() {
    let store = FakeStore::open(5);
    let (_folder, file) = file(&csv(4, 8));
    let run = ctl(&store, &["import", path(&file), "--existing", "update", "-o", "json"]).expect(0);
    assert_eq!((&run.json()[0]["added"], &run.json()[0]["updated"]), (&json!(3), &json!(2)));
    assert_eq!(&*store.state().item(4).title, "Row 4");
    assert_eq!(store.state().item(4).quantity, 100);
    // The user learns that the quantities were ignored, and which option takes them.
    ctl(&store, &["import", path(&file), "--existing", "update"])
        .expect(0)
        .says("although the file has another quantity: 2")
        .says("--stock set");
}

/// Killed several times between the answer of the store and the next write of the progress file.
#[test]
fn a_killed_import_continues() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 8000));
    for round in 0..3 {
        // The third request of each run waits for a retry. By then the others are done.
        store.reply_with([
            Reply::ServeReads,
            Reply::Serve,
            Reply::Serve,
            Reply::Refuse(503, "unavailable", Some("20")),
        ]);
        let before = batches(&store);
        let mut child = program()
            .args(["-a", &store.address, "--timeout", "60", "import", path(&file), "--in-flight", "1"])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("it runs");
        until("three batches were sent", || batches(&store) >= before + 3);
        child.kill().and_then(|()| child.wait()).expect("it is killed");
        assert_eq!(store.state().item_numbers().len(), 2000 * (round + 1));
        store.state().replies.clear();
    }
    let run = ctl(&store, &["import", path(&file)]).expect(0);
    assert!(run.err.contains("continues after line 6001: 6000 of 8000 rows are in already"), "{run:#?}");
    assert_eq!(store.state().item_numbers().len(), 8000);
    let keys: std::collections::BTreeSet<String> = store.keys().into_iter().collect();
    assert_eq!(keys.len(), 8, "one key a batch, in all runs");
    assert!(!note(&file).exists());
}

/// A new run starts with small batches again, so it must take the earlier cuts from the progress file.
#[test]
fn long_rows_start_in_small_batches_and_continue_with_the_same_cuts() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 2000).replace("Row", &"x".repeat(400)));
    let arguments = ["import", path(&file), "--in-flight", "1", "--timeout", "30"];
    store.reply_with([
        Reply::ServeReads,
        Reply::Serve,
        Reply::LoseAnswer,
        Reply::Refuse(503, "unavailable", Some("3000")),
    ]);
    ctl(&store, &arguments).expect(4);
    let run = ctl(&store, &arguments).expect(0);
    assert!(run.out.contains("2000 added"), "{run:#?}");
    let inside = store.state();
    assert_eq!(inside.item_numbers(), (1..=2000).collect::<Vec<_>>());
    let sent = inside.received.iter().filter(|request| request.path == "/v1/items:batch");
    let bytes: Vec<_> = sent.map(|request| request.body.to_string().len()).collect();
    assert!(bytes[0] < 101_000 && bytes[1] > bytes[0] * 5 / 4 && bytes[3] == bytes[1], "{bytes:?}");
}

/// The answer is lost, and the store has forgotten the key when the batch is sent again.
#[test]
fn a_batch_whose_key_is_forgotten_is_recognized_by_its_items() {
    for existing in ["refuse", "keep", "update"] {
        let store = FakeStore::open(0);
        let (_folder, file) = file(&csv(1, 2500));
        let arguments = ["import", path(&file), "--existing", existing, "--in-flight", "1", "--timeout", "30"];
        store.reply_with([Reply::ServeReads, Reply::Serve, Reply::LoseAnswer]);
        store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
        ctl(&store, &arguments).expect(4).says("run the same command again");
        assert_eq!(store.state().item_numbers().len(), 2000);
        store.state().replies.clear();
        store.forget();
        // Stock may have changed since.
        store.state().sell(1700, 1697);
        let run = ctl(&store, &arguments).expect(0).says("continues after line 1001");
        assert!(run.out.contains("2500 rows are in"), "{run:#?}");
        assert_eq!(store.state().item_numbers().len(), 2500);
        assert_eq!(store.state().item(1700).quantity, 3);
    }
}

/// The digest covers the bytes, and lines are counted as in an editor.
#[test]
fn an_import_in_utf16_continues() {
    let store = FakeStore::open(0);
    let (_folder, file) = file("");
    let text = format!("\u{feff}{}", csv(1, 3000).replace('\n', "\r\n").replace(',', "\t"));
    std::fs::write(&file, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>()).expect("a file");
    let arguments = ["import", path(&file), "--in-flight", "1", "--timeout", "30"];
    store.reply_with([Reply::ServeReads, Reply::Serve, Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(&store, &arguments).expect(3).says("1000 of 3000 rows are in");
    ctl(&store, &arguments).expect(0).says("continues after line 1001");
    assert_eq!(batches(&store), 4);
    assert_eq!(store.state().item_numbers().len(), 3000);
    assert_eq!(&*store.state().item(3000).title, "Row 3000");
}

#[test]
fn an_excel_workbook_is_recognized_and_its_bytes_are_not_printed() {
    let store = FakeStore::open(0);
    let (_folder, file) = file("PK\u{3}\u{4}\u{14}\0\u{6}\0\u{1b}[31m\0[Content_Types].xml");
    let run = ctl(&store, &["import", path(&file)]).expect(1).says("it is damaged");
    assert!(!run.err.contains('\u{1b}') && store.keys().is_empty(), "{run:?}");
}

#[test]
fn an_export_for_spreadsheets_is_imported_as_the_same_items() {
    let (store, other) = (FakeStore::open(2), FakeStore::open(0));
    store.state().add(3, "=1+1", "t");
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("all.csv");
    ctl(&store, &["export", "--for-spreadsheet", path(&file)]).expect(0);
    let text = std::fs::read_to_string(&file).expect("a file");
    assert!(
        text.starts_with("\u{feff}item_number,title,topic,cost,quantity,exported_state\r\n1,Title 1,t,5,100,"),
        "{text}"
    );
    // Files that people keep have this hash, so it must not change.
    assert!(text.ends_with("3,\"'=1+1\",t,5,100,se36d32d55f1d\r\n"), "{text}");
    ctl(&other, &["import", path(&file)]).expect(0);
    assert_eq!(ctl(&other, &["export"]).expect(0).out, ctl(&store, &["export"]).expect(0).out);
}

#[test]
fn a_batch_in_doubt_does_not_overwrite_a_later_edit() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 1500));
    let arguments = ["import", path(&file), "--in-flight", "1", "--timeout", "30"];
    store.reply_with([Reply::ServeReads, Reply::LoseAnswer]);
    store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(&store, &arguments).expect(4);
    store.state().replies.clear();
    store.forget();
    store.state().rename(77, "Another");
    ctl(&store, &arguments).expect(0).prints("1500 rows are in");
    assert_eq!(&*store.state().item(77).title, "Another");
}

/// Only a lost answer makes the store's items count as rows that are done.
#[test]
fn a_batch_that_was_not_in_doubt_is_refused_even_if_its_items_are_equal() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 1000));
    ctl(&store, &["import", path(&file)]).expect(0);
    for _ in 0..2 {
        ctl(&store, &["import", path(&file)]).expect(1).says(":2: item 1 is there already");
        assert!(!note(&file).exists(), "nothing is begun, and nothing need be forgotten");
    }
}

#[test]
fn a_changed_file_or_option_is_refused() {
    let store = FakeStore::open(0);
    let (_folder, file) = file(&csv(1, 3000));
    let name = path(&file);
    store.reply_with([Reply::ServeReads, Reply::Serve]);
    store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(&store, &["import", name, "--in-flight", "1", "--timeout", "30"]).expect(3).says("1000 of 3000 rows are in");
    store.state().replies.clear();
    std::fs::write(&file, csv(1, 3001)).expect("a file");
    ctl(&store, &["import", name]).expect(1).says("1000 rows done, the file has changed since");
    std::fs::write(&file, csv(1, 3000)).expect("a file");
    ctl(&store, &["import", name, "--existing", "keep"]).expect(1).says("other options");
    ctl(&store, &["import", name]).expect(0);
    std::fs::write(note(&file), "{").expect("a file");
    ctl(&store, &["import", name]).expect(1).says("start over with --restart");
    ctl(&store, &["import", name, "--restart", "--existing", "keep"]).expect(0);
    assert_eq!(store.state().item_numbers().len(), 3000);
}

#[test]
fn standard_input_is_checked_before_anything_is_sent() {
    let store = FakeStore::open(0);
    ctl_with_input(&store, &["import", "-"], &(csv(1, 1500) + "x\n")).expect(1).says("-:1502: 1 fields, not 5");
    assert!(store.keys().is_empty());
    let run = ctl_with_input(&store, &["import", "-"], &csv(1, 1500))
        .expect(0)
        .says("an interrupted import of it cannot continue");
    assert!(run.out.contains("1500 rows are in"), "{run:#?}");
    assert_eq!(store.state().item_numbers().len(), 1500);
}

#[test]
fn an_export_is_imported_as_the_same_items() {
    let (store, other) = (FakeStore::open(0), FakeStore::open(0));
    store.state().add(3, "a, \"b\"\nc 日本", "t");
    store.state().add(1 << 53, " x ", "t");
    let text = ctl(&store, &["export"]).expect(0).out;
    ctl_with_input(&other, &["import", "-"], &text).expect(0);
    assert_eq!(ctl(&other, &["export"]).expect(0).out, text);
    assert_eq!(&*other.state().item(3).title, "a, \"b\"\nc 日本");
}
