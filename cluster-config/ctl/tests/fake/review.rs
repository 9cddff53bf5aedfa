//! At a terminal, an import shows its reading, takes corrections, and prints a command that does the same.

use std::fs;

use rand::{SeedableRng, rngs::StdRng, seq::SliceRandom};

use crate::{Run, desk::Desk, fake_store::Reply, run};

const CTRL_C: &str = "\u{3}";
const CTRL_D: &str = "\u{4}";

fn import(options: &str) -> String {
    format!("{} import items {options}", env!("CARGO_BIN_EXE_catalogctl"))
}

fn printed_command(dialogue: &Run) -> &str {
    dialogue.out.rsplit_once(", run:\n  ").unwrap().1.lines().next().unwrap()
}

#[test]
fn the_printed_command_repeats_any_dialogue() {
    const FILE: &str = "Kod,it's $(x),\"a,\"\"b\"\" =`c`\",Stock,Stock,--yes,Size,商品\n\
                        A1,Mug,4,5,6,7,8,茶碗\nPots,,,,,,,\nB2,Pot,14,15,16,17,18,鍋\n";
    let mut random = StdRng::seed_from_u64(1);
    for _ in 0..12 {
        let mut numeric = [3, 4, 5, 6, 7];
        numeric.shuffle(&mut random);
        let mut detours =
            ["2=title", "3=sku", "title=1", "7=topic", "4=none", "6=price", "undo", "9=title", "2=what", "?", ""];
        detours.shuffle(&mut random);
        let meanings = numeric.iter().zip(["price", "quantity", "none", "attribute", "option"]);
        let mut answers: Vec<_> = meanings.map(|(column, meaning)| format!("{column}={meaning}")).collect();
        answers.extend(["1=sku", "8=title", "2=topic", "headings 3"].map(Into::into));
        answers.shuffle(&mut random);
        let typed: Vec<_> =
            detours[..4].iter().copied().chain(answers.iter().map(String::as_str)).chain(["y"]).collect();

        let desk = Desk::with(FILE);
        let dialogue = desk.terminal(&import(""), &typed).expect(0).prints("2 added");
        let item = desk.store.state().item(1);
        let wanted = ("茶碗", "Mug", (numeric[0] + 1) * 100, numeric[1] + 1);
        assert_eq!((&*item.title, &*item.topic, item.cost, item.quantity), wanted, "{}", dialogue.out);
        let [at_terminal, in_script] = [FILE; 2].map(Desk::with);
        at_terminal.terminal(printed_command(&dialogue), &[]).expect(0);
        in_script.script(printed_command(&dialogue)).expect(0);
        assert_eq!([at_terminal.items(), in_script.items()], [desk.items(), desk.items()], "{}", dialogue.out);
    }
}

#[test]
fn nothing_changes_without_a_yes_and_nothing_is_asked_of_scripts_or_usual_files() {
    let file = "SKU,Name,Price,Stock,Shelf\nA,Mug,4.50,3,top\n";
    let desk = Desk::with(file);
    for last in ["n", CTRL_C, CTRL_D, &format!("y{CTRL_D}{CTRL_D}")] {
        let stopped = desk.terminal(&import(""), &["5=topic", last]).prints("add \"Mug\": €4.50, 3 in stock");
        assert_eq!(stopped.status, if last == CTRL_C { 130 } else { 1 }, "{}", stopped.out);
        assert_eq!((desk.store.state().item_numbers().len(), fs::read_dir(&desk.folder).unwrap().count()), (0, 1));
    }
    desk.terminal(&import(""), &["address 127.0.0.1:1", "n"]).expect(1).prints("no answer");
    desk.terminal(&import("--preview"), &[]).expect(0).prints("(skipped)  top");
    desk.terminal(&import("--dry-run"), &[]).expect(0).prints("1 row is correct");
    desk.terminal(&import("--yes"), &[]).expect(0).prints("1 added");
    Desk::with(file).script(&import("")).expect(0).prints("1 added");
    Desk::with(&file.replace("Shelf", "Category")).terminal(&import(""), &[]).expect(0).prints("1 added");
    Desk::with("Kod,Vara\nA1,Mug\n").script(&import("")).expect(1).says("Vara     (skipped)  Mug");
}

#[test]
fn a_file_cannot_control_the_terminal_or_flood_it() {
    let names: Vec<_> = (0..300).map(|number| format!("Note {number}")).collect();
    let desk = Desk::with(&format!(
        "Name,\"\u{1b}]0;x\u{7}\nPrice\",商品名,{}\n\u{1b}[31mMug,red\u{202e},{},{}\n",
        names.join(","),
        "茶".repeat(500),
        ["text"; 300].join(",")
    ));
    let shown = desk.terminal(&import(""), &["2=attribute 303=topic", "y"]).expect(0).prints("263 more columns").out;
    assert!(!["\u{1b}]", "\u{1b}[31m", "\u{7}", "\u{202e}"].iter().any(|control| shown.contains(control)), "{shown:?}");
    let start = |heading: &str| shown.lines().find(|line| line.contains(heading)).unwrap().find("(skipped)").unwrap();
    // Each of the three wide characters has three bytes, and fills two columns.
    assert_eq!(start("商品名"), start("Note 0") + 3, "{shown}");
    assert_eq!(&*desk.store.state().item(1).topic, "text");
}

