//! The requests and the items that commands need in a large store. They grow with what is asked for, not with the
//! store.

use catalog_model::{
    Buyer, GuardedLine,
    v2::{Action, Purchase},
};

use crate::{
    Run, ctl_with_input,
    desk::Desk,
    fake_store::{FakeStore, Reply},
    run,
};

const ITEMS: u64 = 2500;

fn with_file(store: &FakeStore, line: &str, file: &str) -> Run {
    ctl_with_input(store, &Vec::from_iter(line.split(' ')), file)
}

fn lines(numbers: impl Iterator<Item = u64>, line: impl Fn(u64) -> String) -> String {
    numbers.map(|number| line(number) + "\n").collect()
}

/// Item 7 has the SKU `Mug-7`, the source id `id 7` and the barcode `shelf&7`.
fn large_store() -> Desk {
    let desk = Desk::with("");
    let rows = lines(1..=ITEMS, |n| format!("id {n},Mug-{n},shelf&{n},Mug {n},5.00,100"));
    with_file(&desk.store, "import -", &format!("source_id,sku,barcode,title,price,quantity\n{rows}")).expect(0);
    desk
}

/// Returns the number of requests that `command` has sent, and of items that it has read.
fn cost<T>(store: &FakeStore, command: impl FnOnce() -> T) -> (usize, usize) {
    store.state().received.clear();
    store.state().items_read = 0;
    command();
    let state = store.state();
    (state.received.len(), state.items_read)
}

#[test]
fn small_changes_and_their_undos_read_only_their_items() {
    let desk = large_store();
    let store = &desk.store;
    let path = desk.folder.path().join("items");
    let bounded = |line: String, named: usize, says: &str| {
        let (requests, items) = cost(store, || run(store, &line).expect(0).prints(says));
        assert!(requests <= 10 && items <= named + 2, "{line}: {requests} requests, {items} items");
    };
    bounded("change 3 sku:Mug-2400 --topic Sale".to_owned(), 2, "changed: 2");
    let rows = |count: usize, row: fn(u64) -> String| lines((1..).step_by(100).take(count), row);
    for (options, named, file) in [
        ("--stock add", 20, "barcode,quantity\n".to_owned() + &rows(20, |n| format!("shelf&{n},3"))),
        ("--existing prices", 10, "sku,price\n".to_owned() + &rows(10, |n| format!("Mug-{n},6.00"))),
        ("--existing prices", 10, "source_id,price\n".to_owned() + &rows(10, |n| format!("id {n},7.00"))),
    ] {
        std::fs::write(&path, file).unwrap();
        bounded(format!("import {} {options}", path.display()), named, &format!("{named} "));
        bounded(format!("undo {} --yes", path.display()), named, &format!("{named} items changed"));
    }
    assert_eq!(&*store.state().item(2400).topic, "Sale");
}

#[test]
fn an_undo_sees_the_kits_and_the_parts_that_its_file_does_not_name() {
    let desk = Desk::with("sku,title,price,quantity,parts\nCAN,Can,1.00,5,\nPACK,Pack,5.00,,1 x #1\n");
    let store = &desk.store;
    let path = desk.folder.path().join("items");
    store.state().add(1, "Bottle", "t");
    run(store, "hold 1").expect(0);
    run(store, &format!("import {} --column parts=parts", path.display())).expect(0);
    crate::ctl(store, &["add", "--title", "Box", "--topic", "t", "--cost", "9", "--parts", "2 x CAN"]).expect(0);
    run(store, &format!("undo {} --preview", path.display())).expect(0).says("put into a kit since: 2");
}

