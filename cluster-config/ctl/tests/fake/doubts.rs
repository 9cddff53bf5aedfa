//! Unclear writes: a terminal asks the store's question and sends the answer, and a script is told the option.

use crate::{Run, baskets::columns, desk::Desk, fake_store::Reply, run};

const PROGRAM: &str = env!("CARGO_BIN_EXE_catalogctl");
const SHIPMENTS: &str = "shop --shipments yes";
const PARTLY_SHIPPED: &[&str] = &[SHIPMENTS, "buy 1x3 --key ada", "ship ada 1"];
const ONE_OF_TWO_OWED: &[&str] = &[
    SHIPMENTS,
    "location add berlin",
    "buy 1x2 --key ada",
    "set-stock 1 1 --on-shelf --accept-shortage --overwrite",
    "add-stock 1 5 --location berlin",
    "location set berlin --sells when-named",
];
const COUNTED_SINCE: &[&str] = &[SHIPMENTS, "buy 1x2 --key ada", "ship ada", "set-stock 1 10 --on-shelf --overwrite"];
const PROMISED: &[&str] = &[SHIPMENTS, "add-stock 1 20 --promised"];
const WITHDRAWN: &[&str] = &[SHIPMENTS, "buy 1x3", "withdraw 1"];
const TWO_SHELVES: &[&str] = &[SHIPMENTS, "location add berlin", "add-stock 1 5 --location berlin"];
const TWO_PRICES: &[&str] = &["buy 1x2 id=paid 1 unit-cost=0 id=gift --key ada"];
const ADD: &str = "add --title Mug --topic t --cost 500 --quantity 10 --sku MUG";

/// A shop with 10 units of item 1, after `lines`.
fn shop(lines: &[&str]) -> Desk {
    let desk = Desk::with("");
    for line in [ADD].iter().chain(lines) {
        run(&desk.store, line).expect(0);
    }
    desk
}

#[track_caller]
fn answer(desk: &Desk, command: &str, answers: &[&str]) -> Run {
    desk.terminal(&format!("{PROGRAM} {command}"), answers)
}

/// A figure of the item with the SKU MUG, by its JSON pointer.
#[track_caller]
fn figure(desk: &Desk, pointer: &str) -> u64 {
    let item = run(&desk.store, "show sku:MUG -o json").expect(0).json().remove(0);
    item.pointer(pointer).and_then(|units| units.as_u64()).unwrap_or_else(|| panic!("{pointer}: {item}"))
}

/// Checks a question about `command`. For each answer, `outcomes` has the option that says the same, and the figure at
/// `pointer` afterwards.
#[track_caller]
fn assert_asks(before: &[&str], command: &str, question: &str, pointer: &str, outcomes: &[(&str, &str, u64)]) {
    for (typed, option, expected) in outcomes {
        let desk = shop(before);
        let name = option.split(' ').next().unwrap();
        run(&desk.store, command).expect(1).says(name);
        answer(&desk, command, &[""]).expect(1).prints("nothing was changed");
        answer(&desk, command, &[typed]).expect(0).prints(question);
        assert_eq!(figure(&desk, pointer), *expected, "{command}: {typed}");

        let desk = shop(before);
        run(&desk.store, &format!("{command} {option}")).expect(0);
        assert_eq!(figure(&desk, pointer), *expected, "{command} {option}");
    }
}

#[test]
fn a_cancellation_asks_whether_shipped_units_are_back() {
    let outcomes = [("y", "--restock-shipped yes", 10), ("n", "--restock-shipped no", 9)];
    assert_asks(PARTLY_SHIPPED, "cancel ada", "1 shipped: are they back", "/quantity", &outcomes);
}

#[test]
fn a_return_asks_whether_its_units_were_shipped() {
    let outcomes = [("y", "--shipped", 10), ("n", "--unshipped", 9)];
    assert_asks(PARTLY_SHIPPED, "return ada 1", "a return of shipped units?", "/on_shelf", &outcomes);
}

#[test]
fn a_write_off_asks_whether_its_units_are_missing() {
    let outcomes = [("y", "--missing yes", 1), ("n", "--missing no", 0)];
    for command in ["return ada 1 --no-restock", "reallocate ada 1 --to berlin --no-restock"] {
        assert_asks(ONE_OF_TWO_OWED, command, "short of 1 at main", "/locations/0/on_shelf", &outcomes);
    }
}

#[test]
fn a_delivery_asks_whether_it_brings_the_promised_units() {
    let outcomes = [("y", "--arrived yes", 30), ("n", "--arrived no", 35)];
    assert_asks(PROMISED, "add-stock 1 5", "20 are promised", "/quantity", &outcomes);
}