#[test]
fn all_sheets_serve_for_kits_counts_locations_and_deliveries() {
    let desk = Desk::with("");
    let products = [
        ("Packs", "sku,name,price,stock,parts\nSIX,Pack,9,,6 x CAN"),
        ("Bob's", "sku,name,price,stock,parts\nCAN,Can,2,12,\nJAR,Jar,ask,1,"),
    ];
    desk.put_sheets(&products);
    desk.script(&import("--dry-run")).expect(1).says("--sheets all");
    desk.script(&import("--dry-run --sheets all")).expect(1).says("items[Bob's]:3: price is \"ask\"");
    let typed = ["sheets all", "bad-rows skip", "6=topic", "y"];
    desk.terminal(&import(""), &typed).expect(0).prints("a kit of 6 x CAN").prints("2 added");
    assert!(fs::read_to_string(desk.folder.path().join("items.skipped.csv")).unwrap().contains("Bob's"));
    assert_eq!(&*desk.store.state().item(1).topic, "Bob's");

    run(&desk.store, "location add north").expect(0);
    desk.put_sheets(&[("main", "SKU,Stock\nCAN,5"), ("north", "SKU,Stock\nCAN,7")]);
    desk.terminal(&import(""), &["sheets all", "3=location", "stock set", "y"])
        .expect(0)
        .prints("stock at north 0 -> 7");
    desk.put_sheets(&[("main", "SKU,Stock,Category\nCAN,5,Drinks")]);
    desk.script(&import("--into main --stock set")).expect(0).says("columns that were skipped: Category");
    desk.put_sheets(&[("Box 1", "SKU,Qty\nCAN,1"), ("Box 2", "SKU,Qty\nDrinks\nCAN,2")]);
    let typed = ["a", "headings Box 2!2", "y"];
    let delivery = desk.terminal(&import("--stock add --into north"), &typed).expect(0).prints("has added 3 units");
    desk.script(printed_command(&delivery)).expect(1).says("was added already");
    assert_eq!(desk.store.state().item(1).quantity, 15);
}

#[test]
fn an_interrupted_import_names_the_command_that_has_its_answers() {
    let rows: Vec<_> = (1..=1100).map(|number| format!("Thing {number},2")).collect();
    let desk = Desk::with("");
    let [first, second] = [&rows[..900], &rows[900..]].map(|rows| format!("Vara,Price\n{}", rows.join("\n")));
    desk.put_sheets(&[("One", &first), ("Two", &second)]);
    let down = Reply::Refuse(503, "unavailable", Some("3000"));
    desk.store.reply_with([Reply::ServeReads, Reply::LoseAnswer, down]);
    let interrupted = desk.terminal(&import("--timeout 30"), &["1=title", "sheets all", "y"]).expect(4);
    desk.terminal(&import(""), &[]).expect(1).prints(printed_command(&interrupted));
    desk.script(printed_command(&interrupted)).expect(0).prints("1100 rows are in");
    assert_eq!(desk.store.state().item_numbers().len(), 1100);
}

#[test]
fn identical_rows_are_settled_at_the_terminal() {
    let desk = Desk::with("EAN,Name,Price\n4000000000013,Soap,2\n4000000000013,Soap,2\nno code,Mop,4\nno code,Rag,6\n");
    desk.terminal(&import(""), &["a", "y"]).expect(0).prints("--identical-rows once --yes").prints("3 added");
    let totals = Desk::with("Name,Price\nMug,2\nTotal,2\nPot,2\nTotal,2\n");
    totals.terminal(&import(""), &[]).expect(0).prints("2 added");
}

#[test]
fn a_printed_command_has_any_file_name_but_no_token() {
    for option in ["--token s3cret", "--token=s3cret"] {
        let desk = Desk::with("Vara,Price,Left\nMug,2,3\n");
        fs::rename(desk.folder.path().join("items"), desk.folder.path().join("-it's $a=\"b\" c")).unwrap();
        let start = format!("{} {option} import", env!("CARGO_BIN_EXE_catalogctl"));
        let file = r#"-- '-it'\''s $a="b" c'"#;
        let preview = desk.terminal(&format!("{start} --preview --column title=Vara {file}"), &[]).expect(1);
        let stopped = desk.terminal(&format!("{start} {file}"), &["1=title 3=quantity", "n"]).expect(1);
        let command = format!("export CATALOG_STORE_TOKEN=s3cret; {}", printed_command(&stopped));
        desk.script(&command).expect(0).prints("1 added");
        let screen = preview.prints("is read like this").prints("=CHOOSE").out + &stopped.out;
        assert!(!screen.contains("s3cret"), "{screen}");
    }
}

