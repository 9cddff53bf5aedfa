//! `undo` takes back what it can, once, and lists the rest.

use std::fs;

use super::{
    guesses::{OUTAGE, import},
    purposes::{command, items},
};
use crate::{Run, desk::Desk, fake_store::Reply, run};

const SHOP: &str = "SKU,Name,Price,Stock\nA,Mug,10,40\nB,Pot,20,10\n";
const AS_BEFORE: [&str; 2] = ["Mug 1000 40", "Pot 2000 10"];

fn shop_and(file: &str) -> Desk {
    let desk = Desk::with(file);
    import(&desk.store, SHOP, "").expect(0);
    desk
}

fn after_import(file: &str, options: &str) -> Desk {
    let desk = shop_and(file);
    desk.script(&command(&format!("import items {options}"))).expect(0).says("catalogctl undo items");
    desk
}

fn undo(desk: &Desk) -> Run {
    desk.script(&command("undo items --yes --timeout 30"))
}

fn run_all(desk: &Desk, lines: &[&str]) {
    for line in lines {
        run(&desk.store, line).expect(0);
    }
}

#[test]
fn an_undo_shows_its_plan_needs_consent_and_takes_effect_once() {
    let desk = after_import(
        "SKU,Name,Price,Stock\nA,MUG,6,250\nC,Jug,3,1\n",
        "--existing update --stock set --column title=Name",
    );
    let imported = items(&desk.store);
    desk.script(&command("undo items --preview")).expect(0).prints("stock 250 -> 40").prints("withdraw 3 \"Jug\"");
    desk.script(&command("undo items")).expect(1).says("--yes");
    desk.terminal(&command("undo items"), &["n"]).expect(1).prints("from €6.00 to €10.00");
    assert_eq!(items(&desk.store), imported);
    desk.terminal(&command("undo items"), &["y"]).expect(0).prints("2 items changed");
    undo(&desk).expect(0).prints("taken back already");
    assert_eq!(items(&desk.store), AS_BEFORE);
}

#[test]
fn later_edits_sales_and_counts_stay() {
    let desk = after_import("SKU,Name,Price,Stock\nA,Mug,6,250\nB,Big pot,7,30\n", "--existing update --stock set");
    run_all(&desk, &["buy 1x5", "set-cost 2 800", "set-stock 2 9 --overwrite"]);
    undo(&desk).expect(0).says("changed since: 1\n  item 2 \"Big pot\": price").says("counted since: 1");
    assert_eq!(items(&desk.store), ["Mug 1000 35", "Pot 800 9"]);
}

#[test]
fn units_that_are_sold_or_held_are_listed() {
    let desk = after_import("SKU,Qty\nA,100\n", "--stock add");
    run_all(&desk, &["buy 1x90", "hold 1x20"]);
    undo(&desk).expect(0).says("sold, held or moved").says("70 at main");
    assert_eq!(desk.store.state().stock(1), (0, 20, None));
}

#[test]
fn an_added_item_that_is_in_use_or_numbered_is_only_taken_off_sale() {
    let desk = after_import("SKU,Name,Price,Stock\nC,Sold,3,5\nD,Held,3,5\nE,Part,3,5\nF,Idle,3,5\n", "");
    run_all(&desk, &["buy 3", "hold 4", "set-stock 2 0 --overwrite", "change 2 --parts E"]);
    undo(&desk).expect(0).says("put into a kit since: 3");
    run(&desk.store, "show 6").expect(1);
    for number in 3..=5 {
        assert_eq!(run(&desk.store, &format!("show {number} -o json")).expect(0).json()[0]["on_sale"], false);
    }
    let desk = after_import("item_number,title,topic,cost,quantity\n77,Lamp,t,5,1\n", "");
    undo(&desk).expect(0).says("the file gave their numbers");
    run(&desk.store, "buy 77").expect(1).says("not on sale");
}

#[test]
fn added_kits_are_withdrawn_with_their_added_parts() {
    let rows: String =
        (1..=9).map(|n| format!("K{n},Kit {n},9,,2 x P{n}; 1 x A\nP{n},Part {n},1,{},\n", n - 1)).collect();
    let desk = after_import(&format!("sku,name,price,stock,parts\n{rows}"), "");
    undo(&desk).expect(0).prints("18 items changed");
    assert_eq!(desk.items().lines().count(), 1 + AS_BEFORE.len());
}

#[test]
fn an_undone_delivery_can_be_imported_again() {
    let desk = shop_and("SKU,Qty\nA,6\n");
    for _ in 0..3 {
        desk.script(&command("import items --stock add")).expect(0);
        desk.script(&command("import items --stock add")).expect(1).says("added already");
        assert_eq!(desk.store.state().item(1).quantity, 46);
        undo(&desk).expect(0);
        assert_eq!(items(&desk.store), AS_BEFORE);
    }
}

