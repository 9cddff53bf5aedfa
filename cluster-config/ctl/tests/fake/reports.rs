//! `journal`, `sales`, the filters of `orders`, and CSV.

use crate::{
    Run,
    fake_store::{FakeStore, Reply},
    program, run,
};

/// A store with two orders, of 1970-01-01 in UTC.
fn with_orders() -> FakeStore {
    let store = FakeStore::open(2);
    for line in [
        "currency EUR",
        "change 2 --sku MUG --title =1+1",
        "buy 1 2x3 --customer @ada --note a;b --key a",
        "buy 1 --customer grace --key b",
        "return a 2 --reason +broken",
        "cancel b --reason twice",
        "set-cost 2 7 --reason \u{1b}[2J",
    ] {
        run(&store, line).expect(0);
    }
    store
}

#[test]
fn the_journal_is_filtered_and_continued() {
    let store = with_orders();
    let table = run(&store, "journal --item sku:MUG").expect(0).prints("was €0.05, \\u{1b}[2J").out;
    let changes: Vec<_> = table.lines().filter_map(|line| line.split_whitespace().nth(5)).collect();
    assert_eq!(changes, ["CHANGE", "+100", "-3", "+1", "0"]);
    let undone = run(&store, "journal --kind cancel,return -o json").expect(0).json();
    assert_eq!(undone.iter().map(|entry| &entry["reason"]).collect::<Vec<_>>(), ["+broken", "twice"]);
    let next = format!("journal --after {} --limit 1 -o json", undone[0]["cursor"].as_str().unwrap());
    assert_eq!(run(&store, &next).expect(0).json(), undone[1..]);
    run(&store, "journal --after now").expect(0).prints("no entries");
    let last = &run(&store, "journal --newest --limit 1 -o json").expect(0).json()[0]["cursor"];
    run(&store, "journal --after 999-0-0").expect(1).says(&format!("--after {}", last.as_str().unwrap()));
}

#[test]
fn csv_has_no_formulas_and_a_cell_for_each_heading() {
    let store = with_orders();
    run(&store, "hold 2 --customer =a --note door;=1+1").expect(0);
    for (line, rows, cells) in [
        ("orders --customer @ada", 2, "partly-returned,\"'@ada\",\"a;b\",2,MUG,\"'=1+1\",3,0.05,0.15,EUR,1,,,,,19"),
        ("orders --item sku:MUG --state cancelled", 0, "order,time"),
        ("holds", 1, "\"'=a\",\"door;'=1+1\",2,MUG,\"'=1+1\",1,0.07,0.07,EUR"),
        ("journal --item 2 --kind order", 1, "order,2,MUG,3,-3,0.05,,EUR,"),
        ("journal --kind return", 1, ",\"'+broken\",,,19"),
        ("sales --from 1970-01-01 --to 1970-01-02 --zone UTC", 2, "1970-01-01,5,0.25,2,0.10,3,0.15,EUR"),
        ("sales --to 1970-01-30 --zone UTC --by item", 2, "2,MUG,\"'=1+1\",3,0.15,1,0.05,2,0.10,EUR"),
    ] {
        let csv = run(&store, &format!("{line} -o csv")).expect(0).prints(cells).out;
        let commas: Vec<_> = csv.lines().map(|row| row.matches(',').count()).collect();
        assert!(csv.starts_with('\u{feff}') && commas == vec![commas[0]; 1 + rows], "{csv}");
    }
}

#[test]
fn a_new_file_with_customers_is_private_and_a_shared_log_stays_shared() {
    use std::{fs::Permissions, io::Write, os::unix::fs::PermissionsExt};

    let store = with_orders();
    for (command, before, mode) in [("orders", "", 0o600), ("orders", "a log\n", 0o644), ("sales", "", 0o644)] {
        let mut file = tempfile::tempfile().unwrap();
        file.set_permissions(Permissions::from_mode(0o644)).unwrap();
        file.write_all(before.as_bytes()).unwrap();
        let mut program = program();
        program.args(["-a", &store.address, command, "-o", "csv"]).stdout(file.try_clone().unwrap());
        assert!(program.status().unwrap().success());
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, mode, "{command} after {before:?}");
    }
}

#[test]
fn days_are_local_unless_a_zone_is_given() {
    let store = with_orders();
    let in_new_york = |line: &str| {
        let output =
            program().env("TZ", "America/New_York").args(["--address", &store.address]).args(line.split(' ')).output();
        Run::of(&output.expect("the program runs")).expect(0)
    };
    in_new_york("orders --from 1970-01-01").prints("no orders").says("America/New_York");
    in_new_york("orders --from 1970-01-01 --zone UTC").prints("cancelled");
    in_new_york("sales --to 2026-03-30").prints("from 2026-03-01 to 2026-03-30, time zone America/New_York");
}