#[test]
fn units_that_come_back_after_a_surplus_ask_whether_the_count_included_them() {
    let question = "did that count include them?";
    let outcomes = [("y", "--no-restock", 10), ("n", "--restock", 12)];
    assert_asks(COUNTED_SINCE, "return ada", question, "/on_shelf", &outcomes);
    let outcomes = [("y", "--restock no", 10), ("n", "--restock yes", 12)];
    assert_asks(COUNTED_SINCE, "shipment cancel ada 1", question, "/on_shelf", &outcomes);
    let outcomes = [("y", "--restock-shipped no", 10), ("n", "--restock-shipped yes", 12)];
    assert_asks(&["buy 1x2 --key ada", "set-stock 1 10 --overwrite"], "cancel ada", question, "/quantity", &outcomes);
}

#[test]
fn a_count_asks_whether_it_includes_sold_and_promised_units() {
    let outcomes = [("y", "--on-shelf", 6), ("n", "--without-committed", 8)];
    for command in ["set-stock 1 8 --overwrite", "set-stock sku:MUG 8 --overwrite"] {
        assert_asks(PARTLY_SHIPPED, command, "2 are sold and not shipped", "/quantity", &outcomes);
    }
    assert_asks(PROMISED, "set-stock 1 8 --overwrite", "20 are promised", "/quantity", &[("y", "--on-shelf", 28)]);
}

#[test]
fn a_count_shows_the_present_figure_and_sends_it_as_its_condition() {
    let outcomes = [("y", "--if-on-hand 10", 7), ("y", "--overwrite", 7)];
    assert_asks(&[], "set-stock 1 7", "has 10 on hand now: replace that with 7?", "/quantity", &outcomes);
    let outcomes = [("y", "--if-on-shelf 9", 5)];
    assert_asks(PARTLY_SHIPPED, "set-stock sku:MUG 7 --on-shelf", "has 9 on the shelf now", "/quantity", &outcomes);

    let desk = shop(&[]);
    answer(&desk, "set-stock 1 7", &["n"]).expect(1).prints("count again");
    let sell = |_| desk.store.state().sell(1, 4);
    desk.terminal_with(&format!("{PROGRAM} set-stock 1 7"), &["y"], sell).expect(1).prints("has 6 units on hand");
    assert_eq!(figure(&desk, "/quantity"), 6);
}

#[test]
fn the_sold_units_of_a_withdrawn_item_are_taken_out_of_a_figure_that_includes_them() {
    let empty = [WITHDRAWN, &["add --title Mug --topic t --cost 500 --quantity 0 --sku MUG"]].concat();
    for (before, command) in [(WITHDRAWN, ADD), (&empty, "set-stock 2 10 --overwrite")] {
        assert_asks(before, command, "figure of 10 include them?", "/quantity", &[("n", "--without-withdrawn", 10)]);
        let desk = shop(before);
        answer(&desk, command, &["y"]).expect(0);
        assert_eq!(figure(&desk, "/quantity"), 7, "{command}");
    }
}

#[test]
fn a_sale_at_a_till_asks_which_shelf_its_units_left() {
    let held = [TWO_SHELVES, &["hold 1x2 --key ada"]].concat();
    let outcomes = [("berlin", "--location berlin", 3), ("main", "--location main", 5)];
    for (before, command) in [(TWO_SHELVES, "buy 1x2 --shipped"), (&held, "buy --hold ada --shipped")] {
        assert_asks(before, command, "berlin: 5 on the shelf", "/locations/1/on_shelf", &outcomes);
    }
    let desk = shop(&held);
    run(&desk.store, "buy --hold ada --location berlin").expect(2).says("--shipped");
    let screen = answer(&desk, "buy 1 --shipped --key bob", &["bonn", "berlin"]).expect(0).prints("one of these").out;
    let key = screen.split_once("the order has the key ").unwrap().1.lines().next().unwrap();
    run(&desk.store, &format!("orders {key}")).expect(0).prints("1 from berlin");
}

#[test]
fn a_change_of_currency_asks_whether_the_prices_stay() {
    for (command, printed) in [("currency HUF", "the currency is HUF"), ("currency none", "no currency")] {
        assert_asks(&[], command, "keep all prices", "/cost", &[("y", "--keep-prices", 500)]);
        let desk = shop(&[]);
        answer(&desk, command, &["n"]).expect(1);
        run(&desk.store, "currency").prints("the currency is EUR");
        answer(&desk, command, &["y"]).expect(0).prints(printed);
    }
}

