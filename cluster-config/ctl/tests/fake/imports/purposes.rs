//! A file that matches existing items changes only what its purpose allows, after its plan has been shown.

use super::guesses::{import, store_after};
use crate::{desk::Desk, fake_store::FakeStore, run};

const SHOP: &str = "SKU,Name,Price,Stock\nA,Mug,10,40\nB,Pot,20,10\n";
const OTHER: &str = "SKU,Name,Price,Qty\nA,Blue mug,12,6\nB,Pot,15,2\n";
const UNKNOWN_ROW: &str = "C,Jug,3,1\n";

pub fn shop(file: &str) -> FakeStore {
    let store = store_after(0, &["currency EUR"]);
    import(&store, file, "").expect(0);
    store
}

/// The title, price and stock of each item.
pub fn items(store: &FakeStore) -> Vec<String> {
    let state = store.state();
    let items = state.item_numbers().into_iter().map(|number| state.item(number));
    items.map(|item| format!("{} {} {}", item.title, item.cost, item.quantity)).collect()
}

pub fn command(line: &str) -> String {
    format!("{} {line}", env!("CARGO_BIN_EXE_catalogctl"))
}

#[test]
fn each_purpose_changes_only_its_own_values() {
    let with_unknown = format!("{OTHER}{UNKNOWN_ROW}");
    for (options, file, status, expected) in [
        ("", &*with_unknown, 1, &["Mug 1000 40", "Pot 2000 10"][..]),
        ("--yes", "SKU,Qty\nA,250\n", 1, &["Mug 1000 40", "Pot 2000 10"]),
        ("--existing update", "SKU,Qty\nA,250\n", 1, &["Mug 1000 40", "Pot 2000 10"]),
        ("--existing keep", &with_unknown, 0, &["Mug 1000 40", "Pot 2000 10", "Jug 300 1"]),
        ("--existing prices", &with_unknown, 0, &["Mug 1200 40", "Pot 1500 10"]),
        ("--stock set", &with_unknown, 0, &["Mug 1000 6", "Pot 2000 2"]),
        ("--stock add", &with_unknown, 1, &["Mug 1000 40", "Pot 2000 10"]),
        ("--stock add", OTHER, 0, &["Mug 1000 46", "Pot 2000 12"]),
        ("--existing update --stock keep", &with_unknown, 0, &["Blue mug 1200 40", "Pot 1500 10", "Jug 300 1"]),
        ("--existing update --stock set", &with_unknown, 0, &["Blue mug 1200 6", "Pot 1500 2", "Jug 300 1"]),
    ] {
        let store = shop(SHOP);
        let run = import(&store, file, options).expect(status);
        assert_eq!(items(&store), expected, "{options}: {run:#?}");
    }
}

#[test]
fn a_terminal_asks_for_the_purpose_shows_the_plan_and_waits_for_a_yes() {
    for (answer, status, expected) in
        [("n", 1, ["Mug 1000 40", "Pot 2000 10"]), ("y", 0, ["Blue mug 1200 6", "Pot 1500 2"])]
    {
        let desk = Desk::with(OTHER);
        import(&desk.store, SHOP, "").expect(0);
        desk.terminal(&command("import items"), &["f", answer])
            .expect(status)
            .prints("d) if it is a delivery")
            .prints("prices that rise: 1: \"Mug\" from €10.00 to €12.00 (+20 %)")
            .prints("prices that fall: 1: \"Pot\" from €20.00 to €15.00 (-25 %)")
            .prints("their units: 50 before, 8 after")
            .prints("titles that change: 1");
        assert_eq!(items(&desk.store), expected);
    }
}

#[test]
fn an_edit_after_the_plan_is_not_overwritten() {
    let desk = Desk::with(OTHER);
    import(&desk.store, SHOP, "").expect(0);
    let edit = |_| drop(run(&desk.store, "set-cost 1 1100").expect(0));
    desk.terminal_with(&command("import items --existing prices"), &["y"], edit)
        .expect(1)
        .prints("check these items: 1");
    assert_eq!(items(&desk.store), ["Mug 1100 40", "Pot 1500 10"]);
}

#[test]
fn a_suppliers_list_is_not_taken_for_the_catalogue_or_for_selling_prices() {
    let rows = |count: u64, row: fn(u64) -> String| (1..=count).map(row).collect::<String>();
    let store = shop(&format!("SKU,Name,Price,Stock\n{}", rows(12, |n| format!("S{n},Book {n},20,3\n"))));
    let before = items(&store);
    let list = format!("SKU,Name,Price\n{}", rows(40, |n| format!("S{n},BOOK {n},11.60\n")));
    import(&store, &list, "--existing update").expect(1).says("28 would add an item, and 12 would rename one");
    import(&store, &list, "--existing prices").expect(1).says("12 of 12 prices would fall by a quarter or more");
    assert_eq!(items(&store), before);
    import(&store, &list, "--existing prices --column price=Price").expect(0).says("no item has their key: 28");
    assert_eq!((items(&store).len(), &*items(&store)[0]), (12, "Book 1 1160 3"));
}

#[test]
fn another_shops_item_with_the_same_id_is_a_question() {
    let store = shop("ID,SKU,Name,Price,Stock\n7,MUG,Mug,9,50\n");
    let other = "ID,SKU,Name,Price,Stock\n7,SOFA,Sofa,900,1\n";
    import(&store, other, "--existing update")
        .expect(1)
        .says("another SKU and another title")
        .says("--column source_id=");
    import(&store, other, "--existing update --column source_id=").expect(0);
    assert_eq!(items(&store), ["Mug 900 50", "Sofa 90000 1"]);
}

#[test]
fn nothing_is_unlimited_or_free_unless_the_file_says_so() {
    let store = shop("SKU,Name,Price,Stock\nA,Ring,900,\nB,Laptop,0,4\nC,Lesson,5,unlimited\n");
    import(&store, "SKU,Name,Price\nD,Brooch,70\n", "").expect(0);
    for (basket, status) in [("1", 1), ("2", 1), ("3x5000", 0), ("4", 1)] {
        run(&store, &format!("buy {basket}")).expect(status);
    }
}