#[test]
fn old_names_of_zones_work_on_a_system_that_lacks_them() {
    let store = with_orders();
    let zones = tempfile::tempdir().expect("a folder");
    // The start of a zone file, so that the folder counts as a database.
    std::fs::write(zones.path().join("UTC"), "TZif").expect("a file");
    for zone in ["Asia/Calcutta", "Europe/Kiev", "Asia/Saigon", "America/Buenos_Aires"] {
        let arguments = ["--address", &store.address, "sales", "--zone", zone];
        let output = program().env("TZDIR", zones.path()).args(arguments).output();
        Run::of(&output.expect("the program runs")).expect(0).prints(&format!("time zone {zone}"));
    }
}

#[test]
fn long_lists_are_read_in_pages() {
    let store = FakeStore::open(1000);
    store.state().add(1001, "Last", "t");
    (1..=1001).for_each(|item| store.state().sell(item, 1));
    for (sales_page, requests) in [(None, 1), (Some(1000), 2)] {
        store.state().received.clear();
        store.state().sales_page = sales_page;
        let report = &run(&store, "sales --to 1970-01-30 --zone UTC --by item -o json").expect(0).json()[0];
        assert!(report["rows"].as_array().unwrap().iter().map(|row| row["item_number"].as_u64().unwrap()).eq(1..=1001));
        assert_eq!(store.state().received.iter().filter(|request| request.path == "/v1/sales").count(), requests);
    }
    assert_eq!(run(&store, "journal --kind order -o json").expect(0).json().len(), 1001);
    store.reply_with([Reply::Answer(200, r#"{"orders": [], "next": "1.0", "revision": 1}"#)]);
    assert_eq!(run(&store, "orders --item 7 -o json").expect(0).json().len(), 1, "an empty page is not the end");
}

#[test]
fn a_report_that_keeps_arriving_outlasts_the_timeout() {
    let store = with_orders();
    store.reply_with([Reply::Trickle]);
    run(&store, "stock --day 1970-01-01 --zone UTC --timeout 5 -o csv").expect(0).prints("on_shelf");
}

#[test]
fn a_search_waits_for_the_index_and_shows_its_progress() {
    let store = with_orders();
    store.reply_with([
        Reply::Answer(503, r#"{"type": "/problems/index-not-ready", "detail": "", "percent": 10}"#),
        Reply::Answer(503, r#"{"type": "/problems/index-not-ready", "detail": "", "percent": 80}"#),
    ]);
    run(&store, "orders --customer grace").expect(0).says("10 %").says("80 %").prints("cancelled");
}

#[test]
fn wrong_arguments_send_nothing() {
    let store = FakeStore::open(1);
    for (line, words) in [
        ("buy 1 -o csv", "-o csv is for"),
        ("sales --zone Berlin", "Europe/Berlin"),
        ("sales --limit 3", "--by item"),
        ("orders --from 1.12.2026", "2026-12-01"),
        ("orders a --customer b", "cannot be used"),
        ("journal --after 7", "not a cursor"),
    ] {
        run(&store, line).expect(2).says(words);
    }
    assert!(store.state().received.is_empty());
}

#[test]
fn orders_keep_their_currency_and_options() {
    let store = with_orders();
    run(&store, "currency JPY --keep-prices").expect(0).says("stay in EUR");
    for line in ["change 2 --option Size=M", "buy 2", "change 2 --option Size=L"] {
        run(&store, line).expect(0);
    }
    run(&store, "orders -o csv").expect(0).prints(",0.05,0.15,EUR,").prints(",7,7,JPY,").prints("Size");
    let sales = "sales --from 1970-01-01 --to 1970-01-01 --zone UTC -o csv";
    run(&store, sales).expect(0).prints("0.15,EUR").prints(",7,JPY");
    assert!(!run(&store, &format!("{sales} --currency EUR")).expect(0).out.contains("JPY"));
}

#[test]
fn the_journal_and_files_have_local_days() {
    let store = with_orders();
    let day = "--from 1969-12-31 --to 1969-12-31 --zone America/New_York";
    run(&store, &format!("orders {day} -o csv")).expect(0).prints(",1969-12-31");
    assert_eq!(run(&store, &format!("journal --kind return {day} -o json")).expect(0).json().len(), 1);
    run(&store, "journal --kind return --from 1970-01-02").expect(0).prints("no entries");
}