#[test]
fn a_change_of_many_items_goes_in_batches_and_still_counts_their_customers() {
    let desk = large_store();
    let store = &desk.store;
    for line in ["hold 1x100 2 --customer a", "hold 1 --wait --customer b", "hold 2500", "hold 1 --wait --customer c"] {
        run(store, line).expect(0);
    }
    // So many items have holds that they too are counted from one list.
    let many = Vec::from_iter((10..50).map(|number| number.to_string())).join(" ");
    run(store, &format!("hold {many}")).expect(0);
    let list = lines(1..=2200, |n| n.to_string());
    let (requests, items) = cost(store, || {
        let hidden = with_file(store, "change --file - --on-sale no", &list).expect(0).prints("changed: 2200");
        hidden.says("waiting-list entries: 2;").says("can still be bought: 42")
    });
    assert!(requests <= 18 && items <= 2202, "{requests} requests, {items} items");
    assert_eq!(store.state().received.iter().filter(|request| request.key.is_some()).count(), 3);
    assert_eq!(store.state().item_numbers(), Vec::from_iter(2201..=ITEMS));
}

#[test]
fn a_change_in_batches_takes_effect_once() {
    let store = FakeStore::open(1500);
    let list = lines(1..=1500, |n| n.to_string());
    let change = || with_file(&store, "change --file - --title Same --key k --timeout 1", &list);
    let outage = Reply::Refuse(503, "unavailable", Some("3000"));
    store.reply_with([Reply::ServeReads, Reply::Serve, outage]);
    change().expect(4).says("at least 1000 of 1500 items are changed");
    store.state().rename(7, "Edited since");
    change().expect(0).prints("changed: 1500");
    store.state().withdraw(1);
    change().expect(1).says("no longer the same");
    assert_eq!([7, 8, 1500].map(|n| store.state().item(n).title.to_string()), ["Edited since", "Same", "Same"]);
}

#[test]
fn a_refused_item_holds_back_no_other_item_of_its_batch() {
    let store = FakeStore::open(2);
    with_file(&store, "import -", "sku,title,price,quantity\nDRAFT,Draft,,1\n").expect(0);
    run(&store, "change 1 2 3 --on-sale yes --topic New").expect(1).says("changed: 2; refused: 1\nitem 3: ");
    assert_eq!([1, 2, 3].map(|n| store.state().item(n).topic.to_string()), ["New", "New", "Other"]);
}

#[test]
fn a_blocked_batch_is_not_sent_again_item_by_item() {
    let store = FakeStore::open(3);
    run(&store, "change 1 2 3 --topic First").expect(0);
    store.reply_with([Reply::ServeReads, Reply::Refuse(422, "request-blocked", None)]);
    run(&store, "change 1 2 3 --topic Second").expect(1).says("catalogctl status lists the blocked requests");
    assert_eq!([1, 2, 3].map(|n| store.state().item(n).topic.to_string()), ["First"; 3]);
}

#[test]
fn long_lists_come_in_large_pages_and_say_where_to_continue() {
    const ORDERS: usize = 3000;
    let store = FakeStore::open(1);
    run(&store, "change 1 --tracked no").expect(0);
    let line = GuardedLine { item_number: 1, quantity: 1, max_unit_cost: None };
    for _ in 0..ORDERS / 500 {
        store.state().apply_many(500, "till", &Action::Buy(Purchase::new(vec![line], Buyer::default())));
    }
    for list in ["orders", "journal --kind order"] {
        let (requests, _) = cost(&store, || {
            let file = run(&store, &format!("{list} -o csv")).expect(0).out;
            let rows = Vec::from_iter(file.lines().skip(1));
            assert_eq!([rows.len(), std::collections::HashSet::<&&str>::from_iter(&rows).len()], [ORDERS; 2]);
        });
        // The usual number is 4. Pages stay smaller while the store is very slow.
        assert!(requests < ORDERS / 200, "{list}: {requests} requests");
        assert_eq!(run(&store, &format!("{list} -o json --limit 1234")).expect(0).json().len(), 1234);
    }

    store.reply_with([Reply::Serve, Reply::Refuse(503, "unavailable", Some("3000"))]);
    let cut = run(&store, "journal -o json").expect(3);
    let last = cut.json().pop().expect("the first page is printed");
    cut.says(&format!("--after {}", last["cursor"].as_str().unwrap()));
}