#[test]
fn lost_responses_of_the_import_and_of_the_undo_change_nothing_twice() {
    for first in [Reply::LoseAnswer, Reply::Refuse(503, "outcome-unknown", None)] {
        let desk = shop_and("SKU,Name,Price,Stock\nA,Mug,6,45\n");
        let import = command("import items --existing update --stock set --timeout 30");
        desk.store.reply_with([Reply::ServeReads, first, OUTAGE]);
        desk.script(&import).expect(4).says("catalogctl undo");
        desk.store.reply_with([Reply::ServeReads, Reply::Serve, Reply::ServeReads, Reply::LoseAnswer, OUTAGE]);
        undo(&desk).expect(4).says("run this again");
        undo(&desk).expect(0);
        assert_eq!(items(&desk.store), AS_BEFORE);
        assert!(!desk.folder.path().join("items.import-progress").exists());
    }
}

#[test]
fn a_damaged_undo_file_is_refused_and_one_that_an_editor_has_saved_is_not() {
    let desk = after_import("SKU,Price\nA,6\n", "--existing prices");
    let path = desk.folder.path().join("items.undo");
    let record = fs::read_to_string(&path).unwrap();
    fs::write(&path, record.replacen("\"sent\"", "\"se", 1)).unwrap();
    undo(&desk).expect(1).says("line 2 is damaged");
    fs::write(&path, format!("\u{feff}{}{{\"not_do", record.replace('\n', "\r\n"))).unwrap();
    undo(&desk).expect(0);
    assert_eq!(items(&desk.store), AS_BEFORE);
    shop_and("").script(&command("undo items")).expect(1).says("there is no items.undo");
}

#[test]
fn a_change_of_several_items_shows_its_plan_and_can_be_undone() {
    let desk = shop_and("");
    desk.terminal(&command("change 1 2 --price 1"), &["n"]).expect(1).prints("prices that fall: 2");
    assert_eq!(items(&desk.store), AS_BEFORE);
    let changed = desk.script(&command("change 1 2 --price 1 --topic Sale")).expect(0);
    run_all(&desk, &["set-cost 2 150"]);
    let undo = changed.err.split_once("run catalogctl ").unwrap().1.lines().next().unwrap();
    desk.script(&command(&format!("{undo} --yes"))).expect(0);
    assert_eq!(items(&desk.store), ["Mug 1000 40", "Pot 150 10"]);
    assert!(!desk.items().contains("Sale"));
}

#[test]
fn an_item_that_an_import_has_made_a_fee_is_goods_again_and_its_tracking_is_listed() {
    let desk = after_import("SKU,Name,Price,Charge\nA,Mug,10,yes\n", "--existing update --column fee=Charge");
    let switches = || {
        let item = run(&desk.store, "show 1 -o json").expect(0).json().remove(0);
        ["fee", "tracked", "requires_shipping"].map(|name| item[name].as_bool())
    };
    assert_eq!(switches(), [Some(true), Some(false), Some(false)]);
    undo(&desk).expect(0).says("tracking");
    assert_eq!(switches(), [None, Some(false), None]);
    assert_eq!(items(&desk.store), AS_BEFORE);
    run(&desk.store, "change 1 --fee yes").expect(0);
    run(&desk.store, "change 1 --tracked yes").expect(1).says("cannot be a fee and also be tracked");
}

#[test]
fn a_fee_that_cannot_go_back_does_not_hold_up_the_other_rows() {
    let desk = shop_and("SKU,Name,Price,Charge\nA,Mug,1,no\nB,Pot,20,no\n");
    run_all(&desk, &["change 2 --fee yes"]);
    desk.script(&command("import items --existing update --column fee=Charge --changed-items overwrite")).expect(0);
    run_all(&desk, &["add --title Kit --topic Kits --price 5 --quantity 0", "change 3 --parts B"]);
    undo(&desk).expect(1).says("the rest is taken back").says("a fee and a part");
    assert_eq!(items(&desk.store)[0], AS_BEFORE[0]);
}

#[test]
fn an_item_whose_first_price_is_taken_back_needs_a_price_again() {
    let desk = shop_and("SKU,Price\nN,4\n");
    import(&desk.store, "SKU,Name,Price,Stock\nN,New,,5\nO,Other,3,1\n", "").expect(0);
    desk.script(&command("import items --existing prices")).expect(0);
    undo(&desk).expect(0);
    run(&desk.store, "change 3 --on-sale yes").expect(1).says("--price");
}

#[test]
fn a_file_that_turns_a_fee_into_tracked_goods_names_the_first_step() {
    let desk = shop_and("SKU,Name,Price,Charge,tracked,Stock\nB,Pot,20,no,yes,7\n");
    run_all(&desk, &["change 2 --fee yes"]);
    let import = command("import items --existing update --column fee=Charge --stock set --changed-items overwrite");
    desk.script(&import).expect(1).says("turn the item's fee off first");
    run_all(&desk, &["change 2 --fee no"]);
    desk.script(&import).expect(0);
    assert_eq!(items(&desk.store)[1], "Pot 2000 7");
}