#[test]
fn a_selection_names_the_sheets_of_its_errors_and_those_left_out() {
    let desk = Desk::with("SKU,Name\nA,Mug\nB,Pot\n");
    desk.script(&import("")).expect(0);
    for command in ["withdraw", "change --topic Sale"] {
        let command = format!("{} {command} --preview --file items", env!("CARGO_BIN_EXE_catalogctl"));
        desk.put_sheets(&[("One", "SKU,Stock,Location\nA,1,North"), ("Two", "SKU,Stock,Location\nB,1,South")]);
        desk.script(&command).expect(1).says("--sheets all");
        desk.script(&format!("{command} --sheets all")).expect(1).says("items[One]:1: several locations");
        desk.put_sheets(&[("One", "item_number,Stock\n1,1"), ("Two", "item_number,Stock\nx,1")]);
        desk.script(&format!("{command} --sheets all")).expect(1).says("items[Two]:2: item_number");
    }
}

#[test]
fn a_resumed_count_names_the_sheet_of_an_item_that_has_become_a_kit() {
    let rows = |cells: &str| (1..=1000).map(|number| format!("\nS{number},{cells}")).collect::<Vec<_>>().concat();
    let desk = Desk::with(&format!("SKU,Name,Stock{}\nSIX,Pack,0", rows("Can,0")));
    desk.script(&import("")).expect(0);
    desk.put_sheets(&[("One", &format!("SKU,Stock{}", rows("5"))), ("Two", "SKU,Stock\nSIX,3")]);
    desk.store.reply_with([Reply::ServeReads, Reply::LoseAnswer, Reply::Refuse(503, "unavailable", Some("3000"))]);
    desk.script(&import("--sheets all --stock set --timeout 30")).expect(4);
    run(&desk.store, "change sku:SIX --parts S1").expect(0);
    desk.script(&import("--sheets all --stock set"))
        .expect(1)
        .says("items[Two]:2: this row was refused")
        .says("1000 of 1001 rows are in");
}

#[test]
fn the_dialogue_follows_a_file_that_an_editor_saves() {
    const CORRECTED: &str = "Vara,Price\nMug,5\n";
    for replaces_file in [true, false] {
        let save = |desk: &Desk| {
            let path = desk.folder.path().join("items");
            if replaces_file {
                fs::remove_file(&path).unwrap();
            }
            fs::write(path, CORRECTED).unwrap();
        };
        let desk = Desk::with("Vara,Price\nMug,ask\n");
        let typed = ["1=title", "", "y"];
        desk.terminal_with(&import(""), &typed, |index| _ = (index == 1).then(|| save(&desk))).expect(0);
        assert_eq!(desk.store.state().item(1).cost, 500);

        // A yes confirms only what was shown.
        let desk = Desk::with("Vara,Price\nMug,2\n");
        let typed = ["1=title", "y", "n"];
        let dialogue = desk.terminal_with(&import(""), &typed, |index| _ = (index == 1).then(|| save(&desk)));
        dialogue.expect(1).prints("has changed").prints("add \"Mug\": €5.00");
        assert!(desk.store.state().item_numbers().is_empty());
    }
}

#[test]
fn a_sale_during_the_dialogue_of_a_count_is_not_undone() {
    let desk = Desk::with("SKU,Name,Price,Stock\nA,Mug,2,9\n");
    desk.script(&import("")).expect(0);
    run(&desk.store, "shop --shipments yes").expect(0);
    fs::write(desk.folder.path().join("items"), "Kod,Stock\nA,8\n").unwrap();
    let sell = |index| _ = (index == 1).then(|| run(&desk.store, "buy 1x2").expect(0));
    let dialogue = desk.terminal_with(&import("--stock set"), &["1=sku", "y"], sell);
    dialogue.expect(1).prints("catalogctl set-stock: 1");
    assert_eq!(desk.store.state().item(1).quantity, 7);
}

#[test]
fn a_restarted_import_continues_without_restarting_again() {
    let rows = |units: u64| (1..=1100).map(|number| format!("\nS{number},Can,{units}")).collect::<Vec<_>>().concat();
    let desk = Desk::with(&format!("SKU,Name,Stock{}", rows(0)));
    desk.script(&import("")).expect(0);
    run(&desk.store, "change 1 --price 2 --on-sale yes").expect(0);
    fs::write(desk.folder.path().join("items"), format!("Kod,Vara,Stock{}", rows(5))).unwrap();
    desk.store.reply_with([Reply::ServeReads, Reply::LoseAnswer, Reply::Refuse(503, "unavailable", Some("3000"))]);
    let interrupted = desk.terminal(&import("--restart --stock set --timeout 30"), &["1=sku", "y"]).expect(4);
    run(&desk.store, "buy 1x2").expect(0);
    desk.script(printed_command(&interrupted)).expect(0);
    assert_eq!([1, 1100].map(|number| desk.store.state().item(number).quantity), [3, 5]);
    interrupted.prints("run the same command again, but without --restart,");
}