#[test]
fn a_return_of_an_item_with_several_prices_asks_for_its_line() {
    run(&shop(TWO_PRICES).store, "return ada 1").expect(1).says("line:ID");
    let unshipped = [&[SHIPMENTS], TWO_PRICES, &["ship ada 1x2"]].concat();
    for (before, command, answers, worth) in [
        (TWO_PRICES, "return ada 1", &["paid"][..], "5.00"),
        (TWO_PRICES, "return ada sku:MUG x2", &["paid", "2"], "10.00"),
        (TWO_PRICES, "return ada 1x2", &["free", "gift", "1"], "5.00"),
        (&unshipped, "return ada --unshipped", &["paid"], "5.00"),
    ] {
        let desk = shop(before);
        answer(&desk, command, answers).expect(0).prints("line gift: 1 x Mug for €0.00");
        assert_eq!(columns(&desk.store, "orders", "returned_total").last().unwrap(), worth, "{command}");
    }
}

#[test]
fn tracking_asks_for_a_count_of_each_shelf() {
    let before = ["location add berlin", "add-stock 1 5 --location berlin", "change 1 --tracked no", "buy 1x8"];
    let shelves = |desk: &Desk| ["/locations/0/on_hand", "/locations/1/on_hand"].map(|pointer| figure(desk, pointer));
    let desk = shop(&before);
    run(&desk.store, "change 1 --tracked yes").expect(1).says("--track");
    answer(&desk, "change 1 --tracked yes --title Cup", &["2", "y", "4", "y"]).expect(0).prints("title     Cup");
    assert_eq!(shelves(&desk), [2, 4]);
    run(&desk.store, "buy 1x7").expect(1);

    let desk = shop(&before);
    let count = "set-stock 1 2 --location main --track --overwrite";
    run(&desk.store, count).expect(1).says("also has units at berlin");
    run(&desk.store, &format!("{count} --also berlin=4")).expect(0);
    assert_eq!(shelves(&desk), [2, 4]);
    run(&desk.store, "buy 1x7").expect(1);
}

#[test]
fn a_change_of_many_items_asks_about_each_until_an_answer_is_missing() {
    let desk = Desk::with("SKU,Name,Stock\nMUG,Mug,1\nPAN,Pan,1\nPOT,Pot,1\n");
    desk.script(&format!("{PROGRAM} import items")).expect(0);
    let costs = || [1, 2, 3].map(|number| desk.store.state().item(number).cost);
    run(&desk.store, "change 1 2 3 --on-sale yes").expect(1).says("refused: 3").says("--price");
    answer(&desk, "change 1 2 3 --on-sale yes", &["y", "cheap", "12.50", ""])
        .expect(1)
        .prints("changed: 1; refused: 2");
    answer(&desk, "change 2 --on-sale yes", &["0"]).expect(0).prints("item 2 has no price");
    answer(&desk, "change 1 2 3 --on-sale yes", &["y", "3"]).expect(0).prints("items changed: 3");
    assert_eq!(costs(), [1250, 0, 300]);

    run(&desk.store, "change 1 2 --tracked no").expect(0);
    answer(&desk, "change 1 2 --tracked yes", &["y", "4", "y", "6", "y"]).expect(0).prints("items changed: 2");
    assert_eq!([1, 2].map(|number| desk.store.state().item(number).quantity), [4, 6]);
}

#[test]
fn a_command_with_a_key_takes_effect_once_however_often_it_is_answered() {
    let desk = shop(PROMISED);
    for _ in 0..2 {
        answer(&desk, "add-stock 1 5 --key monday", &["n"]).expect(0);
        assert_eq!(figure(&desk, "/quantity"), 35);
    }
    answer(&desk, "add-stock 1 5 --key tuesday", &["n"]).expect(0);
    assert_eq!(figure(&desk, "/quantity"), 40);
}

#[test]
fn an_answer_that_no_option_says_is_retried_at_a_terminal() {
    let desk = shop(WITHDRAWN);
    let lose_answer = |_| desk.store.reply_with([Reply::LoseAnswer, Reply::Refuse(503, "unavailable", Some("3000"))]);
    let lost = desk.terminal_with(&format!("{PROGRAM} {ADD}"), &["y"], lose_answer).expect(4);
    let screen = lost.prints("give the same answers").out;
    let retry = screen[screen.rfind(PROGRAM).unwrap()..].split(" - ").next().unwrap();
    desk.terminal(retry, &["y"]).expect(0);
    assert_eq!(desk.store.state().item_numbers(), [2]);
    assert_eq!(figure(&desk, "/quantity"), 7);
}
